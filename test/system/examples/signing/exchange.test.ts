import { getEventListeners } from 'node:events';
import { expect, test } from 'vitest';
import { exchange, keygenSeed } from '../../../../examples/signing/exchange.ts';
import { throttle } from '../../../../src/campaigns/groups/lines.ts';
import { NODE_CODE } from '../../../../src/lab/virtual/group-world.ts';
import { bytes, DELAY_MS, framed, MODE, NAMES, virtualParties } from './parties.ts';

const toAll = bytes('a');
const greet = (group, signal, topic = 'x') =>
  exchange(group, topic, {
    toAll: bytes(group.name),
    toEach: (to) => bytes(`${group.name} to ${to}`),
    signal,
  });
const texts = (messages) => Array.from(messages.values(), (message) => Buffer.from(message).toString());

test.each([2, 3, 4])('%i members get all broadcasts and their own private messages, in order', async (n) => {
  const names = [...NAMES, 'dan'].slice(0, n);
  const { each } = await virtualParties({ names });
  const { signal } = new AbortController();
  for (const [at, { all, mine }] of (await each((group) => greet(group, signal))).entries()) {
    expect(texts(all)).toEqual(names);
    expect(texts(mine)).toEqual(names.toSpliced(at, 1).map((from) => `${from} to ${names[at]}`));
  }
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

test('a round among three takes at most 2.5 one-way delays', async () => {
  const { world, each } = await virtualParties();
  await world.pass(2_000);
  const startMs = world.nowMs;
  for (const topic of '12345')
    expect((await each((group, signal) => greet(group, signal, topic)))[0].all.size).toBe(3);
  expect((world.nowMs - startMs) / 5 / DELAY_MS).toBeLessThanOrEqual(2.5);
});

// ben calls last, so the messages for it are there already.
test.each([
  ['an outage of 2 s', { outageMs: 2_000 }],
  ['100 kB at 1 Mbit/s', { length: 100_000, kbits: 1_000 }],
  ['100 kB at 200 kbit/s', { length: 100_000, kbits: 200, close: { timeoutMs: 60_000 } }],
  ['an outage of 30 s', { outageMs: 30_000 }],
])('a member that closes after a private round strands nobody, despite %s', async (_, trouble) => {
  const { outageMs = 0, length = 32, kbits = 10_000, close } = trouble;
  const { world, parties } = await virtualParties();
  const callMs = world.nowMs + 2_000;
  const isCut = (names) => names.includes('ben') && world.nowMs >= callMs && world.nowMs < callMs + outageMs;
  world.relay = ({ from, to, packet }) => isCut([from, to]) || world.deliver(to, packet, DELAY_MS);
  throttle(world, { lineOf: (name) => ({ upKbits: name === 'ben' ? kbits : 10_000 }) });
  async function takePart({ group }) {
    if (group.name === 'ben') await new Promise((resolve) => world.after(2_000, resolve));
    const { mine } = await exchange(group, 'last', { toEach: () => world.prng.bytes(length) });
    await group.close(close);
    return mine.size;
  }
  expect(await world.wait(Promise.all(parties.map(takePart)), 120_000)).toEqual([2, 2, 2]);
});

// From some moment of the round on, ben is cut off. Between two of these moments the others have their result, and ben has not.
test.each([
  ['toAll', { toAll }],
  ['toEach', { toEach: bytes }],
])('an outage of 25 s at any moment of a last round with %s strands nobody', async (_, round) => {
  for (let afterMs = DELAY_MS / 2; afterMs < 4 * DELAY_MS; afterMs += DELAY_MS) {
    const { world, parties } = await virtualParties();
    await world.pass(2_000);
    const cutMs = world.nowMs + afterMs;
    const isCut = (atMs) => atMs >= cutMs && atMs < cutMs + 25_000;
    world.relay = ({ from, to, packet }) =>
      (from === 'ben' && isCut(world.nowMs)) ||
      (to === 'ben' && isCut(world.nowMs + DELAY_MS)) ||
      world.deliver(to, packet, DELAY_MS);
    const timeout = new AbortController();
    world.after(60_000, () => timeout.abort());
    async function takePart({ group }) {
      await exchange(group, 'last', { ...round, signal: timeout.signal });
      await group.close({ timeoutMs: 60_000, waitForAbsent: true });
    }
    await world.wait(Promise.all(parties.map(takePart)), 180_000);
  }
});

test.each([
  ['without', {}],
  ['with', { toAll }],
])('a member stays until a private message between two others has arrived, %s `toAll`', async (_, more) => {
  const { world, each } = await virtualParties();
  const sizes = await each(async (group, signal) => {
    async function sendPrivate(to, ...rest) {
      if (group.name === 'anna' && to === 'cleo')
        await new Promise((resolve) => world.after(10_000, resolve));
      return group.sendPrivate(to, ...rest);
    }
    const { mine } = await exchange({ ...group, sendPrivate }, 'last', { toEach: bytes, ...more, signal });
    await group.close();
    return mine.size;
  });
  expect(sizes).toEqual([2, 2, 2]);
});

test('a member that lacks only a receipt gets its result when the signal fires', async () => {
  const { each } = await virtualParties();
  const [{ mine }] = await each((group, signal) =>
    exchange(group, 'x', { toEach: bytes, receipts: group.name !== 'cleo', signal }),
  );
  expect(texts(mine)).toEqual(['anna', 'anna']);
});

test('messages of 100 kB arrive whole', async () => {
  const { each } = await virtualParties();
  const long = (name) => name[0].repeat(100_000);
  const [{ all, mine }] = await each((group) =>
    exchange(group, 'x', { toAll: bytes(long(group.name)), toEach: (to) => bytes(long(to)) }),
  );
  expect([...texts(all), ...texts(mine)]).toEqual([...NAMES, 'anna', 'anna'].map(long));
});

test('after a restart the seed and the result are the same, with nobody online, and other bytes are refused', async () => {
  const { world, parties, each, restart } = await virtualParties();
  const run = async (group) => [await keygenSeed(group), await greet(group)];
  const [before, other] = await each(run);
  expect(before[0]).not.toEqual(other[0]);
  world.relay = () => {};
  await restart(0);
  const anna = parties.slice(0, 1);
  expect(await each(run, anna)).toEqual([before]);
  for (const changed of [{ toAll }, { toEach: bytes }])
    expect(await each((group) => exchange(group, 'x', changed), anna)).toMatchObject([
      { code: 'ERR_IDEMPOTENCY_CONFLICT' },
    ]);
});

test('a liar cannot plant a seed', async () => {
  const { world, parties } = await virtualParties();
  const [{ group }, liar] = parties;
  await world.wait(liar.group.sendPrivate('anna', `["seed",1,""]${'x'.repeat(32)}`, { waitFor: 'ordered' }));
  expect(await world.wait(keygenSeed(group))).toEqual(await world.wait(keygenSeed(group)));
});

test('a timeout names the missing senders of both kinds, and blames nobody', async () => {
  const { each } = await virtualParties({ names: [...NAMES, 'dan'] });
  const halves = { cleo: { toAll }, dan: { toEach: bytes } };
  const [error] = await each((group, signal) =>
    exchange(group, 'x', { signal, ...(halves[group.name] ?? { toAll, toEach: bytes }) }),
  );
  expect(error).toMatchObject({
    name: 'IncompleteError',
    missing: ['cleo', 'dan'],
    cause: { name: 'TimeoutError' },
  });
  expect(error.message).toContain('cleo, dan, which does not show who is at fault');
});

test('a member that never comes holds up all messages, and the error says that it is not connected', async () => {
  const { each } = await virtualParties({ absent: 1 });
  const [error] = await each(greet);
  expect(error).toMatchObject({
    missing: ['ben', 'cleo'],
    message: expect.stringMatching(/Not connected: cleo$/),
  });
});

test('after all others have left, the error says that the connections are gone', async () => {
  const { world, parties, each } = await virtualParties();
  await world.pass(1_000);
  for (const { kill } of parties.slice(1)) world.after(1_000, kill);
  const [error] = await each(greet, parties.slice(0, 1));
  expect(error.missing).toEqual(['ben', 'cleo']);
  expect(error.message).toContain('has no connection to any other member: too few members');
});

test('closing the group ends a round', async () => {
  const { world, parties } = await virtualParties();
  const [{ group }] = parties;
  world.after(2_000, () => group.close());
  await expect(world.wait(greet(group))).rejects.toMatchObject({ missing: ['ben', 'cleo'] });
});

test('a liar that shows each member another broadcast gives nobody a result', async () => {
  const { world, each } = await virtualParties({ absent: 1 });
  for (const name of ['anna', 'ben']) {
    const { group } = await world.start(2, { ...MODE, disk: 'memory', code: sendingOnlyTo(name) });
    await world.wait(group.broadcast(framed('x', bytes(name))));
  }
  for (const error of await each((group, signal) => exchange(group, 'x', { toAll, signal })))
    expect(error.missing).toContain('cleo');
});

function sendingOnlyTo(name: string) {
  function startGroup({ transport, ...options }, ...rest) {
    const send = (to, packet) => to === name && transport.send(to, packet);
    return NODE_CODE.startGroup({ ...options, transport: { ...transport, send } }, ...rest);
  }
  return { ...NODE_CODE, startGroup };
}

test.each([
  ['unanimous', { f: 0, quotaBytes: 2 ** 20 }, 'x', { toAll }],
  ['quotaBytes', { unanimous: true }, 'x', { toAll }],
  ['Uint8Array', MODE, 'x', { toAll: '' }],
  ['Uint8Array', MODE, 'x', { toAll, toEach: () => undefined }],
  ['or both', MODE, 'x', {}],
  ['no option toeach', MODE, 'x', { toAll, toeach: bytes }],
  ['too long', MODE, 'x'.repeat(240), { toAll }],
])('a wrong call sends nothing, and says "%s"', async (text, options, topic, round) => {
  const { each, parties } = await virtualParties({ options, absent: 2 });
  const [error] = await each((group) => exchange(group, topic, round));
  expect(error.message).toContain(text);
  expect(parties[0].parts.node.member.lastSeq).toBe(0);
});
