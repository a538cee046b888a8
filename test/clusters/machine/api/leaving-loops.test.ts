// Every iterator of a node, a machine and a test cluster's client can be left while it waits.
import { expect, onTestFinished, test } from 'vitest';
import { replicate } from '../../../../src/index.ts';
import { createTestCluster } from '../../../../src/testing.ts';

const DONE = { done: true, value: undefined };
const rules = { clients: true, transact: () => null, clientQueries: { same: () => 1 } };

const LOOPS = {
  'node.deliveries': ({ node }, options) => node.deliveries({ from: 'now', ...options }),
  'node.deliveryBatches': ({ node }, options) => node.deliveryBatches({ from: 'now', ...options }),
  'node.ordered': ({ node }, options) => node.ordered({ from: 'now', ...options }),
  'node.orderedBatches': ({ node }, options) => node.orderedBatches({ from: 'now', ...options }),
  'machine.events': ({ machine }, options) => machine.events('quiet', options),
  'client.events': ({ client }, options) => client.events('quiet', options),
  async 'client.watch'({ client }, options) {
    const watch = client.watch('same', undefined, options);
    await watch.next();
    return watch;
  },
};

test.each(Object.keys(LOOPS))('return and the signal end %s while it waits', async (name) => {
  const cluster = await createTestCluster({ n: 1, ordered: true });
  onTestFinished(() => cluster.close());
  const [node] = cluster.nodes;
  const world = { node, machine: await replicate(node, rules), client: cluster.client('anna') };
  await world.client.submit({});
  for (const how of ['return', 'signal']) {
    const end = new AbortController();
    const loop = await LOOPS[name](world, { signal: end.signal });
    const next = loop.next();
    for (let turn = 0; turn < 20; turn += 1) await undefined;
    if (how === 'return') expect(await loop.return()).toEqual(DONE);
    else end.abort();
    expect(await next).toEqual(DONE);
  }
});
