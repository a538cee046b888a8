import { startHttp } from '../../src/clusters/server/http/server.ts';
import { createMetrics } from '../../src/clusters/server/metrics/metrics.ts';

const ignore = () => undefined;

/** Serves the operator's interface as `dev` does, without a token, until the node closes. For tests that are not about access. */
export async function serveOpen(node, { listen }: { readonly listen: string }) {
  const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };
  const server = await startHttp({ node, listen, logger, metrics: createMetrics(node), withoutToken: true });
  node.closed.then(server.close, server.close);
  return server;
}
