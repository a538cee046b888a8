import { resolve } from 'node:path';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { abortError } from '../../../node/calls/wait.ts';
import { Node } from '../../../node/node.ts';
import type { NodePlatform, Ports } from '../../../node/ports.ts';
import { RECORD_SUPPORT } from '../../../node/record/support.ts';
import { follows } from '../../../proof/definition.ts';
import {
  isRemovedBy,
  requireEnoughStaying,
  requireSuccessor,
} from '../../host/membership/definition/approvals.ts';
import { ClusterDefinition, loadClusterDefinition } from '../../host/membership/definition/definition.ts';
import { requireSignatures } from '../../host/membership/definition/signatures.ts';
import { verifyInPool } from '../../host/membership/identity/verifier-pool.ts';
import { agreementJson } from '../../host/options/agreement-json.ts';
import type { NodeOptions, QuorumcastNode } from '../../host/options/api.ts';
import { checkOptions, keepingOf, limitsOf, loggerOf, pathOf } from '../../host/options/options.ts';
import { retentionOf } from '../../host/options/store-notices.ts';
import { requireAddress, tlsLinks } from '../../host/ports/links.ts';
import { NODE_PLATFORM } from '../../host/ports/platform.ts';
import { diskStorage, volatileStorage } from '../../host/ports/storage.ts';
import { rulesStoreOf } from '../../machine/deployment/rules-store.ts';
import { checkNoLookalike } from '../../machine/executor/model/lookalike.ts';
import { FolderArchive } from '../backup/folder-archive.ts';
import { startFromBackup, topicsOfBackup } from '../backup/from-backup.ts';
import { EpochManager } from '../change/epoch-manager.ts';
import { beginRecovered, EpochIsOver, join } from '../change/join.ts';
import { acceptOnceChecked, needsChecks } from '../change/start-file.ts';
import type { ChangingNode } from '../epochs/changing-node.ts';
import type { EpochDirectory } from '../epochs/epoch-directory.ts';
import { EpochEvidence } from '../epochs/epoch-evidence.ts';
import { EpochKeys } from '../epochs/epoch-keys.ts';
import {
  type ClusterNode,
  HOST,
  type Host,
  type NodeInternals,
  type VisitHandler,
} from '../epochs/internals.ts';
import { openAndRepair } from '../epochs/missing-files.ts';
import { PastLogStore, SHORT_LOG_BYTES } from '../epochs/past-log-store.ts';
import { givenUpError, overBeforeDownload, refuseJoiningInMemory } from '../epochs/refusals.ts';
import { isSameDefinition, startPointOf } from '../epochs/start-point.ts';
import { hostAgreedMachines } from '../replicate.ts';
import type { ChainStore } from '../sync/chain-store.ts';
import { EarlierTopics } from '../sync/earlier-topics.ts';
import { hasHistory } from '../sync/history-download.ts';
import { HistoryServer, type HistoryServerOptions } from '../sync/history-server.ts';
import { RecordKeyExchange } from '../sync/record-keys.ts';
import { RecordServer } from '../sync/record-server.ts';
import { chainIn, RecordSync } from '../sync/record-sync.ts';
import { Governance } from '../votes/governance.ts';
import { DATA_DIRS } from './data-dirs.ts';
import { tlsVisits } from './tls-visits.ts';

const THREADS: Partial<NodePlatform> = { verifyInPool };
/**
 * Platform overrides for a simulated clock: rules load on the main thread, because virtual time would not wait for a
 * worker thread.
 */
const NO_THREADS: Partial<NodePlatform> = {
  loadRules: async (bytes) =>
    (await import('../../machine/sandbox/load.ts')).loadRulesNow(bytes, NODE_PLATFORM.sha256),
};

/**
 * Starts a member of a cluster: opens its log, listens, and connects to the others. It is listening when the promise
 * resolves, and `whenReady` resolves once a quorum is connected. A member that joins in a later epoch first learns from f+1
 * members where its streams begin.
 * @throws QuorumcastError for any mistake in the definition, the key, the folder or the port.
 * @example
 * Broadcast a message, and read the next delivery. The consumer keeps its position across restarts.
 * ```ts
 * import { createNode } from 'quorumcast';
 *
 * const node = await createNode({ cluster: 'cluster.json', identity: 'acme.key', dataDir: '.quorumcast' });
 * await node.broadcast('hello', { idempotencyKey: 'greeting' });
 * for await (const delivery of node.deliveries({ consumer: 'printer' })) {
 *   console.log(delivery.senderName, JSON.stringify(delivery.text()));
 *   await delivery.ack();
 *   break;
 * }
 * await node.close();
 * ```
 */
