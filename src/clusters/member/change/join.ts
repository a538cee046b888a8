import { pause } from '../../../node/clock.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { requireMember } from '../../host/membership/definition/signatures.ts';
import type { NodeOptions } from '../../host/options/api.ts';
import { loggerOf } from '../../host/options/options.ts';
import type { EpochDirectory } from '../epochs/epoch-directory.ts';
import type { EpochKeys } from '../epochs/epoch-keys.ts';
import type { ClusterNode } from '../epochs/internals.ts';
import type { ClosedEpoch } from '../epochs/past-epochs.ts';
import type { PastLogStore } from '../epochs/past-log-store.ts';
import { alreadyJoined, overBeforeDownload } from '../epochs/refusals.ts';
import { firstLogStart } from '../epochs/start-point.ts';
import { soleWitnesses } from '../epochs/stored/too-few-stayed.ts';
import type { ChainStore } from '../sync/chain-store.ts';
import {
  HistoryDownload,
  hasHistory,
  logStartBehind,
  readStarts,
  saveStarts,
} from '../sync/history-download.ts';
import type { RecordSync } from '../sync/record-sync.ts';
import type { EpochManager } from './epoch-manager.ts';
import { JOIN_HINT, JoiningNode } from './joining-node.ts';
import { AdoptionWatch } from './quorum/adoption-watch.ts';
import { JoinAfterCut } from './quorum/join-after-cut.ts';
import { RecordedHistory } from './quorum/recorded-history.ts';
import { mayLearnLater } from './stored/missing-handover.ts';

/** Interval of requests while a member joins. */
const ASK_MS = 500;
/** The number of unsuccessful requests before a warning is logged; they take one minute. */
const ASKS_TO_WARN = 120;
/** How often a joining member checks whether the handover has arrived. */
const HANDOVER_POLL_MS = 50;
/**
 * How long a joining member waits for the handover if some peers cannot sign it,
 * and then for the definitions of earlier epochs.
 */
const HANDOVER_PATIENCE_MS = 5_000;
/** How often a member that downloads the history asks whether its epoch has ended meanwhile. */
const OVER_POLL_MS = 5_000;

/** How often a member that joins at the adoption of `changes: 'quorum'` asks whether that epoch has ended. */
const ADOPTION_POLL_MS = 2_000;

/**
 * Says that the member cannot join its epoch, since nobody connects in it any more and no handover states where its streams
 * begin. It can join `successor` instead.
 */
export class EpochIsOver extends Error {
  readonly successor: ClusterDefinition;

  constructor(successor: ClusterDefinition) {
    super(`epoch ${successor.epoch - 1} is over`);
    this.successor = successor;
  }
}

interface Joining {
  readonly manager: EpochManager;
  readonly node: ClusterNode;
  readonly recordSync: RecordSync;
  readonly chain: ChainStore;
  readonly directory: EpochDirectory;
  /** Receives the downloaded epochs. */
  readonly pastLogs: PastLogStore;
  readonly cluster: ClusterDefinition;
  readonly keys: EpochKeys;
  readonly options: NodeOptions;
  /** Called once the node can report its status. */
  readonly onJoining: ((node: ClusterNode) => Promise<void>) | undefined;
  /** Throws if the start was aborted, or the node is closing. */
  readonly check: () => void;
}

/**
 * Joins a new member to a running cluster. It learns from peers where the streams, the order and the record stand at
 * the start of the epoch, downloads earlier epochs if requested, and then begins the epoch.
 * @throws EpochIsOver
 */
