import { assert } from '../../../base/assert.ts';
import type { Bit } from '../../../base/bit.ts';
import type { Committee, NodeId } from '../../../base/committee/committee.ts';
import { UsageError } from '../../../base/quorumcast-error.ts';
import { rulesOf } from '../../broadcast/rules.ts';
import { ShortBroadcast, type ShortMessage } from '../../broadcast/short.ts';
import { type Effect, type Effects, lift, NOTHING, type Protocol } from '../../protocol.ts';
import type { Decision } from '../output.ts';
import type { Bracha87Message, StepBroadcastFactory } from './message.ts';
import { PhaseBroadcasts } from './phase-broadcasts.ts';
import { StepValidator, type StepView } from './step-validator.ts';
import {
  afterStep1,
  afterStep2,
  afterStep3,
  bitOf,
  type Counts,
  type Step,
  type StepValue,
} from './steps.ts';

type Out<Body> = Effect<Bracha87Message<Body>, Decision>;
type Outs<Body> = Effects<Bracha87Message<Body>, Decision>;

/** Options of `Bracha87`. */
export interface Bracha87Options<Body> {
  readonly committee: Committee;
  readonly self: NodeId;
  readonly broadcast: StepBroadcastFactory<Body>;
  /** A fair and unpredictable bit: requested at most once a phase. */
  readonly toss: (phase: number) => Bit;
  /** Phases beyond the present one whose messages are kept. An integer >= 1; default 3. */
  readonly phasesAhead?: number;
  /** The last phase that is begun: the same at every member. An integer >= 1; default 256. */
  readonly phasesMax?: number;
}

/** Default of `phasesAhead`. */
export const PHASES_AHEAD = 3;
/** Default of `phasesMax`. */
export const PHASES_MAX = 256;

/**
 * One binary agreement: all correct members decide the same bit, one that a correct member proposed, with probability 1 and
 * whatever the timing. [Bracha 1987, Figure 4; `docs/design/agreement.md#agreement-with-local-coins`]
 *
 * Phases have three steps. In each step every member broadcasts a value reliably and acts on the first n-f *valid* ones, so
 * that a liar can only send what a correct member might have sent. A local coin breaks ties. Members announce their decision
 * in DECIDE, which ends the agreement.
 *
 * Holds the state of 3n broadcasts for each phase up to `phasesAhead` beyond the present one, and at most `phasesMax`.
 */
export class Bracha87<Body> implements Protocol<Bit, Bracha87Message<Body>, Decision> {
  readonly #committee: Committee;
  readonly #self: NodeId;
  readonly #toss: (phase: number) => Bit;
  readonly #phasesAhead: number;
  readonly #phasesMax: number;
  readonly #validator: StepValidator;
  readonly #phases: PhaseBroadcasts<Body>;
  readonly #missed: MissedPhases;
  /** By member: its first DECIDE, or `NONE`. */
  readonly #decides: Int8Array;
  readonly #decideCounts: [number, number] = [0, 0];
  /** The step whose messages this member waits for. Phase 0: it has not begun. */
  #phase = 0;
  #step: Step = 1;
  #value: StepValue = 0;
  #decision: Decision | undefined;
  /** The last phase: all members decide in it at the latest. */
  #lastPhase: number;
  /** Decided before a restart. The log does not show whether by flagged values or by the DECIDEs of others. */
  #isRestored = false;
  /** The last phase that may be begun is over. */
  #parked = false;
  #ended = false;

  constructor(options: Bracha87Options<Body>) {
    const { committee, self, broadcast, toss, phasesAhead = PHASES_AHEAD, phasesMax = PHASES_MAX } = options;
    assert(Number.isInteger(phasesAhead) && phasesAhead >= 1, 'phasesAhead is an integer >= 1');
    assert(Number.isInteger(phasesMax) && phasesMax >= 1, 'phasesMax is an integer >= 1');
    this.#committee = committee;
    this.#self = self;
    this.#toss = toss;
    this.#phasesAhead = phasesAhead;
    this.#phasesMax = phasesMax;
    this.#lastPhase = phasesMax;
    this.#validator = new StepValidator(committee);
    this.#phases = new PhaseBroadcasts(committee.n, broadcast);
    this.#missed = new MissedPhases(committee.n);
    this.#decides = new Int8Array(committee.n).fill(NONE);
  }

  /** Set when n-f members have sent DECIDE. Slower members then learn the decision from the correct ones. */
  get terminated(): boolean {
    return this.#ended;
  }

