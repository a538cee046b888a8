import type { Bit } from '../base/bit.ts';
import type { Committee, NodeId } from '../base/committee/committee.ts';
import { Prng } from '../base/prng.ts';
import { Bracha87, type Bracha87Options } from '../protocol/agreement/bracha87/consensus.ts';
import type {
  Bracha87Message,
  StepBroadcast,
  StepBroadcastFactory,
} from '../protocol/agreement/bracha87/message.ts';
import {
  afterStep1,
  afterStep2,
  afterStep3,
  bitOf,
  STEPS,
  type StepValue,
  valuesOf,
} from '../protocol/agreement/bracha87/steps.ts';
import type { Decision } from '../protocol/agreement/output.ts';
import { type Effects, NOTHING } from '../protocol/protocol.ts';

/** How many members decided in phase 1, 2, ...: index 0 is phase 1. */
export type PhaseHistogram = readonly number[];

/** A number of runs with consecutive seeds, starting at `seed`. */
export interface SeededRuns {
  readonly seed: number;
  readonly runs: number;
}

/** Options of a lockstep run. */
export interface LockstepOptions {
  readonly committee: Committee;
  readonly seed: number;
  /** Number of liars, which are the last members. In each step they send a random one of the step's possible values. */
  readonly liars: number;
  /** The proposals of correct members. */
  readonly inputOf: (prng: Prng) => Bit;
  /** The liars fall silent after this phase. Default: never. */
  readonly lyingPhases?: number;
  /** Whether members learn of each other's decisions. */
  readonly decides?: boolean;
  /** Whether the liars send each member a DECIDE for the value that it has just decided, and none to the others. */
  readonly accomplices?: boolean;
  /** Creates a member's state machine, for example from mutated code. Default: `Bracha87`. */
  readonly machine?: (options: Bracha87Options<IdealMessage>) => Bracha87<IdealMessage>;
}

/** The final state of one correct member. */
export interface LockstepMember {
  readonly decision: Decision | undefined;
  readonly ended: boolean;
  /** All messages that the member sent. */
  readonly said: readonly Bracha87Message<IdealMessage>[];
}

interface StepMessage {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Bracha87Message<IdealMessage>;
}

/** A run is cut off after this many rounds; a member that has not decided by then counts as never deciding. */
const ROUNDS_MAX = 400;

/**
 * Bracha's agreement as in its analysis: ideal broadcasts, step after step, the messages of a step in random order at each
 * member, random inputs, and no announcements of decisions.
 */
export function measureLockstep(
  committee: Committee,
  { seed, runs }: SeededRuns,
): { readonly histogram: PhaseHistogram; readonly deliveries: number } {
  const histogram: number[] = [];
  let deliveries = 0;
  for (let run = 0; run < runs; run += 1) {
    const play = new LockstepRun({ committee, seed: seed + run, liars: 0, inputOf: randomBit });
    for (const { decision } of play.run()) if (decision !== undefined) add(histogram, decision.round);
    deliveries += play.deliveries;
  }
  return { histogram, deliveries };
}

/** The results of the correct members. */
export function runLockstep(options: LockstepOptions): readonly LockstepMember[] {
  return new LockstepRun(options).run();
}

class LockstepRun {
  readonly #options: LockstepOptions;
  readonly #prng: Prng;
  readonly #correct: readonly NodeId[];
  readonly #liars: readonly NodeId[];
  readonly #machines: readonly Bracha87<IdealMessage>[];
  readonly #said: Bracha87Message<IdealMessage>[][];
  #step: StepMessage[] = [];
  deliveries = 0;

