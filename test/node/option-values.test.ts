import { expect, onTestFinished, test } from 'vitest';
import { RETENTION_DEFAULT } from '../../src/clusters/host/options/defaults.ts';
import { limitsOf } from '../../src/clusters/host/options/options.ts';
import { keepsAll, retentionOf } from '../../src/clusters/host/options/store-notices.ts';
import { servePublic } from '../../src/clusters/server/serve.ts';
import { TestCluster } from '../kit/node.ts';

test('the library reads sizes, durations and `all` as the settings do', () => {
  expect(keepsAll(retentionOf({ bytes: 'all' }))).toBe(true);
  expect(retentionOf({ bytes: '64MiB', ageSeconds: '7d', laggardBytes: '1GiB' })).toMatchObject({
    bytes: 2 ** 26,
    ageSeconds: 604_800,
    laggardBytes: 2 ** 30,
  });
  expect(retentionOf({ bytes: undefined })).toEqual(RETENTION_DEFAULT);
  expect(limitsOf({ pendingBytes: '1MiB' }).pendingBytes).toBe(2 ** 20);
  for (const wrong of [{ bytes: '1MiB' }, { bytes: 'much' }, { messages: '1KiB' }, { ageSeconds: '1GiB' }])
    expect(() => retentionOf(wrong)).toThrow('must be an integer');
  expect(() => limitsOf({ backlogMessages: '1KiB' })).toThrow('must be an integer');
});

test('`servePublic` takes `*` for origins and values', async () => {
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
  const server = await servePublic(node, { listen: '127.0.0.1:0', origins: '*', values: '*' });
  onTestFinished(() => server.close());
  const answer = await fetch(`http://${server.address}/`, { headers: { origin: 'https://shop.example' } });
  expect([answer.status, (await answer.json()).values]).toEqual([200, true]);
});
