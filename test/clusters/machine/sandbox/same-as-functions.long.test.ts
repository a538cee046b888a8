// The same source runs as functions and in the engine. Entries, roots and answers must be equal.
import { readFileSync } from 'node:fs';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { Refusal } from '../../../../src/clusters/machine/executor/model/refusal.ts';
import { Member, Order, thrownBy } from '../../../kit/executor.ts';
import { loaded } from '../../../kit/sandbox.ts';

const functionsOf = (source: string) => new Function('Refusal', `'use strict'; return ${source}`)(Refusal);

/** Returns an order with a member of each kind. The one with agreed rules comes first. */
const pair = (source: string) => new Order(new Member(loaded(source)), new Member(functionsOf(source)));

function outcomesOf(order: Order) {
  return order.members.map((member) =>
    member.of('outcome').map(({ outcome: { error, ...outcome } }) => ({
      ...outcome,
      // Only the engine names the line.
      message: error?.message.replace(/ \(agreed-rules\.js:\d+:\d+\)$/, ''),
      isRefusal: error instanceof Refusal,
    })),
  );
}

async function expectEqual(order: Order) {
  const [agreed, functions] = outcomesOf(order);
  expect(agreed).toEqual(functions);
  const [agreedLog, functionsLog] = await order.seal();
  expect(agreedLog).toEqual(functionsLog);
  expect(agreedLog.length).toBeGreaterThan(1);
}

const VALUES = [
  ...['0', '-0', '-1', '2 ** 31', '2 ** 53 - 1', '2 ** 53', '0.1', '1e300', 'NaN', '-Infinity', '1n'],
  ...[
    'true',
    'null',
    'undefined',
    "''",
    "'a\\0\\x01\\n\"'",
    "'é'",
    "'€😀'",
    "'\\ud800'",
    'Symbol()',
    '() => 1',
  ],
  ...["'x'.repeat(600) + '€'.repeat(9000)", "'x'.repeat(65534)", "'x'.repeat(65535)", "['€'.repeat(30000)]"],
  ...['[]', '[1, [2, { b: 1, a: null, 10: 1, 9: 2 }]]', '[undefined]', '[, 1]', '({ a: undefined, b: 0.5 })'],
  ...['({ a: [{ b: NaN }] })', '({ a: 1n })', '({ toJSON: () => 1 })', 'Object.create(null)', 'new Map()'],
  ...['new Date(0)', 'new (class Account {})()', 'new Uint8Array(1)', 'JSON.parse(\'{"__proto__":1}\')'],
  '(() => { const a = {}; a.a = a; return a; })()',
  'Array.from({ length: 64 }).reduce((a) => [a], 1)',
  'Array.from({ length: 65 }).reduce((a) => [a], 1)',
  'Array.from({ length: 40 }).reduce((a) => [a, a], 1)',
];
const KEYS = [
  ...["Object.freeze(['a', 1])", "new Proxy(['a'], {})", "['a', , 1]", "Object.assign(['a'], { length: 2 })"],
  ...[
    "Object.defineProperty(['a'], 1, { get: () => 2 })",
    'new Uint8Array(1)',
    '(function () { return arguments; })(1)',
  ],
  ...['[]', "['a', 1, true, false, -0, -1.5]", "['\\0\\x01é😀']", "['\\ud800']", "['x'.repeat(509)]"],
  ...["['x'.repeat(510)]", 'Array(600).fill(true)', '[null]', '[undefined]', '[NaN]', '[[]]', "'a'", 'null'],
];
const RANGES = [
  ...['', '{}', "{ prefix: ['a'] }", "{ prefix: ['a'], after: ['a', 70], limit: 70 }", '{ limit: 0 }'],
  ...[
    '{ after: [] }',
    '{ limit: 64 }',
    '{ limit: 10001 }',
    '{ limit: 1.5 }',
    '{ from: 1 }',
    "{ prefix: 'a' }",
  ],
  ...[
    '{ reverse: true }',
    "{ prefix: ['a'], after: ['a', 2], before: ['a', 90], reverse: true }",
    '{ reverse: 1 }',
  ],
  ...["{ before: ['a', 5] }", '{ before: [] }', "{ before: 'a' }", '{ reverse: null }'],
  ...['{ after: null }', '{ prefix: [{}] }'],
];