export async function join(parts: Joining): Promise<void> {
  const { manager, node, recordSync, directory, pastLogs, cluster, keys, options, onJoining } = parts;
  const { host, dir } = directory;
  const identity = await keys.require(cluster);
  const isAdoption = cluster.changes === 'quorum' && cluster.newKeys === undefined;
  const adoption = isAdoption ? new AdoptionWatch(cluster, cluster, manager.quorum.visitor) : undefined;
  const check = (): void => {
    parts.check();
    if (adoption?.successor !== undefined) throw new EpochIsOver(adoption.successor);
  };
  const self = requireMember(cluster, identity).id;
  const record = await directory.add(cluster);
  const { epoch } = cluster;
  const logger = loggerOf(options);
  logger?.info('epoch.joining', {
    epoch,
    need: cluster.committee.quorums.adopt,
    hint: 'waiting for members of this epoch to report where its streams begin',
  });
  recordSync.beginEpoch(cluster, identity);
  const bootstrap = await manager.openBootstrap(record);
  let download: HistoryDownload | undefined;
  let lacking: readonly string[] | undefined;
  const joining = new JoiningNode(cluster, self, bootstrap, options, () => download?.reasons() ?? lacking);
  manager.joining = joining;
  let starts: readonly number[] | undefined;
  let past: readonly ClosedEpoch[] = [];
  let stopAsking: (() => void) | undefined;
  const stopWatching = adoption && host.clock.every(ADOPTION_POLL_MS, () => adoption.ask(identity));
  try {
    const wantsHistory = (options.history ?? false) !== false || (await hasHistory(dir, host.disk));
    if (wantsHistory) starts = await readStarts(dir, cluster, host.disk);
    await onJoining?.(node);
    let asked = 0;
    const afterCut =
      cluster.newKeys && new JoinAfterCut(cluster, identity, manager.quorum.visitor, parts.chain);
    const startsNow = (): readonly number[] | undefined => {
      if (afterCut === undefined)
        return bootstrap.starts(soleWitnesses(cluster, (digest) => parts.chain.definition(digest)));
      const handed = afterCut.starts();
      lacking = [LACKING[handed === undefined ? 'cut' : 'links'](cluster)];
      // Peers refuse a member that has already joined this epoch with another log, because it could contradict its
      // earlier votes. So wait until enough peers have accepted this member's connection.
      const { n, quorums } = cluster.committee;
      return afterCut.isOver || bootstrap.present.size >= Math.min(quorums.adopt, n - 1) ? handed : undefined;
    };
    for (starts ??= startsNow(); starts === undefined; starts = startsNow()) {
      check();
      if (bootstrap.refusedBy.size >= cluster.committee.quorums.adopt)
        throw alreadyJoined(cluster, [...bootstrap.refusedBy], directory.dir);
      (afterCut ?? bootstrap).ask();
      asked += 1;
      if (asked % ASKS_TO_WARN === 0)
        logger?.warn('epoch.not-joined', { reasons: joining.reasons(), hint: JOIN_HINT });
      for (let waitedMs = 0; waitedMs < ASK_MS; waitedMs += afterCut ? HANDOVER_POLL_MS : ASK_MS) {
        if (afterCut !== undefined && startsNow() !== undefined) break;
        await pause(host.clock, afterCut ? HANDOVER_POLL_MS : ASK_MS);
      }
    }
    if (wantsHistory) await saveStarts(dir, cluster, starts, host.disk);
    for (let waitedMs = 0; cluster.ordered; waitedMs += HANDOVER_POLL_MS) {
      const lacks = await recordSync.prepareToJoin();
      check();
      const hasWaitedLong = waitedMs >= HANDOVER_PATIENCE_MS;
      // If the previous epoch had `changes: 'quorum'`, join without the right edge of the record's Merkle tree, and
      // fetch it later. The members that have the edge may be in a later epoch by now.
      if (lacks === 'edge' && afterCut !== undefined) break;
      if (lacks === undefined || mayLearnLater(cluster, bootstrap, recordSync, hasWaitedLong)) break;
      lacking = [LACKING[lacks](cluster)];
      if (waitedMs > 0 && waitedMs % (ASKS_TO_WARN * ASK_MS) === 0)
        logger?.warn('epoch.not-joined', { reasons: lacking, hint: 'start the members that are away' });
      await pause(host.clock, HANDOVER_POLL_MS);
    }
    // Cursors contain the id of the last recovery, so wait for the definitions that may show one. The wait is limited,
    // because no peer may have them any more.
    for (
      let waitedMs = 0;
      recordSync.mayLackRecovery && afterCut?.isOver !== true && waitedMs < HANDOVER_PATIENCE_MS;
      waitedMs += HANDOVER_POLL_MS
    ) {
      await pause(host.clock, HANDOVER_POLL_MS);
      check();
    }
    if (wantsHistory) {
      const lossy = options.history === 'available';
      const owner = { cluster, member: cluster.member(self).name, logId: record.identity.logId };
      const checkLinks = (): void => {
        if (afterCut?.isOver === true) throw overBeforeDownload(cluster, directory.dir);
      };
      stopAsking = afterCut && host.clock.every(OVER_POLL_MS, () => afterCut.ask());
      download = new HistoryDownload({
        recorded: new RecordedHistory(cluster, identity, manager.quorum.visitor, host.clock, check),
        checkLinks,
        cluster,
        dir,
        owner,
        client: bootstrap.history,
        logger,
        host,
        lossy,
        check,
      });
      past = await download.run();
    }
  } finally {
    stopAsking?.();
    stopWatching?.();
    await bootstrap.close();
  }
  await pastLogs.load(record, past);
  const log = logStartBehind(past.at(-1), cluster, starts, self, host.clock.wallMs());
  await manager.begin(cluster, { log, joined: true });
}

/**
 * Begins a recovered epoch without asking peers: its definition states where the streams, the order and the record
 * begin.
 */
export async function beginRecovered(
  parts: Pick<Joining, 'manager' | 'directory' | 'cluster' | 'keys'>,
): Promise<void> {
  const { manager, directory, cluster, keys } = parts;
  const self = requireMember(cluster, await keys.require(cluster)).id;
  await directory.add(cluster);
  const starts = cluster.members.map(({ name }) => (cluster.recovered?.streams.get(name) ?? 0) + 1);
  await manager.begin(cluster, {
    log: firstLogStart(starts, self, directory.host.clock.wallMs()),
    joined: true,
  });
}

/** What a member that joins an ordered cluster may have to wait for. */
const LACKING = {
  cut: ({ epoch }: ClusterDefinition): string =>
    `joining: needs one member to send the handover that leads to epoch ${epoch}, once a quorum has signed it`,
  links: ({ committee, epoch }: ClusterDefinition): string =>
    `joining: needs links to f+1 = ${committee.quorums.adopt} members of epoch ${epoch}`,
  handover: ({ committee, epoch }: ClusterDefinition): string =>
    `joining: needs f+1 = ${committee.quorums.adopt} members to sign where the order stood when epoch ${epoch} began`,
  edge: ({ epoch }: ClusterDefinition): string =>
    `joining: needs one member to send the edge of the record at the beginning of epoch ${epoch}`,
};
