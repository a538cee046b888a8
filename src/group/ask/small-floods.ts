/**
 * Counts payloads that stay within their senders' allowances. They form no queue that a reader would notice, so it fetches f+1 copies
 * of each that is withheld. `docs/design/ask.md#floods` has the rules and their reasons.
 *
 * Invariant: the time is taken back once n-f members have sent as much, as at the end of a shuffle.
 */

import { at } from '../../base/assert.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import type { Added } from '../policy/quota.ts';
import { BURST_BYTES, msOnLine, narrowBytesPerMs, reachedBy, sumBeside } from './narrow-line.ts';

export class SmallFloods {
  readonly #committee: Committee;
  /** By sender: its recent payload bytes that n-f members have not matched. */
  #bytes: readonly number[];
  /** By reader: when its line has carried them. */
  #freeAt: readonly number[];

  constructor(committee: Committee) {
    this.#committee = committee;
    this.#bytes = this.#freeAt = committee.ids.map(() => 0);
  }

  /** Adds what was delivered from `since` until `now`. */
  add(added: readonly Added[], since: number, now: number): void {
    const { liars, present } = thresholdsOf(this.#committee);
    // One rival cannot exceed the threshold of `msOnLine`, so only correct members would be counted.
    if (liars === 1) return;
    const bytesPerMs = narrowBytesPerMs(this.#committee);
    // What f senders add at this rate takes about half of the line, in f copies.
    const forgotten = ((now - since) * bytesPerMs) / (2 * liars * liars);
    const payloads = added.map(({ payloadBytes }) => payloadBytes);
    const open = this.#bytes.map((bytes, sender) =>
      Math.min(BURST_BYTES, Math.max(0, bytes - forgotten) + at(payloads, sender)),
    );
    const common = reachedBy(present, open);
    this.#bytes = open.map((bytes) => Math.max(0, bytes - common));
    this.#freeAt = this.#freeAt.map((freeAt, reader) =>
      Math.min(
        Math.max(freeAt, now) + (sumBeside(reader, payloads) - present * common) / bytesPerMs,
        now + sumBeside(reader, this.#bytes) / bytesPerMs,
      ),
    );
  }

  /** As `msOnLine`. Empty if this reader's line is free. */
  msFor(reader: NodeId, now: number): readonly number[] {
    return at(this.#freeAt, reader) > now ? msOnLine(this.#committee, reader, this.#bytes) : [];
  }
}
