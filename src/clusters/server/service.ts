import type { createLogger } from '../host/logging/logger.ts';
import type { startPublic } from './http/public/server.ts';
import type { startHttp } from './http/server.ts';
import type { startStudio } from './http/studio-server.ts';
import type { createMetrics } from './metrics/metrics.ts';

/** The services of a node that runs as a separate program. */
export interface NodeService {
  readonly createLogger: typeof createLogger;
  readonly createMetrics: typeof createMetrics;
  readonly startHttp: typeof startHttp;
  readonly startPublic: typeof startPublic;
  readonly startStudio: typeof startStudio;
}

/**
 * Loads the HTTP servers, the logger and the metrics lazily, so that programs that only use the library spend neither
 * time nor memory on them.
 */
export async function loadNodeService(): Promise<NodeService> {
  const [{ startHttp }, { startPublic }, { startStudio }, { createLogger }, { createMetrics }] =
    await Promise.all([
      import('./http/server.ts'),
      import('./http/public/server.ts'),
      import('./http/studio-server.ts'),
      import('../host/logging/logger.ts'),
      import('./metrics/metrics.ts'),
    ]);
  return { createLogger, createMetrics, startHttp, startPublic, startStudio };
}
