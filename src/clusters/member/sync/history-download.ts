import { join } from 'node:path';
import * as v from 'valibot';
import { bytesEqual, toHex } from '../../../base/bytes.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { codeOf } from '../../../base/realm.ts';
import type { Disk } from '../../../host/storage/disk.ts';
import { FileStore } from '../../../host/storage/file-store.ts';
import { filesIn } from '../../../host/storage/files.ts';
import { type OrderOwner, openOrderLog } from '../../../host/storage/order-file.ts';
import { pause } from '../../../node/clock.ts';
import type { OrderedInstance } from '../../../node/engine/ordering/order-log.ts';
import type { Store } from '../../../node/log/store.ts';
import { follows } from '../../../proof/definition.ts';
import type { Handover } from '../../../proof/handover.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { Logger } from '../../host/options/api.ts';
import { checksumField, checksummedJson, matchesChecksum } from '../../host/storage/json-checksum.ts';
import { EpochDirectory } from '../epochs/epoch-directory.ts';
import type { Host } from '../epochs/internals.ts';
import { type ClosedEpoch, historyFolder, ownerOf } from '../epochs/past-epochs.ts';
import { refusedError } from '../epochs/refusals.ts';
import { firstLogStart, startsAfter } from '../epochs/start-point.ts';
import {
  type DownloadContext,
  downloadManifest,
  downloadPayloads,
  type WantedEpoch,
} from './epoch-download.ts';
import { EpochHolders } from './epoch-holders.ts';
import type { HistoryClient } from './history-client.ts';
import { definitionIn } from './history-messages.ts';
import { entriesOfFile } from './manifest.ts';

const REPORT_MS = 10_000;
/** How often a warning is logged while too few members hold the log of a past epoch. */
const WARN_MS = 60_000;
/** The pause before the peers are asked again for messages of the record that they lack. */
const LACKING_MS = 1_000;
const DEFINITION_BYTES_MAX = 16_777_216;
/**
 * The number of instances that are added to the order in one batch. Each position is looked up by a search within its
 * batch.
 */
const PLACED_AT_ONCE = 64;

/** A past epoch that had `changes: 'quorum'`, and so ended at an agreed point (a cut) of the total order. */
export interface EndedEpoch {
  readonly cluster: ClusterDefinition;
  readonly handover: Handover;
}

/**
 * Fetches past epochs that had `changes: 'quorum'` from the peers' record. Each call
 * waits until peers answer, and throws if this member is closing.
 */
export interface RecordedEpochs {
  /** Returns the epoch before one whose definition has `newKeys`. */
  endedBefore(next: ClusterDefinition): Promise<EndedEpoch>;
  /** Whether a peer sends the message in this leaf of the record. */
  isKept(epoch: EndedEpoch, leaf: number): Promise<boolean>;
  /** Appends the messages from this leaf to the end of the epoch to its log. Returns false if the peers lack one. */
  download(epoch: EndedEpoch, store: Store, leaf: number, onLeaf: (leaf: number) => void): Promise<boolean>;
}

/** A past epoch whose messages are to be downloaded by their entries in the record. */
interface WantedRecord extends EndedEpoch {
  /** By sender: the number of its first message. */
  readonly starts: readonly number[];
  readonly messages: number;
}

/** The facts about a downloaded epoch that are needed to give its messages their indexes in the total order. */
interface Placing {
  readonly cluster: ClusterDefinition;
  readonly messages: number;
  /** Whether the preceding epoch is missing from the download. */
  readonly isAfterGap: boolean;
  /** Whether the log has the messages in their total order. */
  readonly isInOrder: boolean;
  /** The number of messages that were ordered before this epoch, if it is known. */
  readonly orderedBefore: number | undefined;
  /** The instances of the log, in its order. */
  instances(): AsyncIterable<{ readonly count: number }> | Iterable<{ readonly count: number }>;
}

/** Options for the download of the epochs before the one that a member joins. */
export interface HistoryDownloadOptions {
  /** The epoch that this member joins. */
  readonly cluster: ClusterDefinition;
  /** This member's data directory. */
  readonly dir: string;
  /** Identifies this member as the owner of the file that stores the total order. */
  readonly owner: OrderOwner;
  readonly client: HistoryClient;
  readonly recorded: RecordedEpochs;
  /** Throws if no peer will connect in this member's epoch any more, so that `client` is of no use. */
  readonly checkLinks?: () => void;
  readonly logger: Logger | undefined;
  readonly host: Host;
  /** Whether to continue without epochs that are lost. */
  readonly lossy?: boolean;
  /** Throws if this member is closing. */
  readonly check: () => void;
}

