/**
 * The in-memory index of the message log, shared by the disk store and the memory store. The index is rebuilt
 * by applying the log's records in order, optionally starting from a summary of the trimmed part.
 *
 * Three numberings appear here. A delivery number counts application messages from 1. The local order counts
 * delivered instances from 0, in the order of delivery at this member; it is not the cluster's total order. A
 * row identifies a payload in the `PayloadTable`.
 *
 * Invariants, asserted as records are applied:
 * - This member never makes two different statements of one kind in an instance.
 * - Each sender's instances are delivered in sequence, except across a recorded skip.
 * - A payload is stored before any INITIAL, ECHO or delivery that names it.
 *
 * Limits: the index grows with the retained log, and shrinks only through `dropBelow`.
 */

import { assert } from '../../base/assert.ts';
import { bytesEqual } from '../../base/bytes.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { type Digest, portableSha256, type Sha256 } from '../../base/crypto/digest.ts';
import { UsageError } from '../../base/quorumcast-error.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { Statement } from '../../protocol/member/effect.ts';
import { type Gap, NAME_BYTES_MAX } from '../calls/log.ts';
import { AgreementIndex } from './agreement-index.ts';
import { DecisionArchive } from './decision-archive.ts';
import { DeliveryIndex, DeliveryTimes } from './delivery-index.ts';
import { IdempotencyKeys, type KeyedMessage } from './idempotency-keys.ts';
import { copied, InstanceStatements, repeated } from './instance-statements.ts';
import { hasSkips, type LogSummary } from './log-summary.ts';
import { DELIVERED, OPEN, PayloadTable } from './payload-table.ts';
import { SenderIndex } from './sender-index.ts';
import type { StoreMemory, StoreRecord } from './store.ts';
import { StreamHashes } from './stream-hashes.ts';

type Said = Extract<StoreRecord, { kind: 'said' }>;
type Delivered = Extract<StoreRecord, { kind: 'delivered' }>;
type Skipped = Extract<StoreRecord, { kind: 'skipped' }>;

/** A position in a log, below which everything can be dropped together. */
export interface Watermark {
  /** The number of messages delivered before this position. */
  readonly deliveredCount: number;
  /** The number of instances delivered before this position, including instances without messages. */
  readonly order: number;
  /** The first row of the payload table after this position. */
  readonly firstRow: number;
}

/** The default memory limit for idempotency keys: about 50,000 keys of 40 characters. */
const KEYS_BYTES_MAX = 4_194_304;

/** The in-memory index of a log: everything but the payloads. About 100 bytes per delivered instance that is kept. */
export class LogIndex {
  readonly payloads: PayloadTable;
  readonly topics: AgreementIndex;
  readonly archive: DecisionArchive;
  readonly peers = new Map<NodeId, { readonly logId: Uint8Array; readonly position: number }>();
  readonly consumers = new Map<string, number>();
  readonly gaps = new SkippedRanges();
  readonly times = new DeliveryTimes();
  readonly #keys: IdempotencyKeys;
  readonly #committee: Committee;
  readonly #self: NodeId;
  readonly #streams: readonly SenderIndex[];
  readonly order: DeliveryIndex;
  readonly #own = new OwnNumbers();
  #deliveredCount = 0;
  #firstNumber = 1;
  /**
   * Payloads are retained from this position in the order of local deliveries, and from this row of the payload
   * table. Below that, only metadata remains.
   */
  #keptFrom = 0;
  #firstRow = 0;

