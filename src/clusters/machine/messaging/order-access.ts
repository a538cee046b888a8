import { deliveredMessages } from '../../../base/codec/batch.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { Signal } from '../../../base/signal.ts';
import { sharedPayloads } from '../../../node/calls/deliveries.ts';
import type { Members } from '../../../node/calls/members.ts';
import type { DeliveryBatch } from '../../../node/calls/node.ts';
import type { EpochDefinition } from '../../../node/engine/assemble.ts';
import { MACHINE_CONSUMER_PREFIX } from '../../../node/machines.ts';
import type { Node } from '../../../node/node.ts';
import type { EpochMembers } from '../executor/model/steps.ts';

/** Consecutive messages of one sender. */
export interface OrderedRun {
  readonly from: string;
  readonly firstIndex: number;
  readonly payloads: readonly Uint8Array[];
  readonly epoch: EpochMembers;
}

/** The members of an epoch, as a machine knows them. */
export function membersOf(
  cluster: Members & Partial<Pick<EpochDefinition, 'agreedRules' | 'orderVersion'>>,
): EpochMembers {
  const { ids, f } = cluster.committee;
  return {
    number: cluster.epoch,
    names: ids.map((id) => cluster.member(id).name),
    f,
    orderVersion: cluster.orderVersion,
    record: cluster.record?.origin,
    agreedRules: cluster.agreedRules,
  };
}

/** A replica's access to the total order: sending, reading and acknowledging. */
export class OrderAccess {
  readonly #node: Node;
  readonly #consumer: string;
  #epoch: EpochMembers | undefined;

  constructor(node: Node, machine: string) {
    this.#node = node;
    this.#consumer = MACHINE_CONSUMER_PREFIX + machine;
  }

  /** The name of the consumer under which the replica reads the order. */
  get consumer(): string {
    return this.#consumer;
  }

  /** The number of ordered messages. */
  get length(): number {
    return this.#node.readers.order?.store.log.length ?? 0;
  }

  /** The lowest index that can be read; undefined while a member that has joined does not know it. */
  get first(): number | undefined {
    const log = this.#node.readers.order?.store.log;
    return log?.begun === true ? log.first : undefined;
  }

  /**
   * Returns the sequence number of this member's last unordered message for which `fits` returns true, or 0 if there is
   * none. Also returns 0 unless a crash may have undone an ordering round, which could have included that message.
   */
  async lastDoubtful(fits: (payload: Uint8Array) => boolean): Promise<number> {
    const { store, id, orderer } = this.#node.current;
    if (orderer?.mayHaveLostRound !== true) return 0;
    for (let seq = store.messageCount(id); !this.hasOrderedOwn(seq); seq -= 1) {
      // Read the log directly: with `changes: 'quorum'`, the node reports a message as delivered only once it is
      // ordered.
      const number = store.find(id, seq)?.number ?? 0;
      const batch = number === 0 ? undefined : await store.deliveryAt(number);
      const payload = batch && deliveredMessages(batch.payload)[seq - batch.firstSeq];
      if (payload === undefined) break;
      if (fits(payload)) return seq;
    }
    return 0;
  }

  /** Whether a message for which `fits` returns true is ordered after `index`, as far as the log has those. */
  async hasAfter(index: number, fits: (payload: Uint8Array) => boolean): Promise<boolean> {
    const [from, last] = [Math.max(index, (this.first ?? 1) - 1), this.length];
    if (from >= last) return false;
    for await (const batch of this.#node.orderedBatches({
      from: this.#node.readers.ordered.cursorAt(from),
    })) {
      const { firstIndex, payloads } = this.runOf(batch);
      if (payloads.some(fits)) return true;
      if (firstIndex + payloads.length > last) break;
    }
    return false;
  }

  /** Whether this member's message with this sequence number has been ordered. */
  hasOrderedOwn(seq: number): boolean {
    const { orderer, id } = this.#node.current;
    return seq === 0 || orderer?.isOrdered(id, seq) !== false;
  }

  /** The members of the present epoch. */
  get epoch(): EpochMembers {
    return this.#epochAt(Number.POSITIVE_INFINITY);
  }

  /**
   * Whether this member's log has a stored read position for this machine, which shows that the machine ran here
   * before.
   */
  get isAcknowledged(): boolean {
    return this.#node.readers.order?.store.consumers().has(this.#consumer) === true;
  }

  /** Resolves when the messages are accepted. Either all or none are. */
  async send(payloads: readonly Uint8Array[]): Promise<void> {
    await this.#node.broadcastMany(payloads);
  }

  /** Broadcasts one message, and resolves once the message has been ordered. */
  async say(payload: Uint8Array): Promise<void> {
    await this.#node.broadcast(payload, { waitFor: 'ordered' });
  }

  /** Reads what comes after `index`. Ends with the signal or the node. */
  read(index: number, signal: Signal): AsyncIterable<DeliveryBatch> {
    const options = { from: this.#node.readers.ordered.cursorAt(index), consumer: this.#consumer, signal };
    return this.#node.orderedBatches(options);
  }

  /** Converts an item from `read` to consecutive messages of one sender, with their first index and their epoch. */
  runOf(read: DeliveryBatch | OrderedRun): OrderedRun {
    if (!('cursor' in read)) return read;
    const payloads = sharedPayloads(read);
    const last = Number.parseInt(read.cursor.slice(1), 10);
    return {
      from: read.senderName,
      firstIndex: last - payloads.length + 1,
      payloads,
      epoch: this.#epochAt(last),
    };
  }

  #epochAt(index: number): EpochMembers {
    const cluster = this.#node.epochAt(index);
    if (this.#epoch?.number !== cluster.epoch) this.#epoch = membersOf(cluster);
    return this.#epoch;
  }

  /**
   * Lets the log drop the messages up to this index. A failure is harmless: the log then only keeps them for longer.
   */
  async acknowledge(index: number): Promise<void> {
    const store = this.#node.readers.order?.store;
    if (store === undefined || index === 0 || store.consumers().get(this.#consumer) === index) return;
    try {
      store.append({ kind: 'cursor', consumer: this.#consumer, number: index });
      await store.sync();
    } catch {
      // A storage failure can be ignored here, because the node itself reports it.
    }
  }
}

/** Whether a reader has failed because the log no longer has its next message. */
export function isLostPlace(error: unknown): boolean {
  return (
    error instanceof QuorumcastError && (error.code === 'ERR_RETENTION' || error.code === 'ERR_BACKLOG_FULL')
  );
}
