// `gather`, `random` and `agree` on bytes in whole members, in virtual time. test/protocol/rounds/ tests the protocols alone.
import { expect, test } from 'vitest';
import { concatBytes, toHex } from '../../src/base/bytes.ts';
import { turnHostile } from '../../src/campaigns/groups/relay.ts';
import { ROUND_MARKER } from '../../src/group/rounds/round-runner.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { allowReserved } from '../../src/node/calls/reserved.ts';
import { encodeRound } from '../../src/protocol/rounds/codec.ts';
import { FULL_SIZE, runs, variants } from '../kit/runs.ts';
import { replaying } from './asking.ts';

const MIB = 1_048_576;
const SMALL_LOG = { retentionBytes: 8 * MIB };

const shown = ({ index, contributions }) =>
  [index, ...contributions.map(({ senderName, text }) => `${senderName}: ${text()}`)].join(', ');
const gather = async ({ group }, topic, value = `of ${group.name}`) =>
  shown(await group.gather(topic, value));
const draw = async ({ group }, topic) => toHex(await group.random(topic));
const both = (member, topic) => Promise.all([gather(member, topic), draw(member, topic)]);
const sentBy = ({ parts }) => parts.node.current.publisher.lastSeq;
const codeOf = (world, call) => world.wait(call.then(String, ({ code }) => code));

/** Makes a call at each member, and returns their common result. */
async function common(world, members, call, withinMs = undefined) {
  const results = await world.wait(Promise.all(members.map(call)), withinMs);
  expect(results).toEqual(results.map(() => results[0]));
  return results[0];
}

function end(world, members) {
  return world.wait(Promise.all(members.map(({ group }) => group.drain().then(() => group.close()))));
}

/** Whether a second passes within a bounded number of events. A member that spins lets no virtual time pass. */
async function comesToRest(world) {
  let events = 0;
  return !(await world.until(() => ++events > 5_000, 1_000));
}

/** Sends messages until the logs of all `members` have dropped what they had before. */
async function flood(world, sender, members) {
  const last = ({ parts }) => parts.node.readers.order.store.deliveredCount;
  const before = Math.max(...members.map(last));
  for (
    let sent = 0;
    members.some(({ parts }) => parts.node.readers.order.store.firstNumber <= before + 1);
  ) {
    await world.wait(sender.group.broadcast(new Uint8Array(MIB).fill(sent), { waitFor: 'ordered' }));
    await world.pass(1_000);
    sent += 1;
    expect(sent, 'the logs must be trimmed').toBeLessThan(40);
  }
}

test.each(variants([4, 5, 6, 7, 10]))('%i members get the same results while f never come', async (n) => {
  const world = new GroupWorld(n, n);
  const members = [];
  for (let id = Math.floor((n - 1) / 3); id < n; id += 1) members.push(await world.start(id));
  // They call before any link is up, so no dealer knows a key yet.
  const [gathered, drawn] = await common(world, members, (member) => both(member, 'first'));
  expect(gathered.split(', ').slice(1).sort()).toEqual(members.map(({ name }) => `${name}: of ${name}`));
  expect(drawn).toMatch(/^[0-9a-f]{64}$/);
  expect(await common(world, members, (member) => draw(member, 'second'))).not.toBe(drawn);
  await end(world, members);
});

test('waiting calls get their results even if more finish at once than a member keeps', async () => {
  const world = new GroupWorld(13, 1);
  const members = [];
  for (let id = 0; id < 9; id += 1) members.push(await world.start(id, { disk: 'memory' }));
  await world.pass(3_000);
  const topics = Array.from({ length: 32 }, (_, i) => `topic ${i}`);
  await common(world, members, ({ group }) =>
    Promise.all(topics.map(async (topic) => (await group.gather(topic, new Uint8Array(16_384))).index)),
  );
  expect(await codeOf(world, gather(members[0], topics[0]))).toBe('ERR_RETENTION');
});

