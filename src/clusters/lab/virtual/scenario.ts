import { markBytes } from '../../../base/codec/mark.ts';
import type { Scenario } from '../../../lab/simulator/world/scenario.ts';

/** One run in this many has long messages. */
const LONG_EVERY = 4;
/** Limits for long messages. The log stores such payloads in a separate format, and a few of them fill a segment. */
const LONG = { payloadBytes: 20_000, bytesPerSender: 65_536 };

/**
 * Adapts a scenario for complete nodes: some seeds get long messages. `ordered` enables the total order, and raises the
 * payload limit so that a mark fits.
 */
export function nodesScenario(scenario: Scenario, ordered = false): Scenario {
  const isLong = scenario.seed % LONG_EVERY === 0;
  const long = isLong ? { ...scenario.limits, ...LONG } : scenario.limits;
  const messageBytes = isLong ? LONG.payloadBytes : scenario.messageBytes;
  if (!ordered) return { ...scenario, limits: long, messageBytes };
  const payloadBytes = Math.max(long.payloadBytes, markBytes(scenario.n, true));
  const bytesPerSender = Math.max(long.bytesPerSender, payloadBytes);
  return { ...scenario, limits: { ...long, payloadBytes, bytesPerSender, ordered }, messageBytes };
}
