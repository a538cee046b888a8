import { expect, test } from 'vitest';
import { alone } from '../../../kit/executor.ts';
import { DAY_MS, OFFERS } from '../../../kit/offers.ts';
import { Scene } from '../../../kit/scene.ts';

/** Four members that have run `OFFERS` and come to rest. */
async function resting() {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, OFFERS);
  await scene.submit(0, {});
  await scene.pass(15_000);
  return scene;
}

/** How far the time that a command sees is behind the true one. */
async function lagAt(scene, id) {
  const now = await scene.submit(id, {});
  return scene.nowMs - now;
}

test('an idle machine orders nothing and warns of nothing, also with a subscriber and a distant deadline', async () => {
  const scene = await resting();
  await scene.submit(0, { id: 1, forMs: DAY_MS });
  await scene.pass(8_000);
  const ordered = scene.ordered();
  await scene.settle(scene.machines[1].clients.events('news', { waitMs: 20_000 }));
  await scene.pass(45_000);
  expect(scene.ordered()).toBe(ordered);
  expect(scene.ids.flatMap((id) => scene.status(id).waitsFor)).toEqual([]);
  await scene.sync([2]);
  expect(scene.ordered()).toBe(ordered + 1);
  await scene.stop([3]);
  expect(await lagAt(scene, 1)).toBeLessThan(1_000);
});

test('readers get a recent state, and cause one tick a second however many they are', async () => {
  const scene = await resting();
  const [ordered, startMs] = [scene.ordered(), scene.nowMs];
  for (let i = 0; i < 100; i += 1) {
    const { now } = await scene.settle(scene.machines[i % 4].clients.seal());
    expect(scene.nowMs - now).toBeLessThan(7_000);
    await scene.pass(50);
  }
  expect(scene.ordered() - ordered).toBeLessThanOrEqual(4 * Math.ceil((scene.nowMs - startMs) / 1_000));
});

test('a command that a liar sends into the quiet has no effect', async () => {
  const scene = await resting();
  const payload = alone(OFFERS).order.packed({ id: 1, forMs: DAY_MS });
  await scene.settle(scene.node(3).broadcast(payload, { waitFor: 'ordered' }));
  await scene.submit(0, {});
  expect(scene.machines[0].get(['offer', 1])).toBeUndefined();
});

test('commands that meet the members going to rest are applied once, and in order', async () => {
  const scene = await Scene.open();
  const transact = (tx, n) => tx.put(['all'], [...(tx.get(['all']) ?? []), n]);
  await scene.replicate(scene.ids, { tickMs: 0, transact });
  await scene.submit(0, 0);
  const replica = scene.node(0).machines.get('state');
  await scene.pass(8_000);
  // The member acts as if it had not applied the rests yet.
  replica.time.admits = () => delete replica.time.admits;
  const early = scene.machines[0].submit(1);
  await scene.until(() => replica.served.machine.isPaused);
  await scene.settle(Promise.all([early, scene.machines[0].submit(2)]));
  expect(scene.machines[0].get(['all'])).toEqual([0, 1, 2]);
});

test('after all were down while awake, the first command sees the present and the deadlines have run', async () => {
  const scene = await resting();
  await scene.submit(0, { id: 1, forMs: 20_000 });
  await scene.stop(scene.ids);
  await scene.pass(40_000);
  await scene.start(scene.ids);
  await scene.replicate([0], OFFERS);
  const first = scene.machines[0].submit({});
  await scene.pass(6_000);
  expect(scene.status(0).waitsFor).toMatchObject([{ code: 'time' }]);
  await scene.replicate([1, 2], OFFERS);
  expect(await scene.settle(first)).toBeGreaterThan(scene.nowMs - 2_000);
  expect(scene.machines[0].get(['lapsed'])).toHaveLength(1);
});

test('a member whose clock is far ahead reports a deadline once, and can still submit', async () => {
  const scene = await Scene.open();
  scene.node(3).ports.clock.wallMs = () => scene.nowMs + 2 * DAY_MS;
  await scene.replicate(scene.ids, OFFERS);
  await scene.submit(3, { id: 1, forMs: DAY_MS });
  await scene.pass(8_000);
  const ordered = scene.ordered();
  await scene.pass(5_000);
  expect(scene.ordered()).toBe(ordered);
  expect(Math.abs(await lagAt(scene, 3))).toBeLessThan(1_500);
});

test('a member that has fetched the state helps to meet its deadlines', async () => {
  const scene = await Scene.open();
  await scene.replicate([0, 1, 2], OFFERS);
  const until = await scene.submit(0, { id: 1, forMs: 60_000 });
  await scene.trim([3]);
  await scene.replicate([3], OFFERS);
  expect(scene.states[3]).toContain('fetching');
  await scene.settle(Promise.all([0, 1].map((id) => scene.machines[id].close())));
  expect(scene.nowMs).toBeLessThan(until);
  await scene.pass(until + 1_000 - scene.nowMs);
  expect(scene.machines[3].get(['lapsed'])).toHaveLength(1);
});

test('a new version ends the regular ticks', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, { versions: { 1: { ...OFFERS, tickMs: 1_000 }, 2: OFFERS } });
  await scene.pass(5_000);
  const ordered = scene.ordered();
  await scene.pass(5_000);
  expect([scene.status(0).version, scene.ordered()]).toEqual([2, ordered]);
  expect(await lagAt(scene, 1)).toBeLessThan(1_000);
});
