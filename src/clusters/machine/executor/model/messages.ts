import { assert } from '../../../../base/assert.ts';
import { bytesEqualAt, concatBytes, fromHex, toHex } from '../../../../base/bytes.ts';
import { ByteReader } from '../../../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../../../base/codec/byte-writer.ts';
import { NAME_PATTERN } from '../../../../base/name.ts';
import { parseJson } from '../../../../base/parse-json.ts';
import { allowReserved, RESERVED_PREFIX } from '../../../../node/calls/reserved.ts';
import { SIGNER_BYTES } from '../../../../proof/outcome.ts';
import { VALUE_BYTES_MAX, VALUE_DEPTH_MAX } from '../../../../proof/trie/value.ts';
import { isJsonWithin } from '../json/json-limits.ts';
import type { MachinePlatform } from './platform.ts';
import { readSignedParts, type Signed, type SignedPart, signedOf } from './signed-list.ts';

/** The messages of a machine other than commands. */
export type Control =
  /** Has no effect. When the sender applies it, the sender knows that it has applied everything before it. */
  | { readonly kind: 'sync'; readonly id: string }
  /** Requests a seal. `seal` is the number of that seal, modulo `SEAL_NUMBERS`. */
  | { readonly kind: 'ask'; readonly seal: number }
  /**
   * Pays off the sender's work debt (see `Debts`) with `padding` zero bytes, and requests the end of the sender's
   * pause.
   */
  | { readonly kind: 'resume'; readonly padding: number }
  /** Requests the renewal of all work allowances. Renewals are numbered modulo `SEAL_NUMBERS`. */
  | { readonly kind: 'renew'; readonly renewal: number }
  /** The sender's clock, in milliseconds since 1970. */
  | { readonly kind: 'tick'; readonly ms: number }
  /** A clock report like `tick`, after which the sender stops reporting until the time is needed again. */
  | { readonly kind: 'rest'; readonly ms: number }
  /** The sender has this version of the rules. Version 0 withdraws the announcement. */
  | {
      readonly kind: 'ready';
      readonly version: number;
      readonly fingerprint: string;
      readonly force: boolean;
    }
  /** The sender will not repeat the command with this idempotency key. `key` is the key's digest. */
  | { readonly kind: 'release'; readonly key: string }
  /** A message between replicas, which the machine only passes on. */
  | { readonly kind: 'note'; readonly text: string };

/** One command of a list. */
export interface ListedCommand {
  readonly json: string;
  readonly command: unknown;
  /** The digest of the command's idempotency key. */
  readonly key: string | undefined;
  /** Present if the command claims to come from a client. In that case all commands of the list do. */
  readonly signed?: Signed;
}

/** A list of commands for key-value rules, that is, rules with a `transact` function. */
export interface CommandList {
  readonly kind: 'commands';
  readonly id: string;
  /** The version of the rules for which the commands were submitted. */
  readonly version: number;
  readonly commands: readonly ListedCommand[];
}

/** A part of the file of agreed rules. */
export interface RulesPart {
  readonly kind: 'rules';
  /** The epoch whose cluster definition introduced these rules. */
  readonly agreement: number;
  /** The parts of a file are numbered from 0. */
  readonly number: number;
  readonly isLast: boolean;
  readonly bytes: Uint8Array;
}

/** A command for rules whose state is one plain object, in the format that all releases write. */
export interface PlainCommand {
  readonly kind: 'command';
  readonly command: unknown;
  readonly id: string | undefined;
  readonly key: string | undefined;
}

/** The most commands in one message. This bounds the work that a message causes. */
export const COMMANDS_MAX = 256;
/**
 * A list must have at least this many bytes per command, so that a flood of tiny commands cannot make the outcome log
 * many times longer than the messages.
 */
export const COMMAND_BYTES_MIN = 32;
/** The maximum nesting depth of a command for rules whose state is one plain object. */
export const PLAIN_DEPTH_MAX = 1_000;
/** Ids, fingerprints and digests of keys have 16 bytes. */
export const ID_DIGITS = 32;
/**
 * Requests for a seal carry its number modulo this value. A request that is this many seals late
 * counts again, which is harmless.
 */
