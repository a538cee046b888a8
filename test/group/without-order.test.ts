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

test('an idle member rests, and wakes up to report a new delivery', async () => {
  const world = new GroupWorld(4, 1);
  const [anna, ben] = await world.startAll(UNORDERED);
  const { counters } = anna.parts.node.driver;
  await world.pass(4_000);
  const before = counters.turns;
  await world.pass(10_000);
  expect(counters.turns - before).toBe(10);
  await world.wait(ben.group.broadcast('wake up'));
  expect(await world.until(() => ben.parts.node.member.basesOf(0)[1] === 2, 300)).toBe(true);
});

test('short messages share an instance far beyond `payloadBytes`, which still limits each', async () => {
  const world = new GroupWorld(4, 1);
  const options = { ...UNORDERED, payloadBytes: 1_024 };
  const [anna, ben] = [await world.start(0, options), await world.start(1, options)];
  const longer = (plan) => ({
    ...plan,
    payloadBytes: 5_000,
    cluster: { ...plan.cluster, limits: { ...plan.cluster.limits, payloadBytes: 5_000 } },
  });
  const liar = await world.start(2, { ...options, shrink: longer });
  await world.start(3, options);
  await world.wait(liar.group.broadcast(new Uint8Array(2_000)));
  await world.wait(Promise.all(Array.from({ length: 600 }, () => anna.group.broadcast(new Uint8Array(200)))));
  await world.pass(3_000);
  const { store, member } = ben.parts.node;
  expect([store.messageCount(0), member.held(0).base - 1, store.messageCount(2)]).toEqual([600, 2, 0]);
});

/** Seven members, whose packets take 1 to 3 ms, so that votes arrive one by one. */
async function seven() {
  const world = new GroupWorld(7, 1);
  const net = { packets: 0, isSilent: (_name) => false };
  world.relay = ({ from, to, packet }) => {
    net.packets += 1;
    if (!net.isSilent(from)) world.deliver(to, packet, 1 + world.prng.below(2_000) / 1_000);
  };
  const all = await world.startAll(UNORDERED);
  await world.pass(1_000);
  /** Resolves to the time until the first five members have delivered a new message. */
  async function delayMs() {
    const [startMs, { seq }] = [world.nowMs, await world.wait(all[0].group.broadcast('x'))];
    await world.until(() => all.slice(0, 5).every(({ parts }) => parts.node.store.messageCount(0) === seq));
    await world.until(() => all[0].parts.node.store.deliveredCount >= seq);
    return world.nowMs - startMs;
  }
  return { world, net, all, delayMs };
}

test('a lone message takes two syncs at each member, and one packet on each link', async () => {
  const { world, net, all } = await seven();
  const syncs = () => all.reduce((sum, { parts }) => sum + parts.node.store.stats.syncs, 0);
  const before = { packets: net.packets, syncs: syncs() };
  for (let sent = 0; sent < 35; sent += 1) {
    void all[sent % 7].group.broadcast('report');
    await world.pass(20);
  }
  expect(all.map(({ parts }) => parts.node.store.deliveredCount)).toEqual(Array(7).fill(35));
  expect((net.packets - before.packets) / 35 / 42).toBeLessThan(1.05);
  expect((syncs() - before.syncs) / 35 / 7).toBeLessThan(2.1);
});

test('silent peers delay a delivery by three ticks at most, and absent ones not at all', async () => {
  const { world, net, delayMs } = await seven();
  expect(await delayMs()).toBeLessThan(10);
  net.isSilent = (name) => name >= 'p05';
  for (let sent = 0; sent < 10; sent += 1) expect(await delayMs()).toBeLessThan(165);
  await world.pass(15_000);
  for (let sent = 0; sent < 10; sent += 1) expect(await delayMs()).toBeLessThan(15);
});

test('a member that lacks ECHOs gets the READYs that its peers did not need', async () => {
  const { world, all } = await seven();
  const { relay } = world;
  world.relay = (sent) => void (sent.from < 'p05' || sent.to !== 'p01' ? relay(sent) : undefined);
  await world.wait(all[0].group.broadcast('x'));
  expect(await world.until(() => all[1].parts.node.store.messageCount(0) === 1, 165)).toBe(true);
});

test('an idle link carries a packet every three seconds, and still ends after ten of silence', async () => {
  const { world, net, all } = await seven();
  await world.pass(5_000);
  const before = net.packets;
  await world.pass(30_000);
  expect(net.packets - before).toBe(10 * 42);
  net.isSilent = (name) => name === 'p06';
  expect(await world.until(() => !all[0].parts.node.peers().at(-1).connected, 11_000)).toBe(true);
});
