/**
 * Decides when a member of a group requests a decided payload that it lacks, and from whom. On a narrow line the votes arrive long
 * before the payload, and each needless request costs a whole copy, so the member prefers to wait. But the total order waits with
 * it, so no peer may decide for how long. See `docs/design/waits.md`.
 *
 * A *holder* is a member that has voted for the payload with ECHO or DONE. Before that vote it states the length of a long payload.
 * Each holder is *due* after the time that its own statement allows, and at once if it has stated nothing.
 *
 * The first copy is requested from the holder that owes the fewest responses, and further ones only as `OwedResponses` has room.
 *
 * Once a sender has let a response overtake its own copy, its short payloads are requested *early*: with this member's READY, a
 * message delay before the decision.
 *
 * Invariants:
 * - What a holder states changes only when that holder is asked. So the true length bounds the wait, whatever f members send.
 * - Once the correct holders are due, enough are asked that the responses of correct ones complete the payload. Only bytes that a
 *   correct peer is still sending, or still owes, postpone that.
 * - A holder responds only once, so a response that arrives before the decision is kept for it.
 *
 * Limits: for each open instance, one statement of each member and one short payload.
 */

import { bytesEqual, retained } from '../../base/bytes.ts';
import { batchBytesMax } from '../../base/codec/batch.ts';
import type { CodedMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import { copyDigest, type Digest } from '../../base/crypto/digest.ts';
import type { PayloadSources } from '../broadcast/pull.ts';
import type { StreamOptions } from './instance.ts';
import { OwedResponses } from './owed-responses.ts';

/** A payload of up to this length is short: its holders state nothing, and a request for it reserves no memory. */
export const SHORT_PAYLOAD_BYTES = 4_096;
/** The ticks that a byte of a long payload may take: 19 seconds for each MiB, as on a line of 440 kbit/s. */
const TICKS_PER_BYTE = 380 / 2 ** 20;
/** How long the response to a request may take to begin, before the instance may ask another member. */
const RESPONSE_TICKS = 10;
/** After so long without a needed response, the holders may owe what they will never send. */
const SILENCE_TICKS = 60;
/** The same in a queue, where all holders share the line, and a frame has many responses. */
const QUEUED_SILENCE_TICKS = 1_200;

/** The message with which a member other than the sender states the length of the payload for which it votes next. */
export type LengthStatement = Extract<CodedMessage, { readonly kind: 'dispersal' }>;

/** Returns the statement for a payload, or undefined if that is short or not here. */
export function statementOf(
  digest: Digest,
  length: number | undefined,
  limits: StreamOptions['limits'],
): LengthStatement | undefined {
  if (length === undefined || length <= SHORT_PAYLOAD_BYTES) return undefined;
  // A proof of bad encoding can be longer than the field allows.
  return { kind: 'dispersal', digest, length: Math.min(length, batchBytesMax(limits)) };
}

/** A response to an early request, whose payload has the requested digest. */
interface EarlyResponse {
  readonly from: NodeId;
  readonly payload: Uint8Array;
}

/** The wait for one payload. */
interface Wait {
  readonly digest: Digest;
  /** The tick at which the payload was first needed. */
  readonly sinceTick: number;
  /** For each holder that calls the payload long, the tick at which it is due. */
  readonly dueTicks: Map<NodeId, number>;
  /** The members that were asked on their present link. */
  readonly asked: Set<NodeId>;
  /** The tick of the last request. */
  askedTick: number;
  response?: EarlyResponse | undefined;
}

/** The waits of one stream. */
export class PullSchedule {
  /** Whether a response has completed a short payload of this stream. Until then an early request would mostly be needless. */
  asksEarly = false;
  readonly #options: StreamOptions;
  /** By instance and member, the last statement. */
  readonly #statements = new Map<number, Map<NodeId, LengthStatement>>();
  /** By instance, the payloads that are needed. */
  readonly #waits = new Map<number, Wait>();
  /** The instances for which the sender has sent DONE. That follows a broken link, and no INITIAL follows it. */
  readonly #abandoned = new Set<number>();
  readonly #owed: OwedResponses;
  /** The tick of the last needed response, or at which payloads began to be missing. */
  #heardTick = 0;

  constructor(options: StreamOptions) {
    this.#options = options;
    this.#owed = new OwedResponses(options);
  }

  /** The instances whose payloads are needed. */
  get instances(): Iterable<number> {
    return this.#waits.keys();
  }

  /** Whether responses stand in a queue. */
  isQueued(tick: number): boolean {
    return this.#owed.isQueued(tick);
  }

  /** Records a member's statement about an open instance. Keeps no reference to it. */
  stated(from: NodeId, instance: number, { kind, digest, length }: LengthStatement): void {
    const statements = this.#statements.get(instance) ?? new Map<NodeId, LengthStatement>();
    this.#statements.set(instance, statements.set(from, { kind, digest: copyDigest(digest, 0), length }));
  }

  /** Records a member's DONE in an open instance. */
  done(from: NodeId, instance: number): void {
    if (from === this.#options.sender) this.#abandoned.add(instance);
  }

  /** Whether this holder's word is that the payload is short. */
  isShort(instance: number, holder: NodeId, digest: Digest): boolean {
    return this.#lengthBy(holder, instance, digest) === 0;
  }

  /**
   * Whether the instance must not ask this holder of its own choice now, because the last request may still be answered, or the
   * response would wait behind others. Only the first request for a long payload never pauses, since no holder is due for it.
   */
  isPausing(instance: number, holder: NodeId, sources: PayloadSources | undefined, tick: number): boolean {
    const isLineQueued = this.#options.isQueued?.() === true;
    const isFurther =
      this.isRequested(instance) || sources?.holders.some((id) => this.isShort(instance, id, sources.digest));
    // The sender is asked for no first copies, so it would always have room.
    const isBusy =
      !this.#owed.takesFurther(holder, tick) ||
      (holder === this.#options.sender && (isLineQueued || this.isQueued(tick)));
    const isSpare = isLineQueued && sources !== undefined && this.#hasAskedEnough(instance, sources);
    if (isFurther === true && (isBusy || isSpare) && !this.#isStuck(instance, tick)) return true;
    const askedTick = this.#waits.get(instance)?.askedTick ?? Number.NEGATIVE_INFINITY;
    return tick > askedTick && tick < askedTick + RESPONSE_TICKS;
  }

  hasAsked(instance: number, holder: NodeId): boolean {
    return this.#waits.get(instance)?.asked.has(holder) === true;
  }

  /** Whether the payload has been requested from a member whose link still stands. */
  isRequested(instance: number): boolean {
    return (this.#waits.get(instance)?.asked.size ?? 0) > 0;
  }

  /** Records a payload or a shard, also of an instance that is delivered. Call it before the instance gets that. */
  responded(from: NodeId, instance: number, tick: number): void {
    const asked = this.#waits.get(instance)?.asked;
    const isNeeded = asked?.has(from) === true;
    const isStandIn = isNeeded && asked.values().next().value !== from;
    if (this.#owed.responded(from, instance, tick, isStandIn) && isNeeded) this.#heardTick = tick;
  }

  /** Records that a payload is needed, although nobody is asked yet. */
  need(instance: number, digest: Digest, tick: number): void {
    this.#wait(instance, digest, tick);
  }

  /** Records a request that is sent. */
  asked(instance: number, holder: NodeId, digest: Digest, tick: number): void {
    const wait = this.#wait(instance, digest, tick);
    wait.asked.add(holder);
    wait.askedTick = tick;
    this.#owed.asked(holder, instance, tick);
  }

  /**
   * The holders to ask now. The sender is never among them: if it is faulty, at most f−1 other holders are, and otherwise its
   * payload is on the way. If that was lost with a link, one more holder is asked.
   */
  due(instance: number, { digest, holders, needed }: PayloadSources, tick: number): readonly NodeId[] {
    const { committee, self, sender } = this.#options;
    const wait = this.#wait(instance, digest, tick);
    const others = holders.filter((id) => id !== sender);
    // Members begin at different holders, which spreads the load.
    const inTurn = [...others.filter((id) => id > self), ...others.filter((id) => id < self)];
    const unasked = inTurn.filter((id) => !wait.asked.has(id));
    const due = unasked.filter((id) => tick >= this.#dueTick(wait, instance, id));
    const asked = others.length - unasked.length;
    const isStuck = this.#isStuck(instance, tick);
    const takesFirst = (id: NodeId): boolean =>
      others.length === committee.n - 2 || this.#owed.takesFirst(id);
    const next = due
      .sort((a, b) => this.#owed.countOf(a) - this.#owed.countOf(b))
      .filter(
        (id, at) => isStuck || (asked + at < needed ? takesFirst(id) : this.#owed.takesFurther(id, tick)),
      )
      .slice(0, Math.max(0, this.#wanted(instance, needed) - asked));
    // Shards are forwarded after the votes, and a second copy would only slow the first one down.
    return next.length > 0 && this.#options.isLineSlow?.(sender, instance) === true ? [] : next;
  }

  /** The sources for an early request; undefined unless a correct one of these holders calls the payload short. */
  earlySources(instance: number, digest: Digest, holders: readonly NodeId[]): PayloadSources | undefined {
    const short = holders.filter((id) => this.isShort(instance, id, digest));
    return short.length >= thresholdsOf(this.#options.committee).witnesses
      ? { digest, holders: short, needed: 1 }
      : undefined;
  }

  /** Keeps a payload that arrives before the decision, if it is the one that was requested from this member. */
  keepResponse(from: NodeId, instance: number, payload: Uint8Array): void {
    const { hasher, sender } = this.#options;
    const wait = this.#waits.get(instance);
    if (wait?.asked.has(from) !== true || payload.length > SHORT_PAYLOAD_BYTES) return;
    if (bytesEqual(hasher.digest(sender, instance, payload), wait.digest))
      wait.response ??= { from, payload: retained(payload) };
  }

  /** Removes and returns the response that was kept. */
  takeResponse(instance: number): EarlyResponse | undefined {
    const wait = this.#waits.get(instance);
    const response = wait?.response;
    if (wait !== undefined) wait.response = undefined;
    return response;
  }

  /** Requests to `peer` may have been lost with its link. */
  linkReset(peer: NodeId): void {
    for (const { asked } of this.#waits.values()) asked.delete(peer);
    this.#owed.linkReset(peer);
  }

  /** Forgets an instance whose payload has arrived, or is no longer needed. */
  drop(instance: number): void {
    this.#waits.delete(instance);
    this.#statements.delete(instance);
    this.#abandoned.delete(instance);
    if (this.#waits.size === 0) this.#owed.clear();
  }

  /** How many holders other than the sender include `needed` correct ones. */
  #wanted(instance: number, needed: number): number {
    return needed + thresholdsOf(this.#options.committee).liars - (this.#abandoned.has(instance) ? 0 : 1);
  }

  #hasAskedEnough(instance: number, { holders, needed }: PayloadSources): boolean {
    const asked = holders.filter((id) => id !== this.#options.sender && this.hasAsked(instance, id));
    return asked.length >= this.#wanted(instance, needed);
  }

  /** Whether nothing comes any more, and this is the first payload that is missing. */
  #isStuck(instance: number, tick: number): boolean {
    const ticks = tick - this.#heardTick;
    if (ticks < SILENCE_TICKS || (ticks < QUEUED_SILENCE_TICKS && this.isQueued(tick))) return false;
    return instance === Math.min(...this.#waits.keys());
  }

  #wait(instance: number, digest: Digest, tick: number): Wait {
    let wait = this.#waits.get(instance);
    if (wait === undefined) {
      if (this.#waits.size === 0) this.#heardTick = tick;
      const askedTick = Number.NEGATIVE_INFINITY;
      wait = { digest, sinceTick: tick, dueTicks: new Map(), asked: new Set(), askedTick };
      this.#waits.set(instance, wait);
    }
    return wait;
  }

  /** A long payload travels behind the earlier ones that are missing, so its time begins when theirs has run out. */
  #dueTick(wait: Wait, instance: number, holder: NodeId): number {
    const known = wait.dueTicks.get(holder);
    if (known !== undefined) return known;
    const bytes = this.#lengthBy(holder, instance, wait.digest);
    if (bytes === 0) return wait.sinceTick;
    let startTick = wait.sinceTick;
    for (const [earlier, before] of this.#waits)
      if (earlier < instance) startTick = Math.max(startTick, this.#dueTick(before, earlier, holder));
    const dueTick = startTick + bytes * TICKS_PER_BYTE;
    wait.dueTicks.set(holder, dueTick);
    return dueTick;
  }

  /** The length that a holder has stated; 0 for a short payload. A member that cannot state any may have the longest. */
  #lengthBy(holder: NodeId, instance: number, digest: Digest): number {
    const { statesLengths, limits, sender } = this.#options;
    if (holder === sender || statesLengths?.(holder) !== true) return batchBytesMax(limits);
    const statement = this.#statements.get(instance)?.get(holder);
    return statement !== undefined && bytesEqual(statement.digest, digest) ? statement.length : 0;
  }
}
