import { rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { QuorumcastNode } from '../../src/node/index.ts';
import { TestCluster } from './kit.ts';

/** A single member with one ordered message. */
async function scene() {
  const stage = new TestCluster({ members: 1, ordered: true });
  const dataDir = join(stage.folder, 'p0');
  const start = () => stage.start(0, { dataDir });
  const node = await start();
  await node.broadcast('one', { waitFor: 'ordered' });
  return { node, start, file: join(dataDir, 'order.qco') };
}

/** With a new reader each time, as over HTTP. */
async function ackOfFirst(node: QuorumcastNode): Promise<() => Promise<void>> {
  for await (const { ack } of node.ordered({ consumer: 'billing', from: 'o0' })) return ack;
  return expect.fail('nothing is ordered');
}

test('an acknowledgement that cannot be written fails when it is repeated too, and stops an idle node', async () => {
  const { node, file } = await scene();
  const handle = await open(file);
  await handle.close();
  const full = Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' });
  const spy = vi.spyOn(Object.getPrototypeOf(handle), 'appendFile').mockRejectedValue(full);
  onTestFinished(() => spy.mockRestore());
  const failure = { code: 'ERR_STORAGE_FAILED', message: `cannot write ${file}: no space left` };
  const refused = (ack: () => Promise<void>) => expect(ack()).rejects.toMatchObject(failure);
  await Promise.all([refused(await ackOfFirst(node)), refused(await ackOfFirst(node))]);
  expect((await node.closed).error).toMatchObject(failure);
}, 8_000);

test('a consumer holds back the log after a restart, unless its position was lost with the file', async () => {
  const { node, start, file } = await scene();
  await (await ackOfFirst(node))();
  await node.close();
  const again = await start();
  expect(again.store.consumers().size).toBe(1);
  await again.close();
  rmSync(file);
  expect((await start()).store.consumers().size).toBe(0);
});
