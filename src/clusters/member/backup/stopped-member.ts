// Reads the data directory of a stopped member as the source of a backup. This needs no key and no network.

import { fromByteString } from '../../../base/bytes.ts';
import { deliveredMessages } from '../../../base/codec/batch.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { nativeSha256, nativeTextHash } from '../../../host/platform/sha256.ts';
import { nativeCrypto } from '../../../host/signatures/signature.ts';
import { FileStore } from '../../../host/storage/file-store.ts';
import { filesIn } from '../../../host/storage/files.ts';
import { lastOrderedIndex, readOrderLog } from '../../../host/storage/order-file.ts';
import { OrderedStore } from '../../../node/engine/ordering/ordered-store.ts';
import { entriesOf } from '../../../node/record/batch-entries.ts';
import { type Folder, MemoryFolder } from '../../../node/record/folder.ts';
import { MerkleLog } from '../../../node/record/merkle-log.ts';
import { decodeNote } from '../../../node/record/record-note.ts';
import { formatCheckpoint, signedCheckpoint } from '../../../proof/checkpoint.ts';
import { parseHandover } from '../../../proof/handover.ts';
import {
  BUNDLED_BYTES_MAX,
  type BundledPayload,
  CHECKPOINT_PATH,
  CONTENTS_PATH,
  encodePayloads,
  epochPath,
  formatContents,
  parseLongPayloadPath,
  parsePayloadsPath,
} from '../../../proof/layout.ts';
import type { FetchPath } from '../../../proof/reader.ts';
import { parseTilePath, TILE_WIDTH } from '../../../proof/tile.ts';
import { makePiece } from '../../../proof/trie/piece.ts';
import type { StateStore } from '../../../proof/trie/store.ts';
import { readState, storedMachines } from '../../host/lmdb/check.ts';
import {
  type ClusterDefinition,
  serializeClusterDefinition,
} from '../../host/membership/definition/definition.ts';
import { DiskFolder } from '../../host/storage/disk-folder.ts';
import { blockBefore } from '../../machine/outcomes/outcome-block.ts';
import { type LastSeal, readLastSeal } from '../../machine/seals/last-seal.ts';
import { lastCommit } from '../../machine/seals/snapshot.ts';
import { EpochDirectory } from '../epochs/epoch-directory.ts';
import { HOST, type Host } from '../epochs/internals.ts';
import { MultiEpochStore } from '../epochs/multi-epoch-store.ts';
import { PastLogStore } from '../epochs/past-log-store.ts';
import { startPointOf } from '../epochs/start-point.ts';
import { isLack } from '../sync/record-download.ts';
import { chainIn, linksIn } from '../sync/record-sync.ts';
import { MachineUse } from './machine-use.ts';
import type { BackupSource, MachineSource } from './source.ts';
import { FILE_TOPICS } from './topics.ts';

const PAGE_MESSAGES = 4_096;
const PAGE_BYTES = 4_194_304;

type Closer = () => Promise<void>;

/** The data directory of a stopped member. */
export interface StoppedMember extends BackupSource {
  /** Reads the log for the machines that f+1 members have used, and that no vote has dropped. */
  usedMachines(): Promise<readonly string[]>;
}

/**
 * Opens the data directory, and keeps it locked until the returned source is closed.
 * @throws QuorumcastError ERR_DATA_DIR, ERR_DATA_DIR_LOCKED, ERR_STORAGE_CORRUPT
 */
