import { Counter, collectDefaultMetrics, Gauge, Registry } from '#prom-client';
import type { RelayStats } from './stats.ts';

const COUNTERS = [
  ['receivedMessages', 'received_messages_total', 'WebSocket messages from clients.'],
  ['receivedPackets', 'received_packets_total', 'The packets in those messages, with claims and probes.'],
  ['forwarded', 'packets_total', 'Messages sent to clients, with responses to probes.'],
  ['forwardedBytes', 'bytes_total', 'The bytes of those messages.'],
] as const;
const GAUGES = [
  ['rooms', 'rooms', 'Rooms with a connection.'],
  ['connections', 'connections', 'Open WebSockets.'],
  ['backlogBytes', 'backlog_bytes', 'What waits for slow readers.'],
] as const;

/** The figures of the process are collected once, however many relays it runs. */
const processMetrics = new Registry();
collectDefaultMetrics({ register: processMetrics });

/** Returns the metrics in the text format of Prometheus. They name no room and no address. */
export async function metricsOf(
  stats: RelayStats,
): Promise<{ readonly type: string; readonly text: string }> {
  const registry = new Registry();
  const named = (name: string, help: string) => ({
    name: `quorumcast_relay_${name}`,
    help,
    registers: [registry],
  });
  for (const [key, name, help] of COUNTERS) new Counter(named(name, help)).inc(stats[key]);
  for (const [key, name, help] of GAUGES) new Gauge(named(name, help)).set(stats[key]);
  const refused = new Counter({
    ...named('refused_total', 'Connections closed, senders paused and packets dropped, by limit or check.'),
    labelNames: ['cause'],
  });
  for (const [cause, count] of Object.entries(stats.refused)) refused.inc({ cause }, count);
  return { type: registry.contentType, text: await Registry.merge([registry, processMetrics]).metrics() };
}