export const SEAL_NUMBERS = 8;
const NOTE_LENGTH_MAX = 1_024;
/** The end of the range of `Date`. */
export const CLOCK_MS_MAX = 8_640_000_000_000_000;
const FORMAT = 1;
const KINDS = {
  commands: 1,
  sync: 2,
  ask: 3,
  tick: 4,
  ready: 5,
  note: 6,
  signed: 7,
  rules: 8,
  rest: 9,
  renew: 14,
  resume: 15,
  release: 16,
} as const;
/** A part of a rules file must fit into a value of the state, in base64. */
const RULES_PART_BYTES_MAX = 32_768;
const RULES_PARTS_MAX = 1_024;
/** An upper bound on the size of a rules message without its file part, for any machine name. */
const RULES_OVERHEAD_BYTES = 64;
export const OBJECT_BEGINS = 0x7b;
const SPACE = 0x20;

/** The smallest `payloadBytes` setting with which a rules file of this length can be ordered. */
export function payloadBytesFor(fileBytes: number): number {
  return Math.ceil(fileBytes / RULES_PARTS_MAX) + RULES_OVERHEAD_BYTES;
}

type TextCodec = Pick<MachinePlatform, 'textOf' | 'bytesOf'>;

/**
 * Encodes and decodes the messages of `transact` machines: prefix, format, name, kind and body. src/clusters/machine/executor/README.md#messages lists
 * the fields.
 */
export class BinaryMessages {
  readonly #head: Uint8Array;
  readonly #platform: TextCodec;

  constructor(name: string, platform: TextCodec) {
    this.#head = concatBytes(RESERVED_PREFIX, Uint8Array.of(FORMAT, name.length), platform.bytesOf(name));
    this.#platform = platform;
  }

  /** The length in bytes of a message with a list of commands, not counting the commands. */
  get listOverheadBytes(): number {
    return this.#head.length + 1 + ID_DIGITS / 2 + 2;
  }

