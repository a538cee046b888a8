import { bytesEqual, toHex } from '../../base/bytes.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { decodeUtf8, encodeUtf8 } from '../../base/utf8.ts';
import { isValue, type TopicView } from '../../protocol/member/agreements/agreements.ts';
import type { TopicDecision, TopicValue } from '../../protocol/member/agreements/effect.ts';
import type { TopicState } from '../../protocol/member/agreements/machine.ts';
import { durationText } from '../../protocol/member/explain.ts';
import type { AgreementContext } from './agreement.ts';
import {
  type AgreementProposal,
  type AgreementView,
  type AnyAgreement,
  type BitState,
  progressOf,
} from './agreement.ts';

/** Builds the public view of one agreement. `decision` is given only once the decision is durable. */
export function agreementView(
  view: TopicView,
  decision: AnyAgreement | undefined,
  context: AgreementContext,
): AgreementView {
  const { topic, form, proposal, state } = view;
  const quietMs = view.quietTicks * context.tickMs;
  const at = state === undefined ? undefined : placeOf(state);
  return {
    topic,
    proposal,
    decision,
    quietMs,
    kind: isValue(form) ? 'value' : 'bit',
    coin: form === 'bit' || form === 'value' ? 'own' : 'common',
    state:
      state === undefined
        ? 'settled'
        : decision !== undefined
          ? 'decided'
          : proposal === undefined
            ? 'heard'
            : 'open',
    phase: at?.phase ?? 0,
    step: at?.step ?? 1,
    // Report no missing members unless this member has proposed, because a single faulty member may have
    // started the agreement.
    waitingFor: decision === undefined && proposal !== undefined ? (at?.missing ?? []) : [],
    proposals: state?.kind === 'value' ? state.view.proposals : [],
    explain: explain(view, decision, quietMs, context),
  };
}

/** A decision in the form that callers get. */
export function agreementOf(topic: string, { value, round }: TopicDecision): AnyAgreement {
  return typeof value === 'number' ? { topic, value, phase: round } : { topic, value, phase: round };
}

/** A value in readable form: text in quotes, otherwise the length and the first bytes. */
export function shownValue(value: TopicValue): string {
  if (typeof value === 'number') return String(value);
  const text = decodeUtf8(value);
  const isText = bytesEqual(encodeUtf8(text), value) && !/\p{Cc}/u.test(text);
  if (isText && text.length <= SHOWN_CHARACTERS) return JSON.stringify(text);
  return `${value.length} bytes (${toHex(value.subarray(0, 8))}…)`;
}

const SHOWN_CHARACTERS = 64;

/** The progress of a member, and the members that it waits for. */
interface TopicProgress {
  readonly phase: number;
  readonly step: 1 | 2 | 3 | 4;
  readonly missing: readonly NodeId[];
}

function placeOf(state: TopicState): TopicProgress {
  if (state.kind !== 'value') return progressOf(state);
  const { proposals } = state.view;
  const open = undecidedOf(state);
  const at = open === undefined ? { phase: 0, step: 1 as const, missing: [] } : progressOf(open.state);
  const missing = proposals.filter(({ here }) => !here).map(({ proposer }) => proposer);
  return isShort(state) ? { ...at, missing } : at;
}

/** Whether an agreement on bytes is held up because fewer than n-f proposals have arrived here. */
function isShort({ view: { proposals, needed } }: Extract<TopicState, { kind: 'value' }>): boolean {
  return proposals.filter(({ here }) => here).length < needed;
}

/** The first proposal that is neither accepted nor rejected, and the state of the agreement on it. */
function undecidedOf({
  view,
  agreements,
}: Extract<TopicState, { kind: 'value' }>):
  | { readonly proposer: NodeId; readonly state: BitState }
  | undefined {
  const open = view.proposals.find(({ decided, proposer }) => {
    const standing = agreements[proposer];
    return decided === undefined && standing !== undefined && standing.decision === undefined;
  });
  const found = open && agreements[open.proposer];
  if (open === undefined || found === undefined) return undefined;
  const state: BitState =
    'bvals' in found ? { kind: 'common-bit', view: found } : { kind: 'bit', view: found };
  return { proposer: open.proposer, state };
}

