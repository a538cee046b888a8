/**
 * The model by which a flood buys time: the queue that senders would cause on the narrowest line that groups support.
 * `docs/design/ask.md#floods` has the rules and their reasons.
 *
 * Invariants:
 * - A load buys time once, and never for its sender. That time runs out whether it is used or not.
 * - What f senders add without buying time is at most what the line carries, and its slack.
 */

import { at } from '../../base/assert.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import type { Period } from './loads.ts';

/** 128 kbit/s, of which requests and the headers of full packets take a fifth. */
const LINE_BYTES_PER_MS = 16 / 1.25;
/** Once the messages of a flood have bought so much, they count twice, as a margin. A correct member's burst thus buys little. */
const BRISK_MS = 60_000;
/** A long payload comes in one lane, or as a copy in each. That counts beyond so much from one sender, so not for a shuffle. */
const LONG_FREE_BYTES = 32_768;
/** What waste adds at most to a short queue. That falls to nothing as the queue grows to `BRISK_MS`. */
const WASTE_MS = 20_000;
/** Until a reader notices the queue, it fetches f−1 further copies in each of f streams. Each lets waste add this much more. */
export const COPIES_MS = 6_500;
/** A queue of f senders is a flood once it exceeds the slack, and until it is this short. */
const EMPTY_MS = 2_000;
/** For each member. So the slack has room for one round that travels alone. */
const SLACK_MS = 350;
/** A single rival causes few copies, so the slack can be a shuffle of 108 cards. */
const SINGLE_SLACK_MS = 8_000;

/** What the line is taken to carry in the long run: half of what is left if junk takes the lanes of f members and that of strangers. */
export function narrowBytesPerMs(committee: Committee): number {
  return (LINE_BYTES_PER_MS * (thresholdsOf(committee).present - 1)) / committee.n / 2;
}

/** What one sender has in the queue. */
interface Share {
  ms: number;
  wasteMs: number;
  /** The `ms` that it has added since the flood began, without rounds. */
  boughtMs: number;
}

export const sum = (values: readonly number[]): number => values.reduce((all, each) => all + each, 0);

/** The line of one reader. */
export class NarrowLine {
  /** The longest queue of f senders that is no flood. */
  readonly slackMs: number;
  readonly #reader: NodeId;
  readonly #bytesPerMs: number;
  readonly #liars: number;
  /** The lanes of correct senders, but for one. */
  readonly #otherLanes: number;
  readonly #msMax: number;
  /** By sender. */
  readonly #shares: readonly Share[];
  #isFlooded: boolean;

  /** The queue is never longer than `msMax`. `queuedMs` and `boughtMs` are those of an earlier process. */
  constructor(
    committee: Committee,
    reader: NodeId,
    msMax: number,
    queuedMs: number,
    boughtMs: readonly number[],
  ) {
    this.#reader = reader;
    this.#bytesPerMs = 2 * narrowBytesPerMs(committee);
    this.#liars = thresholdsOf(committee).liars;
    this.slackMs = this.#liars === 1 ? SINGLE_SLACK_MS : SLACK_MS * committee.n;
    this.#otherLanes = thresholdsOf(committee).present - 2;
    this.#msMax = msMax;
    this.#isFlooded = queuedMs > 0;
    this.#shares = committee.ids.map((sender) => {
      const bought = boughtMs[sender] ?? 0;
      return {
        ms: (Math.max(0, queuedMs) * bought) / Math.max(1, sum(boughtMs)),
        wasteMs: 0,
        boughtMs: bought,
      };
    });
  }

  get isFlooded(): boolean {
    return this.#isFlooded;
  }

  /** How long the line takes for its queue. */
  get queuedMs(): number {
    return sum(this.#shares.map(({ ms, wasteMs }) => ms + wasteMs));
  }

  /** By sender: the time that its messages have bought in this flood, or its share of the queue if that is more. */
  get boughtMs(): readonly number[] {
    return this.#shares.map(({ boughtMs, ms, wasteMs }) => Math.max(boughtMs, ms + wasteMs));
  }

  /** Carries its queue for `passedMs`, and then adds a period to it. */
  add({ loads, matchedBytes }: Period, passedMs: number): void {
    this.#shorten(this.queuedMs - passedMs);
    for (const [sender, share] of this.#shares.entries()) {
      if (sender === this.#reader) continue;
      const { bytes, roundBytes, longBytes, wasteBytes } = at(loads, sender);
      const addedMs = (bytes - matchedBytes) / this.#bytesPerMs;
      const messagesMs = addedMs - roundBytes / this.#bytesPerMs;
      const briskMs = BRISK_MS - sum(this.#shares.map(({ boughtMs }) => boughtMs));
      const beyondMs = share.boughtMs + messagesMs - LONG_FREE_BYTES / this.#bytesPerMs;
      const lanesMs = this.#otherLanes * Math.min(longBytes / this.#bytesPerMs, beyondMs);
      const marginMs = Math.max(0, lanesMs, messagesMs - Math.max(0, briskMs));
      const unmatchedMs = share.ms + bytes / this.#bytesPerMs;
      share.ms = Math.max(0, share.ms + addedMs + marginMs);
      share.boughtMs = Math.max(0, share.boughtMs + messagesMs + marginMs);
      // Waste is matched with the bytes that have caused it.
      share.wasteMs += wasteBytes / this.#bytesPerMs;
      if (share.ms < unmatchedMs) share.wasteMs *= share.ms / unmatchedMs;
    }
    this.#limitWaste();
    this.#shorten(this.#msMax);
    this.#isFlooded = this.#isFlooded ? this.queuedMs > EMPTY_MS : this.#exceedsSlack;
    if (!this.#isFlooded) for (const share of this.#shares) share.boughtMs = share.ms;
  }

  /** Lengthens all shares of a flood alike, by at most what that flood has bought. */
  prolong(ms: number): void {
    const gain = Math.min(ms, sum(this.boughtMs)) / this.queuedMs;
    if (this.#isFlooded) for (const share of this.#shares) share.ms += gain * (share.ms + share.wasteMs);
  }

  /** Only f senders can be rivals. */
  get #exceedsSlack(): boolean {
    const longest = this.#shares.map(({ ms, wasteMs }) => ms + wasteMs).sort((a, b) => b - a);
    return sum(longest.slice(0, this.#liars)) > this.slackMs;
  }

  #limitWaste(): void {
    const shortness = Math.max(0, 1 - sum(this.#shares.map(({ ms }) => ms)) / BRISK_MS);
    const mostMs = WASTE_MS * shortness + COPIES_MS * this.#liars * (this.#liars - 1);
    const allMs = sum(this.#shares.map(({ wasteMs }) => wasteMs));
    if (allMs > mostMs) for (const share of this.#shares) share.wasteMs *= mostMs / allMs;
  }

  /** Shortens all shares alike, to at most `ms` together. */
  #shorten(ms: number): void {
    const { queuedMs } = this;
    if (queuedMs <= Math.max(0, ms)) return;
    const kept = Math.max(0, ms) / queuedMs;
    for (const share of this.#shares) [share.ms, share.wasteMs] = [kept * share.ms, kept * share.wasteMs];
  }
}