export async function openStoppedMember(dir: string, host: Host = HOST): Promise<StoppedMember> {
  const closers: Closer[] = [];
  const close = async (): Promise<void> => {
    for (const closer of closers.splice(0).reverse()) await closer();
  };
  try {
    const directory = await EpochDirectory.open(dir, host);
    const { cluster, order, all } = await openOrder(directory, closers);
    const first = await firstKept(order);
    const record = await openRecordFiles(directory, cluster, order, first);
    const machines = (await storedMachines(dir, host.disk)).map((name) =>
      machineIn(directory, name, { cluster, first }, closers),
    );
    const usedMachines = (): Promise<readonly string[]> => machinesUsedIn(directory, cluster, order, first);
    return {
      record,
      machines,
      usedMachines,
      topicsAfter: (after) => all.topicsAfter(after, FILE_TOPICS),
      isStopped: true,
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

/**
 * The last index that a member has saved, and the last one that a quorum has signed in its record. It takes no lock, and
 * changes nothing. @throws QuorumcastError
 */
export async function reachOfLog(
  dir: string,
): Promise<{ readonly index: number; readonly signedIndex: number }> {
  const { note, size } = await openLog({ dir, host: HOST }, 'record');
  const { before = 0, certified } = note === undefined ? {} : decodeNote(note);
  const index = Math.max(before + size, await lastOrderedIndex(dir, HOST.disk));
  return { index, signedIndex: certified === undefined ? 0 : before + certified.size };
}

async function openOrder(
  directory: EpochDirectory,
  closers: Closer[],
): Promise<{
  readonly cluster: ClusterDefinition;
  readonly order: OrderedStore;
  readonly all: MultiEpochStore;
}> {
  const { dir, host, records } = directory;
  const { disk } = host;
  const last = records.at(-1);
  const place = last && (await startPointOf(directory, last.cluster, dir));
  const present = records.find(({ cluster }) => cluster === place?.now.cluster);
  if (place === undefined || present === undefined || !(await directory.hasBegun(present)))
    throw unusable(dir, 'is not the data directory of a member that has run');
  const { cluster } = present;
  const member = cluster.memberNamed(present.member ?? '');
  if (cluster.record === undefined || member === undefined)
    throw unusable(dir, 'belongs to a cluster without a record');
  const { digest, committee } = cluster;
  const store = await FileStore.open({
    dir: present.dir,
    cluster: digest,
    committee,
    self: member.id,
    disk,
    isOver: true,
    nowMs: host.clock.wallMs,
  });
  closers.push(() => store.close());
  const pastLogs = new PastLogStore(directory, member.name, undefined);
  closers.push(() => pastLogs.close());
  await pastLogs.load(present);
  const owner = { cluster, member: member.name, logId: store.logId };
  const inEpoch = (epoch: number) => directory.inEpoch(epoch).map((record) => record.cluster);
  const log = await readOrderLog(dir, owner, { inEpoch, disk });
  const all = new MultiEpochStore(pastLogs, { store, cluster }, () => undefined);
  return { cluster, all, order: new OrderedStore(log, all, () => true) };
}

async function openRecordFiles(
  directory: EpochDirectory,
  cluster: ClusterDefinition,
  order: OrderedStore,
  first: number,
): Promise<FetchPath> {
  const log = await openLog(directory, 'record');
  const { origin = '', before, certified, diverged } = log.note === undefined ? {} : decodeNote(log.note);
  if (diverged !== undefined) throw unusable(directory.dir, 'belongs to a member whose record has diverged');
  if (certified === undefined || before === undefined)
    throw unusable(directory.dir, 'has no checkpoint: a member saves the first one within ten seconds');
  // The record is saved less often than the states, so it may lag behind them. Rebuild its
  // missing entries from the ordered messages in the member's log.
  while (before + log.size + 1 >= first && before + log.size < order.deliveredCount) {
    const next = before + log.size + 1;
    const page = await order.deliveries(next, PAGE_MESSAGES, PAGE_BYTES);
    const entries = page.flatMap((batch) => entriesOf(nativeTextHash, batch.senderName ?? '', batch));
    if (page.length === 0) break;
    for (const entry of entries.slice(next - (page[0]?.firstNumber ?? next))) log.append(entry);
  }
  const { size, root, cosignatures } = certified;
  const checkpoint = signedCheckpoint(nativeCrypto, { origin, size, root }, cosignatures);
  const texts = epochFiles(directory, cluster);
  texts.set(CHECKPOINT_PATH, formatCheckpoint(checkpoint));
  const payloads = (leaf: number, count: number): AsyncIterable<[number, Uint8Array, string]> =>
    payloadsIn(order, Math.max(first, before + leaf + 1), before + leaf + count);
  return async (path) => {
    const [text, tile, bundle, leaf] = [
      texts.get(path),
      parseTilePath(path),
      parsePayloadsPath(path),
      parseLongPayloadPath(path),
    ];
    if (tile !== undefined) return log.tile(tile).catch(ifLacking);
    if (leaf !== undefined) for await (const [, payload] of payloads(leaf, 1)) return payload;
    if (bundle === undefined) return text === undefined ? undefined : encodeUtf8(text);
    const start = bundle.index * TILE_WIDTH;
    const bundled = new Array<BundledPayload>(bundle.width).fill('absent');
    for await (const [index, payload] of payloads(start, bundle.width))
      bundled[index - before - 1 - start] = payload.length > BUNDLED_BYTES_MAX ? 'long' : payload;
    return encodePayloads(bundled);
  };
}

function linksUpTo(directory: EpochDirectory, cluster: ClusterDefinition): ReturnType<typeof linksIn> {
  const chain = chainIn(directory, directory.host, undefined);
  chain.beginEpoch(cluster);
  return linksIn(chain, cluster.epoch);
}

async function machinesUsedIn(
  directory: EpochDirectory,
  cluster: ClusterDefinition,
  order: OrderedStore,
  first: number,
): Promise<readonly string[]> {
  const links = linksUpTo(directory, cluster);
  // A definition that lists all machines overrides what came before it.
  const listing = links.findLastIndex(({ definition }) => definition.allMachines === true);
  const before = links[listing - 1];
  const start = before?.handover === undefined ? 1 : parseHandover(before.handover).ordered + 1;
  const use = new MachineUse();
  for await (const [, payload, sender] of payloadsIn(order, Math.max(first, start), order.deliveredCount))
    use.add(sender, payload);
  // The last messages of a dropped machine can be ordered in the next epoch.
  return use.confirmed(cluster.committee).filter((name) => !before?.definition.machines?.includes(name));
}

function epochFiles(directory: EpochDirectory, cluster: ClusterDefinition): Map<string, string> {
  const links = linksUpTo(directory, cluster);
  const before = links.at(-2);
  if (
    before?.definition.record !== undefined &&
    before.handover === undefined &&
    cluster.recovered === undefined
  )
    throw new QuorumcastError(
      'ERR_DATA_DIR',
      `${directory.dir} belongs to a member that stopped before it had the handover to epoch ${cluster.epoch} (the signed summary of the previous epoch)`,
      { hint: 'let that member run for a few seconds with its peers, or back up another member' },
    );
  const texts = new Map([[CONTENTS_PATH, formatContents(links[0]?.definition.epoch ?? cluster.epoch)]]);
  for (const { definition, handover } of links) {
    texts.set(epochPath(definition.epoch, 'cluster.json'), serializeClusterDefinition(definition));
    if (handover !== undefined) texts.set(epochPath(definition.epoch, 'handover.json'), handover);
  }
  return texts;
}

/** Returns the index from which retention has kept all messages. The order's file may still list earlier ones. */
async function firstKept(order: OrderedStore): Promise<number> {
  const isKept = async (index: number): Promise<boolean> =>
    (await order.deliveryAt(index).catch(ifLacking)) !== undefined;
  let [low, high] = [order.firstNumber, order.deliveredCount + 1];
  if (await isKept(low)) return low;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (await isKept(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Yields indexes with their payloads and senders, as far as the log has them. */
async function* payloadsIn(
  order: OrderedStore,
  first: number,
  last: number,
): AsyncGenerator<[number, Uint8Array, string]> {
  for (let next = first; next <= Math.min(last, order.deliveredCount); ) {
    const page = (await order.deliveries(next, last - next + 1, PAGE_BYTES).catch(ifLacking)) ?? [];
    if (page.length === 0) next += 1;
    for (const { payload: batch, firstNumber, senderName = '' } of page)
      for (const payload of deliveredMessages(batch).slice(next - firstNumber, last - firstNumber + 1))
        yield [next++, payload, senderName];
  }
}

function machineIn(
  directory: EpochDirectory,
  name: string,
  { cluster, first }: { readonly cluster: ClusterDefinition; readonly first: number },
  closers: Closer[],
): MachineSource {
  let store: StateStore | undefined;
  let log: MerkleLog | undefined;
  let seal: LastSeal | undefined;
  let applied = 0;
  return {
    name,
    async snapshot() {
      const opened = await readState(directory.dir, name, directory.host.disk);
      closers.push(() => opened.close());
      store = opened;
      const last = lastCommit(opened, name, cluster);
      applied = last.index;
      const noted = await readLastSeal(
        filesIn(directory.dir, directory.host.disk),
        nativeSha256,
        name,
        opened,
      );
      if (noted !== undefined && noted.snapshot.index + 1 >= first) seal = noted;
      const snapshot = seal?.snapshot ?? last;
      const outcomes = await openLog(directory, `${name}.outcomes`);
      // A state may have been copied here from another member, without its log.
      const edge = await outcomes.edgeAt(snapshot.log.size).catch(ifLacking);
      if (edge !== undefined && Buffer.from(edge.toBytes()).toString('base64') === snapshot.log.edge)
        log = outcomes;
      return snapshot;
    },
    appliedIndex: () => applied,
    piece: async (_, path) =>
      seal?.pieces.get(path) ?? (store && fromByteString(makePiece(store.trie, path).bytes)),
    outcomes: async (until) => log && blockBefore(log, until).catch(ifLacking),
  };
}

/** Opens a Merkle log without changing its files: its repairs and appends go to copies in memory. */
async function openLog(
  { dir, host }: Pick<EpochDirectory, 'dir' | 'host'>,
  name: string,
): Promise<MerkleLog> {
  const stored = new DiskFolder(dir, name, host.disk);
  const copies = new MemoryFolder(stored.path);
  const changed = new Set<string>();
  const folder: Folder = {
    path: stored.path,
    list: async () => [...(await stored.list()).filter((file) => !changed.has(file)), ...copies.list()],
    read: (file, position, length) => (changed.has(file) ? copies : stored).read(file, position, length),
    async write(file, pieces) {
      for (let position = 0; !changed.has(file); position += PAGE_BYTES) {
        const bytes = await stored.read(file, position, PAGE_BYTES);
        copies.write(file, [{ position, bytes }]);
        if (bytes.length < PAGE_BYTES) changed.add(file);
      }
      copies.write(file, pieces);
    },
    remove(file) {
      changed.add(file);
      copies.remove(file);
    },
  };
  return MerkleLog.open({ folder, sha256: nativeSha256, textHash: nativeTextHash });
}

function ifLacking(error: unknown): undefined {
  if (isLack(error)) return undefined;
  throw error;
}

function unusable(dir: string, why: string): QuorumcastError {
  return new QuorumcastError('ERR_DATA_DIR', `${dir} ${why}`, {
    hint: 'name the data directory of a stopped member of a cluster with a record, or back up a running member',
  });
}
