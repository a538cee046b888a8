/**
 * The scheduler for the agreement with a common coin. In each round it leaves the first correct member with one value, and the
 * others with both. If the coin shows the other value, the estimates still differ. Otherwise that member alone decides.
 */

import type { Bit } from '../../base/bit.ts';
import {
  type AgreementMessage,
  decodeAgreement,
  encodeAgreement,
} from '../../base/codec/agreement-message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { only } from '../../protocol/agreement/mmr/round.ts';
import type { Scene } from './scene.ts';
import { Scheduler, type Sent } from './scheduler.ts';

const EXCHANGE_MS = 20;
const BEGIN_MS = 3_000;

export class CommonScheduler extends Scheduler<AgreementMessage> {
  /** The first correct member's DECIDE, once it has sent one. */
  decide: AgreementMessage | undefined;
  /** The members that take part in the attacked rounds. The other correct ones hear nothing, and only their DECIDE is heard. */
  readonly #active: readonly NodeId[];
  #round = 1;
  /** Which votes of the present round arrive at once. */
  #isOpen: (vote: AgreementMessage) => boolean = () => false;
  /** By round and sender: its first BVAL. */
  readonly #estimates: Bit[][] = [];

  /** `lagging` are running members that hear nothing until the scheduler lets go. Together with absent ones, at most f. */
  constructor(scene: Scene, lagging: readonly number[] = []) {
    super(scene);
    this.#active = scene.present.filter((id) => !lagging.includes(id));
  }

  /** The number of rounds that the scheduler has played. */
  get phases(): number {
    return this.#round - 1;
  }

  /** Plays rounds until the first correct member has decided. Returns false if the scheduler loses before. */
  async split(): Promise<boolean> {
    const { world } = this.scene;
    this.callAll();
    while (this.decide === undefined) {
      const estimates = (): (Bit | undefined)[] =>
        this.#active.map((id) => this.#estimates[this.#round]?.[id]);
      if (!(await world.until(() => !estimates().includes(undefined), BEGIN_MS))) return false;
      this.releaseProposal();
      if (new Set(estimates()).size < 2) return false;
      await this.#playRound(world.prng.chance(1, 2) ? 1 : 0);
    }
    return true;
  }

  protected decode(bytes: Uint8Array): AgreementMessage | undefined {
    const decoded = decodeAgreement(bytes);
    return decoded.ok ? decoded.value : undefined;
  }

  protected encode(vote: AgreementMessage): Uint8Array {
    return encodeAgreement(vote);
  }

  protected admits(sent: Sent<AgreementMessage>): boolean {
    const { from, vote } = sent;
    if (vote.kind === 'decide') this.decide ??= vote;
    if (vote.kind === 'bval' && this.#active.includes(from)) {
      const estimates = this.#estimates[vote.round] ?? [];
      this.#estimates[vote.round] = estimates;
      estimates[from] ??= vote.value;
    }
    return this.#isDue(sent);
  }

  protected noise(): AgreementMessage {
    const { prng } = this.scene.world;
    const round = 1 + prng.below(this.#round + 4);
    const kind = prng.pick(['bval', 'aux', 'conf'] as const);
    if (kind === 'conf') return { kind, round, values: prng.pick([1, 2, 3] as const) };
    return { kind, round, value: prng.chance(1, 2) ? 1 : 0 };
  }

  #isDue({ from, to, vote }: Sent<AgreementMessage>): boolean {
    const isHeard = this.#active.includes(from) || this.scene.liars.includes(from);
    if (!this.#active.includes(to)) return false;
    if (vote.kind === 'decide') return true;
    if (!isHeard) return false;
    return vote.round < this.#round || (vote.round === this.#round && this.#isOpen(vote));
  }

  async #playRound(value: Bit): Promise<void> {
    const round = this.#round;
    const other = value === 0 ? 1 : 0;
    // Only `value` enters the bins, so that all correct members send AUX and CONF for it.
    await this.#open(
      (vote) => vote.kind === 'aux' || (vote.kind === 'bval' && vote.value === value),
      () => [
        { kind: 'bval', round, value },
        { kind: 'aux', round, value },
      ],
    );
    await this.#open(
      ({ kind }) => kind === 'aux' || kind === 'bval',
      () => [{ kind: 'bval', round, value: other }],
    );
    // The liars' CONFs arrive first.
    await this.#open(
      () => true,
      (to) => [{ kind: 'conf', round, values: to === this.scene.first ? only(value) : 3 }],
    );
    this.#round += 1;
    this.#isOpen = () => false;
  }

  /** The liars send their votes, and then those of correct members arrive for which `isOpen` holds. */
  async #open(
    isOpen: (vote: AgreementMessage) => boolean,
    liesTo: (to: NodeId) => readonly AgreementMessage[],
  ): Promise<void> {
    const { world, liars } = this.scene;
    this.#isOpen = isOpen;
    for (const from of liars)
      for (const to of this.#active) for (const vote of liesTo(to)) this.lie({ from, to, vote });
    await world.pass(EXCHANGE_MS);
    this.release((sent) => this.#isDue(sent));
    await world.pass(EXCHANGE_MS);
  }
}
