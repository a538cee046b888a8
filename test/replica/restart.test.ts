import { expect, test } from 'vitest';
import { bank, Scene } from './scene.ts';

test('a member that loses power as it confirms a command starts with it again, without any peer', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, bank());
  let undecided = 0;
  for (let total = 1; total <= 4; total += 1) {
    const stopped = scene.machines[0].submit({ to: 'ann', amount: 1 }).then(() => {
      const { member } = scene.node(0).current;
      // The marks that have decided its index are heard, and not delivered yet.
      if (scene.ids.filter((id) => member.held(id).open > 0).length > 2) undecided += 1;
      for (const server of scene.servers) server.kill('before', true);
    });
    await scene.done(stopped);
    await scene.start([0]);
    await scene.replicate([0], bank());
    expect(scene.machines[0].query('balance', 'ann')).toBe(total);
    await scene.start([1, 2, 3]);
    await scene.replicate([1, 2, 3], bank());
  }
  expect(undecided).toBeGreaterThan(0);
});

/** Ends all members when a command of the first is delivered there and has no index, and starts that member alone. */
async function withUnorderedCommand() {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, bank());
  const node = scene.node(0);
  scene.machines[0].submit({ to: 'ann', amount: 1 }).catch(() => undefined);
  await scene.until(() => node.status().order.waiting > 0);
  for (const server of scene.servers) server.kill('before', false);
  await scene.start([0]);
  expect(scene.node(0).status().order).toMatchObject({ waiting: 1, ordered: 0 });
  return scene;
}

test('a start waits until the commands that the member may have confirmed are ordered', async () => {
  const scene = await withUnorderedCommand();
  const balance = scene.begin(0, bank()).then(() => scene.machines[0].query('balance', 'ann'));
  await scene.run(3_000);
  await scene.start([1, 2, 3]);
  expect(await scene.done(balance)).toBe(1);
});

test('without a quorum that wait ends', async () => {
  const scene = await withUnorderedCommand();
  await scene.replicate([0], bank());
  expect(scene.status(0)).toMatchObject({ index: 0 });
});
