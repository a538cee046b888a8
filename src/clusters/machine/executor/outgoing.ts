import { assert } from '../../../base/assert.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import { encodeValue } from '../../../proof/trie/value.ts';
import { BinaryMessages, COMMAND_BYTES_MIN, COMMANDS_MAX, JsonMessages, lineOf } from './model/messages.ts';
import type { MachinePlatform } from './model/platform.ts';
import { encodeSignedPart, type SignedPart } from './model/signed-list.ts';
import type { CheckedRules } from './rules/check-rules.ts';
import { commandText, type Warn } from './rules/plain-values.ts';
import { keyDigest } from './state/key-memory.ts';

/** A command that has been validated and encoded, so the caller is free to change the original object. */
export interface PreparedCommand {
  /** The version of the rules that applied when it was submitted. */
  readonly version: number;
  /** The command's JSON if the rules keep their state in one plain object, otherwise its line in a list of commands. */
  readonly text: string;
  /** Set only if the rules keep their state in one plain object. Holds the command's idempotency key. */
  readonly plain: { readonly key: string | undefined } | undefined;
  /**
   * Set only for a command that a client has signed: its encoding as an element of a list of commands. That encoding
   * contains the version of the rules, so `version` is 0.
   */
  readonly signed?: Uint8Array;
}

export function prepareSigned(part: SignedPart): PreparedCommand {
  return { version: 0, text: '', plain: undefined, signed: encodeSignedPart(part) };
}

/** A message with the first `count` commands. */
export interface Packed {
  readonly payload: Uint8Array;
  readonly count: number;
}

/** Encodes and decodes the messages of a machine that do not depend on its state. */
export class MachineMessages {
  readonly binary: BinaryMessages;
  /** Undefined if no version of the rules keeps its state in a plain object. The machine then ignores JSON messages. */
  readonly json: JsonMessages | undefined;
  readonly #rules: CheckedRules;
  readonly #platform: MachinePlatform;

  constructor(rules: CheckedRules, platform: MachinePlatform) {
    this.binary = new BinaryMessages(rules.name, platform);
    this.json = rules.versions.get(1)?.form === 'plain' ? new JsonMessages(rules.name, platform) : undefined;
    this.#rules = rules;
    this.#platform = platform;
  }

  /** Encodes a note of up to 1,024 characters for the other replicas. */
  noteMessage(text: string): Uint8Array {
    const messages = (this.#rules.versions.size === 1 && this.json) || this.binary;
    return messages.encode({ kind: 'note', text });
  }

  noteIn(payload: Uint8Array): string | undefined {
    const message = this.binary.decode(payload) ?? this.json?.decode(payload);
    return message?.kind === 'note' ? message.text : undefined;
  }

  /** Whether this message is a command or a `sync`, for which a caller may be waiting. */
  isCall(payload: Uint8Array): boolean {
    const message = this.binary.decode(payload) ?? this.json?.decode(payload);
    return (
      message !== undefined &&
      !['ask', 'tick', 'rest', 'ready', 'note', 'renew', 'resume', 'release', 'rules'].includes(message.kind)
    );
  }

  /** @throws QuorumcastError ERR_USAGE */
  prepare(command: unknown, key: string | undefined, version: number, warn: Warn): PreparedCommand {
    if (this.#rules.versions.get(version)?.form === 'plain')
      return { version, text: commandText(this.#rules.name, command, warn), plain: { key } };
    const digest = key === undefined ? undefined : keyDigest(this.#platform, key);
    return { version, text: lineOf(commandJson(command), digest), plain: undefined };
  }

  /** Packs as many of the commands as fit into one message, and at least one. */
  pack(commands: readonly PreparedCommand[], id: string, bytesMax: number): Packed {
    const [first] = commands;
    assert(first !== undefined, 'a message must have at least one command');
    if (first.plain !== undefined && this.json !== undefined)
      return { payload: this.json.encodeCommand(first.text, id, first.plain.key), count: 1 };
    if (first.signed !== undefined) return this.#packSigned(commands, id, bytesMax);
    const lines: string[] = [];
    let bytes = this.binary.listOverheadBytes;
    for (const { version, text } of commands) {
      bytes += Math.max(COMMAND_BYTES_MIN, utf8Bytes(text) + 1);
      if (lines.length > 0 && (bytes > bytesMax || version !== first.version)) break;
      if (lines.push(text) === COMMANDS_MAX) break;
    }
    return { payload: this.binary.encodeCommands(id, first.version, lines), count: lines.length };
  }

  #packSigned(commands: readonly PreparedCommand[], id: string, bytesMax: number): Packed {
    const parts: Uint8Array[] = [];
    let bytes = this.binary.listOverheadBytes;
    for (const { signed } of commands) {
      bytes += signed?.length ?? 0;
      if (signed === undefined || (parts.length > 0 && bytes > bytesMax)) break;
      if (parts.push(signed) === COMMANDS_MAX) break;
    }
    return { payload: this.binary.encodeSigned(id, parts), count: parts.length };
  }
}

/** Encodes a command for rules with `transact`. @throws QuorumcastError ERR_USAGE */
export function commandJson(command: unknown): string {
  try {
    return encodeValue(command);
  } catch (cause) {
    throw new QuorumcastError('ERR_USAGE', `the command is not valid: ${reasonOf(cause)}`, {
      hint: 'a command must be JSON of at most 64 KiB, nested at most 64 levels deep',
      cause,
    });
  }
}