export function createNode(options: NodeOptions): Promise<QuorumcastNode & ChangingNode> {
  return startNode(options);
}

/** Hooks for programs that run a node, called while it starts. */
export interface StartHooks {
  /**
   * The node must wait for others before its epoch begins. Until then it can report its status and be closed. Called
   * again, with another node, if that epoch turns out to be over.
   */
  readonly onJoining?: (node: ClusterNode) => Promise<void>;
  /** This epoch is about to begin here: the first one, or a later one. */
  readonly onEpoch?: (cluster: ClusterDefinition) => void;
  /** Called when a quorum of members has removed this member as of this epoch, and no peer needs it any more. */
  readonly onLeft?: (epoch: number) => void;
}

/**
 * Like `createNode`, with hooks for tests and simulations.
 * @throws QuorumcastError ERR_CLOSED if it was closed while it joined
 */
export async function startNode(
  options: NodeOptions,
  internals: NodeInternals = {},
  hooks: StartHooks = {},
): Promise<ClusterNode> {
  checkOptions(options);
  const { dataDir = '.quorumcast', signal } = options;
  limitsOf(options.limits);
  const logger = loggerOf(options);
  retentionOf(options.retention);
  if (options.listen !== undefined) requireAddress(options.listen);
  refuseAborted(signal);
  const file =
    options.cluster instanceof ClusterDefinition
      ? options.cluster
      : await loadClusterDefinition(pathOf(options.cluster));
  const given = file.withoutRulesFiles();
  const keys = await EpochKeys.load(options, internals.keyFolder);
  requireSignatures(given);
  refuseJoiningInMemory(given, dataDir);
  const { clock = HOST.clock, disk = HOST.disk, random = HOST.random } = internals;
  const host = { clock, disk, random };
  const directory =
    dataDir === false ? undefined : await openAndRepair(dataDir, host, keys.present.name, given);
  if (directory !== undefined) await refuseOtherMember(directory);
  await directory?.correctSignatures(given);
  // An earlier start has found that the given epoch is over, and has gone on to join the next one.
  const first = directory?.records[0];
  if (
    first?.cluster.newKeys &&
    follows(given, first.cluster) &&
    !(await directory?.hasBegun(first)) &&
    directory?.records.length === 1
  )
    return startNode({ ...options, cluster: first.cluster }, internals, hooks);
  const place = directory && (await startPointOf(directory, given, directory.dir));
  const now = place?.now.cluster ?? given;
  const { name } = keys.present;
  if (directory !== undefined && follows(now, given) && given.givenUp.includes(name))
    throw givenUpError(given, name, directory.dir);
  await directory?.renew();

  const pastLogs = directory && new PastLogStore(directory, name, logger);
  const resources = { options, internals, host, keys, directory, pastLogs, given };
  const { node, manager, votes, evidence, recordSync, chain } = buildNode(resources, now, hooks);
  if (directory !== undefined) DATA_DIRS.set(node, resolve(directory.dir));
  const check = (): void => {
    refuseAborted(signal);
    if (manager.closing) throw closedWhileJoining();
  };
  try {
    const isEmpty = place === undefined || place.joins || directory?.records.length === 0;
    await startFromBackup(options, { definition: now, name, directory, isEmpty }, node.ports.storage, host);
    if (directory === undefined || place === undefined || pastLogs === undefined)
      await manager.begin(given, {});
    else {
      const isNew = !(await directory.hasBegun(place.now));
      if (!place.joins || given.recovered !== undefined) await pastLogs.load(place.now);
      for (const cluster of pastLogs.withProofs) await evidence.loadPast(cluster);
      if (place.joins && given.recovered !== undefined)
        await beginRecovered({ manager, directory, cluster: given, keys });
      else if (place.joins)
        await join({
          manager,
          node,
          recordSync,
          chain,
          directory,
          pastLogs,
          cluster: given,
          keys,
          options,
          onJoining: hooks.onJoining,
          check,
        });
      else await manager.begin(now, { next: place.next.at(-1)?.cluster });
      if (directory.records.length === 0) await directory.add(given);
      await pastLogs.begin(isNew);
    }
    await manager.resume(place?.next ?? []);
    await rulesStoreOf(node).keep(file.rulesFiles);
    // Accept the operator's file if it is the next definition. But with `changes: 'quorum'`, an epoch that already has
    // a successor accepts no other definition, even if the file names a different one.
    const waits = follows(now, given) && manager.accepted === undefined && needsChecks(now, given);
    if (waits) {
      requireSuccessor(now, given);
      requireEnoughStaying(now, given);
      if (!isRemovedBy(given, name) && (await keys.of(given)) === undefined) throw keys.missing(given);
    } else if (follows(now, given) && (now.changes === 'all' || manager.accepted === undefined))
      await manager.accept(given);
    else if (!isSameDefinition(given, now) && given.epoch <= now.epoch) {
      logger?.info('epoch.older-file', { file: given.epoch, epoch: now.epoch });
    }
    refuseAborted(signal);
    if (manager.closing && node.state !== 'closed') throw closedWhileJoining();
    hostAgreedMachines(node);
    await manager.ready(votes);
    if (waits) acceptOnceChecked(node, manager, given, logger);
    if (signal !== undefined) node.closeOn(signal);
    return node;
  } catch (error) {
    await node.close();
    // The node may have been closed while its epoch was still opening.
    if (node.hasBegun) await node.current.close(0);
    await pastLogs?.close();
    if (!(error instanceof EpochIsOver) || directory === undefined) throw error;
    const { successor } = error;
    if (isRemovedBy(successor, name))
      throw new QuorumcastError(
        'ERR_NOT_A_MEMBER',
        `epoch ${successor.epoch} has removed ${name} before it joined`,
        {
          hint: 'have this member proposed again, and start it with that definition and an empty data directory',
        },
      );
    if (await hasHistory(directory.dir, disk)) throw overBeforeDownload(given, directory.dir);
    await directory.abandon(given);
    return startNode({ ...options, cluster: successor }, internals, hooks);
  }
}