/**
 * Downloads the logs of all epochs before the one that this member joins.
 *
 * `run` first follows the definitions backwards, and gets a summary of each epoch on which f+1 members agree. Then,
 * oldest epoch first, it downloads the manifest, checks it against the summary, and checks
 * each payload against the manifest. A download resumes after a restart. An epoch that was skipped as lost stays
 * missing, because later delivery numbers depend on that. Epochs that ended at a cut come from the record instead.
 */
export class HistoryDownload {
  readonly #options: HistoryDownloadOptions;
  readonly #folder: string;
  readonly #context: DownloadContext;
  #waitsFor: { readonly holders: EpochHolders; readonly epoch: string } | undefined;
  #progress = '';
  #wanted: WantedEpoch | undefined;
  #reportedMs = 0;
  /** What the download from the record is doing, or waits for. */
  #recordReasons: readonly string[] | undefined;
  /** The past epochs that were skipped because too few members still hold them, as text for the log. */
  readonly #missing: string[] = [];

  constructor(options: HistoryDownloadOptions) {
    this.#options = options;
    this.#folder = historyFolder(options.dir);
    const { client, checkLinks, host } = options;
    const check = (): void => {
      options.check();
      checkLinks?.();
    };
    this.#context = { clock: host.clock, disk: host.disk, client, check };
  }

