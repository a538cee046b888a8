import { expect, test } from 'vitest';
import { bank, Scene } from '../../../kit/scene.ts';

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
    await scene.settle(stopped);
    await scene.start([0]);
    await scene.replicate([0], bank());
    expect(scene.machines[0].query('balance', 'ann')).toBe(total);
    await scene.start([1, 2, 3]);
    await scene.replicate([1, 2, 3], bank());
  }
  expect(undecided).toBeGreaterThan(0);
});

test('a member that has lost a round in a crash does not start before it has the command again', async () => {
  const scene = await Scene.open();
  let lost = 0;
  for (let total = 1; total <= 8 && lost === 0; total += 1) {
    await scene.replicate(scene.ids, bank());
    // The order hears the marks of p3, and the log does not get them: as when a liar sends a second INITIAL.
    const { member } = scene.node(0).current;
    const handle = member.handle.bind(member);
    member.handle = (from, message) =>
      from === 3 && message.body?.kind === 'initial' ? [] : handle(from, message);
    const stopped = scene.machines[0].submit({ to: 'ann', amount: 1 }).then(() => {
      for (const server of scene.servers) server.kill('before', true);
      return scene.machines[0].index;
    });
    const confirmed = await scene.settle(stopped);
    await scene.start([0]);
    const balance = scene.begin(0, bank()).then(() => scene.machines[0].query('balance', 'ann'));
    if (scene.ordered() < confirmed) {
      lost += 1;
      await scene.pass(15_000);
      expect(scene.status(0)).toMatchObject({
        state: 'waiting',
        reasons: [expect.stringContaining('quorum')],
      });
    }
    await scene.start([1, 2, 3]);
    expect(await scene.settle(balance)).toBe(total);
    await scene.settle(scene.machines[0].close());
  }
  expect(lost).toBe(1);
});

/** Ends all members when a message of the first is delivered there and has no index, and starts that member alone. */
async function withUnordered(send, isNearlyOrdered) {
  for (let seed = 1; seed <= 20; seed += 1) {
    const scene = await Scene.open({ seed });
    await scene.replicate([0], bank());
    const node = scene.node(0);
    const isThere = () =>
      node.status().order.waiting > 0 && node.current.orderer.mayHaveLostRound === isNearlyOrdered;
    send(scene).catch(() => undefined);
    while (!isThere() && scene.ordered() === 0) await scene.pass(10);
    for (const server of scene.servers) server.kill('after', false);
    await scene.start([0]);
    const { orderer } = scene.node(0).current;
    if (scene.node(0).status().order.waiting > 0 && orderer.mayHaveLostRound === isNearlyOrdered)
      return scene;
  }
  throw new Error('no seed gives that moment');
}

test.each([
  [
    'a command that no round was about to order',
    (scene) => scene.machines[0].submit({ to: 'ann', amount: 1 }),
    false,
  ],
  ['a message that is no command', (scene) => scene.node(0).broadcast('text'), true],
])('a start without a quorum does not wait for %s', async (_, send, isNearlyOrdered) => {
  const scene = await withUnordered(send, isNearlyOrdered);
  await scene.replicate([0], bank());
  expect(scene.status(0)).toMatchObject({ index: 0 });
});
