import { bytesEqual, toHex } from '../base/bytes.ts';
import { ByteReader } from '../base/codec/byte-reader.ts';
import type { Sha256 } from '../base/crypto/digest.ts';
import { encodeUtf8 } from '../base/utf8.ts';
import { parseCount } from './lines.ts';

/**
 * Parses the origin of an outcome log, `RECORD/state/MACHINE` or `RECORD/state/MACHINE@BEGINNING`; undefined for any
 * other text.
 */
export function parseOutcomeOrigin(
  origin: string,
): { readonly record: string; readonly machine: string; readonly beginning: number } | undefined {
  const [, record, machine, base = '0'] = /^(.+)\/state\/([^/@]+)(?:@([1-9]\d*))?$/.exec(origin) ?? [];
  const beginning = parseCount(base);
  if (record === undefined || machine === undefined || beginning === undefined) return undefined;
  return { record, machine, beginning };
}

/** The first byte of an entry of an outcome log. The record's entries begin with 1. */
export const OUTCOME_KIND = { command: 2, seal: 3, tick: 4, migration: 5, signed: 6 } as const;

/** The bits of an entry's status. */
export const OUTCOME_STATUS = { accepted: 1, repeated: 2, resultGone: 4 } as const;
/** `resultGone` occurs only in this status. */
const RESULT_GONE = OUTCOME_STATUS.accepted | OUTCOME_STATUS.repeated | OUTCOME_STATUS.resultGone;

/** The entry of an outcome log for one call of the rules: a command, a timer tick or a migration step. */
export interface CallEntry {
  readonly kind: 'command' | 'tick' | 'migration';
  readonly index: number;
  /** The command's position within its message, from 0. */
  readonly position: number;
  readonly accepted: boolean;
  /**
   * Whether an earlier command had the same idempotency key. If so, this is that command's outcome, and nothing was
   * written.
   */
  readonly repeated: boolean;
  /** Present if that earlier command was accepted, and the machine no longer has its result. `output` is then no result. */
  readonly resultGone?: true;
  /** SHA-256 of the JSON of the command, of the time of a tick, or of the cursor of a migration. */
  readonly input: Uint8Array;
  /** SHA-256 of the JSON of the result, which is empty for undefined, or of the code of the refusal. */
  readonly output: Uint8Array;
  readonly writes: Uint8Array;
  /** The member that submitted or relayed the command; empty for the other kinds. */
  readonly from: string;
  /** Present if a client has signed the command. */
  readonly signed?: CommandSigner;
}

/** The fields that a client signs besides the command itself. The command's entry in the outcome log contains them. */
export interface CommandSigner {
  /** The client's key, in hexadecimal. */
  readonly client: string;
  readonly id: string;
  readonly expires: number;
  readonly version: number;
}

/** The entry of a seal: the state root after the message at `index`. */
export interface SealEntry {
  readonly kind: 'seal';
  readonly index: number;
  readonly root: Uint8Array;
  /** The version of the rules. */
  readonly version: number;
  /** The agreed time in milliseconds; 0 if there is none. */
  readonly now: number;
}

export type OutcomeEntry = CallEntry | SealEntry;

const HASH_BYTES = 32;

/** Encodes the entry of a seal. */
export function encodeSealEntry({ index, root, version, now }: Omit<SealEntry, 'kind'>): Uint8Array {
  const bytes = new Uint8Array(1 + 8 + HASH_BYTES + 4 + 8);
  const view = new DataView(bytes.buffer);
  bytes[0] = OUTCOME_KIND.seal;
  view.setBigUint64(1, BigInt(index));
  bytes.set(root, 9);
  view.setUint32(9 + HASH_BYTES, version);
  view.setBigUint64(13 + HASH_BYTES, BigInt(now));
  return bytes;
}

/** Decodes an entry of an outcome log; undefined if it is malformed. */
export function decodeOutcomeEntry(bytes: Uint8Array): OutcomeEntry | undefined {
  const reader = new ByteReader(bytes);
  const tag = reader.u8();
  const index = reader.u64();
  const entry: OutcomeEntry | undefined =
    tag === OUTCOME_KIND.seal
      ? { kind: 'seal', index, root: reader.copy(HASH_BYTES), version: reader.u32(), now: reader.u64() }
      : tag === OUTCOME_KIND.signed
        ? signedEntry(index, reader)
        : callEntry(tag, index, reader);
  return reader.end() === undefined ? entry : undefined;
}