  encode(message: Control): Uint8Array {
    const writer = new ByteWriter().raw(this.#head).u8(KINDS[message.kind]);
    if (message.kind === 'sync') writer.raw(bytesOfId(message.id));
    else if (message.kind === 'release') writer.raw(bytesOfId(message.key));
    else if (message.kind === 'ask') writer.u8(message.seal);
    else if (message.kind === 'renew') writer.u8(message.renewal);
    else if (message.kind === 'tick' || message.kind === 'rest') writer.u64(message.ms);
    else if (message.kind === 'resume') writer.raw(new Uint8Array(message.padding));
    else if (message.kind === 'note') writer.raw(this.#platform.bytesOf(message.text));
    else if (message.kind === 'ready')
      writer.u16(message.version).u8(Number(message.force)).raw(bytesOfId(message.fingerprint));
    return allowReserved(writer.take());
  }

  /** Encodes lines from `lineOf`. Trailing spaces pad the message to `COMMAND_BYTES_MIN` per command. */
  encodeCommands(id: string, version: number, lines: readonly string[]): Uint8Array {
    const text = this.#platform.bytesOf(lines.join('\n'));
    const length = Math.max(this.listOverheadBytes + text.length, lines.length * COMMAND_BYTES_MIN);
    const writer = new ByteWriter(length).raw(this.#head).u8(KINDS.commands);
    writer.raw(bytesOfId(id)).u16(version).raw(text);
    while (writer.length < length) writer.u8(SPACE);
    return allowReserved(writer.takeWhole());
  }

  /** Encodes parts from `encodeSignedPart`. */
  encodeSigned(id: string, parts: readonly Uint8Array[]): Uint8Array {
    return allowReserved(concatBytes(this.#head, Uint8Array.of(KINDS.signed), bytesOfId(id), ...parts));
  }

  /**
   * Splits a rules file into messages of at most `bytesMax`. Messages are larger if `payloadBytesFor` requires more.
   */
  encodeRules(agreement: number, file: Uint8Array, bytesMax: number): Uint8Array[] {
    const room = Math.max(bytesMax, payloadBytesFor(file.length)) - RULES_OVERHEAD_BYTES;
    const size = Math.min(RULES_PART_BYTES_MAX, room);
    const count = Math.ceil(file.length / size);
    return Array.from({ length: count }, (_, number) => {
      const writer = new ByteWriter().raw(this.#head).u8(KINDS.rules).u32(agreement).u16(number);
      writer.u8(Number(number === count - 1)).raw(file.subarray(number * size, (number + 1) * size));
      return allowReserved(writer.take());
    });
  }

  /** Returns the client commands in a message without parsing their JSON; undefined if there are none. */
  signedPartsIn(payload: Uint8Array): SignedPart[] | undefined {
    const head = this.#head;
    if (payload[head.length] !== KINDS.signed || !bytesEqualAt(head, payload, 0)) return undefined;
    return readSignedParts(new ByteReader(payload, head.length + 1 + ID_DIGITS / 2), COMMANDS_MAX);
  }

  /** Returns undefined unless the payload is a well-formed message of this machine. */
  decode(payload: Uint8Array): Control | CommandList | RulesPart | undefined {
    const head = this.#head;
    for (let i = 0; i < head.length; i += 1) if (payload[i] !== head[i]) return undefined;
    const reader = new ByteReader(payload, head.length);
    const message = this.#body(reader);
    return reader.end() === undefined ? message : undefined;
  }

  #body(reader: ByteReader): Control | CommandList | RulesPart | undefined {
    const id = (): string => toHex(reader.view(ID_DIGITS / 2));
    const rest = (): string | undefined => this.#platform.textOf(reader.view(reader.remaining));
    switch (reader.u8()) {
      case KINDS.commands: {
        const [listId, version] = [id(), reader.u16()];
        const countMax = Math.min(COMMANDS_MAX, Math.floor(reader.bytes.length / COMMAND_BYTES_MIN));
        const commands = commandsIn(rest() ?? '', countMax);
        return commands && { kind: 'commands', id: listId, version, commands };
      }
      case KINDS.signed: {
        const listId = id();
        const commands = readSignedParts(reader, COMMANDS_MAX)?.map((part) => this.#signedCommand(part));
        const isWhole = commands?.every((command) => command !== undefined);
        return isWhole
          ? { kind: 'commands', id: listId, version: 0, commands: commands as ListedCommand[] }
          : undefined;
      }
      case KINDS.rules: {
        const [agreement, number, last] = [reader.u32(), reader.u16(), reader.u8()];
        const bytes = reader.view(reader.remaining);
        const isValid = number < RULES_PARTS_MAX && last <= 1 && bytes.length <= RULES_PART_BYTES_MAX;
        return isValid ? { kind: 'rules', agreement, number, isLast: last === 1, bytes } : undefined;
      }
      case KINDS.sync:
        return { kind: 'sync', id: id() };
      case KINDS.release:
        return { kind: 'release', key: id() };
      case KINDS.ask:
        return controlOf({ kind: 'ask', seal: reader.u8() });
      case KINDS.renew: {
        const renewal = reader.u8();
        return renewal < SEAL_NUMBERS ? { kind: 'renew', renewal } : undefined;
      }
      case KINDS.resume:
        return { kind: 'resume', padding: reader.view(reader.remaining).length };
      case KINDS.tick:
        return controlOf({ kind: 'tick', ms: reader.u64() });
      case KINDS.rest: {
        const ms = reader.u64();
        return isCount(ms, CLOCK_MS_MAX) ? { kind: 'rest', ms } : undefined;
      }
      case KINDS.ready:
        return { kind: 'ready', version: reader.u16(), force: reader.u8() === 1, fingerprint: id() };
      case KINDS.note:
        return controlOf({ kind: 'note', text: rest() });
      default:
        return undefined;
    }
  }

  #signedCommand(part: SignedPart): ListedCommand | undefined {
    const signed = signedOf(part);
    const json = this.#platform.textOf(part.bytes.subarray(SIGNER_BYTES)) ?? '';
    const command = parsed(json);
    if (signed === undefined || command === undefined || !isJsonWithin(command, VALUE_DEPTH_MAX))
      return undefined;
    return { json, command, key: undefined, signed };
  }
}

/**
 * Returns a command's line in a list: its JSON, preceded by `#` and the digest of its idempotency key if it has one.
 */
export function lineOf(json: string, key: string | undefined): string {
  return key === undefined ? json : `#${key}${json}`;
}

/** Parses the lines of a list. Returns undefined if any is malformed, which never happens with a correct sender. */
function commandsIn(text: string, countMax: number): ListedCommand[] | undefined {
  const lines = text.trimEnd().split('\n', countMax + 1);
  if (lines.length > countMax) return undefined;
  const commands: ListedCommand[] = [];
  for (const line of lines) {
    const key = line.startsWith('#') ? line.slice(1, 1 + ID_DIGITS) : undefined;
    const json = key === undefined ? line : line.slice(1 + ID_DIGITS);
    const command = json.length > VALUE_BYTES_MAX ? undefined : parsed(json);
    if (command === undefined || !isJsonWithin(command, VALUE_DEPTH_MAX)) return undefined;
    commands.push({ json, command, key });
  }
  return commands;
}

function parsed(json: string): unknown {
  try {
    return parseJson(json);
  } catch {
    return undefined;
  }
}

function bytesOfId(id: string): Uint8Array {
  const bytes = fromHex(id);
  assert(bytes?.length === ID_DIGITS / 2, 'an id must have 32 hexadecimal digits');
  return bytes;
}

/**
 * Encodes and decodes the messages of plain-object machines. All of them are JSON, as stored orders have them.
 */
export class JsonMessages {
  readonly #name: string;
  readonly #platform: TextCodec;

  constructor(name: string, platform: TextCodec) {
    this.#name = name;
    this.#platform = platform;
  }

  encode(control: Control): Uint8Array {
    const machine = this.#name;
    const message =
      control.kind === 'sync' ? { machine, sync: control.id } : { machine, format: FORMAT, control };
    return allowReserved(this.#platform.bytesOf(JSON.stringify(message)));
  }

  /** Encodes the message for one command. `json` is the command, already encoded. */
  encodeCommand(json: string, id: string, key: string | undefined): Uint8Array {
    const text = `{"command":${json},${JSON.stringify({ machine: this.#name, id, key }).slice(1)}`;
    return allowReserved(this.#platform.bytesOf(text));
  }

  /**
   * Returns undefined unless the payload is a message of this machine. The digests and states that earlier releases
   * send also give undefined.
   */
  decode(payload: Uint8Array): Control | PlainCommand | undefined {
    if (payload[0] !== OBJECT_BEGINS) return undefined;
    const fields = (parsed(this.#platform.textOf(payload) ?? '') ?? {}) as Fields;
    return fields['machine'] === this.#name ? jsonMessageOf(fields) : undefined;
  }
}

/** Whether a plain object of any name would take this text for one of its messages. */
export function isJsonMessage(text: string): boolean {
  const fields = (parsed(text) ?? {}) as Fields;
  const { machine } = fields;
  return typeof machine === 'string' && NAME_PATTERN.test(machine) && jsonMessageOf(fields) !== undefined;
}

function jsonMessageOf({
  command,
  id,
  key,
  sync,
  format,
  control,
}: Fields): Control | PlainCommand | undefined {
  // This test must accept exactly the commands that earlier releases accept.
  if (command !== undefined)
    return isOptionalText(id) && isOptionalText(key) && isJsonWithin(command, PLAIN_DEPTH_MAX)
      ? { kind: 'command', command, id, key }
      : undefined;
  if (typeof sync === 'string') return { kind: 'sync', id: sync };
  const isControl = format === FORMAT && typeof control === 'object' && control !== null;
  return isControl ? controlOf(control as Fields) : undefined;
}

type Fields = Readonly<Record<string, unknown>>;

function controlOf({ kind, seal, ms, version, fingerprint, force, text }: Fields): Control | undefined {
  if (kind === 'ask' && isCount(seal, SEAL_NUMBERS - 1)) return { kind, seal };
  if (kind === 'tick' && isCount(ms, CLOCK_MS_MAX)) return { kind, ms };
  if (kind === 'note' && typeof text === 'string' && text.length <= NOTE_LENGTH_MAX) return { kind, text };
  if (kind === 'ready' && isCount(version, 0xffff) && isId(fingerprint))
    return { kind, version, fingerprint, force: force === true };
  return undefined;
}

function isId(value: unknown): value is string {
  return typeof value === 'string' && /^[0-9a-f]{32}$/.test(value);
}

function isCount(value: unknown, max: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= max;
}

function isOptionalText(value: unknown): value is string | undefined {
  return value === undefined || typeof value === 'string';
}
