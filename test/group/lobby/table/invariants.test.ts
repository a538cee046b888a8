// The parts of a table that need no group: the tally, the seats that follow from it, certificates, results and the door's bounds.
import { describe, expect, test } from 'vitest';
import { invitationOf } from '../../../../src/group/lobby/invitation.ts';
import { admissionTo } from '../../../../src/group/lobby/table/admission.ts';
import { CatchUp } from '../../../../src/group/lobby/table/catch-up.ts';
import { follows, statementOf } from '../../../../src/group/lobby/table/certificate.ts';
import { Confirmation } from '../../../../src/group/lobby/table/confirmation.ts';
import { Door } from '../../../../src/group/lobby/table/door.ts';
import { Knocks } from '../../../../src/group/lobby/table/knocks.ts';
import { Leaving } from '../../../../src/group/lobby/table/leaving.ts';
import { encodeResult } from '../../../../src/group/lobby/table/result.ts';
import { successorOf } from '../../../../src/group/lobby/table/seating.ts';
import { firstSitting, isWeaker, NOBODY } from '../../../../src/group/lobby/table/sitting.ts';
import { keptAfter } from '../../../../src/group/lobby/table/switching.ts';
import { TableStore } from '../../../../src/group/lobby/table/table-store.ts';
import { Tally } from '../../../../src/group/lobby/table/tally.ts';
import { seatNameFor, votesAfter } from '../../../../src/group/lobby/table/voting.ts';
import { Withdrawal } from '../../../../src/group/lobby/table/withdrawal.ts';
import { PLATFORM } from '../../../../src/group/platforms/node.ts';
import { generateKey } from '../../../../src/group.ts';

const INVITATION = invitationOf(new Uint8Array(16), new Uint8Array(32));
const TERMS = { unanimousUpTo: 3, payloadBytes: 3_000 };

/** Seats are named by letters. The tally checks no keys, so any will do. */
const holder = (name, key = name) => ({ name, publicKey: Buffer.from(key).toString('hex').padEnd(64, '0') });
const against = (...names) => ({ kind: 'votes', votes: names.map((name) => ({ name, publicKey: NOBODY })) });
const sittingOf = (letters, seatsMax = 32) =>
  firstSitting({ seats: [...letters].map((name) => holder(name)), data: '' }, seatsMax, TERMS);

function breakOf(letters, seatsMax, memberOf = (name) => name) {
  const sitting = sittingOf(letters, seatsMax);
  const tally = new Tally(sitting, memberOf);
  const say = (senders, message) => {
    for (const sender of senders) tally.take(letters.indexOf(sender), message);
  };
  return {
    sitting,
    tally,
    say,
    answer: (senders) => say(senders, { kind: 'answer', rollCall: tally.rollCall }),
    next: () => tally.nextSeats?.map(({ name }) => name).join(''),
  };
}

