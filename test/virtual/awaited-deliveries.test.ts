import { expect, test } from 'vitest';
import { Servers } from './servers.ts';

test('a node knows whether a program waits for its deliveries, or only for the order', async () => {
  const scene = new Servers();
  const ids = [0, 1, 2, 3];
  await scene.start(ids);
  const awaited = () => ids.map((id) => scene.node(id).readers.deliveries.isAwaited);
  const reads = [scene.node(0).deliveries(), scene.node(1).ordered()].map((reader) =>
    reader[Symbol.asyncIterator]().next(),
  );
  const sending = scene.node(2).broadcast('hello', { waitFor: 'delivered' });
  await scene.until(() => awaited()[2]);
  expect(awaited()).toEqual([true, false, true, false]);
  await Promise.all([...reads, sending, scene.pass(2_000)]);
  expect(awaited()).toEqual([false, false, false, false]);
  scene.stop(ids);
});
