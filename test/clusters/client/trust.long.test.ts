import { setTimeout } from 'node:timers/promises';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { toHex } from '../../../src/base/bytes.ts';
import { formatMemory, type Memory } from '../../../src/clusters/client/memory.ts';
import { followEpochs } from '../../../src/verify.ts';
import { notFound, rejection } from '../../kit/client.ts';
import { firstEpoch, namesOf, nextEpoch, SampleRecord, textOf } from '../../kit/proof.ts';
import { clientOf, down, except, first, KEY, member, NOW } from './scripted.ts';

const second = nextEpoch(first, { add: ['vandelay', 'wayne'], without: ['acme', 'globex'] });
const rival = nextEpoch(first, { add: ['xanadu', 'yoyodyne'], without: ['initech', 'umbrella'] });
const correct = member({ epochs: [first, second] });
const usurper = member({ epochs: [first, rival], value: 1_000_000, index: 1e9 });
const memoryOf = (client): Memory => JSON.parse(client.memory()).memory;

describe('two successors of one epoch', () => {
  test.each(['a', 'b', 'c'])('stop the client with evidence, if %s shows the second', async (name) => {
    const { client, faults } = clientOf({ [name]: usurper, d: down, others: correct });
    const error = await rejection(client.get(KEY));
    expect(error).toMatchObject({ code: 'ERR_UNVERIFIED', retryable: false, cause: { reason: 'fork' } });
    const ends = error.evidence.map((files) => followEpochs(files).epochs.at(-1).digest);
    expect(ends.sort()).toEqual([second, rival].map(({ digest }) => toHex(digest)).sort());
    for (const call of [client.get(KEY), client.submit(1), client.ordered().next()])
      expect(await rejection(call)).toMatchObject({ evidence: error.evidence });
    expect(memoryOf(client)).toMatchObject({ epoch: { number: 1 }, index: 0 });
    expect(faults.filter(({ kind }) => kind === 'lied')).toEqual([]);
  });

  test('are compared also if the correct members take longer than the patience of the client', async () => {
    // Timers fire in the order of their times, however slow the machine is.
    const slow = async (url, init) => {
      await setTimeout(10);
      return correct(url, init);
    };
    const { client } = clientOf({ a: usurper, others: slow }, { patienceMs: 1 });
    expect((await rejection(client.get(KEY))).cause.reason).toBe('fork');
  });

  test('are compared before an answer counts, if the change comes between two surveys', async () => {
    const members = { others: member() };
    const { client } = clientOf(members);
    const signed = await client.sign(1);
    Object.assign(members, { a: usurper, others: correct });
    expect(await rejection(client.send(signed))).toMatchObject({
      cause: { reason: 'fork' },
      definite: false,
      signed,
    });
  });

  test('are found by a client whose memory is far along the false side', async () => {
    const captured = clientOf({ a: member({ epochs: [first, rival, nextEpoch(rival)] }), others: down });
    expect((await captured.client.get(KEY)).epoch).toBe(3);
    const liar = member({ epochs: [first, rival, nextEpoch(rival)] });
    const { client } = clientOf({ d: liar, c: down, others: correct }, { memory: captured.client.memory() });
    expect((await rejection(client.get(KEY))).cause.reason).toBe('fork');
  });

  test('do not concern a client with the newest digest', async () => {
    const { client } = clientOf({ a: usurper, others: correct }, { digest: toHex(second.digest) });
    expect(await client.get(KEY)).toMatchObject({ value: 30, epoch: 2 });
  });

  test('are not what a member shows without approvals', async () => {
    const coup = nextEpoch(first, { add: ['xanadu'], without: ['acme'], approvers: ['umbrella'] });
    const { client, named } = clientOf({ a: member({ epochs: [first, coup], value: 7 }), others: correct });
    expect((await client.get(KEY)).value).toBe(30);
    expect(named()).toEqual(['a lied']);
  });
});

test('retired keys do not count, also if the client learns of their end while it waits for their answer', async () => {
  const members = { others: member() };
  const { client } = clientOf(members);
  await client.get(KEY);
  const forger = member({ value: 1_000_000 });
  members.a = async (url, init) => {
    Object.assign(members, { a: correct, others: correct });
    await client.get(KEY);
    return forger(url, init);
  };
  expect(await client.get(KEY)).toMatchObject({ value: 30, epoch: 2 });
});

