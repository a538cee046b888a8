import { cpSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import type { QuorumcastNode } from '../../src/clusters/host/options/api.ts';
import { DISK } from '../../src/host/storage/disk.ts';
import { cursorAt } from '../kit/cursors.ts';
import { TestCluster } from '../kit/node.ts';

/** A single member with one ordered message. */
async function scene(disk = DISK) {
  const stage = new TestCluster({ members: 1, ordered: true });
  const dataDir = join(stage.folder, 'p0');
  const start = () => stage.start(0, { dataDir }, { disk });
  const node = await start();
  await node.broadcast('one', { waitFor: 'ordered' });
  /** What `kill -9` would leave now, and a node on that. */
  const image = () => {
    const copy = join(stage.folder, 'killed');
    cpSync(dataDir, copy, { recursive: true, filter: (path) => !basename(path).startsWith('lock') });
    return { file: join(copy, 'order.qco'), start: () => stage.start(0, { dataDir: copy }) };
  };
  return { node, start, image, file: join(dataDir, 'order.qco') };
}

/** With a new reader each time, as over HTTP. */
async function ackOfFirst(node: QuorumcastNode): Promise<() => Promise<void>> {
  for await (const { ack } of node.ordered({ consumer: 'billing', from: 'o0' })) return ack;
  return expect.fail('nothing is ordered');
}

test('an acknowledgement that cannot be written fails when it is repeated too, and stops an idle node', async () => {
  const full = Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' });
  const orderFiles = new Set<number>();
  let isFull = false;
  const { node, file } = await scene({
    ...DISK,
    async open(path, how) {
      const fd = await DISK.open(path, how);
      if (path.includes('order.qco')) orderFiles.add(fd);
      else orderFiles.delete(fd);
      return fd;
    },
    write: (fd, ...rest) => (isFull && orderFiles.has(fd) ? Promise.reject(full) : DISK.write(fd, ...rest)),
  });
  isFull = true;
  const failure = { code: 'ERR_STORAGE_FAILED', message: `cannot write ${file}: no space left` };
  const refused = (ack: () => Promise<void>) => expect(ack()).rejects.toMatchObject(failure);
  await Promise.all([refused(await ackOfFirst(node)), refused(await ackOfFirst(node))]);
  expect((await node.closed).error).toMatchObject(failure);
});

test('a consumer holds back the log from its first acknowledgement on, even if the order is lost after a kill', async () => {
  const { node, image } = await scene();
  await (await ackOfFirst(node))();
  const killed = image();
  await node.close();
  rmSync(killed.file);
  expect((await killed.start()).store.consumers().size).toBe(1);
});

test('a consumer holds back the log after a kill between the sync of its position and that of the log', async () => {
  const { node, image, file } = await scene();
  const killed = image();
  await (await ackOfFirst(node))();
  await node.close();
  cpSync(file, killed.file);
  expect((await killed.start()).store.consumers().size).toBe(1);
});

test('a deleted consumer does not come back after a kill', async () => {
  const { node, image } = await scene();
  await (await ackOfFirst(node))();
  await node.broadcast('two', { waitFor: 'ordered' });
  await node.deleteConsumer('billing');
  const killed = image();
  await node.close();
  const again = await killed.start();
  expect([again.consumers(), again.store.consumers().size]).toEqual([[], 0]);
});

/** A node whose consumer has lost its position. */
async function withoutFile() {
  const { node, start, file } = await scene();
  await (await ackOfFirst(node))();
  await node.close();
  rmSync(file);
  return start();
}

test('a consumer whose position was lost still holds back the log, and reads from the oldest message', async () => {
  const node = await withoutFile();
  expect(node.store.consumers().size).toBe(1);
  expect(node.consumers()).toMatchObject([{ name: 'billing', cursor: cursorAt('o0') }]);
  const { value: first } = await node.ordered({ consumer: 'billing' }).next();
  expect(first.text()).toBe('one');
  await first.ack();
  expect(node.consumers()).toMatchObject([{ name: 'billing', cursor: cursorAt('o1') }]);
});

test('a consumer whose position was lost can be deleted', async () => {
  const node = await withoutFile();
  expect(await node.deleteConsumer('billing')).toBe(true);
  expect([node.consumers(), node.store.consumers().size]).toEqual([[], 0]);
});
