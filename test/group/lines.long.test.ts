// Whole members on uplinks that all their links share, in virtual time. `npm run bench -- group` has the larger groups.
import { expect, onTestFinished, test, vi } from 'vitest';
import { encodeFrame } from '../../src/base/codec/message-codec.ts';
import { throttle } from '../../src/campaigns/groups/lines.ts';
import { Session } from '../../src/group/links/session.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { Member } from '../../src/protocol/member/member.ts';
import { collect, troubleOf } from '../kit/groups.ts';
import { variants } from '../kit/runs.ts';

const KIB = 1_024;

/** Starts n members. Each pair has a one-way delay of up to a fifth more or less than `delayMs`. */
async function start(n, delayMs, lines) {
  const world = new GroupWorld(n, 1);
  const delays = new Map();
  world.relay = ({ from, to, packet }) => {
    if (!delays.has(from + to)) delays.set(from + to, (delayMs * (20 + world.prng.below(11))) / 25);
    world.deliver(to, packet, delays.get(from + to));
  };
  const uploaded = Object.values(throttle(world, lines));
  const all = await world.startAll({ disk: 'memory' });
  await world.pass(2_000);
  for (const counts of uploaded) Object.assign(counts, { packets: 0, bytes: 0 });
  return { world, all, uploaded };
}

test.each(
  variants(
    [
      [4, 128, 4_096],
      [7, 500, 4_096],
      [5, 250, 64],
      [6, 1_000, 64],
    ],
    2,
  ),
)(
  'among %i members at %i kbit/s with a queue of %i KiB, a long message takes what its copies need, and ends no link',
  async (n, upKbits, queueKib) => {
    const { world, all, uploaded } = await start(n, 150, {
      lineOf: () => ({ upKbits }),
      queueBytes: queueKib * KIB,
    });
    const trouble = all.map(({ group }) => troubleOf(group));
    const readers = all.map(({ group }) => collect(group.deliveries()));
    void all[0].group.broadcast('x'.repeat(256 * KIB));
    const needMs = ((n - 1) * 256 * KIB * 8) / upKbits;
    expect(await world.until(() => readers.every(({ texts }) => texts.length === 1), 1.3 * needMs)).toBe(
      true,
    );
    expect(trouble.flat()).toEqual([]);
    expect(Math.max(...uploaded.slice(1).map(({ bytes }) => bytes))).toBeLessThan(64 * KIB);
  },
);

test('votes that take seconds to leave are not sent again behind themselves', async () => {
  // Each stream stands still for over a second, as among 31 members at 1 Mbit/s.
  const { world, all, uploaded } = await start(7, 25, { lineOf: () => ({ upKbits: 64 }) });
  await world.wait(Promise.all(all.map(({ group }) => group.gather('round', group.name))), 20_000);
  expect(Math.max(...uploaded.map(({ bytes }) => bytes))).toBeLessThan(150_000);
});

test('a standstill behind a queue causes no request for repetition', async () => {
  const { world, all } = await start(7, 25, { lineOf: () => ({ upKbits: 64 }) });
  const handle = vi.spyOn(Member.prototype, 'handle');
  onTestFinished(() => handle.mockRestore());
  const startMs = world.nowMs;
  await world.wait(
    Promise.all(all.map(({ group }) => group.broadcast('x'.repeat(3_000), { waitFor: 'ordered' }))),
  );
  expect(world.nowMs - startMs).toBeGreaterThan(2_000);
  expect(handle.mock.calls.filter(([, { resync }]) => resync).length).toBe(0);
});

test('moves in quick succession cost each of seven members under 5 kB, also once the first grants are used up', async () => {
  const { world, all, uploaded } = await start(7, 10, { lineOf: () => ({ upKbits: 100_000 }) });
  for (let move = 0; move < 30; move += 1)
    await world.wait(all[move % 7].group.broadcast('a move', { waitFor: 'ordered' }));
  expect(Math.max(...uploaded.map(({ bytes }) => bytes)) / 30).toBeLessThan(5_000);
});

test('on a wide line that is never idle, a refused payload is repeated soon', async () => {
  const { world, all } = await start(4, 40, { lineOf: () => ({ upKbits: 100_000 }) });
  all[3].kill();
  const chat = () => {
    for (const { group } of all.slice(0, 2)) void group.broadcast('chat');
    world.after(60, chat);
  };
  chat();
  const refusal = vi.spyOn(all[2].parts.quota, 'admits');
  for (const _ of ['first', 'second']) {
    const untilMs = world.nowMs + 200;
    refusal.mockImplementation((sender) => sender !== 0 || world.nowMs > untilMs);
    await expect(
      world.wait(all[0].group.broadcast('move', { waitFor: 'ordered' }), 3_000),
    ).resolves.toBeDefined();
  }
});

