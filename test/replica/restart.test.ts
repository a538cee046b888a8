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
