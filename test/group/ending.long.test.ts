// How the members of a group end, in virtual time.
import { expect, test } from 'vitest';
import { SilentMember } from '../../src/lab/simulator/world/attacker.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { variants } from '../kit/runs.ts';

const MEMORY = { disk: 'memory' };

/** The last member is `farMs` from the relay, and the others 10 ms. */
function worldWithFarMember(n, farMs) {
  const world = new GroupWorld(n, 1);
  const wayMs = (name) => (name === world.names.at(-1) ? farMs : 10);
  world.relay = ({ from, to, packet }) => world.deliver(to, packet, wayMs(from) + wayMs(to));
  return world;
}

async function timedClose(world, { group }, options) {
  const startMs = world.nowMs;
  const { leftBehind, clean } = await world.wait(group.close(options));
  return { leftBehind, clean, ms: world.nowMs - startMs };
}

test.each(
  variants(
    [
      [4, 'deliveries', 10],
      [4, 'ordered', 150],
      [5, 'ordered', 150],
      [6, 'ordered', 150],
      [7, 'deliveries', 150],
      [10, 'ordered', 150],
    ],
    2,
  ),
)(
  'all %i members finish a program that reads %s, although the last is late and %i ms away',
  async (n, reader, farMs) => {
    const world = worldWithFarMember(n, farMs);
    async function program({ group }) {
      await group.broadcast('done');
      const done = new Set();
      for await (const { senderName } of group[reader]()) if (done.add(senderName).size === n) break;
      await group.drain();
      return (await group.close()).leftBehind;
    }
    const ends = [];
    for (const id of world.names.keys()) {
      if (id === n - 1) await world.pass(1_000);
      ends.push(program(await world.start(id, MEMORY)));
    }
    expect((await world.wait(Promise.all(ends), 10_000)).flat()).toEqual([]);
  },
);

test('members that close on an early decision first deliver the marks behind it, so that the last can follow', async () => {
  const world = worldWithFarMember(4, 10);
  const all = await world.startAll(MEMORY);
  const { relay } = world;
  world.relay = (sent) => sent.to === 'p03' || relay(sent);
  const early = [];
  const closed = all.slice(0, 3).map(async ({ group, parts }) => {
    await group.ordered().next();
    early.push(!parts.node.current.orderer.isDelivered);
    world.relay = relay;
    return group.close();
  });
  void all[1].group.broadcast('last');
  await world.wait(Promise.all(closed));
  expect(early).toContain(true);
  expect((await world.wait(all[3].group.ordered().next())).value.text()).toBe('last');
});

test('a late member gets the decisions of those that close, and can ask for them when they are gone', async () => {
  const world = worldWithFarMember(4, 40);
  const early = [await world.start(0, MEMORY), await world.start(1, MEMORY), await world.start(2, MEMORY)];
  const proposals = [
    ...Array.from({ length: 20 }, (_, round) => [`round ${round}`, round % 2]),
    ['colour', 'red'],
    ['map', 'desert'],
  ];
  for (const [topic, value] of proposals)
    await world.wait(Promise.all(early.map(({ group }) => group.agree(topic, value))));
  const late = await world.start(3, MEMORY);
  await world.until(() => late.group.status().state === 'ready');
  const reports = await world.wait(Promise.all(early.map(({ group }) => group.close())));
  expect(reports.flatMap(({ leftBehind }) => leftBehind)).toEqual([]);
  for (const [topic, value] of proposals) {
    const decided = (await world.wait(late.group.agree(topic, typeof value === 'number' ? 0 : 'other'), 100))
      .value;
    expect(typeof value === 'number' ? decided : Buffer.from(decided).toString()).toBe(value);
  }
});

