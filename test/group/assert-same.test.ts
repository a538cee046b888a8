// seeded-random.test.ts checks the fixed vectors.
import { runInNewContext } from 'node:vm';
import { describe, expect, test } from 'vitest';
import { toHex } from '../../src/base/bytes.ts';
import { portableSha256 } from '../../src/base/crypto/digest.ts';
import { encodeState } from '../../src/group/rounds/state-encoding.ts';
import { assertSame } from '../../src/group.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';

const DIFFERS = 'ERR_IDEMPOTENCY_CONFLICT';
const range = (length) => Array.from({ length }, (_, at) => at);
const hexOf = (state) => toHex(encodeState(state));
const outcomeOf = (call) =>
  call.then(
    () => 'same',
    ({ code }) => code,
  );

describe('the encoding of a state', () => {
  test('tells apart what JSON confuses', () => {
    const states = [
      ...[null, undefined, Number.NaN, Infinity, 0, false, 1, 1n, '1', 'null', '\ud800', '\ud801'],
      ...[[], {}, new Set(), new Map(), [undefined], [null], { a: undefined }, [[], []], [[[]]]],
      ...[[1], { 0: 1 }, Uint8Array.of(1), Int8Array.of(1), Float64Array.of(1), new Date(1), new Date('?')],
      ...[new Set([1, 2]), new Set([2, 1]), ['a', 1], { a: 1 }, { a: [1] }, new Map([['a', 1]])],
      ...['{"__proto__":1}', '{"__proto__":2}', '{"toJSON":1,"constructor":1}'].map((text) =>
        JSON.parse(text),
      ),
    ];
    expect(new Set(states.map(hexOf)).size).toBe(states.length);
  });

  test('ignores the order of keys, shared references, realms, proxies and the bits of NaN', () => {
    const shared = [1];
    const [otherNaN] = new Float64Array(BigUint64Array.of(0xfff8_0000_0000_0001n).buffer);
    expect(hexOf({ a: shared, b: shared })).toBe(hexOf({ b: [1], a: [1] }));
    expect(hexOf([-0, otherNaN, Buffer.of(1), Object.create(null)])).toBe(
      hexOf([0, Number.NaN, Uint8Array.of(1), {}]),
    );
    expect(hexOf(runInNewContext('[{}, new Map(), new Date(1)]'))).toBe(hexOf([{}, new Map(), new Date(1)]));
    expect(hexOf(new Proxy({ a: new Proxy([1], {}) }, {}))).toBe(hexOf({ a: [1] }));
  });

  test('includes properties that were put on an array, a Map or a Set', () => {
    const states = [{}, { anna: 1 }, { anna: 2 }, { '-1': 1 }, { '00': 1 }, { 0: 5 }].flatMap((properties) =>
      [[1, 2], [1, 3], new Set([1, 2]), new Map([[1, 2]])].map((items) => Object.assign(items, properties)),
    );
    expect(new Set(states.map(hexOf)).size).toBe(states.length);
    expect(hexOf(Object.assign([null], { a: true }))).toBe(
      '10 00000004 07000000010061 03 054022000000000000 090000000101'.replaceAll(' ', ''),
    );
  });

  test('includes a prototype that a liar has chosen through Object.assign', () => {
    const states = ['{}', '[]', '{"gold":1}', '{"gold":2}', '{"constructor":{"name":"Hand"}}'].map((text) =>
      Object.assign({}, JSON.parse(`{"__proto__":${text}}`)),
    );
    expect(new Set([{}, ...states].map(hexOf)).size).toBe(1 + states.length);
    expect(hexOf(states[0])).toBe(`0f00000002${hexOf('__proto__')}0a00000000`);
  });

  test('takes holes for undefined, up to a limit for the whole state', () => {
    expect(hexOf(Array(2))).toBe(hexOf([undefined, undefined]));
    expect(encodeState(Object.assign([], { 1000000: null })).length).toBe(1_000_006);
    const farIndex = { [2 ** 32 - 2]: 1 };
    for (const [place, state] of [
      ['state[1]', [Array(500_000), Array(500_001)]],
      ['state.board', { board: Object.assign([], farIndex) }],
      ['state', Object.assign([], farIndex, { named: 1 })],
    ])
      expect(() => void encodeState(state)).toThrow(
        expect.objectContaining({
          code: 'ERR_USAGE',
          message: expect.stringContaining(`"${place}" is a sparse array`),
        }),
      );
  });

  const cycle = { seats: [] };
  cycle.seats.push(cycle);
  test.each([
    ['"state.seats[0]" is part of a cycle', cycle],
    ['"state.view.show" is a function', { pot: 1, view: { show() {} } }],
    ['"state[entry 0]" is an instance of Hand', new Map([['anna', new (class Hand {})()]])],
    ['"state" is an instance of Deck', new (class Deck extends Array {})()],
    ['"state" is an instance of Scores', new (class Scores extends Map {})()],
    ['"state.show" is a function', Object.assign([], { show() {} })],
    ['"state" is an instance of Promise', Promise.resolve()],
    ['"state[1]" is a symbol', [0, Symbol('x')]],
  ])('says that %s', (text, state) => {
    expect(() => encodeState(state)).toThrow(
      expect.objectContaining({ code: 'ERR_USAGE', message: expect.stringContaining(text) }),
    );
  });
});

