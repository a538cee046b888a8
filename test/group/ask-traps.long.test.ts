// What liars, outages, reloads and limits do to `ask`, in whole members and virtual time.
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { toHex } from '../../src/base/bytes.ts';
import { encodeUtf8 } from '../../src/base/utf8.ts';
import { SlowLiars } from '../../src/campaigns/groups/slow-liars.ts';
import { TACTICS } from '../../src/campaigns/groups/tactics.ts';
import { markingBy } from '../../src/clusters/lab/virtual/false-marks.ts';
import { planOf } from '../../src/group/member/definition.ts';
import { PLATFORM } from '../../src/group/platforms/node.ts';
import { GroupWorld, NODE_CODE } from '../../src/lab/virtual/group-world.ts';
import { FULL_SIZE, runs, variants } from '../kit/runs.ts';
import {
  askAll,
  asking,
  common,
  cut,
  isolate,
  KINDS,
  MIB,
  openEntry,
  replaying,
  say,
  sentBy,
} from './asking.ts';

const MEMORY = { disk: 'memory' };
const SMALL_LOG = { retentionBytes: 8 * MIB };

async function started(seed, options = MEMORY, n = 4) {
  const world = new GroupWorld(n, seed);
  return { world, members: await world.startAll(options) };
}

describe('the time-out', () => {
  test('an outage across the deadline loses no answer that was given in time, if all were', async () => {
    const { world, members } = await started(1);
    const calls = members.map((member) => asking(member, 'a', { timeoutMs: 1_000 }));
    await world.pass(500);
    const mend = cut(world, () => true);
    for (const [id, { question }] of calls.entries()) void question.answer(id);
    await world.pass(3_000);
    // Each has sent its entry and its answer, and no vote.
    expect(members.map(sentBy)).toEqual([2, 2, 2, 2]);
    mend();
    expect(Object.keys((await common(world, calls)).answers)).toEqual(world.names);
  });

  test('a member waits for a delivered answer to be ordered, also beyond two seconds', async () => {
    let isBlocked = false;
    const hooks = () => ({
      marking: (honest) => markingBy(honest, (mark) => isBlocked || honest.mark(mark)),
    });
    const { world, members } = await started(2, { ...MEMORY, hooks });
    const calls = members.map((member) => asking(member, 'a', { from: ['p00', 'p03'], timeoutMs: 1_000 }));
    await world.pass(500);
    isBlocked = true;
    void calls[0].question.answer(0);
    const { store, current } = members[1].parts.node;
    await world.until(() => store.messageCount(0) === 2);
    // Without its link, only the delivered answer is a reason to wait.
    members[0].parts.links.drop(1, '');
    await world.until(() => !members[1].parts.asks.runner.isConnected(0));
    members[0].kill();
    await world.pass(2_000);
    expect(sentBy(members[1])).toBe(1);
    await world.pass(10_000);
    expect([current.orderer.isOrdered(0, 2), sentBy(members[1])]).toEqual([false, 1]);
  });

  test('a hidden tab, whose timers are a minute late, votes when a packet arrives', async () => {
    const world = new GroupWorld(4, 3);
    const members = [];
    for (const id of [0, 1, 2]) members.push(await world.start(id, MEMORY));
    await world.pass(1_000);
    members[0].timerStepMs = 60_000;
    const result = await common(world, askAll(members, 'a', { timeoutMs: 2_000 }), 8_000);
    expect(Object.keys(result.answers)).toHaveLength(3);
  });

  test('a signal ends the wait and the calls of onChange, and the member still votes', async () => {
    const world = new GroupWorld(4, 4);
    const members = [];
    for (const id of [0, 1, 2]) members.push(await world.start(id, MEMORY));
    const controller = new AbortController();
    const aborted = asking(members[0], 'a', { timeoutMs: 2_000, signal: controller.signal });
    const calls = askAll(members.slice(1), 'a', { timeoutMs: 2_000 });
    await world.until(() => aborted.question !== undefined);
    controller.abort();
    const result = await common(world, calls);
    expect([(await aborted.result).code, aborted.questions.length]).toEqual(['ERR_ABORTED', 1]);
    expect(await common(world, askAll([members[0]], 'a'))).toEqual(result);
  });

  test('a member takes part although its signal ends the wait before the question is shown', async () => {
    const { world, members } = await started(20, { ...MEMORY, f: 0 }, 2);
    const controller = new AbortController();
    const aborted = asking(members[0], 'a', { timeoutMs: 500, signal: controller.signal });
    controller.abort();
    const { answers } = await common(world, askAll([members[1]], 'a', { timeoutMs: 500 }), 5_000);
    expect([answers, (await aborted.result).code, aborted.questions]).toEqual([
      { p01: 1 },
      'ERR_ABORTED',
      [],
    ]);
  });
});