describe.each([false, true])('with fractions: %s', (fractions) => {
  test('values, results, keys and ranges are treated alike', async () => {
    const cases = [
      ...VALUES.map((value) => `tx.put(['v'], ${value}); return tx.get(['v'])`),
      ...VALUES.map((value) => `return ${value}`),
      ...KEYS.map(
        (key) => `tx.put(${key}, 1); return [tx.get(${key}), tx.range({ prefix: ${key}, limit: 1 })]`,
      ),
      ...KEYS.map((key) => `tx.delete(${key}); return tx.get(${key})`),
      "tx.delete(['v']); for (let i = 0; i < 200; i++) tx.put(['a', i], { i })",
      ...RANGES.map((options) => `tx.delete(['a', 3]); tx.put(['a', 80.5], 1); return tx.range(${options})`),
    ];
    const order = pair(`{
      fractions: ${fractions},
      transact: (tx, i) => [${cases.map((body) => `() => { ${body} }`)}][i](),
    }`);
    for (const i of cases.keys()) order.submit(i);
    await expectEqual(order);
  });
});

test('refusals, exceptions, caught errors and the context are alike', async () => {
  const cases = [
    "throw new Refusal('poor', 'not enough')",
    "throw new Refusal('poor')",
    "throw new Refusal('no spaces')",
    "throw Object.assign(new Error('foreign'), { name: 'Refusal', code: 'other-copy' })",
    "throw new RangeError('mine')",
    "throw 'a text'",
    'throw 7',
    'return Promise.resolve(1)',
    'return context.now',
    'return Date.now()',
    'return new Date().getTime()',
    'return Date()',
    'return [new Date(86400000).toISOString(), Date.UTC(2030, 1), new Date(0) instanceof Date]',
    'return { ...context, id: [context.id(), context.id()], log: typeof context.log }',
    'try { tx.put([null], 1) } catch (e) { return [e.name, e.reason, e.message, e instanceof RangeError] }',
    "try { tx.put(['a'], 0.5) } catch (e) { return [e.name, e.code, e.message, e.hint] }",
    "const { get, put } = tx; put(['free'], 1); return get(['free'])",
  ];
  const order = pair(`{
    transact(tx, i, context) {
      tx.put(['tried', i], true);
      return [${cases.map((body) => `() => { ${body} }`)}][i]();
    },
  }`);
  for (const i of cases.keys()) for (const key of [undefined, `k${i}`, `k${i}`]) order.submit(i, key);
  await expectEqual(order);
});

test('names with escapes survive a `JSON.parse` that misreads them, as that of some releases of Node does', async () => {
  const { parse } = JSON;
  const misreading = vi
    .spyOn(JSON, 'parse')
    .mockImplementation((text) => parse(text.replaceAll('"\\n":', '"\\\\":')));
  onTestFinished(() => misreading.mockRestore());
  const order = pair(`{
    transact(tx, command) { tx.put(['a'], command); return [tx.get(['a']), tx.range()[0].value]; },
  }`);
  const command = { '\n': 1, '\\': 2 };
  expect(order.submit(command).result).toEqual([command, command]);
  // If the second name replaced the first, this member would not see the number that makes the message invalid.
  const payload = Buffer.from(order.packed('x'.repeat(17))).toString('latin1');
  const lie = Buffer.from(payload.replace(/"x+"/, '{"\\\\":1e999,"\\n":1}'), 'latin1');
  expect(order.send('p1', lie)).toEqual([]);
  await expectEqual(order);
});

test('a schema transforms commands, and a command that it rejects keeps its idempotency key', async () => {
  const order = pair(`{
    command: { '~standard': { validate(n) {
      if (n === 'throws') throw new Error('broken schema');
      if (n === 'late') return Promise.resolve({ value: 1 });
      return typeof n === 'number' ? { value: 2 * n } : { issues: [{ message: 'no number', path: ['a', { key: 0 }] }] };
    } } },
    transact: (tx, n) => n,
  }`);
  for (const command of ['x', 'throws', 'late', 21]) order.submit(command, 'key');
  expect(outcomesOf(order)[0].at(-1).result).toBe(42);
  await expectEqual(order);
});

test('`initial`, ticks, the log and queries are alike', async () => {
  const order = pair(`{
    initial: (tx) => tx.put(['count'], 5),
    onTick(tx, now, { log }) {
      log('tick ' + now);
      tx.put(['now'], now);
      if (now === 3000) throw new Error('bad tick');
    },
    transact(tx, lines, { log, now }) {
      for (let i = 0; i < lines; i++) log(i % 2 ? {} : 'x'.repeat(2000));
      return now + this.queries.add(tx, 1);
    },
    queries: {
      add: (view, a, b = 10, c) => view.get(['count']) + a + b + (c ?? 0),
      all: (view) => [Object.keys(view), view.range(), 0.5],
      refuse() { throw new Refusal('secret'); },
    },
  }`);
  order.submit(0);
  for (const ms of [1000, 1500, 3000, 4000]) order.tick(ms, 'p1', 'p2');
  order.submit(150);
  const [agreed, functions] = order.members.map((member) => ({
    log: member.of('log'),
    queries: member.machine.queries,
    answers: [member.machine.query('add', [1, undefined, 100]), member.machine.query('all', [])],
    codes: ['refuse', 'toString'].map((name) => thrownBy(() => member.machine.query(name, [])).code),
  }));
  expect(agreed).toEqual(functions);
  expect(agreed.log.at(-1).dropped).toBe(50);
  expect(agreed.codes).toEqual(['secret', 'ERR_NOT_FOUND']);
  await expectEqual(order);
});

