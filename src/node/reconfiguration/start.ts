import { setTimeout as pause } from 'node:timers/promises';
import type { NodeOptions, QuorumcastNode } from '../client/api.ts';
import { checkOptions } from '../client/options.ts';
import {
  type ClusterDefinition,
  follows,
  requireSignatures,
  supersedes,
} from '../membership/cluster/index.ts';
import { QuorumcastError } from '../platform/errors.ts';
import { clusterOf, dataDirOf, loggerOf, type NodeInternals, refuseAborted } from '../runtime/node.ts';
import type { ChangingNode } from './api.ts';
import type { BootstrapSession } from './bootstrap-session.ts';
import { EpochDirectory, type EpochRecord } from './epoch-directory.ts';
import { EpochKeys } from './epoch-keys.ts';
import { EpochManager, PastEvidence } from './epoch-manager.ts';
import { EpochNode, isSameDefinition } from './epoch-node.ts';
import { HistoryDownload, hasHistory, logStartBehind, readStarts, saveStarts } from './history/index.ts';
import { JOIN_HINT, JoiningNode } from './joining-node.ts';
import type { ClosedEpoch } from './multi-epoch-store.ts';
import { openPast, pastLogs } from './past-epochs.ts';
import { alreadyJoined, givenUpError } from './refusals.ts';

/** Interval of requests while a member joins. */
const ASK_MS = 500;
/** Requests without enough answers before a warning: one minute. */
const ASKS_TO_WARN = 120;

/**
 * Starts a member of a cluster: opens its log, listens, and connects to the others. It is listening when the promise
 * resolves, and `whenReady` resolves once a quorum is connected. A member that joins in a later epoch first learns from f+1
 * members where its streams begin.
 * @throws QuorumcastError for any mistake in the definition, the key, the folder or the port.
 */
export function createNode(options: NodeOptions): Promise<QuorumcastNode & ChangingNode> {
  return startEpochNode(options);
}

/** Hooks for programs that run a node, called while it starts. */
export interface StartHooks {
  /** The node must wait for others before its epoch begins. Until then it can report its status and be closed. */
  readonly onJoining?: (node: EpochNode) => Promise<void>;
  /** This epoch is about to begin here: the first one, or a later one. */
  readonly onEpoch?: (cluster: ClusterDefinition) => void;
}

/**
 * Like `createNode`, with hooks for tests and simulations.
 * @throws QuorumcastError ERR_CLOSED if it was closed while it joined
 */
export async function startEpochNode(
  options: NodeOptions,
  internals: NodeInternals = {},
  hooks: StartHooks = {},
): Promise<EpochNode> {
  const { onEpoch } = hooks;
  const pastEvidence = new PastEvidence();
  checkOptions(options);
  refuseAborted(options.signal);
  const given = await clusterOf(options.cluster);
  const keys = await EpochKeys.load(options);
  requireSignatures(given);
  if (options.dataDir === false) {
    const manager = new EpochManager(
      { options, internals, keys, directory: undefined, past: [], pastEvidence, onEpoch },
      given,
    );
    await manager.begin(given, false);
    manager.ready();
    return new EpochNode(manager);
  }
  const root = dataDirOf(options);
  const directory = await EpochDirectory.open(root);
  await directory.correctSignatures(given);
  const place = await startPointOf(directory, given, root);
  const { name } = keys.present;
  if (!place.joins && follows(place.now.cluster, given) && given.givenUp.includes(name))
    throw givenUpError(given, name, root);
  await directory.renew();
  const past: ClosedEpoch[] = [];
  let manager: EpochManager | undefined;
  try {
    for (const log of await pastLogs(root, place, name)) past.push(await openPast(log));
    for (const { cluster, dir } of place.past) pastEvidence.read(cluster, dir, name, loggerOf(options));
    manager = new EpochManager(
      { options, internals, keys, directory, past, pastEvidence, onEpoch },
      place.now.cluster,
    );
    const node = new EpochNode(manager);
    if (place.joins)
      await join({ manager, node, directory, past, cluster: given, keys, options, internals, hooks });
    else await manager.begin(place.now.cluster, place.now.dir, undefined, place.next.at(-1)?.cluster);
    if (!place.joins && directory.records.length === 0) await directory.add(given);
    for (const record of place.next) manager.startTransition(record, record === place.next.at(-1));
    if (!isSameDefinition(given, place.now.cluster) && follows(place.now.cluster, given)) {
      await manager.accept(given, true);
    } else if (!isSameDefinition(given, place.now.cluster)) {
      loggerOf(options)?.warn('epoch.older-file', {
        file: given.epoch,
        epoch: place.now.cluster.epoch,
        hint: 'this member has already switched: pass the definition of the current epoch, which is in its data directory',
      });
    }
    manager.ready();
    return node;
  } catch (error) {
    await manager?.close();
    for (const { store } of past) await store.close();
    throw error;
  }
}

interface StartPoint {
  readonly past: readonly EpochRecord[];
  readonly now: Pick<EpochRecord, 'cluster' | 'dir'>;
  /** Each gives up more members than the one before. The last one counts. */
  readonly next: readonly EpochRecord[];
  /** Whether it must join: it has no log, and the epoch is not the first. */
  readonly joins: boolean;
}