function explain(
  { topic, state, proposal, mayBeLost }: TopicView,
  decision: AnyAgreement | undefined,
  quietMs: number,
  context: AgreementContext,
): string {
  const label = `"${topic}"`;
  if (decision !== undefined) {
    const { phase, value } = decision;
    const decided = `${label} is decided: ${shownValue(value)}${phase > 0 ? `, in phase ${phase}` : ''}.`;
    const ends = state === undefined ? undefined : endOf(state);
    return ends === undefined ? decided : `${decided} ${ends}`;
  }
  if (state === undefined) return `Nothing is known of ${label}.`;
  if (proposal === undefined && state.kind !== 'value')
    return `Other members have started ${label}; this member has proposed nothing in it, and helps them.`;
  const own =
    proposal === undefined
      ? 'has proposed nothing, and helps the others'
      : `proposed ${shownValue(proposal)}`;
  const lines = [`${label} is not decided here. This member ${own}.`];
  lines.push(
    ...(state.kind === 'value'
      ? valueLines(state, context, proposal !== undefined)
      : progressOf(state).lines(context)),
  );
  const decides = decidesOf(state);
  if (decides.length > 0)
    lines.push(`Members that report a decision: ${decides.map(context.name).join(', ')}.`);
  if (mayBeLost === true && proposal !== undefined)
    lines.push(
      'A topic normally waits only until enough members have proposed in it.',
      'The exception needs members that made thousands of decisions in this epoch under 0.11.0 or earlier: a topic whose decision they dropped then waits until the next epoch.',
    );
  if (context.hasEarlierEpochs === true && proposal !== undefined)
    lines.push('If the topic was decided in an earlier epoch, the members that know it never propose.');
  lines.push(`Nothing has changed for ${durationText(quietMs)}.`);
  return lines.join(' ');
}

/** Describes an undecided agreement on bytes. `waits` is true if this member has proposed. */
function valueLines(
  state: Extract<TopicState, { kind: 'value' }>,
  context: AgreementContext,
  waits: boolean,
): string[] {
  const { name, isUp, self } = context;
  const { proposals, needed } = state.view;
  const named = (is: (proposal: AgreementProposal) => boolean): NodeId[] =>
    proposals.filter(is).map(({ proposer }) => proposer);
  const here = named((one) => one.here);
  const list = here.length === 0 ? '' : ` (${here.map(name).join(', ')})`;
  const lines = [`${here.length} of ${needed} proposals are here${list}.`];
  const missing = named((one) => !one.here && one.proposer !== self);
  if (waits && isShort(state) && missing.length > 0)
    lines.push(
      `None came from ${missing.map((id) => `${name(id)} (${isUp(id) ? 'connected' : 'away'})`).join(', ')}.`,
    );
  const [into, out] = [named((one) => one.decided === 1), named((one) => one.decided === 0)];
  if (into.length > 0) lines.push(`In: ${into.map(name).join(', ')}.`);
  if (out.length > 0) lines.push(`Out: ${out.map(name).join(', ')}.`);
  const open = isShort(state) ? undefined : undecidedOf(state);
  if (open !== undefined)
    lines.push(
      `Deciding whether the proposal of ${name(open.proposer)} is in:`,
      ...progressOf(open.state).lines(context),
    );
  return lines;
}

function endOf(state: TopicState): string | undefined {
  const decides = decidesOf(state).length;
  if (state.kind === 'common-bit') return undefined;
  return `${decides} of ${state.view.needed} members needed to finish it have reported a decision.`;
}

function decidesOf(state: TopicState): readonly NodeId[] {
  if (state.kind === 'common-bit') return [];
  if (state.kind === 'value') return state.view.decides;
  return state.view.decides.map(({ member }) => member);
}
