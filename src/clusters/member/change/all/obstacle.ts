import type { BlockingChange, EpochMemberView } from '../../../../node/calls/epochs.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';
import type { PeerView } from '../../../host/options/api.ts';

/** A connected member normally does its part of a change immediately. After this time it is reported. */
const MUTE_MS = 10_000;

/** A pending change, as one node sees it. */
export interface ChangeProgress {
  readonly cluster: ClusterDefinition;
  readonly next: ClusterDefinition;
  readonly self: string;
  readonly members: readonly EpochMemberView[];
  /** The number of members that have ended their streams for `next`, or still may. */
  readonly agreeing: number;
  /** The members that are known to have begun the next epoch. */
  readonly switched: readonly string[];
  readonly peers: readonly Pick<PeerView, 'name' | 'connected' | 'sinceMs' | 'reason' | 'reasonCode'>[];
  readonly sinceMs: number;
}

/** What a change waits for, and what operators can do about it. */
export interface Obstacle extends Pick<BlockingChange, 'waitsFor' | 'remedy'> {
  /** One sentence each, including the advice about members that may have to be given up. */
  readonly reasons: readonly string[];
}

/** Explains what a change waits for. */
export function obstacleOf(progress: ChangeProgress): Obstacle {
  const { cluster, self, members, agreeing, peers, sinceMs } = progress;
  const peerNamed = new Map(peers.map((peer) => [peer.name, peer]));
  const where = (name: string): string => {
    const peer = peerNamed.get(name);
    if (peer === undefined) return 'this node';
    return peer.connected ? 'connected' : `away for ${Math.round(peer.sinceMs / 1_000)} s: ${peer.reason}`;
  };
  const remaining = members.filter(({ givenUp }) => !givenUp);
  const missing = remaining.filter(({ ended }) => !ended).map(({ name }) => name);
  const late = missing.length > 0 ? [] : remaining.filter(({ drained }) => !drained).map(({ name }) => name);
  const reasons = [
    ...missing.map((name) => `the END of ${name} is missing (${where(name)})`),
    ...late.map(
      (name) => `${name} has not confirmed that it delivered all of epoch ${cluster.epoch} (${where(name)})`,
    ),
  ];
  const need = cluster.committee.quorums.approve;
  if (missing.length === 0 && agreeing < need) {
    reasons.push(
      `only ${agreeing} members ended for this definition, it takes ${need}: the others received a different definition`,
    );
  }

  const isOverdue = sinceMs > MUTE_MS;
  const isAway = (name: string): boolean => peerNamed.get(name)?.connected === false;
  // A peer that has sent its END and refuses links of this epoch has switched, and this node will soon meet it there.
  const isAhead = (name: string): boolean => peerNamed.get(name)?.reasonCode === 'wrong-epoch';
  // A node that has delivered the whole epoch alternates between the links of this epoch and the next. A peer that it
  // sees as disconnected may therefore be running.
  const isDrained = missing.length === 0 && !late.includes(self);
  const mute = isOverdue ? missing.filter((name) => name !== self && !isAway(name)) : [];
  const lost = [
    ...missing.filter(isAway),
    ...late.filter((name) => (isDrained && isOverdue) || (isAway(name) && !isAhead(name))),
  ];
  const advice = [
    ...(mute.length > 0 ? [muteAdvice(progress, mute)] : []),
    ...(lost.length > 0 ? [lostAdvice(progress, lost, isDrained)] : []),
  ];

  const awaited = [...missing, ...late];
  const others = awaited.filter((name) => name !== self);
  const firstStep =
    others.length > 0
      ? `make sure that ${others.join(', ')} ${others.length === 1 ? 'runs' : 'run'} and can be reached, and the change continues by itself`
      : 'check the log and the disk of this node';
  return {
    reasons: [...reasons, ...advice],
    waitsFor: awaited.length > 0 ? awaited : [self],
    remedy: [firstStep, ...advice].join('; '),
  };
}

function lostAdvice(progress: ChangeProgress, lost: readonly string[], isDrained: boolean): string {
  const { cluster, next, switched } = progress;
  const { f } = cluster.committee;
  const gone = [...next.givenUp, ...lost];
  if (gone.length > f)
    return `no more than f = ${f} can be given up, and ${gone.join(', ')} are more: bring one of them back`;
  const condition = `if ${lost.join(', ')} will not come back`;
  // A member that has switched never takes part in another change of this epoch. The others follow it only if it and the
  // given-up members are more than f together (see `hasBegunFor`). Otherwise it has to be given up too.
  const stranded = gone.length + switched.length <= f ? switched : [];
  const names = [...lost, ...stranded];
  // Do not advise a vote on evicting members once this node has delivered the whole epoch. A vote needs all remaining
  // members to be in this epoch and connected, but by now any of them may have switched.
  if (!cluster.ordered || !isDrained) return `${condition}: ${howToGiveUp(progress, names)}`;
  const why = switched.length > 0 ? `${switched.join(', ')} switched already` : 'members may have switched';
  return (
    `${condition}: a vote cannot be relied on, since ${why}. Follow docs/clusters/guides/every-member.md, "A change that is stuck", ` +
    `with quorumcast cluster next ${giveUpOptions(next, names)}`
  );
}

function muteAdvice(progress: ChangeProgress, names: readonly string[]): string {
  const { f } = progress.cluster.committee;
  const way =
    progress.next.givenUp.length + names.length <= f
      ? howToGiveUp(progress, names)
      : `no more than f = ${f} can be given up, so change with a pause, or recover a cluster that has a record: docs/clusters/guides/backup.md`;
  // A restart with an empty directory would be refused, because the other members know the member's earlier log.
  return `${names.join(', ')} did not follow the change: a node without a data directory cannot, and a restart does not help. Instead ${way}`;
}

function howToGiveUp({ cluster, next }: ChangeProgress, names: readonly string[]): string {
  const options = giveUpOptions(next, names);
  const whom = names.length === 1 ? 'it' : 'them';
  return cluster.ordered
    ? `vote to give ${whom} up, quorumcast cluster propose ${options}`
    : `make a file that gives ${whom} up, quorumcast cluster next ${options}`;
}

function giveUpOptions({ givenUp }: ClusterDefinition, names: readonly string[]): string {
  return [...givenUp, ...names].map((name) => `--give-up ${name}`).join(' ');
}