describe('seats', () => {
  test.each([
    ['abcd', 'bcd'],
    ['abcde', 'bcd'],
    ['abcdef', 'bcde'],
    ['abcdefg', 'bcdef'],
    ['abcdefgh', 'bcdef'],
    ['abcdefghi', 'bcdefg'],
    ['abcdefghij', 'bcdefgh'],
    ['abcdefghijk', 'bcdefgh'],
    ['abcdefghijkl', 'bcdefghi'],
  ])(
    'no seat of %s goes until a quorum of the rest, %s, has answered the latest roll call',
    (letters, quorum) => {
      const { say, answer, next } = breakOf(letters);
      answer(letters);
      say('a', { kind: 'farewell' });
      say(letters, { kind: 'answer', rollCall: 0 });
      answer(`a${quorum.slice(1)}`);
      expect(next()).toBeUndefined();
      answer(quorum[0]);
      expect(next()).toBe(letters.slice(1));
    },
  );

  test('a removal takes n−f standing votes, and then a roll call', () => {
    const { tally, say, answer, next } = breakOf('abcd');
    say('ab', against('d'));
    say('a', against());
    say('cc', against('d'));
    expect(tally.isAnyGoing).toBe(false);
    say('a', against('d'));
    expect([tally.isAnyGoing, next()]).toEqual([true, undefined]);
    answer('abc');
    expect(next()).toBe('abc');
  });

  test('if the rest cannot go on without the leavers, the seats that were voted out go first', () => {
    const { say, answer, next } = breakOf('abcdefg');
    say('cde', { kind: 'farewell' });
    say('abcde', against('g'));
    answer('abcde');
    expect(next()).toBe('abcdef');
  });

  test('each seat begins at most three roll calls', () => {
    const { tally, say } = breakOf('abcd');
    say('ab', against('d'));
    for (let time = 0; time < 5; time += 1) {
      for (const message of [against('d'), against(), against('x')]) say('c', message);
      for (const message of [{ kind: 'farewell' }, { kind: 'answer', rollCall: 255 }]) say('d', message);
    }
    expect(tally.rollCall).toBe(3);
  });

  test.each([
    ['the last seat goes to the first name', 5, [holder('y'), holder('x')], 'abcdx'],
    ['a key gets one seat', 9, [holder('x', 'k'), holder('y', 'k')], 'abcdx'],
    ['a key that has a seat gets no other', 9, [holder('z', 'a')], undefined],
    ['a list depends on at most one key that has never taken part', 9, [holder('x'), holder('y')], 'abcdx'],
  ])('%s', (_, seatsMax, votes, expected) => {
    const { say, next } = breakOf('abcd', seatsMax);
    say('d', against());
    say('abc', { kind: 'votes', votes });
    expect(next()).toBe(expected);
  });

  test('a member has one vote for all names that read alike, also after one of them has got a seat', () => {
    const last = sittingOf('abcd');
    const next = { ...last, seats: [...last.seats, holder('Zoe')] };
    const votes = [holder('ZOE'), holder('Zoe', 'other'), holder('Max')];
    expect(votesAfter(votes, last, next, 0).map(({ name }) => name)).toEqual(['Max']);
  });

  test.each([2, 3, 4, 5, 6, 7, 10])(
    'a list of %i with a past can be offered to at most f seats, or one',
    (n) => {
      const first = sittingOf('abcdefghij'.slice(0, n));
      const offeredTo = (awaited) => {
        const seats = first.seats.map((seat, at) => ({ ...seat, isAwaited: at < awaited }));
        return seats.filter(({ publicKey }) => admissionTo({}, { ...first, number: 2, seats }, publicKey))
          .length;
      };
      const counts = first.seats.map((_, at) => offeredTo(at + 1));
      expect(Math.max(...counts)).toBe(Math.max(1, Math.floor((n - 1) / 3)));
    },
  );

  test.each([
    [3, 0],
    [4, 1],
    [6, 1],
    [7, 2],
    [11, 3],
  ])('a newcomer at a list of %i may leave out %i, and nobody at a first list', (n, unheardMax) => {
    const { seats, ...rest } = sittingOf('abcdefghijk'.slice(0, n));
    const [host, own] = [seats[0].publicKey, seats[1].publicKey];
    const later = { ...rest, number: 2, seats: seats.map((seat, at) => ({ ...seat, isAwaited: at === 1 })) };
    expect(admissionTo({ host }, later, own)).toEqual({ isStart: false, unheardMax });
    const first = firstSitting(later, 12, later);
    expect(admissionTo({ host }, first, own)).toEqual({ isStart: true, unheardMax: 0 });
    expect(admissionTo({ host: own }, first, own)).toBeUndefined();
  });

  test('news counts once more seats than may lie have sent it, and makes no seat a speaker', () => {
    const tally = new Tally(sittingOf('abcd'), (name) => name);
    for (const text of ['false', 'false', 'true']) tally.take(0, { kind: 'news', text });
    tally.take(1, { kind: 'news', text: 'true' });
    expect(tally.news).toBeUndefined();
    tally.take(2, { kind: 'news', text: 'true' });
    expect([tally.news, tally.speakers.size]).toEqual(['true', 0]);
  });

  test('no list gets two names with the same member, which would define no group', () => {
    const { say, next } = breakOf('abcdefg', 32, (name) => name.replace(/[yz]/, 'g'));
    say('abcdefg', against());
    say('abcde', { kind: 'votes', votes: [holder('x'), holder('y'), holder('z')] });
    expect(next()).toBe('abcdefgx');
  });

  test('people confirm again if the mode changes or f falls', () => {
    const letters = 'abcdefghijkl';
    const steps = [...letters]
      .flatMap((_, n) => [
        [n + 1, n],
        [n, n + 1],
      ])
      .filter((sizes) => !sizes.includes(0));
    const weaker = steps.filter((sizes) => isWeaker(...sizes.map((n) => sittingOf(letters.slice(0, n)))));
    expect(weaker).toEqual([
      [4, 3],
      [3, 4],
      [7, 6],
      [10, 9],
    ]);
  });
});

