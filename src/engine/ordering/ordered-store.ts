import { type CallerRecord, type DeliveryLog, ORDERED_PREFIX, type StoredDelivery } from '../../api/index.ts';
import { QuorumcastError } from '../../base/index.ts';
import type { NodeId } from '../../committee/index.ts';
import type { Store } from '../../store/index.ts';
import type { OrderedPlace, OrderLog } from './order-log.ts';

const PAGE_BYTES_MAX = 16_777_216;

/** The total order as a log of deliveries: the numbers are places in the order. */
export class OrderedStore implements DeliveryLog {
  readonly cursorLetter = 'o';
  readonly gaps = [];
  readonly log: OrderLog;
  readonly #store: Store;
  #acknowledged: Promise<void> = Promise.resolve();
  /** Asked whether a message has a place. Each epoch has an answer of its own. */
  isOrdered: (sender: NodeId, seq: number) => boolean = () => false;

  /** `store`: covers all epochs whose logs are here. */
  constructor(log: OrderLog, store: Store) {
    this.log = log;
    this.#store = store;
  }

  get deliveredCount(): number {
    return this.log.length;
  }

  get firstNumber(): number {
    return this.log.first;
  }

  consumers(): ReadonlyMap<string, number> {
    return this.log.consumers;
  }

  /** Messages that a consumer has not read are kept, as for consumers of deliveries. */
  append(record: CallerRecord): void {
    if (record.kind !== 'cursor') return;
    const { consumer, number } = record;
    const floor = number === 0 ? 0 : Math.max(1, this.log.floorAt(number) - 1);
    this.#store.append({ kind: 'cursor', consumer: ORDERED_PREFIX + consumer, number: floor });
    this.#acknowledged = this.log.acknowledge(consumer, number);
    this.#acknowledged.catch(() => undefined);
  }

  /** Keeps nothing more for consumers whose positions were lost with the order's file. Returns their names. */
  releaseLostConsumers(): readonly string[] {
    const lost = [...this.#store.consumers().keys()]
      .filter((name) => name.startsWith(ORDERED_PREFIX))
      .map((name) => name.slice(ORDERED_PREFIX.length))
      .filter((name) => !this.log.consumers.has(name));
    for (const name of lost)
      this.#store.append({ kind: 'cursor', consumer: ORDERED_PREFIX + name, number: 0 });
    return lost;
  }

  sync(): Promise<void> {
    return this.#acknowledged;
  }

  async deliveries(
    from: number,
    limitMessages: number,
    limitBytes = PAGE_BYTES_MAX,
  ): Promise<StoredDelivery[]> {
    if (from < this.firstNumber) throw dropped(from, this.firstNumber);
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
    const found = this.isOrdered(sender, seq) ? this.#store.find(sender, seq) : undefined;
    const index = found && found.number > 0 ? this.log.indexOf(found.number) : undefined;
    // Ordered, and kept no more.
    if (index === undefined) return found && { instance: 0, number: 0 };
    return { instance: found?.instance ?? 0, number: index };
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

function dropped(from: number, first: number): QuorumcastError {
  return new QuorumcastError('ERR_RETENTION', `place ${from} of the order has been dropped here`, {
    hint: `the order can be read from place ${first} on; raise retention to keep more, or the backlog of a node in memory`,
  });
}
