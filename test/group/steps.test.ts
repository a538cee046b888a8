// The leader's wait for a step of everybody: a message that all members send at about the same time.
import { expect, test } from 'vitest';
import { ask } from '../../src/group.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { variants } from '../kit/runs.ts';

const QUOTA = { quotaBytes: 2 ** 22 };

async function groupOn(n, delayMs) {
  const world = new GroupWorld(n, 1);
  world.relay = ({ to, packet }) => world.deliver(to, packet, delayMs);
  const members = await world.startAll(QUOTA);
  await world.pass(1_000);
  return { world, members };
}

/** Resolves to the time that `callers` need for a question to nobody, which closes with n-f entries. */
async function timeOf(world, callers, topic) {
  const startMs = world.nowMs;
  await world.wait(
    Promise.all(callers.map(({ group }) => ask(group, topic, { from: [], timeoutMs: 30_000 }))),
  );
  const tookMs = world.nowMs - startMs;
  await world.pass(1_000);
  return tookMs;
}

test.each(variants([4, 5, 6, 7, 10]))('among %i, the entries into a question take one round', async (n) => {
  const { world, members } = await groupOn(n, 25);
  for (const topic of ['first', 'second']) await timeOf(world, members, topic);
  const rounds = () => members[0].parts.node.current.orderer.view().decided;
  const before = rounds();
  for (let count = 0; count < 4; count += 1) await timeOf(world, members, `${count}`);
  expect(rounds() - before).toBe(4);
});

test.each([
  ['`gather` takes four delays', (group, topic) => group.gather(topic, 'mine'), 100],
  ['a draw, for which no leader waits, takes eight', (group, topic) => group.random(topic), 200],
])('%s', async (_, call, ms) => {
  const { world, members } = await groupOn(4, 25);
  for (const topic of ['first', 'second']) await timeOf(world, members, topic);
  const startMs = world.nowMs;
  await world.wait(Promise.all(members.map(({ group }) => call(group, 'round'))));
  expect(world.nowMs - startMs).toBeLessThan(ms + 10);
});

test('a connected member that stays silent costs less than one broadcast', async () => {
  const { world, members } = await groupOn(4, 25);
  for (const topic of ['first', 'second']) await timeOf(world, members, topic);
  const allMs = await timeOf(world, members, 'all');
  for (let count = 0; count < 4; count += 1)
    expect(await timeOf(world, members.slice(0, 3), `${count}`)).toBeLessThan(allMs + 50);
});

test.each([4, 3])(
  'on fast links no leader waits, from the first question on, if %i of 4 call',
  async (callers) => {
    const { world, members } = await groupOn(4, 2);
    for (let count = 0; count < 4; count += 1)
      expect(await timeOf(world, members.slice(0, callers), `${count}`)).toBeLessThan(25);
  },
);

test('nor does a leader whose first mark has waited for the others to start', async () => {
  const world = new GroupWorld(4, 1);
  world.relay = ({ to, packet }) => world.deliver(to, packet, 2);
  const members = [];
  for (const id of [2, 0, 1, 3]) {
    members[id] = await world.start(id, QUOTA);
    if (id !== 2) continue;
    void members[id].group.broadcast('before the others');
    await world.pass(400);
  }
  await world.pass(2_500);
  expect(members[0].parts.node.current.orderer.view()).toMatchObject({ round: 2, leader: 'p02' });
  for (let count = 0; count < 4; count += 1)
    expect(await timeOf(world, members.slice(0, 3), `${count}`)).toBeLessThan(25);
});
