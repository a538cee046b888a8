// Reads and verifies whatever users save as a proof: a receipt as text, or an outcome, a value, events or a seal as JSON.

import { toHex } from '../../base/bytes.ts';
import type { ProofCrypto } from '../../base/crypto/ed25519.ts';
import { JsonError, parseExactJson } from '../../base/json.ts';
import { UsageError } from '../../base/quorumcast-error.ts';
import { reasonOf } from '../../base/reason.ts';
import { decodeText } from '../../base/text.ts';
import { visible } from '../../base/visible.ts';
import { ProofError } from '../error.ts';
import type { OutcomeEvents } from '../events.ts';
import { excerpt, isObject, type TextInput, textOf } from '../lines.ts';
import { type CallEntry, decodeOutcomeEntry, parseOutcomeOrigin, sortedJson } from '../outcome.ts';
import { parseReceipt } from '../receipt.ts';
import { commandBytes, hexField, type UnsignedCommand } from '../signed-command.ts';
import {
  type MachineTrust,
  type VerifiedOutcome,
  type VerifiedSeal,
  type Vouched,
  verifyOutcomeEntry,
  verifyOutcomeWith,
  verifySealWith,
} from '../verify-outcome.ts';
import { type Trust, type VerifiedReceipt, verifyReceiptWith } from '../verify-receipt.ts';
import { type ProvenEvents, type VerifiedEvents, verifyEventsWith } from './proven-events.ts';
import { type ProvenValue, verifyValueWith } from './proven-value.ts';

/** The size limit of a proof file. A command and its result fit, even if all their characters are escaped. */
export const PROOF_FILE_BYTES_MAX = 16_777_216;

/** Deeper than any command or value, and shallow enough for the stack of every runtime. */
const NESTING_MAX = 512;

type Fields = Readonly<Record<string, unknown>>;

/** A file that has the form of a proof. Nothing in it is verified. */
export interface ProofFile {
  /** The kind of proof. `entry` is a bare receipt for a call of the rules, without the command that it is for. */
  readonly kind: 'message' | 'outcome' | 'value' | 'events' | 'seal' | 'entry';
  readonly receipt: TextInput;
  /** The machine that the receipt names; undefined for a message. */
  readonly machine: string | undefined;
  /** The other fields of the JSON that holds the receipt: what the file claims that the receipt proves. */
  readonly claim: Fields;
  /** The fields of the enclosing object. Over HTTP, a refused command is wrapped in a problem details object. */
  readonly outer: Fields;
}

/** What the verifier trusts and demands. */
export interface ProofFileOptions extends Trust, Pick<MachineTrust, 'beginning'> {
  readonly machine?: string | undefined;
  readonly payload?: Uint8Array | undefined;
}

/** What an outcome log says about a call of the rules. The hashes are those of the command and of its result or code. */
interface VerifiedEntry extends Vouched {
  readonly call: 'command' | 'tick' | 'migration';
  readonly from: string;
  readonly accepted: boolean;
  /** Present for the retry of a command whose result is gone. `output` is then no result. */
  readonly resultGone?: true;
  readonly input: string;
  readonly output: string;
}

type OfMachine<Facts> = Facts & { readonly machine: string };

type Proven =
  | { readonly kind: 'message'; readonly facts: VerifiedReceipt }
  | {
      readonly kind: 'outcome';
      readonly facts: OfMachine<
        VerifiedOutcome &
          OutcomeEvents & { command: unknown; result?: unknown; refused?: string; resultGone?: true }
      >;
    }
  | { readonly kind: 'value'; readonly facts: OfMachine<VerifiedSeal & { key: unknown; value: unknown }> }
  | { readonly kind: 'events'; readonly facts: OfMachine<VerifiedEvents> }
  | { readonly kind: 'seal'; readonly facts: OfMachine<VerifiedSeal> }
  | { readonly kind: 'entry'; readonly facts: OfMachine<VerifiedEntry> };

