import { awaitingVote } from '../../../node/calls/attention.ts';
import { isServing } from '../../../node/calls/health.ts';
import type { OrderView, PeerView, RecordView } from '../../host/options/api.ts';
import type { HostLimit } from '../../host/platform/host-limits.ts';
import { MACHINES } from './machines.ts';
import type { MetricDefinition, MetricKind, MetricSample, NodeReading } from './metric.ts';
import { PUBLIC } from './public.ts';

const one = (value: number): readonly MetricSample[] => [{ value }];

function gauge(name: string, help: string, value: (reading: NodeReading) => number): MetricDefinition {
  return { name, help, kind: 'gauge', labels: [], read: (reading) => one(value(reading)) };
}

function counter(name: string, help: string, value: (reading: NodeReading) => number): MetricDefinition {
  return { name, help, kind: 'counter', labels: [], read: (reading) => one(value(reading)) };
}

function perPeer(
  kind: MetricKind,
  name: string,
  help: string,
  value: (peer: PeerView) => number | undefined,
): MetricDefinition {
  const read = ({ peers }: NodeReading): readonly MetricSample[] =>
    peers.flatMap((peer) => {
      const measured = value(peer);
      return measured === undefined ? [] : [{ labels: { peer: peer.name }, value: measured }];
    });
  return { name, help, kind, labels: ['peer'], read };
}

/** Defines a metric of the total order. It has no sample if the cluster has no order. */
function ofOrder(
  kind: MetricKind,
  name: string,
  help: string,
  value: (order: OrderView) => number,
): MetricDefinition {
  const read = ({ status: { order } }: NodeReading): readonly MetricSample[] =>
    order === undefined ? [] : one(value(order));
  return { name, help, kind, labels: [], read };
}

/**
 * Defines a gauge of the record. It has no sample if the cluster has no record.
 */
function ofRecord(name: string, help: string, value: (record: RecordView) => number): MetricDefinition {
  const read = ({ status: { record } }: NodeReading): readonly MetricSample[] =>
    record === undefined ? [] : one(value(record));
  return { name, help, kind: 'gauge', labels: [], read };
}

/**
 * Defines a metric with one sample for each member as a leader of ordering rounds, and none if the cluster has no total
 * order.
 */
function perLeader(
  kind: MetricKind,
  name: string,
  help: string,
  value: (leader: OrderView['leaders'][number]) => number,
): MetricDefinition {
  const read = ({ status: { order } }: NodeReading): readonly MetricSample[] =>
    (order?.leaders ?? []).map((leader) => ({ labels: { member: leader.name }, value: value(leader) }));
  return { name, help, kind, labels: ['member'], read };
}

function perResource(name: string, help: string, value: (limit: HostLimit) => number): MetricDefinition {
  const read = ({ limits }: NodeReading): readonly MetricSample[] =>
    limits.map((limit) => ({ labels: { resource: limit.resource }, value: value(limit) }));
  return { name, help, kind: 'gauge', labels: ['resource'], read };
}

const CLUSTER: readonly MetricDefinition[] = [
  {
    name: 'quorumcast_build_info',
    help: 'Always 1; the version is in the label',
    kind: 'gauge',
    labels: ['version'],
    read: ({ status }) => [{ labels: { version: status.version }, value: 1 }],
  },
  gauge('quorumcast_members', 'Members of the cluster, n', ({ status }) => status.cluster.n),
  gauge(
    'quorumcast_fault_threshold',
    'Faulty members that are tolerated, f',
    ({ status }) => status.cluster.f,
  ),
  gauge('quorumcast_epoch', 'Epoch of the cluster definition', ({ status }) => status.cluster.epoch),
  gauge('quorumcast_ready', '1 if a quorum is connected and broadcasts are accepted', ({ status }) =>
    isServing(status) ? 1 : 0,
  ),
  {
    name: 'quorumcast_change_blocked_seconds',
    help: 'How long a change of epoch has blocked commands, for each member that it waits for',
    kind: 'gauge',
    labels: ['member'],
    read: ({ status: { blockedBy } }) =>
      blockedBy?.waitsFor.map((member) => ({ labels: { member }, value: blockedBy.forMs / 1_000 })) ?? [],
  },
  {
    name: 'quorumcast_change_waiting_seconds',
    help: 'How long a change of epoch has waited while commands continue, for each member that it waits for',
    kind: 'gauge',
    labels: ['member'],
    read: ({ status: { waitingChange: change } }) =>
      change?.waitsFor.map((member) => ({ labels: { member }, value: change.forMs / 1_000 })) ?? [],
  },
  gauge(
    'quorumcast_proposals_awaiting_vote',
    'Open proposals that lack votes, and for which this member has not voted',
    ({ proposals, status }) => (proposals === undefined ? 0 : awaitingVote(proposals, status.name).length),
  ),
  gauge(
    'quorumcast_quorum_margin',
    'Members up minus those needed; below 0 nothing is delivered',
    ({ status }) => status.margin,
  ),
];

