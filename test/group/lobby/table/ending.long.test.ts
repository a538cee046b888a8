// The last members leave, and nobody who is there stays behind.
import { expect, test } from 'vitest';
import { seeds, variants } from '../../../kit/runs.ts';
import { Scene } from './scene.ts';

/** Anna says farewell and is cut off. Her seat goes, and then all others leave. Resolves once they have the last sitting. */
async function endWithout(scene, [anna, ...others], cutOff = () => Object.assign(anna, { isOffline: true })) {
  anna.table.leave().catch(() => {});
  await scene.until(() => others.every(({ status }) => status.seats[0]?.isLeaving));
  cutOff();
  await scene.until(() => others.every(({ names }) => names.length === others.length));
  for (const { table } of others) void table.leave();
  await scene.until(() => others.every(({ status }) => status.seats.length === 0));
}

async function expectAllGone(scene) {
  await scene.until(() => scene.devices.every(({ isOpen }) => !isOpen), 30_000);
  expect(scene.devices.flatMap(({ disk }) => [...disk.names.keys()])).toEqual([]);
}

test.each(seeds(6))(
  'six leave in a game, and the slow one is not left behind, with the seed %i',
  async (seed) => {
    const scene = new Scene({ seed: seed + 1 });
    const people = await scene.begin(6);
    people[0].lateMs.in = 1_000;
    await scene.pass(500);
    await scene.leave(...people);
    expect(people.map(({ disk }) => disk.names.size)).toEqual([0, 0, 0, 0, 0, 0]);
  },
);

test.each(
  variants(
    [
      { n: 4, stayers: 0 },
      { n: 4, stayers: 1 },
      { n: 5, stayers: 4 },
      { n: 6, stayers: 0 },
      { n: 7, stayers: 2 },
      { n: 10, stayers: 0 },
    ],
    2,
  ),
)('the last members wait for a leaver whose line stalls across the end: %o', async ({ n, stayers }) => {
  const scene = new Scene({ isIdle: true });
  const [anna, ...others] = await scene.begin(n);
  const leaving = [anna.table.leave()];
  await scene.until(() => others.every(({ status }) => status.seats[0]?.isLeaving));
  anna.isOffline = true;
  leaving.push(...others.slice(stayers).map(({ table }) => table.leave()));
  await scene.until(() => others.slice(0, stayers).every(({ names }) => names.length === stayers));
  leaving.push(...others.slice(0, stayers).map(({ table }) => table.leave()));
  await scene.until(() => others.some(({ storedSitting }) => storedSitting?.seats.length === 0));
  await scene.pass(3_000);
  anna.isOffline = false;
  await scene.wait(Promise.all(leaving));
  expect(scene.devices.map(({ disk }) => disk.names.size)).toEqual(scene.devices.map(() => 0));
});

test('a leaver that reloads with the only copy of the last sitting still hands it over', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(2);
  const [anna, ben] = people;
  // Ben gets all but Anna's signature.
  const { tally } = ben.group;
  const take = tally.take.bind(tally);
  tally.take = (at, message) => (at === 0 && message.kind === 'signed') || take(at, message);
  anna.beforeWrite = (path) => {
    anna.isOffline ||= path.startsWith('/lobby-') && anna.group.tally.isOver;
  };
  for (const { table } of people) table.leave().catch(() => {});
  await scene.until(() => anna.storedSitting.number === 2);
  await scene.pass(1_000);
  expect([anna.storedSitting.seats, ben.storedSitting.number]).toEqual([[], 1]);
  anna.kill();
  Object.assign(anna, { isOffline: false, beforeWrite: undefined });
  await anna.open();
  await scene.until(() => people.every(({ isOpen }) => !isOpen), 9_000);
  expect(people.map(({ disk }) => disk.names.size)).toEqual([0, 0]);
});