/** Determines the epoch of a member from its data directory and the given definition. @throws QuorumcastError ERR_DATA_DIR */
export async function startPointOf(
  directory: EpochDirectory,
  given: ClusterDefinition,
  root: string,
): Promise<StartPoint> {
  const { records } = directory;
  const begun = await Promise.all(records.map((record) => directory.hasBegun(record)));
  const at = begun.lastIndexOf(true);
  const now = records[at];
  if (now === undefined) {
    const fresh = { cluster: given, dir: root };
    const [first] = records;
    if (first !== undefined && !isSameDefinition(first.cluster, given))
      throw foreign(root, first.cluster, given);
    const empty = !(await directory.hasBegun({ ...fresh, identity: NO_LOG, since: '' }));
    return { past: [], now: fresh, next: [], joins: given.previous !== undefined && empty };
  }
  const known = records.some(({ cluster }) => isSameDefinition(cluster, given));
  const next = directory.after(now);
  const last = next.at(-1)?.cluster;
  const taken = last !== undefined && !supersedes(given, last);
  if (!known && (taken || !follows(now.cluster, given))) throw foreign(root, now.cluster, given);
  return { past: records.slice(0, at).filter((_, i) => begun[i]), now, next, joins: false };
}

const NO_LOG = { logId: new Uint8Array(16), sentinel: 1 };

function foreign(dir: string, found: ClusterDefinition, given: ClusterDefinition): QuorumcastError {
  return new QuorumcastError(
    'ERR_DATA_DIR',
    `${dir} belongs to epoch ${found.epoch} (${found.shortDigest}), and the definition given is of epoch ` +
      `${given.epoch} (${given.shortDigest}), which does not follow it`,
    {
      hint: 'use the definition in force, the one that follows it, or an empty data directory for another cluster',
    },
  );
}

interface Joining {
  readonly manager: EpochManager;
  readonly node: EpochNode;
  readonly directory: EpochDirectory;
  /** Receives the downloaded epochs. */
  readonly past: ClosedEpoch[];
  readonly cluster: ClusterDefinition;
  readonly keys: EpochKeys;
  readonly options: NodeOptions;
  readonly internals: NodeInternals;
  readonly hooks: StartHooks;
}

/** Learns where the streams begin, downloads earlier epochs if requested, then begins the epoch. */
async function join(parts: Joining): Promise<void> {
  const { manager, node, directory, past, cluster, keys, options, hooks } = parts;
  const identity = await keys.of(cluster);
  if (identity === undefined) throw keys.missing(cluster);
  const record = await directory.add(cluster);
  const self = cluster.memberNamed(identity.name)?.id;
  if (self === undefined) throw keys.missing(cluster);
  const { epoch } = cluster;
  const logger = loggerOf(options);
  logger?.info('epoch.joining', {
    epoch,
    need: cluster.committee.quorums.adopt,
    hint: 'waiting for members of this epoch to report where its streams begin',
  });
  const bootstrap = await manager.openBootstrap(record, identity, () => undefined);
  const joining = new JoiningNode(cluster, self, bootstrap, options);
  manager.joining = joining;
  let starts: readonly number[] | undefined;
  try {
    const wantsHistory = (options.history ?? false) !== false || (await hasHistory(directory.dir));
    if (wantsHistory) starts = await readStarts(directory.dir, cluster);
    await hooks.onJoining?.(node);
    let asked = 0;
    for (starts ??= bootstrap.starts(); starts === undefined; starts = bootstrap.starts()) {
      refuseAborted(options.signal);
      if (manager.closing) throw closedWhileJoining();
      if (bootstrap.refusedBy.size >= cluster.committee.quorums.adopt)
        throw alreadyJoined(cluster, [...bootstrap.refusedBy], directory.dir);
      bootstrap.ask();
      asked += 1;
      if (asked % ASKS_TO_WARN === 0)
        logger?.warn('epoch.not-joined', { reasons: joining.reasons(), hint: JOIN_HINT });
      await pause(ASK_MS);
    }
    if (wantsHistory) {
      await saveStarts(directory.dir, cluster, starts);
      past.push(...(await downloadHistory(parts, bootstrap, joining)));
    }
  } finally {
    await bootstrap.close();
  }
  manager.joined = true;
  const seed = logStartBehind(past.at(-1), cluster, starts, self);
  await manager.begin(cluster, record.dir, { identity: record.identity, seed });
}

function downloadHistory(
  { manager, directory: { dir }, cluster, options, internals }: Joining,
  bootstrap: BootstrapSession,
  joining: JoiningNode,
): Promise<readonly ClosedEpoch[]> {
  const download = new HistoryDownload({
    cluster,
    dir,
    client: bootstrap.history,
    logger: loggerOf(options),
    disk: internals.disk,
    lossy: options.history === 'available',
    check: () => {
      refuseAborted(options.signal);
      if (manager.closing) throw closedWhileJoining();
    },
  });
  joining.history = () => download.reasons();
  return download.run();
}

function closedWhileJoining(): QuorumcastError {
  return new QuorumcastError('ERR_CLOSED', 'this node was closed while it joined');
}