/** What a file proves. `ignored` names its fields about which the receipt says nothing. */
export type VerifiedFile = Proven & { readonly ignored: readonly string[] };

/** Finds out what kind of proof a file is, in any encoding. @throws ProofError */
export function parseProofFile(input: TextInput): ProofFile {
  const text = textOf(input, 'receipt or proof', PROOF_FILE_BYTES_MAX);
  const isJson = text.trimStart().startsWith('{');
  const whole = isJson ? fieldsIn(text, input) : {};
  const [claim, outer] = isObject(whole['outcome']) ? [whole['outcome'], whole] : [whole, {}];
  const receipt = isJson ? claim['receipt'] : input;
  if (isJson && typeof receipt !== 'string') throw withoutReceipt(whole);
  if (!isJson && text.includes('"c2sp.org/tlog-proof@'))
    throw malformed('it has other text before its JSON', 'save only what is between the outer { and }');
  const { checkpoint, entry } = parseReceipt(receipt as TextInput);
  const machine = parseOutcomeOrigin(checkpoint.origin)?.machine;
  const kind = machine === undefined ? 'message' : kindOf(claim, entry);
  return { kind, receipt: receipt as TextInput, machine, claim, outer };
}

function kindOf(claim: Fields, entry: Uint8Array): ProofFile['kind'] {
  if ('proof' in claim) return isObject(claim['proof']) && 'events' in claim ? 'events' : 'value';
  if ('command' in claim) return 'outcome';
  return decodeOutcomeEntry(entry)?.kind === 'seal' ? 'seal' : 'entry';
}

function fieldsIn(text: string, input: TextInput): Fields {
  try {
    // Decode strictly here. A receipt tolerates a Windows code page because everything that matters in it is ASCII; a
    // JSON value does not.
    return parseExactJson(typeof input === 'string' ? text : decodeText(input), NESTING_MAX) as Fields;
  } catch (error) {
    const why = error instanceof JsonError ? `it ${visible(error.message)}` : reasonOf(error);
    throw malformed(why, 'the file was cut off or changed: save it again as it was given');
  }
}

const OTHER_COMMANDS = new Map([
  ['cluster', 'cluster verify'],
  ['backup', 'backup verify DIR'],
  ['record', 'record audit DIR'],
  ['fork', 'evidence verify'],
  ['evidence', 'evidence verify'],
]);

function withoutReceipt({ quorumcast }: Fields): ProofError {
  const command = OTHER_COMMANDS.get(String(quorumcast));
  return command === undefined
    ? malformed('it has no "receipt"', 'give `state submit` the option --receipt, and `state get` --proof')
    : malformed(`it is a file of the kind "${quorumcast}"`, `\`quorumcast ${command}\` checks that`);
}

/** Verifies a proof, and that its file claims nothing else. @throws ProofError; UsageError for the options */
export function verifyProofFile(
  crypto: ProofCrypto,
  file: ProofFile,
  options: ProofFileOptions,
): VerifiedFile {
  const proven = provenBy(crypto, file, options);
  const { facts } = proven;
  const { receipt, proof, signature } = file.claim;
  const signed = 'signed' in facts ? facts.signed : undefined;
  const known: Fields = {
    ...facts,
    ...signed,
    receipt,
    ...(proven.kind === 'message' && { senderName: proven.facts.from }),
    ...((proven.kind === 'value' || proven.kind === 'events') && { proof }),
  };
  const ignored = new Set<string>();
  // Check every claimed field, because a reader who is told that a file is verified will believe all of it.
  for (const [name, value] of [file.claim, file.outer].flatMap(Object.entries)) {
    if (name === 'outcome' && value === file.claim) continue;
    if (name === 'signature' && value === signature && signed !== undefined) {
      if (!isSignature(crypto, known, value)) throw unproven(name);
    } else if (!CLAIMS.has(name) || (name === 'index' && facts.index === undefined)) ignored.add(name);
    else if (known[name] === undefined || sortedJson(value) !== sortedJson(known[name])) throw unproven(name);
  }
  return { ...proven, ignored: [...ignored] };
}