test('a member with a narrow downlink delays nobody else, and asks for no second copy', async () => {
  const lineOf = (name) => ({ upKbits: 2_000, downKbits: name === 'p03' ? 400 : 20_000 });
  const { world, all, uploaded } = await start(4, 25, { lineOf });
  const readers = all.map(({ group }) => collect(group.deliveries()));
  void all[0].group.broadcast('x'.repeat(256 * KIB));
  expect(await world.until(() => readers[1].texts.length === 1, 3_200)).toBe(true);
  expect(await world.until(() => readers[3].texts.length === 1, 10_000)).toBe(true);
  expect(uploaded[1].bytes + uploaded[2].bytes).toBeLessThan(64 * KIB);
});

test('when ten members move at once at 1 Mbit/s, their votes share packets', async () => {
  const { world, all, uploaded } = await start(10, 25, {
    lineOf: () => ({ upKbits: 1_000 }),
    headerBytes: 30,
  });
  const readers = all.map(({ group }) => collect(group.ordered()));
  for (const { group } of all) void group.broadcast('a move');
  expect(await world.until(() => readers.every(({ texts }) => texts.length === 10), 20 * 25)).toBe(true);
  expect(Math.max(...uploaded.map(({ packets }) => packets))).toBeLessThan(300);
});

test('while a member serves one peer, its idle links measure the line', async () => {
  const { world, all } = await start(4, 25, { lineOf: () => ({ upKbits: 1_000 }) });
  const { relay } = world;
  const sent = [];
  world.relay = (packet) => {
    if (packet.from === 'p00') sent.push(packet);
    relay(packet);
  };
  const open = vi.spyOn(Session.prototype, 'open');
  onTestFinished(() => open.mockRestore());
  const { links, plan } = all[0].parts;
  const body = { kind: 'payload', payload: new Uint8Array(256 * KIB) };
  links.send(1, encodeFrame(plan.cluster.epoch, { kind: 'instance', sender: 0, instance: 1, body }));
  await world.pass(1_000);
  const opened = new Map(open.mock.calls.map(([packet], i) => [packet, open.mock.results[i].value]));
  const probes = sent.filter(({ packet }) => opened.get(packet)?.data.length === 1);
  expect(new Set(probes.map(({ to }) => to))).toEqual(new Set(['p02', 'p03']));
  expect(probes.length).toBeLessThan(20);
});

test.each(
  variants([
    [4, 4_096],
    [6, 4_096],
    [10, 4_096],
    [5, 64],
  ]),
)(
  'among %i members, no link ends if an uplink that holds %i KiB falls to 128 kbit/s',
  async (n, queueKib) => {
    let upKbits = 20_000;
    const lineOf = (name) => ({ upKbits: name === 'p00' ? upKbits : 20_000 });
    const { world, all } = await start(n, 150, { lineOf, queueBytes: queueKib * KIB });
    const trouble = all.map(({ group }) => troubleOf(group));
    const readers = all.map(({ group }) => collect(group.deliveries()));
    const deliver = (letter, count, withinMs) => {
      void all[0].group.broadcast(letter.repeat(384 * KIB));
      return world.until(() => readers.every(({ texts }) => texts.length === count), withinMs);
    };
    // The windows grow to those of the wide line.
    await deliver('x', 1);
    upKbits = 128;
    const isInTime = await deliver('y', 2, (1.3 * (n - 1) * 384 * KIB * 8) / upKbits);
    expect(trouble.flat()).toEqual([]);
    expect(isInTime).toBe(true);
  },
);

test('a link ends if its peer acknowledges a packet that was never sent', async () => {
  const { world, all } = await start(4, 25, { lineOf: () => ({ upKbits: 1_000 }) });
  const trouble = all.map(({ group }) => troubleOf(group));
  const { accept } = Session.prototype;
  const lie = vi.spyOn(Session.prototype, 'accept').mockImplementationOnce(function (opened, nowMs) {
    return accept.call(this, { ...opened, newest: 1_000_000 }, nowMs);
  });
  onTestFinished(() => lie.mockRestore());
  await world.wait(all[0].group.broadcast('a move', { waitFor: 'ordered' }));
  expect(trouble.flat().map(({ kind }) => kind)).toEqual(['peer:disconnect', 'peer:disconnect']);
});
