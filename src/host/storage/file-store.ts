import { resolve } from 'node:path';
import { assert } from '../../base/assert.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { DIGEST_BYTES, type Digest, type PayloadHasher } from '../../base/crypto/digest.ts';
import { isError } from '../../base/realm.ts';
import { reasonOf } from '../../base/reason.ts';
import type { EarlierUse } from '../../node/calls/policy.ts';
import type { KeyedMessage } from '../../node/log/idempotency-keys.ts';
import { closedError, IndexedStore } from '../../node/log/indexed-store.ts';
import { hasLateVotes } from '../../node/log/late-votes.ts';
import { LogIndex, type Watermark } from '../../node/log/log-index.ts';
import { hasSkips, type LogSummary } from '../../node/log/log-summary.ts';
import type { Loaded, Store, StoreMemory, StoreRecord, StoreStats } from '../../node/log/store.ts';
import { SETTLED_TOPICS_MAX } from '../../protocol/member/agreements/agreements.ts';
import type { Subject } from '../../protocol/member/agreements/effect.ts';
import { CLOCK } from '../platform/clock.ts';
import { QuorumcastError } from '../platform/errors.ts';
import { openFilesHint } from '../platform/open-files-hint.ts';
import { nativeSha256 } from '../platform/sha256.ts';
import { CommitGroup } from './commit-group.ts';
import { DecisionFiles, removeDecisionFiles, topicsInFiles } from './decision-files.ts';
import { type Disk, type HeldDirectory, LOG_DISK } from './disk.ts';
import { DroppedKeys } from './dropped-keys.ts';
import { encodeSummary } from './log-summary.ts';
import {
  lockDirectory,
  makeDirectory,
  type OpenedLog,
  openLog,
  type StoreNotice,
  unusable,
} from './open-log.ts';
import { PayloadReader } from './payload-reader.ts';
import { RecentGroups } from './recent-groups.ts';
import { payloadOffset, type RecordFormat } from './record.ts';
import { KEEP_ALL, type Retention } from './retention.ts';
import { newSalt } from './salt.ts';
import { FORMAT_VERSIONS, type LogIdentity, recordFormat, Segment, segmentName } from './segment.ts';
import { TOPIC_INDEX, topicIndexIn } from './topic-index.ts';
import { agreementBytesIn } from './topics.ts';
import { Trimmer } from './trimmer.ts';

export type KeepKeys = (keys: readonly (readonly [string, KeyedMessage])[]) => Promise<void>;

export interface FileStoreOptions {
  /** The directory of the log, created with mode 0700 if missing. One directory holds one member of one cluster. */
  readonly dir: string;
  /** The 32-byte cluster digest. */
  readonly cluster: Uint8Array;
  readonly committee: Committee;
  readonly self: NodeId;
  /**
   * The member's payload hasher for this cluster. Long payloads that it has already hashed are not checksummed again.
   */
  readonly hasher?: PayloadHasher;
  /**
   * The size at which a segment file is full, without the agreements in its summary. Its last group commit goes beyond that.
   * 64 KiB to 1 GiB, default 64 MiB.
   */
  readonly segmentBytes?: number;
  /** How much delivered data is retained. Default: everything. */
  readonly retention?: Retention;
  readonly onNotice?: (notice: StoreNotice) => void;
  readonly disk?: Disk;
  /** The identity of a new log; random unless a test needs reproducible bytes. */
  readonly identity?: { readonly logId: Uint8Array; readonly sentinel: number };
  /**
   * The state from which a new log starts, such as the end of the previous epoch. Default: the empty state of a first
   * epoch.
   */
  readonly seed?: LogSummary;
  /** Whether the log belongs to a finished epoch, and is therefore only read. */
  readonly isOver?: boolean;
  /** Whether the archive keeps decisions, and not only their topics. Default true. */
  readonly keepsDecisions?: boolean;
  /** Counts the files of `ArchiveState.gapFiles`, if an earlier release may have dropped decisions before the `kept` ones. */
  readonly countGapFiles?: (kept: readonly Subject[]) => Promise<number>;
  /** Stores idempotency keys durably, before the log drops their messages. Without it, the log keeps only the newest ones. */
  readonly keepKeys?: KeepKeys | undefined;
  /** Whether the log stores those keys itself, for `droppedKey`. Without decisions, it then indexes its topics too. Default false. */
  readonly keepsKeys?: boolean;
  /** Whether the caller already holds the lock of the data directory, so that the store need not take it. */
  readonly isLocked?: boolean;
  /** With `isLocked`: whether the caller's lock still exists. Without it, the store does not notice a deleted directory. */
  readonly lockStands?: HeldDirectory['stands'];
  /** The wall clock, milliseconds: for retention by age. */
  readonly nowMs?: () => number;
  /** A monotonic clock, milliseconds: for the duration of syncs. */
  readonly stopwatchMs?: () => number;
}