/**
 * The fields of a proof file that must equal what its receipt proves. `epoch` and `signers` are not among them, because
 * they depend on which cluster definitions the verifier has.
 */
const CLAIMS = new Set([
  ...['receipt', 'machine', 'log', 'beginning', 'index', 'position', 'from', 'repeated', 'senderName', 'seq'],
  ...[
    'command',
    'result',
    'refused',
    'resultGone',
    'client',
    'id',
    'expires',
    'version',
    'key',
    'value',
    'proof',
    'now',
  ],
  ...['events', 'eventProof', 'topic', 'cursor', 'more'],
]);

function isSignature({ sha256, verify }: ProofCrypto, known: Fields, signature: unknown): boolean {
  if (typeof signature !== 'string' || !/^[0-9a-f]{128}$/.test(signature)) return false;
  const bytes = commandBytes(sha256, known as unknown as UnsignedCommand);
  return verify(hexField('client', known['client'], 32), bytes, hexField('signature', signature, 64));
}

function provenBy(crypto: ProofCrypto, file: ProofFile, options: ProofFileOptions): Proven {
  const { kind, receipt, claim } = file;
  const { payload, machine = file.machine, beginning, ...trusted } = options;
  if (kind === 'message' || machine === undefined) {
    if (machine !== undefined || beginning !== undefined)
      throw new ProofError('other-record', 'this is the receipt of a message, not of a state machine');
    return {
      kind: 'message',
      facts: verifyReceiptWith(crypto, receipt, { ...trusted, ...(payload && { payload }) }),
    };
  }
  if (payload !== undefined)
    throw new ProofError(
      'other-payload',
      'this is a proof of a state machine, and has no message to compare',
    );
  if (trusted.policy !== undefined)
    throw new UsageError(
      'a policy is for receipts of messages: the proof of a state machine needs the definition',
    );
  const trust = { ...trusted, machine, beginning };
  if (kind === 'seal') return { kind, facts: { machine, ...verifySealWith(crypto, receipt, trust) } };
  if (kind === 'events')
    return { kind, facts: { machine, ...verifyEventsWith(crypto, claim as unknown as ProvenEvents, trust) } };
  if (kind === 'value') {
    const { key, value } = claim;
    return {
      kind,
      facts: { machine, key, value, ...verifyValueWith(crypto, claim as unknown as ProvenValue, trust) },
    };
  }
  if (kind === 'entry') {
    const { entry, ...vouched } = verifyOutcomeEntry(crypto, receipt, trust);
    const { kind: call, from, signed, accepted, resultGone, input, output } = entry as CallEntry;
    const hashes = { input: toHex(input), output: toHex(output) };
    return {
      kind,
      facts: {
        machine,
        call,
        from: signed?.client ?? from,
        accepted,
        ...(resultGone && { resultGone }),
        ...hashes,
        ...vouched,
      },
    };
  }
  const { command, result, refused, resultGone, events, eventProof } = claim;
  if (refused !== undefined && (typeof refused !== 'string' || result !== undefined))
    throw malformed('"refused" is not a valid code, or appears together with "result"');
  const emitted = (events === undefined ? {} : { events, eventProof }) as OutcomeEvents;
  const claimed = {
    command,
    result,
    ...emitted,
    ...(refused !== undefined && { refused }),
    ...(resultGone === true && { resultGone: true as const }),
  };
  return {
    kind,
    facts: { machine, ...claimed, ...verifyOutcomeWith(crypto, receipt, { ...trust, ...claimed }) },
  };
}

function unproven(name: string): ProofError {
  return new ProofError('other-payload', `the file has a ${excerpt(name)} that its receipt does not prove`);
}

function malformed(why: string, hint = ''): ProofError {
  return new ProofError('malformed', `this is not a valid receipt or proof: ${why}`, hint);
}
