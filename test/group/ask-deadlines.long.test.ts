// Deadlines under outages, sleep and lies, in whole members. invariants/deadline.test.ts has each rule alone.
import { describe, expect, test } from 'vitest';
import { channelFrame } from '../../src/base/codec/channel-frame.ts';
import { ASK_CHANNEL } from '../../src/group/ask/ask-runner.ts';
import { FULL_SIZE, variants } from '../kit/runs.ts';
import { asking, common } from './asking.ts';
import { table } from './phones.ts';

const STORED = { optionsOf: () => ({}) };
const turnOf = (phone, options) => asking(phone, 'turn', { from: ['p03'], timeoutMs: 30_000, ...options });

function every(world, ms, run, count = 0) {
  run(count);
  world.after(ms, () => every(world, ms, run, count + 1));
}

/** Lets a liar report `claim()` as its time, many times over. */
function misreport({ parts }, claim) {
  const { runner } = parts.asks;
  const send = runner.sendTime.bind(runner);
  runner.sendTime = (peer, message) => {
    if (message.leftMs === undefined) send(peer, message);
    else for (let count = 0; count < 5; count += 1) send(peer, { ...message, leftMs: claim() });
  };
}

/** Lets a liar neither reply nor vote. */
function fallSilent({ parts }) {
  parts.asks.runner.sendTime = () => undefined;
  for (const round of parts.asks.runner.book.rounds.values()) round.voteLate = () => undefined;
}

describe.each(variants([4, 5, 6, 7, 10]))('among %i, a timely answer counts', (n) => {
  test.each([
    ['the relay restarts', 2_000, (phone, isPlayer) => phone.offline(isPlayer ? 25_000 : 20_000)],
    [
      'the relay fails in the last second',
      9_000,
      (phone, isPlayer) => phone.offline(isPlayer ? 17_000 : 12_000),
    ],
    ['the outage ends just before', 2_000, (phone, isPlayer) => phone.offline(isPlayer ? 11_000 : 6_000)],
    [
      'the outage is too short for a return',
      9_000,
      (phone, isPlayer) => phone.offline(isPlayer ? 2_000 : 1_500),
    ],
    [
      'the others sleep',
      2_000,
      (phone, isPlayer) => (isPlayer ? phone.offline(22_000) : phone.sleep(20_000)),
    ],
  ])('if %s, and the player is back last', async (_, fromMs, disturb) => {
    const { world, phones } = await table({ n });
    for (const player of FULL_SIZE && n === 4 ? phones : [phones[3]]) {
      const calls = phones.map((phone) => asking(phone, player.name, { from: [player.name] }));
      await world.pass(fromMs);
      for (const phone of phones) disturb(phone, phone === player);
      await world.pass(200);
      void calls[player.id].question.answer(1);
      expect((await common(world, calls)).answers).toEqual({ [player.name]: 1 });
      await world.pass(3_000);
    }
  });
});

test('after an outage all sealed bids count, also one that waited for the connection', async () => {
  const { world, phones } = await table();
  const calls = phones.map((phone) => asking(phone, 'lamp', { sealed: true }));
  await world.pass(2_000);
  for (const phone of phones) phone.offline(phone.id === 3 ? 25_000 : 20_000);
  for (const { question } of calls.slice(1)) void question.answer(1);
  await world.pass(24_000);
  expect(phones[0].leftMs(calls[0])).toBeGreaterThan(3_000);
  void calls[0].question.answer(1);
  expect(Object.keys((await common(world, calls)).answers)).toEqual(world.names);
});

describe('a turn of 30 s without an answer', () => {
  const flap = (world, phone, downMs, upMs) => every(world, downMs + upMs, () => phone.offline(downMs));
  const reloadEvery = (ms) => async (world, phones, isClosed) => {
    while (!(await world.until(isClosed, ms)) && world.nowMs < 60_000) turnOf(await phones[2].load());
  };
  const flapInTurn = (world, phones) =>
    every(world, 7_500, (step) => {
      for (const phone of phones) phone.offline(phone.id === step % 3 ? 7_500 : 4_500);
    });
  const hide = (_, phones) => phones.map(({ life }) => Object.assign(life, { timerStepMs: 60_000 }));

  test.each([
    ['thinks', 'nothing happens', 30.7, () => undefined],
    ['never calls', 'nothing happens', 30.7, () => undefined],
    ['is absent', 'nothing happens', 30.7, () => undefined],
    ['lies', 'its link flaps', 33, (world, phones) => flap(world, phones[3], 5_000, 1_500)],
    ['lies', 'another sleeps until just before', 42, (_, phones) => phones[2].sleep(27_000)],
    ['lies', 'another reloads every 1.5 s', 45, reloadEvery(1_500)],
    ['is absent', 'another reloads every 6 s', 45, reloadEvery(6_000)],
    ['is absent', 'another sleeps for 40 s', 53, (_, phones) => phones[2].sleep(40_000)],
    ['is absent', 'a link flaps', 55, (world, phones) => flap(world, phones[2], 5_000, 4_000)],
    ['is absent', 'lines flap in turn', 300, flapInTurn],
    ['is absent', 'all tabs are hidden', 190, hide],
  ])('whose player %s, while %s, closes within %d s', async (player, _, seconds, disturb) => {
    const { world, phones } = await table({ ...STORED, present: player === 'is absent' ? 3 : 4 });
    const startMs = world.nowMs;
    const [call] = phones.slice(0, player === 'never calls' ? 3 : 4).map((phone) => turnOf(phone));
    await world.pass(1_000);
    if (player === 'lies') fallSilent(phones[3]);
    await disturb(world, phones, () => call.isSettled);
    expect((await world.wait(call.result, 1_000 * seconds)).answers).toEqual({});
    expect(world.nowMs - startMs).toBeGreaterThan(30_000);
    expect(world.nowMs - startMs).toBeLessThan(1_000 * seconds);
  });

  test('closes one grace after all pages are opened again', async () => {
    const { world, phones } = await table({ ...STORED, present: 3 });
    for (const phone of phones) turnOf(phone);
    await world.pass(1_000);
    for (const { life } of phones) life.kill();
    await world.pass(600_000);
    const calls = [];
    for (const phone of phones) calls.push(turnOf(await phone.load()));
    expect((await common(world, calls, 10_000)).answers).toEqual({});
  });
});

