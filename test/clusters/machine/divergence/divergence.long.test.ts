import { expect, test } from 'vitest';
import { variants } from '../../../kit/runs.ts';
import { bank, counter, Scene } from '../../../kit/scene.ts';

const FALSE_ROOT = Buffer.alloc(32, 1).toString('base64');

/** Submits some commands, of which one makes broken members differ. Returns its index. */
async function pay(scene, form) {
  const command = (amount, to = 'ann') => (form === counter ? amount : { to, amount });
  await scene.settle(Promise.all(Array.from({ length: 40 }, () => scene.machines[0].submit(command(1)))));
  const index = scene.ordered() + 1;
  const [, ...rest] = await scene.settle(
    Promise.allSettled(
      [command(7, 'bob'), command(1), command(1)].map((one) => scene.machines[0].submit(one)),
    ),
  );
  expect(rest.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled']);
  return index;
}

function located(scene, ids) {
  return scene.until(() => ids.every((id) => scene.status(id).divergence?.index !== undefined), 5_000);
}

test.each(
  variants(
    [
      [4, [3]],
      [5, [4]],
      [6, [4, 5]],
      [7, [4, 5, 6]],
      [10, [7, 8, 9]],
    ],
    4,
  ),
)(
  'of %i members, %j differ in a write: they name command and key, and repair themselves',
  async (n, broken) => {
    const scene = await Scene.open({ n });
    await scene.replicate(scene.ids, (id) => bank(broken.includes(id) ? 1 : 0));
    await scene.sync();
    const index = await pay(scene, bank);
    await located(scene, broken);
    for (const id of broken)
      expect(scene.status(id).divergence).toMatchObject({
        index,
        at: 'command',
        keys: ['["balance","bob"]'],
      });
    await scene.until(() => broken.every((id) => scene.status(id).state === 'running'), 10_000);
    await scene.submit(broken[0], { to: 'bob', amount: 1 });
    await scene.sync();
    await scene.certified(scene.ids);
    for (const id of scene.ids) {
      expect(scene.machines[id].query('balance', 'bob')).toBe(8);
      expect(scene.states[id].includes('diverged')).toBe(broken.includes(id));
    }
  },
);

test('a member that differs again and again gives up repairing, says how to go on, and does after a restart', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, (id) => counter(id === 3 ? 1 : 0));
  for (const repairs of [1, 2, 3]) {
    await scene.submit(0, 7);
    await scene.until(
      () => scene.status(3).repairs === repairs && scene.status(3).state === 'running',
      15_000,
    );
  }
  await scene.submit(0, 7);
  await scene.pass(20_000);
  expect(scene.status(3)).toMatchObject({ state: 'diverged', repairs: 3, waitsFor: [{ code: 'operator' }] });
  expect(scene.status(0)).toMatchObject({
    state: 'running',
    waitsFor: [{ code: 'differing', members: ['p3'] }],
  });
  await expect(scene.machines[3].submit(1)).rejects.toMatchObject({ code: 'ERR_DIVERGED', definite: true });
  scene.stop([3]);
  await scene.start([3]);
  await scene.replicate([3], counter());
  expect(scene.machines[3].failed?.code).toBe('ERR_DIVERGED');
  await scene.until(() => scene.status(3).state === 'running');
  expect(await scene.submit(3, 1)).toBe(29);
});

test('a reader that changes the state is found at the next seal, with the path', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, { ...counter(), initial: () => ({ total: 0, list: [3, 1, 2] }) });
  await scene.settle(scene.machines[3].sync());
  scene.machines[3].state.list.reverse();
  await scene.submit(0, 1);
  await located(scene, [3]);
  expect(scene.status(3).divergence).toMatchObject({ at: 'seal', keys: ['state.list[0]', 'state.list[2]'] });
  await scene.until(() => scene.status(3).state === 'running');
  expect(scene.machines[3].state).toEqual({ total: 1, list: [3, 1, 2] });
});

test.each([
  ['all differ', (id) => counter(id), ['state.total']],
  ['two stand against two', (id) => counter(id >> 1), ['state.total']],
  ['only results differ', (id) => ({ ...counter(), apply: (_, by) => (by === 7 ? id : by) }), []],
])('if %s, all stop and keep their states, also over a restart', async (_, rules, keys) => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, rules);
  const index = await pay(scene, counter);
  await located(scene, scene.ids);
  await scene.pass(2_000);
  const states = scene.machines.map(({ state }) => ({ ...state }));
  scene.stop(scene.ids);
  await scene.start(scene.ids);
  await scene.replicate(scene.ids, rules);
  for (const id of scene.ids) {
    expect(scene.status(id)).toMatchObject({ state: 'diverged', divergence: { index, at: 'command', keys } });
    expect(scene.machines[id].failed.hint).toMatch(/^keep every state/);
  }
  await scene.pass(10_000);
  const ordered = scene.ordered();
  await scene.pass(70_000);
  expect(scene.machines.map(({ state }) => state)).toEqual(states);
  expect(scene.ids.map((id) => scene.status(id).state)).toEqual(scene.ids.map(() => 'diverged'));
  // Where all differ, one seal at which that shows is enough.
  expect(scene.ordered()).toBe(ordered);
});

test('two against two ends when an operator gives one member the state of the other side', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, (id) => counter(id >> 1));
  await pay(scene, counter);
  await located(scene, scene.ids);
  for (const id of [0, 2]) await scene.settle(scene.machines[id].close());
  const [from, to] = [scene.servers[0].disk, scene.servers[2].disk];
  const [path, file] = [...from.names].find(([name]) => name.includes('state.state'));
  const copy = new file.constructor();
  copy.write({ position: 0, bytes: file.content.whole(), zeros: 0 });
  to.point(path.replace('p0', 'p2'), copy);
  await scene.replicate([0, 2], counter());
  await scene.until(() => scene.ids.every((id) => scene.status(id).state === 'running'));
  await scene.sync();
  expect(scene.machines.map(({ state }) => state.total)).toEqual([49, 49, 49, 49]);
});

test('false roots stop nobody, also those of one liar in each of two epochs', async () => {
  const scene = await Scene.open();
  let lies = 0;
  const lie = ({ kind, id, sizes }) => {
    if (kind !== 'probe') return undefined;
    lies += 1;
    return { kind: 'roots', id, roots: [[sizes[0], FALSE_ROOT]] };
  };
  await scene.replicate([0, 1], counter());
  const first = scene.impersonate(3, lie);
  await scene.submit(0, 1);
  await scene.pass(4_000);
  expect(scene.status(0).waitsFor).toMatchObject([{ code: 'differing', members: ['p3'] }]);
  first.close();
  const next = scene.next();
  await scene.settle(Promise.all(scene.ids.map((id) => scene.node(id).changeEpoch(next))));
  await scene.until(() => scene.ids.every((id) => scene.node(id).cluster.epoch === 2));
  lies = 0;
  scene.impersonate(2, lie);
  await scene.submit(0, 1);
  await scene.pass(6_000);
  expect(lies).toBeGreaterThan(0);
  expect(scene.status(0).waitsFor).toMatchObject([{ code: 'differing', members: ['p2'] }]);
  expect(scene.states.slice(0, 2)).toEqual([['running'], ['running']]);
});