  constructor(options: LockstepOptions) {
    const { committee, seed, liars, machine = (its) => new Bracha87(its) } = options;
    const prng = new Prng(seed);
    this.#options = options;
    this.#prng = prng;
    this.#correct = committee.ids.slice(0, committee.n - liars);
    this.#liars = committee.ids.slice(committee.n - liars);
    this.#machines = this.#correct.map((self) =>
      machine({ committee, self, broadcast: idealSteps(), toss: () => randomBit(prng) }),
    );
    this.#said = this.#correct.map(() => []);
  }

  run(): readonly LockstepMember[] {
    const { inputOf } = this.#options;
    for (const id of this.#correct) this.#carry(id, this.#machines[id]?.propose(inputOf(this.#prng)) ?? []);
    for (let round = 0; this.#step.length > 0 && round < ROUNDS_MAX; round += 1) {
      this.#lie(round);
      const envelopes = this.#step;
      this.#step = [];
      while (envelopes.length > 0) {
        const [envelope] = envelopes.splice(this.#prng.below(envelopes.length), 1);
        if (envelope === undefined) break;
        this.deliveries += 1;
        this.#carry(envelope.to, this.#machines[envelope.to]?.handle(envelope.from, envelope.message) ?? []);
      }
    }
    return this.#machines.map((machine, id) => ({
      decision: machine.decision,
      ended: machine.terminated,
      said: this.#said[id] ?? [],
    }));
  }

  #carry(self: NodeId, effects: Effects<Bracha87Message<IdealMessage>, Decision>): void {
    const { accomplices = false, decides = false } = this.#options;
    for (const effect of effects) {
      if (effect.kind === 'broadcast') this.#said[self]?.push(effect.message);
      if (effect.kind === 'output' && accomplices)
        for (const from of this.#liars)
          this.#step.push({ from, to: self, message: { kind: 'decide', value: effect.output.value } });
      if (effect.kind !== 'broadcast' || (effect.message.kind === 'decide' && !decides)) continue;
      for (const to of this.#correct) this.#step.push({ from: self, to, message: effect.message });
    }
  }

  #lie(round: number): void {
    const [phase, at] = [1 + Math.floor(round / STEPS.length), STEPS[round % STEPS.length] ?? 1];
    if (phase > (this.#options.lyingPhases ?? ROUNDS_MAX)) return;
    for (const sender of this.#liars) {
      const body = { kind: 'ideal' as const, value: this.#prng.below(valuesOf(at)) };
      for (const to of this.#correct)
        this.#step.push({ from: sender, to, message: { kind: 'step', phase, step: at, sender, body } });
    }
  }
}

/**
 * Simulates the mathematical model of Bracha's agreement, without messages: in every step each member acts on a random
 * n-f of the values, independently of all other members.
 */
export function modelled(committee: Committee, { seed, runs }: SeededRuns): PhaseHistogram {
  const histogram: number[] = [];
  const prng = new Prng(seed);
  const { n, quorums } = committee;
  const act = (values: readonly StepValue[]): [number, number, number, number] => {
    const counts: [number, number, number, number] = [0, 0, 0, 0];
    const left = [...values];
    for (let i = 0; i < quorums.correct; i += 1) counts[left.splice(prng.below(left.length), 1)[0] ?? 0] += 1;
    return counts;
  };
  for (let run = 0; run < runs; run += 1) {
    let values: StepValue[] = Array.from({ length: n }, () => randomBit(prng));
    const decided = new Set<number>();
    for (let phase = 1; decided.size < n; phase += 1) {
      const first = values.map((): StepValue => afterStep1(act(values)));
      const second = first.map((own) => afterStep2(committee, act(first), bitOf(own)));
      values = second.map((_, member): Bit => {
        const verdict = afterStep3(committee, act(second));
        if (verdict.kind === 'decide' && !decided.has(member)) {
          decided.add(member);
          add(histogram, phase);
        }
        return verdict.kind === 'toss' ? randomBit(prng) : verdict.value;
      });
    }
  }
  return histogram;
}

function randomBit(prng: Prng): Bit {
  return prng.below(2) === 0 ? 0 : 1;
}

function add(histogram: number[], phase: number): void {
  while (histogram.length < phase) histogram.push(0);
  histogram[phase - 1] = (histogram[phase - 1] ?? 0) + 1;
}

/** The only message of an ideal broadcast. */
export interface IdealMessage {
  readonly kind: 'ideal';
  readonly value: number;
}

/** Broadcast among members that are all correct: what the sender says is delivered as it arrives. */
export function idealSteps(): StepBroadcastFactory<IdealMessage> {
  return ({ sender }) => new IdealStep(sender);
}

class IdealStep implements StepBroadcast<IdealMessage> {
  readonly #sender: NodeId;
  proposed: number | undefined;
  terminated = false;

  constructor(sender: NodeId) {
    this.#sender = sender;
  }

  propose(value: number): Effects<IdealMessage, number> {
    this.proposed = value;
    return [{ kind: 'broadcast', message: { kind: 'ideal', value } }];
  }

  handle(from: NodeId, { value }: IdealMessage): Effects<IdealMessage, number> {
    if (this.terminated || from !== this.#sender) return NOTHING;
    this.terminated = true;
    return [{ kind: 'output', output: value }];
  }

  restore(said: readonly IdealMessage[]): Effects<IdealMessage, number> {
    const [own] = said;
    if (own === undefined) return NOTHING;
    this.proposed = own.value;
    return this.handle(this.#sender, own);
  }

  said(): readonly IdealMessage[] {
    return this.proposed === undefined ? [] : [{ kind: 'ideal', value: this.proposed }];
  }
}
