// Says in words what a verified file proves.
import { toHex } from '../../base/bytes.ts';
import { visible } from '../../base/visible.ts';
import type { VerifiedFile } from '../../proof/trie/proof-file.ts';
import type { Vouched } from '../../proof/verify-outcome.ts';
import type { VerifiedReceipt } from '../../proof/verify-receipt.ts';
import { cut } from '../shell/terminal.ts';
import { shown } from '../state/words.ts';
import type { Logged } from './in-log.ts';
import { signersText } from './passes.ts';
import { breakLines } from './trust.ts';

const RESULT_GONE = 'no longer kept; this is the retry of a command that was applied earlier';

/**
 * The results of additional checks of a verified proof. `isConfirmed` is set only if the signers' keys have since been
 * replaced, and says whether the present keys confirm the same fact.
 */
interface Checked {
  readonly payload: Buffer | undefined;
  readonly isConfirmed: boolean | undefined;
  /**
   * The result of comparing the verified file with the outcome log in the folder given by `--epochs`. Undefined without
   * such a folder, or if the file is not about a state machine.
   */
  readonly logged: Logged | undefined;
}

export function verdictText(verified: VerifiedFile, { payload, isConfirmed, logged }: Checked): string {
  const { facts, ignored } = verified;
  const retired = isConfirmed
    ? '  confirmed those keys are retired, and the keys in force vouch for the same; the time is not confirmed'
    : '  RETIRED   those keys are no longer in force: whoever has them now could have invented this';
  return [
    ...(verified.kind === 'message' ? messageLines(verified.facts, payload) : machineLines(verified)),
    ...(isConfirmed === undefined ? [] : [retired]),
    ...(logged?.isInLog ? ['  in log    the signed outcome log of that folder has the same entry'] : []),
    ...(logged?.outsideReplay === undefined
      ? []
      : [`  UNCHECKED by a replay of that folder: ${visible(logged.outsideReplay)}`]),
    ...(ignored.length === 0
      ? []
      : [`  ignored   ${visible(cut(ignored.join(', '), 200))}: no signature covers these fields`]),
    ...breakLines(facts),
  ].join('\n');
}

function messageLines(receipt: VerifiedReceipt, payload: Buffer | undefined): string[] {
  const { from, seq, index, leaf, epoch, digest, signers, quorum, members, origin, size } = receipt;
  const place =
    index === undefined
      ? `is entry ${leaf} of the record, counted from 0`
      : `has index ${index} in the order`;
  const said = payload === undefined ? 'not checked: name its file with --payload' : payloadText(payload);
  const among = `${signers.length} of the ${members} members${epoch === undefined ? '' : ` that the definition of epoch ${epoch} names`}`;
  return [
    `verified: ${from} sent the message ${from}#${seq}, and it ${place}`,
    `  payload   ${said}`,
    `  SHA-256   ${digest}`,
    ...(receipt.isByRecovery
      ? [
          `  signed by all ${members} members of epoch ${epoch}, whose definition keeps this entry; the receipt's own signatures do not count`,
        ]
      : [`  signed by ${signersText(signers)}`, `            that is ${among}; it takes ${quorum}`]),
    `  record    ${origin}, at size ${size}`,
  ];
}

function payloadText(payload: Buffer): string {
  const text = payload.subarray(0, 1_024).toString('utf8');
  const isText = !text.slice(0, -1).includes('\ufffd') && !text.includes('\0');
  return `${isText ? visible(JSON.stringify(cut(text, 200))) : `${toHex(payload.subarray(0, 8))}...`}, ${payload.length} B`;
}

type OfMachine = Exclude<VerifiedFile, { readonly kind: 'message' }>;

function machineLines(verified: OfMachine): string[] {
  const { machine, beginning } = verified.facts;
  return [
    ...claimLines(verified),
    `  machine   ${machine}, which began ${beginning === 0 ? 'with the order' : `after index ${beginning}`}`,
    ...signedByLines(verified.facts),
  ];
}

/** Signatures do not say in which epoch they were made: `epoch` is the newest known one whose keys fit. */
export function signedByLines({ signers, epoch }: Pick<Vouched, 'signers' | 'epoch'>): string[] {
  return [
    `  signed by ${signersText(signers)}`,
    `            with keys that the definition of epoch ${epoch} names`,
  ];
}

function claimLines({ kind, facts }: OfMachine): string[] {
  const { machine, index } = facts;
  if (kind === 'outcome') {
    const { signed, from, command, result, refused, repeated, events = [], hiddenEvents } = facts;
    return [
      `verified: ${signed === undefined ? '' : 'the client '}${visible(from)} submitted a command to ${machine}, and it has index ${index}`,
      `  command   ${shown(command)}`,
      refused === undefined
        ? `  result    ${facts.resultGone ? RESULT_GONE : result === undefined ? 'none; it was accepted' : shown(result)}`
        : `  refused   ${visible(refused)}`,
      ...events.map(({ topic, value }) => `  event     ${topic} ${shown(value)}`),
      ...(hiddenEvents
        ? [`  hidden    ${hiddenEvents} more of its events, which the file does not show`]
        : []),
      ...(repeated
        ? ['  repeated  an earlier command had its key and this outcome; this one changed nothing']
        : []),
    ];
  }
  if (kind === 'entry') {
    const { call, from, accepted, input, output } = facts;
    return [
      `verified: ${machine} ${accepted ? 'accepted' : 'refused'} a ${call}${from === '' ? '' : ` of ${visible(from)}`} at index ${index}`,
      `  input     not checked, since the file has the receipt alone; its SHA-256 is ${input}`,
      facts.resultGone ? `  result    ${RESULT_GONE}` : `  output    not checked; its SHA-256 is ${output}`,
    ];
  }
  const state = `verified: the state of ${machine} after index ${index}, under rules version ${facts.version}`;
  if (kind === 'events')
    return [
      state,
      `  topic     ${facts.topic}`,
      ...facts.events.map(
        ({ number, index: at, value }) => `  event     ${number}, at index ${at}: ${shown(value)}`,
      ),
    ];
  if (kind === 'seal') return [state, '  key       none: this is a seal, which proves no value'];
  return [
    state,
    `  key       ${shown(facts.key)}`,
    `  value     ${facts.value === undefined ? 'none' : shown(facts.value)}`,
  ];
}