test('no contributions let two states pass, and f others fail none', async () => {
  const [a, b] = ['a', 'b'].map((state) => Uint8Array.of(1, ...portableSha256(encodeState(state))));
  for (let n = 1; n <= 12; n += 1)
    for (let f = 0; 3 * f < n; f += 1)
      for (const count of range(n - f + 1)) {
        const contributions = range(n - f).map((at) => ({ payload: at < count ? a : b }));
        const group = { members: range(n), gather: async () => ({ contributions }) };
        const [ofA, ofB] = await Promise.all(
          ['a', 'b'].map((state) => outcomeOf(assertSame(group, 't', state))),
        );
        expect([ofA, ofB]).toContain(DIFFERS);
        expect(ofA).toBe(count >= n - 2 * f ? 'same' : DIFFERS);
      }
});

describe('in whole members', () => {
  /** The members call one after the other. The first is the liar, whose outcome is left out. */
  async function compare(world, members, topic, states) {
    const calls = [];
    for (const [id, state] of [...states].entries()) {
      calls.push(outcomeOf(assertSame(members[id].group, topic, state)));
      await world.pass(200);
    }
    return (await world.wait(Promise.all(calls))).slice(1);
  }

  test('a liar causes no rejection, and hides no split', async () => {
    const world = new GroupWorld(4, 1);
    const members = await world.startAll({ disk: 'memory' });
    await world.wait(Promise.all(members.map(({ group }) => group.gather('1', 'another round'))));
    expect(await compare(world, members, '1', 'xaaa')).toEqual(['same', 'same', 'same']);
    expect(await compare(world, members, '2', 'abaa')).toEqual([DIFFERS, 'same', 'same']);
    expect(await compare(world, members, '3', 'bbaa')).toEqual(['same', DIFFERS, DIFFERS]);
    expect(await compare(world, members, '4', 'xbaa')).toEqual([DIFFERS, DIFFERS, DIFFERS]);
  });

  test('it needs no absent member, reads the state at once, and notices another state after a reload', async () => {
    const world = new GroupWorld(4, 2);
    const members = [await world.start(0), await world.start(1), await world.start(2)];
    const topic = 'é'.repeat(56);
    const state = { pot: 1 };
    const calls = members.map(({ group }) => assertSame(group, topic, state));
    state.pot = 2;
    await world.wait(Promise.all(calls));
    await world.wait(members[2].group.close());
    const { group } = await world.start(2);
    expect(await world.wait(outcomeOf(assertSame(group, topic, { pot: 1 })))).toBe('same');
    expect(await world.wait(assertSame(group, topic, state).catch((error) => error))).toMatchObject({
      code: DIFFERS,
      message: expect.stringContaining('p00, p01, p02'),
      hint: expect.stringContaining('after a reload'),
    });
  });

  test('it refuses invalid calls, and heeds a signal', async () => {
    const world = new GroupWorld(4, 3);
    const { group } = await world.start(0, { disk: 'memory' });
    const invalid = [
      ...['', 7, `${'é'.repeat(56)}x`, '\ud800'].map((topic) => assertSame(group, topic, 1)),
      assertSame(Promise.resolve(group), 't', 1),
      assertSame(group, 't', 1, { timeoutMs: 1 }),
    ];
    expect(await Promise.all(invalid.map(outcomeOf))).toEqual(invalid.map(() => 'ERR_USAGE'));
    expect(await outcomeOf(assertSame(group, 't', 1, { signal: AbortSignal.abort() }))).toBe('ERR_ABORTED');
  });
});
