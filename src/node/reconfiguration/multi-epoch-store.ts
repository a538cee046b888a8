import type { Gap, StoredDelivery } from '../../api/index.ts';
import type { NodeId } from '../../committee/index.ts';
import type { Digest } from '../../crypto/index.ts';
import { retentionError, type Store, type StoreRecord } from '../../store/index.ts';
import { type ClusterDefinition, follows } from '../membership/cluster/index.ts';

/** An epoch that has ended: its log is read-only. */
export interface ClosedEpoch {
  readonly store: Store;
  readonly cluster: ClusterDefinition;
}

/**
 * The logs of all epochs of a node as one store. Delivery numbers continue across epochs, messages are numbered by the name
 * of their sender, and records are written to the current epoch.
 */
export class MultiEpochStore implements Store {
  #store: Store;
  #cluster: ClusterDefinition;
  /** Oldest first. */
  readonly #past: ClosedEpoch[];

  constructor(past: readonly ClosedEpoch[], store: Store, cluster: ClusterDefinition) {
    this.#past = [...past];
    this.#store = store;
    this.#cluster = cluster;
    const before = past.at(-1);
    // Copied cursors are the first records of a log, so only a log without records can lack them.
    if (before !== undefined && follows(before.cluster, cluster) && store.position === 0)
      this.#copyCursors(before.store);
  }

  /** Makes this the present epoch. */
  turn(store: Store, cluster: ClusterDefinition): void {
    const before = this.#store;
    this.#past.push({ store: before, cluster: this.#cluster });
    this.#store = store;
    this.#cluster = cluster;
    this.#copyCursors(before);
  }

  /** Consumers may have acknowledged messages, or been deleted, after the log of the present epoch was made. */
  #copyCursors(before: Store): void {
    const [wanted, present] = [before.consumers(), this.#store.consumers()];
    for (const consumer of new Set([...wanted.keys(), ...present.keys()])) {
      const number = wanted.get(consumer) ?? 0;
      if (present.get(consumer) !== number) this.#store.append({ kind: 'cursor', consumer, number });
    }
  }

  /** Past epochs, oldest first. */
  get past(): readonly ClosedEpoch[] {
    return this.#past;
  }

  get logId(): Uint8Array {
    return this.#store.logId;
  }

  get position(): number {
    return this.#store.position;
  }

  get failed(): Store['failed'] {
    return this.#store.failed;
  }

  get deliveredCount(): number {
    return this.#store.deliveredCount;
  }

  /** From here on everything is kept: a later epoch can lack its beginning while earlier ones are whole. */
  get firstNumber(): number {
    let first = this.#store.firstNumber;
    for (let at = this.#past.length - 1; at >= 0; at -= 1) {
      const { store } = this.#past[at] as ClosedEpoch;
      if (store.deliveredCount < first - 1) break;
      first = store.firstNumber;
    }
    return first;
  }

  get bytesOnDisk(): number {
    return this.#past.reduce((sum, { store }) => sum + store.bytesOnDisk, this.#store.bytesOnDisk);
  }

  get stats(): Store['stats'] {
    return this.#store.stats;
  }

