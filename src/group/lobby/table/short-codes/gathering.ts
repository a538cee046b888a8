/** Collects the commitments for one subject, until its leader names the round. */

import { type Holder, type Sitting, thresholdsAt } from '../sitting.ts';
import { LEFT_OUT } from './messages.ts';

/** How long a newcomer waits for the other seats, once n−f have committed. */
const GRACE_MS = 2_000;

/** Something for which this person would make digits. */
export interface Topic {
  readonly subject: string;
  readonly list: Sitting;
  /** Undefined for the start. */
  readonly knock?: Holder | undefined;
}

export class Gathering {
  readonly topic: Topic;
  /** By place: the seats, and then the newcomer. */
  readonly holders: readonly Holder[];
  readonly ownPlace: number;
  /** The host's place at the start, and otherwise the newcomer's. */
  readonly leaderPlace: number;
  /** By place. Only the leader has checked their signatures. */
  readonly commitments: Map<number, string> = new Map();
  /** Set once the leader has named a round without this page's commitment. It names no other. */
  isMissed = false;
  #quorumAtMs: number | undefined;

  constructor(topic: Topic, publicKey: string, commitment: string) {
    const { list, knock } = topic;
    this.topic = topic;
    this.holders = knock === undefined ? list.seats : [...list.seats, knock];
    this.ownPlace = this.holders.findIndex((holder) => holder.publicKey === publicKey);
    this.leaderPlace = knock === undefined ? 0 : list.seats.length;
    this.commitments.set(this.ownPlace, commitment);
  }

  get isLeader(): boolean {
    return this.ownPlace === this.leaderPlace;
  }

  /** The names of those for whom the round seems to wait. */
  get missing(): string[] {
    const leader = this.holders.filter((_, place) => place === this.leaderPlace && !this.isLeader);
    return (this.#hasEnough ? leader : this.#silent).map(({ name }) => name);
  }

  /** Whether this page may join a round with these commitments. */
  isIn(commitments: readonly string[]): boolean {
    const own = this.commitments.get(this.ownPlace);
    return commitments.length === this.holders.length && commitments[this.ownPlace] === own;
  }

  /** For the leader: the commitments of the round, once it is due. */
  roundAt(nowMs: number): string[] | undefined {
    if (!this.#hasEnough) return undefined;
    this.#quorumAtMs ??= nowMs;
    if (this.#silent.length > 0 && nowMs < this.#quorumAtMs + GRACE_MS) return undefined;
    return this.holders.map((_, place) => this.commitments.get(place) ?? LEFT_OUT);
  }

  get #silent(): Holder[] {
    return this.holders.filter((_, place) => place !== this.leaderPlace && !this.commitments.has(place));
  }

  /** At the start everybody must compare. A newcomer needs only as many seats as it needs votes. */
  get #hasEnough(): boolean {
    const { list, knock } = this.topic;
    return this.#silent.length <= (knock === undefined ? 0 : list.seats.length - thresholdsAt(list).quorum);
  }
}
