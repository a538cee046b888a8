import { expect, test } from 'vitest';
import { pause } from '../../../../src/node/clock.ts';
import { bank, Scene } from '../../../kit/scene.ts';

const COMMIT_MS = 6_000;

/** Lets every commit of a state take as long as one of a million scattered writes. Returns what tells whether one waits. */
function slowDown({ ports: { storage, clock } }) {
  const openState = storage.openState.bind(storage);
  let isCommitting = false;
  storage.openState = async (...args) => {
    const store = await openState(...args);
    const commit = store.commit.bind(store);
    store.commit = async (...parts) => {
      isCommitting = true;
      await pause(clock, COMMIT_MS);
      isCommitting = false;
      return commit(...parts);
    };
    return store;
  };
  return () => isCommitting;
}

test('a save between two seals, which other traffic can cause without a pause, holds back no ask', async () => {
  const scene = await Scene.open();
  const committing = scene.ids.map((id) => slowDown(scene.node(id)));
  await scene.replicate(scene.ids, bank());
  await scene.settle(scene.node(3).broadcast('no command', { waitFor: 'ordered' }));
  await scene.until(() => committing.every((isCommitting) => isCommitting()));
  await scene.submit(0, { to: 'ann', amount: 1 });
  const before = scene.ordered();
  const proof = scene.machines[0].prove(['balance', 'ann']);
  await scene.pass(COMMIT_MS / 6);
  expect(scene.ordered()).toBeGreaterThanOrEqual(before + 2);
  expect((await scene.settle(proof)).value).toBe(1);
});

test('proofs that wait for a slow commit line up no seals behind it, so commands go on', async () => {
  const scene = await Scene.open();
  for (const id of scene.ids) slowDown(scene.node(id));
  await scene.replicate(scene.ids, bank());
  await scene.submit(0, { to: 'ann', amount: 1 });
  const proofs = Promise.all(scene.machines.map((machine) => machine.prove(['balance', 'ann'])));
  await scene.pass(COMMIT_MS / 2);
  expect(await scene.settle(scene.machines[1].submit({ to: 'bob', amount: 2 }), 1_000)).toBe(2);
  expect(await scene.settle(proofs)).toHaveLength(4);
});
