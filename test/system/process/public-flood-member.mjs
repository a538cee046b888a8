// A member with a public listener and its default shares, for public-flood.long.test.ts. It answers each message with its figures.

import { startPublic } from '../../../dist/clusters/server/http/public/server.js';
import { createMetrics } from '../../../dist/clusters/server/metrics/metrics.js';
import { publicCountsOf } from '../../../dist/clusters/server/metrics/public.js';
import {
  createNode,
  generateIdentity,
  initCluster,
  makeCard,
  replicate,
  signCluster,
} from '../../../dist/index.js';

const identity = generateIdentity('p0');
const cluster = signCluster(
  initCluster([makeCard(identity, ['127.0.0.1:9'])], { name: 'flooded', ordered: true }),
  identity,
);
const node = await createNode({ cluster, identity, listen: '127.0.0.1:0', dataDir: false, logger: false });
const machine = await replicate(node, {
  clients: true,
  tickMs: 1_000,
  transact(tx, { length }) {
    tx.put(['long'], 'x'.repeat(60_000));
    return 'x'.repeat(length);
  },
});
// A full tile, whose payloads make an answer of 4 MiB.
await node.broadcastMany(Array(256).fill(new Uint8Array(16_000)), { waitFor: 'ordered' });
await machine.submit({ length: 0 });
await machine.clients.seal({ time: 1, index: machine.index });

const errors = [];
const ignore = () => undefined;
const { address } = await startPublic({
  node,
  metrics: createMetrics(node),
  // On a slow machine the first bodies would time out before the last ones have filled the memory.
  limits: { requestTimeoutMs: 240_000 },
  listen: '127.0.0.1:0',
  topics: ['quiet'],
  values: true,
  record: 'payloads',
  proxies: ['127.0.0.1'],
  logger: {
    debug: ignore,
    info: ignore,
    warn: ignore,
    error: (event, { cause }) => errors.push(`${event}: ${cause}`),
  },
});
const report = () => {
  const { limited, connections } = publicCountsOf(node);
  process.send({ address, errors, limited, connections, peakMiB: process.resourceUsage().maxRSS / 1_024 });
};
process.on('message', report).on('disconnect', () => process.exit());
report();
