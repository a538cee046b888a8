import type { NodeId } from '../../base/committee/committee.ts';
import type { Signal } from '../../base/signal.ts';
import type { TopicState } from '../../protocol/member/agreements/machine.ts';

/** A yes-or-no value of an agreement. */
export type AgreementValue = 0 | 1;

/** The result of an agreement: the same value at every correct member. Do not write to the bytes. */
export interface Agreement<Value extends AgreementValue | Uint8Array = AgreementValue> {
  readonly topic: string;
  readonly value: Value;
  /** The phase or round in which this member decided; 0 if it adopted the decision of others. Differs among members. */
  readonly phase: number;
}

/** An agreement on a bit or on bytes. */
export type AnyAgreement = Agreement | Agreement<Uint8Array>;

export interface AgreeOptions {
  /** Aborts the wait for the decision. The agreement itself continues. */
  readonly signal?: Signal;
}

/** One proposal in an agreement on a value. */
export interface AgreementProposal {
  readonly proposer: NodeId;
  readonly here: boolean;
  readonly decided: AgreementValue | undefined;
}

/** The state of an agreement at this node: shared by `trace`, HTTP and dashboards. */
export interface AgreementView {
  readonly topic: string;
  /**
   * `heard`: others have proposed, but this member has not. `open`: this member has proposed. `decided`: this
   * member knows the value, and still takes part so that others can decide. `settled`: n-f members have
   * decided.
   */
  readonly state: 'heard' | 'open' | 'decided' | 'settled';
  /** Whether the agreement decides a bit or bytes. */
  readonly kind: 'bit' | 'value';
  /**
   * The source of randomness: `own` if each member tosses a private coin, `common` if a shared coin was dealt
   * to all.
   */
  readonly coin: 'own' | 'common';
  /**
   * This member's proposal; undefined if there is none, or if the agreement has ended and only its decision is kept.
   */
  readonly proposal: AgreementValue | Uint8Array | undefined;
  readonly decision: AnyAgreement | undefined;
  /**
   * This member's phase or round (from 1), and its step: 1 to 3, or 4 while waiting for a common coin. Phase
   * 0 and step 1 before the agreement has begun and once it is settled. For an agreement on bytes, this
   * describes the first undecided binary agreement inside it.
   */
  readonly phase: number;
  readonly step: 1 | 2 | 3 | 4;
  /** Members whose message for this step is missing; empty once it is decided. */
  readonly waitingFor: readonly NodeId[];
  /**
   * For an undecided agreement on bytes, by proposer: whether the proposal has arrived, and whether it was
   * accepted (1) or rejected (0), if that is decided.
   */
  readonly proposals: readonly AgreementProposal[];
  /** Milliseconds since the last change. */
  readonly quietMs: number;
  /** A human-readable explanation of what is missing, and from which members. */
  readonly explain: string;
}

/** How many agreements there are. */
export interface AgreementCounts {
  /** The agreements in which this member is taking part, including those that others started. */
  readonly underWay: number;
  /** The agreements in which this node has proposed and that are not decided here yet. */
  readonly undecided: number;
  /** The number of agreements decided at this node since it started. */
  readonly decided: number;
  /**
   * The messages dropped since startup because too many topics were open. They are requested again when
   * needed.
   */
  readonly dropped: number;
}

/** The agreement (consensus) methods of a node. */
export interface AgreeingNode {
  /**
   * Proposes a value for a topic, and resolves with the members' decision once it is durable here. A decision
   * needs proposals from n-f members. A topic is 1 to 128 bytes of UTF-8, and identifies one question for
   * good. Repeating the call waits for the same decision, also after a restart. A cluster keeps all
   * decisions of its epoch, and a group the last 4,096. The topics of older ones get ERR_RETENTION.
   *
   * With 0 or 1 (or false or true), the decided value was proposed by a correct member.
   *
   * With 1 to 1,024 bytes (text is encoded as UTF-8), the decided value was proposed by some member and
   * passes `validateValue` at a correct member. If all correct members propose the same value, that value is
   * decided. Without a common coin, a cluster supports this form with at most 10 members; a
   * group supports it with any number.
   *
   * @throws QuorumcastError ERR_IDEMPOTENCY_CONFLICT if this member already proposed a different value,
   * ERR_BACKLOG_FULL if 32 agreements (4 on bytes) are in progress, ERR_PAYLOAD_TOO_LARGE, ERR_USAGE if
   * `validateValue` rejects the value here, ERR_CLOSED, ERR_ABORTED, ERR_TIMEOUT
   */
  agree(topic: string, value: AgreementValue | boolean, options?: AgreeOptions): Promise<Agreement>;
  agree(topic: string, value: Uint8Array | string, options?: AgreeOptions): Promise<Agreement<Uint8Array>>;
  /**
   * The state of a topic; undefined if it is unknown. If several agreements use the topic, the one with a proposal of
   * this member. A decision before the last 4,096 may be unknown here until `agree` has returned it.
   */
  agreement(topic: string): AgreementView | undefined;
  /** The agreements that are known, `limit` at most: those under way, then those settled, newest first. */
  agreements(limit?: number): readonly AgreementView[];
}