describe('the outcome', () => {
  test('seats change only before the game, and a farewell in it is carried to the next sitting', () => {
    const { sitting, tally, say, answer, next } = breakOf('abcd');
    say('ab', { kind: 'choice', plays: true });
    say('ac', { kind: 'choice', plays: false });
    say('aab', { kind: 'begin' });
    expect(tally.players).toBeUndefined();
    say('c', { kind: 'begin' });
    say('a', { kind: 'farewell' });
    answer('abc');
    say('abc', { kind: 'votes', votes: [holder('x')] });
    expect([tally.players, next()]).toEqual([['a', 'b'], undefined]);
    const successor = successorOf(INVITATION, sitting, tally, { result: '1' });
    expect(successor.seats.map(({ isLeaving, isAwaited }) => [isLeaving, isAwaited])).toEqual([
      [true, false],
      [false, false],
      [false, false],
      [false, true],
    ]);
    expect(new Tally(successor)).toMatchObject({ rollCall: 1, answered: new Set() });
  });

  test("a new phone does not inherit the farewell of its seat's old phone", () => {
    const { sitting, tally, say } = breakOf('abcd');
    say('d', { kind: 'farewell' });
    say('abc', { kind: 'votes', votes: [holder('d', 'new')] });
    const { seats } = successorOf(INVITATION, sitting, tally, { seats: tally.nextSeats });
    expect(seats[3]).toEqual({ ...holder('d', 'new'), isAwaited: true, isLeaving: false });
  });

  test('only the first signature of a seat is kept, so that no liar counts twice', () => {
    const { tally, say } = breakOf('abcd');
    say('aaba', { kind: 'signed', signature: new Uint8Array(64) });
    expect(tally.signatures.map(({ at }) => at)).toEqual([0, 1]);
  });

  test('it is a function of the order alone, and never changes', () => {
    const { sitting, tally, say } = breakOf('abcd');
    say('abc', { kind: 'returned', hash: 'too early' });
    say('abc', { kind: 'begin' });
    say('aab', { kind: 'returned', hash: 'one' });
    say('c', { kind: 'returned', hash: 'other' });
    expect(tally.resultHash).toBeUndefined();
    say('c', { kind: 'returned', hash: 'one' });
    const successor = successorOf(INVITATION, sitting, tally, { result: '1' });
    say('abcd', { kind: 'returned', hash: 'other' });
    say('d', { kind: 'farewell' });
    expect([tally.resultHash, successorOf(INVITATION, sitting, tally, { result: '1' })]).toEqual([
      'one',
      successor,
    ]);
  });
});

test('a certificate counts only against its origin, and with a quorum of different seats', async () => {
  const keys = Array.from({ length: 4 }, generateKey);
  const seats = keys.map(({ publicKey }, at) => ({ name: `p${at}`, publicKey }));
  const known = firstSitting({ seats, data: '' }, 32, TERMS);
  const next = successorOf(INVITATION, known, new Tally(known), { result: '1' });
  async function counts(sitting, places, signers = places) {
    const sign = (index) => keys[signers[index]].sign(statementOf(INVITATION, sitting));
    const signatures = await Promise.all(
      places.map(async (at, index) => ({ at, signature: await sign(index) })),
    );
    return follows(INVITATION, known, { sitting, signatures }, () => true);
  }
  expect(await counts(next, [3, 0, 2])).toBe(true);
  expect(await counts(next, [0, 1])).toBe(false);
  expect(await counts(next, [0, 1, 1])).toBe(false);
  expect(await counts(next, [0, 1, 2], [0, 1, 1])).toBe(false);
  expect(await counts(next, [0, 1, 9], [0, 1, 2])).toBe(false);
  expect(await counts({ ...next, number: 1 }, [0, 1, 2])).toBe(false);
  expect(await counts({ ...next, origin: 'ab'.repeat(20) }, [0, 1, 2])).toBe(false);
});

