import { nodeBehind } from '../../../node/node.ts';
import type { QuorumcastNode } from '../../host/options/api.ts';
import type { MetricDefinition, MetricKind, PublicCounts } from './metric.ts';

const COUNTS = new WeakMap<object, PublicCounts>();

/** Returns the counts of a node, which the operator's interface reads and the public listener writes. */
export function publicCountsOf(node: Pick<QuorumcastNode, 'status'>): PublicCounts {
  const owner = nodeBehind(node) ?? node;
  const counts = COUNTS.get(owner) ?? {
    requests: new Map(),
    commands: { accepted: 0, refused: 0, failed: 0 },
    limited: { address: 0, key: 0, connections: 0, total: 0, memory: 0 },
    connections: 0,
    queries: 0,
    watches: 0,
  };
  COUNTS.set(owner, counts);
  return counts;
}

function by(
  kind: MetricKind,
  name: string,
  help: string,
  label: string,
  counts: (all: PublicCounts) => Iterable<[unknown, number]>,
): MetricDefinition {
  return {
    name,
    help,
    kind,
    labels: [label],
    read: ({ clients }) =>
      [...counts(clients)].map(([key, value]) => ({ labels: { [label]: String(key) }, value })),
  };
}

/** The metrics of the public listener. */
export const PUBLIC: readonly MetricDefinition[] = [
  by(
    'counter',
    'quorumcast_public_requests_total',
    'Responses of the public listener',
    'status',
    ({ requests }) => requests,
  ),
  by(
    'counter',
    'quorumcast_public_commands_total',
    'Client commands received by the public listener: accepted, refused, or failed without a receipt',
    'outcome',
    ({ commands }) => Object.entries(commands),
  ),
  by(
    'counter',
    'quorumcast_public_limited_total',
    'Requests and connections refused because of the limit for an address, a key, connections, all addresses or memory',
    'limit',
    ({ limited }) => Object.entries(limited),
  ),
  {
    name: 'quorumcast_public_connections',
    help: 'Open connections of the public listener',
    kind: 'gauge',
    labels: [],
    read: ({ clients }) => [{ value: clients.connections }],
  },
  {
    name: 'quorumcast_public_queries_total',
    help: 'Runs of client queries, including the reruns of watches',
    kind: 'counter',
    labels: [],
    read: ({ clients }) => [{ value: clients.queries }],
  },
  {
    name: 'quorumcast_public_watches',
    help: 'Watched queries for which clients are waiting',
    kind: 'gauge',
    labels: [],
    read: ({ clients }) => [{ value: clients.watches }],
  },
];
