import type { Logger } from '../../clusters/host/options/api.ts';
import { type HostLimit, hostLimits, limitTrouble } from '../../clusters/host/platform/host-limits.ts';

const EVERY_MS = 5_000;
/** The use of memory rises and falls with each garbage collection, so a limit is not reported each time. */
const AGAIN_MS = 600_000;

let timer: NodeJS.Timeout | undefined;

/**
 * Warns of the host's limits that are too low or nearly reached, until the process ends or calls this for its next node. A
 * process that reaches its limit on memory is killed, and cannot say why.
 */
export function watchLimits(logger: Logger): void {
  const warnedMs = new Map<HostLimit['resource'], number>();
  const check = (): void => {
    const nowMs = performance.now();
    for (const limit of hostLimits()) {
      const trouble = limitTrouble(limit);
      if (trouble === undefined || nowMs - (warnedMs.get(limit.resource) ?? -AGAIN_MS) < AGAIN_MS) continue;
      warnedMs.set(limit.resource, nowMs);
      logger.warn('host.limit', { resource: limit.resource, ...trouble });
    }
  };
  check();
  clearInterval(timer);
  timer = setInterval(check, EVERY_MS).unref();
}
