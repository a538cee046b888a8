import { toHex } from '../../base/bytes.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import { rulesOf } from '../../protocol/broadcast/rules.ts';
import {
  awaitedIn,
  durationText,
  type ExplainContext,
  explainOpen,
  openInstanceOf,
  shortHex,
} from '../../protocol/member/explain.ts';
import type { Member } from '../../protocol/member/member.ts';
import type { OpenInstance } from '../../protocol/stream/stream.ts';
import { type LimitViolations, violationText } from './limit-violations.ts';
import type { NodeLog } from './log.ts';
import type { MemberInfo, Members } from './members.ts';
import type { ClusterInfo, InstanceRef, InstanceView, NodeStatus, PeerView } from './node.ts';
import { STALLED_MS } from './stall-watch.ts';

/** Milliseconds between two ticks of the member. */
export const TICK_MS = 50;

/** What follows from skipped messages. */
export const SKIPPED_HINT =
  'this member was away for longer than the others keep messages. Programs that read them get ERR_GAP, and must get them from another member; state machines fetch their state by themselves. To prevent this, raise `retention` at all members';

/** The link to a peer, as it is now. */
export interface LinkState {
  readonly member: MemberInfo;
  readonly connected: boolean;
  /** How long it has been connected, or not. */
  readonly sinceMs: number;
  readonly lastFailure: { readonly reason: string; readonly detail: string } | undefined;
  readonly reconnects: number;
  readonly rttMs: number | undefined;
  readonly queuedBytes: number;
  /** The address in use, or the last one tried; empty before the first attempt. */
  readonly address: string;
  readonly sentBytes: number;
  readonly receivedBytes: number;
}

/** The parts of a node from which its state is computed. */
export interface Inspectable {
  readonly cluster: Members;
  readonly self: NodeId;
  readonly member: Member;
  readonly links: { peers(): readonly LinkState[] };
  readonly log: Pick<NodeLog, 'entry' | 'find' | 'gaps' | 'recall'>;
  /** The number of the last own message submitted since the start; 0 if none was. */
  readonly lastSeq: number;
  /** Which peers went over limits. */
  readonly violations: Pick<LimitViolations, 'times' | 'limits' | 'recent'>;
  /** Milliseconds on a clock that never goes back. */
  readonly nowMs: number;
}

/** Converts a cluster definition into the summary that the public API returns. */
export function clusterInfo(cluster: Members): ClusterInfo {
  const { committee, form } = cluster;
  const { echo, amplify, deliver } = rulesOf(committee, form);
  return {
    name: cluster.name,
    epoch: cluster.epoch,
    digest: cluster.shortDigest,
    n: committee.n,
    f: committee.f,
    ordered: cluster.ordered,
    form,
    payloadBytes: cluster.limits.payloadBytes,
    quorum: { echo, amplify, deliver },
  };
}

/**
 * Connected members, this one included, minus those that delivery needs: the larger of the echo and the deliver quorum. A
 * connected member may still be faulty.
 */
export function marginOf(node: Pick<Inspectable, 'cluster' | 'links'>): number {
  const { classicEchoesToReady, readiesToDeliver } = thresholdsOf(node.cluster.committee);
  const up = 1 + node.links.peers().filter(({ connected }) => connected).length;
  return up - Math.max(classicEchoesToReady, readiesToDeliver);
}

/** All other members as this node sees them. */
export function peerViews({ links, member, violations }: Inspectable): readonly PeerView[] {
  return links.peers().map((view) => {
    const { id } = view.member;
    return peerView(view, member.basesOf(id), {
      limited: violations.times(id),
      exceeded: violations.limits(id),
    });
  });
}

