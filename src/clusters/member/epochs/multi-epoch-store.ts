import { fromHex, toHex } from '../../../base/bytes.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import type { Digest } from '../../../base/crypto/digest.ts';
import type { StoreNotice } from '../../../host/storage/open-log.ts';
import type { Retention } from '../../../host/storage/retention.ts';
import type { Gap, StoredDelivery } from '../../../node/calls/log.ts';
import { retentionError } from '../../../node/log/indexed-store.ts';
import type { Store, StoreRecord } from '../../../node/log/store.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { namesLeftBy } from './left-names.ts';
import type { ClosedEpoch } from './past-epochs.ts';
import { lastSeqIn, type PastRow, planPastDrop } from './past-index.ts';
import type { PastLogStore } from './past-log-store.ts';

/** How the logs of past epochs are dropped. */
export interface PastRetention {
  readonly retention: Retention;
  /** The wall clock, milliseconds. */
  readonly nowMs: () => number;
  readonly onNotice: (notice: StoreNotice) => void;
}

/**
 * Presents the logs of all epochs of a node as one `Store`, so that readers do not notice a change of epoch.
 *
 * The constructor takes the first log that the node runs, and `beginEpoch` each later one. Writes always go to the
 * present epoch; reads of earlier deliveries go to `PastLogStore`. Delivery numbers and the positions of consumers
 * continue across epochs. So do the message numbers of a sender, which is identified by name because its id may change.
 */
export class MultiEpochStore implements Store {
  readonly learnTopic: NonNullable<Store['learnTopic']>;
  #store: Store;
  #cluster: ClusterDefinition;
  /** The logs of past epochs; undefined if the node has no data directory. */
  readonly #pastLogs: PastLogStore | undefined;
  /** Returns the settings for dropping the logs of past epochs; undefined if those logs are kept. */
  readonly #dropping: () => PastRetention | undefined;
  #pinned = (): number => Number.POSITIVE_INFINITY;
  /** The consumers that were reported for holding back a past epoch. */
  #holding: ReadonlySet<string> = new Set();

  constructor(
    pastLogs: PastLogStore | undefined,
    { store, cluster }: ClosedEpoch,
    dropping: () => PastRetention | undefined,
    learnTopic: NonNullable<Store['learnTopic']> = () => undefined,
  ) {
    this.learnTopic = learnTopic;
    this.#pastLogs = pastLogs;
    this.#store = store;
    this.#cluster = cluster;
    this.#dropping = dropping;
    const before = this.#previous && pastLogs?.peek(this.#previous);
    // Finish copying the consumers' cursors after a restart. They are the first records of a new log, so only a log
    // without records can lack them.
    if (before !== undefined && store.position === 0) this.#copyCursors(before.store);
  }

  /** Makes this the present epoch. */
  beginEpoch(store: Store, cluster: ClusterDefinition): void {
    const before = { store: this.#store, cluster: this.#cluster };
    this.#store = store;
    this.#cluster = cluster;
    this.#copyCursors(before.store);
    this.#pastLogs?.add(before);
  }

  /** The index rows of the past epochs whose logs are kept, oldest first. */
  get #rows(): readonly PastRow[] {
    return this.#pastLogs?.rows ?? [];
  }

  /** The epoch just before the present one, if its log is here. */
  get #previous(): PastRow | undefined {
    const [row, { previous }] = [this.#rows.at(-1), this.#cluster];
    return previous !== undefined && row?.digest === toHex(previous) ? row : undefined;
  }

  /**
   * Copies the positions of consumers from the previous log. Consumers may have acknowledged messages, or been deleted,
   * after the present log was created.
   */
  #copyCursors(before: Store): void {
    const [wanted, present] = [before.consumers(), this.#store.consumers()];
    for (const consumer of new Set([...wanted.keys(), ...present.keys()])) {
      const number = wanted.get(consumer) ?? 0;
      if (present.get(consumer) !== number) this.#store.append({ kind: 'cursor', consumer, number });
    }
  }

