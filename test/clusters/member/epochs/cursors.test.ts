import { expect, test } from 'vitest';
import { cursorTags } from '../../../../src/node/cursor-tags.ts';
import { sha256 } from '../../../group/invariants/kit.ts';
import { addressesOf, EpochCluster } from '../../../kit/epochs.ts';
import { until } from '../../../kit/node.ts';

test('a cursor outlasts a change of epoch and a restart', async () => {
  const stage = await EpochCluster.make(['p0']);
  const node = await stage.start('p0');
  for (const text of ['one', 'two']) await node.broadcast(text, { waitFor: 'delivered' });
  const { cursor } = (await node.deliveries().next()).value;
  await node.changeEpoch(
    stage.next({ addresses: new Map([['p0', [...addressesOf(stage, 'p0'), '127.0.0.1:9']]]) }),
  );
  await until(() => node.cluster.epoch === 2, 20_000);
  await node.close();
  const again = await stage.start('p0');
  expect((await again.deliveries({ from: cursor }).next()).value.text()).toBe('two');
});

test('the tags are as documented, and earlier ones still count once a cluster has got a record', () => {
  const first = { name: 'shop', digest: new Uint8Array(32).fill(0x11) };
  const tagsWith = (record) => {
    const tags = cursorTags({ first, present: () => ({ record }), isFixed: false, sha256 });
    return [tags('d'), tags('o')];
  };
  const origin = `quorumcast/shop/${'0123456789abcdef'.repeat(2)}`;
  expect(tagsWith(undefined)).toEqual([['11111111'], ['8d9001d3']]);
  expect(tagsWith({ origin, midway: false })).toEqual([['01234567'], ['01234567']]);
  expect(tagsWith({ origin, midway: true })).toEqual([
    ['01234567', '11111111'],
    ['01234567', '8d9001d3'],
  ]);
});