  /** The decision; undefined while there is none. */
  get decision(): Decision | undefined {
    return this.#decision;
  }

  /** Whether this member has proposed here, also before a restart. */
  get proposed(): boolean {
    return this.#phase > 0;
  }

  /** Takes part with this value. Without it this member helps the others and decides with them. @throws UsageError the second time. */
  propose(value: Bit): Outs<Body> {
    if (this.#phase > 0) throw new UsageError('this agreement has a value of this member already');
    if (this.#ended) return NOTHING;
    const effects: Out<Body>[] = [];
    this.#begin(1, 1, value, effects);
    this.#advance(effects);
    return effects;
  }

  handle(from: NodeId, message: Bracha87Message<Body>): Outs<Body> {
    if (this.#ended) return NOTHING;
    switch (message.kind) {
      case 'step':
        return this.#onStep(from, message.phase, message.step, message.sender, message.body);
      case 'decide':
        return this.#onDecide(from, message.value);
      case 'again':
        return this.#onAgain(from, message.phase);
    }
  }

  /** `said`: what this member broadcast, in order. The output is repeated if it had decided. */
  restore(said: readonly Bracha87Message<Body>[]): Outs<Body> {
    assert(this.#phase === 0 && this.#phases.size === 0, 'restore comes before any other call');
    const effects: Out<Body>[] = [];
    for (const { phase, step, sender, broadcast, due } of this.#phases.restore(said)) {
      const { proposed } = broadcast;
      if (sender === this.#self && proposed !== undefined && this.#isBefore(phase, step))
        this.#stand(phase, step, asStepValue(proposed));
      this.#carry(phase, step, sender, due, effects);
    }
    // The latest phase that this member had begun when it said DECIDE.
    let begun = 0;
    for (const message of said) {
      if (message.kind === 'decide') this.#repeat({ value: message.value, round: begun }, effects);
      else if (message.kind === 'step' && message.sender === this.#self)
        begun = Math.max(begun, message.phase);
    }
    this.#advance(effects);
    return effects.length === 0 ? NOTHING : effects;
  }

  /** A tick has passed: lets broadcasts repeat requests. */
  retry(): Outs<Body> {
    if (this.#ended) return NOTHING;
    const effects: Out<Body>[] = [];
    for (const { phase, step, sender, broadcast } of this.#phases) {
      const due = broadcast.retry?.() ?? NOTHING;
      if (due.length > 0) this.#carry(phase, step, sender, due, effects);
    }
    if (effects.length > 0) this.#advance(effects);
    return effects.length === 0 ? NOTHING : effects;
  }

  /** The link to `peer` is new: what was asked or answered over the old one may be lost. */
  linkReset(peer: NodeId): void {
    this.#missed.linkReset(peer);
    for (const { broadcast } of this.#phases) broadcast.linkReset?.(peer);
  }

  /** All binding messages of this member, for a peer that may have lost them; after the end only its DECIDE. */
  said(): readonly Bracha87Message<Body>[] {
    const said: Bracha87Message<Body>[] = [];
    if (!this.#ended)
      for (const { phase, step, sender, broadcast } of this.#phases)
        for (const body of broadcast.said()) said.push({ kind: 'step', phase, step, sender, body });
    if (this.#decision !== undefined) said.push({ kind: 'decide', value: this.#decision.value });
    return said;
  }

  /** Number of broadcasts with stored state. */
  get size(): number {
    return this.#phases.size;
  }

  /** The state of this agreement, for people. Copies; safe to keep. */
  inspect(): Bracha87View {
    const begun = this.#phase > 0;
    return {
      phase: this.#phase,
      step: this.#step,
      decision: this.#decision,
      value: begun ? this.#value : undefined,
      exhausted: this.#parked && this.#decision === undefined,
      ended: this.#ended,
      needed: this.#committee.quorums.correct,
      waiting: this.#validator.inspect(Math.max(this.#phase, 1), this.#step),
      decides: this.#committee.ids.flatMap((member) => {
        const value = this.#decides[member] ?? NONE;
        return value === NONE ? [] : [{ member, value: asBit(value) }];
      }),
    };
  }

  #onStep(from: NodeId, phase: number, step: Step, sender: NodeId, body: Body): Outs<Body> {
    if (phase < 1 || phase > this.#phasesMax)
      return [{ kind: 'fault', accused: from, code: 'malformed-message' }];
    if (phase > this.#horizon) {
      this.#missed.miss(from, phase);
      return NOTHING;
    }
    const due = this.#phases.at(phase, step, sender).handle(from, body);
    if (due.length === 0) return NOTHING;
    const effects: Out<Body>[] = [];
    this.#carry(phase, step, sender, due, effects);
    this.#advance(effects);
    return effects.length === 0 ? NOTHING : effects;
  }

  #onDecide(from: NodeId, value: Bit): Outs<Body> {
    const earlier = this.#decides[from] ?? NONE;
    if (earlier !== NONE)
      return earlier === value ? NOTHING : [{ kind: 'fault', accused: from, code: 'conflicting-decide' }];
    const effects: Out<Body>[] = [];
    this.#count(from, value, effects);
    return effects.length === 0 ? NOTHING : effects;
  }

  #count(from: NodeId, value: Bit, effects: Out<Body>[]): void {
    this.#decides[from] = value;
    this.#decideCounts[value] += 1;
    const { support, correct } = this.#committee.quorums;
    if (this.#decideCounts[value] >= support) this.#decide(value, effects);
    if (this.#decision?.value !== value || this.#decideCounts[value] < correct) return;
    this.#ended = true;
    this.#phases.clear();
  }

  /** Answers once per peer, phase and link. */
  #onAgain(from: NodeId, phase: number): Outs<Body> {
    if (!this.#phases.has(phase) || !this.#missed.answers(from, phase)) return NOTHING;
    const effects: Out<Body>[] = [];
    for (const { step, sender, broadcast } of this.#phases.of(phase))
      for (const body of broadcast.said())
        effects.push({ kind: 'send', to: from, message: { kind: 'step', phase, step, sender, body } });
    return effects.length === 0 ? NOTHING : effects;
  }

  /** The last phase for which messages are kept. */
  get #horizon(): number {
    return Math.max(this.#phase, 1) + this.#phasesAhead;
  }

  /** Advances as many steps as the valid messages allow. */
  #advance(effects: Out<Body>[]): void {
    while (this.#phase > 0 && !this.#parked) {
      const counts = this.#validator.quorum(this.#phase, this.#step);
      if (counts === undefined) return;
      this.#leave(counts, effects);
    }
  }

  /** Acts on the first n-f valid messages of the present step. */
  #leave(counts: Counts, effects: Out<Body>[]): void {
    const committee = this.#committee;
    if (this.#step === 1) this.#begin(this.#phase, 2, afterStep1(counts), effects);
    else if (this.#step === 2)
      this.#begin(this.#phase, 3, afterStep2(committee, counts, bitOf(this.#value)), effects);
    else {
      const verdict = afterStep3(committee, counts);
      if (verdict.kind === 'decide') {
        this.#decide(verdict.value, effects);
        // All members adopt this value now, and therefore decide it in the next phase.
        this.#lastPhase = Math.min(this.#lastPhase, this.#phase + 1);
      }
      if (this.#isRestored && this.#wasDecisive(this.#phase - 1)) this.#lastPhase = this.#phase;
      if (this.#phase >= this.#lastPhase) this.#parked = true;
      else {
        const value = verdict.kind === 'toss' ? this.#toss(this.#phase) : verdict.value;
        this.#begin(this.#phase + 1, 1, value, effects);
      }
    }
  }

  /** Whether a phase has 2f+1 valid flags: then all correct members adopt their value, and decide it in the next phase. */
  #wasDecisive(phase: number): boolean {
    const { marksToDecide } = this.#committee.quorums;
    return (
      phase > 0 && Math.max(this.#validator.flags(phase, 0), this.#validator.flags(phase, 1)) >= marksToDecide
    );
  }

  #begin(phase: number, step: Step, value: StepValue, effects: Out<Body>[]): void {
    const entered = phase !== this.#phase;
    this.#stand(phase, step, value);
    if (entered)
      for (const { peer, phase: missed } of this.#missed.due(this.#horizon))
        effects.push({ kind: 'send', to: peer, message: { kind: 'again', phase: missed } });
    this.#carry(phase, step, this.#self, this.#phases.at(phase, step, this.#self).propose(value), effects);
  }

  #stand(phase: number, step: Step, value: StepValue): void {
    this.#phase = phase;
    this.#step = step;
    this.#value = value;
  }

  #isBefore(phase: number, step: Step): boolean {
    return this.#phase < phase || (this.#phase === phase && this.#step < step);
  }

  #decide(value: Bit, effects: Out<Body>[]): void {
    if (this.#decision !== undefined) return;
    this.#decision = { value, round: this.#phase };
    effects.push({ kind: 'output', output: this.#decision });
    effects.push({ kind: 'broadcast', message: { kind: 'decide', value } });
  }

  /** Sends a decision made before a restart again as output. The others know it. */
  #repeat(decision: Decision, effects: Out<Body>[]): void {
    if (this.#decision !== undefined) return;
    this.#decision = decision;
    this.#isRestored = true;
    effects.push({ kind: 'output', output: decision });
    this.#count(this.#self, decision.value, effects);
  }

  #carry(phase: number, step: Step, sender: NodeId, due: Effects<Body, number>, effects: Out<Body>[]): void {
    const wrap = (body: Body): Bracha87Message<Body> => ({ kind: 'step', phase, step, sender, body });
    const lifted = lift<Body, number, Bracha87Message<Body>, Decision>(due, wrap, (output) => {
      this.#validator.accept(phase, step, sender, asStepValue(output));
      return NOTHING;
    });
    effects.push(...lifted);
  }
}

function asBit(value: number): Bit {
  return value === 0 ? 0 : 1;
}

function asStepValue(value: number): StepValue {
  assert(value === 0 || value === 1 || value === 2 || value === 3, 'a broadcast carries a value of its step');
  return value;
}

/** No value yet. */
const NONE = -1;

/** The state of an agreement at one member. */
export interface Bracha87View {
  /** The step that it waits for; phase 0: it has not begun. */
  readonly phase: number;
  readonly step: Step;
  /** The value that this member sent in it; undefined if it has not begun. */
  readonly value: StepValue | undefined;
  readonly decision: Decision | undefined;
  /** The last phase is over without a decision: only the DECIDEs of others can end the agreement. */
  readonly exhausted: boolean;
  readonly ended: boolean;
  /** Valid messages that the step needs: n - f. */
  readonly needed: number;
  readonly waiting: StepView;
  /** Members that announced a decision, with its value. */
  readonly decides: readonly { readonly member: NodeId; readonly value: Bit }[];
}

/** Messages of a peer that came too early: phases `low` to `high`. */
interface Missed {
  readonly peer: NodeId;
  low: number;
  high: number;
}

/**
 * Remembers messages that were dropped because they were too far ahead, so that they can be requested again, and which
 * requests were answered.
 */
class MissedPhases {
  readonly #n: number;
  readonly #missed = new Map<NodeId, Missed>();
  /** By phase: the members that were answered. */
  readonly #answered = new Map<number, Uint8Array>();

  constructor(n: number) {
    this.#n = n;
  }

  /** Notes that a message of `peer` about this phase was dropped. */
  miss(peer: NodeId, phase: number): void {
    const known = this.#missed.get(peer);
    if (known === undefined) this.#missed.set(peer, { peer, low: phase, high: phase });
    else {
      known.low = Math.min(known.low, phase);
      known.high = Math.max(known.high, phase);
    }
  }

  /** The requests that are possible now that there is room up to `horizon`. Each is returned once. */
  due(horizon: number): readonly { readonly peer: NodeId; readonly phase: number }[] {
    const due: { peer: NodeId; phase: number }[] = [];
    for (const missed of this.#missed.values()) {
      for (; missed.low <= Math.min(missed.high, horizon); missed.low += 1)
        due.push({ peer: missed.peer, phase: missed.low });
      if (missed.low > missed.high) this.#missed.delete(missed.peer);
    }
    return due;
  }

  /** Whether to answer `peer`. Counts it as answered. */
  answers(peer: NodeId, phase: number): boolean {
    const answered = this.#answered.get(phase) ?? new Uint8Array(this.#n);
    this.#answered.set(phase, answered);
    if (answered[peer] === 1) return false;
    answered[peer] = 1;
    return true;
  }

  /** The link to `peer` is new: earlier answers may be lost. */
  linkReset(peer: NodeId): void {
    for (const answered of this.#answered.values()) answered[peer] = 0;
  }
}

/** Steps over `ShortBroadcast` in its early form: two message delays per step if all members are correct. */
export function shortSteps(committee: Committee, self: NodeId): StepBroadcastFactory<ShortMessage> {
  const rules = rulesOf(committee, 'early');
  return ({ sender, values }) => new ShortBroadcast({ committee, self, sender, rules, values });
}