  get firstEpoch(): number {
    return (this.#rows[0] ?? this.#cluster).epoch;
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

  /**
   * The first delivery from which all later ones are kept. A later epoch may have lost its beginning while earlier ones
   * are complete.
   */
  get firstNumber(): number {
    const first = this.#store.firstNumber;
    const joins = (this.#rows.at(-1)?.last ?? -1) >= first - 1;
    return joins ? (this.#pastLogs?.firstNumber ?? first) : first;
  }

  get bytesOnDisk(): number {
    return this.#store.bytesOnDisk + (this.#pastLogs?.bytes ?? 0);
  }

  get countedBytes(): number {
    return this.#store.countedBytes + (this.#pastLogs?.bytes ?? 0);
  }

  get stats(): Store['stats'] {
    return this.#store.stats;
  }

  get gaps(): readonly Gap[] {
    const { gaps = [], lastGapId = 0 } = this.#pastLogs ?? {};
    if (lastGapId === 0) return this.#store.gaps;
    // A sender may have had another id in a past epoch.
    const past = gaps.map(({ senderName, ...gap }) => {
      const sender = this.#cluster.memberNamed(senderName)?.id;
      return sender === undefined ? { ...gap, senderName } : { ...gap, sender };
    });
    return [...past, ...this.#store.gaps.map((gap) => ({ ...gap, id: lastGapId + gap.id }))];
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

  get archive(): Store['archive'] {
    return this.#store.archive;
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
    return this.#read(fromNumber, (store) => store.deliveries(fromNumber, limitMessages, limitBytes));
  }

  /** The first delivery from here on that is not kept. */
  #missingFrom(number: number): number {
    return this.#rows.reduce(
      (missing, { first, last }) => (first <= missing && missing <= last ? last + 1 : missing),
      number,
    );
  }

  async deliveryAt(number: number): Promise<StoredDelivery | undefined> {
    return (await this.#read(number, (store) => store.deliveries(number, 1)))[0];
  }

  /** Reads from the log that has this delivery. The log of a past epoch may be dropped during the read. */
  async #read(number: number, read: (store: Store) => Promise<StoredDelivery[]>): Promise<StoredDelivery[]> {
    const row = this.#rowOf(number);
    const epoch =
      row === undefined ? { store: this.#store, cluster: this.#cluster } : await this.#pastLogs?.open(row);
    try {
      if (epoch !== undefined)
        return (await read(epoch.store)).map((found) => this.#asNow(found, epoch.cluster));
    } catch (error) {
      if (row === undefined || this.#rows.includes(row)) throw error;
    }
    throw retentionError(number, this.firstNumber);
  }

  clusterOf(number: number): ClusterDefinition {
    const row = this.#rowOf(number);
    return (row && this.#pastLogs?.definitionOf(row)) ?? this.#cluster;
  }

  /** The past epoch that delivered this number; undefined for the present one. */
  #rowOf(number: number): PastRow | undefined {
    const rows = this.#rows;
    return number > (rows.at(-1)?.last ?? 0) ? undefined : rows.find(({ last }) => number <= last);
  }

  /**
   * Adds the sender's name to a delivery, and translates its id to the present epoch. A member that has left keeps its
   * old id.
   */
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
    const row = this.#rowWith(name, seq);
    const past = row && this.#pastLogs?.peek(row);
    const member = past?.cluster.memberNamed(name);
    const number = (member && past?.store.find(member.id, seq)?.number) ?? 0;
    // Instance numbers restart in every epoch, so return 0 for a past one: the delivery number locates the message.
    return { instance: 0, number };
  }

  recall(sender: NodeId, seq: number): (() => Promise<unknown>) | undefined {
    const pastLogs = this.#pastLogs;
    const row = this.#rowWith(this.#cluster.member(sender).name, seq);
    return pastLogs === undefined || row === undefined || pastLogs.peek(row) !== undefined
      ? undefined
      : () => pastLogs.open(row);
  }

  /**
   * Returns the only past epoch whose log can have this message. A member that left and returned under the same name
   * counts as a new sender.
   */
  #rowWith(name: string, seq: number): PastRow | undefined {
    const rows = this.#rows;
    return rows[rows.findLastIndex((row) => (lastSeqIn(row, name) ?? 0) < seq) + 1];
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
    const previous = this.#previous;
    return previous && (lastSeqIn(previous, this.#cluster.member(sender).name) ?? 0);
  }

  deliveredAtMs(number: number): number | undefined {
    const row = this.#rowOf(number);
    return (row === undefined ? this.#store : this.#pastLogs?.peek(row)?.store)?.deliveredAtMs(number);
  }

  keyOf(key: string): ReturnType<Store['keyOf']> {
    return this.#store.keyOf(key) ?? this.#pastLogs?.keyOf(key);
  }

  epochOfTopic(topic: string): number | undefined {
    return this.#pastLogs?.epochOfTopic(topic);
  }

  async topicsAfter(after: Uint8Array | undefined, limit: number): Promise<Uint8Array[]> {
    const found = new Set<string>();
    const start = after === undefined ? '' : toHex(after);
    // The present epoch comes first, since it may end meanwhile.
    const present = namesLeftBy({ store: this.#store, cluster: this.#cluster }, '');
    for await (const hashes of present?.topics ?? [])
      for (const hex of Array.from(hashes, toHex)) if (hex > start) found.add(hex);
    await this.#pastLogs?.keepNames();
    await this.#pastLogs?.used.open();
    for (const hash of this.#pastLogs?.used.topicsAfter(after, limit) ?? []) found.add(toHex(hash));
    return [...found]
      .sort()
      .slice(0, limit)
      .map((hex) => fromHex(hex) as Uint8Array);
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

  pin(needed: () => number): void {
    this.#pinned = needed;
  }

  async trim(): Promise<void> {
    await this.#store.trim();
    const dropping = this.#dropping();
    if (dropping !== undefined && this.#rows.length > 0)
      await this.#pastLogs?.drop(
        () => this.#due(dropping),
        (gone) => this.#reportDropped(gone, dropping),
      );
    await this.#pastLogs?.tidy();
  }

  /** Returns how many of the oldest logs can be dropped now, and reports the consumers that prevent dropping more. */
  #due({ retention, nowMs, onNotice }: PastRetention): number {
    if (this.#awaitsNewMember) return 0;
    const { countedBytes: bytes, deliveredCount } = this.#store;
    const consumers = [...this.consumers()];
    const acknowledged = consumers.reduce((least, [, number]) => Math.min(least, number), deliveredCount);
    const present = {
      bytes,
      deliveredCount,
      acknowledged,
      firstNumber: this.firstNumber,
      pinned: this.#pinned(),
    };
    const { drop, heldBack } = planPastDrop(this.#rows, present, retention, nowMs());
    const heldUpTo = heldBack === 0 ? 0 : (this.#rows[drop + heldBack - 1]?.last ?? 0);
    const holding = consumers.filter(([, number]) => number < heldUpTo);
    const room = Math.max(0, retention.bytes + retention.laggardBytes - this.countedBytes);
    for (const [consumer, number] of holding.filter(([name]) => !this.#holding.has(name)))
      onNotice({ kind: 'consumer-holds-back', consumer, lag: deliveredCount - number, bytes: room });
    this.#holding = new Set(holding.map(([name]) => name));
    return drop;
  }

  /**
   * Whether a new member may still be joining. Past logs are kept meanwhile: before it begins its own log, that member
   * asks where the previous epoch ended, and may download all earlier ones.
   */
  get #awaitsNewMember(): boolean {
    const [previous, store, { members, givenUp }] = [this.#previous, this.#store, this.#cluster];
    if (previous === undefined) return false;
    return members.some(({ id, name }) => {
      const isNew = lastSeqIn(previous, name) === undefined || givenUp.includes(name);
      const hasSpoken = store.firstInstance(id) > 1 || store.entry(id, 1) !== undefined;
      return (
        isNew && name !== this.#pastLogs?.member && !hasSpoken && (store.peers().get(id)?.position ?? 0) === 0
      );
    });
  }

  #reportDropped(gone: readonly PastRow[], { onNotice }: PastRetention): void {
    for (const [consumer, number] of this.consumers()) {
      const lost = gone.reduce(
        (sum, { first, last }) => sum + Math.max(0, last - Math.max(number, first - 1)),
        0,
      );
      if (lost > 0) onNotice({ kind: 'consumer-passed-over', consumer, lost });
    }
    const bytes = gone.reduce((sum, row) => sum + row.bytes, 0);
    onNotice({ kind: 'epochs-dropped', upTo: gone.at(-1)?.last ?? 0, epoch: gone.at(-1)?.epoch ?? 0, bytes });
  }

  /** Closes the logs of past epochs. The present log is closed by the running epoch. */
  async close(): Promise<void> {
    await this.#pastLogs?.close();
  }
}
