import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import { decodeUtf8 } from '../../../base/utf8.ts';
import type { ClusterNode } from '../../../clusters/member/epochs/internals.ts';
import type { Delivery } from '../../../node/calls/node.ts';
import type { EpochEnd } from '../../../proof/handover.ts';
import type { World } from '../member.ts';
import type { QuorumMember } from './member.ts';

/** The two payload limits that a run uses (`low`, `high`), and the size of a long message, which fits only `high`. */
export const PAYLOAD_BYTES = { low: 8_192, long: 9_000, high: 16_384 } as const;
/** A member has at most this many calls open. */
const CALLS_MAX = 4;
/** Matches the beginning of the messages of `Traffic`, which is also their idempotency key. */
const KEY = /^load \d+/;

interface Sent {
  readonly key: string;
  readonly text: string;
  /** The message's number and the sender's epoch, once a call has succeeded. */
  accepted?: { readonly seq: number; readonly epoch: number };
}

interface Ordered {
  readonly sender: string;
  readonly seq: number;
  /** The sender, number and digest. */
  readonly identity: string;
  readonly key: string | undefined;
}

/** The simulated application's state in one process of a member: its open broadcast calls and its running readers. */
interface Session {
  calls: number;
  readonly reading: Set<'ordered' | 'deliveries'>;
}

/**
 * The applications of a run: every member broadcasts all the time, repeats calls with their idempotency keys, and reads the
 * order and the deliveries from the start in each process. The checkers `order`, `deliveries`, `once` and `dropped` are here.
 */
export class Traffic {
  /** Whether members broadcast. */
  isOn = true;
  /**
   * Whether a reader may miss messages, because logs are trimmed early or the members that had the messages have left.
   */
  mayHaveGaps: boolean;
  /** Whether `deliveries()` must follow the total order, as it does in all epochs with `changes: 'quorum'`. */
  deliversInOrder = true;
  /** Whether members repeat calls of any age, also with short logs. */
  repeatsOldCalls = false;
  readonly #world: World;
  readonly #hasShortLogs: boolean;
  readonly #sessions = new WeakMap<ClusterNode, Session>();
  readonly #sent = new Map<QuorumMember, Sent[]>();
  /** By index: what the first correct member has read there. */
  readonly #order = new Map<number, Ordered>();
  /** The identities of the messages that each reader of `deliveries()` has got. */
  readonly #deliveries: { readonly name: string; readonly got: string[] }[] = [];
  /** By member: its own messages that its latest process reports as dropped at an epoch change. */
  readonly #dropped = new Map<QuorumMember, NonNullable<ReturnType<ClusterNode['epochs']>['dropped']>>();
  #count = 0;

  constructor(world: World, hasShortLogs: boolean) {
    this.#world = world;
    this.#hasShortLogs = hasShortLogs;
    this.mayHaveGaps = hasShortLogs;
  }

