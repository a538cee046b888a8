/**
 * Bounds what each sender adds to the log within `keepMs`, so that the log can keep everything for that long.
 *
 * An instance costs its payload and `voteBytes`. Costs are forgiven evenly, one quota in `keepMs`. This member echoes no instance that
 * exceeds its sender's quota, and asks the sender to repeat it once it fits.
 *
 * Invariants:
 * - A refusal is only a delay: every cost is forgiven in time, and an instance longer than the quota is saved up for.
 * - A correct member has at most one mark in a round, and that is free.
 * - A restart gives peers no new room: the saved accounts are charged with what the log has delivered since.
 * - What this member delivers without having admitted it, as when it catches up, fills a quota at most once.
 *
 * Limits: this member's own account is empty at each start, so its peers may have to hold its messages back.
 */

import { batchBytesMax } from '../../../base/codec/batch.ts';
import { markOf, markPayloadBytesMax } from '../../../base/codec/mark.ts';
import type { CodedMessage } from '../../../base/codec/message.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { MemberEffect } from '../../../protocol/member/effect.ts';
import type { Member } from '../../../protocol/member/member.ts';
import type { Members } from '../../calls/members.ts';
import type { Store } from '../../log/store.ts';
import { loggedBytes } from './logged-bytes.ts';
import { voteBytes } from './vote-bytes.ts';

/** The options `keepMs` and `quotaBytes` of a member. */
export interface Keeping {
  readonly keepMs: number;
  readonly quotaBytes: number;
}

export const KEEPING_RANGE: Readonly<Record<keyof Keeping, readonly [number, number]>> = {
  keepMs: [60_000, 30 * 86_400_000],
  quotaBytes: [2 ** 20, 2 ** 40],
};

/** The quotas of peers renew faster than a member's own, so that clocks and delays do not hold up a correct sender. */
export const PEER_RENEWAL = 1.25;
const RENEW_MS = 250;
/** How many free marks a sender has at a start, and can save up. */
const FREE_MARKS = { first: 32, most: 1_024 };
/** A sender repeats all its open instances, so the pause between two requests grows with what was refused. */
const REPEAT = { pauseMs: 1_000, pauseMsMax: 30_000, bytesPerMs: 256 };
/** A member with room for fewer short messages counts as exhausted. */
const MESSAGES_LEFT_MIN = 5;

/**
 * The most that the messages of `keepMs` take in the log. A sender is granted 2.5 quotas while a message is kept, and can hold a window of
 * instances back. Double payloads and further rounds multiply that by up to four, and a member that catches up has two such periods.
 */
export function keptBytesMax(
  { committee, limits }: Pick<Members, 'committee' | 'limits'>,
  quotaBytes: number,
): number {
  return 2 * committee.n * (10 * quotaBytes + 2 * (limits.bytesPerSender + batchBytesMax(limits)));
}

/** The lowest instance of a sender that is not counted as delivered, and what is used of its quota. */
export type SavedAccount = readonly [next: number, usedBytes: number];

interface Account {
  next: number;
  /** Below zero while the sender saves up for an instance that is longer than its quota. */
  usedBytes: number;
  freeMarks: number;
  /** What has been counted for each undelivered instance. */
  readonly open: Map<number, number>;
  /** The lowest instance that was refused since the last request, its cost, and that of all refusals. */
  refused: { readonly instance: number; readonly cost: number; bytes: number } | undefined;
  askedMs: number;
}

/** Options of `RenewingQuota`. */
export interface RenewingQuotaOptions extends Keeping {
  readonly cluster: Members;
  readonly self: NodeId;
  readonly store: Store;
  readonly member: Pick<Member, 'askToRepeat' | 'pending'>;
  /** The highest round whose marks this member echoes; 0 without an order. */
  readonly roundMax: () => number;
  readonly nowMs: () => number;
  /** By sender, from an earlier process in this epoch. */
  readonly saved: readonly SavedAccount[] | undefined;
  /** Called when three quarters of this member's own quota are used, and again only after half of it was free. */
  readonly onNear: () => void;
}

export class RenewingQuota {
  readonly #options: RenewingQuotaOptions;
  readonly #voteBytes: number;
  readonly #accounts: readonly Account[];
  #renewedMs: number;
  #round: number;
  /** The cost of this member's instances from `from` to before `until`. */
  #proposed = { from: 0, until: 0, bytes: 0 };
  #isNear = false;
  #isOverdrawing = false;