  get gaps(): readonly Gap[] {
    if (this.#past.length === 0) return this.#store.gaps;
    let last = 0;
    const gaps: Gap[] = [];
    for (const { store, cluster } of [...this.#past, { store: this.#store, cluster: this.#cluster }]) {
      for (const gap of store.gaps) {
        // Each log counts its own gaps, but readers expect increasing numbers. Members may also have had other numbers.
        const { name } = cluster.member(gap.sender);
        const sender = this.#cluster.memberNamed(name)?.id;
        gaps.push({
          ...gap,
          id: last + gap.id,
          ...(sender === undefined ? { senderName: name } : { sender }),
        });
      }
      last = gaps.at(-1)?.id ?? last;
    }
    return gaps;
  }

  append(record: StoreRecord): void {
    this.#store.append(record);
  }

  sync(): ReturnType<Store['sync']> {
    return this.#store.sync();
  }

  restored(): ReturnType<Store['restored']> {
    return this.#store.restored();
  }

  agreements(): ReturnType<Store['agreements']> {
    return this.#store.agreements();
  }

  entry(sender: NodeId, instance: number): ReturnType<Store['entry']> {
    return this.#store.entry(sender, instance);
  }

  payload(digest: Digest): ReturnType<Store['payload']> {
    return this.#store.payload(digest);
  }

  payloadBytes(digest: Digest): number | undefined {
    return this.#store.payloadBytes(digest);
  }

  async deliveries(
    fromNumber: number,
    limitMessages: number,
    limitBytes?: number,
  ): Promise<StoredDelivery[]> {
    const { firstNumber } = this;
    if (fromNumber >= 1 && fromNumber < firstNumber)
      throw retentionError(this.#missingFrom(fromNumber), firstNumber);
    const { store, cluster } = this.#epochOf(fromNumber);
    const found = await store.deliveries(fromNumber, limitMessages, limitBytes);
    return found.map((delivery) => this.#asNow(delivery, cluster));
  }

  /** The first delivery from here on that is not kept. */
  #missingFrom(number: number): number {
    return this.#past.reduce(
      (missing, { store }) =>
        store.firstNumber <= missing && missing <= store.deliveredCount ? store.deliveredCount + 1 : missing,
      number,
    );
  }

  async deliveryAt(number: number): Promise<StoredDelivery | undefined> {
    const { store, cluster } = this.#epochOf(number);
    const found = await store.deliveryAt(number);
    return found && this.#asNow(found, cluster);
  }

  clusterOf(number: number): ClusterDefinition {
    return this.#epochOf(number).cluster;
  }

  /** The epoch that delivered this number, past or present. */
  #epochOf(number: number): ClosedEpoch {
    const past = this.#past.find(({ store }) => number <= store.deliveredCount);
    return past ?? { store: this.#store, cluster: this.#cluster };
  }

  /** A delivery with the name of its sender, and the number that it has now. A member that left keeps its number. */
  #asNow(delivery: StoredDelivery, cluster: ClusterDefinition): StoredDelivery {
    const { firstNumber, sender, instance, firstSeq, count, payload } = delivery;
    const senderName = cluster.member(sender).name;
    const now = cluster === this.#cluster ? undefined : this.#cluster.memberNamed(senderName);
    return { firstNumber, sender: now?.id ?? sender, senderName, instance, firstSeq, count, payload };
  }

  find(sender: NodeId, seq: number): ReturnType<Store['find']> {
    const found = this.#store.find(sender, seq);
    if (found === undefined || found.number > 0) return found;
    const { name } = this.#cluster.member(sender);
    for (const { store, cluster } of this.#past.toReversed()) {
      const member = cluster.memberNamed(name);
      const earlier = member && store.find(member.id, seq);
      // Instances are numbered anew in every epoch: the delivery number gives the position.
      if (earlier !== undefined && earlier.number > 0) return { instance: 0, number: earlier.number };
    }
    return found;
  }

  said(sender: NodeId, instance: number): ReturnType<Store['said']> {
    return this.#store.said(sender, instance);
  }

  firstInstance(sender: NodeId): number {
    return this.#store.firstInstance(sender);
  }

  messagesBefore(sender: NodeId, instance: number): number | undefined {
    const known = this.#store.messagesBefore(sender, instance);
    return known ?? (instance === 1 ? this.#before(sender) : undefined);
  }

  messageCount(sender: NodeId): number {
    return this.#store.messageCount(sender);
  }

  /** Where this sender's stream began in the present epoch: where it ended in the previous one, if that log is here. */
  #before(sender: NodeId): number | undefined {
    const before = this.#past.at(-1);
    if (before === undefined || !follows(before.cluster, this.#cluster)) return undefined;
    const earlier = before.cluster.memberNamed(this.#cluster.member(sender).name);
    return earlier === undefined ? 0 : before.store.messageCount(earlier.id);
  }

  deliveredAtMs(number: number): number | undefined {
    return this.#epochOf(number).store.deliveredAtMs(number);
  }

  keyOf(key: string): ReturnType<Store['keyOf']> {
    for (const { store } of [{ store: this.#store }, ...this.#past.toReversed()]) {
      const found = store.keyOf(key);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  peers(): ReturnType<Store['peers']> {
    return this.#store.peers();
  }

  consumers(): ReturnType<Store['consumers']> {
    return this.#store.consumers();
  }

  holdBack(settled: (sender: NodeId) => number): void {
    this.#store.holdBack(settled);
  }

  trim(): Promise<void> {
    return this.#store.trim();
  }

  /** Closes the logs of past epochs. The present one is closed by its member. */
  async close(): Promise<void> {
    for (const { store } of this.#past) await store.close();
  }
}