const SEGMENT_BYTES = 67_108_864;
export const SHORTEST_SEGMENT_BYTES = 65_536;
/** Idempotency keys of dropped messages may take up at most 1/KEYS_SHARE of a segment. */
const KEYS_SHARE = 16;

function lockedByCaller(stands: HeldDirectory['stands']): HeldDirectory {
  return { ...(stands && { stands }), release: () => Promise.resolve() };
}

/** The dependencies and settings of a store, apart from its recovered log. */
interface Parts {
  readonly dir: string;
  readonly disk: Disk;
  readonly lock: HeldDirectory;
  readonly segmentBytes: number;
  readonly logIndex: LogIndex;
  readonly retention: Retention;
  readonly nowMs: () => number;
  readonly stopwatchMs: () => number;
  readonly onNotice: (notice: StoreNotice) => void;
  readonly hasher: PayloadHasher | undefined;
  readonly keepKeys: KeepKeys | undefined;
}

/**
 * A `Store` in a directory of append-only files: `docs/reference/formats/log.md` describes them byte by byte.
 *
 * Call `open`, then `restored` before the first `append`. `sync` makes all that was appended durable, with one write
 * for many callers. Call `trim` periodically, and `close` at the end.
 *
 * The store holds the lock of its directory while it is open. After a failed write or sync, nothing more becomes
 * durable.
 */
export class FileStore extends IndexedStore implements Store {
  readonly logId: Uint8Array;
  readonly #dir: string;
  readonly #disk: Disk;
  readonly #segmentBytes: number;
  readonly #identity: LogIdentity;
  readonly #format: RecordFormat;
  readonly #lock: HeldDirectory;
  readonly #onNotice: (notice: StoreNotice) => void;
  readonly #logIndex: LogIndex;
  readonly #reader: PayloadReader;
  readonly #decisions: DecisionFiles;
  /** Whether the next write begins a new segment, although the last one is neither full nor old. */
  #mustRotate = false;
  readonly #stats = { records: 0, syncs: 0, syncSecondsLast: 0, syncSecondsTotal: 0 };
  #segment: Segment;
  readonly #trimmer: Trimmer;
  #settled: (sender: NodeId) => number = () => Number.POSITIVE_INFINITY;
  #pinned = (): number => Number.POSITIVE_INFINITY;
  #keptAfter: (() => number) | undefined;
  /**
   * False until `open` has finished. No segment is dropped before that: payloads are still being read, and the node has
   * not yet said what its peers need.
   */
  #isOpen = false;
  readonly #nowMs: () => number;
  readonly #stopwatchMs: () => number;
  #chain: Uint8Array;
  #sealed: boolean;
  #group: CommitGroup;
  readonly #recent = new RecentGroups();
  /** The group being written, or else the last one written. After a failure, the group whose write failed. */
  #inFlight: CommitGroup | undefined;
  /** The commit in progress. `#next` is the commit that starts after it. */
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;
  #position: number;
  #deliveredCount: number;
  #failed: QuorumcastError | undefined;
  #memory: StoreMemory | undefined;
  #closing: Promise<void> | undefined;
  /** Whether the external removal of the directory has been detected and reported. */
  #isRemoved = false;
  /** The keys of own messages below this number have been passed to `keepKeys`. */
  #keptBelow = 0;
  #droppedKeys: DroppedKeys | undefined;
  #topicRuns: DroppedKeys | undefined;

