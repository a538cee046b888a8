import { join, relative } from 'node:path';
import { assert } from '../../../base/assert.ts';
import { toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { codeOf } from '../../../base/realm.ts';
import { reasonOf } from '../../../base/reason.ts';
import type { HeldDirectory } from '../../../host/storage/disk.ts';
import { filesIn } from '../../../host/storage/files.ts';
import { lockDirectory, removeLog } from '../../../host/storage/open-log.ts';
import type { Gap } from '../../../node/calls/log.ts';
import type { Store } from '../../../node/log/store.ts';
import type { Files } from '../../../node/ports.ts';
import { TaskQueue } from '../../../node/promises/task-queue.ts';
import { follows } from '../../../proof/definition.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { Logger } from '../../host/options/api.ts';
import { storedHandover } from './chain-files.ts';
import { EpochDirectory, type EpochRecord } from './epoch-directory.ts';
import { isTopicLeftBy, keyLeftBy, namesLeftBy } from './left-names.ts';
import type { ClosedEpoch } from './past-epochs.ts';
import { historyFolder, openPast, ownerOf, pastLogOf } from './past-epochs.ts';
import {
  keysIn,
  NO_PAST_INDEX,
  PAST_INDEX_FILE,
  type PastIndex,
  type PastRow,
  readPastIndex,
  rowOf,
  writePastIndex,
} from './past-index.ts';
import { UsedNames } from './used-names.ts';

/** The number of most recent past logs that always stay in memory and are checked at each start. */
const RECENT_LOGS = 2;
/** An older log is evicted from memory after this long without a read. */
const IDLE_MS = 120_000;
/**
 * The most short logs that are cached; they are quick to reload. Long logs have no such limit, or two readers could
 * make the node reload them alternately.
 */
const SHORT_LOGS_MAX = 4;
export const SHORT_LOG_BYTES = 8_388_608;
/** The number of older epochs whose evidence the node shows. The evidence of the others stays on disk. */
const PROOF_EPOCHS_MAX = 16;
const ADDRESSES_MAX = 64;

/** A gap in a past epoch, with the name that its sender had in that epoch. */
type PastGap = Gap & { readonly senderName: string };

/**
 * Gives read access to the logs of past epochs, and deletes them under retention. The newest logs stay in memory. Older
 * ones are described by a row in the index file `past.json`, and are loaded on demand.
 *
 * Call `load` first, and `begin` once the node has begun its epoch. After that, `add` takes the log of each epoch that
 * ends, `open` reads a log, `drop` and `tidy` delete logs, and `close` releases the data directory.
 *
 * Loading a log and deleting one never overlap. The files of a log are deleted only after the index that lists the
 * deletion is durable, and `used` has its idempotency keys and topics. A past log keeps a file open only during a read.
 */
export class PastLogStore {
  /** The name of this member. */
  readonly member: string;
  readonly used: UsedNames;
  readonly #directory: EpochDirectory;
  readonly #logger: Logger | undefined;
  readonly #files: Files;
  #history: EpochDirectory | undefined;
  /**
   * One row for each past epoch's log, oldest first. The index file gets only the rows up to epoch `#index.through`;
   * the rows of newer epochs are rebuilt from their logs at each start.
   */
  #index: PastIndex = { ...NO_PAST_INDEX, rows: [] };
  #isSaved = true;
  /**
   * The logs in memory, by epoch. Resident logs are not evicted when idle. Cached ones are, and are ordered by last
   * use, oldest first.
   */
  readonly #resident = new Map<number, ClosedEpoch>();
  readonly #cached = new Map<number, ClosedEpoch & { readonly usedMs: number }>();
  /** The logs whose archives of decisions `tidy` has yet to delete. */
  readonly #withArchives = new Set<ClosedEpoch['store']>();
  /** The logs whose idempotency keys and topics are not in `used` yet, oldest first. */
  readonly #unkept = new Set<ClosedEpoch>();
  #lastDefinition: ClusterDefinition | undefined;
  /**
   * The lock on the data directory. The log of the first epoch holds that lock while it is written; after that this
   * class does.
   */
  #lock: HeldDirectory | undefined;
  /** Serializes the work on past logs, so that reading a log and deleting one never overlap. */
  readonly #queue = new TaskQueue();
  #isClosed = false;
  #wantsLock = false;
  /** The gaps of all past logs. `lastGapId` is the highest id that any gap has had. */
  gaps: readonly PastGap[] = [];
  lastGapId = 0;
  bytes = 0;
  /** The first delivery from which the past logs are complete up to the end of the newest one. */
  firstNumber = 1;

  constructor(directory: EpochDirectory, member: string, logger: Logger | undefined) {
    this.#directory = directory;
    this.member = member;
    this.#logger = logger;
    this.used = new UsedNames(directory.dir, directory.host.disk, logger);
    this.#files = filesIn(directory.dir, directory.host.disk);
  }

  get rows(): readonly PastRow[] {
    return this.#index.rows;
  }

  /** Whether retention applies to past logs by default. False for a data directory that an earlier release created. */
  get drops(): boolean {
    return this.#index.drops;
  }

  /** The addresses that this member had in epochs whose definitions are no longer in memory. */
  get addresses(): readonly string[] {
    return this.#index.addresses;
  }

  /** The past epochs whose evidence the node shows. */
  get withProofs(): readonly ClusterDefinition[] {
    const { proofs, through, rows } = this.#index;
    const epochs = [...proofs, ...rows.flatMap(({ epoch }) => (epoch > through ? epoch : []))];
    return epochs.flatMap((epoch) => this.#directory.inEpoch(epoch)).map(({ cluster }) => cluster);
  }

  /**
   * Finds the logs of the epochs before `now`, and reads those that the index does not describe. The logs in
   * `downloaded` are already in memory.
   * @throws QuorumcastError ERR_STORAGE_CORRUPT, ERR_DATA_DIR, ERR_DATA_DIR_LOCKED
   */
  async load(
    now: Pick<EpochRecord, 'cluster' | 'dir'>,
    downloaded: readonly ClosedEpoch[] = [],
  ): Promise<void> {
    const { dir, host } = this.#directory;
    if (relative(dir, now.dir) !== '') this.#lock = await lockDirectory(dir, host.disk);
    this.#history = await EpochDirectory.open(historyFolder(dir), host, undefined, 'recent');
    const read = await readPastIndex(this.#files);
    if (read === 'damaged')
      this.#logger?.warn('epoch.damaged-file', {
        file: join(dir, PAST_INDEX_FILE),
        hint: 'it is rebuilt from the logs, which are kept from now on unless `pastEpochs` is `drop`; check the disk',
      });
    const index = typeof read === 'object' ? read : NO_PAST_INDEX;
    const listedKeys = keysIn(index);
    if (listedKeys.length > 0) await this.used.addKeys(listedKeys);
    const known = index.rows.filter(({ epoch }) => epoch < now.cluster.epoch);
    // An operator may have deleted the oldest logs.
    while (known[0] !== undefined && (await this.#recordOf(known[0].epoch)) === undefined) known.shift();
    const rows = new Map(known.map((row) => [row.epoch, row]));
    const epochs = [
      ...known.map(({ epoch }) => epoch),
      ...(await this.#unlisted(index, known, now.cluster.epoch)),
    ];
    this.#index = { ...index, keys: [], rows: [] };
    this.#isSaved = read !== 'damaged' && listedKeys.length === 0 && known.length === index.rows.length;
    for (const epoch of epochs.sort((a, b) => a - b)) {
      const row = rows.get(epoch);
      const given = downloaded.find(({ cluster }) => cluster.epoch === epoch);
      const closed = row?.keys === undefined ? (given ?? (await this.#read(epoch))) : undefined;
      if (closed !== undefined) this.#add(closed);
      else if (row?.keys !== undefined) this.#push({ ...row, keys: [] });
      if (closed !== undefined) await this.#unloadOld();
    }
    this.#derive();
  }

  /** The epochs with logs that the index lacks: later ones, and older ones that an operator has restored. */
  async #unlisted(
    { through, deleting }: PastIndex,
    known: readonly PastRow[],
    now: number,
  ): Promise<number[]> {
    const listed = new Set([...known.map(({ epoch }) => epoch), ...deleting]);
    const surely = known[0]?.epoch ?? through + 1;
    const oldest = Math.min(this.#directory.oldest, this.#history?.oldest ?? now);
    const found: number[] = [];
    for (let epoch = now - 1; epoch >= oldest; epoch -= 1) {
      if (listed.has(epoch)) continue;
      if ((await this.#recordOf(epoch)) !== undefined) found.push(epoch);
      else if (epoch < surely) break;
    }
    return found;
  }

  /**
   * Starts to maintain the index. Call it once the node has begun its epoch and holds the lock of the data directory.
   * `isNew` is true if the node had no log before.
   * @throws QuorumcastError ERR_STORAGE_CORRUPT, ERR_DATA_DIR
   */
  async begin(isNew: boolean): Promise<void> {
    await this.used.open();
    // Apply retention to past logs by default in a new data directory, unless the member has downloaded past epochs: it
    // presumably wants to keep those.
    if (isNew && this.rows.length === 0) this.#change({ drops: true });
    return this.tidy();
  }

  /** Takes over the log of an epoch that has just ended at this node. */
  add(closed: ClosedEpoch): void {
    this.#add(this.#withEnd(closed));
    this.#derive();
    this.#wantsLock = true;
    void this.#attempt(() => closed.store.close());
    void this.tidy();
  }

  #withEnd(closed: ClosedEpoch): ClosedEpoch {
    const { changes, epoch } = closed.cluster;
    return changes === 'quorum'
      ? { ...closed, lastSeqs: storedHandover(this.#directory, epoch)?.streams }
      : closed;
  }

  #add(closed: ClosedEpoch): void {
    // Replace the callback: it refers to the ended epoch's `Member`, which could otherwise not be garbage-collected.
    closed.store.holdBack(() => 0);
    this.#resident.set(closed.cluster.epoch, closed);
    this.#unkept.add(closed);
    if (closed.store.archive.pageCount > 0) this.#withArchives.add(closed.store);
    this.#push(rowOf(closed, this.#directory.host.clock.wallMs()));
  }

  #push(row: PastRow): void {
    this.#index.rows.push(row);
    const base = this.lastGapId;
    for (const { id, sender, ...range } of row.gaps) {
      // Each epoch's log numbers its gaps separately. Add an offset, because readers
      // expect ids that increase across epochs.
      this.lastGapId = base + id;
      const senderName = row.senders[sender]?.[0] ?? '';
      this.gaps = [...this.gaps, { ...range, id: base + id, sender: sender as Gap['sender'], senderName }];
    }
  }

  #change(changed: Partial<PastIndex>): void {
    this.#index = { ...this.#index, ...changed };
    this.#isSaved = false;
  }

  /** Recomputes the fields that are derived from the rows. */
  #derive(): void {
    const { rows } = this.#index;
    this.bytes = rows.reduce((sum, { bytes }) => sum + bytes, 0);
    const broken = rows.findLast((row, at) => (rows[at - 1]?.last ?? -1) < row.first - 1);
    this.firstNumber = broken?.first ?? 1;
    this.gaps = this.gaps.filter(({ before }) => before >= (rows[0]?.first ?? Number.POSITIVE_INFINITY));
  }

  /** Resolves once `used` has the names of all past logs. @throws QuorumcastError */
  keepNames(): Promise<void> {
    return this.#queue.run(() => this.#keepNames());
  }

  /** Adds the names of all logs to `used`, also of one whose epoch ends meanwhile. */
  async #keepNames(): Promise<void> {
    for (const closed of this.#unkept) {
      const names = namesLeftBy(closed, this.member);
      if (names !== undefined) await this.used.addEpoch(names);
      this.#unkept.delete(closed);
    }
  }

  /** Keeps the names of all logs. Then indexes those older than `RECENT_LOGS`, and unloads them. */
  async #unloadOld(): Promise<void> {
    await this.#keepNames();
    const older = this.rows.slice(0, -RECENT_LOGS);
    for (const row of older.filter(({ epoch }) => this.#resident.has(epoch))) {
      await this.#addToIndex(row);
      this.#resident.delete(row.epoch);
    }
  }

  /** Adds to the index what a start needs to know about an epoch, so that later starts need not read its files. */
  async #addToIndex({ epoch }: PastRow): Promise<void> {
    const proofs = new Set(this.#index.proofs);
    const addresses = new Set(this.addresses);
    for (const { dir, cluster } of this.#directory.inEpoch(epoch)) {
      const names = await this.#directory.host.disk.list(join(dir, 'evidence')).catch(() => []);
      if (names.length > 0) proofs.add(epoch);
      for (const address of cluster.memberNamed(this.member)?.addresses ?? []) addresses.add(address);
    }
    this.#change({
      through: Math.max(epoch, this.#index.through),
      proofs: [...proofs].slice(-PROOF_EPOCHS_MAX),
      addresses: [...addresses].slice(-ADDRESSES_MAX),
    });
  }

  /**
   * Evicts idle logs from memory, saves the index, and finishes deletions. Never rejects: the next call retries what
   * has failed.
   */
  tidy(): Promise<void> {
    const { dir, host } = this.#directory;
    for (const [epoch, { usedMs }] of this.#cached)
      if (host.clock.nowMs() - usedMs > IDLE_MS) this.#cached.delete(epoch);
    return this.#attempt(async () => {
      if (this.#isClosed) return;
      if (this.#wantsLock) this.#lock ??= await lockDirectory(dir, host.disk);
      const archived = [...this.#withArchives];
      await this.#unloadOld();
      for (const store of archived) {
        await store.removeArchive?.();
        this.#withArchives.delete(store);
      }
      const { deleting } = this.#index;
      await this.#save();
      assert(
        this.#index.deleting === deleting,
        'a deletion must be durable in the index before its files are removed',
      );
      if (deleting.length === 0) return;
      for (const epoch of deleting)
        for (const record of this.#recordsOf(epoch)) await removeLog(record.dir, host.disk);
      this.#change({ deleting: [] });
      await this.#save();
    });
  }

  async #save(): Promise<void> {
    if (this.#isSaved) return;
    const index = this.#index;
    await writePastIndex(this.#files, {
      ...index,
      rows: index.rows.filter(({ epoch }) => epoch <= index.through),
    });
    this.#isSaved = this.#index === index;
  }

  /**
   * Drops the oldest `count()` logs from the index. `tidy` deletes their files later, after it has saved the index with
   * the list of pending deletions. After a crash the next start finishes these deletions.
   */
  drop(count: () => number, onDropped: (rows: readonly PastRow[]) => void): Promise<void> {
    return this.#attempt(async () => {
      const due = this.rows.slice(0, count());
      if (due.length > 0) await this.#keepNames();
      for (const row of due) if (row.epoch > this.#index.through) await this.#addToIndex(row);
      // Count again: a consumer or a state machine that needs these logs may have started in the meantime.
      const gone = due.slice(0, count());
      if (gone.length === 0) return;
      this.#forget(gone, {
        deleting: [...this.#index.deleting, ...gone.map(({ epoch }) => epoch)],
      });
      onDropped(gone);
    });
  }

  #forget(gone: readonly PastRow[], changed: Partial<PastIndex> = {}): void {
    for (const { epoch } of gone) for (const logs of [this.#resident, this.#cached]) logs.delete(epoch);
    this.#change({ ...changed, rows: this.rows.filter((row) => !gone.includes(row)) });
    this.#derive();
  }

  /** The log of this epoch, if it is in memory. */
  peek({ epoch }: PastRow): ClosedEpoch | undefined {
    return this.#resident.get(epoch) ?? this.#cached.get(epoch);
  }

  /** Returns the log of this epoch, after reading it if need be; undefined if it is gone. @throws QuorumcastError ERR_STORAGE_CORRUPT */
  async open(row: PastRow): Promise<ClosedEpoch | undefined> {
    const known = this.peek(row);
    if (known !== undefined) return this.#use(known);
    return this.#queue.run(async () => {
      if (this.#isClosed) throw new QuorumcastError('ERR_CLOSED', 'this node is closed and cannot be read');
      if (!this.rows.includes(row)) return undefined;
      const closed = this.peek(row) ?? (await this.#read(row.epoch));
      if (closed === undefined) this.#forget([row]);
      return closed && this.#use(closed);
    });
  }

  #use(closed: ClosedEpoch): ClosedEpoch {
    const { epoch } = closed.cluster;
    if (this.#resident.has(epoch)) return closed;
    this.#cached.delete(epoch);
    this.#cached.set(epoch, { ...closed, usedMs: this.#directory.host.clock.nowMs() });
    const short = [...this.#cached].filter(([, { store }]) => store.bytesOnDisk <= SHORT_LOG_BYTES);
    for (const [oldest] of short.slice(0, -SHORT_LOGS_MAX)) this.#cached.delete(oldest);
    return closed;
  }

  /** Loads a log and closes its store. A closed store can still be read, and opens a file only for each read. */
  async #read(epoch: number): Promise<ClosedEpoch | undefined> {
    const record = await this.#recordOf(epoch);
    if (record === undefined) return undefined;
    const { host } = this.#directory;
    const { cluster } = record;
    const isOwn = this.#directory.recordOf(cluster)?.dir === record.dir;
    const self = isOwn ? cluster.memberNamed(this.member)?.id : ownerOf(cluster);
    if (self === undefined) return undefined;
    const next = await this.#recordOf(epoch + 1);
    const log = await pastLogOf(
      record,
      self,
      next && follows(cluster, next.cluster) ? next : undefined,
      host,
    );
    const closed = await openPast(log, host, true);
    await closed.store.close();
    return this.#withEnd(closed);
  }

  #recordsOf(epoch: number): readonly EpochRecord[] {
    return [...this.#directory.inEpoch(epoch), ...(this.#history?.inEpoch(epoch) ?? [])];
  }

  /** Of the stored definitions for this epoch number, returns the one whose log exists; undefined if none has a log. */
  async #recordOf(epoch: number): Promise<EpochRecord | undefined> {
    for (const record of this.#recordsOf(epoch)) if (await this.#directory.hasBegun(record)) return record;
    return undefined;
  }

  /** The definition of an epoch with a log. @throws QuorumcastError ERR_DATA_DIR if its file is damaged */
  definitionOf(row: PastRow): ClusterDefinition | undefined {
    const isIt = (cluster: ClusterDefinition | undefined): boolean =>
      cluster?.epoch === row.epoch && toHex(cluster.digest) === row.digest;
    const known = this.peek(row)?.cluster;
    if (known !== undefined) return known;
    if (!isIt(this.#lastDefinition))
      this.#lastDefinition = this.#recordsOf(row.epoch).find(({ cluster }) => isIt(cluster))?.cluster;
    return this.#lastDefinition;
  }

  /** Finds the message that this member sent with this idempotency key, if the present log no longer has it. */
  keyOf(key: string): ReturnType<Store['keyOf']> {
    let found = this.used.keyOf(key);
    for (const closed of this.#unkept) found = keyLeftBy(closed, this.member, key) ?? found;
    return found;
  }

  /** See `Store.epochOfTopic`. */
  epochOfTopic(topic: string): number | undefined {
    return (
      [...this.#unkept].find((closed) => isTopicLeftBy(closed, topic))?.cluster.epoch ??
      this.used.epochOf(topic)
    );
  }

  #attempt(work: () => Promise<void>): Promise<void> {
    return this.#queue.run(work).catch((cause: unknown) => {
      if (codeOf(cause) !== 'ERR_CLOSED')
        this.#logger?.warn('storage.not-removed', { reason: reasonOf(cause) });
    });
  }

  /** Waits for the work under way, and releases the data directory. */
  close(): Promise<void> {
    this.#isClosed = true;
    // This ends a long copying of names, which the next start resumes.
    const closing = this.used.close();
    return this.#queue.run(async () => {
      await closing;
      const lock = this.#lock;
      this.#lock = undefined;
      await lock?.release();
    });
  }
}