/** What is checked and opened before a node is built. */
interface Resources {
  readonly options: NodeOptions;
  readonly internals: NodeInternals;
  readonly host: Host;
  readonly keys: EpochKeys;
  /** The definition that the operator has given. */
  readonly given: ClusterDefinition;
  /** Undefined without a data directory, like `pastLogs`. */
  readonly directory: EpochDirectory | undefined;
  readonly pastLogs: PastLogStore | undefined;
}

/** A node, and those of its parts that `startNode` calls. */
interface NodeParts {
  readonly node: ClusterNode;
  readonly manager: EpochManager;
  readonly votes: Governance;
  readonly evidence: EpochEvidence;
  readonly recordSync: RecordSync;
  readonly chain: ChainStore;
}

/**
 * Builds a node in the epoch `cluster` with all parts that outlive an epoch, and connects them. Each part is given those
 * that were built before it. Nothing runs before `EpochManager.begin`.
 */
function buildNode(
  resources: Resources,
  cluster: ClusterDefinition,
  { onEpoch, onLeft }: StartHooks,
): NodeParts {
  const { options, internals, host, keys, directory, pastLogs } = resources;
  const { validate, validateValue, historyFor = 'all', fromBackup, archive: folder = fromBackup } = options;
  const logger = loggerOf(options);
  const onVisit: VisitHandler = (...asked) => manager.quorum.visit(...asked) ?? votes.visit(...asked);
  const ports = portsOf(resources, onVisit);
  const visits = internals.visits ?? (internals.links === undefined ? tlsVisits(internals) : undefined);
  visits?.serve?.(onVisit);
  const node: ClusterNode = new Node({
    ports,
    recordSupport: RECORD_SUPPORT,
    checkOrdered: checkNoLookalike,
    limits: limitsOf(options.limits),
    keeping: keepingOf(options),
    validate,
    validateValue,
    logger,
  });
  if (logger !== undefined)
    node.addEventListener('agreement:decided', ({ detail }) =>
      logger.info('agreement.decided', { ...agreementJson(detail) }),
    );

  const mayRead = (name: string): boolean =>
    historyFor === 'all' || (historyFor !== 'none' && historyFor.includes(name));
  const chain = chainIn(directory, host, logger);
  const archive = folder === undefined ? undefined : new FolderArchive(pathOf(folder), host.disk, logger);
  const recordServer = new RecordServer(node, chain, mayRead, archive);
  const history = new HistoryServer({
    ...pastEpochsIn(resources),
    clock: host.clock,
    mayRead,
    record: (asker, question) => recordServer.answer(asker, question),
    placeOf: (number) => node.readers.order?.store.log.indexOf(number),
    onError: (cause) => logger?.warn('history.unreadable', { cause }),
  });
  const recordSync = new RecordSync({ node, chain, server: history, archive, logger });
  const recordKeys = new RecordKeyExchange({ channels: node.channels, files: ports.storage.files, logger });
  const evidence = new EpochEvidence({
    name: keys.present.name,
    directory,
    wallMs: host.clock.wallMs,
    logger,
  });

  const backedUp = (): Promise<Uint8Array[]> => topicsOfBackup(fromBackup ?? folder, host);
  const { files } = ports.storage;
  const stored = (): ClusterDefinition[] => directory?.records.map((record) => record.cluster) ?? [];
  const topics = pastLogs && files && new EarlierTopics({ node, pastLogs, files, stored, backedUp, logger });

  const manager = new EpochManager({
    node,
    cluster,
    options,
    internals,
    keys,
    directory,
    pastLogs,
    topics,
    evidence,
    history,
    recordKeys,
    recordSync,
    quorum: {
      chain,
      records: recordServer,
      visits,
      given: resources.given,
      onLeft,
      votesFor: (next) => votes.votesFor(next),
    },
    onEpoch,
  });
  const votes: Governance = new Governance({ node, keys, epochs: manager, topics, logger });
  node.attach(manager, votes);
  return { node, manager, votes, evidence, recordSync, chain };
}