  constructor(options: RenewingQuotaOptions) {
    const { cluster, self, store, saved } = options;
    this.#options = options;
    this.#voteBytes = voteBytes(cluster);
    this.#renewedMs = options.nowMs();
    this.#round = options.roundMax();
    this.#accounts = cluster.committee.ids.map((id) => {
      const [next, usedBytes] = (id === self ? undefined : saved?.[id]) ?? [store.nextInstance?.(id) ?? 1, 0];
      const freeMarks = cluster.ordered ? FREE_MARKS.first : 0;
      return {
        next,
        usedBytes,
        freeMarks,
        open: new Map(),
        refused: undefined,
        askedMs: Number.NEGATIVE_INFINITY,
      };
    });
  }

  get saved(): SavedAccount[] {
    return this.#accounts.map(({ next, usedBytes }) => [next, Math.ceil(usedBytes)]);
  }

  /** Whether this member's own quota is nearly used up. */
  get isNear(): boolean {
    return this.#isNear;
  }

  leftBytes(member: NodeId): number {
    return Math.max(0, Math.floor(this.#room(member)));
  }

  /** Whether a member has room for only a few short messages, or its next one is refused. */
  isExhaustedBy(member: NodeId): boolean {
    return this.#room(member) < MESSAGES_LEFT_MIN * this.#voteBytes || this.isExceededBy(member);
  }

  isExceededBy(sender: NodeId): boolean {
    return this.#account(sender).refused !== undefined;
  }

  /** Whether the member may process a message that a sender sent in its own instance. */
  admits(sender: NodeId, instance: number, body: CodedMessage): boolean {
    if (body.kind !== 'initial' && body.kind !== 'dispersal' && body.kind !== 'shard') return true;
    const { cluster, quotaBytes } = this.#options;
    const account = this.#account(sender);
    const { open, refused } = account;
    const total = this.#voteBytes + (body.kind === 'initial' ? body.payload.length : body.length);
    const cost = total - (open.get(instance) ?? 0);
    if (instance < account.next || cost <= 0) return true;
    // Later instances must not take the room for which an earlier one waits.
    const isFirst = refused === undefined || instance <= refused.instance;
    if (
      account.freeMarks > 0 &&
      body.kind === 'initial' &&
      markOf(body.payload, cluster.committee.n) !== undefined
    )
      account.freeMarks -= 1;
    else if (isFirst && account.usedBytes + cost <= quotaBytes) account.usedBytes += cost;
    else {
      account.refused = isFirst ? { instance, cost, bytes: refused?.bytes ?? 0 } : refused;
      account.refused.bytes += cost;
      return false;
    }
    if (instance < account.next + 2 * cluster.limits.window) open.set(instance, total);
    return true;
  }

  /** Runs `send`, whose message other members wait for. An application that is too fast must not keep it from being sent. */
  overdraw<Result>(send: () => Result): Result {
    this.#isOverdrawing = true;
    try {
      return send();
    } finally {
      this.#isOverdrawing = false;
    }
  }

  /** Checks own messages before they are submitted. @throws QuorumcastError ERR_BACKLOG_FULL, ERR_PAYLOAD_TOO_LARGE */
  checkNew(messages: readonly Uint8Array[]): void {
    const { self, quotaBytes, keepMs } = this.#options;
    const cost = this.#leastCost(messages.reduce((sum, { length }) => sum + length, 1));
    const lacking = cost - this.#room(self);
    if (lacking <= 0 || this.#isOverdrawing) return;
    if (cost > quotaBytes)
      throw new QuorumcastError(
        'ERR_PAYLOAD_TOO_LARGE',
        `this takes ${cost} bytes, more than the whole quota of ${quotaBytes}`,
        {
          hint: 'split it, or raise `quotaBytes` at every member',
        },
      );
    const waitMs = RENEW_MS + Math.ceil((lacking * keepMs) / quotaBytes);
    throw new QuorumcastError(
      'ERR_BACKLOG_FULL',
      `this member sends faster than its quota renews: nothing was sent, and there is room in ${waitMs} ms`,
      { hint: 'retry then. If this lasts, raise `quotaBytes` at every member', retryable: true },
    );
  }

  /** Forgives what the time allows, and asks senders to repeat what now fits. Call it at every tick. */
  tick(): readonly MemberEffect[] {
    const { cluster, self, member, quotaBytes, keepMs } = this.#options;
    const nowMs = this.#options.nowMs();
    if (nowMs - this.#renewedMs < RENEW_MS) return [];
    const share = (quotaBytes * (nowMs - this.#renewedMs)) / keepMs;
    const rounds = this.#newRounds();
    this.#renewedMs = nowMs;
    this.#watchOwn();
    return cluster.committee.ids.flatMap((sender) => {
      const account = this.#account(sender);
      const { usedBytes, refused } = account;
      const longest = Math.min(refused?.cost ?? 0, this.#voteBytes + batchBytesMax(cluster.limits));
      const least = Math.min(0, usedBytes, quotaBytes - longest);
      account.usedBytes = Math.max(least, usedBytes - (sender === self ? share : PEER_RENEWAL * share));
      account.freeMarks = Math.min(FREE_MARKS.most, account.freeMarks + rounds);
      if (refused === undefined || account.usedBytes + refused.cost > quotaBytes) return [];
      const pauseMs = Math.min(REPEAT.pauseMsMax, REPEAT.pauseMs + refused.bytes / REPEAT.bytesPerMs);
      if (nowMs - account.askedMs < pauseMs) return [];
      account.askedMs = nowMs;
      account.refused = undefined;
      return member.askToRepeat(sender);
    });
  }

  /** How many rounds may have begun since the last call. Early versions of the order cannot always tell. */
  #newRounds(): number {
    const round = this.#options.roundMax();
    const before = this.#round;
    this.#round = round;
    return Number.isFinite(round) ? Math.max(0, round - before) : FREE_MARKS.most;
  }

  #watchOwn(): void {
    const { self, quotaBytes, onNear } = this.#options;
    const wasNear = this.#isNear;
    this.#isNear = this.#room(self) <= quotaBytes / (wasNear ? 2 : 4);
    if (this.#isNear && !wasNear) onNear();
  }

  /** For this member it counts the messages under way too. */
  #room(sender: NodeId): number {
    const { self, member, quotaBytes } = this.#options;
    const account = this.#account(sender);
    const underWay =
      sender === self ? this.#leastCost(member.pending.bytes) + this.#proposedBytes(account) : 0;
    return quotaBytes - account.usedBytes - underWay;
  }

  /** What messages of so many bytes cost if they fill their batches. */
  #leastCost(bytes: number): number {
    return bytes + this.#voteBytes * Math.ceil(bytes / batchBytesMax(this.#options.cluster.limits));
  }

  /** The cost of this member's undelivered instances. They are charged on delivery, when the log tells marks from messages. */
  #proposedBytes({ next }: Account): number {
    const { store } = this.#options;
    if (this.#proposed.from !== next) this.#proposed = { from: next, until: next, bytes: 0 };
    for (const proposed = this.#proposed; ; proposed.until += 1) {
      const digest = store.proposed?.(proposed.until);
      if (digest === undefined) return proposed.bytes;
      proposed.bytes += this.#voteBytes + (store.payloadBytes(digest) ?? 0);
    }
  }

  /** Returns the account of a sender, with all its deliveries. */
  #account(sender: NodeId): Account {
    const { cluster, store, quotaBytes } = this.#options;
    const account = this.#accounts[sender] as Account;
    const base = store.nextInstance?.(sender) ?? 1;
    if (account.next >= base) return account;
    for (let instance = Math.max(account.next, store.firstInstance(sender)); instance < base; instance += 1) {
      const bytes = loggedBytes(store, sender, instance);
      if (bytes === undefined) continue;
      const unpaid = this.#voteBytes + bytes - (account.open.get(instance) ?? 0);
      // Those who have admitted a mark have counted it, unless it was free.
      const isMark =
        bytes <= markPayloadBytesMax(cluster.committee.n) && store.entry(sender, instance)?.count === 0;
      if (unpaid > 0 && !isMark) account.usedBytes = Math.min(quotaBytes, account.usedBytes + unpaid);
    }
    account.next = base;
    for (const instance of account.open.keys()) if (instance < base) account.open.delete(instance);
    // The sender may still wait for this member's votes in later instances, so the request to repeat stays due.
    if (account.refused !== undefined && account.refused.instance < base)
      account.refused = { ...account.refused, instance: Number.POSITIVE_INFINITY, cost: 0 };
    return account;
  }
}