describe('a liar', () => {
  test('that fills its count of open questions is still gathered', async () => {
    const { world, members } = await started(5);
    const [liar] = members;
    for (let count = 0; count < 40; count += 1) void say(liar, `${count}`, openEntry([0]));
    await world.pass(500);
    expect(members[1].parts.asks.runner.book.rounds.size).toBe(32);
    const [{ contributions }] = await world.wait(
      Promise.all(members.slice(0, 3).map(({ group }) => group.gather('a', 'x'))),
    );
    expect(contributions.map(({ senderName }) => senderName).sort()).toEqual(['p00', 'p01', 'p02']);
  });

  test.each([
    ['costs it turns if they can be long', 65_536, 30, {}],
    ['costs it no turn if `payloadBytes` is 3,000', 3_000, 175, { p03: 3 }],
  ])('that trickles its messages to a player %s', async (_, payloadBytes, count, first) => {
    const world = new GroupWorld(4, 23);
    const { cluster } = planOf('test', {
      name: 'virtual',
      members: world.members,
      key: world.keys[0],
      payloadBytes,
    });
    const liars = new SlowLiars(world, cluster, [3, 2, 1]);
    await liars.start(0, { ...MEMORY, payloadBytes });
    const members = [...liars.running];
    for (const id of [1, 2, 3]) members.push(await world.start(id, { ...MEMORY, payloadBytes }));
    await world.pass(1_000);
    liars.begin({ ...TACTICS.trickle, marks: 'sent', rotation: 'never' });
    for (let sent = 0; sent < count; sent += 1)
      world.after(10 * sent, () => members[0].group.broadcast(world.prng.bytes(payloadBytes)));
    await world.pass(500);
    const options = { from: ['p03'], sealed: true, timeoutMs: 2_000, value: 3 };
    const results = await common(
      world,
      members.map((member) => play(member, 3, options)),
    );
    expect(results.map((result) => result.answers)).toEqual([first, first, { p03: 3 }]);
  });

  test('that blocks its own stream does not make questions take three times as long', async () => {
    const world = new GroupWorld(4, 1);
    world.relay = ({ to, packet }) => world.deliver(to, packet, 25);
    const { cluster } = planOf('test', { name: 'virtual', members: world.members, key: world.keys[0] });
    const liars = new SlowLiars(world, cluster, [3, 2, 1]);
    await liars.start(0, MEMORY);
    const correct = [];
    for (const id of [1, 2, 3]) correct.push(await world.start(id, MEMORY));
    /** Each member goes on to the next turn as soon as it has a result. */
    async function medianMs(game, members) {
      const ends = [];
      async function rules(member) {
        for (let turn = 0; turn < 12; turn += 1) {
          await asking(member, `${game} ${turn}`, { from: [correct[turn % 3].name], value: 1 }).result;
          ends[turn] = world.nowMs;
        }
      }
      await world.pass(1_000);
      await world.wait(Promise.all(members.map(rules)));
      const times = ends.slice(1).map((ms, turn) => ms - ends[turn]);
      return times.sort((a, b) => a - b)[5];
    }
    const usualMs = await medianMs('usual', [...liars.running, ...correct]);
    liars.begin(TACTICS.block);
    expect(await medianMs('slowed', correct)).toBeLessThan(3 * usualMs);
  });

  test('gives a valid answer or none, also if it makes the schema throw', async () => {
    const { world, members } = await started(6);
    const [liar, ...correct] = members;
    const throwing = z.any().refine((value) => value.bid.toFixed() !== '');
    for (const [text, schema, answers] of [
      ['{"bid":1}', throwing, { p00: { bid: 1 } }],
      ['null', throwing, {}],
      ['{"bid":', undefined, {}],
      ['[1e999]', undefined, {}],
      ['-0', undefined, { p00: 0 }],
      ['7', z.string(), {}],
      ['"7"', z.string().transform(Number), { p00: 7 }],
      ['"8"', z.string().refine(async () => true), {}],
    ]) {
      void say(liar, text, openEntry([0]));
      void say(liar, text, { type: 'answer', text: encodeUtf8(text) });
      expect((await common(world, askAll(correct, text, { from: ['p00'], schema }))).answers).toEqual(
        answers,
      );
    }
    const { question } = await shown(world, asking(correct[0], 'own', { schema: throwing }));
    await expect(question.answer(null)).rejects.toMatchObject({ code: 'ERR_USAGE' });
  });
});