test('the last member does not wait for a leaver that has gone in good order', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna, ben] = await scene.begin(2);
  await scene.leave(ben);
  await scene.world.wait(anna.table.leave(), 1_000);
  expect(anna.disk.names.size).toBe(0);
});

test('a closed tab holds up the last members for ten seconds, however many hellos come in its name', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna, ...others] = await scene.begin(4);
  const key = await scene.keyOf(anna);
  anna.kill();
  await scene.remove(others, 'Anna');
  for (const { table } of others) void table.leave();
  await scene.until(() => others.every(({ storedSitting }) => storedSitting.seats.length === 0));
  const openAfter = [];
  for (let second = 1; second <= 12; second += 1) {
    await scene.door.greet(key, { kind: 'progress', number: 1 });
    await scene.pass(1_000);
    if (others.some(({ isOpen }) => isOpen)) openAfter.push(second);
    if (second === 5)
      expect(others[0].status.reason).toBe('the table has ended, and waits up to 10 s to tell: Anna');
  }
  expect(openAfter.at(-1)).toBeOneOf([9, 10, 11]);
});

test('a leaver asks as soon as it hears of a later sitting, while its links still seem alive', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(5);
  const [anna] = people;
  anna.lateMs = { in: 400, out: 400 };
  await endWithout(scene, people);
  await scene.pass(4_400);
  anna.isOffline = false;
  await expectAllGone(scene);
});

test.each(
  variants([
    { n: 4, awayMs: 1_000 },
    { n: 5, awayMs: 1_600 },
    { n: 6, awayMs: 1_000 },
  ]),
)('the last members stay until a leaver has finished, and not only caught up: %o', async ({ n, awayMs }) => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(n);
  const [anna] = people;
  await endWithout(scene, people, () => anna.kill());
  await scene.pass(awayMs);
  await anna.open();
  await expectAllGone(scene);
});

test('a stranger who asks for old sittings does not use up the wait', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(7, { data: 'x'.repeat(4_000) });
  while (people.length > 4) await scene.leave(people.pop());
  const [anna] = people;
  const forged = { publicKey: anna.record.key.publicKey, sign: async () => new Uint8Array(64) };
  const ask = () => {
    for (const number of [1, 2, 3]) void scene.door.greet(forged, { kind: 'progress', number });
    scene.world.after(1_000, ask);
  };
  await scene.pass(8_000);
  ask();
  await endWithout(scene, people);
  await scene.pass(3_500);
  anna.isOffline = false;
  await expectAllGone(scene);
});

test("a repeated hello from before a leaver had a seat does not end the others' wait", async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(4);
  const [anna] = people;
  const key = await scene.keyOf(anna);
  await endWithout(scene, people, () => anna.kill());
  await scene.door.greet(key, { kind: 'request' });
  await scene.pass(5_000);
  await anna.open();
  await expectAllGone(scene);
});

test('the last members do not wait for somebody who knows of its removal', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna, ...others] = await scene.begin(4);
  await scene.remove(others, 'Anna');
  await scene.until(() => anna.status.error?.reason === 'removed');
  await scene.world.wait(Promise.all(others.map(({ table }) => table.leave())), 4_000);
  expect(others.map(({ disk }) => disk.names.size)).toEqual([0, 0, 0]);
});

test('the last members do not pace their answers past their own wait', async () => {
  const text = 'x'.repeat(4_000);
  const scene = new Scene({ isIdle: true, rules: async () => text });
  const [anna, ...others] = await scene.begin(4, { data: text });
  await scene.ready([anna, ...others]);
  await scene.pass(15_000);
  const leaving = anna.table.leave();
  await scene.until(() => others.every(({ status }) => status.seats[0].isLeaving));
  anna.isOffline = true;
  await scene.until(() => others.every(({ names }) => names.length === 3));
  await scene.pass(3_000);
  for (const { table } of others) void table.leave();
  await scene.pass(2_000);
  anna.isOffline = false;
  await scene.wait(leaving);
  expect(anna.disk.names.size).toBe(0);
});