test('a member on a slow line is left out of the contributions, and has the same result', async () => {
  const world = new GroupWorld(4, 1);
  world.relay = ({ from, to, packet }) => world.deliver(to, packet, [from, to].includes('p03') ? 150 : 25);
  const members = await world.startAll({ disk: 'memory' });
  await world.pass(2_000);
  expect(await common(world, members, (member) => gather(member, 'bids'))).toMatch(
    /^\d+(, p0[012]: of p0\d){3}$/,
  );
});

test('readers skip the messages of rounds, and `index` compares with theirs', async () => {
  const world = new GroupWorld(4, 1);
  const members = await world.startAll({ disk: 'memory' });
  const [{ group }] = members;
  await world.wait(group.broadcast('before', { waitFor: 'ordered' }));
  await common(world, members, (member) => both(member, 'round'));
  await world.wait(group.broadcast('after', { waitFor: 'ordered' }));
  const reader = group.ordered();
  const [before, after] = (await world.wait(Promise.all([reader.next(), reader.next()]))).map(
    ({ value }) => value,
  );
  const { index } = await world.wait(group.gather('round', 'another value'));
  expect([before.text(), after.text()]).toEqual(['before', 'after']);
  expect(before.index < index && index < after.index).toBe(true);
});

test('a late caller gets the results after the others have closed, sends nothing, and ends', async () => {
  const world = new GroupWorld(4, 2);
  const [late, ...early] = await world.startAll();
  const results = await common(world, early, (member) => both(member, 'round'));
  await end(world, early);
  await world.pass(600);
  expect(await world.wait(both(late, 'round'))).toEqual(results);
  expect(sentBy(late)).toBe(0);
  await end(world, [late]);
});

test('a member that closes at once keeps the result of its last draw, whose points had come directly', async () => {
  const world = new GroupWorld(4, 16);
  const members = [await world.start(1), await world.start(2), await world.start(3)];
  await world.pass(2_000);
  // A member's third message has its points. From then on its packets are slow, except those to p01.
  world.relay = ({ from, to, packet }) => {
    const hasRevealed = sentBy(members.find(({ name }) => name === from)) >= 3;
    world.deliver(to, packet, hasRevealed && ![from, to].includes('p01') ? 400 : 5);
  };
  const drawn = await common(world, members, async (member) => {
    const result = await draw(member, 'last');
    await member.group.close();
    return result;
  });
  expect(await world.wait(draw(await world.start(1), 'last'))).toBe(drawn);
});

test('a slow member that is needed gets its results, although the others end as soon as they have theirs', async () => {
  const world = new GroupWorld(4, 13);
  world.relay = ({ to, packet }) => world.deliver(to, packet, to === 'p03' ? 200 : 5);
  const members = [await world.start(1), await world.start(2), await world.start(3)];
  await common(world, members, async (member) => {
    const results = [await gather(member, 'last'), await draw(member, 'last')];
    await member.group.drain();
    await member.group.close();
    return results;
  });
});

test('undeliverable messages of rounds hold up no drain, also after a restart, but a broadcast does', async () => {
  const world = new GroupWorld(4, 3);
  const first = await world.start(0);
  const calls = Promise.allSettled([gather(first, 'alone'), draw(first, 'alone')]);
  await world.pass(2_000);
  expect(sentBy(first)).toBe(2);
  await end(world, [first]);
  expect((await calls).map(({ reason }) => reason.code)).toEqual(['ERR_CLOSED', 'ERR_CLOSED']);
  await end(world, [await world.start(0)]);

  const third = await world.start(0);
  await world.wait(third.group.broadcast('a move'));
  void third.group.gather('also alone', '');
  await world.pass(100);
  await expect(world.wait(third.group.drain(), 5_000)).rejects.toThrow('did not settle');
});

