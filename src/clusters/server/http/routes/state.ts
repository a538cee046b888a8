import { NAME_PATTERN } from '../../../../base/name.ts';
import { monotonicMs } from '../../../../host/platform/clock.ts';
import { hostLimits } from '../../../host/platform/host-limits.ts';
import { SAMPLES_SPAN_MS } from '../../metrics/samples.ts';
import { required, whole } from '../fields.ts';
import { jsonResponse, respond, route } from '../route.ts';
import { senderOf, unknownMessage } from '../views.ts';

/** The two parameters that name a message. */
export const REF = {
  sender: required('the sender, by name or by number', NAME_PATTERN, 'p0'),
  seq: whole('the sequence number of the message, from 1', 1, Number.MAX_SAFE_INTEGER),
};

export const status = route({
  method: 'GET',
  path: '/v1/status',
  operationId: 'getStatus',
  summary: 'The status of this node',
  answers: { 200: jsonResponse('Status', 'The status') },
  handle: ({ api }) => respond('Status', api.node.status()),
});

export const cluster = route({
  method: 'GET',
  path: '/v1/cluster',
  operationId: 'getCluster',
  summary: 'The cluster, its epoch and its thresholds',
  answers: { 200: jsonResponse('Cluster', 'The cluster') },
  handle: ({ api }) => respond('Cluster', api.node.cluster),
});

export const peers = route({
  method: 'GET',
  path: '/v1/peers',
  operationId: 'getPeers',
  summary: 'The other members as this node sees them',
  answers: { 200: jsonResponse('Peers', 'One entry per peer') },
  handle: ({ api }) => respond('Peers', { peers: api.node.peers() }),
});

export const evidence = route({
  method: 'GET',
  path: '/v1/evidence',
  operationId: 'getEvidence',
  summary: 'Protocol violations seen by this node, with proofs where there are any',
  answers: { 200: jsonResponse('Evidence', 'One entry per epoch, peer and kind') },
  handle: ({ api }) => respond('Evidence', { evidence: api.node.evidence() }),
});

export const samples = route({
  method: 'GET',
  path: '/v1/samples',
  operationId: 'getSamples',
  summary: 'Margin, rates and latencies of the last two minutes',
  answers: { 200: jsonResponse('Samples', 'One sample every two seconds, oldest first') },
  handle: ({ api: { metrics } }) =>
    respond('Samples', { spanMs: SAMPLES_SPAN_MS, samples: metrics.samples.recent(monotonicMs()) }),
});

export const host = route({
  method: 'GET',
  path: '/v1/host',
  operationId: 'getHostLimits',
  summary: 'The limits of this process on files and memory, and how much of each is used',
  answers: { 200: jsonResponse('HostLimits', 'One entry for each resource that has a known limit') },
  handle: () => respond('HostLimits', { limits: hostLimits() }),
});

export const trace = route({
  method: 'GET',
  path: '/v1/trace/{sender}/{seq}',
  operationId: 'getTrace',
  summary: 'What this node knows about a message: votes, and what is missing',
  parameters: { path: REF },
  answers: { 200: jsonResponse('Trace', 'The instance that carries the message') },
  problems: [404],
  handle: ({ api: { node }, path }) => {
    const sender = senderOf(node, path.sender);
    const view = node.inspect({ sender, seq: path.seq });
    if (view === undefined) throw unknownMessage(node.status(), sender, path.seq);
    return respond('Trace', view);
  },
});
