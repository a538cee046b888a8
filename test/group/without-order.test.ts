import { expect, test } from 'vitest';
import { ask } from '../../src/group.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { collect } from '../kit/groups.ts';
import { alone, LONG } from './invariants/kit.ts';

const UNORDERED = { ordered: false };

test('a message takes one instance, and `close` leaves nobody behind', async () => {
  const world = new GroupWorld(4, 1);
  const [anna, ben] = await world.startAll({ ...UNORDERED, quotaBytes: 2 ** 20 });
  const [broadcasts, secrets] = [collect(ben.group.deliveries()), collect(ben.group.privateMessages())];
  await world.wait(anna.group.sendPrivate(ben.name, 'secret', { waitFor: 'delivered' }));
  await world.wait(anna.group.broadcast('last'));
  expect(anna.group.status().quota.leftBytes).toBeGreaterThan(2 ** 20 - 2_000);
  expect(await world.wait(anna.group.close())).toMatchObject({ clean: true, leftBehind: [] });
  await world.pass(1_000);
  expect([broadcasts.texts, secrets.texts]).toEqual([['p00: last'], ['p00: secret']]);
  expect(ben.parts.policy.deliveredInstances).toBe(2);
});

test('members agree, and the calls that need the order refuse at once', async () => {
  const world = new GroupWorld(4, 1);
  const all = await world.startAll(UNORDERED);
  const [{ group }] = all;
  const sent = await world.wait(group.broadcast('x'));
  for (const call of [
    async () => group.ordered(),
    () => sent.ordered(),
    () => group.broadcast('x', { waitFor: 'ordered' }),
    () => group.sendPrivate('p01', 'x', { waitFor: 'ordered' }),
    () => group.gather('t', 'x'),
    () => group.random('t'),
    () => ask(group, 't', { timeoutMs: 1_000 }),
  ])
    await expect(world.wait(call(), 0)).rejects.toMatchObject({
      code: 'ERR_USAGE',
      message: expect.stringContaining('`ordered: false`'),
    });
  const decided = await world.wait(Promise.all(all.map((one) => one.group.agree('t', 1))));
  expect(decided.map(({ value }) => value)).toEqual([1, 1, 1, 1]);
});

test('the log is trimmed, and opens again', async () => {
  const member = await alone({}, UNORDERED);
  await member.fill(20, () => member.send(LONG, { waitFor: 'delivered' }));
  expect(member.hasDropped()).toBe(true);
  await member.crash();
  expect(await member.send('more', { waitFor: 'delivered' })).toMatchObject({ seq: 21 });
});

test('a peer with an order is told which setting differs', async () => {
  const world = new GroupWorld(4, 1);
  const [anna, ben] = [await world.start(0, UNORDERED), await world.start(1)];
  await world.pass(3_000);
  expect(anna.group.digest).toBe('74010bcd369859937ca132cb93b3d27d8ec68fd4099d441eaa28fcd7a34f2484');
  expect(anna.group.status().reasons).toContain('p01 has other settings: ordered');
  expect(ben.group.status().reasons).toContain('p00 has other settings: ordered');
});

test('an idle member rests, and reports a new delivery as soon as ever', async () => {
  const world = new GroupWorld(4, 1);
  const [anna, ben] = await world.startAll(UNORDERED);
  const { counters } = anna.parts.node.driver;
  await world.pass(4_000);
  const before = counters.turns;
  await world.pass(10_000);
  expect(counters.turns - before).toBe(10);
  await world.wait(ben.group.broadcast('wake up'));
  expect(await world.until(() => ben.parts.node.member.basesOf(0)[1] === 2, 100)).toBe(true);
});