test('a draw goes on while its members drain', async () => {
  const world = new GroupWorld(4, 4);
  const members = await world.startAll({ disk: 'memory' });
  await common(world, members, (member) => Promise.all([draw(member, 'last'), member.group.drain()]));
});

test('a member goes on with a draw after a crash at any moment, without another call', async () => {
  const world = new GroupWorld(4, 5);
  const members = await world.startAll();
  members.pop().kill();
  await world.pass(15_000);
  for (let crashMs = 5; crashMs < 60; crashMs += FULL_SIZE ? 3 : 19) {
    const topic = `crash after ${crashMs} ms`;
    const others = Promise.all(members.slice(1).map((member) => draw(member, topic)));
    void draw(members[0], topic);
    await world.pass(crashMs);
    members[0].kill();
    members[0] = await world.start(0);
    const drawn = await world.wait(others);
    expect([drawn[1], await world.wait(draw(members[0], topic))]).toEqual([drawn[0], drawn[0]]);
  }
});

test('open rounds and results survive a trimmed log and a restart', async () => {
  const world = new GroupWorld(4, 6);
  const [liar, ...correct] = await world.startAll(SMALL_LOG);
  const past = await common(world, correct, (member) => both(member, 'roll 8'));
  void both(liar, 'roll 9');
  await world.pass(1_000);
  await flood(world, liar, correct);
  correct[0].kill();
  correct[0] = await world.start(1, SMALL_LOG);
  expect(await codeOf(world, correct[0].group.ordered().next())).toBe('ERR_RETENTION');
  expect(await world.wait(both(correct[0], 'roll 8'))).toEqual(past);
  const [gathered] = await common(world, correct.slice(0, 2), (member) => both(member, 'roll 9'));
  expect(gathered).toContain('p00: of p00');
});

test('a member that has skipped a part of the order gets an error, and keeps its earlier results', async () => {
  const world = new GroupWorld(4, 7);
  const [away, ...others] = await world.startAll({ ...SMALL_LOG, disk: 'memory' });
  const past = await common(world, [away, ...others], (member) => both(member, 'past'));
  const { relay } = world;
  world.relay = (sent) => [sent.from, sent.to].includes(away.name) || relay(sent);
  await world.pass(15_000);
  await common(world, others, (member) => both(member, 'missed'));
  await flood(world, others[0], others);
  world.relay = relay;
  const missed = codeOf(world, gather(away, 'missed'));
  for (let count = 0; count < 80; count += 1)
    world.after(500 * count, () => void others[0].group.broadcast('on'));
  expect(await missed).toBe('ERR_GAP');
  expect(await codeOf(world, draw(away, 'missed'))).toBe('ERR_GAP');
  expect(await world.wait(both(replaying(away), 'past'))).toEqual(past);
});

test('invalid messages of a liar change nothing', async () => {
  const world = new GroupWorld(4, 8);
  const [liar, ...correct] = await world.startAll({ disk: 'memory' });
  const whole = encodeRound('round', { type: 'reveal', points: [[1, new Uint8Array(32)]] });
  const tooLong = encodeRound('round', { type: 'contribute', value: new Uint8Array(16_385) });
  for (const bytes of [tooLong, ...Array.from(whole, (_, length) => whole.subarray(0, length + 1))])
    void liar.parts.node.broadcast(allowReserved(concatBytes(ROUND_MARKER, bytes)));
  await world.pass(1_000);
  const [gathered] = await common(world, correct, (member) => both(member, 'round'));
  expect(gathered).not.toContain('p00');
});

test('status() names those for whom a round waits, and a signal ends only the wait', async () => {
  const world = new GroupWorld(4, 9);
  const members = await world.startAll({ disk: 'memory' });
  const [{ group }] = members;
  const controller = new AbortController();
  const aborted = group.gather('bids', 'first', { signal: controller.signal });
  void members[1].group.gather('bids', 'second');
  await world.pass(1_500);
  expect(group.status()).toMatchObject({
    waitingFor: ['p02', 'p03'],
    reasons: ['gather "bids" waits for some of p02, p03'],
  });
  controller.abort();
  expect(await codeOf(world, aborted)).toBe('ERR_ABORTED');
  expect(await world.wait(gather(members[2], 'bids'))).toContain('p00: first');
});

