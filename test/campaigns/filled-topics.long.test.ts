import { expect, test } from 'vitest';
import { encodeStep } from '../../src/campaigns/stalls/local-scheduler.ts';
import { Scene, TOPIC } from '../../src/campaigns/stalls/scene.ts';

const LIARS_INITIAL = {
  bit: encodeStep({ kind: 'initial', round: 0, sender: 0, value: 1 }),
  value: Uint8Array.of(1, 0, 0, 42),
};

test.each(['bit', 'value'])(
  'closing members pass on a decided %s, although they have echoed topics of a liar that fill their room',
  async (form) => {
    const scene = await Scene.open({ kind: 'group', form, n: 4, seed: 1 });
    const { world } = scene;
    scene.passes = (from, to, { topic }) => (topic === TOPIC ? to !== 3 : from !== 0);
    for (const to of [1, 2])
      for (let at = 0; at < (form === 'bit' ? 4 : 1); at += 1)
        scene.hand(0, to, [{ topic: `filler ${to} ${at}`, form, body: LIARS_INITIAL[form] }]);
    await world.pass(100);
    for (const id of [0, 1, 2]) scene.call(id);
    expect(await world.until(() => scene.waiting.size === 0, 1_000)).toBe(true);
    scene.kill(0);
    scene.passes = () => true;

    const closed = await world.wait(Promise.all([1, 2].map((id) => scene.member(id).group.close())));
    expect(closed.flatMap(({ leftBehind }) => leftBehind)).not.toContain('p03');
    scene.call(3);
    expect(await world.until(() => scene.waiting.size === 0, 1_000)).toBe(true);
    expect([scene.returned.size, scene.errors.size]).toEqual([1, 0]);
  },
);