  /**
   * `salt` seeds the hash function of `PayloadTable`. `keysBytesMax` limits the memory for idempotency keys
   * whose messages have been trimmed. Without `keepsDecisions`, the archive keeps only the topics.
   */
  constructor(
    committee: Committee,
    self: NodeId,
    salt: number,
    keysBytesMax = KEYS_BYTES_MAX,
    sha256?: Sha256,
    keepsDecisions = true,
  ) {
    this.archive = new DecisionArchive({ sha256: sha256 ?? portableSha256, salt, keepsDecisions });
    this.topics = new AgreementIndex(this.archive);
    this.payloads = new PayloadTable(salt);
    this.#keys = new IdempotencyKeys(keysBytesMax);
    this.#committee = committee;
    this.#self = self;
    this.order = new DeliveryIndex(committee);
    this.#streams = committee.ids.map(
      (sender) =>
        new SenderIndex(new StreamHashes((instance) => this.entry(sender, instance)?.digest, sha256)),
    );
  }

  /** The number of application messages in all applied `delivered` records, durable or not. */
  get deliveredCount(): number {
    return this.#deliveredCount;
  }

  /** The lowest delivery number that is kept. */
  get firstNumber(): number {
    return this.#firstNumber;
  }

  /** The lowest row of the payload table whose payload is retained. */
  get firstRow(): number {
    return this.#firstRow;
  }

  /** The current end of the log. */
  get watermark(): Watermark {
    return { deliveredCount: this.#deliveredCount, order: this.order.length, firstRow: this.payloads.rows };
  }

  /**
   * Applies a record to the index. Returns false if the record is redundant and need not be written. @throws
   * AssertionError if the record contradicts the index, which is then unchanged; UsageError for an invalid
   * key or consumer name.
   */
  apply(record: StoreRecord): boolean {
    switch (record.kind) {
      case 'keep':
        return this.#keep(record.digest, record.replaces === true);
      case 'said':
        return this.#said(record);
      case 'delivered':
        this.#delivered(record);
        return true;
      case 'skipped':
        this.#skipped(record);
        return true;
      case 'hashed':
        return this.#stream(record.sender).hashes.learn(record.instance, record.hash);
      case 'ended':
        return this.#stream(record.sender).end(record.instance, record.successor);
      case 'key':
        checkName(record.key);
        this.#keys.add(record.key, { seq: record.seq, digest: copied(record.digest) });
        return true;
      case 'peer':
        this.peers.set(record.member, { logId: new Uint8Array(record.logId), position: record.position });
        return true;
      case 'clock':
        this.times.add(this.#deliveredCount, record.atMs);
        return true;
      case 'cursor':
        checkName(record.consumer);
        // Deliveries count from 1: position 0 deletes the consumer.
        if (record.number === 0) this.consumers.delete(record.consumer);
        else this.consumers.set(record.consumer, record.number);
        return true;
      case 'stated':
        return this.topics.state(record);
      case 'settled':
        return this.topics.settle(record);
      case 'closed':
        this.topics.close(record);
        return true;
    }
  }

  #keep(digest: Digest, replaces: boolean): boolean {
    const known = this.payloads.row(digest);
    const isNew = replaces || known < this.#firstRow;
    if (known < 0) this.payloads.add(digest);
    else this.payloads.want(isNew ? this.rewritten(digest) : known, OPEN);
    return known < 0 || isNew;
  }

  /**
   * Called after a restart. Releases undelivered payloads that this member has neither proposed nor voted for. Such a
   * payload is stored again if it is received again.
   */
  forgetLoose(): void {
    const { firstRow, rows } = this.payloads;
    for (let row = firstRow; row < rows; row += 1) this.payloads.unwant(row, OPEN);
    for (const digest of this.openPayloads()) this.payloads.want(this.payloads.row(digest), OPEN);
  }

  #said(record: Said): boolean {
    const { sender, instance, statement, digest } = record;
    const stream = this.#stream(sender);
    const earlier = this.#earlier(stream, instance, statement);
    if (earlier !== undefined) {
      const same = bytesEqual(earlier, digest);
      assert(
        same,
        `the log has two conflicting ${statement} votes for sender ${sender}, instance ${instance}`,
      );
      return false;
    }
    // Every message passes through here, so the checks below use `if` and build an assertion's text only on failure.
    const row = statement === 'ready' ? 0 : this.payloads.row(digest);
    if (row < 0) assert(false, `a vote of kind ${statement} must not be stored without its payload`);
    if (statement === 'initial') {
      assert(sender === this.#self, 'the log must not store an INITIAL message of another member');
      this.#own.initiated(record);
    }
    if (instance >= stream.base) {
      const open = stream.openOf(instance);
      open.add(statement, digest);
      if (statement !== 'ready') open.found(row, this.payloads.moves);
    } else if (statement === 'echo') {
      this.#echoed(stream, instance, digest, row);
      this.payloads.unwant(row, OPEN);
    }
    return true;
  }

  #earlier(stream: SenderIndex, instance: number, statement: Statement): Digest | undefined {
    if (instance >= stream.base) return stream.open.get(instance)?.get(statement);
    if (statement === 'echo') return this.#echo(stream, instance);
    // The instance is already delivered. The index forgets the READY of such an instance, and if this member sent the
    // INITIAL, that had the delivered digest.
    if (statement === 'ready') return undefined;
    const row = this.order.row(stream.order.at(instance - 1));
    return this.#digest(row);
  }

  /** The digest in this row of the payload table; undefined if the row was trimmed. */
  #digest(row: number): Digest | undefined {
    return row < this.payloads.firstRow ? undefined : this.payloads.digest(row);
  }

  #delivered(record: Delivered): void {
    const { sender, instance, digest, firstSeq, count } = record;
    const stream = this.#stream(sender);
    const said = stream.open.get(instance);
    const row = this.#rowOf(said, digest);
    stream.checkNext(record);
    if (row < 0)
      assert(
        false,
        `the delivery of sender ${sender}, instance ${instance} must not be stored without its payload`,
      );
    stream.order.push(this.order.length);
    stream.echo.push(0);
    stream.hashes.add(digest);
    this.order.add(sender, instance, row, this.#deliveredCount + 1, firstSeq, count);
    this.#deliveredCount += count;
    stream.nextSeq += count;
    this.payloads.unwant(row, OPEN);
    this.payloads.want(row, DELIVERED);
    if (said === undefined) return;
    const echo = said.get('echo');
    const echoRow = echo === undefined ? -1 : this.#rowOf(said, echo);
    if (echo !== undefined) this.#echoed(stream, instance, echo, echoRow);
    // Release the payloads that this member voted for but that were not delivered. Its votes usually share the ECHO's
    // digest array, so passing that array avoids comparing bytes.
    for (const other of said.others(echo !== undefined && echoRow === row ? echo : digest))
      this.payloads.unwant(this.payloads.row(other), OPEN);
    stream.open.delete(instance);
  }

  /**
   * Finds a digest's row in the payload table. Uses the cached row in the common case that this member echoed the
   * same digest.
   */
  #rowOf(said: InstanceStatements | undefined, digest: Digest): number {
    const row = said?.row(this.payloads.moves) ?? -1;
    if (row >= 0 && said?.vouched !== undefined && bytesEqual(said.vouched, digest)) return row;
    return this.payloads.row(digest);
  }

  #skipped({ sender, instance, nextSeq }: Skipped): void {
    const stream = this.#stream(sender);
    const { base, nextSeq: fromSeq } = stream;
    assert(
      instance > base && nextSeq >= fromSeq,
      `the stream of sender ${sender} must skip forward, not from instance ${base} to ${instance}`,
    );
    for (const [open, said] of stream.open) {
      if (open >= instance) continue;
      for (const [, digest] of said) this.payloads.unwant(this.payloads.row(digest), OPEN);
    }
    stream.skipTo(instance, nextSeq, this.payloads.rows);
    if (nextSeq === fromSeq) return;
    this.gaps.add({ sender, fromSeq, toSeq: nextSeq - 1, before: this.#deliveredCount + 1 });
  }

  /**
   * Records this member's ECHO in an instance that is already delivered. `row` is the echoed payload's row in the
   * payload table.
   */
  #echoed(stream: SenderIndex, instance: number, digest: Digest, row: number): void {
    const same = row === this.order.row(stream.order.at(instance - 1));
    stream.echo.set(instance - 1, same ? 1 : 2);
    if (!same) stream.strayEcho.set(instance, copied(digest));
  }

  #echo(stream: SenderIndex, instance: number): Digest | undefined {
    const echo = stream.echo.at(instance - 1);
    if (echo === 1) return this.#digest(this.order.row(stream.order.at(instance - 1)));
    return echo === 2 ? stream.strayEcho.get(instance) : undefined;
  }

  /** What an instance delivered, and what this member echoed in it. See `Store.entry`. */
  entry(sender: NodeId, instance: number) {
    const stream = this.#stream(sender);
    const place = this.order.place(Number.isInteger(instance) ? stream.order.at(instance - 1) : -1);
    if (place === undefined) return undefined;
    const { row, firstSeq, count } = place;
    const digest = this.#digest(row);
    if (digest === undefined) return undefined;
    // Usually this member echoed the digest that was delivered.
    const echo = stream.echo.at(instance - 1) === 1 ? digest : this.#echo(stream, instance);
    return { digest, echo, firstSeq, count };
  }

  /**
   * The payload table row of the payload that this member echoed or proposed in an undelivered instance; -1 if there
   * is none.
   */
  vouchedRow(sender: NodeId, instance: number): number {
    const said = this.#stream(sender).open.get(instance);
    return said?.vouched === undefined ? -1 : this.#rowOf(said, said.vouched);
  }

  /** The digest that this member has proposed in an undelivered instance. See `Store.proposed`. */
  proposed(instance: number): Digest | undefined {
    return this.#stream(this.#self).open.get(instance)?.get('initial');
  }

  /** The sender's lowest undelivered instance. */
  nextInstance(sender: NodeId): number {
    return this.#stream(sender).base;
  }

  /** This member's votes in an instance that it skipped. See `Store.said`. */
  said(sender: NodeId, instance: number): { readonly echo?: Digest; readonly ready?: Digest } {
    const said = this.#stream(sender).passed(instance);
    const [echo, ready] = [said?.get('echo'), said?.get('ready')];
    return { ...(echo && { echo }), ...(ready && { ready }) };
  }

  /** The sender's lowest instance whose payload is still kept. See `Store.firstInstance`. */
  firstInstance(sender: NodeId, keptFrom = this.#keptFrom): number {
    return this.#stream(sender).order.lastAtMost(keptFrom - 1) + 2;
  }

  /**
   * For each sender, the lowest instance that the log must retain if only instances below `settled(sender)` may be
   * trimmed. See `Store.firstHeld`.
   */
  firstHeld(settled: (sender: NodeId) => number): readonly number[] {
    const until = this.settledUntil(settled);
    return this.#committee.ids.map((sender) => this.firstInstance(sender, until));
  }

  /**
   * The number of the sender's messages before `instance`, or without `instance` of all its delivered messages. See
   * `Store.messagesBefore`.
   */
  messagesBefore(sender: NodeId, instance?: number): number | undefined {
    const stream = this.#stream(sender);
    if (instance === undefined || instance === stream.base) return stream.nextSeq - 1;
    const place = this.order.place(stream.order.at(instance - 1));
    return place && place.firstSeq - 1;
  }

  /** The hash chain over the sender's delivered digests before `instance`. See `Store.runningHash`. */
  runningHash(sender: NodeId, instance?: number): Uint8Array | undefined {
    const stream = this.#stream(sender);
    return stream.hashes.before(instance ?? stream.base);
  }

  /** Finds where a message was delivered, like `Store.find`, but also if the delivery is not durable yet. */
  find(sender: NodeId, seq: number): { readonly instance: number; readonly number: number } | undefined {
    const stream = this.#stream(sender);
    if (!Number.isInteger(seq) || seq < 1 || seq >= stream.nextSeq) return undefined;
    const instance = this.order.countUpTo(stream.order, seq);
    const place = this.order.place(stream.order.at(instance - 1));
    // The message was delivered but has been trimmed.
    if (place === undefined || seq >= place.firstSeq + place.count || place.firstNumber < this.#firstNumber)
      return { instance: 0, number: 0 };
    return { instance, number: place.firstNumber + seq - place.firstSeq };
  }

  /** The message that this member broadcast under this idempotency key. See `Store.keyOf`. */
  keyOf(key: string): { readonly seq: number; readonly digest: Digest } | undefined {
    return this.#keys.get(key);
  }

  /** All remembered idempotency keys, oldest first. See `Store.keys`. */
  get keys(): ReadonlyMap<string, KeyedMessage> {
    return this.#keys.all;
  }

  /**
   * Prepares for trimming at `watermark`: releases the payloads of the deliveries below it, and returns the
   * rows below it that are still needed. The caller must write those payloads again. The work is proportional
   * to what is trimmed.
   */
  stragglers(watermark: Watermark): number[] {
    for (let index = Math.max(this.#keptFrom, this.order.first); index < watermark.order; index += 1)
      this.payloads.unwant(this.order.row(index), DELIVERED);
    const rows: number[] = [];
    for (let row = Math.max(this.#firstRow, this.payloads.firstRow); row < watermark.firstRow; row += 1)
      if (this.payloads.isWanted(row)) rows.push(row);
    return rows;
  }

  /** Moves the payload of this digest to a new row, because it is written again. Returns that row. */
  rewritten(digest: Digest): number {
    const before = this.payloads.row(digest);
    const isDelivered = this.payloads.isWanted(before, DELIVERED);
    const row = this.payloads.readd(digest);
    if (isDelivered) this.order.moved(before, row);
    return row;
  }

  /**
   * Checks the index for a delivered or undelivered instance whose payload is not in the log. Returns a description
   * of it for an error message, or undefined.
   */
  missingPayload(): string | undefined {
    for (let index = this.order.first; index < this.order.length; index += 1) {
      if (this.payloads.location(this.order.row(index)).length > 0) continue;
      const place = this.order.place(index);
      return `instance ${place?.instance} of member ${place?.sender}`;
    }
    const open = this.openPayloads().some(
      (digest) => this.payloads.location(this.payloads.row(digest)).length <= 0,
    );
    return open ? 'an open instance' : undefined;
  }

  /**
   * Returns the first position in the order of local deliveries whose instance is at or above `settled(sender)`.
   * Trimming must stop there.
   */
  settledUntil(settled: (sender: NodeId) => number): number {
    let first = this.order.length;
    for (const sender of this.#committee.ids) {
      const { order } = this.#stream(sender);
      const unsettled = Math.max(order.first, settled(sender) - 1);
      if (unsettled < order.length) first = Math.min(first, order.at(unsettled));
    }
    return first;
  }

  /**
   * Drops the payloads below `watermark`, and the digests and delivery numbers below `known`. Metadata
   * outlives payloads because members trim at different times: this member can then still confirm the digest
   * of a payload that a lagging peer fetches from another member.
   */
  dropBelow(watermark: Watermark, known = watermark): void {
    for (const sender of this.#committee.ids)
      this.#stream(sender).hashes.dropBelow(this.firstInstance(sender, watermark.order));
    this.#keptFrom = watermark.order;
    this.#firstRow = watermark.firstRow;
    for (const stream of this.#streams) stream.dropBelow(known.order, watermark.firstRow);
    this.order.dropBelow(known.order);
    this.payloads.dropBelow(known.firstRow);
    this.dropKeysBelow(watermark.order);
    this.#firstNumber = Math.max(this.#firstNumber, watermark.deliveredCount + 1);
    this.gaps.dropBefore(this.#firstNumber);
    this.times.dropBelow(this.#firstNumber);
  }

  /** Allows the idempotency keys of messages before this position in the order of local deliveries to be evicted. */
  dropKeysBelow(order: number): void {
    this.#keys.dropBelow(this.ownSeqAt(order));
  }

  /** The number of this member's first message from this position in the order of local deliveries on. */
  ownSeqAt(order: number): number {
    const own = this.#stream(this.#self);
    const first = this.firstInstance(this.#self, order);
    return first < own.base ? this.order.firstSeq(own.order.at(first - 1)) : own.nextSeq;
  }

  /**
   * The digests of the payloads that this member proposed or echoed in undelivered instances. `memory` needs those
   * payloads to restore the instances.
   */
  openPayloads(): Digest[] {
    const digests: Digest[] = [];
    const collect = (digest: Digest): Uint8Array => {
      digests.push(digest);
      return digest;
    };
    for (const { open } of this.#streams) for (const said of open.values()) repeated(said, collect);
    return digests;
  }

  /**
   * Builds the state that the member restores after a restart: see `Store.restored`. `payload` must return the
   * payload of each digest in `openPayloads`.
   */
  memory(payload: (digest: Digest) => Uint8Array): StoreMemory {
    return {
      streams: this.#streams.map((stream) => stream.memory()),
      own: this.#own.memory,
      open: this.#open().map(({ sender, instance, said }) => ({
        sender,
        instance,
        said: repeated(said, payload),
      })),
    };
  }

  /**
   * A snapshot of the index for the start of a new log segment. It stands in for all earlier records once they are
   * trimmed.
   */
  summary(): Omit<LogSummary, 'atMs'> {
    return {
      deliveredCount: this.#deliveredCount,
      own: this.#own.memory,
      streams: this.#streams.map((stream) => stream.memory()),
      hashes: this.#committee.ids.map((sender) => this.runningHash(sender)),
      peers: [...this.peers].map(([member, claim]) => ({ member, ...claim })),
      cursors: [...this.consumers].map(([consumer, number]) => ({ consumer, number })),
      keys: this.#keys.summary(this.#stream(this.#self).nextSeq),
      gaps: this.gaps.list.map(({ id: _, ...gap }) => gap),
      open: this.#open().map(({ said, ...about }) => ({ ...about, said: [...said] })),
      agreements: this.topics.memory(),
    };
  }

  /** Restores the index from the summary of a trimmed log. Only on an empty index. */
  begin(summary: LogSummary): void {
    this.#deliveredCount = summary.deliveredCount;
    this.#firstNumber = summary.deliveredCount + 1;
    this.times.add(summary.deliveredCount, summary.atMs);
    this.#own.begin(summary.own);
    for (const [sender, stream] of this.#streams.entries()) stream.begin(summary.streams[sender] ?? FRESH);
    this.learnHashes(summary);
    // Earlier versions did not store the instance at which a stream resumed after skipping messages. Use the stream's
    // lowest undelivered instance, which is an upper bound.
    if (!hasSkips(summary))
      for (const { sender } of summary.gaps) this.#stream(sender).skippedTo = this.#stream(sender).base;
    this.topics.begin(summary.agreements, summary.archive);
    for (const { member, ...claim } of summary.peers) this.peers.set(member, claim);
    for (const { consumer, number } of summary.cursors) this.consumers.set(consumer, number);
    for (const gap of summary.gaps) this.gaps.add(gap);
    this.gaps.dropBefore(this.#firstNumber);
    for (const { key, seq, digest } of summary.keys) this.#keys.add(key, { seq, digest });
    for (const { sender, instance, said } of summary.open) {
      this.#stream(sender).open.set(instance, InstanceStatements.of(said));
      for (const [statement, digest] of said) if (statement !== 'ready') this.expect(digest);
    }
  }

  /**
   * Reserves a row for a payload in the trimmed part of the log, so that records may refer to it. If the
   * payload is still needed, a later record contains it again.
   */
  expect(digest: Digest): void {
    if (this.payloads.row(digest) < 0) this.payloads.add(digest);
  }

  /**
   * Copies from a later segment's summary the instance at which each stream resumed after skipping messages. That
   * number may be more exact than the one in the index.
   */
  learnSkips(summary: LogSummary): void {
    for (const [sender, { skippedTo }] of summary.streams.entries())
      if (skippedTo !== undefined) this.#stream(this.#committee.member(sender)).skippedTo = skippedTo;
  }

  /** Fills in missing running hashes from a summary that describes the index's current position. */
  learnHashes({ hashes = [] }: LogSummary): void {
    for (const [sender, stream] of this.#streams.entries()) {
      const hash = hashes[sender];
      if (hash !== undefined) stream.hashes.learn(stream.base, hash);
    }
  }

  /** All undelivered instances in which this member has proposed or voted, sorted by sender and instance. */
  #open(): { readonly sender: NodeId; readonly instance: number; readonly said: InstanceStatements }[] {
    return this.#committee.ids.flatMap((sender) =>
      [...this.#stream(sender).open]
        .sort(([a], [b]) => a - b)
        .map(([instance, said]) => ({ sender, instance, said })),
    );
  }

  #stream(sender: NodeId): SenderIndex {
    const stream = this.#streams[sender];
    assert(stream !== undefined, `the log has no stream for member ${sender}`);
    return stream;
  }
}

const FRESH = { base: 1, nextSeq: 1 };

/** @throws UsageError for a key or consumer name that cannot be stored. */
export function checkName(name: string): void {
  const bytes = utf8Bytes(name);
  if (bytes < 1 || bytes > NAME_BYTES_MAX) {
    throw new UsageError(`a key or consumer name must have 1 to ${NAME_BYTES_MAX} bytes, not ${bytes}`);
  }
  // A lone surrogate cannot be encoded in UTF-8, so the name would change when read back.
  if (/\p{Surrogate}/u.test(name))
    throw new UsageError('a key or consumer name must be well-formed Unicode text');
}

/** The numbers of this member's next instance and of its first message. */
export class OwnNumbers {
  #nextInstance = 1;
  #nextSeq = 1;

  /** The state to restore after a restart. */
  get memory(): StoreMemory['own'] {
    return { nextInstance: this.#nextInstance, nextSeq: this.#nextSeq };
  }

  /** Restores the numbers from the summary of a trimmed log. */
  begin({ nextInstance, nextSeq }: StoreMemory['own']): void {
    this.#nextInstance = nextInstance;
    this.#nextSeq = nextSeq;
  }

  /**
   * Advances the numbers past an INITIAL of this member. @throws AssertionError if the INITIAL is out of
   * sequence.
   */
  initiated({ instance, firstSeq, count }: Extract<StoreRecord, { readonly kind: 'said' }>): void {
    const isNext = instance === this.#nextInstance;
    if (!isNext)
      assert(false, `this member's broadcast instance ${instance} does not follow its previous one`);
    const follows = firstSeq === this.#nextSeq && count >= 0;
    if (!follows) assert(false, `this member's broadcast instance ${instance} has wrong sequence numbers`);
    this.#nextInstance += 1;
    this.#nextSeq += count;
  }
}

/** The ranges of messages that this member skipped and will never deliver, in the order of the skips. */
export class SkippedRanges {
  #list: Gap[] = [];
  #nextId = 1;

  get list(): readonly Gap[] {
    return this.#list;
  }

  add(gap: Omit<Gap, 'id'>): void {
    this.#list.push({ ...gap, id: this.#nextId });
    this.#nextId += 1;
  }

  /** Whether this message was skipped. */
  has(sender: NodeId, seq: number): boolean {
    return this.#list.some((gap) => gap.sender === sender && gap.fromSeq <= seq && seq <= gap.toSeq);
  }

  /** Drops the gaps before this delivery number. */
  dropBefore(number: number): void {
    if (this.#list.length > 0) this.#list = this.#list.filter(({ before }) => before >= number);
  }
}