test('one claim of a recovery does not stop a client whose digest is from the time of a single member', async () => {
  const alone = firstEpoch({ names: ['acme'] });
  const grown = nextEpoch(alone, { add: ['globex', 'initech', 'umbrella'] });
  const claim = { ...JSON.parse(textOf(grown)), recovered: { size: 0, ordered: 0, edge: '' } };
  const honest = member({ epochs: [alone, grown] });
  const a = except('2/cluster.json', () => Response.json(claim), honest);
  const others = async (url, init) => {
    await setTimeout(10);
    return honest(url, init);
  };
  const { client } = clientOf({ a, others }, { digest: toHex(alone.digest) });
  expect(await client.get(KEY)).toMatchObject({ value: 30, epoch: 2 });
});

test('a survey that only a liar has answered is repeated at the next call', async () => {
  const members = { a: member({ value: 1_000_000 }), others: down };
  const { client } = clientOf(members);
  await client.sign(1);
  members.others = correct;
  expect((await client.get(KEY)).value).toBe(30);
});

test('a claim of a later epoch holds up one call of a client with one correct member, and not the next', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => vi.useRealTimers());
  const boaster = except('/', () => Response.json({ epoch: 9 }));
  const { client } = clientOf({ d: member(), others: boaster }, { patienceMs: 1_000, timeoutMs: 10_000 });
  const secondsOfRead = async () => {
    let [seconds, isDone] = [0, false];
    const read = client.get(KEY).finally(() => {
      isDone = true;
    });
    for (; !isDone; seconds += 1) await vi.advanceTimersByTimeAsync(1_000);
    expect((await read).value).toBe(30);
    return seconds;
  };
  expect(await secondsOfRead()).toBeGreaterThanOrEqual(10);
  expect(await secondsOfRead()).toBeLessThan(5);
});

describe('epochs without a record', () => {
  const plain = firstEpoch({ record: false });
  const recorded = nextEpoch(plain, { add: namesOf(plain) });
  const digest = toHex(plain.digest);
  const record = new SampleRecord(3);
  /** A member with these epochs. If `hasBegun`, it has the handover that leads to the last one. */
  const showing = (epochs, hasBegun: boolean) => {
    const last = epochs.at(-1);
    const files = record.files(record.checkpoint(last.record ? last : recorded), epochs, []);
    const handover = hasBegun && record.handover(last, 0, namesOf(last), 40);
    if (handover) files.set(`epochs/${last.epoch - 1}/handover.json`, handover);
    return ({ pathname }) => {
      const file = files.get(pathname.replace('/v1/record/', ''));
      return pathname === '/' ? Response.json({ epoch: last.epoch }) : file ? new Response(file) : notFound();
    };
  };
  const late = (shown) => async (url) => {
    await setTimeout(2);
    return shown(url);
  };
  const firstOf = async (members, options = {}) =>
    (
      await clientOf(members, { digest, patienceMs: 50, ...options })
        .client.ordered()
        .next()
    ).value.index;
  const stillPlain = nextEpoch(plain, { add: ['wayne'], record: false });
  const otherPlain = nextEpoch(plain, { add: ['xanadu'], record: false });
  const otherRecorded = nextEpoch(plain, { add: [...namesOf(plain), 'xanadu'] });
  const long = [plain, stillPlain, nextEpoch(stillPlain, { add: namesOf(stillPlain) })];

  test.each([
    ['with a record', otherRecorded],
    ['without a record', otherPlain],
  ])('an approved successor %s that never began is no fork, whoever answers first', async (_, unused) => {
    const liar = showing([plain, unused], false);
    for (const epochs of [[plain, recorded], long]) {
      const honest = showing(epochs, true);
      expect(await firstOf({ a: liar, others: late(honest) })).toBe(41);
      expect(await firstOf({ a: late(liar), b: honest, others: late(late(honest)) })).toBe(41);
    }
  });

  test('two successors that both began are a fork', async () => {
    const members = { a: showing([plain, otherRecorded], true), others: late(showing(long, true)) };
    expect((await rejection(firstOf(members))).cause.reason).toBe('fork');
  });

  test('a cluster that still has none is reported as such', async () => {
    const error = await rejection(firstOf({ others: showing([plain, stillPlain], false) }));
    expect(error.reason).toBe('no-record');
  });

  test('a handover that a liar withholds is taken from another member, also if the memory lacks it', async () => {
    const members = { a: showing([plain, recorded], false), others: late(showing([plain, recorded], true)) };
    const epoch = { number: 2, digest: toHex(recorded.digest), firstIndex: undefined };
    expect(await firstOf(members)).toBe(41);
    const memory = formatMemory({ digest, machine: 'counter', epoch, index: 0 });
    expect(await firstOf(members, { memory })).toBe(41);
  });
});