test('a call fails once the quota is used up, and still gets a result that the others reach', async () => {
  const world = new GroupWorld(4, 15);
  const [spent, ...others] = await world.startAll({ disk: 'memory', quotaBytes: MIB });
  await world.wait(spent.group.broadcast(new Uint8Array(MIB - 10_000), { waitFor: 'ordered' }));
  await world.pass(1_000);
  expect(await codeOf(world, spent.group.gather('round', new Uint8Array(16_000)))).toBe(
    'ERR_PAYLOAD_TOO_LARGE',
  );
  const gathered = await common(world, others, (member) => gather(member, 'round'));
  await world.pass(100);
  expect(await world.wait(gather(spent, 'round'))).toBe(gathered);
});

/** Resolves to four members, each with about `leftBytes` of its quota. */
async function nearlySpent(world, leftBytes) {
  const members = await world.startAll({ disk: 'memory', quotaBytes: MIB });
  const filling = new Uint8Array(MIB - leftBytes);
  await world.wait(Promise.all(members.map(({ group }) => group.broadcast(filling, { waitFor: 'ordered' }))));
  await world.pass(1_000);
  return members;
}
const drawOrCode = (member) => draw(member, 'last').catch(({ code }) => code);

test('members whose quota ends before they reveal come to rest, and get no result that a reload would lose', async () => {
  const world = new GroupWorld(4, 15);
  const members = await nearlySpent(world, 10_000);
  const codes = Promise.all(members.map(drawOrCode));
  expect(await comesToRest(world)).toBe(true);
  expect(await codes).toEqual(Array(4).fill('ERR_PAYLOAD_TOO_LARGE'));
  expect(await common(world, members, drawOrCode)).toBe('ERR_PAYLOAD_TOO_LARGE');
});

test('members whose quota ends before they confirm get the error at every call', async () => {
  const world = new GroupWorld(4, 15);
  const members = await nearlySpent(world, 7_000);
  for (let call = 0; call < 3; call += 1) {
    expect(await common(world, members, drawOrCode)).toBe('ERR_PAYLOAD_TOO_LARGE');
    await world.pass(500);
  }
});

test('a member whose send window is full when it must reveal comes to rest', async () => {
  const world = new GroupWorld(4, 17);
  const members = await world.startAll({ disk: 'memory' });
  await world.pass(1_000);
  const [busy] = members;
  const drawn = Promise.all(members.map((member) => draw(member, 'roll')));
  // After its deal and its confirmation nobody hears it any more, so its window stays full.
  await world.until(() => sentBy(busy) === 2);
  world.relay = ({ from, to, packet }) => from === busy.name || world.deliver(to, packet, 5);
  for (let turn = 0; turn < 2; turn += 1) {
    for (let bytes = MIB; bytes >= 1; bytes /= 2)
      for (let before = -1; before < sentBy(busy); ) {
        before = sentBy(busy);
        busy.group.broadcast(new Uint8Array(bytes)).catch(() => {});
      }
    await world.pass(4);
  }
  const sent = sentBy(busy);
  expect(await comesToRest(world)).toBe(true);
  expect([new Set(await world.wait(drawn)).size, sentBy(busy)]).toEqual([1, sent]);
});

