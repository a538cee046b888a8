import type { NodeId } from '../../base/committee/committee.ts';
import type { Digest } from '../../base/crypto/digest.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { isBytes } from '../../base/realm.ts';
import type { Gap, StoredDelivery } from '../calls/log.ts';
import type { Place } from './delivery-index.ts';
import type { LogIndex } from './log-index.ts';
import type { Loaded, Store } from './store.ts';

const LIMIT_BYTES = 16_777_216;

/** Implements the lookups of a `Store` on the index of its log. Subclasses keep the payloads. */
export abstract class IndexedStore
  implements
    Pick<
      Store,
      | 'agreements'
      | 'archive'
      | 'entry'
      | 'payloadBytes'
      | 'deliveries'
      | 'deliveryAt'
      | 'find'
      | 'said'
      | 'firstInstance'
      | 'firstHeld'
      | 'messagesBefore'
      | 'messageCount'
      | 'runningHash'
      | 'gaps'
      | 'deliveredAtMs'
      | 'keyOf'
      | 'keys'
      | 'peers'
      | 'consumers'
    >
{
  readonly #logIndex: LogIndex;

  constructor(logIndex: LogIndex) {
    this.#logIndex = logIndex;
  }

  /** The number of delivered messages that are durable. */
  abstract get deliveredCount(): number;

  /** The payload of this row of the index; undefined if it was dropped. */
  protected abstract load(row: number): Loaded;

  /** The length of the payload in this row, without reading the payload; 0 if it was dropped. */
  protected abstract lengthOf(row: number): number;

  payloadBytes(digest: Digest): number | undefined {
    return this.lengthOf(this.#logIndex.payloads.row(digest)) || undefined;
  }

  agreements() {
    return this.#logIndex.topics.memory();
  }

  get archive(): Store['archive'] {
    return this.#logIndex.archive;
  }

  entry(sender: NodeId, instance: number) {
    return this.#logIndex.entry(sender, instance);
  }

  async deliveries(
    fromNumber: number,
    limitMessages: number,
    limitBytes = LIMIT_BYTES,
  ): Promise<StoredDelivery[]> {
    const logIndex = this.#logIndex;
    if (!(fromNumber >= 1 && fromNumber <= this.deliveredCount)) return [];
    if (fromNumber < logIndex.firstNumber) throw retentionError(fromNumber, logIndex.firstNumber);
    const page = this.#page(fromNumber, limitMessages, limitBytes);
    // All loads start at once, so that neighbours on the disk share a read.
    const loaded = page.map(({ row }) => this.load(row));
    const payloads = loaded.every(isBytes) ? loaded : await Promise.all(loaded);
    const deliveries: StoredDelivery[] = [];
    for (const { sender, instance, firstNumber, firstSeq, count } of page) {
      const payload = payloads[deliveries.length];
      // The payload was trimmed during the read. Return the deliveries before it, or fail if there are none.
      if (payload === undefined && deliveries.length > 0) break;
      if (payload === undefined) throw retentionError(fromNumber, logIndex.firstNumber);
      deliveries.push({ firstNumber, sender, instance, firstSeq, count, payload });
    }
    return deliveries;
  }

  /** The durable instances from this delivery on: the first one, and as many more as the limits allow. */
  #page(fromNumber: number, limitMessages: number, limitBytes: number): Place[] {
    const { order } = this.#logIndex;
    const durable = this.deliveredCount;
    const page: Place[] = [];
    let bytes = 0;
    for (let index = order.orderOf(fromNumber); ; index += 1) {
      const place = order.place(index);
      if (place === undefined || place.firstNumber > durable) return page;
      // An instance without messages (an ordering vote, or shards that did not decode) has nothing to return.
      if (place.count === 0) continue;
      bytes += this.lengthOf(place.row);
      const messages = place.firstNumber + place.count - fromNumber;
      if (page.length > 0 && (messages > limitMessages || bytes > limitBytes)) return page;
      page.push(place);
    }
  }

  async deliveryAt(number: number): Promise<StoredDelivery | undefined> {
    return (await this.deliveries(number, 1))[0];
  }

  find(sender: NodeId, seq: number) {
    const found = this.#logIndex.find(sender, seq);
    return found !== undefined && found.number <= this.deliveredCount ? found : undefined;
  }

  said(sender: NodeId, instance: number) {
    return this.#logIndex.said(sender, instance);
  }

  proposed(instance: number) {
    return this.#logIndex.proposed(instance);
  }

  nextInstance(sender: NodeId) {
    return this.#logIndex.nextInstance(sender);
  }

  firstInstance(sender: NodeId) {
    return this.#logIndex.firstInstance(sender);
  }

  firstHeld(settled: (sender: NodeId) => number) {
    return this.#logIndex.firstHeld(settled);
  }

  messagesBefore(sender: NodeId, instance: number) {
    return this.#logIndex.messagesBefore(sender, instance);
  }

  messageCount(sender: NodeId) {
    return this.#logIndex.messagesBefore(sender) ?? 0;
  }

  runningHash(sender: NodeId, instance?: number) {
    return this.#logIndex.runningHash(sender, instance);
  }

  get gaps(): readonly Gap[] {
    return this.#logIndex.gaps.list;
  }

  deliveredAtMs(number: number) {
    return this.#logIndex.times.at(number);
  }

  keyOf(key: string) {
    return this.#logIndex.keyOf(key);
  }

  keys() {
    return this.#logIndex.keys;
  }

  peers() {
    return this.#logIndex.peers;
  }

  consumers() {
    return this.#logIndex.consumers;
  }
}

/** The error for deliveries that were dropped. */
export function retentionError(wanted: number, first: number): QuorumcastError {
  return new QuorumcastError(
    'ERR_RETENTION',
    `delivery d${wanted} is no longer kept: the oldest one is d${first}, ${first - wanted} later`,
    {
      hint:
        'continue with `from: "start"`, which begins with the oldest one kept; to lose none, acknowledge sooner or ' +
        'raise retention, or the backlog of a node in memory',
    },
  );
}

/** The error for writes after `close`. */
export function closedError(): QuorumcastError {
  return new QuorumcastError('ERR_CLOSED', 'the message store is closed');
}