test('a late member gets the oldest decisions too, if their list takes several messages', async () => {
  const world = worldWithFarMember(4, 10);
  const early = [await world.start(0, MEMORY), await world.start(1, MEMORY), await world.start(2, MEMORY)];
  // Room for two of these topics. A real message has room for 440.
  for (const { parts } of early) Object.defineProperty(parts.decisions.reports, 'bytesMax', { value: 400 });
  const topics = Array.from({ length: 5 }, (_, round) => `${round}`.padEnd(128, '.'));
  for (const topic of topics) await world.wait(Promise.all(early.map(({ group }) => group.agree(topic, 1))));
  const late = await world.start(3, MEMORY);
  await world.until(() => late.group.status().state === 'ready');
  const reports = await world.wait(Promise.all(early.map(({ group }) => group.close())));
  expect(reports.flatMap(({ leftBehind }) => leftBehind)).toEqual([]);
  for (const topic of topics) expect((await world.wait(late.group.agree(topic, 0), 100)).value).toBe(1);
});

test('close takes a round trip if nobody lags, and ends calls and readers before it serves anybody', async () => {
  const world = new GroupWorld(4, 2);
  const all = await world.startAll(MEMORY);
  await world.wait(Promise.all(all.map(({ group }) => group.agree('start', true))));
  await world.wait(all[0].group.broadcast('move', { waitFor: 'ordered' }));
  await world.pass(500);
  const first = await timedClose(world, all[0]);
  expect(first).toMatchObject({ leftBehind: [], clean: true });
  expect(first.ms).toBeLessThan(50);

  await world.wait(all[1].group.broadcast('move', { waitFor: 'delivered' }));
  const reading = all[1].group.deliveries({ from: 'now' }).next();
  void all[1].group.close();
  expect(await reading).toEqual({ done: true, value: undefined });
  await expect(all[1].group.broadcast('late')).rejects.toMatchObject({ code: 'ERR_CLOSED' });
});

test.each([undefined, 600])(
  'a liar that never catches up is left behind within the limit of %s ms',
  async (timeoutMs) => {
    const world = new GroupWorld(4, 3);
    const correct = [await world.start(0), await world.start(1), await world.start(2)];
    await world.start(3, { ...MEMORY, hooks: () => ({ participant: (honest) => new SilentMember(honest) }) });
    await world.until(() => correct.every(({ group }) => group.status().state === 'ready'));
    await world.wait(correct[0].group.broadcast('move', { waitFor: 'ordered' }));
    // Nor does it acknowledge the last packets.
    const { relay } = world;
    world.relay = (sent) => sent.from === 'p03' || relay(sent);
    const { ms, ...report } = await timedClose(world, correct[0], timeoutMs && { timeoutMs });
    expect(report).toEqual({ leftBehind: ['p03'], clean: true });
    expect(ms).toBeLessThanOrEqual(timeoutMs ?? 5_000);
  },
);

test('an absent member is not waited for, and is reported', async () => {
  const world = new GroupWorld(4, 4);
  const present = [await world.start(0, MEMORY), await world.start(1, MEMORY), await world.start(2, MEMORY)];
  await world.wait(present[0].group.broadcast('move', { waitFor: 'ordered' }));
  const { ms, leftBehind } = await timedClose(world, present[0]);
  expect(leftBehind).toEqual(['p03']);
  expect(ms).toBeLessThan(200);
});

test("a liar's list of invented decisions causes few requests, and garbage none", async () => {
  const world = new GroupWorld(4, 5);
  const all = await world.startAll(MEMORY);
  const { reports } = all[3].parts.decisions;
  const requests = () => all[1].parts.node.current.engine.agreementRunner.messagesIn;
  for (const decided of [7, [null, 7, ['bit'], ['common-bit', 'a'], ['bit', ''], ['bit', 'x'.repeat(200)]]])
    reports.send(0, { kind: 'closing', decided });
  await world.pass(2_000);
  expect(requests()).toBe(0);
  for (let list = 0; list < 50; list += 1) {
    reports.send(0, {
      kind: 'closing',
      decided: Array.from({ length: 100 }, (_, i) => ['bit', `${list} ${i}`]),
    });
    await world.pass(100);
  }
  expect(requests()).toBe(40);
  expect(all[0].group.status().reasons).toEqual([]);
});