test('equal fingerprints mean equal lists, whoever has signed a sitting that claims to be no change', async () => {
  const keys = [generateKey(), generateKey()];
  const seats = keys.map(({ publicKey }, at) => ({ name: `p${at}`, publicKey }));
  const known = firstSitting({ seats, data: '' }, 32, TERMS);
  const next = successorOf(INVITATION, known, new Tally(known), { result: '1' });
  const [first, second] = next.seats;
  async function counts(change) {
    const sitting = { ...next, ...change };
    const sign = async (key, at) => ({ at, signature: await key.sign(statementOf(INVITATION, sitting)) });
    return follows(INVITATION, known, { sitting, signatures: await Promise.all(keys.map(sign)) }, () => true);
  }
  for (const change of [
    { seats: [first, { ...second, publicKey: holder('x').publicKey }] },
    { seats: [first, { ...second, name: 'x' }] },
    { seats: [second, first] },
    { seats: [first] },
    { seats: [first, second, holder('x')] },
    { data: 'x' },
    { seatsMax: 31 },
    { unanimousUpTo: 4 },
    { payloadBytes: 4_000 },
  ])
    expect(
      [await counts(change), await counts({ ...change, isChange: true })],
      JSON.stringify(change),
    ).toEqual([false, true]);
  expect(
    await counts({ number: 9, games: 8, seats: [first, { ...second, isAwaited: false, isLeaving: true }] }),
  ).toBe(true);
});

test.each([
  ['abcd', 'ab'],
  ['abcdefg', 'abc'],
  ['abc', 'a'],
])(
  'a leaver stays until, of the new list %s, the seats %s have greeted; a newcomer does not count',
  async (letters, needed) => {
    const seats = [...letters].map((name) => ({ ...holder(name), isAwaited: name === letters.at(-1) }));
    const latest = { ...sittingOf(letters), number: 5, seats };
    const leaving = new Leaving({ store: { latest, record: { isLeaving: true } } });
    const greet = (name, number, isAuthentic = true) =>
      leaving.hear({ ...holder(name), kind: 'progress', number }, async () => isAuthentic);
    for (const name of [...needed.slice(1), letters.at(-1), 'x']) await greet(name, 5);
    await greet('a', 4);
    await greet('a', 5, false);
    expect(leaving.isDone).toBe(false);
    await greet('a', 5);
    expect(leaving.isDone).toBe(true);
  },
);

test.each([true, false])(
  'a holder of the last sitting turns latecomers away only if it is leaving: %s',
  async (isLeaving) => {
    const leaving = new Leaving({
      store: { latest: { ...sittingOf(''), number: 5 }, record: { isLeaving } },
    });
    expect(await leaving.mayAnswer({ ...holder('a'), kind: 'progress', number: 4 }, async () => true)).toBe(
      !isLeaving,
    );
  },
);

test('a member keeps the last eight changes, and the current sitting', () => {
  const kept = [];
  const numbersAfter = (isChange) => {
    const number = (kept.at(-1)?.sitting.number ?? 0) + 1;
    kept.splice(0, kept.length, ...keptAfter(kept, { sitting: { number, isChange } }));
    return kept.map(({ sitting }) => sitting.number).join();
  };
  for (let change = 0; change < 9; change += 1) numbersAfter(true);
  expect([false, false, true].map(numbersAfter)).toEqual([
    '2,3,4,5,6,7,8,9,10',
    '2,3,4,5,6,7,8,9,11',
    '3,4,5,6,7,8,9,12',
  ]);
});

