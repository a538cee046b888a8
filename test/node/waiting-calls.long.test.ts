import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { replicate } from '../../src/clusters/member/replicate.ts';
import { DISK, type Disk } from '../../src/host/storage/disk.ts';
import { EpochCluster, NAMES } from '../kit/epochs.ts';
import { until, watchProcess } from '../kit/node.ts';

/** Four durable members. Each sync of `node` first calls `disk.beforeSync`. */
async function scene() {
  const stage = await EpochCluster.make(NAMES, true);
  const disk = { beforeSync: (): unknown => undefined };
  const sync: Disk['sync'] = async (fd) => {
    await disk.beforeSync();
    return DISK.sync(fd);
  };
  const node = await stage.start('p0', {}, { disk: { ...DISK, sync } });
  await Promise.all(NAMES.slice(1).map((name) => stage.start(name)));
  return { node, disk };
}

const failing = () => Promise.reject(new Error('EIO'));

test('calls of next that wait together get one message each, in order', async () => {
  const { node } = await scene();
  const calls = [node.deliveries(), node.ordered()].map((reader) => [1, 2, 3, 4].map(() => reader.next()));
  await node.broadcast('one', { waitFor: 'ordered' });
  await node.broadcastMany(['two', 'three'], { waitFor: 'ordered' });
  await node.broadcast('four');
  for (const results of calls)
    expect((await Promise.all(results)).map(({ value }) => value.text())).toEqual([
      'one',
      'two',
      'three',
      'four',
    ]);
});

test('a repeated ack fails as the first did, and the idle node stops', async () => {
  const stage = await EpochCluster.make(['alone']);
  let sync = DISK.sync;
  const node = await stage.start('alone', {}, { disk: { ...DISK, sync: (fd) => sync(fd) } });
  await node.broadcast('one');
  const { ack } = (await node.deliveries({ consumer: 'ledger' }).next()).value;
  sync = failing;
  const error = { code: 'ERR_STORAGE_FAILED' };
  expect(await Promise.allSettled([ack(), ack()])).toMatchObject([{ reason: error }, { reason: error }]);
  await expect(ack()).rejects.toMatchObject(error);
  expect(await node.closed).toMatchObject({ error });
});

test('a state machine tells the failure that stopped its node', async () => {
  const { node, disk } = await scene();
  const replica = await replicate(node, { initial: () => 0, apply: () => undefined });
  disk.beforeSync = failing;
  await expect(replica.submit(1)).rejects.toMatchObject({ code: 'ERR_CLOSED' });
  await until(() => replica.failed?.code === 'ERR_STORAGE_FAILED');
});

test('an ack and a sync after the close are not reported as unhandled', async () => {
  const { node } = await scene();
  const replica = await replicate(node, { initial: () => 0, apply: () => undefined });
  await node.broadcast('one');
  const { ack } = (await node.deliveries({ consumer: 'ledger' }).next()).value;
  await replica.close();
  await node.close();
  const { unhandled } = watchProcess();
  const calls = [ack(), replica.sync()];
  // Node reports them before its next turn.
  await setImmediate();
  expect(unhandled).toEqual([]);
  for (const call of calls) await expect(call).rejects.toMatchObject({ code: 'ERR_CLOSED' });
});

test('draining waits for a message that was accepted before a restart', async () => {
  const stage = await EpochCluster.make(NAMES);
  const before = await stage.start('p0');
  await before.broadcast('one');
  await before.close();
  const node = await stage.start('p0');
  const delivered = node.drain().then(() => node.status().delivered);
  await Promise.all(NAMES.slice(1).map((name) => stage.start(name)));
  expect(await delivered).toBe(1);
});

test.each(['deliveries', 'ordered'] as const)(
  'a signal ends a reader of %s within a batch and frees its name; its late ack moves nothing back',
  async (kind) => {
    const { node } = await scene();
    await node.broadcastMany(['one', 'two', 'three'], { waitFor: 'ordered' });
    const ending = new AbortController();
    const ended = node[kind]({ consumer: 'ledger', signal: ending.signal });
    const { value: first } = await ended.next();
    ending.abort();
    const { value: second } = await node[kind]({ consumer: 'ledger', from: first.cursor }).next();
    expect(await ended.next()).toMatchObject({ done: true });
    await Promise.all([second.ack(), first.ack()]);
    expect(node.consumers()).toMatchObject([{ cursor: second.cursor }]);
  },
);

test('a consumer of the order has no name that its ack could not store', async () => {
  const { node } = await scene();
  await node.broadcast('one');
  expect(() => node.ordered({ consumer: 'x'.repeat(1_024) })).toThrow('1 to 1023 bytes');
  await (await node.ordered({ consumer: 'x'.repeat(1_023) }).next()).value.ack();
});
