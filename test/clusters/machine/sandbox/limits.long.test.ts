import { describe, expect, test } from 'vitest';
import { PendingState } from '../../../../src/clusters/machine/executor/state/pending.ts';
import { encodeKey } from '../../../../src/proof/trie/key.ts';
import { alone, Member, Order, thrownBy } from '../../../kit/executor.ts';
import { DEEP, TOO_DEEP } from '../../../kit/nesting.ts';
import { callOf, EVALUATING, loaded, NO_STATE } from '../../../kit/sandbox.ts';

const limits = { commandFuel: 1_000_000, tickFuel: 100_000, queryFuel: 200_000, memoryMiB: 8 };
const rules = loaded(EVALUATING, { limits });
const run = (source: string, fuel?: number) => rules.execute(callOf(source, fuel), NO_STATE);

/** Calls a function with this much of the host's stack already in use. */
const belowKiB = (kib: number, call: () => unknown) =>
  Reflect.apply(call, undefined, Array(kib * 128).fill(0));

test.each([
  ['an endless loop', 'for (;;);', 'fuel'],
  ['a loop that catches', 'for (;;) try { for (;;); } catch {} finally { continue; }', 'fuel'],
  ['a regular expression that backtracks', "/(a+)+$/.test('a'.repeat(50) + '!')", 'fuel'],
  ['a long number', '(3n ** 300000n).toString()', 'fuel'],
  ['endless reads', "for (;;) tx.get(['a'])", 'fuel'],
  ['endless logging', "for (;;) context.log('a')", 'fuel'],
  [
    'a thrown value that never gives its text',
    'throw Object.defineProperty(Error(), "message", { get() { for (;;); } })',
    'fuel',
  ],
  ['one large allocation', 'try { new ArrayBuffer(9e6); } catch {}', 'memory'],
  ['many allocations', 'for (const all = []; ; ) all.push(new ArrayBuffer(1e5))', 'memory'],
  ['a recursion', '(function f() { try { f(); } catch {} })()', 'stack'],
])('%s is refused, and leaves no trace', (_, source, resource) => {
  const { member, order } = alone(rules);
  const outcome = order.submit(`tx.put(['a'], 1); ${source}`);
  expect(outcome).toMatchObject({ code: 'over-limit', error: { definite: true } });
  expect(outcome.error.message).toContain(`used up their ${resource}`);
  expect(member.of('leaf')).toMatchObject([{ mayBeLocal: false }]);
  expect(member.entries).toEqual([]);
  expect(order.submit('6 * 7').result).toBe(42);
});

test('a call has exactly its fuel', () => {
  const source = 'for (let i = 0; i < 100; i++) tx.put([i], { i }); tx.range().length';
  const { fuel } = run(source);
  expect(run(source, fuel)).toMatchObject({ output: '100', fuel });
  expect(run(source, fuel - 1)).toMatchObject({ output: 'over-limit', fuel: fuel - 1, writes: '' });
});

test('ticks and queries have fuel of their own', () => {
  const spin = 'for (let i = 0; i < 60000; i++);';
  const { member, order } = alone(
    loaded(
      `{ transact() { ${spin} }, onTick(tx) { tx.put(['a'], 1); ${spin} }, queries: { spin() { ${spin} } } }`,
      { limits },
    ),
  );
  order.tick(1000, 'p1', 'p2');
  expect(member.machine.tickFailure.text).toContain('fuel of 100000;');
  expect(member.entries).toEqual([]);
  expect(thrownBy(() => member.machine.query('spin', [])).message).toContain('fuel of 200000;');
  expect(order.submit(null).accepted).toBe(true);
});

test('the warning about a tick, which Node prints as it is, has no control characters', () => {
  const { member, order } = alone(loaded("{ transact() {}, onTick() { throw 'a\\x1b[2J\\nb'; } }"));
  order.tick(1000, 'p1', 'p2');
  expect(member.warnings).toEqual([expect.stringMatching(/^[ -~]+ threw: a[ -~]+b$/)]);
});

test('reads and writes are limited too', () => {
  const writes = "for (const text = 'x'.repeat(60000); ; ) tx.put(['a'], text)";
  expect(run(writes, 5e7)).toMatchObject({ output: 'exception', isCut: true, writes: '' });
  expect(run(writes, 5e7).message).toContain('writes at most 20000 times and 4 MiB');
  const state = { get: () => JSON.stringify('x'.repeat(60_000)), range: () => [] };
  const entries = Array.from({ length: 300 }, (_, i) => [`\x01\x30${1000 + i}\0`, state.get()]);
  const caught = rules.execute(callOf('try { tx.range({ limit: 300 }); } catch {}'), {
    ...state,
    range: () => entries,
  });
  expect(caught).toMatchObject({
    output: 'exception',
    isCut: true,
    message: expect.stringContaining('16 MiB'),
  });
});

test.each([
  ['as the parts of a key', 'tx.get(texts)'],
  ['as the bounds of a range', 'tx.range({ after: texts })'],
  ['where the host would join them', 'Array.prototype.find = () => texts; tx.range()'],
])('one text that is passed many times %s does not fill the memory of the host', (_, use) => {
  expect(run(`const texts = Array(300).fill('x'.repeat(2e6)); try { ${use}; } catch {}`, 2e9)).toMatchObject({
    output: 'over-limit',
    message: expect.stringContaining('their memory'),
  });
  expect(
    run("const text = 'x'.repeat(2e6); for (let i = 0; i < 10; i++) try { tx.get([text]); } catch {}", 5e7)
      .ending,
  ).toBe('returned');
});