/** Lets the history server find the logs and definitions of past epochs by their digests. */
function pastEpochsIn({
  directory,
  pastLogs,
}: Resources): Pick<HistoryServerOptions, 'epoch' | 'definition'> {
  const rowOf = (digest: string) => pastLogs?.rows.find((row) => row.digest === digest);
  return {
    epoch: (digest) => {
      const row = rowOf(digest);
      if (pastLogs === undefined || row === undefined) return undefined;
      return {
        unreadBytes: pastLogs.peek(row) ? 0 : Math.min(row.bytes, SHORT_LOG_BYTES),
        open: () => pastLogs.open(row),
      };
    },
    definition: (digest) => {
      const row = rowOf(digest);
      return row === undefined ? directory?.definition(digest) : pastLogs?.definitionOf(row);
    },
  };
}

/** Builds the real ports (clock, links, storage), except those that `internals` replaces. */
function portsOf(resources: Resources, onVisit: VisitHandler): Ports<ClusterDefinition> {
  const { options, internals, keys, directory, pastLogs } = resources;
  const { clock, random } = resources.host;
  const limits = limitsOf(options.limits);
  const logger = loggerOf(options);
  const links =
    internals.links ??
    tlsLinks({
      identityIn: (cluster) => keys.require(cluster),
      listen: options.listen,
      onVisit,
      earlierAddresses: (before) => [
        ...(pastLogs?.addresses ?? []),
        ...(directory?.records ?? []).flatMap(({ cluster }) =>
          cluster.epoch < before ? (cluster.memberNamed(keys.present.name)?.addresses ?? []) : [],
        ),
      ],
      bufferedBytesPerPeer: limits.bufferedBytesPerPeer,
      logger,
      times: internals.linkTimes,
      addressOverrides: internals.addressOverrides,
    });
  const storage =
    directory === undefined
      ? volatileStorage(limits)
      : diskStorage<ClusterDefinition>({
          dir: directory.dir,
          disk: internals.disk,
          clock,
          random,
          retention: retentionOf(options.retention),
          expiredHistory: options.expiredHistory,
          sizes: internals.sizes,
          inEpoch: (epoch) => directory.inEpoch(epoch).map(({ cluster }) => cluster),
          recordOf: (cluster) => directory.recordOf(cluster),
          keepKeys: pastLogs && ((used) => pastLogs.used.addKeys(used)),
          logger,
        });
  return {
    clock,
    links,
    storage,
    platform: {
      ...NODE_PLATFORM,
      random,
      ...(clock === HOST.clock ? THREADS : NO_THREADS),
      ...(internals.loadRules && { loadRules: internals.loadRules }),
    },
  };
}

/**
 * Refuses the data directory of another member. If that member is running, the lock error is thrown because it is more
 * informative.
 * @throws QuorumcastError ERR_DATA_DIR, ERR_DATA_DIR_LOCKED
 */
async function refuseOtherMember(directory: EpochDirectory): Promise<void> {
  const error = await directory.otherMember();
  if (error === undefined) return;
  const lock = await directory.host.disk.lock(directory.dir);
  await lock.release();
  throw error;
}

function refuseAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) throw abortError(signal, 'starting the node');
}

function closedWhileJoining(): QuorumcastError {
  return new QuorumcastError('ERR_CLOSED', 'this node was closed while it joined the cluster');
}