/** A peer as its link shows it. `bases`: its reported progress. `violations`: the limits that it has exceeded. */
export function peerView(
  view: LinkState,
  bases: readonly number[],
  violations: Pick<PeerView, 'limited' | 'exceeded'> = { limited: 0, exceeded: [] },
): PeerView {
  return {
    id: view.member.id,
    name: view.member.name,
    address: view.address === '' ? (view.member.addresses[0] ?? '') : view.address,
    connected: view.connected,
    sinceMs: view.sinceMs,
    reason: view.connected ? '' : awayReason(view.lastFailure),
    ...(view.connected || view.lastFailure === undefined ? {} : { reasonCode: view.lastFailure.reason }),
    reconnects: view.reconnects,
    rttMs: view.rttMs,
    queuedBytes: view.queuedBytes,
    sentBytes: view.sentBytes,
    receivedBytes: view.receivedBytes,
    ...violations,
    bases,
  };
}

/**
 * The parts of a node's status that describe peers and delivery progress. Empty while the node has no running epoch.
 */
export function workStatus(
  node: Inspectable | undefined,
  peers: readonly PeerView[],
): Pick<NodeStatus, 'margin' | 'peers' | 'streams' | 'stalled' | 'skipped'> {
  const streams = node === undefined ? [] : streamViews(node);
  return {
    margin: node === undefined ? 0 : marginOf(node),
    peers: peerSummary(peers),
    streams,
    skipped: (node?.log.gaps ?? []).reduce((sum, { fromSeq, toSeq }) => sum + toSeq - fromSeq + 1, 0),
    stalled: streams.filter(({ waitingMs }) => waitingMs > STALLED_MS).length,
  };
}

/** The number of connected peers, and the names of the others. */
function peerSummary(peers: readonly PeerView[]): NodeStatus['peers'] {
  const missing = peers.filter(({ connected }) => !connected).map(({ name }) => name);
  return { up: peers.length - missing.length, total: peers.length, missing };
}

/** The state of each sender's stream. */
export function streamViews({ cluster, member }: Inspectable): NodeStatus['streams'] {
  return member.streams().map(({ sender, nextSeq, open, openSinceTick, behind, beyond, canSkipTo }) => ({
    sender,
    name: cluster.member(sender).name,
    delivered: nextSeq - 1,
    open,
    behind,
    beyond,
    ...(canSkipTo === undefined ? undefined : { canSkipTo }),
    waitingMs: openSinceTick === undefined ? 0 : (member.ticks - openSinceTick) * TICK_MS,
  }));
}

/** Peers that exceeded a limit recently, one sentence each. */
export function limitedReasons(node: Inspectable | undefined): readonly string[] {
  if (node === undefined) return [];
  return node.links.peers().flatMap(({ member: { id, name } }) => {
    const limits = node.violations.recent(id, node.nowMs);
    if (limits.length === 0) return [];
    return [`${name} ${violationText(limits)}: its messages are throttled`];
  });
}

/** The state of a message; undefined if it is unknown. */
export function inspectMessage(node: Inspectable, ref: InstanceRef): InstanceView | undefined {
  const { member, cluster, log } = node;
  const stream = member.streams()[ref.sender];
  if (stream === undefined || !Number.isSafeInteger(ref.seq) || ref.seq < 1) return undefined;
  const senderName = cluster.member(ref.sender).name;
  const label = `${senderName}#${ref.seq}`;
  if (ref.seq < stream.nextSeq) {
    const found = log.find(ref.sender, ref.seq);
    const entry = found && log.entry(ref.sender, found.instance);
    const inBatch = entry === undefined ? '' : ` (${shortHex(entry.digest)})`;
    const gap = log.gaps.find(
      ({ sender, senderName: left, fromSeq, toSeq }) =>
        sender === ref.sender && left === undefined && fromSeq <= ref.seq && ref.seq <= toSeq,
    );
    const gone = gap === undefined ? 'was delivered here; it is older than what is kept' : 'was skipped here';
    const isOld = gap === undefined && log.recall?.(ref.sender, ref.seq) !== undefined;
    const kept = isOld || (found !== undefined && found.number > 0);
    // Instance numbers restart in each epoch, so one from an earlier epoch is not shown.
    const where =
      found?.instance === 0 ? 'an earlier epoch' : `instance ${found?.instance} of ${senderName}${inBatch}`;
    return {
      ...ref,
      senderName,
      instance: found?.instance ?? 0,
      phase: 'delivered',
      sinceMs: 0,
      waitingFor: [],
      explain: kept ? `${label} is delivered here, in ${where}.` : `${label} ${gone}.`,
      values: [],
    };
  }
  const instances = member.open(ref.sender);
  const open = openInstanceOf(instances, ref.seq, stream.nextSeq);
  if (isPending(node, ref)) return pendingView(node, ref, instances[0]);
  if (open === undefined) return undefined;
  const context = contextOf(node, ref.sender, label, open);
  return {
    ...ref,
    senderName,
    instance: open.instance,
    phase: open.view.phase,
    sinceMs: context.sinceMs,
    waitingFor: awaitedIn(open, node.self),
    explain: explainOpen(open, context),
    values: open.view.values.map((value) => ({ ...value, digest: toHex(value.digest) })),
  };
}

