import { expect, test } from 'vitest';
import { pause } from '../../src/runtime/clock.ts';
import { bank, Scene } from './scene.ts';

const COMMIT_MS = 6_000;

/** Lets every commit of a state take as long as one of a million scattered writes. */
function slowDown({ ports: { storage, clock } }) {
  const openState = storage.openState.bind(storage);
  storage.openState = async (...args) => {
    const store = await openState(...args);
    const commit = store.commit.bind(store);
    store.commit = (...parts) => pause(clock, COMMIT_MS).then(() => commit(...parts));
    return store;
  };
}

test('a proof gets its seal although other traffic makes the replicas save without a pause', async () => {
  const scene = await Scene.open();
  for (const id of scene.ids) slowDown(scene.node(id));
  await scene.replicate(scene.ids, bank());
  await scene.submit(0, { to: 'ann', amount: 1 });
  const filler = Array.from({ length: 16 }, () => new Uint8Array(8_000));
  scene.each = () => {
    if (scene.nowMs % 100 === 0)
      scene
        .node(3)
        .broadcastMany(filler)
        .catch(() => undefined);
  };
  await scene.run(2 * COMMIT_MS);
  await scene.submit(0, { to: 'ann', amount: 1 });
  expect((await scene.done(scene.machines[0].prove(['balance', 'ann']), 3 * COMMIT_MS)).value).toBe(2);
});

test('proofs that wait for a slow commit line up no seals behind it, so commands go on', async () => {
  const scene = await Scene.open();
  for (const id of scene.ids) slowDown(scene.node(id));
  await scene.replicate(scene.ids, bank());
  await scene.submit(0, { to: 'ann', amount: 1 });
  const proofs = Promise.all(scene.machines.map((machine) => machine.prove(['balance', 'ann'])));
  await scene.run(COMMIT_MS / 2);
  expect(await scene.done(scene.machines[1].submit({ to: 'bob', amount: 2 }), 1_000)).toBe(2);
  expect(await scene.done(proofs)).toHaveLength(4);
});