  /** Starts the readers that a member's process lacks, and notes which own messages the member reports as dropped. */
  look(member: QuorumMember): void {
    const { node } = member;
    if (node === undefined || member.isHung || member.lies) return;
    this.#dropped.set(member, node.epochs().dropped ?? []);
    this.#read(member, node, 'ordered', async () => {
      for await (const delivery of node.ordered({ from: 'start' })) this.#place(member.name, delivery);
    });
    this.#read(member, node, 'deliveries', async () => {
      const got: string[] = [];
      this.#deliveries.push({ name: member.name, got });
      for await (const delivery of node.deliveries({ from: 'start' })) got.push(identityOf(delivery));
    });
  }

  /** Lets a member broadcast a new message, or repeat one of its last calls. */
  send(member: QuorumMember, isLong = this.#world.prng.chance(1, 4)): void {
    const { prng, auditor } = this.#world;
    const { node } = member;
    if (!this.isOn || node === undefined || member.isHung || member.misplaced !== undefined) return;
    const session = this.#sessionOf(node);
    if (session.calls >= CALLS_MAX) return;
    const all = this.#sent.get(member) ?? [];
    const repeated = this.#toRepeat(all);
    const key = `load ${++this.#count}`;
    const bytes = Math.min(PAYLOAD_BYTES.long, node.current.definition.limits.payloadBytes);
    const sent = repeated ?? { key, text: isLong ? key.padEnd(bytes) : key };
    if (repeated === undefined) this.#sent.set(member, [...all, sent]);
    session.calls += 1;
    const { epoch } = node.cluster;
    const waitFor = prng.pick(['accepted', 'accepted', 'accepted', 'delivered', 'ordered'] as const);
    node
      .broadcast(sent.text, { idempotencyKey: sent.key, waitFor })
      .then(
        ({ seq }) => {
          if (member.node === node && sent.accepted?.seq !== seq) sent.accepted = { seq, epoch };
        },
        (error: unknown) => {
          if (error instanceof QuorumcastError) auditor.note(`broadcast: ${error.code}`);
          else auditor.report(`calls: a broadcast of ${member.name} fails: ${reasonOf(error)}`);
        },
      )
      .finally(() => {
        session.calls -= 1;
      });
  }

  /** The number of broadcasts of this member's process that are not settled. */
  openCalls({ node }: QuorumMember): number {
    return node === undefined ? 0 : this.#sessionOf(node).calls;
  }

  /** The keys of this member's accepted messages that are neither ordered nor reported as dropped. */
  missing(member: QuorumMember): readonly string[] {
    const ordered = new Set(
      [...this.#order.values()].flatMap(({ key, sender }) => (sender === member.name ? [key] : [])),
    );
    const dropped = this.#dropped.get(member) ?? [];
    const isMissing = ({ key, accepted }: Sent): boolean =>
      accepted !== undefined &&
      !ordered.has(key) &&
      !dropped.some(
        ({ epoch, from, to }) => epoch >= accepted.epoch && accepted.seq >= from && accepted.seq <= to,
      );
    return member.lies ? [] : (this.#sent.get(member) ?? []).filter(isMissing).map(({ key }) => key);
  }

  /**
   * Checks all deliveries that were read against the total order, and the order against where each epoch ended. The
   * keys of `ends` are epoch numbers.
   */
  judge(ends: ReadonlyMap<number, EpochEnd>): void {
    const { auditor } = this.#world;
    const order = [...this.#order].sort(([a], [b]) => a - b);
    const indexes = new Map(order.map(([index, { identity }]) => [identity, index]));
    const numbers = new Set<string>();
    for (const [, { sender, seq }] of order) {
      if (numbers.has(`${sender}#${seq}`))
        auditor.report(`once: two messages are ordered as ${sender}#${seq}`);
      numbers.add(`${sender}#${seq}`);
    }
    for (const { name, got } of this.deliversInOrder ? this.#deliveries : []) {
      const first = indexes.get(got[0] ?? '') ?? 0;
      const wrong = got.find((identity, at) => indexes.get(identity) !== first + at);
      if (wrong !== undefined) auditor.report(`deliveries: ${name} has delivered ${wrong} outside the order`);
    }
    for (const [epoch, { ordered, streams = new Map() }] of ends)
      for (const [name, seq] of streams) {
        const last =
          order.findLast(([index, { sender }]) => index <= ordered && sender === name)?.[1].seq ?? 0;
        if (last !== seq)
          auditor.report(`handover: epoch ${epoch} ends ${name} at ${seq}, its order at ${last}`);
      }
    for (const [member, sent] of this.#sent) {
      for (const { key, accepted } of member.lies ? [] : sent) {
        const seqs = order.flatMap(([, one]) =>
          one.key === key && one.sender === member.name ? [one.seq] : [],
        );
        if (seqs.length > 1)
          auditor.report(`once: ${key} of ${member.name} is ordered as ${seqs.join(' and ')}`);
        else if (
          accepted &&
          seqs.length === 1 &&
          seqs[0] !== accepted.seq &&
          !this.#dropped.get(member)?.length
        )
          auditor.report(
            `once: ${key} of ${member.name} was accepted as ${accepted.seq}, and is ordered as ${seqs}`,
          );
      }
      for (const { epoch, from } of this.#dropped.get(member) ?? []) {
        auditor.note('dropped');
        if (!member.excused.has(epoch))
          auditor.report(
            `dropped: ${member.name} was correct and connected, and lost ${from} in epoch ${epoch}`,
          );
        if (from <= (ends.get(epoch)?.streams?.get(member.name) ?? 0))
          auditor.report(`dropped: ${member.name} reports ${from}, which epoch ${epoch} has ordered`);
      }
    }
  }

  #toRepeat(all: readonly Sent[]): Sent | undefined {
    const { prng } = this.#world;
    if ((this.#hasShortLogs && !this.repeatsOldCalls) || !prng.chance(1, 3)) return undefined;
    return all.at(-1 - prng.below(this.repeatsOldCalls ? prng.pick([4, all.length + 1]) : 4));
  }

  #sessionOf(node: ClusterNode): Session {
    const session = this.#sessions.get(node) ?? { calls: 0, reading: new Set() };
    this.#sessions.set(node, session);
    return session;
  }

  #read(
    member: QuorumMember,
    node: ClusterNode,
    what: 'ordered' | 'deliveries',
    read: () => Promise<void>,
  ): void {
    const { auditor } = this.#world;
    const { reading } = this.#sessionOf(node);
    if (reading.has(what)) return;
    reading.add(what);
    read().catch((error: unknown) => {
      reading.delete(what);
      if (member.node !== node) return;
      const isGap = error instanceof QuorumcastError && ['ERR_RETENTION', 'ERR_GAP'].includes(error.code);
      if (isGap && this.mayHaveGaps) auditor.note('gap');
      else auditor.report(`readers: ${what}() fails at ${member.name}: ${reasonOf(error)}`);
    });
  }

  #place(name: string, delivery: Delivery & { readonly index: number }): void {
    const { index, senderName: sender, seq, payload } = delivery;
    const identity = identityOf(delivery);
    const first = this.#order.get(index) ?? {
      sender,
      seq,
      identity,
      key: KEY.exec(decodeUtf8(payload.subarray(0, 16)))?.[0],
    };
    this.#order.set(index, first);
    if (first.identity !== identity)
      this.#world.auditor.report(`order: ${name} has ${identity} at ${index}, another ${first.identity}`);
  }
}

function identityOf({ senderName, seq, digest }: Delivery): string {
  return `${senderName}#${seq} (${digest.slice(0, 12)})`;
}
