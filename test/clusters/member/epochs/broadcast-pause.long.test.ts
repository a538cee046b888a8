import { expect, test } from 'vitest';
import type { NodeOptions } from '../../../../src/clusters/host/options/api.ts';
import { EpochCluster, moved, NAMES } from '../../../kit/epochs.ts';
import { take } from '../../../kit/node.ts';

/** A member whose change of epoch waits for the others. `resume` starts them, and returns the first deliveries. */
async function paused(options: Partial<NodeOptions> = {}) {
  const stage = await EpochCluster.make(NAMES);
  const node = await stage.start('p0', options);
  await node.changeEpoch(moved(stage));
  const resume = async (count: number): Promise<string[]> => {
    await Promise.all(NAMES.slice(1).map((name) => stage.start(name)));
    return take(node.deliveries(), count);
  };
  return { node, resume };
}

test('a caller may reuse its buffer, options and keys while its broadcast waits', async () => {
  const { node, resume } = await paused();
  const buffer = Buffer.from('one');
  const options = { idempotencyKey: 'first' };
  const idempotencyKeys = ['second'];
  const single = node.broadcast(buffer, options);
  buffer.write('two');
  const list = node.broadcastMany([buffer], { idempotencyKeys });
  buffer.write('bad');
  options.idempotencyKey = 'third';
  idempotencyKeys[0] = 'fourth';
  expect(await resume(2)).toEqual(['one', 'two']);
  await Promise.all([single, list]);
  expect(['first', 'second'].map((key) => node.usedKey(key)?.seq)).toEqual([1, 2]);
});

test('broadcasts keep the order of their calls, with a signal or without; aborted ones are left out', async () => {
  const { node, resume } = await paused();
  const [patient, impatient] = [new AbortController(), new AbortController()];
  const first = node.broadcast('one', { signal: patient.signal });
  const aborted = node.broadcast('never', { signal: impatient.signal });
  const others = [node.broadcast('two'), node.broadcastMany(['three'])];
  impatient.abort();
  await expect(aborted).rejects.toMatchObject({ code: 'ERR_ABORTED' });
  expect(await resume(3)).toEqual(['one', 'two', 'three']);
  await Promise.all([first, ...others]);
});

test('wrong calls are refused at once, as at any other time', async () => {
  const { node } = await paused();
  const refused = (call: Promise<unknown>) => expect(call).rejects.toMatchObject({ code: 'ERR_USAGE' });
  for (const wrong of [null, 7, [1, 2], new ArrayBuffer(3)]) {
    await refused(node.broadcast(wrong as never));
    await refused(node.broadcastMany([wrong as never]));
  }
  await refused(node.broadcastMany([]));
  await refused(node.broadcastMany('one' as never));
  await refused(node.broadcast('one', { signal: 5 } as never));
  await refused(node.broadcast('one', { key: 'first' } as never));
  await refused(node.broadcastMany(['one'], null as never));
});

test('what waits is bounded in bytes and messages, and an aborted call makes room', async () => {
  const { node, resume } = await paused({ limits: { pendingBytes: 1_048_576 } });
  const long = '€'.repeat(200_000);
  const caller = new AbortController();
  const first = node.broadcast(long, { signal: caller.signal });
  const full = { code: 'ERR_BACKLOG_FULL' };
  await expect(node.broadcast(long)).rejects.toMatchObject(full);
  await expect(node.broadcastMany(new Array(10_000).fill(''))).rejects.toMatchObject(full);
  caller.abort();
  await expect(first).rejects.toMatchObject({ code: 'ERR_ABORTED' });
  const [sent] = await Promise.all([node.broadcast(long), resume(1)]);
  expect(sent.seq).toBe(1);
});

test.each(['a call', 'its signal'])('a waiting broadcast fails if the node is closed by %s', async (how) => {
  const owner = new AbortController();
  const { node } = await paused({ signal: owner.signal });
  const held = node.broadcast('never');
  if (how === 'a call') await node.close();
  else owner.abort();
  await node.closed;
  await expect(held).rejects.toMatchObject({ code: 'ERR_CLOSED', definite: true });
  await expect(node.broadcast('later')).rejects.toMatchObject({ code: 'ERR_CLOSED' });
});

test('draining refuses waiting and new broadcasts at once', async () => {
  const { node } = await paused();
  const held = node.broadcast('before');
  await node.drain();
  for (const call of [held, node.broadcast('after')])
    await expect(call).rejects.toMatchObject({ code: 'ERR_CLOSED', definite: true });
});
