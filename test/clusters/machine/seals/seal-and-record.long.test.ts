import { expect, test } from 'vitest';
import { bank, Scene } from '../../../kit/scene.ts';

test('no member signs a seal before the record up to its index, so a quorum that dies leaves a usable state', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, bank());
  const signed = scene.ids.map(() => []);
  for (let round = 0; round < 5; round += 1) {
    // Members hurry for some seconds after a start.
    await scene.pass(5_000 + 30 * round);
    const before = scene.status(0).seal?.index ?? 0;
    await scene.submit(0, { to: 'ann', amount: 1 });
    const waiting = new Set(scene.ids);
    await scene.until(() => {
      for (const id of waiting) {
        const index = scene.status(id).seal?.index ?? 0;
        if (index > before && waiting.delete(id))
          signed[id].push(scene.node(id).record.cosigning.stated >= index);
      }
      return waiting.size === 0;
    });
  }
  expect(signed).toEqual(Array(4).fill(Array(5).fill(true)));
});