async function shown(world, call) {
  expect(await world.until(() => call.question !== undefined)).toBe(true);
  return call;
}

describe('terms that differ', () => {
  test('fail the odd call, and status() names its member', async () => {
    const { world, members } = await started(7);
    const [odd, ...others] = members;
    const failed = asking(odd, 'a', { sealed: true });
    await world.pass(500);
    const calls = askAll(others, 'a', { timeoutMs: 2_000 });
    await world.pass(500);
    expect(await failed.result).toMatchObject({
      code: 'ERR_IDEMPOTENCY_CONFLICT',
      message: expect.stringMatching(
        /sealed: true } here, but p0\d, p0\d.* asked with { from: .*, sealed: false }/,
      ),
    });
    expect(failed.question).toMatchObject({ awaited: [], answer: undefined });
    expect(others[0].group.status().reasons).toEqual(['ask "a" has another `from` or `sealed` at p00']);
    const result = await common(world, calls);
    expect((await world.wait(asking(odd, 'a', { from: [] }).result)).code).toBe('ERR_IDEMPOTENCY_CONFLICT');
    expect(await world.wait(asking(odd, 'a').result)).toEqual(result);
  });

  test('fail both of two members, however late the second calls', async () => {
    const { world, members } = await started(8, { ...MEMORY, f: 0 }, 2);
    const first = asking(members[0], 'a', { from: ['p00'] });
    await world.pass(500);
    const second = asking(members[1], 'a', { from: ['p01'] });
    const errors = await world.wait(Promise.all([first.result, second.result]));
    expect(errors.map(({ code }) => code)).toEqual(Array(2).fill('ERR_IDEMPOTENCY_CONFLICT'));
    expect(second.questions).toEqual([]);
  });
});

test('status() says for whom a round waits', async () => {
  const world = new GroupWorld(4, 9);
  await world.start(0, MEMORY);
  const members = [];
  for (const id of [1, 2, 3]) members.push(await world.start(id, MEMORY));
  await world.pass(1_000);
  const { status } = members[0].group;
  expect(status().reasons).toEqual([]);
  askAll(members.slice(0, 2), 'a', { timeoutMs: 2_000 });
  await world.pass(1_500);
  expect(status()).toMatchObject({
    waitingFor: ['p00', 'p03'],
    reasons: ['ask "a" waits for some of p00, p03 to ask too'],
  });
  asking(members[2], 'a');
  await world.pass(1_500);
  expect(status().reasons).toEqual([]);
  await world.pass(2_000);
  expect(status().reasons).toEqual(['ask "a" waits for some of p00, p03 to reach their time-out']);
});

test('status() reports missing keys a second after the close, however long the answers took', async () => {
  const { world, members } = await started(21, { ...MEMORY, f: 0 }, 2);
  const [call] = members.map((member) => asking(member, 'a', { sealed: true, from: ['p00'] }));
  await world.pass(2_000);
  for (const round of members[1].parts.asks.runner.book.rounds.values()) round.withdraw();
  void call.question.answer(1);
  await world.until(() => call.question.awaited.length === 0);
  expect(members[0].group.status().reasons).toEqual([]);
  await world.pass(1_000);
  expect(members[0].group.status().reasons).toEqual(['ask "a" waits for some of p01 to send their keys']);
});

