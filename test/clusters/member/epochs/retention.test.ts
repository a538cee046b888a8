import { expect, test } from 'vitest';
import { addressesOf, EpochCluster } from '../../../kit/epochs.ts';
import { errorOf, until } from '../../../kit/node.ts';
import { serveOpen } from '../../../kit/open-http.ts';

test('where an epoch has dropped its beginning, reading begins after it, although earlier epochs are kept', async () => {
  const stage = await EpochCluster.make(['p0']);
  const next = stage.next({ addresses: new Map([['p0', [...addressesOf(stage, 'p0'), '127.0.0.1:9']]]) });
  const node = await stage.start('p0', { retention: { bytes: 8_388_608, laggardBytes: 0 } });
  for (const text of ['one', 'two', 'three']) await node.broadcast(text, { waitFor: 'delivered' });
  await node.changeEpoch(next);
  await until(() => node.cluster.epoch === 2, 20_000);
  await node.broadcast('four', { waitFor: 'delivered' });
  expect((await node.deliveries().next()).value?.text()).toBe('one');

  const payload = Buffer.alloc(900_000, 'x');
  for (let i = 0; i < 24; i += 1) await node.broadcast(payload, { waitFor: 'delivered' });
  await until(() => node.status().storage.first > 5, 20_000);

  for await (const { seq } of node.deliveries({ from: 'start' })) if (seq === 28) break;
  // All that follows `d3` is not kept: its reader is told before it reads anything.
  for (const from of ['d0', 'd2', 'd3'])
    expect(await errorOf(() => node.deliveries({ from }).next())).toMatchObject({
      code: 'ERR_RETENTION',
      message: expect.stringContaining('delivery d4 is no longer kept'),
    });
  const kept = { sender: node.id, seq: 1 };
  expect((await node.delivery(kept))?.text()).toBe('one');
  expect(node.inspect(kept)?.explain).toBe('p0#1 is delivered here, in an earlier epoch.');
  expect(await errorOf(() => node.delivery({ sender: node.id, seq: 4 }))).toMatchObject({
    code: 'ERR_RETENTION',
  });

  const server = await serveOpen(node, { listen: '127.0.0.1:0' });
  const get = (query: string) => fetch(`http://${server.address}/v1/deliveries${query}`);
  expect((await get('?from=d0')).status).toBe(410);
  expect((await get('/stream?from=d0')).status).toBe(410);
  const lines = (await (await get('?from=start')).text()).trim().split('\n');
  expect(JSON.parse(lines.at(-1) ?? '')).toMatchObject({ seq: 28 });
});
