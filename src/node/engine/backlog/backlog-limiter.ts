import { batchBytesMax } from '../../../base/codec/batch.ts';
import type { CodedMessage } from '../../../base/codec/message.ts';
import type { Committee, NodeId } from '../../../base/committee/committee.ts';
import type { Limits } from '../../../base/committee/limits.ts';
import type { MemberEffect } from '../../../protocol/member/effect.ts';
import type { Member } from '../../../protocol/member/member.ts';
import type { Store } from '../../log/store.ts';
import { type BacklogLimits, backlogLimits } from './limits.ts';
import { StreamBytes } from './stream-bytes.ts';

/** Options of `BacklogLimiter`. */
export interface BacklogLimiterOptions {
  readonly committee: Committee;
  readonly limits: Limits;
  readonly store: Pick<Store, 'entry' | 'payloadBytes' | 'firstInstance' | 'firstHeld'>;
  readonly member: Pick<Member, 'settled' | 'streams' | 'isEnding' | 'askToRepeat'>;
  /** The last instance of a sender that does not wait for the one order; infinite where senders may leave any number unordered. */
  readonly ordered: (sender: NodeId) => number;
}

/**
 * Withholds this member's vote from a sender whose backlog is full: whose delivered instances the log may not drop, because
 * too few members have reported an earlier one of any sender, or because they are unordered. The backlog is read from the log, so a restart renews nothing.
 * See "Bounded backlogs" in `docs/design/broadcast.md`.
 */
export class BacklogLimiter {
  readonly #options: BacklogLimiterOptions;
  readonly #limits: BacklogLimits;
  readonly #instanceBytesMax: number;
  /** By sender. */
  readonly #bytes: readonly StreamBytes[];
  readonly #settled: number[];
  /** By sender, at the last look: the lowest instance that the log holds for members that have not reported enough. */
  #firstHeld: readonly number[] | undefined;
  /** By sender: the lowest instance whose payload was dropped, and not requested again since. */
  readonly #dropped = new Map<NodeId, { readonly instance: number; readonly bytes: number }>();

  constructor(options: BacklogLimiterOptions) {
    const { committee, limits } = options;
    this.#options = options;
    this.#limits = backlogLimits(committee, limits);
    // An instance may hold an echoed payload, and the proof that the decided shards do not decode.
    this.#instanceBytesMax = 3 * batchBytesMax(limits);
    this.#bytes = committee.ids.map(() => new StreamBytes(this.#limits.freeBytes));
    this.#settled = committee.ids.map(() => 1);
    this.#firstHeld = committee.ids.map(() => 1);
  }

  /**
   * The highest `Member.settled` so far. The log goes by it too: a faulty peer could otherwise report much to get its
   * payloads in, and take that back whenever the log is trimmed.
   */
  settled(sender: NodeId): number {
    const settled = Math.max(this.#settled[sender] ?? 1, this.#options.member.settled(sender));
    this.#settled[sender] = settled;
    return settled;
  }

  /** Whether the member may handle what a sender says in its own instance. Only payloads take room: votes always pass. */
  admits(sender: NodeId, instance: number, body: CodedMessage): boolean {
    if (body.kind !== 'initial' && body.kind !== 'dispersal' && body.kind !== 'shard') return true;
    const bytes = body.kind === 'initial' ? body.payload.length : body.length;
    // What the log held at the last look mostly leaves room.
    if (this.#hasRoom(sender, instance, bytes)) return true;
    this.#look();
    if (this.#hasRoom(sender, instance, bytes)) return true;
    if (instance < (this.#dropped.get(sender)?.instance ?? Number.POSITIVE_INFINITY))
      this.#dropped.set(sender, { instance, bytes });
    return false;
  }

  /** A tick has passed: asks senders to repeat what was dropped and has room now. */
  tick(): readonly MemberEffect[] {
    if (this.#dropped.size > 0) this.#look();
    return [...this.#dropped].flatMap(([sender, { instance, bytes }]) => {
      if (!this.#hasRoom(sender, instance, bytes)) return [];
      this.#dropped.delete(sender);
      return this.#options.member.askToRepeat(sender);
    });
  }

  /** An END holds the log until the epoch is over, so waiting for it to shrink would be in vain: the final allowance applies. */
  #look(): void {
    const { store, member } = this.#options;
    const streams = member.streams();
    const settled = (sender: NodeId): number =>
      streams[sender]?.ended === undefined ? this.settled(sender) : Number.POSITIVE_INFINITY;
    this.#firstHeld = member.isEnding ? undefined : store.firstHeld?.(settled);
  }

  #hasRoom(sender: NodeId, instance: number, bytes: number): boolean {
    const { vouching, freeBytes } = this.#limits;
    const firstHeld = this.#firstHeld?.[sender] ?? Number.POSITIVE_INFINITY;
    const floor = Math.min(firstHeld - 1, this.#options.ordered(sender));
    if (instance > floor + vouching.instances) return false;
    // Most backlogs are too short to need a look at the store.
    if (bytes <= freeBytes || (instance - floor) * this.#instanceBytesMax < vouching.bytes) return true;
    const logged = this.#bytes[sender];
    logged?.addLogged(this.#options.store, sender, floor);
    return (logged?.after(floor) ?? 0) < vouching.bytes;
  }
}