const REFUSED: MetricDefinition = {
  name: 'quorumcast_connections_refused_total',
  help: 'Connections refused, in either direction, by reason',
  kind: 'counter',
  labels: ['reason'],
  read: ({ status }) =>
    Object.entries(status.refusals).map(([reason, value]) => ({ labels: { reason }, value })),
};

const PEERS: readonly MetricDefinition[] = [
  REFUSED,
  perPeer('gauge', 'quorumcast_peer_connected', '1 while the link to the peer is up', (peer) =>
    peer.connected ? 1 : 0,
  ),
  {
    name: 'quorumcast_peer_away_seconds',
    help: 'How long the link to the peer has been down, with the reason of its last failure',
    kind: 'gauge',
    labels: ['peer', 'reason'],
    read: ({ peers }) =>
      peers.flatMap(({ name, connected, reasonCode = 'not-connected', sinceMs }) =>
        connected ? [] : [{ labels: { peer: name, reason: reasonCode }, value: sinceMs / 1_000 }],
      ),
  },
  perPeer('gauge', 'quorumcast_peer_rtt_seconds', 'Last round trip to the peer', ({ rttMs }) =>
    rttMs === undefined ? undefined : rttMs / 1_000,
  ),
  perPeer(
    'counter',
    'quorumcast_peer_reconnects_total',
    'Links to the peer after the first',
    ({ reconnects }) => reconnects,
  ),
  perPeer(
    'gauge',
    'quorumcast_peer_queue_bytes',
    'Bytes queued for the peer',
    ({ queuedBytes }) => queuedBytes,
  ),
  perPeer(
    'counter',
    'quorumcast_peer_limited_total',
    'How often the peer exceeded a rate limit',
    ({ limited }) => limited,
  ),
  perPeer(
    'counter',
    'quorumcast_network_sent_bytes_total',
    'Bytes of frames sent to the peer',
    ({ sentBytes }) => sentBytes,
  ),
  perPeer(
    'counter',
    'quorumcast_network_received_bytes_total',
    'Bytes of frames received from the peer',
    ({ receivedBytes }) => receivedBytes,
  ),
];

const PROTOCOL: readonly MetricDefinition[] = [
  {
    name: 'quorumcast_deliveries_total',
    help: 'Messages delivered here, by their sender, those before the last start included',
    kind: 'counter',
    labels: ['peer'],
    read: ({ status }) =>
      status.streams.map(({ name, delivered }) => ({ labels: { peer: name }, value: delivered })),
  },
  gauge('quorumcast_instances_active', 'Instances begun and not delivered here', ({ status }) =>
    status.streams.reduce((sum, { open }) => sum + open, 0),
  ),
  gauge(
    'quorumcast_instances_behind',
    'Instances that f+1 members have delivered and this one has not',
    ({ status }) => status.streams.reduce((sum, { behind }) => sum + behind, 0),
  ),
  gauge(
    'quorumcast_behind_seconds',
    'How long this member has been behind the others without a break',
    ({ status }) => (status.behindMs ?? 0) / 1_000,
  ),
  gauge(
    'quorumcast_streams_beyond',
    'Senders whose next message f+1 peers no longer keep',
    ({ status }) => status.streams.filter(({ beyond }) => beyond).length,
  ),
  gauge(
    'quorumcast_skipped_messages',
    'Skipped messages in what is kept: gaps for readers',
    ({ status }) => status.skipped,
  ),
  gauge(
    'quorumcast_instances_stalled',
    'Streams whose lowest open instance has waited for more than five seconds',
    ({ status }) => status.stalled,
  ),
  gauge(
    'quorumcast_oldest_undelivered_age_seconds',
    'How long the longest waiting instance has waited; 0 if none is open',
    ({ status }) => Math.max(0, ...status.streams.map(({ waitingMs }) => waitingMs)) / 1_000,
  ),
  gauge(
    'quorumcast_agreements_under_way',
    'Agreements that this member takes part in',
    ({ status }) => status.agreements.underWay,
  ),
  gauge(
    'quorumcast_agreements_undecided',
    'Agreements in which this node made a proposal and that are not decided here',
    ({ status }) => status.agreements.undecided,
  ),
  counter(
    'quorumcast_agreements_decided_total',
    'Agreements decided here since the start',
    ({ status }) => status.agreements.decided,
  ),
  counter(
    'quorumcast_agreement_messages_dropped_total',
    'Agreement messages dropped for lack of capacity',
    ({ status }) => status.agreements.dropped,
  ),
  {
    name: 'quorumcast_evidence_total',
    help: 'Protocol violations of a peer seen here, by code',
    kind: 'counter',
    labels: ['peer', 'kind'],
    read: ({ evidence }) =>
      evidence.map(({ name, code, count }) => ({ labels: { peer: name, kind: code }, value: count })),
  },
];