describe.each([false, true])('a range over deleted keys, with reverse: %s,', (reverse) => {
  const sign = reverse ? -1 : 1;
  const deleting = (from: number, to: number) =>
    `for (let i = ${from}; i < ${to}; i++) tx.delete([${sign} * i]);`;
  const first = (start = 'undefined') =>
    `tx.range({ ${reverse ? 'before' : 'after'}: ${start}, reverse: ${reverse}, limit: 1 })`;
  /** Each run of keys is given by its first, its end and its value. */
  const stateOf = (...runs) => {
    const state = new PendingState(NO_STATE);
    for (const [from, to, value] of runs)
      for (let i = from; i < to; i++) state.set(encodeKey([sign * i]), value);
    return state.reader();
  };
  const runOn = (state, source: string) => rules.execute(callOf(source), state);

  test('pays for those of its own call', () => {
    const source = `${deleting(0, 1000)} for (let i = 0; i < 100; i++) try { ${first(`[${sign} * i]`)}; } catch {}`;
    expect(run(source)).toMatchObject({ output: 'over-limit', message: expect.stringContaining('fuel') });
  });

  test('pays for the values that they hide', () => {
    const fuelWith = (value: string) => runOn(stateOf([0, 10, value]), deleting(0, 10) + first()).fuel;
    expect(fuelWith('1'.repeat(4001)) - fuelWith('1')).toBe(10 * 1000);
  });

  test('pays once for the head of a queue', () => {
    const source = `for (let i = 0; i < 600; i++) tx.delete(${first()}[0].key)`;
    expect(runOn(stateOf([0, 600, '1']), source).ending).toBe('returned');
  });

  test.each([3, 20])(
    'costs the same whether or not earlier deletions are committed, beside %i of its own',
    (own) => {
      const starts = ['undefined', `[${sign * 2500}]`, `[${sign * 2999}]`, `[${sign * (2100 + own - 1)}]`];
      const ranges = `[${starts.map(first)}]`;
      const source = `${deleting(2100, 2100 + own)} ${ranges}; tx.put([${sign * 2900}], 1); ${ranges}; ${ranges}`;
      const committed = runOn(stateOf([3000, 3005, '1']), source);
      expect(committed.ending).toBe('returned');
      expect(runOn(stateOf([0, 3000, undefined], [3000, 3005, '1']), source)).toEqual(committed);
    },
  );
});

test('a member that burns fuel is paused, and the others go on', () => {
  const { member, order } = alone(loaded(EVALUATING, { limits: { commandFuel: 30_000_000 } }));
  // Clearing memory costs much fuel and little time.
  const burn = 'for (;;) new ArrayBuffer(4e6)';
  for (let i = 0; i < 5; i += 1) order.submit(burn, undefined, 'p1');
  expect(member.of('leaf')).toHaveLength(3);
  expect(order.submit('1').accepted).toBe(true);
});

test('nothing is left of an earlier call, of a query, or of a call that was stopped', () => {
  const { member, order } = alone(loaded(EVALUATING, { before: 'let calls = 0;', limits }));
  const probe = '[++calls, [].mine, new Uint8Array(2e4).some((byte) => byte > 0)].join()';
  const dirty =
    'calls = 9; Array.prototype.mine = 1; globalThis.kept = new Uint8Array(1e6).fill(255); JSON.parse = 0';
  expect(order.submit(probe).result).toBe('1,,false');
  order.submit(dirty);
  order.submit(`${dirty}; for (;;);`);
  member.machine.query('evaluate', [dirty]);
  expect(order.submit(probe).result).toBe('1,,false');
});

test('a failure of the store is thrown, even if the rules try to catch it', () => {
  const broken = new Error('the disk is gone');
  const state = {
    ...NO_STATE,
    get: () => {
      throw broken;
    },
  };
  expect(thrownBy(() => rules.execute(callOf("try { tx.get(['a']); } catch {}"), state))).toBe(broken);
  expect(run('1').output).toBe('1');
});

describe('deep nesting', () => {
  const roomy = loaded(EVALUATING);
  const execute = (source: string) => roomy.execute(callOf(source, 5e7), NO_STATE);

  // Node has 984 KiB, and the engine must not come near the end of the half that is left.
  test.each(Object.entries(TOO_DEEP))("%s meets the engine's limit long before the host's", (_, source) => {
    expect(belowKiB(490, () => execute(source))).toMatchObject({
      output: 'over-limit',
      message: expect.stringContaining('their stack'),
    });
  });

  test.each(Object.entries(DEEP))('%s needs no stack', (_, source) => {
    expect(belowKiB(490, () => execute(source))).toMatchObject({ ending: 'returned' });
  });

  test("an overflow of the host's stack is thrown, and is no refusal", () => {
    const before = execute(TOO_DEEP.call);
    expect(thrownBy(() => belowKiB(860, () => execute(TOO_DEEP.call)))).toBeInstanceOf(RangeError);
    expect(execute(TOO_DEEP.call)).toEqual(before);
  });
});

test('members that have executed different queries and were opened at different times stay equal', async () => {
  const [busy, fresh] = [new Member(rules), new Member(loaded(EVALUATING, { limits }))];
  const order = new Order(busy, fresh);
  for (let i = 0; i < 20; i += 1) {
    order.submit(`tx.put([${i}], [...new Set([{}, [], ${i}])].length + Array(${i}).fill('ab').join())`);
    busy.machine.query('evaluate', [`Array(${i * 20}).fill(0).map(String).length`]);
    if (i % 7 === 0) await fresh.restart(loaded(EVALUATING, { limits }));
  }
  const [first, second] = await order.seal();
  expect(first).toEqual(second);
});
