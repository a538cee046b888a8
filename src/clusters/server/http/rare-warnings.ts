import { monotonicMs } from '../../../host/platform/clock.ts';
import type { Logger } from '../../host/options/api.ts';

const PAUSE_MS = 60_000;

/** Returns a `warn` for events that strangers can cause at will. It logs each event at most once a minute. */
export function rareWarnings(logger: Logger): Logger['warn'] {
  const warnedMs = new Map<string, number>();
  return (event, fields) => {
    if (monotonicMs() - (warnedMs.get(event) ?? Number.NEGATIVE_INFINITY) < PAUSE_MS) return;
    warnedMs.set(event, monotonicMs());
    logger.warn(event, fields);
  };
}
