// The file that `quorumcast rules build` writes and members agree on: docs/clusters/formats/rules-file.md.
import { concatBytes, toHex } from '../../../base/bytes.ts';
import { portableSha256, type Sha256 } from '../../../base/crypto/digest.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { RulesLimits } from '../../../node/loaded-rules.ts';
import { ENGINE_VERSION, LaterRulesError, RULES_BYTES_MAX } from '../executor/model/engine-version.ts';

declare const TextEncoder: new () => { encode(text: string): Uint8Array };
declare const TextDecoder: new (
  encoding: 'utf-8',
  options: { ignoreBOM: true; fatal?: true },
) => { decode(bytes: Uint8Array): string };

/** The global variable in which the code leaves its exports. */
export const RULES_GLOBAL = 'quorumcastRules';
/** What rules get when they import from `quorumcast`. */
export const GUEST_MODULE = 'export const { defineRules, Refusal } = globalThis.quorumcast;\n';

export const DEFAULT_LIMITS: RulesLimits = {
  commandFuel: 50_000_000,
  tickFuel: 50_000_000,
  migrationFuel: 200_000_000,
  queryFuel: 50_000_000,
  memoryMiB: 64,
};

const FUEL_RANGE = [10_000, 2_000_000_000] as const;
const MEMORY_RANGE = [8, 256] as const;
const MAGIC = 'quorumcast-rules ';
const FORMAT = 1;
const NEWLINE = 0x0a;
/** The three lines before the code are together shorter than this. */
const HEAD_BYTES_MAX = 1_024;
const BUILD_HINT = 'make it with `quorumcast rules build FILE`, and copy it without changing a byte';

/** The parts of a rules file. */
export interface RulesFile {
  readonly engine: number;
  readonly limits: RulesLimits;
  readonly code: string;
  /** The source map of the code; empty if there is none. */
  readonly sourceMap: string;
}

/** @throws QuorumcastError ERR_USAGE */
export function encodeRulesFile(
  parts: { readonly code: string; readonly sourceMap?: string; readonly limits?: Partial<RulesLimits> },
  sha256: Sha256 = portableSha256,
): Uint8Array {
  const given = Object.entries(parts.limits ?? {}).filter(([, value]) => value !== undefined);
  const limits = checkLimits({ ...DEFAULT_LIMITS, ...Object.fromEntries(given) });
  const encoder = new TextEncoder();
  const code = encoder.encode(parts.code);
  const header = JSON.stringify({ engine: ENGINE_VERSION, limits, codeBytes: code.length });
  const body = concatBytes(encoder.encode(`${header}\n`), code, encoder.encode(`\n${parts.sourceMap ?? ''}`));
  const bytes = concatBytes(encoder.encode(`${MAGIC}${FORMAT}\n${toHex(sha256(body))}\n`), body);
  checkSize(bytes);
  return bytes;
}

/** Whether the bytes begin like a rules file. The rest is not validated. */
export function isRulesFile(bytes: Uint8Array): boolean {
  return textOf(bytes.subarray(0, MAGIC.length)) === MAGIC;
}

/** The digest of a rules file, by which members identify the rules when they vote. */
export function rulesDigest(bytes: Uint8Array, sha256: Sha256 = portableSha256): string {
  return toHex(sha256(bytes));
}

/** @throws QuorumcastError ERR_USAGE, which is a `LaterRulesError` for a later format or engine */
export function decodeRulesFile(bytes: Uint8Array, sha256: Sha256 = portableSha256): RulesFile {
  const [first = '', checksum = '', header = ''] = textOf(bytes.subarray(0, HEAD_BYTES_MAX)).split('\n');
  if (!first.startsWith(MAGIC)) throw unreadable(strangerCause(bytes, first));
  if (first.endsWith('\r')) throw unreadable('its line ends were changed to CRLF');
  const format = first.slice(MAGIC.length);
  if (!/^[1-9]\d{0,3}$/.test(format)) throw unreadable('its first line is damaged');
  if (Number(format) !== FORMAT) throw new LaterRulesError(`format ${format}`);
  checkSize(bytes);
  const body = bytes.subarray(first.length + checksum.length + 2);
  if (toHex(sha256(body)) !== checksum) throw unreadable('it was edited, cut short or damaged');
  // Require valid UTF-8, because members store and compare a rules file as text.
  if (!isUtf8(body)) throw unreadable('it is not UTF-8');
  const { engine, limits, codeBytes } = fieldsOf(header);
  if (isWithin(engine, [ENGINE_VERSION + 1, 65_535])) throw new LaterRulesError(`engine ${engine}`);
  const rest = body.subarray(body.indexOf(NEWLINE) + 1);
  if (engine !== ENGINE_VERSION || !isWithin(codeBytes, [0, rest.length]) || rest[codeBytes] !== NEWLINE)
    throw unreadable('its header is not valid');
  return {
    engine,
    limits: checkLimits(Object(limits)),
    code: textOf(rest.subarray(0, codeBytes)),
    sourceMap: textOf(rest.subarray(codeBytes + 1)),
  };
}

function strangerCause(bytes: Uint8Array, firstLine: string): string {
  if (firstLine.startsWith(`\ufeff${MAGIC}`)) return 'it was saved with a byte order mark';
  const isUtf16 = textOf(bytes.subarray(0, 64).filter((byte) => byte > 0 && byte < 0x80)).startsWith(MAGIC);
  return isUtf16 ? 'it was saved as UTF-16' : `it does not begin with "${MAGIC}${FORMAT}", as built rules do`;
}

function fieldsOf(json: string): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(json));
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return {};
  }
}

function checkLimits(given: Readonly<Record<string, unknown>>): RulesLimits {
  const names = Object.keys(DEFAULT_LIMITS);
  const unknown = Object.keys(given).find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw usage(`rules have no limit ${JSON.stringify(unknown)}`, `the limits are ${names.join(', ')}`);
  for (const name of names) {
    const range = name === 'memoryMiB' ? MEMORY_RANGE : FUEL_RANGE;
    if (!isWithin(given[name], range))
      throw usage(
        `the limit ${name} must be a whole number from ${range[0]} to ${range[1]}`,
        `the default is ${DEFAULT_LIMITS[name as keyof RulesLimits]}`,
      );
  }
  return given as unknown as RulesLimits;
}

function checkSize({ length }: Uint8Array): void {
  if (length <= RULES_BYTES_MAX) return;
  throw usage(
    `the rules file has ${length} bytes, but the limit is ${RULES_BYTES_MAX}`,
    'import less, and put large tables into the state by commands',
  );
}

function isWithin(value: unknown, [min, max]: readonly [number, number]): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max;
}

function textOf(bytes: Uint8Array): string {
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes);
}

function isUtf8(bytes: Uint8Array): boolean {
  try {
    new TextDecoder('utf-8', { ignoreBOM: true, fatal: true }).decode(bytes);
    return true;
  } catch (error) {
    // Other errors, such as running out of memory, do not show that the file is invalid.
    if ((error as Error).name !== 'TypeError') throw error;
    return false;
  }
}

function unreadable(cause: string): QuorumcastError {
  return usage(`this is not a valid rules file: ${cause}`, BUILD_HINT);
}

function usage(message: string, hint: string): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', message, { hint });
}