describe.each(KINDS)('a reload while a question is %s', (_, sealed) => {
  test.each(['undelivered', 'delivered'])('finds an answer that is %s and not ordered', async (stage) => {
    const { world, members } = await started(10, {});
    const calls = members.map((member) => asking(member, 'a', { sealed, from: ['p00', 'p01'] }));
    await world.pass(500);
    const { store, current } = members[0].parts.node;
    let mend = stage === 'undelivered' && isolate(world, members[0]);
    await world.wait(calls[0].question.answer(1));
    // The others' messages make their own order go on, so all are cut off.
    if (stage === 'delivered') await world.until(() => store.messageCount(0) === 2);
    mend ||= cut(world, () => true);
    await world.pass(100);
    expect(current.orderer.isOrdered(0, 2)).toBe(false);
    members[0].kill();
    members[0] = await world.start(0);
    await world.pass(100);
    const [round] = members[0].parts.asks.runner.book.rounds.values();
    expect(round.ownText).toEqual(encodeUtf8('1'));
    mend();
    calls[0] = await shown(world, asking(members[0], 'a', { sealed, from: ['p00', 'p01'], value: 2 }));
    expect([calls[0].questions[0].own, sentBy(members[0])]).toEqual([1, 2]);
    void calls[1].question.answer(3);
    expect((await common(world, calls)).answers).toEqual({ p00: 1, p01: 3 });
  });
});

/** Plays rounds one after the other, and lists the topics that were shown. */
function play(member, count, options, withDraws = false) {
  const topics = new Set();
  async function rules() {
    const results = [];
    for (let turn = 0; turn < count; turn += 1) {
      const call = asking(member, `turn ${turn}`, { value: turn, ...options });
      results.push(await call.result);
      if (call.question !== undefined) topics.add(call.question.topic);
      if (withDraws) results.push(toHex(await member.group.random(`turn ${turn}`)));
    }
    return results;
  }
  return { topics, result: rules() };
}

test.each([
  ['stopped', 20_000, ['turn 12']],
  ['cut off until its links had ended', 20_000, ['turn 12']],
  // It asks the first before it can know that it is cut off.
  ['cut off briefly', 0, ['turn 0', 'turn 12']],
])(
  'a member that was %s neither shows nor enters the rounds that it has missed',
  async (way, awayMs, topics) => {
    const { world, members } = await started(11, {});
    const [away, ...others] = members;
    const options = { from: ['p01'] };
    await common(world, askAll(members, 'first', options));
    await world.pass(500);
    const mend = isolate(world, away);
    if (way === 'stopped') away.kill();
    await world.pass(awayMs);
    const missed = await common(
      world,
      others.map((member) => play(member, 12, options)),
      120_000,
    );
    const back = way === 'stopped' ? await world.start(0) : away;
    const replay = play(back, 13, options);
    await world.pass(1_000);
    mend();
    await world.until(() => sentBy(back) > topics.length);
    await common(world, askAll(others, 'turn 12', options));
    expect((await world.wait(replay.result)).slice(0, 12)).toEqual(missed);
    expect([[...replay.topics], sentBy(back)]).toEqual([topics, 1 + topics.length]);
  },
);

test('a long game with draws is replayed after a reload, without a question or a key exchange', async () => {
  const options = { f: 0, quotaBytes: 64 * MIB };
  const { world, members } = await started(12, options, 1);
  // Long answers make the texts move from the notes into files of their own.
  const rules = (member) =>
    play(
      member,
      FULL_SIZE ? runs(5_000) : 80,
      { sealed: true, schema: undefined, value: 'x'.repeat(700) },
      true,
    );
  const results = await world.wait(rules(members[0]).result, 10_000_000);
  expect(results.filter((result) => result instanceof Error)).toEqual([]);
  await world.pass(100);
  members[0].kill();
  const { exchange } = PLATFORM;
  let exchanges = 0;
  PLATFORM.exchange = (secret) => ++exchanges && exchange(secret);
  const again = await world.start(0, options).finally(() => Object.assign(PLATFORM, { exchange }));
  const replay = rules(again);
  expect(await world.wait(replay.result)).toEqual(results);
  expect([replay.topics.size, exchanges, sentBy(again) - sentBy(members[0])]).toEqual([0, 0, 0]);
  await world.wait(asking(again, 'new', { sealed: true, value: 1 }).result);
  expect(exchanges).toBeGreaterThan(0);
}, 1_800_000);