describe('the countdown', () => {
  test.each([
    ['nobody lies', undefined],
    ['a liar reports no time', 0],
    ['a liar reports 24 days', 2 ** 31],
  ])('of a player that wakes late in its turn is true, if %s', async (_, claimMs) => {
    const { world, phones } = await table();
    if (claimMs !== undefined) misreport(phones[0], () => claimMs);
    phones[3].sleep(22_000);
    for (const phone of phones.slice(0, 3)) turnOf(phone);
    await world.pass(22_000);
    const call = turnOf(phones[3]);
    await world.pass(5_000);
    const endMs = world.nowMs + phones[3].leftMs(call);
    await world.wait(call.result);
    expect(world.nowMs - endMs).toBeGreaterThan(0);
    expect(world.nowMs - endMs).toBeLessThan(1_000);
  });

  test('is corrected by a peer that was still reading its log when the query came', async () => {
    const { world, phones } = await table(STORED);
    phones[3].sleep(12_000);
    const [early] = phones.slice(0, 3).map((phone) => turnOf(phone));
    await world.pass(12_000);
    fallSilent(phones[1]);
    const { runner } = (await phones[2].load()).parts.asks;
    // A long log takes longer to read than the links take to come up.
    Object.defineProperty(runner.follower, 'isRestored', { value: false, configurable: true });
    runner.isReady = false;
    const call = turnOf(phones[3]);
    await world.pass(6_000);
    delete runner.follower.isRestored;
    runner.step();
    await world.pass(1_000);
    expect(Math.abs(phones[3].leftMs(call) - phones[0].leftMs(early))).toBeLessThan(250);
  });

  test("shows no time after the member's own vote and a reload", async () => {
    const { world, phones } = await table(STORED);
    for (const phone of phones) turnOf(phone, { timeoutMs: phone.id < 2 ? 60_000 : 5_000 });
    await world.pass(6_000);
    const call = turnOf(await phones[3].load(), { timeoutMs: 5_000 });
    await world.pass(2_000);
    expect(phones[3].leftMs(call)).toBeLessThan(0);
  });

  test('is not redrawn for a liar that announces its channel again and again', async () => {
    const { world, phones } = await table();
    const { links, node } = phones[0].parts;
    let replies = 0;
    misreport(phones[0], () => (replies++ % 2) * 1e6);
    for (const phone of phones.slice(0, 3)) turnOf(phone, { timeoutMs: 10_000 + 5_000 * phone.id });
    await world.pass(1_000);
    const call = turnOf(phones[3]);
    const opened = channelFrame({ topic: ASK_CHANNEL, body: new Uint8Array(0) }, node.ports.platform.sha256);
    every(world, 50, () => links.send(3, opened));
    await world.pass(5_000);
    expect([2, 3]).toContain(call.questions.length);
  });
});

describe.each([{ f: 0 }, { unanimous: true }])(
  'in a duel with %o, going offline does not stop the clock',
  (mode) => {
    test.each([
      [8_000, { p00: 1 }],
      [22_000, {}],
    ])('an answer after %i of 10,000 ms gives %o', async (thinkMs, answers) => {
      const { world, phones } = await table({ n: 2, optionsOf: () => mode });
      const calls = phones.map((phone) => asking(phone, 'turn', { from: ['p00'] }));
      world.after(5_000, () => phones[0].offline(13_000));
      world.after(thinkMs, () => calls[0].question.answer?.(1));
      expect((await common(world, calls)).answers).toEqual(answers);
    });
  },
);

test('a reloaded peer is heard by its handshake before it has a link, but not by a replay of that', async () => {
  const { world, phones } = await table(STORED);
  const [heard, requests, { relay }] = [[], [], world];
  const { deadlines } = phones[0].parts.asks;
  const hear = deadlines.heard.bind(deadlines);
  deadlines.heard = (peer, isLinked) => {
    if (peer === 3 && !isLinked) heard.push(world.nowMs);
    hear(peer, isLinked);
  };
  world.relay = (sent) => {
    if (sent.from === 'p03' && sent.to === 'p00') requests.push(sent);
    if (sent.to !== 'p03') relay(sent);
  };
  for (const count of [1, 2]) {
    await phones[3].load();
    await world.pass(3_000);
    expect(heard).toHaveLength(count);
  }
  phones[3].life.kill();
  for (let count = 0; count < 30; count += 1) {
    for (const sent of requests) relay(sent);
    await world.pass(2_000);
  }
  expect(heard).toHaveLength(2);
});