describe('a knocker that leaves', () => {
  /** It has been answered, and shown a list with these seats. */
  function withdrawalAt(letters) {
    const joining = { shown: sittingOf(letters), mayHaveSeat: true, isUnanswered: false };
    const withdrawal = new Withdrawal(
      { store: { publicKey: 'own', record: { isWithdrawing: true } } },
      joining,
    );
    async function hear(senders, change = {}, isAuthentic = true) {
      const receipt = { listNumber: 1, leaver: 'own', isFinal: true, ...change };
      for (const name of senders)
        await withdrawal.hear({ ...holder(name), ...receipt }, async () => isAuthentic);
    }
    function isDoneAfter(ticks) {
      for (let tick = 0; tick < ticks; tick += 1) withdrawal.tick(true);
      return withdrawal.isDone;
    }
    return { joining, hear, isDoneAfter };
  }

  test('does not take silence for an answer, nor receipts that are forged or for another key or list', async () => {
    const { joining, hear, isDoneAfter } = withdrawalAt('ab');
    joining.isUnanswered = true;
    await hear('ab', {}, false);
    await hear('ab', { leaver: 'other' });
    await hear('ab', { listNumber: 2 });
    await hear('xy');
    expect(isDoneAfter(1_000)).toBe(false);
    await hear('ab');
    expect(isDoneAfter(0)).toBe(true);
  });

  test.each([
    ['abcd', 'abc', true],
    ['abcd', 'ab', false],
    ['abc', 'a', true],
  ])(
    'outlasts its knock unless every seat has answered: of %s, are %s enough then? %s',
    async (letters, finals, isEnough) => {
      const { hear, isDoneAfter } = withdrawalAt(letters);
      await hear(finals);
      await hear(letters, { isFinal: false });
      expect([isDoneAfter(11), isDoneAfter(4)]).toEqual([false, isEnough]);
    },
  );
});

test('a later sitting that nobody has signed does not send a leaver away', async () => {
  const latest = sittingOf('abcd');
  const leaving = new Leaving({ invitation: INVITATION, store: { latest, record: { isLeaving: true } } });
  const sitting = successorOf(INVITATION, latest, new Tally(latest), { result: '1' });
  await leaving.consider({ sitting, signatures: [] }, () => true);
  expect(leaving.isDone).toBe(false);
});

test('an answer counts only for the very list about which the person was asked', async () => {
  const [questions, answers] = [[], []];
  const confirmation = new Confirmation({
    invitation: INVITATION,
    options: { confirm: () => new Promise((resolve) => questions.push(resolve)) },
    clock: { soon: (run) => run() },
    enqueue: (task) => task(),
  });
  for (const letters of ['abcd', 'abc'])
    confirmation.ask({ sitting: sittingOf(letters) }, (isAccepted) => answers.push([letters, isAccepted]));
  questions[0](true);
  questions[1](false);
  await new Promise(setImmediate);
  expect(answers).toEqual([['abc', false]]);
});

test('memory changes only after a write has succeeded, and a failed write is reported', async () => {
  const [failure, reported] = [new Error('no space'), []];
  const store = new TableStore({ record: {}, save: () => Promise.reject(failure) }, (error) =>
    reported.push(error),
  );
  await expect(store.save({ kept: [{ sitting: sittingOf('abcd'), signatures: [] }] })).rejects.toBe(failure);
  expect([store.latest, reported]).toEqual([undefined, [failure]]);
});

describe('results', () => {
  const cycle = { list: [] };
  cycle.list.push(cycle);

  test.each([
    [undefined, 'the result is undefined'],
    [{ a: [1, undefined] }, 'the result["a"][1] is undefined'],
    [{ a: Number.NaN }, 'is NaN'],
    [{ a: 1n }, 'is a bigint'],
    [{ toJSON: () => 1 }, 'is a function'],
    [[new Date(0)], 'an instance of Date'],
    [new Uint8Array(1), 'an instance of Uint8Array'],
    [new (class Scores {})(), 'an instance of Scores'],
    [cycle, 'is a cycle'],
  ])('%o is refused, since JSON would change it', (result, message) => {
    expect(() => encodeResult(result)).toThrow(message);
  });

  test('plain JSON passes, up to 4,096 bytes', () => {
    const shared = Object.assign(Object.create(null), { a: null, b: undefined });
    expect(encodeResult([shared, shared, -1.5, true])).toBe('[{"a":null},{"a":null},-1.5,true]');
    expect(encodeResult('é'.repeat(2_047))).toHaveLength(2_049);
    expect(() => encodeResult(`${'é'.repeat(2_047)}x`)).toThrow('4097 bytes');
  });
});