const NODE: readonly MetricDefinition[] = [
  gauge(
    'quorumcast_pending_messages',
    'Own messages that wait for room in the window',
    ({ status }) => status.pending.messages,
  ),
  gauge(
    'quorumcast_pending_bytes',
    'Bytes of own messages that wait for room in the window',
    ({ status }) => status.pending.bytes,
  ),
  ofOrder(
    'counter',
    'quorumcast_ordered_total',
    'Messages with an index in the total order',
    (order) => order.ordered,
  ),
  ofOrder(
    'gauge',
    'quorumcast_order_waiting_messages',
    'Delivered messages without an index in the order',
    (order) => order.waiting,
  ),
  ofOrder(
    'gauge',
    'quorumcast_order_waiting_seconds',
    'How long the oldest delivered message has waited for an index',
    (order) => order.waitingMs / 1_000,
  ),
  perLeader(
    'gauge',
    'quorumcast_order_leader_suspended',
    '1 while the member does not lead, since it was late',
    ({ suspendedUntil }) => (suspendedUntil === undefined ? 0 : 1),
  ),
  perLeader(
    'counter',
    'quorumcast_order_leader_suspensions_total',
    'How often the member was suspended as a leader in this epoch',
    ({ suspensions }) => suspensions,
  ),
  ofRecord('quorumcast_record_entries', 'Entries in the record', ({ size }) => size),
  ofRecord(
    'quorumcast_record_certified_entries',
    'Entries under the newest checkpoint',
    ({ certified }) => certified,
  ),
  ofRecord(
    'quorumcast_record_missing_entries',
    'Entries that this member has yet to fetch',
    ({ missing }) => missing,
  ),
  ofRecord(
    'quorumcast_record_bytes',
    'Estimated size of the record, which retention does not limit',
    ({ bytes }) => bytes,
  ),
  gauge(
    'quorumcast_consumer_lag_messages',
    'Messages that the slowest named consumer has not acknowledged',
    ({ status }) => status.consumers.lag,
  ),
  counter(
    'quorumcast_consumer_lost_messages_total',
    'Messages deleted before a named consumer had acknowledged them',
    ({ status }) => status.consumers.lost,
  ),
  counter(
    'quorumcast_storage_dropped_messages_total',
    'Delivered messages that were deleted',
    ({ status }) => status.storage.first - 1,
  ),
  gauge(
    'quorumcast_storage_bound_bytes',
    'Upper bound on the bytes of the log; 0 in memory',
    ({ status }) => status.storage.boundBytes,
  ),
  {
    name: 'quorumcast_storage_free_ratio',
    help: 'Free fraction of the file system of the data directory',
    kind: 'gauge',
    labels: [],
    read: ({ diskFree }) => (diskFree === undefined ? [] : one(diskFree)),
  },
  gauge(
    'quorumcast_storage_earlier_bytes',
    'Bytes that the logs of earlier epochs take on disk',
    ({ status }) => status.storage.earlierBytes,
  ),
  gauge('quorumcast_storage_bytes', 'Bytes that the log takes on disk', ({ status }) => status.storage.bytes),
  gauge(
    'quorumcast_storage_position',
    'Sequence number of the last durable record of the log',
    ({ status }) => status.storage.position,
  ),
  gauge(
    'quorumcast_storage_fsync_seconds',
    'How long the last write and sync of the log took',
    ({ status }) => status.storage.syncMs / 1_000,
  ),
  gauge(
    'quorumcast_memory_bound_bytes',
    'Upper bound on the memory of the protocol',
    ({ status }) => status.memoryBoundBytes,
  ),
  perResource(
    'quorumcast_host_limit_used_ratio',
    'Used fraction of a limit that the host sets',
    ({ used, max }) => used / max,
  ),
  perResource(
    'quorumcast_host_limit_too_low',
    '1 if a limit of the host is below what a member under load needs',
    ({ max, needed }) => Number(max < needed),
  ),
];

/** A histogram, which is filled as messages are delivered. */
export const DELIVERY_LATENCY: Pick<MetricDefinition, 'name' | 'help'> = {
  name: 'quorumcast_delivery_latency_seconds',
  help: 'From accepting an own message to delivering it here',
};

/** The metrics that are read from the node. The build lists them in the manual. */
export const CATALOG: readonly MetricDefinition[] = [
  ...CLUSTER,
  ...PEERS,
  ...PROTOCOL,
  ...NODE,
  ...MACHINES,
  ...PUBLIC,
];