test.each([
  ['without a quota fails', {}, { code: 'ERR_RETENTION' }],
  ['with a quota succeeds', { quotaBytes: 16 * MIB }, { index: 1 }],
])('after more than 4,096 rounds that ask nobody, a replay %s', async (_, quota, first) => {
  const { world, members } = await started(24, { ...MEMORY, f: 0, ...quota }, 1);
  const round = (count) => asking(replaying(members[0]), `${count}`, { from: [] }).result;
  for (let count = 0; count <= 4_096; count += 32)
    await world.wait(Promise.all(Array.from({ length: 32 }, (_, more) => round(count + more))));
  expect(await world.wait(round(0))).toMatchObject(first);
});

test('an onChange that throws is reported, and the round goes on', async () => {
  const errors = [];
  const code = { ...NODE_CODE, PLATFORM: { ...PLATFORM, listenerThrew: (message) => errors.push(message) } };
  const { world, members } = await started(25, { ...MEMORY, f: 0, code }, 1);
  function onChange({ answer }) {
    void answer?.(1);
    throw new Error('no such element');
  }
  expect((await common(world, askAll(members, 'a', { onChange }))).answers).toEqual({ p00: 1 });
  expect(errors[0]).toContain('no such element');
});

test('results and open rounds survive a trimmed log; without the file `asks` only ask fails', async () => {
  const { world, members } = await started(13, { ...SMALL_LOG, f: 0 }, 1);
  const past = await common(world, askAll(members, 'past', { sealed: true }));
  await shown(world, asking(members[0], 'open', { sealed: true, timeoutMs: 600_000 }));
  const { group, parts } = members[0];
  await world.pass(500);
  const before = parts.node.readers.order.store.deliveredCount;
  for (let sent = 0; parts.node.readers.order.store.firstNumber <= before + 1; sent += 1) {
    await world.wait(group.broadcast(new Uint8Array(MIB).fill(sent), { waitFor: 'ordered' }));
    await world.pass(1_000);
    expect(sent, 'the log must be trimmed').toBeLessThan(40);
  }
  members[0].kill();
  let again = await world.start(0, { ...SMALL_LOG, f: 0 });
  expect(await common(world, askAll([again], 'past', { sealed: true }))).toEqual(past);
  expect((await common(world, askAll([again], 'open', { sealed: true }))).answers).toEqual({ p00: 0 });

  // This is the storage that 0.7.0 leaves.
  await world.wait(again.group.close());
  world.disks[0].point('/group/asks', undefined);
  again = await world.start(0, { ...SMALL_LOG, f: 0 });
  expect(await world.wait(asking(again, 'new').result)).toMatchObject({
    code: 'ERR_GAP',
    message: expect.stringContaining('what the others have answered in calls of ask since'),
  });
  expect((await world.wait(again.group.gather('new', 'x'))).contributions).toHaveLength(1);
});

describe('the quota', () => {
  const QUOTA = { ...MEMORY, quotaBytes: MIB };

  test('a member without room for the whole round sends nothing, and gets the result later', async () => {
    const { world, members } = await started(14, QUOTA);
    const [spent, ...others] = members;
    // Two messages would fit, and the round may take four.
    await world.wait(spent.group.broadcast(new Uint8Array(MIB - 10_000), { waitFor: 'ordered' }));
    await world.pass(500);
    const options = { sealed: true, timeoutMs: 500 };
    expect(await world.wait(asking(spent, 'a', options).result)).toMatchObject({
      code: 'ERR_PAYLOAD_TOO_LARGE',
      message: expect.stringContaining('open calls of ask or random need'),
    });
    const result = await common(world, askAll(others, 'a', options));
    await world.pass(500);
    expect([await world.wait(asking(spent, 'a', options).result), sentBy(spent)]).toEqual([result, 1]);
    await world.wait(spent.group.broadcast('the room is free again'));
  });

  test('other messages leave room to finish a round', async () => {
    const { world, members } = await started(15, QUOTA);
    const calls = members
      .slice(0, 3)
      .map((member) => asking(member, 'a', { sealed: true, schema: undefined }));
    await world.pass(500);
    for (let bytes = MIB / 2; bytes >= 1; bytes /= 2) {
      await world.wait(members[0].group.broadcast(new Uint8Array(bytes)).catch(() => undefined));
      await world.pass(200);
    }
    await expect(members[0].group.broadcast('')).rejects.toMatchObject({ code: 'ERR_PAYLOAD_TOO_LARGE' });
    void calls[0].question.answer('x'.repeat(1_022));
    expect((await common(world, calls)).answers).toEqual({ p00: 'x'.repeat(1_022) });
    await world.pass(500);
    expect(members[1].parts.node.store.messageCount(0)).toBe(sentBy(members[0]));
  });

  test('so does a message that is sent at once after a reload', async () => {
    const options = { f: 0, quotaBytes: MIB };
    const { world, members } = await started(22, options, 1);
    await world.wait(play(members[0], 5).result);
    asking(members[0], 'a', { sealed: true });
    await world.pass(500);
    const rest = new Uint8Array(members[0].group.status().quota.leftBytes - 1_500);
    members[0].kill();
    let sent: Promise<unknown> | undefined;
    const onStarted = ({ node }) => {
      sent = node.broadcast(rest).catch((error) => error);
    };
    const again = await world.start(0, { ...options, onStarted });
    expect(await world.wait(sent)).toMatchObject({ code: 'ERR_PAYLOAD_TOO_LARGE' });
    expect((await common(world, askAll([again], 'a', { sealed: true }))).answers).toEqual({ p00: 0 });
  });
});

