/**
 * Catching up: fetches the instances of one sender that f+1 peers have delivered and this member has not, in spans. As many spans are
 * requested at once as the links carry. A node's `CatchUp` cannot do this job, because it needs links that lose nothing.
 *
 * Limits: the streams that are catching up share `SPANS_MAX` spans and `keepBytes` of pieces. Each can always hold its next piece.
 */

import type { NodeId } from '../../base/committee/committee.ts';
import type { Delivered } from './delivered.ts';
import type { LossyLink } from './lossy-link.ts';
import type { SpanAnswer } from './messages.ts';
import type { OpenInstances } from './open-instances.ts';
import { nameOf, Span, type SpanSource } from './span.ts';
import type { Turn } from './turn.ts';

const SPANS_MAX = 2_048;
/** What peers have delivered is fetched only after so many ticks, since its votes are usually on their way. */
const LAG_TICKS = 3;
/** After so many ticks without f+1 equal hashes, a span of half the length is requested too. */
const PROBE_TICKS = 40;
/** A span below the horizon is given up after so many ticks, even if fewer than f+1 peers say that it is gone. */
const GIVE_UP_TICKS = 200;
/** What did not fit into a piece is requested in so many spans, so that longer messages than expected cost few round trips. */
const REST_SPANS = 4;
/** The weight that earlier pieces keep in the mean length of a message, with each new one. */
const DECAY = 0.98;

export class Lookahead {
  readonly #source: SpanSource;
  readonly #delivered: Delivered;
  readonly #open: OpenInstances;
  /** By first instance, in order. They do not overlap. */
  #spans = new Map<number, Span>();
  /**
   * A beginning of the first span. Liars can make a span end where only one correct peer has got to, and the others may need this
   * member's votes to get there.
   */
  #probe: Span | undefined;
  /** For each of the last ticks, the base that f+1 members had reached. */
  readonly #reached: number[] = new Array<number>(LAG_TICKS).fill(1);
  /** The bytes of pieces that may still be stored. */
  #room = 0;
  /** The rests of spans whose pieces were full. They join the others at the next tick. */
  #rests: Span[] = [];
  /** Decaying sums over the pieces. At first they stand for a longest message. */
  #seenBytes: number;
  #seenMessages = DECAY ** 200;
  /** Below this instance, every span has f+1 equal hashes. */
  confirmedUntil = 1;

  constructor(turn: Turn, sender: NodeId, delivered: Delivered, open: OpenInstances) {
    this.#source = { turn, sender, bases: delivered.bases, liars: new Set() };
    this.#delivered = delivered;
    this.#open = open;
    this.#seenBytes = this.#seenMessages * turn.settings.payloadBytes;
  }