describe('a flood at the door', () => {
  /** A door behind two relays. `flood` sends one certificate through one of them, many times. */
  function doorWith(onCertificate) {
    const time = { nowMs: 0 };
    const platform = { ...PLATFORM, clock: { nowMs: () => time.nowMs } };
    const [listeners, packets] = [[], []];
    const transport = () => ({
      send: (_, packet) => packets.push(packet),
      listen: (onPacket) => {
        listeners.push(onPacket);
        return () => {};
      },
    });
    const door = new Door(
      { relays: ['bad', 'good'].map((name) => ({ name, transport })) },
      INVITATION,
      platform,
    );
    door.open({ isPaused: () => false, onHello: async () => {}, onCertificate });
    door.show({ sitting: sittingOf('abcd'), signatures: [] });
    async function flood(via, count) {
      for (let sent = 0; sent < count; sent += 1) {
        listeners[via](packets[0].slice());
        await new Promise(setImmediate);
      }
    }
    return { time, flood };
  }

  test('costs bounded memory for each relay', async () => {
    let waiting = 0;
    const { flood } = doorWith(() => new Promise(() => (waiting += 1)));
    await flood(0, 200);
    expect(waiting).toBe(64);
    await flood(1, 1);
    expect(waiting).toBe(65);
  });

  test('costs a bounded number of checks a second for each relay', async () => {
    let checks = 0;
    const { time, flood } = doorWith(async (_, mayCheck) => {
      checks += Number(mayCheck());
    });
    await flood(0, 100);
    expect(checks).toBe(32);
    time.nowMs += 1_000;
    await flood(0, 100);
    expect(checks).toBe(48);
    await flood(1, 1);
    expect(checks).toBe(49);
  });

  test('gets paced responses, and keeps no other request from its turn', () => {
    const kept = [2, 3].map((number) => ({ sitting: { ...sittingOf('ab'), number } }));
    const [time, shown] = [{ nowMs: 0 }, []];
    const catchUp = new CatchUp(
      { store: { kept, latest: kept[1].sitting }, platform: PLATFORM, clock: { nowMs: () => time.nowMs } },
      { show: ({ sitting }) => shown.push(sitting.number) && 1_200 },
    );
    for (const number of [1, 2, 1, 1, 1]) catchUp.showAfter(number);
    expect(shown).toEqual([2]);
    time.nowMs += 1_000;
    catchUp.showAfter(1);
    expect(shown).toEqual([2, 3]);
  });

  test('does not hold back the last sitting, whose holders are about to go', () => {
    const kept = ['ab', ''].map((letters, at) => ({ sitting: { ...sittingOf(letters), number: at + 2 } }));
    const shown = [];
    const catchUp = new CatchUp(
      { store: { kept, latest: kept[1].sitting, record: {} }, platform: PLATFORM, clock: { nowMs: () => 0 } },
      { show: ({ sitting }) => shown.push(sitting.number) && 1_200 },
    );
    for (const number of [1, 1]) catchUp.showAfter(number);
    catchUp.announce(kept[1]);
    for (const number of [2, 2]) catchUp.showAfter(number);
    expect(shown).toEqual([2, 3]);
  });

  test('has each name compared with the seats once, and not for each status', () => {
    let reads = 0;
    const { seats } = sittingOf('abcd');
    const sitting = Object.defineProperty({}, 'seats', { get: () => ++reads && seats });
    const statusOf = () => ['B', 'Zoe'].map((typed) => seatNameFor(sitting, typed));
    expect(statusOf()).toEqual(['b', 'Zoe']);
    reads = 0;
    expect([statusOf(), reads]).toEqual([['b', 'Zoe'], 0]);
  });

  test('lists 16 knocks of strangers, and no more for a liar than it votes for', async () => {
    let wanted = '';
    const knocks = new Knocks(
      { invitation: INVITATION, clock: { nowMs: () => 0 } },
      () => false,
      (publicKey) => publicKey === holder(wanted).publicKey,
    );
    for (let at = 0; at < 100; at += 1) {
      wanted = `Zoe ${at}`;
      await knocks.hear(holder(wanted), async () => true);
      await knocks.hear(holder(`Max ${at}`), async () => true);
    }
    expect([knocks.all.size, [...knocks.all.values()].at(-1).name]).toEqual([17, 'Zoe 99']);
  });
});