/** Why a link is down, in words. */
function awayReason(failure: { readonly reason: string; readonly detail: string } | undefined): string {
  if (failure === undefined) return 'not connected yet';
  return failure.detail === '' ? failure.reason : `${failure.reason}: ${failure.detail}`;
}

/** Whether this is one of this member's messages that is still waiting for room in the send window. */
function isPending({ member, self, lastSeq }: Inspectable, ref: InstanceRef): boolean {
  return ref.sender === self && ref.seq <= lastSeq && ref.seq > lastSeq - member.pending.messages;
}

/**
 * Describes a message of this member that waits for the send window. `lowest` is this member's oldest
 * undelivered instance; if there is none, the window is waiting for slow members.
 */
function pendingView(node: Inspectable, ref: InstanceRef, lowest: OpenInstance | undefined): InstanceView {
  const { cluster, member, lastSeq, self } = node;
  const senderName = cluster.member(self).name;
  const ahead = ref.seq - (lastSeq - member.pending.messages) - 1;
  const queue = ahead === 0 ? 'first in the queue' : `behind ${ahead} other messages`;
  const waits = `${senderName}#${ref.seq} waits here, ${queue}, for room in the window.`;
  const view = { ...ref, senderName, instance: 0, phase: 'init', values: [] } as const;
  if (lowest !== undefined) {
    const context = contextOf(node, self, `Instance ${lowest.instance} of ${senderName}`, lowest);
    return {
      ...view,
      sinceMs: context.sinceMs,
      waitingFor: awaitedIn(lowest, self),
      explain: `${waits} ${explainOpen(lowest, context)}`,
    };
  }
  const behind = mostBehind(node);
  const away = awayOf(node);
  const who = behind.map((id) => `${cluster.member(id).name} (${away(id) ?? 'connected'})`).join(', ');
  const explain = `${waits} It moves when one of these delivers more of ${senderName}'s messages: ${who}.`;
  return { ...view, sinceMs: 0, waitingFor: behind, explain };
}

/**
 * The peers that hold back the send window: those whose progress in this member's stream is among the f+1
 * lowest.
 */
function mostBehind({ cluster, member, self }: Inspectable): readonly NodeId[] {
  const { ids } = cluster.committee;
  const peers = ids.filter((id) => id !== self);
  const baseOf = (id: NodeId): number => member.basesOf(id)[self] ?? 1;
  const low = peers.map(baseOf).sort((a, b) => a - b)[thresholdsOf(cluster.committee).absent] ?? 1;
  return peers.filter((id) => baseOf(id) <= low);
}

function contextOf(node: Inspectable, sender: NodeId, label: string, open: OpenInstance): ExplainContext {
  const { member, cluster, self } = node;
  return {
    self,
    sender,
    label,
    sinceMs: (member.ticks - open.sinceTick) * TICK_MS,
    name: (id) => cluster.member(id).name,
    away: awayOf(node),
  };
}

function awayOf({ links }: Inspectable): (peer: NodeId) => string | undefined {
  const views = new Map(links.peers().map((view) => [view.member.id, view]));
  return (peer) => {
    const view = views.get(peer);
    if (view === undefined || view.connected) return undefined;
    return `disconnected for ${durationText(view.sinceMs)}: ${awayReason(view.lastFailure)}`;
  };
}
