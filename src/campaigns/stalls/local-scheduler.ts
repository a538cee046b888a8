/**
 * The scheduler that reaches the bound of Bracha's consensus with local coins. In each phase it makes 1 adoptable, lets members
 * toss one by one until enough have 0, and lets the others adopt. Among 3f+1 it loses only if all correct members toss 1.
 */

import type { NodeId } from '../../base/committee/committee.ts';
import { decodeWideAfter, encodeWideAfter } from '../../protocol/agreement/bracha87/codec.ts';
import { CHAINED_PHASES } from '../../protocol/agreement/bracha87/late-phases.ts';
import { flagged, STEPS, type Step, valuesOf } from '../../protocol/agreement/bracha87/steps.ts';
import type { ShortMessage } from '../../protocol/broadcast/short.ts';
import { Scheduler, type Sent } from './scheduler.ts';

/** A vote in the broadcast of `sender`. `round` counts the steps of all phases, from 0. */
export interface StepVote extends ShortMessage {
  readonly round: number;
  readonly sender: NodeId;
}

/** How long members take to exchange the votes of a step, and to begin a step that is due. */
const EXCHANGE_MS = 6;
const BEGIN_MS = 3_000;

export function encodeStep({ round, sender, kind, value }: StepVote): Uint8Array {
  const phase = Math.floor(round / STEPS.length) + 1;
  return encodeWideAfter(CHAINED_PHASES, {
    kind: 'step',
    phase,
    step: stepOf(round),
    sender,
    body: { kind, value },
  });
}

function stepOf(round: number): Step {
  return STEPS[round % STEPS.length] ?? 1;
}

export class LocalScheduler extends Scheduler<StepVote> {
  /** The round whose votes are held. */
  #round = 0;
  /** By round and sender: the value that it has broadcast. */
  readonly #values = new Map<number, number[]>();
  #hasCalled = false;

  /** The number of phases that the scheduler has played. */
  get phases(): number {
    return Math.floor(this.#round / STEPS.length);
  }

  /**
   * Keeps the members undecided until they have finished `phases` phases and `steps` further steps. With `splits`, the first
   * correct member alone decides in the last of those phases. Returns false if the scheduler loses before.
   */
  async stall(phases: number, { splits = false, steps = 0 } = {}): Promise<boolean> {
    const { world, present } = this.scene;
    if (!this.#hasCalled) this.callAll();
    this.#hasCalled = true;
    while (this.#round < STEPS.length * phases + steps) {
      const values = this.#valuesIn(this.#round);
      if (!(await world.until(() => present.every((id) => values[id] !== undefined), BEGIN_MS))) return false;
      this.releaseProposal();
      if (!(await this.#playStep(values, splits && this.phases + 1 === phases))) return false;
    }
    await world.pass(EXCHANGE_MS);
    return true;
  }

  protected decode(bytes: Uint8Array): StepVote | undefined {
    const decoded = decodeWideAfter(CHAINED_PHASES, bytes, this.scene.committee);
    if (!decoded.ok || decoded.value.kind !== 'step') return undefined;
    const { phase, step, sender, body } = decoded.value;
    return { round: STEPS.length * (phase - 1) + step - 1, sender, ...body };
  }

  protected encode(vote: StepVote): Uint8Array {
    return encodeStep(vote);
  }

  protected admits({ vote }: Sent<StepVote>): boolean {
    if (vote.round < this.#round) return true;
    const values = this.#valuesIn(vote.round);
    if (vote.kind === 'initial' && values[vote.sender] === undefined) {
      values[vote.sender] = vote.value;
      this.#vouchFor(vote);
    }
    return vote.kind === 'initial' || (vote.kind === 'echo' && this.#hasAbsent);
  }

  protected noise(liar: NodeId): StepVote {
    const { world, committee } = this.scene;
    const { prng } = world;
    const round = Math.max(0, this.#round - 12 + prng.below(36));
    const kind = prng.pick(['initial', 'echo', 'ready'] as const);
    const sender = kind === 'initial' ? liar : prng.pick(committee.ids);
    return { round, sender, kind, value: prng.below(valuesOf(stepOf(round))) };
  }

  /** With a member absent, ECHOs alone cannot deliver. They then arrive at once, and the held READYs decide the moment. */
  get #hasAbsent(): boolean {
    return this.scene.present.length < this.scene.correct.length;
  }

  /** The liars vote for a broadcast. With a member absent, they add only the one ECHO that a READY needs. */
  #vouchFor(initial: StepVote): void {
    const { liars, present } = this.scene;
    for (const from of liars) {
      const echoes = !this.#hasAbsent || (from === 0 && !liars.includes(initial.sender));
      for (const kind of echoes ? (['echo', 'ready'] as const) : (['ready'] as const))
        for (const to of present) this.lie({ from, to, vote: { ...initial, kind } });
    }
  }

  /** Returns false if the correct members' values leave no way to prolong the agreement. */
  async #playStep(values: readonly number[], splits: boolean): Promise<boolean> {
    const { committee, present, first } = this.scene;
    const { f, quorums } = committee;
    const step = stepOf(this.#round);
    if (step === 1) {
      // Both bits become majorities, and just more than half of all members take 1.
      const ones = present.filter((id) => values[id] === 1).length;
      const lies = Math.max(0, quorums.majorityOne - ones);
      if (lies > f || present.length - ones + f - lies < quorums.majorityZero) return false;
      await this.#play(
        (liar) => Number(liar < lies),
        (id) => [Number(id < quorums.moreThanHalf)],
      );
    } else if (step === 2) {
      const flags = splits ? quorums.marksToDecide : quorums.marksToAdopt;
      await this.#play(
        () => 1,
        (id) => [Number(id < flags)],
      );
    } else {
      const zeros = (): number => this.#valuesIn(this.#round + 1).filter((value) => value === 0).length;
      const getsFlags = (id: NodeId): boolean =>
        splits ? id === first : zeros() + f >= quorums.majorityZero;
      await this.#play(
        () => flagged(1),
        (id) => (getsFlags(id) ? [flagged(1)] : [0, 1]),
      );
    }
    return true;
  }

  /** The liars send their values. Then one correct member after another gets n-f values, the `preferred` ones first. */
  async #play(lieOf: (liar: NodeId) => number, preferred: (id: NodeId) => readonly number[]): Promise<void> {
    const { world, liars, present, committee } = this.scene;
    const round = this.#round;
    const values = this.#valuesIn(round);
    for (const sender of liars) {
      const vote = { round, sender, kind: 'initial', value: lieOf(sender) } as const;
      for (const to of present) this.lie({ from: sender, to, vote });
    }
    await world.pass(EXCHANGE_MS);
    const senders = [...liars, ...present];
    for (const id of present) {
      const wanted = preferred(id);
      const order = new Set([
        ...senders.filter((sender) => wanted.includes(values[sender] ?? -1)),
        ...senders,
      ]);
      for (const sender of [...order].slice(0, committee.quorums.correct))
        this.release(({ to, vote }) => to === id && vote.sender === sender && vote.round === round);
      await world.until(() => this.#valuesIn(round + 1)[id] !== undefined, 50);
    }
    this.#round += 1;
    this.release(({ vote }) => vote.round <= round);
    this.#values.delete(round);
  }

  #valuesIn(round: number): number[] {
    const values = this.#values.get(round) ?? [];
    this.#values.set(round, values);
    return values;
  }
}