/** The state of an agreement on a bit. */
export type BitState = Exclude<TopicState, { readonly kind: 'value' }>;

/** Where this member is in an agreement on a bit. */
export interface AgreementProgress {
  readonly phase: number;
  readonly step: 1 | 2 | 3 | 4;
  /** Members whose message for this step is missing. */
  readonly missing: readonly NodeId[];
  /** Describes the progress in human-readable sentences. */
  readonly lines: (context: AgreementContext) => string[];
}

/** The progress of this member. */
export function progressOf(state: BitState): AgreementProgress {
  return state.kind === 'bit' ? local(state.view) : common(state.view);
}

function local(view: Extract<BitState, { readonly kind: 'bit' }>['view']): AgreementProgress {
  const { phase, step, needed, waiting } = view;
  const begun = phase > 0;
  const missing = begun ? [...waiting.missing, ...waiting.unjustified].sort((a, b) => a - b) : [];
  const lines = (context: AgreementContext): string[] => {
    const { name, self } = context;
    const have = waiting.valid.map(({ member }) => name(member)).join(', ');
    const list = have === '' ? '' : ` (${have})`;
    const told = [
      `It is in phase ${phase}, step ${step}: ${waiting.valid.length} of ${needed} values${list}.`,
    ];
    const others = waiting.missing.filter((id) => id !== self);
    if (others.length > 0) told.push(`None came from ${people(others, context)}.`);
    if (waiting.unjustified.length > 0)
      told.push(`Not justified by earlier messages yet: ${waiting.unjustified.map(name).join(', ')}.`);
    return told;
  };
  return { phase, step, missing, lines };
}

/**
 * For each kind of message that an agreement with a common coin can wait for: the step number and text shown to
 * users.
 */
const STEPS = {
  bval: [1, 'values that 2f+1 members back'],
  aux: [2, 'AUX of n-f members'],
  conf: [3, 'CONF of n-f members'],
  coin: [4, 'shares of the coin from f+1 members'],
  'coin-exhausted': [4, 'the common coin, whose dealt tosses are used up'],
} as const;

function common(view: Extract<BitState, { readonly kind: 'common-bit' }>['view']): AgreementProgress {
  const { round, waitingFor, missing, estimate } = view;
  const begun = estimate !== undefined;
  const [step, what] =
    waitingFor === 'proposal' || waitingFor === 'halt' || waitingFor === 'nothing'
      ? ([1, undefined] as const)
      : STEPS[waitingFor];
  const lines = (context: AgreementContext): string[] => {
    if (what === undefined) return [];
    const told = [`It is in round ${round}, step ${step}, and waits for ${what}.`];
    const others = missing.filter((id) => id !== context.self);
    if (others.length > 0) told.push(`None came from ${people(others, context)}.`);
    return told;
  };
  return { phase: begun ? round : 0, step, missing: what === undefined ? [] : missing, lines };
}

function people(ids: readonly NodeId[], { name, isUp }: AgreementContext): string {
  return ids.map((id) => `${name(id)} (${isUp(id) ? 'connected' : 'away'})`).join(', ');
}

/** What is needed to describe an agreement's progress in words: member names, link states and the length of a tick. */
export interface AgreementContext {
  /** Whether this is a cluster that has changed its epoch. */
  readonly hasEarlierEpochs?: boolean;
  readonly self: NodeId;
  readonly name: (id: NodeId) => string;
  readonly isUp: (id: NodeId) => boolean;
  readonly tickMs: number;
}