test('a receipt is returned without the lines that nobody has verified', async () => {
  const honest = member();
  const chatty = async (url, init) => {
    const answer = await (await honest(url, init)).json();
    return Response.json({ ...answer, receipt: `${answer.receipt}— <b>\u001b[2J AAAAAAA=\n` });
  };
  const plain = clientOf({ others: honest });
  const { client } = clientOf({ others: (url, init) => (url.search ? chatty : honest)(url, init) });
  const signed = await client.sign(1);
  expect((await client.get(KEY)).receipt).toBe((await plain.client.get(KEY)).receipt);
  expect((await client.send(signed)).receipt).toBe((await plain.client.send(signed)).receipt);
});

describe('a machine that was begun anew', () => {
  const anew = member({ beginning: 20, index: 25, value: 0 });
  const DIVERGED = { code: 'ERR_DIVERGED', retryable: false };

  test('is refused by a client that has seen the earlier one, and by one with its memory', async () => {
    const members = { others: member() };
    const { client } = clientOf(members);
    await client.get(KEY);
    members.others = anew;
    expect(await rejection(client.get(KEY))).toMatchObject(DIVERGED);
    // A liar cannot bring the earlier one back either.
    members.a = member();
    expect(await rejection(client.get(KEY))).toMatchObject(DIVERGED);
    const reloaded = clientOf(members, { memory: client.memory() });
    expect(await rejection(reloaded.client.submit(1))).toMatchObject({ ...DIVERGED, definite: true });
    const signed = await clientOf(members).client.sign(1);
    expect(await rejection(reloaded.client.send(signed))).toMatchObject(DIVERGED);
    expect(reloaded.asked.filter(({ pathname }) => pathname.endsWith('/commands'))).toEqual([]);
  });

  test('is accepted by a new client, whom a liar cannot stop with the earlier one', async () => {
    const { client, named } = clientOf({ a: member({ index: 99 }), others: anew });
    expect((await client.get(KEY)).value).toBe(0);
    expect([named(), memoryOf(client).beginning]).toEqual([['a stale'], 20]);
  });

  test('is told by its index from a memory without a beginning, and not from that of another digest', async () => {
    const read = (index: number, digest = toHex(first.digest)) => {
      const memory = formatMemory({ digest, machine: 'counter', epoch: undefined, index });
      return clientOf({ others: anew }, { memory, clock: () => NOW }).client.get(KEY);
    };
    expect(await rejection(read(19))).toMatchObject(DIVERGED);
    expect((await read(21)).value).toBe(0);
    expect((await read(19, toHex(second.digest))).value).toBe(0);
  });
});

describe('the epoch that the answer to a query names', () => {
  // A vote on new rules keeps all keys, so the answers to other calls do not reveal its epoch.
  test.each([
    ['the same members', nextEpoch(first)],
    ['other members', second],
  ])('is fetched at once, and once for all queries, if it has %s', async (_, next) => {
    const members = { others: member() };
    const { client, asked, faults } = clientOf(members);
    expect(await client.query('price')).toMatchObject({ result: 30, epoch: 1 });
    members.others = member({ epochs: [first, next], value: 31 });
    asked.length = 0;
    const answers = await Promise.all(Array.from({ length: 16 }, () => client.query('price')));
    expect(answers).toMatchObject(Array(16).fill({ result: 31, epoch: 2 }));
    expect(asked.filter(({ pathname }) => pathname === '/').length).toBeLessThan(16);
    expect(faults).toEqual([]);
  });

  test('is compared with those of the other members before the answer counts', async () => {
    const members = { others: member() };
    const { client } = clientOf(members);
    await client.query('price');
    Object.assign(members, { a: usurper, b: usurper, others: correct });
    expect((await rejection(client.query('price'))).cause.reason).toBe('fork');
  });

  test.each([1, 3])('does not count if it is %i, and the newest is 2', async (queryEpoch) => {
    const wrong = member({ epochs: [first, second], queryEpoch, value: 99 });
    const { client, faults } = clientOf({ a: wrong, b: wrong, others: correct });
    expect(await client.query('price')).toMatchObject({ result: 30, epoch: 2 });
    expect(faults).toEqual([]);
  });
});
