import { NAME_PATTERN } from '../../../base/name.ts';
import { decodeUtf8, encodeUtf8 } from '../../../base/utf8.ts';
import { decisionIn, RESERVED_PREFIX } from '../../../node/calls/reserved.ts';
import { OPENING } from './clients/client-commands.ts';
import {
  BinaryMessages,
  type CommandList,
  type Control,
  JsonMessages,
  type RulesPart,
} from './model/messages.ts';
import { CLOCK_WAIVER, REVISION_VOTE } from './model/revision.ts';

/** The offset of the machine's name, which follows the prefix, the format byte and the length byte. */
const NAME_AT = RESERVED_PREFIX.length + 2;
const UTF8 = { textOf: decodeUtf8, bytesOf: encodeUtf8 };

/**
 * Describes a message of a `transact` machine, or a vote decision, for people who read the order. Returns undefined for
 * any other payload. The sender controls the text, so display it as untrusted.
 */
export function describeMessage(payload: Uint8Array): string | undefined {
  if (payload[0] !== RESERVED_PREFIX[0]) return undefined;
  const decided = decisionIn(payload);
  if (decided !== undefined) return `calls the vote for the definition ${decided}`;
  const message = decode(payload);
  return message && `[${nameIn(payload)}] ${wordsOf(message)}`;
}

/** The commands in a message of a `transact` machine. Nothing is verified: `client` is only what the sender claims. */
export interface CommandsOfMessage {
  readonly machine: string;
  readonly commands: readonly { readonly json: string; readonly client: string | undefined }[];
}

/** Returns undefined unless the payload is a list of commands. */
export function commandsIn(payload: Uint8Array): CommandsOfMessage | undefined {
  const message = payload[0] === RESERVED_PREFIX[0] ? decode(payload) : undefined;
  if (message?.kind !== 'commands') return undefined;
  const commands = message.commands.map(({ json, signed }) => ({ json, client: signed?.client }));
  return { machine: nameIn(payload), commands };
}

/** Whether a payload is an internal control message of a machine, such as a tick, as opposed to a command. */
export function isHousekeeping(payload: Uint8Array): boolean {
  if (payload[0] === RESERVED_PREFIX[0]) return (decode(payload)?.kind ?? 'commands') !== 'commands';
  const name = machineNamedIn(payload);
  return (
    name !== undefined && (new JsonMessages(name, UTF8).decode(payload)?.kind ?? 'command') !== 'command'
  );
}

function decode(payload: Uint8Array): Control | CommandList | RulesPart | undefined {
  return new BinaryMessages(nameIn(payload), UTF8).decode(payload);
}

function wordsOf(message: Control | CommandList | RulesPart): string {
  switch (message.kind) {
    case 'commands':
      return message.commands
        .map(({ json, signed }) => (signed ? `for client ${signed.client.slice(0, 8)}…: ${json}` : json))
        .join(' ');
    case 'sync':
      return 'waits until all before is applied';
    case 'ask':
      return 'asks for a seal';
    case 'renew':
      return 'asks to renew the allowances for work';
    case 'resume':
      return 'pays for the work of its commands';
    case 'release':
      return 'releases an idempotency key';
    case 'tick':
      return `its clock shows ${new Date(message.ms).toISOString()}`;
    case 'rest':
      return `its clock shows ${new Date(message.ms).toISOString()}, and it rests`;
    case 'ready':
      if (message.fingerprint === OPENING) return 'is ready for the commands of clients';
      if (message.fingerprint === REVISION_VOTE) return 'votes for revision 2 of the machine';
      if (message.fingerprint === CLOCK_WAIVER) return 'waives the clock reports of 2f+1 members';
      return message.version === 0
        ? 'is no longer ready'
        : `is ready for version ${message.version} of the rules`;
    case 'rules':
      return `sends ${message.isLast ? 'the last part' : `part ${message.number + 1}`} of the rules that epoch ${message.agreement} has agreed on`;
    case 'note':
      return `notes ${message.text}`;
  }
}

/** Matches the start of a control message of a plain-object machine. Every member that runs the machine sends some. */
const JSON_CONTROL = /^\{"machine":"([^"]*)","(?:sync|format":1,"control)":/;
const JSON_CONTROL_BYTES = 72;

/**
 * Returns the name of the state machine that a payload is for. Returns undefined if the payload is for no machine, or
 * is a command for a machine whose state is a plain object.
 */
export function machineNamedIn(payload: Uint8Array): string | undefined {
  const name =
    decisionIn(payload) === undefined && describeMessage(payload) !== undefined
      ? nameIn(payload)
      : JSON_CONTROL.exec(String.fromCharCode(...payload.subarray(0, JSON_CONTROL_BYTES)))?.[1];
  return name !== undefined && NAME_PATTERN.test(name) ? name : undefined;
}

function nameIn(payload: Uint8Array): string {
  return decodeUtf8(payload.subarray(NAME_AT, NAME_AT + (payload[NAME_AT - 1] ?? 0)));
}
