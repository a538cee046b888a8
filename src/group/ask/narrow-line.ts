/**
 * The model by which a flood buys time: how long the narrowest line that groups support would take for what senders add beyond
 * their allowance. `docs/design/ask.md#floods` has the rules and their reasons.
 *
 * Invariants:
 * - A byte buys time once, and never for its sender.
 * - What f senders add without buying time is at most what the line carries, and a burst of each.
 */

import { at } from '../../base/assert.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import type { Undelivered } from '../../protocol/stream/stream.ts';
import type { Added } from '../policy/quota.ts';

/** 128 kbit/s, of which requests, headers and second copies take a fifth. */
const LINE_BYTES_PER_MS = 16 / 1.25;
/** What a sender may add at once. */
export const BURST_BYTES = 32_768;
/** What one member's votes in an instance take on the line, and what a mark takes beside its votes. */
const VOTE_BYTES = 32;
const MARK_BYTES = 64;
/** So much of a flood's time is bought at twice the rate. That keeps small what a pretender gains by a correct member's burst. */
const BRISK_MS = 55_000;

/** What the line is taken to carry in the long run: half of what is left if junk takes the lanes of f members and that of strangers. */
export function narrowBytesPerMs(committee: Committee): number {
  return (LINE_BYTES_PER_MS * (thresholdsOf(committee).present - 1)) / committee.n / 2;
}

/** By sender, the bytes on a reader's line. `common` is free for each, because n-f members have added as much, as in ordinary play. */
interface Load {
  readonly bytes: readonly number[];
  readonly common: number;
}

/** Turns deliveries into bytes on a line. */
export class Loads {
  readonly #committee: Committee;
  /** By sender: its last bytes that no `common` has covered. So members that send in turn, as in a shuffle, cover each other. */
  #unmatched: readonly number[] = [];

  constructor(committee: Committee) {
    this.#committee = committee;
  }

  /** Rounds are charged to the senders of messages, since a flooder would otherwise gain time by the marks of others. */
  of(added: readonly Added[]): Load {
    const { n } = this.#committee;
    const { witnesses, present } = thresholdsOf(this.#committee);
    const rounds = reachedBy(
      witnesses,
      added.map(({ marks }) => marks),
    );
    const allBatches = added.reduce((sum, { batches }) => sum + batches, 0);
    const bytes = added.map(({ payloadBytes, batches, marks }) => {
      const charged = Math.max(0, marks - rounds) + (n * batches * rounds) / Math.max(1, rounds, allBatches);
      return payloadBytes + (batches + charged) * n * VOTE_BYTES + charged * MARK_BYTES;
    });
    const open = bytes.map((each, sender) => Math.min(BURST_BYTES, each + (this.#unmatched[sender] ?? 0)));
    // With f+1, rivals could match one busy member, and make both its bytes and their own free.
    const common = reachedBy(present, open);
    this.#unmatched = open.map((each) => Math.max(0, each - common));
    return { bytes, common };
  }
}

/** The most that so many members have reached. */
export function reachedBy(members: number, values: readonly number[]): number {
  return at(
    [...values].sort((a, b) => b - a),
    members - 1,
  );
}

/**
 * The instances that senders keep undelivered, as behind one that they withhold. Correct members send their votes, shards and
 * payloads all the same, at a time that rivals choose.
 */
export class Stuck {
  readonly #committee: Committee;
  /** By sender: the bytes on a line at the last sample, and the least of the last two. */
  #sampled: readonly number[] = [];
  #bytes: readonly number[] = [];

  constructor(committee: Committee) {
    this.#committee = committee;
  }

  /** Leave time between two calls, so that what is merely under way does not count. */
  sample(undelivered: readonly Undelivered[]): void {
    const sampled = undelivered.map(
      ({ instances, bytes }) => bytes + instances * this.#committee.n * VOTE_BYTES,
    );
    this.#bytes = sampled.map((bytes, sender) => Math.min(bytes, this.#sampled[sender] ?? 0));
    this.#sampled = sampled;
  }

  /** As `msOnLine`. */
  msFor(reader: NodeId): readonly number[] {
    return msOnLine(this.#committee, reader, this.#bytes);
  }
}

/** By sender: how long its bytes take on this reader's line. Empty if f copies of them all are within one allowance. */
export function msOnLine(committee: Committee, reader: NodeId, bytes: readonly number[]): readonly number[] {
  if (thresholdsOf(committee).liars * sumBeside(reader, bytes) <= BURST_BYTES) return [];
  return bytes.map((each, sender) => (sender === reader ? 0 : each / narrowBytesPerMs(committee)));
}

export function sumBeside(reader: number, bySender: readonly number[]): number {
  return bySender.reduce((sum, each, sender) => (sender === reader ? sum : sum + each), 0);
}

/** The line of one reader. */
export class NarrowLine {
  /** When it will have carried all excess. */
  freeAt: number;
  /** By sender: the time that its excess has bought since the line was last free. */
  readonly boughtMs: number[];
  readonly #reader: NodeId;
  readonly #bytesPerMs: number;
  readonly #liars: number;
  /** By sender: what is left of its allowance. */
  readonly #spareBytes: number[];

  constructor(committee: Committee, reader: NodeId, freeAt: number, boughtMs: readonly number[] = []) {
    this.freeAt = freeAt;
    this.boughtMs = committee.ids.map((sender) => boughtMs[sender] ?? 0);
    this.#reader = reader;
    this.#bytesPerMs = narrowBytesPerMs(committee);
    this.#liars = thresholdsOf(committee).liars;
    this.#spareBytes = this.boughtMs.map((ms) => (ms > 0 ? 0 : BURST_BYTES));
  }

  /** Adds what was delivered from `since` until `now`. Allowances renew only while the line is free. */
  add({ bytes, common }: Load, since: number, now: number): void {
    const freeMs = Math.max(0, now - Math.max(since, this.freeAt));
    const renewed = (freeMs * this.#bytesPerMs) / this.#liars;
    for (const [sender, before] of this.#spareBytes.entries()) {
      const spare = Math.min(BURST_BYTES, before + renewed) + common - at(bytes, sender);
      this.#spareBytes[sender] = Math.min(BURST_BYTES, Math.max(0, spare));
      if (spare >= 0 || sender === this.#reader) continue;
      if (this.freeAt < now) this.boughtMs.fill(0);
      const fullMs = -spare / this.#bytesPerMs;
      const briskMs = this.boughtMs.reduce((left, ms) => left - ms, BRISK_MS);
      const ms = fullMs - Math.max(0, Math.min(fullMs / 2, briskMs));
      this.boughtMs[sender] = at(this.boughtMs, sender) + ms;
      this.freeAt = Math.max(this.freeAt, now) + ms;
    }
  }
}