test('a migration takes the same steps', async () => {
  const first = "{ transact: (tx, n) => { for (let i = 0; i < n; i++) tx.put(['old', i], i); } }";
  const second = `{
    transact: (tx) => tx.range({ prefix: ['new'] }).length,
    migrate(tx, after) {
      const page = tx.range({ prefix: ['old'], after, limit: 10 });
      for (const { key, value } of page) { tx.delete(key); tx.put(['new', key[1]], { value }); }
      return page.at(-1)?.key;
    },
  }`;
  const functions = new Member({ versions: { 1: functionsOf(first), 2: functionsOf(second) } });
  const order = new Order(new Member([loaded(first), loaded(second)]), functions);
  order.submit(25);
  const ready = functions.machine.readyMessage(order.epoch);
  for (const name of order.epoch.names) order.send(name, ready);
  expect(order.submit(null).result).toBe(25);
  await expectEqual(order);
});

const ANY_COMMAND = "command: { '~standard': { validate: (value) => ({ value }) } }";

test('the type of a command chooses its function, and never an inherited one', async () => {
  const order = pair(`{ ${ANY_COMMAND}, transact: {
    add(tx, { n }, { from }) { tx.put(['n'], n); return from; },
    read: (tx) => tx.get(['n']),
    twice(tx) { return 2 * this.read(tx); },
  } }`);
  expect(order.submit({ type: 'add', n: 4 }).result).toBe('p0');
  expect(order.submit({ type: 'twice' }).result).toBe(8);
  for (const command of [
    null,
    'read',
    {},
    ...['other', 'toString', '__proto__', ['read']].map((type) => ({ type })),
  ])
    expect(order.submit(command).error.code).toBe('exception');
  await expectEqual(order);
});

test.each([
  [`{ ${ANY_COMMAND}, transact: {} }`, /transact. is not a function/],
  [`{ ${ANY_COMMAND}, transact: { pay: 1 } }`, /transact.pay. is not a function/],
  [`{ ${ANY_COMMAND}, transact: { async pay() {} } }`, /transact.pay. is asynchronous/],
  ['{ transact: { pay() {} } }', /need a schema/],
])('both refuse the rules %s', (source, message) => {
  expect(() => loaded(source)).toThrow(message);
  expect(() => new Member(functionsOf(source))).toThrow(message);
});

test('the fingerprint of a version covers the function of each type', () => {
  const [one, same, other] = [1, 1, 2].map((n) => {
    const next = functionsOf(`{ ${ANY_COMMAND}, transact: { pay: () => ${n} } }`);
    const member = new Member({ versions: { 1: { transact() {} }, 2: next } });
    return member.machine.readyMessage(new Order(member).epoch);
  });
  expect(same).toEqual(one);
  expect(other).not.toEqual(one);
});

test('the index of the guide lists the newest lots of a holder in pages, and follows a handover', async () => {
  const guide = readFileSync(new URL('../../../../docs/clusters/guides/state.md', import.meta.url), 'utf8');
  const [recipe] = guide.match(/const indexKey[\s\S]*?(?=```)/);
  const order = pair(`(() => { ${recipe}
    return { transact: (tx, [id, holder], { index }) => saveLot(tx, id, { holder, since: index }), queries: { newest } };
  })()`);
  for (let id = 1; id <= 13; id += 1) order.submit([id, 'ann']);
  await order.seal();
  order.submit([12, 'bob']);
  order.submit([5, 'ann']);
  for (const { machine } of order.members) {
    const first = machine.query('newest', ['ann']);
    const pages = [
      first,
      machine.query('newest', ['ann', first.at(-1).key]),
      machine.query('newest', ['bob']),
    ];
    expect(pages.map((page) => page.map(({ value }) => value))).toEqual([
      [5, 13, 11, 10, 9, 8, 7, 6, 4, 3],
      [2, 1],
      [12],
    ]);
  }
});

test('commands of any length arrive whole, and the sender can be extended and used as a name', async () => {
  const order = pair(`{
    transact(tx, command, { from }) {
      tx.emit('seen', from);
      return [command, from + '!', { [from]: 1 }, new Set([from]).has('p' + 0)];
    },
  }`);
  for (const length of [0, 5, 6, 253, 254, 3_000])
    for (const letter of 'aé') order.submit(letter.repeat(length));
  order.submit(['initial']);
  await expectEqual(order);
});
