// Whole members against a liar that tries to slow them down, in virtual time. The laboratory's timed runs have many more liars.
import { expect, test } from 'vitest';
import { toHex } from '../../src/base/bytes.ts';
import { FRAME_KIND } from '../../src/base/codec/frame.ts';
import { decodeMessages } from '../../src/base/codec/frame-cursor.ts';
import { beginFrame, encodeFrame } from '../../src/base/codec/message-codec.ts';
import { faultyMax } from '../../src/base/committee/quorum.ts';
import { throttle } from '../../src/campaigns/groups/lines.ts';
import { markingBy } from '../../src/clusters/lab/virtual/false-marks.ts';
import { framesIn } from '../../src/clusters/lab/virtual-ports/links.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { statementOf } from '../../src/protocol/stream/pull-schedule.ts';
import { collect } from '../kit/groups.ts';
import { FULL_SIZE, variants } from '../kit/runs.ts';

const KIB = 1_024;

function worldOf(n) {
  const world = new GroupWorld(n, 1);
  world.relay = ({ to, packet }) => world.deliver(to, packet, 25);
  return world;
}

/** Starts a member that sends a message only if `sends(peer, message)`, and other frames if `sends(peer, {})`. `sendRaw` bypasses that. */
async function startFiltered(world, id, sends, options = {}) {
  let [cluster, sendRaw] = [undefined, undefined];
  const life = await world.start(id, {
    disk: 'memory',
    ...options,
    shrink: (plan) => {
      cluster = plan.cluster;
      return plan;
    },
    links(open, events) {
      const links = open(events);
      sendRaw = links.send.bind(links);
      links.send = (peer, frames) => {
        for (const { kind, body } of framesIn(frames)) {
          const messages = kind === FRAME_KIND.messages ? decodeMessages(body, cluster).value : [];
          for (const message of messages)
            if (sends(peer, message)) sendRaw(peer, encodeFrame(cluster.epoch, message));
          if (messages.length === 0 && sends(peer, {}))
            sendRaw(peer, beginFrame(kind, body.length).raw(body).take());
        }
        return true;
      };
      return links;
    },
  });
  return Object.assign(life, { sendRaw });
}

/**
 * The first f members are liars, and send a mark only if `marks(liar)`. `move` returns the time until all correct members have it
 * in the order.
 */
async function startWithLiars(n, sends, { marks = () => false, warmUpMoves = n } = {}) {
  const world = worldOf(n);
  const [liars, correct] = [[], []];
  const hooksOf = (id) => () => ({
    marking: (honest) => markingBy(honest, (mark) => marks(liars[id]) && honest.mark(mark)),
  });
  for (let id = 0; id < n; id += 1)
    if (id < faultyMax(n)) liars.push(await startFiltered(world, id, sends, { hooks: hooksOf(id) }));
    else correct.push(await world.start(id, { disk: 'memory' }));
  await world.pass(1_000);
  const readers = correct.map(({ group }) => collect(group.ordered()));
  let moves = 0;
  async function move() {
    moves += 1;
    const [text, startMs] = [`move ${moves}`, world.nowMs];
    void correct[0].group.broadcast(text);
    await world.until(() => readers.every(({ texts }) => texts.some((one) => one.endsWith(text))), 10_000);
    const tookMs = world.nowMs - startMs;
    await world.pass(300);
    return tookMs;
  }
  // The silent leaders lose their turns.
  for (let warm = 0; warm < warmUpMoves; warm += 1) await move();
  return { world, liars, correct, move };
}

test.each(
  variants(
    [
      [4, 1],
      [7, 70 * KIB],
      [4, 256 * KIB],
      [5, 4_000],
      [9, 1],
      [10, 1],
    ],
    2,
  ),
)(
  'among %i members, %i bytes that liars pretend to send delay a move only as their length allows',
  async (n, bytes) => {
    const victim = n - 1;
    let isLying = false;
    const { world, liars, correct, move } = await startWithLiars(n, (peer) => !isLying || peer !== victim);
    const delivered = collect(correct[0].group.deliveries({ from: 'now' }));
    isLying = true;
    const body = { kind: 'payload', payload: new Uint8Array(600) };
    const decoy = encodeFrame(1, { kind: 'instance', sender: 0, instance: 1, body });
    (function trickle(from, until) {
      for (const { sendRaw } of liars) sendRaw(victim, decoy.subarray(from, until));
      world.after(500, () => trickle(until, until + 1));
    })(0, 40);
    void liars[0].group.broadcast('x'.repeat(bytes));
    expect(await world.until(() => delivered.texts.length === 1, 1_000)).toBe(true);
    const allowedMs = bytes < 4 * KIB ? 0 : 500 + (20_000 * bytes) / KIB / KIB;
    expect(await move()).toBeLessThan(400 + allowedMs);
  },
);