function signedEntry(index: number, reader: ByteReader): CallEntry | undefined {
  const call = callEntry(OUTCOME_KIND.command, index, reader);
  return call && { ...call, signed: readSigner(reader) };
}

/** The length of an encoded `CommandSigner`: key, id, expiry time and version. */
export const SIGNER_BYTES = 32 + 16 + 8 + 2;

/** Reads a `CommandSigner`, which has the same layout in signed bytes, messages and entries. */
export function readSigner(reader: ByteReader): CommandSigner {
  const [client, id] = [toHex(reader.view(32)), toHex(reader.view(16))];
  return { client, id, expires: reader.u64(), version: reader.u16() };
}

function callEntry(tag: number, index: number, reader: ByteReader): CallEntry | undefined {
  const kind = (['command', 'tick', 'migration'] as const).find((name) => OUTCOME_KIND[name] === tag);
  const position = reader.u16();
  const status = reader.u8();
  if (kind === undefined || (status > 3 && status !== RESULT_GONE)) return undefined;
  return {
    kind,
    index,
    position,
    accepted: (status & OUTCOME_STATUS.accepted) !== 0,
    repeated: (status & OUTCOME_STATUS.repeated) !== 0,
    ...(status === RESULT_GONE && { resultGone: true }),
    input: reader.copy(HASH_BYTES),
    output: reader.copy(HASH_BYTES),
    writes: reader.copy(HASH_BYTES),
    from: String.fromCharCode(...reader.view(reader.u8())),
  };
}

/** A claimed outcome of a command: its result, or its refusal code. All values are parsed JSON. */
export interface ClaimedOutcome {
  readonly command: unknown;
  readonly result?: unknown;
  readonly refused?: string | undefined;
  /** Claims only that the command was applied earlier under the same idempotency key, with a result that is gone. */
  readonly resultGone?: boolean | undefined;
}

/** Whether the entry says that this command had this outcome. */
export function entrySays(sha256: Sha256, entry: OutcomeEntry, claim: ClaimedOutcome): boolean {
  if (entry.kind !== 'command' || entry.accepted !== (claim.refused === undefined)) return false;
  if ((entry.resultGone === true) !== (claim.resultGone === true)) return false;
  if (![claim.command, claim.result ?? null].every(isJson)) return false;
  if (claim.refused !== undefined && typeof claim.refused !== 'string') return false;
  const output = claim.refused ?? (claim.result === undefined ? '' : sortedJson(claim.result));
  return (
    bytesEqual(entry.input, sha256(encodeUtf8(sortedJson(claim.command)))) &&
    bytesEqual(entry.output, sha256(encodeUtf8(output)))
  );
}

/**
 * Whether a value is plain JSON data. Other values could be mistaken for the signed one: JSON writes Infinity as null,
 * and `sortedJson` writes a Date or a Map as `{}`.
 */
export function isJson(value: unknown): boolean {
  if (typeof value === 'number') return Number.isFinite(value);
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return true;
  if (Array.isArray(value)) return Array.from(value).every(isJson);
  if (Object.prototype.toString.call(value) !== '[object Object]') return false;
  return Object.values(value as object).every((item) => item === undefined || isJson(item));
}

/** Writes parsed JSON as entries hash it: without spaces, and with names sorted by UTF-16 code units. [RFC 8785] */
export function sortedJson(value: unknown): string {
  return jsonInOrder(value, (object) => Object.keys(object).sort());
}

/**
 * Serialises parsed JSON with object keys in the order given by `namesOf`. It only concatenates: slicing a string would
 * copy it once per nesting level.
 */
export function jsonInOrder(value: unknown, namesOf: (object: object) => readonly string[]): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  let text = '';
  if (Array.isArray(value)) {
    for (const item of value) text += `${text === '' ? '' : ','}${jsonInOrder(item, namesOf)}`;
    return `[${text}]`;
  }
  for (const name of namesOf(value)) {
    const item = (value as Record<string, unknown>)[name];
    if (item !== undefined)
      text += `${text === '' ? '' : ','}${JSON.stringify(name)}:${jsonInOrder(item, namesOf)}`;
  }
  return `{${text}}`;
}
