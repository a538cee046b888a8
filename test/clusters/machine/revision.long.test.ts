import { expect, test } from 'vitest';
import { MACHINE_PLATFORM } from '../../../src/clusters/host/platform/machine.ts';
import { CLOCK_WAIVER } from '../../../src/clusters/machine/executor/model/revision.ts';
import { MachineMessages } from '../../../src/clusters/machine/executor/outgoing.ts';
import { checkRules } from '../../../src/clusters/machine/executor/rules/check-rules.ts';
import { allowReserved } from '../../../src/node/calls/reserved.ts';
import { variants } from '../../kit/runs.ts';
import { Scene } from '../../kit/scene.ts';

const READING = {
  transact(tx, times) {
    for (let i = 0; i < times; i += 1) tx.get([]);
  },
};

test('a new machine has the limits at once, also if a member does not run it, and a late member replays to them', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.correct, READING);
  expect(scene.status(0).revision).toBe(3);
  await expect(scene.submit(0, 200_001)).rejects.toMatchObject({ code: 'exception', definite: true });
  await scene.replicate([3], READING);
  await scene.certified(scene.ids);
});

test.each(
  variants(
    [
      [4, 0],
      [7, 1_000],
      [4, 1_000],
      [7, 0],
    ],
    2,
  ),
)(
  'with %i members and `tickMs` %i, commands see a recent time while f members are down',
  async (n, tickMs) => {
    const timed = { tickMs, transact: (_tx, _command, { now }) => now };
    const rules = { versions: { 1: timed }, force: true };
    const scene = await Scene.open({ n });
    await scene.replicate(scene.ids, rules);
    const first = await scene.submit(0, 'first');
    await scene.stop(scene.ids.slice(scene.correct.length));
    await scene.pass(20_000);
    const second = await scene.submit(0, 'with f members down');
    expect(second - first).toBeGreaterThan(17_000);

    for (const id of scene.correct) await scene.settle(scene.machines[id].close());
    await scene.pass(20_000);
    await scene.replicate(scene.correct, { ...rules, versions: { 1: timed, 2: timed } });
    await scene.until(() => scene.correct.every((id) => scene.status(id).version === 2), 30_000);
    expect((await scene.submit(1, 'under new rules')) - second).toBeGreaterThan(17_000);
    await scene.certified(scene.correct);
  },
);

test('commands with regular ticks wait for 2f+1 members that run the machine, and the status says so', async () => {
  const rules = { tickMs: 1_000, transact: () => 'done' };
  const scene = await Scene.open();
  await scene.replicate([0, 1], rules);
  const submitted = scene.machines[0].submit(null);
  await scene.pass(5_000);
  expect(JSON.stringify(scene.status(0))).toContain('commands wait until 3 members');
  // Two ticks a second, and no stream of retries.
  expect(scene.ordered()).toBeLessThan(40);
  await scene.replicate([2], rules);
  expect(await scene.settle(submitted)).toBe('done');
});

const STAMPS = { tickMs: 1_000, transact: (_tx, _command, { now }) => now };

test.each(
  variants([
    [4, [0, 1]],
    [5, [0, 1]],
    [6, [2, 4]],
    [7, [0, 1, 2]],
    [7, [0, 2, 4, 6]],
  ]),
)(
  'of %i members, %j admit commands with regular ticks once the others say that they run no machine',
  async (n, ids) => {
    const scene = await Scene.open({ n });
    await scene.replicate(ids, STAMPS);
    await scene.pass(12_000);
    // Earlier releases can still join, as long as no command has waited.
    expect(scene.status(ids[0]).revision).toBe(3);
    expect(await scene.submit(ids[0], null)).toBeGreaterThan(10_000);
    await scene.sync(ids);
    expect(ids.map((id) => scene.status(id).revision)).toEqual(ids.map(() => 4));
  },
);

test('members that start the machine later replay a waiver, and a new version keeps revision 4', async () => {
  const scene = await Scene.open();
  const rules = { versions: { 1: STAMPS, 2: STAMPS } };
  await scene.replicate([0, 1], rules);
  await scene.pass(12_000);
  await scene.submit(0, null);
  await scene.replicate([2, 3], rules);
  await scene.until(() => scene.ids.every((id) => scene.status(id).version === 2), 30_000);
  await scene.submit(3, null);
  await scene.certified(scene.ids);
  expect(scene.status(3)).toMatchObject({ revision: 4, repairs: 0 });
});

test('nobody waives the clock reports while a member that is down may run the machine', async () => {
  const scene = await Scene.open();
  await scene.replicate([0, 1], STAMPS);
  await scene.stop([3]);
  // A faulty member asks for the waiver.
  const { binary } = new MachineMessages(checkRules(STAMPS), MACHINE_PLATFORM);
  const waiver = binary.encode({ kind: 'ready', version: 2, fingerprint: CLOCK_WAIVER, force: false });
  await scene.settle(scene.node(2).broadcast(allowReserved(waiver)));
  let isDone = false;
  scene.machines[0].submit(null).then(
    () => (isDone = true),
    () => undefined,
  );
  await scene.pass(25_000);
  expect([isDone, scene.status(0).revision]).toEqual([false, 3]);
});

test('the warning of an `onTick` that lacks its context names the default as the cause', async () => {
  const scene = await Scene.open({ n: 1 });
  const hints = [];
  scene.node(0).addEventListener('warning', ({ detail }) => hints.push(detail.hint));
  await scene.replicate([0], { transact() {}, onTick: (_tx, _now, { log } = {}) => log('tick') });
  await scene.pass(3_000);
  expect(hints).toContainEqual(expect.stringContaining('third parameter has a default'));
});
