import type { NodeId } from '../../base/committee/committee.ts';
import { Allowance } from './allowance.ts';

/** So many requests may wait, of all peers together. Each peer has an equal part. */
const REQUESTS_MAX = 65_536;

/** Posts an answer or a repetition about this sender's stream, and charges it to the allowance. */
export interface Wish {
  readonly sender: NodeId;
  readonly serve: () => void;
}

/** What one peer is to get in the next burst. What does not fit into that is dropped, as if it were lost. */
export class Wishes {
  readonly allowance = new Allowance();
  /** The peer's tick at the first waiting request. */
  requestTick: number | undefined;
  /** Until then the peer has had its share of the line. */
  fromTick = 0;
  readonly #requestsMax: number;
  #waiting: Wish[] = [];
  #served = 0;
  /** The senders of the waiting repetitions. */
  readonly #repeated = new Set<NodeId>();
  /** By sender, the repetitions that wait for a flush. */
  readonly #still = new Map<NodeId, Wish>();

  constructor(members: number) {
    this.#requestsMax = REQUESTS_MAX / members;
  }

  get canBeServed(): boolean {
    return this.#served < this.#waiting.length && !this.allowance.isSpent;
  }

  get hasRepetitions(): boolean {
    return this.#repeated.size > 0;
  }

  get needFlush(): boolean {
    return this.#still.size > 0;
  }

  isDue(now: number): boolean {
    return this.#waiting.length > 0 && now >= this.fromTick;
  }

  request(wish: Wish, peerTick: number): void {
    if (this.#waiting.length >= this.#requestsMax) return;
    this.requestTick ??= peerTick;
    this.#waiting.push(wish);
  }

  repeats(sender: NodeId): boolean {
    return this.#repeated.has(sender);
  }

  repeat(wish: Wish): void {
    this.#repeated.add(wish.sender);
    this.#waiting.push(wish);
  }

  repeatInFlush(wish: Wish): void {
    this.#still.set(wish.sender, wish);
  }

  /** A flush ends with the next burst. */
  flush(now: number): void {
    this.#waiting = [...this.#still.values(), ...(now >= this.fromTick ? this.#waiting : [])];
    this.#still.clear();
  }

  sort(compare: (a: Wish, b: Wish) => number): void {
    this.#waiting.sort(compare);
  }

  /** Serves wishes until so many bytes are reached, and returns how many it has posted. */
  serve(share: number): number {
    const { allowance } = this;
    allowance.share = share;
    for (; this.canBeServed && allowance.share > 0; this.#served += 1) this.#waiting[this.#served]?.serve();
    return share - allowance.share;
  }

  clear(): void {
    this.#waiting = [];
    this.#served = 0;
    this.#repeated.clear();
    this.requestTick = undefined;
  }
}
