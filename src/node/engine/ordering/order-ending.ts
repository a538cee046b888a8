/**
 * Ends the order of one epoch, in one of two ways.
 *
 * - If the change needs every member, all streams end. `finish` then orders all that they have delivered
 *   (`src/clusters/member/epochs/README.md`).
 * - With `changes: 'quorum'`, marks support a successor until a cut chooses one (`src/clusters/member/change/README.md`). The calls
 *   are `support`, `freeze`, `adopt` for the messages that this member has missed, and `finishAt`.
 *
 * Invariants:
 * - The state from which the next epoch continues is durable before the epoch counts as over.
 * - Indexes come from the record or the handover only once the order is frozen, so rounds cannot assign them too.
 */

import { assert } from '../../../base/assert.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import type { OrderCheckpoint, OrderCut, TotalOrder } from '../../../protocol/order/total-order.ts';
import type { Store } from '../../log/store.ts';
import type { OrderedCluster } from './checkpoints.ts';
import type { OrderedInstance, OrderLog } from './order-log.ts';

/** Where the order of an epoch ends. */
export interface OrderEnd {
  /** The number of ordered messages, over all epochs. */
  readonly ordered: number;
  /** By sender: the number of its last ordered message. */
  readonly lastSeqs: readonly number[];
}

/** Options of `OrderEnding`. */
export interface OrderEndingOptions {
  readonly cluster: OrderedCluster;
  readonly store: Pick<Store, 'messagesBefore'>;
  readonly log: OrderLog;
  /** Whether the epoch is known to be over, so that the order begins as after `freeze`. */
  readonly isFrozen?: boolean | undefined;
  /**
   * Called when the epoch is over, with the last instance of each sender's stream that goes into the order. All correct
   * members must report the same numbers.
   */
  readonly onFinish?: ((last: readonly number[]) => void) | undefined;
  readonly onWork: () => void;
}

/** What `OrderEnding` uses of its `Orderer`, whose private members of the same names say more. */
interface EndedOrderer {
  readonly streams: readonly { readonly last: number; nextSeq: number }[];
  order(): TotalOrder;
  /** Undefined while this member does not know the first index of the epoch. */
  placed(): OrderCheckpoint | undefined;
  isPaused(): boolean;
  waiting(): number;
  catchUp(): void | Promise<void>;
  decided(cuts: readonly OrderCut[]): void;
  placeAll(): void;
  floor(): number;
  reportAllOrdered(): void;
  write(over: boolean): Promise<void>;
}

/** The end of the order of one epoch. */
export class OrderEnding {
  readonly #options: OrderEndingOptions;
  readonly #orderer: EndedOrderer;
  #isOver: boolean;
  #isFrozen: boolean;
  #supportedSuccessor: string | undefined;

  constructor(options: OrderEndingOptions, orderer: EndedOrderer) {
    const { cluster, log } = options;
    const state = log.state?.epoch === cluster.epoch ? log.state : undefined;
    this.#options = options;
    this.#orderer = orderer;
    this.#isOver = state?.over === true;
    this.#isFrozen =
      cluster.changes === 'quorum' && (this.#isOver || (state?.isFrozen ?? options.isFrozen) === true);
  }

  /** Whether the whole epoch is ordered, and that is saved. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Whether no more rounds are decided, because the epoch has ended at a cut. */
  get isFrozen(): boolean {
    return this.#isFrozen;
  }

  /** The digest of the next cluster definition that this member supports in its marks, if any. */
  get supportedSuccessor(): string | undefined {
    return this.#supportedSuccessor;
  }

  /**
   * Ends an epoch whose streams have ended: orders everything that they delivered, and saves the state from which the
   * next epoch continues.
   */
  async finish(): Promise<void> {
    if (this.#isOver) return;
    const orderer = this.#orderer;
    await orderer.catchUp();
    orderer.placeAll();
    const { log } = this.#options;
    // After a skip this member learns the number of ordered messages in the next epoch, like one that joins.
    if (orderer.isPaused()) log.begin(undefined);
    else {
      const total = log.begun ? log.length + orderer.waiting() : undefined;
      const input = orderer.streams.map(({ last }) => last);
      this.#options.onFinish?.(input);
      orderer.decided(orderer.order().finish(input));
      orderer.placeAll();
      // Ordering the rest of the epoch needed instances that the store has dropped, and peers may have dropped them
      // too. That rest consists of all waiting messages, so the total is known without asking peers.
      if (orderer.isPaused()) log.begin(total);
    }
    await orderer.write(true);
    this.#isOver = true;
  }

  /**
   * Sets the next cluster definition that this member supports in its marks; undefined for none. While
   * one is set, ordering rounds continue even without messages.
   */
  support(digest: string | undefined): void {
    if (digest === this.#supportedSuccessor) return;
    this.#supportedSuccessor = digest;
    this.#options.onWork();
  }

  /**
   * Whether the epoch is about to end or has ended at a cut: this member's marks support a next definition, the
   * order has chosen one, or the order is frozen.
   */
  get hasBegun(): boolean {
    return (
      this.#supportedSuccessor !== undefined ||
      this.#isFrozen ||
      this.#orderer.order().successor !== undefined
    );
  }

  /**
   * Where this epoch's order ends, and the digest of the next cluster definition. Undefined until the round that chose
   * that definition is durable, and its messages have their indexes.
   */
  get end(): (OrderEnd & { readonly next: string }) | undefined {
    const { cluster, store, log } = this.#options;
    const placed = this.#orderer.placed();
    if (placed?.next === undefined || !log.begun) return undefined;
    const { next, cut } = placed;
    const lastSeqs = cluster.committee.ids.map((id) => store.messagesBefore(id, (cut[id] ?? 0) + 1));
    return lastSeqs.every((seq) => seq !== undefined) ? { next, ordered: log.length, lastSeqs } : undefined;
  }

  /**
   * Assigns indexes to the durable messages that can be ordered, and then stops deciding rounds because the epoch is
   * ending. Call it once the `Driver` has stopped.
   */
  async freeze(): Promise<void> {
    if (this.#isFrozen) return;
    await this.#orderer.catchUp();
    this.#orderer.placeAll();
    this.#isFrozen = true;
  }

  /**
   * Durably saves the state of the order after `freeze`. Call it before the messages that this member missed in the
   * epoch are fetched into the log.
   */
  async saveFrozen(): Promise<void> {
    if (!this.#isOver) await this.#orderer.write(false);
  }

  /**
   * Gives the next indexes to durable batches of messages, without running ordering rounds. The caller must have
   * verified their sequence against the record.
   */
  adopt(
    batches: readonly (OrderedInstance & { readonly sender: NodeId; readonly firstSeq: number })[],
  ): void {
    assert(this.#isFrozen, 'the order must be frozen before it adopts indexes from the record');
    for (const { sender, firstSeq, count } of batches) {
      const stream = this.#orderer.streams[sender];
      if (stream !== undefined) stream.nextSeq = firstSeq + count;
    }
    this.#options.log.place(batches, this.#orderer.floor());
    this.#orderer.reportAllOrdered();
  }

  /**
   * Ends the epoch after `freeze`. `ordered` is the length of the order according to the handover.
   * If this member has ordered fewer messages, its order skips the missing indexes.
   */
  async finishAt({ ordered }: Pick<OrderEnd, 'ordered'>): Promise<void> {
    if (this.#isOver) return;
    assert(this.#isFrozen, 'the order must be frozen before it ends at a handover');
    const { log } = this.#options;
    if (!log.begun || log.length < ordered) log.skipTo(ordered);
    await this.#orderer.write(true);
    this.#isOver = true;
  }
}