  private constructor(parts: Parts, recovered: OpenedLog['recovered'], segment: Segment) {
    const { logIndex } = parts;
    super(logIndex);
    this.#dir = parts.dir;
    this.#disk = parts.disk;
    this.#segmentBytes = parts.segmentBytes;
    this.#identity = recovered.identity;
    this.#format = recordFormat(recovered.identity, parts.hasher);
    this.logId = recovered.identity.logId;
    this.#lock = parts.lock;
    this.#onNotice = parts.onNotice;
    this.#logIndex = logIndex;
    this.#nowMs = parts.nowMs;
    this.#stopwatchMs = parts.stopwatchMs;
    this.#reader = new PayloadReader(
      recovered.segments.map(({ path }) => path),
      this.#format,
      parts.disk,
    );
    this.#decisions = new DecisionFiles(parts.dir, parts.disk, logIndex.archive);
    this.#segment = segment;
    this.#chain = recovered.chain;
    this.#sealed = recovered.sealed;
    this.#position = recovered.nextSequence - 1;
    this.#deliveredCount = logIndex.deliveredCount;
    this.#group = new CommitGroup(this.#format, recovered.nextSequence);
    const { dir, disk, retention, segmentBytes, nowMs, onNotice } = parts;
    this.#trimmer = new Trimmer({
      dir,
      disk,
      logIndex,
      retention,
      segmentBytes,
      nowMs,
      onNotice,
      segments: recovered.segments,
      reader: this.#reader,
      lastBytes: () => this.#segment.allocated,
      deliveredCount: () => this.#deliveredCount,
      settled: () => this.#settled,
      pinned: () => this.#pinned(),
      keptAfter: () => this.#keptAfter?.(),
      writeAgain: (row) => this.#writeAgain(row),
      sync: () => this.#sync(),
      keepKeys: (watermark) =>
        this.#keepKeys(watermark, parts.keepKeys ?? this.#droppedKeys?.add.bind(this.#droppedKeys)),
      stopped: () => !this.#isOpen || this.#closing !== undefined || this.#failed !== undefined,
    });
  }

  /**
   * Opens or creates the log in a directory. All recovered records are durable when this resolves.
   * @throws QuorumcastError ERR_DATA_DIR (the directory is unusable or belongs to another member), ERR_DATA_DIR_LOCKED,
   * ERR_STORAGE_CORRUPT or ERR_STORAGE_FAILED.
   */
  static async open(options: FileStoreOptions): Promise<FileStore> {
    const segmentBytes = options.segmentBytes ?? SEGMENT_BYTES;
    assert(
      segmentBytes >= SHORTEST_SEGMENT_BYTES && segmentBytes <= 1_073_741_824,
      "the log's segmentBytes setting is out of range",
    );
    assert(options.cluster.length === DIGEST_BYTES, 'a cluster digest must have 32 bytes');
    const dir = resolve(options.dir);
    const disk = options.disk ?? LOG_DISK;
    await makeDirectory(dir, disk);
    const lock =
      options.isLocked === true ? lockedByCaller(options.lockStands) : await lockDirectory(dir, disk);
    let store: FileStore | undefined;
    try {
      const logIndex = new LogIndex(
        options.committee,
        options.self,
        newSalt(),
        Math.floor(segmentBytes / KEYS_SHARE),
        nativeSha256,
        options.keepsDecisions,
      );
      const { onNotice = () => undefined, retention = KEEP_ALL } = options;
      const { nowMs = CLOCK.wallMs, stopwatchMs = CLOCK.nowMs } = options;
      const { cluster, committee, self, hasher, identity, seed, isOver = false } = options;
      const { recovered, segment } = await openLog(
        { cluster, committee, self, dir, disk, segmentBytes, onNotice, identity, seed, isOver },
        logIndex,
      );
      const parts = {
        dir,
        disk,
        segmentBytes,
        onNotice,
        hasher,
        lock,
        logIndex,
        retention,
        nowMs,
        stopwatchMs,
        keepKeys: options.keepKeys,
      };
      store = new FileStore(parts, recovered, segment);
      if (options.keepsKeys === true) {
        const onError = (error: unknown): void => onNotice({ kind: 'not-removed', reason: reasonOf(error) });
        store.#droppedKeys = await DroppedKeys.open({ dir, disk, digest: cluster, onError });
        // Other disks would load the runs, which are no smaller than the rows.
        if (options.keepsDecisions === false && disk.openNow !== undefined) {
          store.#topicRuns = await DroppedKeys.open({
            dir,
            disk,
            digest: cluster,
            onError,
            list: TOPIC_INDEX,
          });
          logIndex.archive.index = topicIndexIn(store.#topicRuns);
        }
      }
      if (!isOver) await store.#openArchive(recovered.summary, options.countGapFiles);
      await store.#finishRecovery();
      store.#isOpen = true;
      return store;
    } catch (error) {
      await (store === undefined ? lock.release() : store.#releaseResources());
      throw unusable(dir, error);
    }
  }

  get position(): number {
    return this.#position;
  }

  get failed(): QuorumcastError | undefined {
    return this.#failed;
  }

  get deliveredCount(): number {
    return this.#deliveredCount;
  }

  get firstNumber(): number {
    return this.#logIndex.firstNumber;
  }

  get bytesOnDisk(): number {
    return this.#trimmer.bytes;
  }

  get countedBytes(): number {
    return this.#trimmer.countedBytes;
  }

  get stats(): StoreStats {
    return this.#stats;
  }

  /**
   * Whether this log's format stores running hashes (each stream's hash chain over its delivered digests). A log keeps
   * its format version, so that the release that created it can still read it.
   */
  get #storesHashes(): boolean {
    return this.#identity.version >= FORMAT_VERSIONS.runningHashes;
  }

  append(record: StoreRecord): void {
    if (this.#closing !== undefined) throw closedError();
    if (this.#failed !== undefined) return;
    this.#memory = undefined;
    if (!this.#logIndex.apply(record)) return;
    if (record.kind === 'hashed' && !this.#storesHashes) return;
    if (record.kind === 'keep') {
      const { payload, digest } = record;
      const place = this.#format.hasher?.placeOf(payload, digest);
      this.#group.add(record, this.#logIndex.payloads.row(digest), place);
    } else this.#group.add(record, -1);
    this.#stats.records += 1;
    if (record.kind === 'delivered' && record.count > 0) this.#holdForReaders(record.payload);
  }

  sync(): Promise<void> {
    if (this.#closing !== undefined) return Promise.reject(closedError());
    return this.#sync();
  }

  restored(): StoreMemory {
    assert(
      this.#memory !== undefined,
      'the state restored from the log is only available before the first append',
    );
    return this.#memory;
  }

  payload(digest: Digest): Loaded {
    const row = this.#logIndex.payloads.row(digest);
    return row < 0 ? undefined : (this.#inMemory(row) ?? this.#onDisk(row, digest));
  }

  protected load(row: number): Loaded {
    return this.#inMemory(row) ?? this.#onDisk(row, this.#logIndex.payloads.digest(row));
  }

  protected lengthOf(row: number): number {
    const { length } = this.#logIndex.payloads.location(row);
    return length > 0 && row >= this.#logIndex.firstRow
      ? length - payloadOffset(this.#format)
      : (this.#inMemory(row)?.length ?? 0);
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    await this.#trimmer.idle();
    try {
      await this.#sync();
      if (!this.#sealed) await this.#commit();
    } catch {
      // The failed sync was reported to its callers already.
    }
    await this.#releaseResources();
  }

  async *endedTopics(): AsyncGenerator<readonly Uint8Array[]> {
    if (!this.archive.isLoaded) yield* topicsInFiles(this.#dir, this.#disk);
    yield* this.archive.topicKeys();
  }

  async removeArchive(): Promise<void> {
    await this.close();
    await removeDecisionFiles(this.#dir, this.#disk);
    this.archive.clear();
  }

  async #releaseResources(): Promise<void> {
    try {
      await this.#droppedKeys?.close();
      await this.#topicRuns?.close();
      await this.#decisions.close();
      await this.#reader.close();
      await this.#segment.close();
    } finally {
      await this.#lock.release();
    }
  }

  /**
   * Loads the files that the last summary counts. If that is a full one of a release without an archive, earlier segments may
   * have decisions that it lacks. So the files and a new summary are written before any segment can be dropped.
   */
  async #openArchive(
    last: LogSummary | undefined,
    countGapFiles: FileStoreOptions['countGapFiles'],
  ): Promise<void> {
    await this.#decisions.load(last?.archive);
    if (
      last === undefined ||
      last.archive !== undefined ||
      last.agreements.settled.length < SETTLED_TOPICS_MAX
    )
      return;
    if (this.archive.hasGap) this.archive.gapFiles = (await countGapFiles?.(this.agreements().settled)) ?? 0;
    this.#mustRotate = true;
    // A segment without a record cannot be followed by another.
    this.append({ kind: 'clock', atMs: Math.floor(this.#nowMs()) });
    await this.#sync();
  }

  /**
   * Writes an empty group commit if the recovered records are not yet marked as durable. Then loads the state that
   * `restored` returns.
   */
  async #finishRecovery(): Promise<void> {
    if (!this.#sealed) await this.#commit();
    const payloads = new Map<number, Uint8Array>();
    const table = this.#logIndex.payloads;
    for (const digest of this.#logIndex.openPayloads()) {
      const payload = await this.#onDisk(table.row(digest), digest);
      if (payload !== undefined) payloads.set(table.row(digest), payload);
    }
    this.#memory = this.#logIndex.memory((digest) => {
      const payload = payloads.get(table.row(digest));
      assert(
        payload !== undefined,
        'the payload of every undelivered broadcast must have been read from the log',
      );
      return payload;
    });
  }

  /** Caches the payload that was just delivered, because readers are likely to ask for it soon. */
  #holdForReaders(given: Uint8Array | undefined): void {
    const { order } = this.#logIndex;
    const row = order.row(order.length - 1);
    const payload = given ?? this.#inMemory(row);
    if (payload !== undefined) this.#group.deliver(row, payload);
  }

  #inMemory(row: number): Uint8Array | undefined {
    return this.#group.payload(row) ?? this.#inFlight?.payload(row) ?? this.#recent.payload(row);
  }

  /** Reads a payload from disk. Resolves to undefined if its segment was dropped. */
  #onDisk(row: number, digest: Digest): Promise<Uint8Array | undefined> {
    return this.#reader.read(this.#logIndex.payloads.location(row), digest);
  }

  #sync(): Promise<void> {
    if (this.#failed !== undefined) return Promise.reject(this.#failed);
    if (this.#group.count === 0) return this.#next ?? this.#running ?? Promise.resolve();
    this.#next ??= this.#afterRunning();
    return this.#next;
  }

  async #afterRunning(): Promise<void> {
    // `#commit` reports a failure of the previous commit. Even with no commit running, this await lets other syncs of
    // the same tick join the group.
    await this.#running?.catch(() => undefined);
    this.#next = undefined;
    this.#running = this.#commit(true);
    try {
      await this.#running;
    } finally {
      this.#running = undefined;
    }
  }

  /**
   * Writes and syncs the records appended since the last commit (a group commit), even if there are none. With
   * `mayRotate`, then starts the next segment if the present one is full or too old.
   */
  async #commit(mayRotate = false): Promise<void> {
    if (this.#failed !== undefined) throw this.#failed;
    const group = this.#group;
    const spare = this.#inFlight && this.#recent.add(this.#inFlight);
    this.#inFlight = group;
    this.#group = new CommitGroup(this.#format, group.nextSequence, spare);
    const deliveredCount = this.#logIndex.deliveredCount;
    // Take the log's summary for the next segment before the write starts, so that it covers this group and no later
    // appends.
    const isFull = this.#segment.end + group.bytes > this.#trimmer.lastBytesMax;
    const isWanted = isFull || this.#trimmer.lastIsOld || this.#mustRotate;
    const isDue = mayRotate && isWanted && this.#hasRecordsBefore(group.nextSequence);
    const summary = isDue && { ...this.#logIndex.summary(), atMs: this.#nowMs() };
    const archived = isDue && this.archive.state();
    const pages = mayRotate ? this.archive.pageCount : 0;
    const watermark = this.#logIndex.watermark;
    const startedAt = this.#stopwatchMs();
    try {
      await this.#write(group);
      if (pages > this.#decisions.count) await this.#decisions.save(pages);
      const archive = archived && { archive: { ...archived, checksum: this.#decisions.checksum } };
      if (summary) await this.#rotate(group.nextSequence, { ...summary, ...archive }, watermark);
    } catch (error) {
      throw this.#fail(error);
    }
    this.#sealed = group.count === 0;
    this.#position = group.nextSequence - 1;
    this.#deliveredCount = deliveredCount;
    this.#stats.syncs += 1;
    this.#stats.syncSecondsLast = (this.#stopwatchMs() - startedAt) / 1_000;
    this.#stats.syncSecondsTotal += this.#stats.syncSecondsLast;
  }

  /**
   * Whether the last segment has a record before `sequence`. Segments are named after their first record, so rotating
   * an empty segment would overwrite it.
   */
  #hasRecordsBefore(sequence: number): boolean {
    return !this.#segment.path.endsWith(segmentName(sequence));
  }

  #write(group: CommitGroup): Promise<void> {
    this.#chain = group.seal(this.#chain);
    assert(
      this.#segment.end + group.bytes <= 0xffff_ffff,
      'a write must not extend a log segment beyond 4 GiB',
    );
    for (const { row, offset, length } of group.kept) {
      this.#logIndex.payloads.place(row, this.#reader.segments - 1, this.#segment.end + offset, length);
    }
    return this.#segment.write(group.parts, group.bytes, this.#trimmer.lastBytesMax);
  }

  /**
   * Starts the next segment. It begins with a summary, so that the log stays readable once the earlier segments are
   * dropped.
   */
  async #rotate(firstSequence: number, summary: LogSummary, watermark: Watermark): Promise<void> {
    const full = this.#segment;
    const withSkips = this.#identity.version >= FORMAT_VERSIONS.proven || hasSkips(summary);
    const layout = { summarised: true, withSkips, withLateVotes: hasLateVotes(summary.agreements) };
    const withArchive = summary.archive !== undefined;
    const header = { ...this.#identity, firstSequence, chain: this.#chain, ...layout, withArchive };
    const front = encodeSummary(summary, withSkips, this.#storesHashes);
    const agreementBytes = agreementBytesIn(summary);
    const bytesMax = this.#segmentBytes + agreementBytes;
    this.#segment = await Segment.create(this.#dir, this.#disk, header, bytesMax, front);
    this.#mustRotate = false;
    const { path } = this.#segment;
    this.#reader.add(path);
    this.#trimmer.rotated(full.allocated, { path, agreementBytes, atMs: summary.atMs, watermark });
    await full.close();
  }

  droppedKey(key: string): EarlierUse | undefined {
    if (this.#closing !== undefined) throw closedError();
    return this.#droppedKeys?.find(key);
  }

  holdBack(settled: (sender: NodeId) => number): void {
    this.#settled = settled;
  }

  pin(needed: () => number): void {
    this.#pinned = needed;
  }

  keepAfter(position: () => number): void {
    this.#keptAfter = position;
  }

  async trim(): Promise<void> {
    // Rotate an old last segment here: the last segment is never dropped, and an idle log has no write that would
    // rotate it.
    if (
      this.#closing === undefined &&
      this.#trimmer.lastIsOld &&
      this.#hasRecordsBefore(this.#position + 1)
    ) {
      this.#next ??= this.#afterRunning();
      // The node learns of a failure through `failed`.
      await this.#next.catch(() => undefined);
    }
    this.#trimmer.start();
    await this.#trimmer.idle();
    if (this.#isRemoved || this.#closing !== undefined || (await this.#lock.stands?.()) !== false) return;
    // Check again: closing the store also removes the lock, which must not be reported.
    if (this.#closing !== undefined) return;
    this.#isRemoved = true;
    this.#onNotice({ kind: 'directory-removed', dir: this.#dir });
  }

  async #keepKeys({ order }: Watermark, keep: KeepKeys | undefined): Promise<void> {
    if (keep === undefined) return;
    const below = this.#logIndex.ownSeqAt(order);
    const keys: [string, KeyedMessage][] = [];
    for (const used of this.#logIndex.keys)
      if (used[1].seq >= this.#keptBelow && used[1].seq < below) keys.push(used);
    if (keys.length > 0) await keep(keys);
    this.#keptBelow = below;
  }

  async #writeAgain(row: number): Promise<void> {
    const { payloads } = this.#logIndex;
    const digest = payloads.digest(row);
    const payload = this.#inMemory(row) ?? (await this.#onDisk(row, digest));
    assert(payload !== undefined, 'the log has dropped a payload that is still needed');
    if (payloads.row(digest) !== row || this.#failed !== undefined || this.#closing !== undefined) return;
    this.#group.add({ kind: 'keep', digest, payload }, this.#logIndex.rewritten(digest));
    this.#stats.records += 1;
  }

  #fail(cause: unknown): QuorumcastError {
    const reason = isError(cause) ? cause.message : String(cause);
    this.#failed ??= new QuorumcastError(
      'ERR_STORAGE_FAILED',
      `cannot write to ${this.#segment.path}: ${reason}`,
      {
        hint:
          openFilesHint(cause) ??
          'Free space or repair the disk, then restart the member with the same data directory: all that it reported as ' +
            'durable is there, and it continues in a new file.',
        definite: false,
        cause,
      },
    );
    return this.#failed;
  }
}