  get #messageBytes(): number {
    return this.#seenBytes / this.#seenMessages;
  }

  get isActive(): boolean {
    return this.#spans.size > 0 || this.#rests.length > 0;
  }

  /** Removes and returns the span that has the lowest undelivered instance, once it is complete. */
  take(): Span | undefined {
    const { base } = this.#delivered.messages;
    const probe = this.#probe;
    if (probe?.isComplete === true && probe.until > base) {
      this.#probe = undefined;
      return probe;
    }
    for (const span of this.#spans.values()) {
      if (span.until > base && (span.from > base || !span.isComplete)) return undefined;
      this.#spans.delete(span.from);
      this.#room += span.piece?.bytes.length ?? 0;
      if (span.until > base) return span;
    }
    return undefined;
  }

  /** Where to go on without waiting for earlier instances: the base, unless the next one is given up. Call it after `tick`. */
  get resumePoint(): number {
    const { agreedHorizon, messages } = this.#delivered;
    const [first = Number.POSITIVE_INFINITY] = this.#spans.keys();
    return Math.max(messages.base, Math.min(agreedHorizon, first));
  }

  answered(link: LossyLink, from: number, answer: SpanAnswer): void {
    const { turn, sender } = this.#source;
    const { messages } = this.#delivered;
    if (answer.kind !== 'hash') link.requests.answered(nameOf(sender, from, answer.count), turn.now);
    const span = [this.#probe, this.#spans.get(from)].find(
      (each) => each?.from === from && each.count === answer.count,
    );
    if (span === undefined || span.isComplete) return;
    const before = span.piece?.bytes.length ?? 0;
    span.answered(link, answer, this.#room > 0 || from <= messages.base);
    this.#room -= (span.piece?.bytes.length ?? 0) - before;
    if (span.piece === undefined || span.confirmed === undefined) return;
    const count = messages.countIn(span.piece.bytes);
    span.until = from + count;
    this.#seenBytes = DECAY * this.#seenBytes + span.piece.bytes.length;
    this.#seenMessages = DECAY * this.#seenMessages + count;
    const end = span === this.#probe ? span.until : from + span.count;
    const step = Math.max(count, Math.ceil((end - span.until) / REST_SPANS));
    for (let at = span.until; at < end; at += step)
      this.#rests.push(new Span(this.#source, at, Math.min(step, end - at)));
  }

  /** Sends the requests that are due, for the lowest instances first. `streams`: how many are catching up. */
  tick(streams: number): void {
    const { committee, keepBytes } = this.#source.turn.settings;
    const { bases, messages, agreedHorizon } = this.#delivered;
    const reached = bases.reachedBy(committee.quorums.adopt);
    this.#reached.push(reached);
    const reachedBefore = this.#reached.shift() as number;
    const end = agreedHorizon > messages.base ? reached : reachedBefore;
    if (end <= messages.base && !this.isActive) return;

    const earlier = [...this.#spans.values(), ...this.#rests.splice(0)]
      .filter((span) => !this.#isGivenUp(span))
      .sort((a, b) => a.from - b.from);
    this.#spans = new Map();
    this.#room = keepBytes / streams;
    this.confirmedUntil = messages.base;
    // A quarter of the memory is left for pieces that are longer than expected.
    let expected = 0.75 * this.#room;
    let next = messages.base;
    const hasRoom = (): boolean => expected > 0 && this.#spans.size < SPANS_MAX / streams;
    const add = (span: Span): void => {
      this.#spans.set(span.from, span);
      this.#room -= span.piece?.bytes.length ?? 0;
      expected -= span.piece?.bytes.length ?? span.count * this.#messageBytes;
      if (span.confirmed !== undefined && this.confirmedUntil >= next) this.confirmedUntil = span.until;
      next = span.until;
    };
    for (const following of [...earlier, undefined]) {
      while (hasRoom()) {
        const span = this.#spanFrom(Math.max(next, agreedHorizon), following?.from ?? end);
        if (span?.request() !== true) break;
        add(span);
      }
      if (following === undefined || !hasRoom()) break;
      following.request();
      add(following);
    }
    this.#renewProbe();
  }

  #isGivenUp(span: Span): boolean {
    const { settings } = this.#source.turn;
    const { messages, agreedHorizon } = this.#delivered;
    if (span.isComplete) return span.until <= messages.base;
    // Peers drop what this member has delivered.
    if (span.from < messages.base) return true;
    const isGone = span.gone.size >= settings.committee.quorums.adopt || span.ageTicks > GIVE_UP_TICKS;
    return isGone && span.from < agreedHorizon;
  }

  /** The first span of missing instances between these two, if there is one. It is to fill half of a piece, within one window. */
  #spanFrom(first: number, end: number): Span | undefined {
    const isMissing = (instance: number): boolean => !this.#open.isAtHand(instance);
    const { pieceBytes, window } = this.#source.turn.settings;
    const fitting = Math.ceil(pieceBytes / 2 / this.#messageBytes);
    let from = first;
    while (from < end && !isMissing(from)) from += 1;
    const last = Math.min(end, from + Math.min(fitting, window));
    let until = from;
    while (until < last && isMissing(until)) until += 1;
    return until > from ? new Span(this.#source, from, until - from) : undefined;
  }

  #renewProbe(): void {
    const { base } = this.#delivered.messages;
    const first = this.#spans.get(base);
    if (first === undefined || first.confirmed !== undefined || this.#probe?.from !== base)
      this.#probe = undefined;
    const last = this.#probe ?? first;
    if (last !== undefined && last.confirmed === undefined && last.count > 1 && last.ageTicks >= PROBE_TICKS)
      this.#probe = new Span(this.#source, base, Math.floor(last.count / 2));
    this.#probe?.request();
  }
}
