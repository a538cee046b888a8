import type { ProposalsView } from '../../../node/calls/epochs.ts';
import type { Evidence, NodeStatus, PeerView } from '../../host/options/api.ts';
import type { HostLimit } from '../../host/platform/host-limits.ts';

/** The buckets of the latency histograms, in seconds: from half a millisecond, one hop on loopback, to a minute. */
export const LATENCY_BUCKETS: readonly number[] = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60,
];

/** The state of a node at one point in time. */
export interface NodeReading {
  readonly status: NodeStatus;
  readonly peers: readonly PeerView[];
  readonly evidence: readonly Evidence[];
  readonly clients: PublicCounts;
  /** Undefined if the node cannot vote. */
  readonly proposals: ProposalsView | undefined;
  readonly limits: readonly HostLimit[];
  /** The free part of the data directory's file system, from 0 to 1; undefined if there is none, or the system does not say. */
  readonly diskFree?: number | undefined;
}

/** One line of a metric. */
export interface MetricSample {
  readonly labels?: Readonly<Record<string, string>>;
  readonly value: number;
}

/** `counter`: it only grows. */
export type MetricKind = 'gauge' | 'counter';

/** A metric and the source of its values. */
export interface MetricDefinition {
  readonly name: string;
  readonly help: string;
  readonly kind: MetricKind;
  readonly labels: readonly string[];
  readonly read: (reading: NodeReading) => readonly MetricSample[];
}

/** What the public listeners of one node have done. */
export interface PublicCounts {
  /** The number of responses, by HTTP status. */
  readonly requests: Map<number, number>;
  readonly commands: { accepted: number; refused: number; failed: number };
  readonly limited: { address: number; key: number; connections: number; total: number; memory: number };
  connections: number;
  /** The number of client queries run so far. `watches` is the number of watched queries that now wait for a change. */
  queries: number;
  watches: number;
}
