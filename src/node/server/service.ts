import type { createLogger } from '../client/log/index.ts';
import type { startHttp, startPublic, startStudio } from './http/index.ts';
import type { createMetrics } from './metrics/index.ts';

/** The services of a node that runs as a separate program. */
export interface NodeService {
  readonly createLogger: typeof createLogger;
  readonly createMetrics: typeof createMetrics;
  readonly startHttp: typeof startHttp;
  readonly startPublic: typeof startPublic;
  readonly startStudio: typeof startStudio;
}

/** Loads them lazily, so that programs that only use the library need neither the time nor the memory. */
export async function loadNodeService(): Promise<NodeService> {
  const [http, log, metrics] = await Promise.all([
    import('./http/index.ts'),
    import('../client/log/index.ts'),
    import('./metrics/index.ts'),
  ]);
  return {
    createLogger: log.createLogger,
    createMetrics: metrics.createMetrics,
    startHttp: http.startHttp,
    startPublic: http.startPublic,
    startStudio: http.startStudio,
  };
}
