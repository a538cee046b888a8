import { join } from 'node:path';
import { assert } from '../../../base/assert.ts';
import { copyBytes, toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { Signal } from '../../../base/signal.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { filesIn, readNowIfThere } from '../../../host/storage/files.ts';
import type { RecoveryMark } from '../../../node/calls/cursors.ts';
import type { EpochLink, RecordedMessage } from '../../../node/calls/epochs.ts';
import { noRecord } from '../../../node/calls/record.ts';
import type { Recorder, RecordStart } from '../../../node/record/recorder.ts';
import { decodeEntry } from '../../../proof/entry.ts';
import { formatHandover } from '../../../proof/handover.ts';
import { PAYLOAD_BYTES_MAX } from '../../../proof/layout.ts';
import { TreeEdge } from '../../../proof/tree.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { Identity } from '../../host/membership/identity/identity.ts';
import type { Logger } from '../../host/options/api.ts';
import { Alarm } from '../epochs/alarm.ts';
import { CHAIN_FOLDER } from '../epochs/chain-files.ts';
import type { EpochDirectory } from '../epochs/epoch-directory.ts';
import type { ClusterNode, Host } from '../epochs/internals.ts';
import { ChainDownload, isComplete } from './chain-download.ts';
import { ChainStore } from './chain-store.ts';
import { ANSWER_BYTES_MAX, PAYLOADS_MAX } from './history-messages.ts';
import { HistoryPeers } from './history-peers.ts';
import type { HistoryServer } from './history-server.ts';
import { isLack, type Lack, RecordDownload } from './record-download.ts';
import type { Archive } from './record-pieces.ts';
import { keptPayloads } from './record-server.ts';

/**
 * The delay before the next step. It batches additions into one save, and spaces out repeated requests for data that no
 * peer had.
 */
const PAUSE_MS = 100;
/** The delay before a task that has failed, for example on a disk error, is retried. */
const RETRY_MS = 5_000;
/**
 * If the handover still lacks a quorum of signatures after this time, the status says so.
 */
const INCOMPLETE_MS = 10_000;

/** Options of `RecordSync`. */
export interface RecordSyncOptions {
  readonly node: ClusterNode;
  readonly chain: ChainStore;
  readonly server: HistoryServer;
  readonly archive: Archive | undefined;
  readonly logger: Logger | undefined;
}

/** Creates the `ChainStore` of this data directory. */
export function chainIn(
  directory: EpochDirectory | undefined,
  { disk, clock }: Host,
  logger: Logger | undefined,
): ChainStore {
  const dir = join(directory?.dir ?? '', CHAIN_FOLDER);
  return new ChainStore({
    files: directory && {
      ...filesIn(dir, disk),
      readNow: (name) => readNowIfThere(join(dir, name), disk)?.toString('utf8'),
    },
    recorded: (epoch) => directory?.inEpoch(epoch).map(({ cluster }) => cluster) ?? [],
    nowMs: clock.nowMs,
    onDamage: (name) =>
      logger?.warn('epoch.damaged-file', {
        file: join(dir, name),
        hint: 'peers replace it; check the disk',
      }),
  });
}

/** The definitions up to this epoch, the oldest first, each with the complete handover that ends its epoch. */
export function linksIn(chain: ChainStore, last: number): readonly EpochLink<ClusterDefinition>[] {
  chain.loadAll();
  const definitions = chain.definitions.filter(({ epoch }) => epoch <= last).toReversed();
  return definitions.map((definition, at) => {
    const next = definitions[at + 1];
    const handover = next && chain.handoverTo(next.digest);
    return {
      definition,
      handover: next && isComplete(handover, next) ? formatHandover(handover) : undefined,
    };
  });
}

/**
 * Keeps a member's order and record continuous across epochs and gaps. It signs the handover, which states where the
 * order and the record stood when an epoch ended. It also fetches from peers the handovers, tree edges and entries that
 * this member lacks.
 *
 * Call `beginEpoch` before each epoch begins or is joined. A joining member then repeats `prepareToJoin` until nothing
 * is missing. A switching member calls `signEnd` between retiring the old epoch and beginning the next. Shutdown is
 * `stop`, then `close`. All of this does nothing in a cluster without an order.
 *
 * Fetching runs in the background, and never blocks a running node. `#step` starts the tasks that are due. It runs when a
 * peer connects, the chain grows, a task ends or `scheduleStep` is called, and not at all while nothing is lacking.
 */
export class RecordSync {
  readonly #options: RecordSyncOptions;
  readonly #peers: HistoryPeers;
  readonly #chainDownload: ChainDownload;
  readonly #download: RecordDownload;
  readonly #alarm: Alarm;
  #present:
    | { readonly cluster: ClusterDefinition; readonly identity: Identity; readonly sinceMs: number }
    | undefined;
  /** The right edge of the record's Merkle tree at the start of the epoch that this member joins. */
  #joinedAt: TreeEdge | undefined;
  /** For each task that is running or has failed: the earliest time at which it may start again. */
  readonly #busyUntilMs = new Map<string, number>();
  #isChainLacking = true;
  /** The last epoch for which `#signEndAgain` has run. */
  #checkedEpoch = 0;
  #isStopped = false;

  constructor(options: RecordSyncOptions) {
    const { node, chain, server, archive, logger } = options;
    const { clock } = node.ports;
    this.#options = options;
    this.#alarm = new Alarm(clock, () => this.#step());
    const peers = new HistoryPeers({
      channels: node.channels,
      clock,
      server,
      logger,
      onLinked: (peer) => {
        this.#chainDownload.renew(peer);
        this.#download.renew(peer);
        // Ask immediately: the next epoch may begin soon, and this peer may not be a member of it.
        this.#alarm.soon();
      },
    });
    this.#peers = peers;
    chain.onLoaded = () => this.#onProgress();
    this.#chainDownload = new ChainDownload({
      store: chain,
      peers,
      clock,
      onProgress: () => this.#onProgress(),
    });
    this.#download = new RecordDownload({
      peers,
      members: () => node.peers(),
      archive,
      clock,
      logger,
      epoch: () => toHex(this.#epoch.cluster.digest),
    });
  }

  get #epoch(): {
    readonly cluster: ClusterDefinition;
    readonly identity: Identity;
    readonly sinceMs: number;
  } {
    assert(this.#present !== undefined, 'beginEpoch must be called before any other method');
    return this.#present;
  }

  /** Makes this the present epoch. Call it before the member begins or joins that epoch. */
  beginEpoch(cluster: ClusterDefinition, identity: Identity): void {
    const { chain, node } = this.#options;
    if (!cluster.ordered) return;
    if (!this.#isStopped) this.#peers.open();
    chain.beginEpoch(cluster);
    this.#present = { cluster, identity, sinceMs: node.ports.clock.nowMs() };
    const { recovered, digest } = cluster;
    if (recovered !== undefined) {
      const { size, root, ordered, edge } = recovered;
      chain.sign(cluster, { size, root, ordered, next: digest }, identity);
      this.#joinedAt = new TreeEdge(nativeSha256, size, edge);
    }
    this.#chainDownload.renew();
    this.#onProgress();
  }

  /**
   * Schedules a check for missing data. Call it when the node has begun an epoch, and when its record
   * lacks something.
   */
  scheduleStep(): void {
    this.#alarm.within(PAUSE_MS);
  }

  /**
   * The size and root of the record at the start of the present epoch, from the handover;
   * undefined while this member lacks that handover.
   */
  get start(): RecordStart['handover'] {
    const handover = this.#present && this.#options.chain.handoverTo(this.#present.cluster.digest);
    return (
      handover && { ...handover, edge: this.#joinedAt?.size === handover.size ? this.#joinedAt : undefined }
    );
  }

  /** The peers that have answered that they do not know where the present epoch begins. */
  get unaware(): ReadonlySet<string> {
    return this.#chainDownload.unaware;
  }

  /**
   * For a member that joins: makes the handover durable, and fetches the right edge of the
   * record's Merkle tree at that point. Returns which of the two is still missing, if any.
   * @throws QuorumcastError ERR_STORAGE_FAILED
   */
  async prepareToJoin(): Promise<'handover' | 'edge' | undefined> {
    const { start } = this;
    if (start === undefined) return 'handover';
    await this.#options.chain.save();
    this.#joinedAt = start.size === 0 ? new TreeEdge(nativeSha256) : await this.#download.edge(start);
    return this.#joinedAt === undefined ? 'edge' : undefined;
  }

  /**
   * Signs and saves the end of the epoch that has just been retired. This must happen before the next epoch begins,
   * after which the order no longer shows that end. A member that has skipped ahead does not know the end, and later
   * signs the one that f+1 others have signed.
   * @throws QuorumcastError ERR_STORAGE_FAILED
   */
  async signEnd(next: ClusterDefinition, identity: Identity): Promise<void> {
    const { chain, node } = this.#options;
    const order = node.readers.order?.store.log;
    if (!next.ordered || order?.begun === false) return;
    // A cluster that is only now turning ordering on has ordered nothing so far.
    const empty = { ...new TreeEdge(nativeSha256).head(), ordered: order?.length ?? 0 };
    const end = node.record === undefined ? empty : await node.record.endOf(next.epoch - 1);
    if (end === undefined) return;
    chain.sign(next, { ...end, next: next.digest }, identity);
    await chain.save();
  }

  /** The definitions that lead to the present one. */
  get links(): readonly EpochLink<ClusterDefinition>[] {
    // Stop at the node's epoch: while a new epoch is beginning, the chain store already has its definition.
    return linksIn(this.#options.chain, this.#options.node.cluster.epoch);
  }

  get recoveries(): readonly RecoveryMark[] {
    return this.#options.chain.recoveries;
  }

  /**
   * Whether the cluster may have had a disaster recovery that this member does not know of, because earlier definitions
   * are still missing.
   */
  get mayLackRecovery(): boolean {
    const { definitions, isCut, recoveries } = this.#options.chain;
    const oldest = definitions.at(-1);
    return recoveries.length === 0 && !isCut && oldest?.record !== undefined && oldest.previous !== undefined;
  }

  /**
   * Reports the missing signatures of the handover to the present epoch, once they have been missing for
   * `INCOMPLETE_MS`.
   */
  get reasons(): readonly string[] {
    if (this.#present === undefined || !this.#isChainLacking) return [];
    const { chain, node } = this.#options;
    const { cluster, sinceMs } = this.#present;
    if (cluster.record === undefined || cluster.previous === undefined || !node.hasBegun) return [];
    const handover = chain.handoverTo(cluster.digest);
    const missing = cluster.members.filter(({ name }) => handover?.signatures.has(name) !== true);
    if (isComplete(handover, cluster) || node.ports.clock.nowMs() - sinceMs < INCOMPLETE_MS) return [];
    if (cluster.newKeys !== undefined)
      return [`the handover of epoch ${cluster.epoch - 1} is missing here, and no peer has sent it`];
    const names = missing.map(({ name }) => name).join(', ');
    return [
      `the handover of epoch ${cluster.epoch - 1} needs ${cluster.committee.quorums.approve} signatures: those of ${names} are missing`,
    ];
  }

  /** Returns messages of the record from this index on, at least one. @throws QuorumcastError */
  async recorded(index: number, limit: number, signal?: Signal): Promise<readonly RecordedMessage[]> {
    const { node } = this.#options;
    const { record } = node;
    if (record === undefined) throw noRecord();
    const { log, firstIndex = Number.POSITIVE_INFINITY } = record;
    const from = index - firstIndex;
    if (from < 0 || from >= log.size) throw notRecorded(index, record);
    const entries = await log.entries(
      from,
      Math.min(limit, PAYLOADS_MAX, log.size - from, untilGap(record, from)),
    );
    const kept = await keptPayloads(node, index, entries.length).catch((error: unknown) => {
      if (isLack(error)) return [];
      throw error;
    });
    const isOver = (): boolean => this.#isStopped || signal?.aborted === true;
    const payloads =
      kept.length > 0
        ? kept.map(copyBytes)
        : await this.#download.messages(from, entries, this.#answerBytesMax(index), isOver);
    if (!Array.isArray(payloads))
      throw this.#isStopped ? closedWhileFetching(index) : notHeld(index, payloads);
    return payloads.map((payload, at) => {
      const entry = decodeEntry(entries[at] as Uint8Array);
      assert(entry.ok, 'every entry of the record (transparency log) must decode as a message entry');
      return { index: index + at, senderName: entry.value.from, seq: entry.value.seq, payload };
    });
  }

  /**
   * The size limit for an answer with messages from this index on. A long message is sent alone, and is bounded by the
   * payload limit of its own epoch.
   */
  #answerBytesMax(index: number): number {
    const { chain } = this.#options;
    const epoch = chain.definitions.find(
      ({ digest, previous }) =>
        previous === undefined || (chain.handoverTo(digest)?.ordered ?? index) < index,
    );
    const later = chain.definitions.filter((one) => one.epoch >= (epoch?.epoch ?? 0));
    const longest =
      epoch === undefined ? [PAYLOAD_BYTES_MAX] : later.map(({ limits }) => limits.payloadBytes);
    return 4 * PAYLOADS_MAX + 1 + Math.max(ANSWER_BYTES_MAX, ...longest);
  }

  /** Stops all requests to peers. */
  stop(): void {
    this.#isStopped = true;
    this.#alarm.stop();
    this.#peers.close();
  }

  /** Saves the fetched definitions and handovers. A failure is ignored, because they can be fetched again. */
  close(): Promise<void> {
    return this.#options.chain.save().catch(() => undefined);
  }

  /**
   * Adds this member's signature to a handover that it has learned from peers, so that the members of the new epoch can
   * reach a quorum by themselves.
   */
  #onProgress(): void {
    const { chain } = this.#options;
    const { cluster, identity } = this.#epoch;
    const handover = chain.handoverTo(cluster.digest);
    if (cluster.newKeys === undefined && handover?.signatures.has(identity.name) === false)
      chain.sign(cluster, handover, identity);
    this.#isChainLacking = this.#chainDownload.isLacking;
    this.scheduleStep();
  }

  #step(): void {
    const { chain, node } = this.#options;
    if (this.#present === undefined) return;
    const { record } = node;
    if (this.#isChainLacking) {
      this.#chainDownload.poll().catch((cause: unknown) => this.#failed('chain', cause));
      this.scheduleStep();
    }
    if (record !== undefined && this.#checkedEpoch < node.cluster.epoch)
      this.#work('end', () => this.#signEndAgain(record));
    if (!chain.isSaved) this.#work('handover', () => chain.save());
    if (!this.#isChainLacking && chain.hasOld) this.#work('old epochs', () => chain.unloadOld());
    if (chain.idleInMs !== undefined) this.#alarm.within(chain.idleInMs);
    if (record?.wantedEdge !== undefined) this.#work('edge', () => this.#fetchEdge(record));
    if (record !== undefined && record.log.missing.length > 0)
      this.#work('entries', () => this.#download.fill(record.log));
  }

  /** Starts a task, unless one of this kind is running or is waiting for its retry. */
  #work(kind: string, work: () => Promise<void>): void {
    const { clock } = this.#options.node.ports;
    const leftMs = (this.#busyUntilMs.get(kind) ?? 0) - clock.nowMs();
    if (leftMs === Number.POSITIVE_INFINITY) return;
    if (leftMs > 0) {
      this.#alarm.within(leftMs);
      return;
    }
    this.#busyUntilMs.set(kind, Number.POSITIVE_INFINITY);
    void work()
      .then(
        () => this.#busyUntilMs.delete(kind),
        (cause: unknown) => {
          this.#busyUntilMs.set(kind, clock.nowMs() + RETRY_MS);
          this.#failed(kind, cause);
        },
      )
      .then(() => this.scheduleStep());
  }

  #failed(reason: string, cause: unknown): void {
    if (!this.#isStopped) this.#options.logger?.warn('record.trouble', { reason, cause });
  }

  /**
   * Signs the end of the previous epoch again, from this member's own record, if the handover file was lost. The peers
   * alone may have too few signatures.
   */
  async #signEndAgain(record: Recorder): Promise<void> {
    const { cluster, identity } = this.#epoch;
    const isLost =
      cluster.previous !== undefined && cluster.newKeys === undefined && this.start === undefined;
    const end = isLost ? await record.endOf(cluster.epoch - 1) : undefined;
    this.#checkedEpoch = cluster.epoch;
    if (end === undefined) return;
    this.#options.chain.sign(cluster, { ...end, next: cluster.digest }, identity);
    this.#onProgress();
  }

  /**
   * Fetches the right edge of the record's Merkle tree, which is enough to append further entries. The edge is verified
   * against the root in the handover, or a later root that f+1 members have cosigned. A quorum of signatures cannot be
   * required, since a quorum may need this member's own.
   */
  async #fetchEdge(record: Recorder): Promise<void> {
    const { start } = this;
    const before =
      record.firstIndex === undefined ? start && start.ordered - start.size : record.firstIndex - 1;
    const wanted = record.wantedEdge;
    if (before === undefined || wanted === undefined) return;
    record.hurry();
    for (const head of [start, record.cosigning.vouched()]) {
      if (head === undefined || before + head.size < wanted.ordered) continue;
      const edge = await this.#download.edge(head);
      if (edge === undefined || this.#isStopped) continue;
      record.beginAt(edge, before);
      return;
    }
  }
}

/**
 * The number of entries from this leaf up to the next gap. Inside a gap it is 1, so that reading fails with the log's
 * own error.
 */
function untilGap({ log }: Recorder, leaf: number): number {
  return Math.max(1, (log.missing.find(({ until }) => until > leaf)?.from ?? log.size) - leaf);
}

function notRecorded(index: number, { firstIndex, log }: Recorder): QuorumcastError {
  const has =
    firstIndex === undefined || log.size === 0 ? 'none' : `${firstIndex} to ${firstIndex + log.size - 1}`;
  return new QuorumcastError('ERR_NOT_FOUND', `index ${index} is not in the record here, which has ${has}`, {
    retryable: firstIndex === undefined || index >= firstIndex,
  });
}

function closedWhileFetching(index: number): QuorumcastError {
  return new QuorumcastError(
    'ERR_CLOSED',
    `this member closed while it fetched the message with index ${index}`,
    {
      hint: 'ask again after its restart, or ask another member',
      retryable: true,
    },
  );
}

const LACKS = new WeakMap<object, Lack>();

/** Returns what `recorded` has learned from the holders, if it has failed because none gave the payload. */
export function lackIn(error: unknown): Lack | undefined {
  return LACKS.get(error as object);
}

function notHeld(index: number, lack: Lack): QuorumcastError {
  const error = new QuorumcastError(
    'ERR_RETENTION',
    `neither this member nor a connected peer can provide the message with index ${index}`,
    {
      hint: 'start a member that keeps it and whose `historyFor` allows it, or name an exported folder as `archive`',
      retryable: true,
    },
  );
  LACKS.set(error, lack);
  return error;
}
