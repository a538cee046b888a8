// src/group/policy/serve-peers.ts
import { expect, test } from 'vitest';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';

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
