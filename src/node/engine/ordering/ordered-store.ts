import type { NodeId } from '../../../base/committee/committee.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { ORDERED_PREFIX, whyNotKept } from '../../calls/deliveries.ts';
import type { CallerRecord, DeliveryLog, StoredDelivery } from '../../calls/log.ts';
import type { Store } from '../../log/store.ts';
import type { OrderedPlace, OrderLog } from './order-log.ts';

const PAGE_BYTES_MAX = 16_777_216;

/**
 * Presents the total order as a `DeliveryLog` whose delivery numbers are the order's indexes. A consumer has
 * a *position* (an index, in the order's file) and a *hold* (a local delivery number, in the message log)
 * that keeps its unread messages from being trimmed.
 */
export class OrderedStore implements DeliveryLog {
  readonly cursorLetter = 'o';
  readonly gaps = [];
  readonly log: OrderLog;
  readonly #store: Store;
  #acknowledged: Promise<void> = Promise.resolve();
  /**
   * The consumers for which the message log still retains messages, but whose position was lost with the order's
   * file.
   */
  readonly #lost = new Set<string>();
  readonly #isOrdered: (sender: NodeId, seq: number) => boolean;

  /** `store` covers all epochs whose logs are here. `isOrdered` asks the present epoch whether a message has its index. */
  constructor(log: OrderLog, store: Store, isOrdered: (sender: NodeId, seq: number) => boolean) {
    this.#isOrdered = isOrdered;
    this.log = log;
    this.#store = store;
  }

  get deliveredCount(): number {
    return this.log.length;
  }

  get firstNumber(): number {
    return this.log.first;
  }

  /** The position of each consumer. One that lost its position restarts before the oldest message. */
  consumers(): ReadonlyMap<string, number> {
    if (this.#lost.size === 0) return this.log.consumers;
    const lost = Array.from(this.#lost, (name) => [name, this.firstNumber - 1] as const);
    return new Map([...this.log.consumers, ...lost]);
  }

  /** Saves a consumer's position, and moves its hold (the point from which the message log is retained for it). */
  append(record: CallerRecord): void {
    if (record.kind !== 'cursor') return;
    const { consumer, number } = record;
    const before = this.#holdOf(consumer);
    const hold = this.#hold(consumer, number);
    this.#lost.delete(consumer);
    const position = this.log.acknowledge(consumer, number);
    // Moving the consumer's retention point forward needs no sync: after a crash the older one merely retains more.
    const isForward = before !== undefined && hold >= before;
    this.#acknowledged = isForward
      ? position
      : Promise.all([position, this.#store.sync()]).then(() => undefined);
    this.#acknowledged.catch(() => undefined);
  }

  /**
   * Repairs consumers that have a position without a hold (a retention point in the message log) or the reverse,
   * which a crash or damage can cause because the two are in different files. Call it at startup, before the log is
   * trimmed. Returns the consumers that lost their position.
   */
  recoverConsumers(): readonly string[] {
    const { consumers } = this.log;
    for (const [name, index] of consumers) if (this.#holdOf(name) === undefined) this.#hold(name, index);
    for (const holder of this.#store.consumers().keys()) {
      const name = holder.slice(ORDERED_PREFIX.length);
      if (holder.startsWith(ORDERED_PREFIX) && !consumers.has(name)) this.#lost.add(name);
    }
    return [...this.#lost];
  }

  /** The local delivery number after which the log keeps everything for this consumer. */
  #holdOf(consumer: string): number | undefined {
    return this.#store.consumers().get(ORDERED_PREFIX + consumer);
  }

  /**
   * Makes the message log retain for this consumer everything ordered after `index`; 0 ends that. Returns the local
   * delivery number after which messages are now retained.
   */
  #hold(consumer: string, index: number): number {
    const floor =
      index < this.firstNumber ? this.#store.firstNumber : this.log.partWith(index).floorAt(index);
    const number = index === 0 ? 0 : Math.max(1, floor - 1);
    this.#store.append({ kind: 'cursor', consumer: ORDERED_PREFIX + consumer, number });
    return number;
  }

  sync(): Promise<void> {
    return this.#acknowledged;
  }

  async deliveries(
    from: number,
    limitMessages: number,
    limitBytes = PAGE_BYTES_MAX,
  ): Promise<StoredDelivery[]> {
    const log = this.log.partWith(from);
    if (from < log.first) throw dropped(from, this.firstNumber, this.#store.firstNumber);
    const page: StoredDelivery[] = [];
    let [messages, bytes] = [0, 0];
    for (let place = log.at(from); place !== undefined && messages < limitMessages; ) {
      const run = this.#run(log, place, limitMessages - messages);
      const last = run.at(-1) ?? place;
      const found = await this.#store.deliveries(
        place.number,
        last.number + last.count - place.number,
        limitBytes - bytes,
      );
      const byNumber = new Map(found.map((delivery) => [delivery.firstNumber, delivery]));
      for (const { number, index, count } of run) {
        const delivery = byNumber.get(number);
        if (delivery === undefined) return page;
        page.push({ ...delivery, firstNumber: index });
        messages += count;
        bytes += delivery.payload.length;
        if (bytes >= limitBytes) return page;
      }
      place = log.after(last);
    }
    return page;
  }

  async deliveryAt(number: number): Promise<StoredDelivery | undefined> {
    return (await this.deliveries(number, 1))[0];
  }

  find(sender: NodeId, seq: number): { readonly instance: number; readonly number: number } | undefined {
    const found = this.#isOrdered(sender, seq) ? this.#store.find(sender, seq) : undefined;
    const index = found && found.number > 0 ? this.log.indexOf(found.number) : undefined;
    // The message is ordered but has been trimmed.
    if (index === undefined) return found && { instance: 0, number: 0 };
    return { instance: found?.instance ?? 0, number: index };
  }

  recall(sender: NodeId, seq: number): (() => Promise<unknown>) | undefined {
    return this.#store.recall?.(sender, seq);
  }

  deliveredAtMs(index: number): number | undefined {
    const place = this.log.partWith(index).at(index);
    return place && this.#store.deliveredAtMs(place.number + index - place.index);
  }

  /**
   * The longest run of ordered instances that are also consecutive in the message log, so that one read gets
   * them all.
   */
  #run(log: OrderLog, first: OrderedPlace, limitMessages: number): readonly OrderedPlace[] {
    const run = [first];
    let messages = first.count;
    for (let next = log.after(first); next !== undefined; next = log.after(next)) {
      const before = run.at(-1) ?? first;
      if (next.number !== before.number + before.count || messages + next.count > limitMessages) break;
      run.push(next);
      messages += next.count;
    }
    return run;
  }
}

function dropped(from: number, first: number, firstDelivery: number): QuorumcastError {
  return new QuorumcastError('ERR_RETENTION', `index ${from} of the order is not kept here`, {
    hint: `the order can be read from index ${first} on; ${whyNotKept(firstDelivery)}`,
  });
}