describe('a holder', () => {
  test('that closes as soon as it has the result leaves its key in the order', async () => {
    const world = new GroupWorld(4, 16);
    const holders = [await world.start(1), await world.start(2), await world.start(3)];
    const options = { sealed: true, from: ['p01'] };
    await world.pass(2_000);
    // From the close on, packets between p02 and p03 are slow. All get keys directly, long before those are ordered.
    const isClosed = ({ parts }) => parts.asks.runner.book.isAhead;
    world.relay = ({ from, to, packet }) =>
      world.deliver(to, packet, holders.some(isClosed) && ![from, to].includes('p01') ? 400 : 5);
    const closing = askAll(holders, 'a', options).map(({ result }, at) => ({
      result: result.then(async (value) => (await holders[at].group.close()) && value),
    }));
    const result = await common(world, closing);
    expect(await world.wait(asking(await world.start(1), 'a', options).result)).toEqual(result);
  });

  test('publishes its key after a crash, without another call', async () => {
    const { world, members } = await started(17, { f: 0 }, 2);
    const options = { sealed: true, from: ['p01'] };
    const calls = members.map((member) => asking(member, 'a', options));
    await world.pass(500);
    members[0].kill();
    void calls[1].question.answer(1);
    await world.start(0, { f: 0 });
    expect((await world.wait(calls[1].result)).answers).toEqual({ p01: 1 });
  });
});

test('a call and its answer fail when the group closes, and hold up no drain, also after a restart', async () => {
  const { world, members } = await started(18, {});
  await world.pass(500);
  isolate(world, members[0]);
  const call = await shown(world, asking(members[0], 'a', { sealed: true }));
  const answered = call.question.answer(1).catch(({ code }) => code);
  await world.pass(200);
  expect(sentBy(members[0])).toBe(1);
  await world.wait(members[0].group.drain().then(() => members[0].group.close()));
  expect([(await call.result).code, await answered]).toEqual(['ERR_CLOSED', 'ERR_CLOSED']);
  await world.wait((await world.start(0)).group.drain());
});

test('the 33rd open question is refused, and so is an answer that does not fit payloadBytes', async () => {
  const { world, members } = await started(19, { ...MEMORY, f: 0, payloadBytes: 1_024 }, 1);
  const calls = Array.from({ length: 33 }, (_, count) =>
    asking(members[0], `${count}`, { sealed: true, schema: undefined }),
  );
  expect((await world.wait(calls[32].result)).code).toBe('ERR_BACKLOG_FULL');
  await expect((await shown(world, calls[0])).question.answer('x'.repeat(900))).rejects.toMatchObject({
    code: 'ERR_PAYLOAD_TOO_LARGE',
    message: expect.stringContaining('needs a `payloadBytes` of'),
  });
});

test.each(variants([5, 6, 7, 10]))('%i members get the same sealed answers while f never come', async (n) => {
  const world = new GroupWorld(n, n);
  const members = [];
  for (let id = Math.floor((n - 1) / 3); id < n; id += 1) members.push(await world.start(id, MEMORY));
  const { answers } = await common(world, askAll(members, 'a', { sealed: true, timeoutMs: 500 }));
  expect(Object.keys(answers)).toEqual(members.map(({ name }) => name));
});
