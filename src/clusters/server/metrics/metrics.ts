import { statfsSync } from 'node:fs';
import {
  Counter,
  collectDefaultMetrics,
  Gauge,
  Histogram,
  type Metric as PromMetric,
  Registry,
} from '#prom-client';
import { nodeBehind } from '../../../node/node.ts';
import type { Evidence, NodeStatus, PeerView, QuorumcastNode } from '../../host/options/api.ts';
import { hostLimits } from '../../host/platform/host-limits.ts';
import { CATALOG, DELIVERY_LATENCY } from './catalog.ts';
import { LATENCY_BUCKETS, type MetricKind, type MetricSample, type NodeReading } from './metric.ts';
import { publicCountsOf } from './public.ts';
import { Samples } from './samples.ts';
import { Traffic } from './traffic.ts';

/** The metrics of one node. */
export interface NodeMetrics {
  /** Media type of `text`. */
  readonly contentType: string;
  /** Recent samples for the charts of the status page. The HTTP server triggers the sampling. */
  readonly samples: Samples;
  /** Shared by all listeners of the node. */
  readonly traffic: Traffic;
  /** All metrics in the text format of Prometheus. */
  text(): Promise<string>;
  /** Records the time from the acceptance of an own message to its delivery here. */
  onDelivered(latencySeconds: number): void;
  /** Names of all metrics, including those of the process. */
  names(): readonly string[];
}

/** The part of a node that metrics read. */
export type Measured = Pick<QuorumcastNode, 'status' | 'peers' | 'evidence'>;

/** The metrics of a node, in a separate registry. They are read from the node on each request. */
export function createMetrics(node: Measured): NodeMetrics {
  const registry = Registry.merge([processMetrics()]);
  const latency = new Histogram({
    ...DELIVERY_LATENCY,
    buckets: [...LATENCY_BUCKETS],
    registers: [registry],
  });
  const fills = CATALOG.map((entry) => {
    const { name, help, labels: labelNames, kind, read } = entry;
    const metric = metricOf(kind, { name, help, labelNames, registers: [registry] });
    return (reading: NodeReading): void => fill(metric, read(reading));
  });
  const samples = new Samples();
  const traffic = trafficOf(node);
  for (const metric of traffic.metrics) registry.registerMetric(metric as PromMetric);
  return {
    contentType: registry.contentType,
    samples,
    traffic,
    text: () => {
      const reading = readingOf(node);
      for (const refill of fills) refill(reading);
      return registry.metrics();
    },
    onDelivered: (latencySeconds) => {
      latency.observe(latencySeconds);
      samples.onDelivered(latencySeconds * 1_000);
    },
    names: () => registry.getMetricsAsArray().map(({ name }) => name),
  };
}

const TRAFFIC = new WeakMap<object, Traffic>();

function trafficOf(node: Measured): Traffic {
  const owner = nodeBehind(node) ?? node;
  const traffic = TRAFFIC.get(owner) ?? new Traffic();
  TRAFFIC.set(owner, traffic);
  return traffic;
}

let ofProcess: Registry | undefined;

/** Process-wide metrics, shared by all nodes in the process, because their timers and observers run until it exits. */
function processMetrics(): Registry {
  if (ofProcess === undefined) {
    ofProcess = new Registry();
    collectDefaultMetrics({ register: ofProcess });
  }
  return ofProcess;
}

function readingOf(node: Measured): NodeReading {
  const status: NodeStatus = node.status();
  const peers: readonly PeerView[] = node.peers();
  const evidence: readonly Evidence[] = node.evidence();
  const proposals = nodeBehind(node)?.votes?.view();
  const diskFree = diskFreeOf(nodeBehind(node)?.ports.storage.dataDir);
  return {
    status,
    peers,
    evidence,
    clients: publicCountsOf(node),
    proposals,
    limits: hostLimits(),
    diskFree,
  };
}

function diskFreeOf(dataDir: string | undefined): number | undefined {
  try {
    const { bavail = 0, blocks = 0 } = dataDir === undefined ? {} : statfsSync(dataDir);
    return blocks === 0 ? undefined : bavail / blocks;
  } catch {
    return undefined;
  }
}

type Metric = Gauge<string> | Counter<string>;

function metricOf(
  kind: MetricKind,
  options: { name: string; help: string; labelNames: readonly string[]; registers: Registry[] },
): Metric {
  return kind === 'counter' ? new Counter<string>(options) : new Gauge<string>(options);
}

/** Sets a metric to the values of the node. */
function fill(metric: Metric, samples: readonly MetricSample[]): void {
  metric.reset();
  for (const { labels, value } of samples) metric.inc(labels ?? {}, value);
}
