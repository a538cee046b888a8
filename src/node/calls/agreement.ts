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
  /** Ends the waiting, not the agreement. */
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
   * `heard`: others have proposed, this member has not. `open`: it has. `decided`: it knows the value, and still helps
   * others. `settled`: n-f members have decided.
   */
  readonly state: 'heard' | 'open' | 'decided' | 'settled';
  /** Whether it decides a bit or bytes. */
  readonly kind: 'bit' | 'value';
  /** The kind of coins: `own` if each member tosses for itself, `common` if they were dealt to all. */
  readonly coin: 'own' | 'common';
  /** The proposal of this member; undefined if there is none, or if it is settled. */
  readonly proposal: AgreementValue | Uint8Array | undefined;
  readonly decision: AnyAgreement | undefined;
  /**
   * The progress of this member: phase or round from 1, step 1 to 3, with a common coin 4 while it waits for that; 0 and 1
   * before it has begun and once it is settled. For a value: the progress of the first undecided agreement inside.
   */
  readonly phase: number;
  readonly step: 1 | 2 | 3 | 4;
  /** Members whose message for this step is missing; empty once it is decided. */
  readonly waitingFor: readonly NodeId[];
  /**
   * For a value that is not decided yet, by proposer: whether the proposal has arrived, and whether it is in (1) or out
   * (0), if that is decided.
   */
  readonly proposals: readonly AgreementProposal[];
  /** Milliseconds since the last change. */
  readonly quietMs: number;
  /** What is missing, and from which members, in sentences. */
  readonly explain: string;
}

/** How many agreements there are. */
export interface AgreementCounts {
  /** Those in which this member takes part, also if others started them. */
  readonly underWay: number;
  /** Those with a proposal of this node that are not decided here. */
  readonly undecided: number;
  /** Decided here since the start. */
  readonly decided: number;
  /** Messages about topics for which there was no room, since the start. They are requested again when needed. */
  readonly dropped: number;
}

/** The part of a node that agrees. */
export interface AgreeingNode {
  /**
   * Proposes in a topic and resolves with what the members decide, durable here. Needs n-f members that propose in it. A topic
   * is text of 1 to 128 bytes of UTF-8, and stands for one question for as long as the epoch lasts. The same call again waits
   * for the same decision, also after a restart; the last 4,096 decisions are remembered.
   *
   * 0 or 1 (false or true): what is decided, a correct member proposed.
   *
   * Bytes, or text for its UTF-8, 1 to 1,024 bytes: what is decided, some member proposed, and `validateValue` accepts it at a
   * correct member; what all correct members propose is decided. Without a common coin for at most 10 members.
   * @throws QuorumcastError ERR_IDEMPOTENCY_CONFLICT for another proposal than before, ERR_BACKLOG_FULL with 32 under way (of
   * bytes: 4), ERR_PAYLOAD_TOO_LARGE, ERR_USAGE for what `validateValue` refuses here, ERR_CLOSED, ERR_ABORTED, ERR_TIMEOUT
   */
  agree(topic: string, value: AgreementValue | boolean, options?: AgreeOptions): Promise<Agreement>;
  agree(topic: string, value: Uint8Array | string, options?: AgreeOptions): Promise<Agreement<Uint8Array>>;
  /**
   * The state of a topic; undefined if it is unknown. If several agreements use the topic, the one with a proposal of
   * this member.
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
  /** The same as sentences. */
  readonly lines: (context: AgreementContext) => string[];
}

/** The progress of this member. */
export function progressOf(state: BitState): AgreementProgress {
  return state.kind === 'bit' ? local(state.view) : common(state.view);
}

function local(view: Extract<BitState, { readonly kind: 'bit' }>['view']): AgreementProgress {
  const { phase, step, needed, waiting, exhausted } = view;
  const begun = phase > 0;
  const missing = begun ? [...waiting.missing, ...waiting.unjustified].sort((a, b) => a - b) : [];
  const lines = (context: AgreementContext): string[] => {
    if (exhausted) return ['Its last phase is over: only what others decided can help.'];
    const { name, self } = context;
    const have = waiting.valid.map(({ member }) => name(member)).join(', ');
    const list = have === '' ? '' : ` (${have})`;
    const told = [
      `It is in phase ${phase}, step ${step}: ${waiting.valid.length} of ${needed} values${list}.`,
    ];
    const others = waiting.missing.filter((id) => id !== self);
    if (others.length > 0) told.push(`None came from ${people(others, context)}.`);
    if (waiting.unjustified.length > 0)
      told.push(`Without a reason so far: ${waiting.unjustified.map(name).join(', ')}.`);
    return told;
  };
  return { phase, step, missing, lines };
}

/** For each awaited message, by kind: its step and description. */
const STEPS = {
  bval: [1, 'values that 2f+1 members back'],
  aux: [2, 'AUX of n-f members'],
  conf: [3, 'CONF of n-f members'],
  coin: [4, 'shares of the coin from f+1 members'],
  'coin-exhausted': [4, 'a coin that has none left'],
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

/** Context of an explanation. */
export interface AgreementContext {
  readonly self: NodeId;
  readonly name: (id: NodeId) => string;
  readonly isUp: (id: NodeId) => boolean;
  readonly tickMs: number;
}
