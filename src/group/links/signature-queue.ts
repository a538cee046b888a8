import { verifySignature } from '../../keys/platform-crypto.ts';
import { TokenBucket } from '../../node/engine/token-bucket.ts';
import { type SignedHandshake, statementOf } from './packet.ts';

/** Waiting packets that claim one sender, from one transport. */
const WAITING_MAX = 256;
/** The milliseconds of each second that may go into signatures. Valid ones count too, since a faulty member can make any number. */
const MS_PER_SECOND = 200;
/** The longest time for which the queue keeps the event loop from other work. */
const SLICE_MS = 10;

/** The link to the member that a handshake packet names as its sender. */
export interface Claimant {
  wants(handshake: SignedHandshake, via: number): boolean;
  onHandshake(handshake: SignedHandshake, via: number): void;
}

/** The waiting packets of one claimed sender and one transport. */
interface Lane {
  readonly claimant: Claimant;
  readonly via: number;
  readonly waiting: SignedHandshake[];
}

/**
 * Verifies the signatures of handshake packets, one at a time. Anybody can forge such packets, so they get a bounded share of
 * memory and time. The claimed senders take turns. A full queue drops a packet at random, so that a true one, which is
 * repeated, gets through in the end however the forged ones are timed. Each transport has its own queues and turns, so the forgeries
 * of one relay displace nothing from another.
 */
export class SignatureQueue {
  readonly #lanes = new Map<Claimant, Lane[]>();
  /** The lanes that have packets, in the order of their turns. */
  readonly #waiting = new Set<Lane>();
  readonly #time = new TokenBucket(MS_PER_SECOND);
  readonly #nowMs: () => number;
  readonly #random: (length: number) => Uint8Array;
  readonly #onError: (error: unknown) => void;
  #isRunning = false;
  /** Random bytes that are not used yet. */
  #chance: number[] = [];

  constructor(
    nowMs: () => number,
    random: (length: number) => Uint8Array,
    onError: (error: unknown) => void,
  ) {
    this.#nowMs = nowMs;
    this.#random = random;
    this.#onError = onError;
  }

  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  add(claimant: Claimant, handshake: SignedHandshake, via = 0): void {
    const lanes = this.#lanes.get(claimant) ?? [];
    this.#lanes.set(claimant, lanes);
    const lane = lanes[via] ?? { claimant, via, waiting: [] };
    lanes[via] = lane;
    this.#waiting.add(lane);
    const { waiting } = lane;
    if (waiting.length < WAITING_MAX) waiting.push(handshake);
    else {
      if (this.#chance.length === 0) this.#chance = [...this.#random(1_024)];
      waiting[this.#chance.pop() ?? 0] = handshake;
    }
  }

  clear(): void {
    this.#lanes.clear();
    this.#waiting.clear();
  }

  /** Verifies waiting packets until none is left, or the share of time is used up. */
  run(): void {
    if (this.#isRunning || this.isEmpty) return;
    this.#isRunning = true;
    this.#verifyAll().catch(this.#onError);
  }

  async #verifyAll(): Promise<void> {
    const endMs = this.#nowMs() + SLICE_MS;
    for (const lane of this.#waiting) {
      const { claimant, via, waiting } = lane;
      const startedMs = this.#nowMs();
      if (startedMs >= endMs || this.#time.isOver(startedMs)) break;
      const handshake = waiting.shift();
      // A set also iterates over the entries that are added meanwhile, so this lane comes again after the others.
      this.#waiting.delete(lane);
      if (waiting.length > 0) this.#waiting.add(lane);
      if (handshake === undefined || !claimant.wants(handshake, via)) continue;
      const { from, unsigned, signature } = handshake;
      const isValid = await verifySignature(from, statementOf(unsigned), signature);
      if (isValid && claimant.wants(handshake, via)) claimant.onHandshake(handshake, via);
      // The device may have slept across the `await`.
      this.#time.spend(Math.min(this.#nowMs() - startedMs, MS_PER_SECOND), this.#nowMs());
    }
    this.#isRunning = false;
  }
}
