// src/group/policy/serve-peers.ts
import { expect, test } from 'vitest';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';
import { collect } from '../../kit/groups.ts';
import { asking, isolate } from '../asking.ts';

test('a close that runs out of time ends, although the clock shows fractions of a millisecond', async () => {
  const world = new GroupWorld(4, 1);
  const [{ group }] = await world.startAll({ disk: 'memory' });
  await world.pass(1_000);
  world.relay = (sent) => sent.to === 'p03' || world.deliver(sent.to, sent.packet, 5);
  await world.wait(group.broadcast('last', { waitFor: 'delivered' }));
  // In floating point, this time plus 4 s, less this time, is under 4 s.
  await world.pass(1_280.9 - world.nowMs);
  let report: unknown;
  let events = 0;
  void group.close({ timeoutMs: 5_000 }).then((given) => (report = given));
  await world.until(() => report !== undefined || ++events > 20_000);
  expect(report).toMatchObject({ leftBehind: ['p03'] });
});

/** Closes p00 after a message that p03 has missed. Resolves to who is left behind, and the whole seconds that the close took. */
async function closeWithout(absence: (world, member) => Promise<unknown>, options) {
  const world = new GroupWorld(4, 1);
  const [{ group }, , , other] = await world.startAll({ disk: 'memory' });
  await world.pass(1_000);
  await absence(world, other);
  await world.wait(group.broadcast('last', { waitFor: 'delivered' }));
  const startMs = world.nowMs;
  const { leftBehind } = await world.wait(group.close({ timeoutMs: 30_000, ...options }), 60_000);
  return { leftBehind, seconds: Math.round((world.nowMs - startMs) / 1_000) };
}

function outageOf(lengthMs: number) {
  return async (world) => {
    const endMs = world.nowMs + lengthMs;
    world.relay = ({ from, to, packet }) =>
      ([from, to].includes('p03') && world.nowMs < endMs) || world.deliver(to, packet, 5);
    await world.pass(12_000);
  };
}

test('by default a close does not wait for an absent member', async () => {
  expect(await closeWithout(outageOf(20_000), {})).toEqual({ leftBehind: ['p03'], seconds: 0 });
});

test('with `waitForAbsent`, a close ends once an absent member has returned and caught up', async () => {
  const { leftBehind, seconds } = await closeWithout(outageOf(20_000), { waitForAbsent: true });
  expect(leftBehind).toEqual([]);
  expect(seconds).toBeLessThan(20);
});

test('with `waitForAbsent`, a close ends in time although a member never returns', async () => {
  const report = await closeWithout(outageOf(Number.POSITIVE_INFINITY), { waitForAbsent: true });
  expect(report.leftBehind).toEqual(['p03']);
  expect(report.seconds).toBeLessThanOrEqual(30);
});

test('with `waitForAbsent`, a close does not wait for a member that has closed', async () => {
  const leave = (world, { group }) => world.wait(group.close());
  expect(await closeWithout(leave, { waitForAbsent: true })).toEqual({ leftBehind: [], seconds: 0 });
});

async function apart(n, options = {}) {
  const world = new GroupWorld(n, 1);
  world.relay = ({ to, packet }) => world.deliver(to, packet, 50);
  return { world, members: await world.startAll(options) };
}

test.each([
  ['an ordinary', 4, {}],
  ['a unanimous', 2, { unanimous: true }],
])(
  'in %s group, the others can read in their order all that a member sent before its close',
  async (_, n, mode) => {
    const { world, members } = await apart(n, mode);
    const [{ group }, other] = members;
    const read = collect(other.group.ordered());
    for (const text of ['a', 'b', 'c']) await world.wait(group.broadcast(text));
    expect(await world.wait(group.close())).toMatchObject({ clean: true, leftBehind: [] });
    await world.pass(5_000);
    expect(read.texts).toEqual(['p00: a', 'p00: b', 'p00: c']);
  },
);

test('a close is not clean while a message is unsent, and the next run sends it before its own close', async () => {
  const { world, members } = await apart(4);
  const read = collect(members[1].group.deliveries());
  const reconnect = isolate(world, members[0]);
  await world.wait(members[0].group.broadcast('I owe you 10'));
  expect(await world.wait(members[0].group.close())).toMatchObject({ clean: false, error: undefined });
  const offline = await world.start(0);
  expect(await world.wait(offline.group.close())).toMatchObject({ clean: false });

  reconnect();
  const { group } = await world.start(0);
  await world.wait(group.whenReady());
  expect(await world.wait(group.close())).toMatchObject({ clean: true });
  expect(read.texts).toEqual(['p00: I owe you 10']);
});

test('an answer that was stored before a close counts', async () => {
  const { world, members } = await apart(4);
  const calls = members.map((member) => asking(member, 'a', { from: ['p00'] }));
  await world.until(() => calls[0].question?.dueAt !== undefined);
  await world.wait(calls[0].question.answer(7));
  expect(await world.wait(members[0].group.close())).toMatchObject({ clean: true });
  expect((await world.wait(calls[1].result)).answers).toEqual({ p00: 7 });
});

test.each([
  ['a broadcast makes it unclean', (group) => group.broadcast('too late'), false],
  ['a message of a round does not', (group) => void group.gather('too late', ''), true],
])('once the others have closed, a close does not wait, and %s', async (_, send, clean) => {
  const { world, members } = await apart(4);
  const [{ group }, ...others] = members;
  await world.wait(Promise.all(others.map((other) => other.group.close())));
  void send(group);
  await world.pass(500);
  const startMs = world.nowMs;
  expect(await world.wait(group.close())).toMatchObject({ clean });
  expect(world.nowMs - startMs).toBeLessThan(1_000);
});

test('members that all send and close at once end clean', async () => {
  const { world, members } = await apart(4);
  const reports = members.map(({ group }) => group.broadcast('bye').then(() => group.close()));
  expect(await world.wait(Promise.all(reports))).toMatchObject(Array(4).fill({ clean: true }));
});