test('invalid calls are refused at once, and send nothing', async () => {
  const world = new GroupWorld(16, 10);
  const member = await world.start(0, { disk: 'memory', payloadBytes: 1_024 });
  const { group } = member;
  const refusals = [
    ['ERR_USAGE', () => group.gather('', 'value')],
    ['ERR_USAGE', () => group.gather('t'.repeat(129), 'value')],
    ['ERR_USAGE', () => group.gather('topic', { not: 'text' })],
    ['ERR_USAGE', () => group.gather('topic', '\ud800')],
    ['ERR_USAGE', () => group.random(7)],
    ['ERR_USAGE', () => group.random('topic', { singal: undefined })],
    ['ERR_USAGE', () => group.agree('topic', '')],
    ['ERR_ABORTED', () => group.gather('topic', '', { signal: AbortSignal.abort() })],
    ['ERR_PAYLOAD_TOO_LARGE', () => group.gather('topic', new Uint8Array(2_000))],
    ['ERR_PAYLOAD_TOO_LARGE', () => group.agree('topic', new Uint8Array(1_025))],
    ['ERR_PAYLOAD_TOO_LARGE', () => group.random('t'.repeat(100))],
  ];
  for (const [code, call] of refusals) expect(await codeOf(world, call()), String(call)).toBe(code);
  await world.pass(100);
  expect(sentBy(member)).toBe(0);
  for (let count = 0; count < 32; count += 1) void group.gather(`open ${count}`, '');
  expect(await codeOf(world, group.random('one more'))).toBe('ERR_BACKLOG_FULL');
});

test('batches of 32 draws follow each other, although the last points are not ordered yet', async () => {
  const world = new GroupWorld(4, 11);
  const members = await world.startAll({ disk: 'memory' });
  const batch = (member, name) =>
    Promise.all(Array.from({ length: 32 }, (_, i) => draw(member, `${name} ${i}`)));
  const all = await common(world, members, async (one) => [
    ...(await batch(one, 'a')),
    ...(await batch(one, 'b')),
  ]);
  expect(new Set(all).size).toBe(64);
});

test('eleven members agree on bytes, although one validator refuses the decision', async () => {
  const world = new GroupWorld(11, 12);
  const textOf = ({ value }) => new TextDecoder().decode(value);
  const members = [];
  for (let id = 0; id < 8; id += 1) {
    const validateValue = (proposed) => id > 0 || textOf(proposed) !== 'red';
    members.push(await world.start(id, { disk: 'memory', validateValue }));
  }
  const [{ group }] = members;
  expect(await codeOf(world, group.agree('colour', 'red'))).toBe('ERR_USAGE');
  const decided = common(world, members, (one, id) =>
    one.group.agree('colour', id < 3 ? 'blue' : 'red').then(textOf),
  );
  const conflicts = Promise.allSettled([group.agree('colour', 'green'), group.agree('colour', true)]);
  expect(await decided).toBe('red');
  expect((await conflicts).map(({ reason }) => reason.code)).toEqual(
    Array(2).fill('ERR_IDEMPOTENCY_CONFLICT'),
  );
  expect(textOf(await world.wait(group.agree('colour', 'green')))).toBe('red');
  void group.agree('a bit', true);
  expect(await codeOf(world, group.agree('a bit', 'bytes'))).toBe('ERR_IDEMPOTENCY_CONFLICT');
});

test('results are the same behind a hostile relay, with crashes', async () => {
  for (let seed = 0; seed < runs(4); seed += 1) {
    const world = new GroupWorld(4 + (seed % 4), seed);
    const members = await world.startAll();
    const heal = turnHostile(world);
    const seen = [new Set(), new Set(), new Set()];
    async function play(member) {
      for (const [round, results] of seen.entries())
        results.add(String(await both(replaying(member), `round ${round}`)));
    }
    for (const member of members) void play(member);
    for (let crashes = 0; crashes < 3; crashes += 1) {
      await world.pass(world.prng.below(2_000));
      const id = world.prng.below(members.length);
      members[id].kill();
      members[id] = await world.start(id);
      void play(members[id]);
    }
    heal();
    await world.wait(Promise.all(members.map(play)), 300_000);
    expect(
      seen.map(({ size }) => size),
      `seed ${seed}`,
    ).toEqual([1, 1, 1]);
  }
});
