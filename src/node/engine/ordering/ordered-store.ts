import type { NodeId } from '../../../base/committee/committee.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { ORDERED_PREFIX, whyNotKept } from '../../calls/deliveries.ts';
import type { CallerRecord, DeliveryLog, StoredDelivery } from '../../calls/log.ts';
import type { Store } from '../../log/store.ts';
import type { OrderedPlace, OrderLog } from './order-log.ts';

const PAGE_BYTES_MAX = 16_777_216;

/** The total order as a log of deliveries: its numbers are the indexes of the order. */
export class OrderedStore implements DeliveryLog {
  readonly cursorLetter = 'o';
  readonly gaps = [];
  readonly log: OrderLog;
  readonly #store: Store;
  #acknowledged: Promise<void> = Promise.resolve();
  /** Consumers that hold back the log, and whose positions were lost with the order's file. */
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

  /** Those that lost their position are before the oldest message. */
  consumers(): ReadonlyMap<string, number> {
    if (this.#lost.size === 0) return this.log.consumers;
    const lost = Array.from(this.#lost, (name) => [name, this.firstNumber - 1] as const);
    return new Map([...this.log.consumers, ...lost]);
  }

  /** Messages that a consumer has not read are kept, as for consumers of deliveries. */
  append(record: CallerRecord): void {
    if (record.kind !== 'cursor') return;
    const { consumer, number } = record;
    const before = this.#holdOf(consumer);
    const hold = this.#hold(consumer, number);
    this.#lost.delete(consumer);
    const position = this.log.acknowledge(consumer, number);
    // A hold that only moves forward needs no sync of its own: after a crash the earlier one keeps more.
    const isForward = before !== undefined && hold >= before;
    this.#acknowledged = isForward
      ? position
      : Promise.all([position, this.#store.sync()]).then(() => undefined);
    this.#acknowledged.catch(() => undefined);
  }

  /**
   * Positions and holds are in different files, so a crash or damage may leave one without the other. Call it at the start, before
   * the log drops anything. Returns the consumers that have lost their position.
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

  /** Makes the log keep what comes after this index; 0 ends that. Returns the hold. */
  #hold(consumer: string, index: number): number {
    const number = index === 0 ? 0 : Math.max(1, this.log.floorAt(index) - 1);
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
    if (from < this.firstNumber) throw dropped(from, this.firstNumber, this.#store.firstNumber);
    const page: StoredDelivery[] = [];
    let [messages, bytes] = [0, 0];
    for (let place = this.log.at(from); place !== undefined && messages < limitMessages; ) {
      const run = this.#run(place, limitMessages - messages);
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
      place = this.log.after(last);
    }
    return page;
  }

  async deliveryAt(number: number): Promise<StoredDelivery | undefined> {
    return (await this.deliveries(number, 1))[0];
  }

  find(sender: NodeId, seq: number): { readonly instance: number; readonly number: number } | undefined {
    const found = this.#isOrdered(sender, seq) ? this.#store.find(sender, seq) : undefined;
    const index = found && found.number > 0 ? this.log.indexOf(found.number) : undefined;
    // Ordered, and kept no more.
    if (index === undefined) return found && { instance: 0, number: 0 };
    return { instance: found?.instance ?? 0, number: index };
  }

  recall(sender: NodeId, seq: number): (() => Promise<unknown>) | undefined {
    return this.#store.recall?.(sender, seq);
  }

  deliveredAtMs(index: number): number | undefined {
    const place = this.log.at(index);
    return place && this.#store.deliveredAtMs(place.number + index - place.index);
  }

  /** Instances that follow each other here as they do in the log: read at once. */
  #run(first: OrderedPlace, limitMessages: number): readonly OrderedPlace[] {
    const run = [first];
    let messages = first.count;
    for (let next = this.log.after(first); next !== undefined; next = this.log.after(next)) {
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