test('a liar whose flood waits unread delays no request for its messages', async () => {
  const victim = 3;
  const { world, liars, move } = await startWithLiars(4, () => true);
  const [{ sendRaw, parts, group }] = liars;
  const body = { kind: 'echo', digest: new Uint8Array(32) };
  const vote = encodeFrame(1, { kind: 'instance', sender: 1, instance: 1, body });
  const votes = Buffer.concat(Array(70).fill(vote));
  (function flood() {
    for (let count = 0; count < 16 && parts.links.queuedBytes(victim) < 1_000_000; count += 1)
      sendRaw(victim, votes);
    world.after(20, flood);
  })();
  await world.pass(3_000);
  const times = [];
  for (let count = 0; count < 5; count += 1) {
    void group.broadcast('x');
    await world.pass(100);
    times.push(await move());
  }
  expect(times.toSorted((a, b) => a - b)[2], times.join()).toBeLessThan(300);
});

test('a message that is never delivered fails one round, and not one of each leader', async () => {
  // All get the INITIAL of member 0, but it is not a batch, so nobody votes for it.
  const { liars, move } = await startWithLiars(7, () => true);
  const body = { kind: 'initial', payload: new Uint8Array(9).fill(0xff) };
  for (const peer of [2, 3, 4, 5, 6])
    liars[0].sendRaw(peer, encodeFrame(1, { kind: 'instance', sender: 0, instance: 1, body }));
  const times = [];
  for (let count = 0; count < 6; count += 1) times.push(await move());
  expect(times.filter((ms) => ms > 200).length, times.join()).toBeLessThanOrEqual(2);
});

// CI runs `test/node/patience.test.ts` and `slow-leaders.test.ts` in its place.
test('three liars that lead six rounds in a row take under 1.5 seconds', { skip: !FULL_SIZE }, async () => {
  const orderAt = ({ parts }) => parts.node.status().order;
  const nextInstances = [1, 1, 1];
  const sends = (_, { sender, instance, body }) => {
    if (body?.kind === 'initial') nextInstances[sender] = instance + 1;
    return sender === undefined || sender < 3 || !['echo', 'ready'].includes(body.kind);
  };
  let isSilent = false;
  const marks = (liar) => !isSilent && orderAt(liar).leader === liar.name;
  const { world, liars, correct, move } = await startWithLiars(10, sends, { marks, warmUpMoves: 0 });
  async function moveUntil(round) {
    while (orderAt(correct[0]).round < round) await move();
  }
  // Each liar lets one of the next three leaders expect a message that is never delivered.
  const body = { kind: 'initial', payload: new Uint8Array(9).fill(0xff) };
  for (const [sender, round] of [3, 5, 14].entries()) {
    await moveUntil(round);
    const message = { kind: 'instance', sender, instance: nextInstances[sender], body };
    liars[sender].sendRaw(round % 10, encodeFrame(1, message));
    await world.pass(100);
    await move();
  }
  // In rounds 20 to 29 a liar has the turns of those who are suspended.
  await moveUntil(20);
  isSilent = true;
  expect(await move()).toBeLessThan(1_500);
  expect(orderAt(correct[0]).decided).toBe(26);
});

test('lengths are stated for long payloads only', async () => {
  const world = worldOf(4);
  const stated = [];
  const sends = (peer, { body }) => body?.kind !== 'dispersal' || stated.push([peer, body.length]) > 0;
  await startFiltered(world, 1, sends);
  const others = [];
  for (const id of [0, 2, 3]) others.push(await world.start(id, { disk: 'memory' }));
  await world.pass(1_000);
  for (const bytes of [100, 5_000])
    await world.wait(others[0].group.broadcast(new Uint8Array(bytes), { waitFor: 'ordered' }));
  expect(stated.map(([peer]) => peer)).toEqual([0, 2, 3]);
  expect(stated[0][1]).toBeGreaterThanOrEqual(5_000);
});

test('the frame of a statement', () => {
  const body = statementOf(new Uint8Array(32).fill(0xab), 4_097, { payloadBytes: 8_192 });
  expect(toHex(encodeFrame(1, { kind: 'instance', sender: 2, instance: 5, body }))).toBe(
    `0000003703100000000100010700020000000000000005${'ab'.repeat(32)}00001001`,
  );
});

test('a member that returns on a narrow line gets one copy of a long message', async () => {
  const world = worldOf(7);
  const lineOf = (name) => ({ upKbits: 100_000, downKbits: name === 'p06' ? 1_000 : 100_000 });
  const uploaded = Object.values(throttle(world, { lineOf }));
  const all = [];
  for (let id = 0; id < 6; id += 1) all.push(await world.start(id, { disk: 'memory' }));
  await world.wait(all[0].group.broadcast('x'.repeat(256 * KIB), { waitFor: 'ordered' }));
  await world.pass(1_000);
  for (const counts of uploaded) counts.bytes = 0;
  const late = await world.start(6, { disk: 'memory' });
  await world.wait(late.group.deliveries().next());
  await world.pass(3_000);
  expect(uploaded.reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThan(1.5 * 256 * KIB);
});
