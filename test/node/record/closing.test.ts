import { expect, test } from 'vitest';
import { Scene } from '../../kit/scene.ts';

async function afterOneMessage() {
  const scene = await Scene.open();
  // The questions of the start are forgotten.
  await scene.pass(5_000);
  await scene.settle(scene.node(0).broadcast('one', { waitFor: 'ordered' }));
  expect(scene.node(0).status().record).toMatchObject({ size: 1, certified: 0 });
  return scene;
}

test('a member that closes first gets a checkpoint of its last messages', async () => {
  const scene = await afterOneMessage();
  const { record } = scene.node(0);
  await scene.settle(scene.node(0).close());
  expect(record.checkpoint()).toMatchObject({ size: 1 });
});

test('without a quorum it closes all the same', async () => {
  const scene = await afterOneMessage();
  scene.stop([1, 2]);
  const node = scene.node(0);
  const { record } = node;
  await scene.settle(node.close(), 2_000);
  expect([(await node.closed).clean, record.checkpoint()?.size ?? 0]).toEqual([true, 0]);
});