  /** The progress, or what is missing, in sentences. */
  reasons(): readonly string[] {
    if (this.#waitsFor !== undefined) {
      const { holders, epoch } = this.#waitsFor;
      return [...holders.reasons(epoch), this.#hint(holders)];
    }
    if (this.#recordReasons !== undefined) return this.#recordReasons;
    if (this.#wanted === undefined) return ['history: reading what was already downloaded'];
    const { holders, cluster } = this.#wanted;
    const line = `history: ${this.#progress}`;
    const isAlone = !holders.list().some((id) => this.#options.client.answers(id));
    return isAlone ? [line, ...holders.reasons(`epoch ${cluster.epoch}`), this.#hint(holders)] : [line];
  }

  /** The hint if too few members hold an epoch. */
  #hint({ isLost }: Pick<EpochHolders, 'isLost'>): string {
    const first = isLost
      ? 'too few members still have it: restore an old log at one of them, or set `history` to `available` to do without it'
      : 'start members that hold it';
    return `${first}; to join without the history, stop this member, remove ${this.#folder} and start it without \`history\``;
  }

  /**
   * Returns the downloaded epochs, oldest first, ready to be read.
   * @throws QuorumcastError ERR_STORAGE_FAILED, ERR_HISTORY_REFUSED, and errors of `check`
   */
  async run(): Promise<ClosedEpoch[]> {
    const { host, logger } = this.#options;
    const { disk, clock } = host;
    const directory = await EpochDirectory.open(this.#folder, host);
    await directory.renew();
    const { recorded, isWhole } = await this.#recordedChain(directory);
    const wanted = isWhole ? await this.#chain(directory, recorded[0]?.cluster ?? this.#options.cluster) : [];
    const placings: Placing[] = [];
    const past: ClosedEpoch[] = [];
    const manifests: string[] = [];
    const open = async (cluster: ClusterDefinition, starts: readonly number[]): Promise<Store> => {
      const record = await directory.add(cluster);
      const store = await FileStore.open({
        dir: record.dir,
        cluster: cluster.digest,
        committee: cluster.committee,
        identity: record.identity,
        seed: logStartBehind(past.at(-1), cluster, starts, ownerOf(cluster), clock.wallMs()),
        self: ownerOf(cluster),
        disk,
        nowMs: clock.wallMs,
      });
      past.push({ store, cluster });
      return store;
    };
    try {
      for (const epoch of wanted) {
        const { cluster, summary, isAfterGap, order, holders } = epoch;
        const store = await open(cluster, startsBehind(past.at(-1), epoch));
        const manifest = join(this.#folder, `manifest-${cluster.epoch}`);
        manifests.push(manifest);
        this.#note(epoch, 0, undefined);
        await downloadManifest(manifest, epoch, this.#context);
        await downloadPayloads(manifest, store, epoch, this.#context, (bytes, from) =>
          this.#note(epoch, bytes, from),
        );
        // Close the store to release its files. It can still be read afterwards.
        await store.close();
        placings.push({
          cluster,
          messages: summary.messages,
          isAfterGap,
          isInOrder: order !== undefined,
          orderedBefore: holders.before?.ordered,
          instances: () => entriesOfFile(manifest, cluster, disk),
        });
      }
      for (const epoch of recorded) {
        const { cluster, starts, messages, handover } = epoch;
        const earlier = past.at(-1)?.cluster;
        const store = await open(cluster, starts);
        await this.#downloadRecorded(epoch, store);
        const instances = instancesIn(store, cluster);
        await store.close();
        placings.push({
          cluster,
          messages,
          isAfterGap: earlier === undefined || !follows(earlier, cluster),
          isInOrder: true,
          orderedBefore: handover.ordered - messages,
          instances: () => instances,
        });
      }
      await placeAll(placings, this.#options);
      for (const manifest of manifests) await disk.remove(manifest);
    } catch (error) {
      for (const { store } of past) await store.close();
      throw error;
    }
    const missing = this.#missing.length === 0 ? {} : { missing: this.#missing };
    logger?.info('history.complete', {
      epochs: past.length,
      deliveries: past.at(-1)?.store.deliveredCount ?? 0,
      ...missing,
    });
    return past;
  }

  /**
   * Returns the latest consecutive epochs that had `changes: 'quorum'`, oldest first. `isWhole` is false if one of them
   * is lost. The earlier ones are then skipped too, because retention drops the oldest epochs first.
   */
  async #recordedChain(
    directory: EpochDirectory,
  ): Promise<{ readonly recorded: readonly WantedRecord[]; readonly isWhole: boolean }> {
    const { cluster: joined, recorded: source, lossy = false, logger } = this.#options;
    const begun = await epochsBegun(directory);
    const endedBefore = async (next: ClusterDefinition): Promise<EndedEpoch | undefined> => {
      this.#recordReasons = [
        `history: needs one member to send the handover that leads to epoch ${next.epoch}`,
      ];
      return next.newKeys === undefined ? undefined : source.endedBefore(next);
    };
    const recorded: WantedRecord[] = [];
    let ended = await endedBefore(joined);
    while (ended !== undefined) {
      const { cluster, handover } = ended;
      const earlier = await endedBefore(cluster);
      const mayLack = !begun.some((epoch) => epoch <= cluster.epoch);
      // An earlier start has skipped this epoch as lost.
      if (mayLack && begun.length > 0) break;
      const starts = await this.#startsOf(cluster, earlier, lossy && mayLack);
      if (starts === undefined) break;
      const messages = cluster.members.reduce(
        (sum, { id, name }) => sum + (handover.streams?.get(name) ?? 0) + 1 - (starts[id] ?? 1),
        0,
      );
      if (lossy && mayLack && messages > 0 && !(await source.isKept(ended, handover.size - messages))) break;
      recorded.unshift({ cluster, handover, starts, messages });
      ended = earlier;
    }
    this.#recordReasons = undefined;
    if (ended !== undefined) {
      const { epoch } = ended.cluster;
      const missing = epoch > 1 ? `epochs 1 to ${epoch}` : 'epoch 1';
      this.#missing.push(missing);
      logger?.warn('history.partial', { missing, reasons: [notSent(epoch)] });
    }
    return { recorded, isWhole: ended === undefined };
  }

  /**
   * Returns, for each sender, the number of its first message in the epoch `cluster`. Returns undefined if `mayLack` is
   * set and the peers no longer have those numbers.
   */
  async #startsOf(
    cluster: ClusterDefinition,
    earlier: EndedEpoch | undefined,
    mayLack: boolean,
  ): Promise<readonly number[] | undefined> {
    const streams = earlier?.handover.streams ?? cluster.recovered?.streams;
    if (streams !== undefined || cluster.previous === undefined) return startsAfter(streams, cluster);
    // The handover of an epoch that needed every member does not say where the streams ended.
    const holders = new EpochHolders(this.#options.cluster, this.#context, cluster.digest);
    await this.#until(
      holders,
      `epoch ${cluster.epoch}`,
      () => holders.before !== undefined || (mayLack && holders.isLost),
    );
    return holders.before?.messages.map((messages) => messages + 1);
  }

  /** Completes the log of an epoch that ended at a cut, and waits while the peers lack its messages. */
  async #downloadRecorded(epoch: WantedRecord, store: Store): Promise<void> {
    const { cluster: joined, recorded, check, logger, host } = this.#options;
    const { cluster, handover, starts, messages } = epoch;
    const first = handover.size - messages;
    const note = (leaf: number): void => {
      const percent = messages === 0 ? 100 : Math.floor((100 * (leaf - first)) / messages);
      const reason = `epoch ${cluster.epoch} of ${joined.epoch - 1}, ${percent} %`;
      this.#recordReasons = [`history: ${reason}`];
      if (leaf > first && host.clock.nowMs() - this.#reportedMs < REPORT_MS) return;
      this.#reportedMs = host.clock.nowMs();
      logger?.info('history.download', { reason });
    };
    const next = (): number =>
      cluster.committee.ids.reduce(
        (leaf: number, id) => leaf + store.messageCount(id) + 1 - (starts[id] ?? 1),
        first,
      );
    note(next());
    // A failed download does not say whether peers lack the epoch or refuse to share it. Their answers to a request for
    // the epoch's summary do.
    const holders = new EpochHolders(joined, { ...this.#context, check }, cluster.digest);
    for (let warnedMs = Number.NEGATIVE_INFINITY; !(await recorded.download(epoch, store, next(), note)); ) {
      await holders.until(() => holders.allAnswered);
      if (holders.refusers.length > 0) throw refusedError(joined, holders.refusers, this.#folder);
      const [reasons, hint] = [[notSent(cluster.epoch)], this.#hint({ isLost: true })];
      this.#recordReasons = [...reasons, hint];
      if (host.clock.nowMs() - warnedMs >= WARN_MS) {
        logger?.warn('history.missing', { reasons, hint });
        warnedMs = host.clock.nowMs();
      }
      await pause(host.clock, LACKING_MS);
    }
  }

  /**
   * Returns the epochs before `last`, oldest first. Each definition contains the digest of the one before. The list ends
   * at a recovery, since no logs survive one.
   */
  async #chain(directory: EpochDirectory, last: ClusterDefinition): Promise<readonly WantedEpoch[]> {
    const { cluster, lossy = false } = this.#options;
    const begun = await epochsBegun(directory);
    const chain: WantedEpoch[] = [];
    for (let next: ClusterDefinition = last; next.previous !== undefined && next.recovered === undefined; ) {
      const { previous, epoch: after } = next;
      const holders = new EpochHolders(cluster, this.#context, previous);
      const name = `epoch ${after - 1}`;
      const isHere = begun.includes(after - 1);
      // An earlier start has skipped this epoch as lost.
      const isGivenUp = !isHere && begun.some((epoch) => epoch >= after);
      const mayLack = lossy && !isHere;
      if (!isGivenUp)
        await this.#until(holders, name, () => holders.summary !== undefined || (mayLack && holders.isLost));
      const { summary } = holders;
      const known = directory.records.find((record) => bytesEqual(record.cluster.digest, previous));
      const before = known?.cluster ?? (isGivenUp ? undefined : await this.#definition(holders, previous));
      if (summary === undefined || before === undefined) {
        this.#lacks(before === undefined && after > 2 ? `epochs 1 to ${after - 1}` : name, holders, name);
        if (before === undefined) break;
        await directory.add(before);
      } else {
        // Some members may have the messages but not their total order.
        if (before.ordered)
          await this.#until(holders, name, () => holders.order !== undefined || holders.allAnswered);
        const order = before.ordered ? holders.order : undefined;
        chain.unshift({ cluster: before, holders, summary, order, isAfterGap: false });
      }
      next = before;
    }
    return this.#withGaps(chain);
  }

  /** Marks the epochs after a missing one: f+1 members must report where those begin. */
  async #withGaps(chain: readonly WantedEpoch[]): Promise<readonly WantedEpoch[]> {
    const usable: WantedEpoch[] = [];
    for (const wanted of chain) {
      const { cluster, holders } = wanted;
      const earlier = usable.at(-1)?.cluster;
      const isAfterGap = earlier === undefined ? cluster.previous !== undefined : !follows(earlier, cluster);
      const name = `epoch ${cluster.epoch}`;
      if (isAfterGap)
        await this.#until(holders, name, () => holders.before !== undefined || holders.allAnswered);
      // Skip an epoch after a gap if its starting message numbers are unknown: members of an earlier release do not
      // report them.
      if (isAfterGap && holders.before === undefined) this.#lacks(name, holders, name);
      else usable.push({ ...wanted, isAfterGap });
    }
    return usable;
  }

  #lacks(missing: string, holders: EpochHolders, epoch: string): void {
    this.#missing.unshift(missing);
    this.#options.logger?.warn('history.partial', { missing, reasons: holders.reasons(epoch) });
  }

  async #until(holders: EpochHolders, epoch: string, isKnown: () => boolean): Promise<void> {
    const { cluster, logger, host } = this.#options;
    this.#waitsFor = { holders, epoch };
    let isLost = false;
    let warnedMs = host.clock.nowMs();
    await holders.until(() => {
      if (isKnown()) return true;
      if (holders.refusers.length > 0) throw refusedError(cluster, holders.refusers, this.#folder);
      // Warns immediately if waiting cannot help.
      if (host.clock.nowMs() - warnedMs >= WARN_MS || (holders.isLost && !isLost)) {
        logger?.warn('history.missing', { reasons: holders.reasons(epoch), hint: this.#hint(holders) });
        warnedMs = host.clock.nowMs();
      }
      isLost = holders.isLost;
      return false;
    });
    this.#waitsFor = undefined;
  }

  /**
   * Fetches the definition with this digest from a peer. Returns undefined if the epoch is lost and no member knows its
   * definition.
   */
  async #definition(holders: EpochHolders, digest: Uint8Array): Promise<ClusterDefinition | undefined> {
    const { client } = this.#options;
    const isUnknown = (): boolean => holders.isLost && holders.allAnswered && holders.knowing.length === 0;
    for (;;) {
      await holders.until(() => isUnknown() || client.choose(holders.knowing).length > 0);
      if (isUnknown()) return undefined;
      const peer = client.chooseOne(holders.knowing);
      if (peer === undefined) continue;
      const answered = await client.ask(
        peer,
        holders.epoch,
        { ask: 'definition' },
        { bytesMax: DEFINITION_BYTES_MAX },
      );
      if (answered === 'silent') continue;
      const definition = answered === 'refused' ? undefined : definitionIn(answered, digest);
      if (definition !== undefined) return definition;
      client.blame(peer, 'a wrong definition');
    }
  }

  #note(wanted: WantedEpoch, bytes: number, from: NodeId | undefined): void {
    const { cluster, logger } = this.#options;
    const { epoch } = wanted.cluster;
    const all = wanted.summary.bytes;
    const percent = all === 0 ? 100 : Math.floor((100 * bytes) / all);
    const source = from === undefined ? '' : `, from ${cluster.member(from).name}`;
    this.#progress = `epoch ${epoch} of ${cluster.epoch - 1}, ${percent} %${source}`;
    const isNext = wanted !== this.#wanted;
    this.#wanted = wanted;
    const now = this.#context.clock.nowMs();
    if (!isNext && now - this.#reportedMs < REPORT_MS) return;
    this.#reportedMs = now;
    // The progress goes into `reason`, because the logger tells lines of the same event apart by that field.
    logger?.info('history.download', { reason: this.#progress, bytes: all });
  }
}

/** The epochs whose logs are begun in this directory. */
async function epochsBegun(directory: EpochDirectory): Promise<readonly number[]> {
  const begun: number[] = [];
  for (const record of directory.records)
    if (await directory.hasBegun(record)) begun.push(record.cluster.epoch);
  return begun;
}

/** By sender: the number of its first message in a downloaded epoch. Numbers continue for each sender, matched by name. */
function startsBehind(
  past: ClosedEpoch | undefined,
  { cluster, holders, isAfterGap }: WantedEpoch,
): readonly number[] {
  const before = isAfterGap ? holders.before?.messages : undefined;
  return cluster.members.map(({ id, name }) => (before?.[id] ?? messagesOf(past, name)) + 1);
}

/** The instances of a log that was downloaded from the record, in its order. */
function instancesIn(store: Store, { committee }: ClusterDefinition): readonly OrderedInstance[] {
  const instances: OrderedInstance[] = [];
  for (const sender of committee.ids)
    for (
      let at = 1, entry = store.entry(sender, at);
      entry !== undefined;
      at += 1, entry = store.entry(sender, at)
    )
      instances.push({ number: store.find(sender, entry.firstSeq)?.number ?? 0, count: entry.count });
  return instances.sort((a, b) => a.number - b.number);
}

function notSent(epoch: number): string {
  return `history: no member sends all messages of epoch ${epoch}`;
}

/**
 * Returns the initial state of a log that follows `past`, if there is one. Messages between the two logs are reported
 * to readers as gaps.
 */
export function logStartBehind(
  past: ClosedEpoch | undefined,
  cluster: ClusterDefinition,
  starts: readonly number[],
  self: NodeId,
  atMs: number,
): ReturnType<typeof firstLogStart> {
  const deliveredCount = past?.store.deliveredCount ?? 0;
  const gaps = cluster.members.flatMap(({ id: sender, name }) => {
    const [fromSeq, toSeq] = [
      (messagesOf(past, name) || (cluster.lastSeqs.get(name) ?? 0)) + 1,
      (starts[sender] ?? 1) - 1,
    ];
    return past === undefined || toSeq < fromSeq
      ? []
      : { sender, fromSeq, toSeq, before: deliveredCount + 1 };
  });
  return { ...firstLogStart(starts, self, atMs), deliveredCount, gaps };
}

function messagesOf(past: ClosedEpoch | undefined, name: string): number {
  const member = past?.cluster.memberNamed(name);
  return past === undefined || member === undefined ? 0 : past.store.messageCount(member.id);
}

/**
 * Assigns indexes in the total order to downloaded messages, if it is known. Only for epochs after the last missing one, since
 * readers expect indexes without gaps.
 */
async function placeAll(
  epochs: readonly Placing[],
  { cluster: joined, dir, owner, host: { disk } }: HistoryDownloadOptions,
): Promise<void> {
  const last = epochs.at(-1)?.cluster;
  const from = Math.max(
    0,
    epochs.findLastIndex(({ isAfterGap }) => isAfterGap),
  );
  const ordered = epochs.slice(from).filter(({ cluster }) => cluster.ordered);
  if (last === undefined || !follows(last, joined)) return;
  if (ordered.length === 0 || ordered.some(({ isInOrder }) => !isInOrder)) return;
  const placedBefore = epochs[from]?.isAfterGap === true ? epochs[from].orderedBefore : 0;
  if (placedBefore === undefined) return;
  const log = await openOrderLog(dir, owner, { disk });
  try {
    if (log.state !== undefined) return;
    log.begin(placedBefore);
    let number = 1 + epochs.slice(0, from).reduce((sum, { messages }) => sum + messages, 0);
    for (const [i, { cluster, instances }] of epochs.entries()) {
      if (i < from) continue;
      let placed: OrderedInstance[] = [];
      for await (const { count } of instances()) {
        if (count > 0) placed.push({ number, count });
        number += count;
        if (!cluster.ordered || placed.length < PLACED_AT_ONCE) continue;
        log.place(placed, number);
        placed = [];
      }
      if (cluster.ordered) log.place(placed, number);
    }
    const checkpoint = { round: 0, cut: last.committee.ids.map(() => 0), resting: [], marks: [] };
    await log.save({ epoch: last.epoch, over: true, ordered: log.length, checkpoint });
  } finally {
    await log.close();
  }
}

const STARTS = 'starts.json';
const startsJson = v.pipe(
  v.string(),
  v.parseJson(),
  v.strictObject({
    version: v.optional(v.literal(1)),
    checksum: checksumField,
    cluster: v.string(),
    starts: v.array(v.pipe(v.number(), v.safeInteger(), v.minValue(1))),
  }),
  v.check((file) => matchesChecksum(file)),
);

/** Whether this data directory contains a complete or partial download of past epochs. */
export async function hasHistory(dir: string, disk: Disk): Promise<boolean> {
  const found = await disk.list(historyFolder(dir)).catch((error: unknown) => {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw error;
  });
  return found !== undefined;
}

/**
 * Stores each sender's starting point in the epoch that this member joins, since the peers may have dropped that
 * information by the end of the download.
 */
export function saveStarts(
  dir: string,
  cluster: ClusterDefinition,
  starts: readonly number[],
  disk: Disk,
): Promise<void> {
  const text = checksummedJson({ version: 1, cluster: toHex(cluster.digest), starts });
  return filesIn(historyFolder(dir), disk).write(STARTS, text);
}

/**
 * Reads what `saveStarts` stored for this epoch. Returns undefined if the file is missing or damaged, so that the peers
 * are asked again.
 */
export async function readStarts(
  dir: string,
  cluster: ClusterDefinition,
  disk: Disk,
): Promise<readonly number[] | undefined> {
  const text = await filesIn(historyFolder(dir), disk).read(STARTS);
  const read = v.safeParse(startsJson, text);
  return read.success && read.output.cluster === toHex(cluster.digest) ? read.output.starts : undefined;
}
