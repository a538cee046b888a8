import * as v from 'valibot';
import { expect, test } from 'vitest';
import { fromHex } from '../../../../src/base/bytes.ts';
import { Refusal } from '../../../../src/clusters/machine/executor/model/refusal.ts';
import { checkRules } from '../../../../src/clusters/machine/executor/rules/check-rules.ts';
import { describeKey } from '../../../../src/clusters/machine/executor/state/own-keys.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { decodeOutcomeEntry, entrySays } from '../../../../src/proof/outcome.ts';
import { alone, ID, Member, Order, thrownBy, transacted } from '../../../kit/executor.ts';

const COUNTER = {
  transact(tx, by) {
    const total = (tx.get(['total']) ?? 0) + by;
    tx.put(['total'], total);
    if (by < 0) throw new Refusal('negative', `${by} is below zero`);
    return total;
  },
  queries: { total: (view, factor) => factor * view.get(['total']) },
};

test('an exception leaves no trace, and its text enters no hash', async () => {
  const rules = (text) => ({
    initial(tx) {
      tx.put(['kept'], 1);
      tx.put(['other'], 2);
    },
    transact(tx) {
      tx.put(['kept'], 5);
      tx.put(['kept'], 6);
      tx.delete(['other']);
      tx.put(['new'], 7);
      throw new TypeError(text);
    },
  });
  const order = new Order(new Member(rules('as Node 20 says it')), new Member(rules('as Node 24 does')));
  const { code, error } = order.submit(null, 'key');
  expect([code, error.name, error.cause.message]).toEqual(['exception', 'Refusal', 'as Node 20 says it']);
  expect(order.members[0].entries).toEqual([
    [['kept'], 1],
    [['other'], 2],
  ]);
  const [first, second] = await order.seal();
  expect(second).toEqual(first);
});

test('a refusal has the code of the rules, also if they imported another copy of the package', () => {
  expect(alone(COUNTER).order.submit(-1).error).toMatchObject({
    code: 'negative',
    message: '-1 is below zero',
  });
  const foreign = transacted(() => {
    throw Object.assign(new Error('no'), { name: 'Refusal', code: 'sold-out' });
  });
  expect(foreign.error).toBeInstanceOf(Refusal);
  expect(foreign.code).toBe('sold-out');
  for (const thrown of [() => new Refusal('a whole sentence'), () => Object.create(null), () => undefined]) {
    const outcome = transacted(() => {
      throw thrown();
    });
    expect(outcome.code).toBe('exception');
  }
});

test('a refusal costs no stack, and leaves those of other errors alone', () => {
  expect(new Refusal('no').stack).not.toContain('transact.test');
  expect(new Error('other').stack).toContain('transact.test');
});

test('a schema refuses before the rules see the command, and they get its output', () => {
  const seen = [];
  const command = v.object({ to: v.pipe(v.string(), v.toUpperCase()) });
  const { order } = alone({ command, transact: (_, one) => void seen.push(one) });
  const { code, error } = order.submit({ to: 5 }, 'key');
  expect([code, error.message]).toEqual(['invalid-command', expect.stringMatching(/^command\.to: /)]);
  expect(order.submit({ to: 'a', more: 1 }, 'key')).toEqual({ accepted: true, result: undefined });
  expect(seen).toEqual([{ to: 'A' }]);
});

test('an error of the store ends the machine even if the rules catch it', () => {
  const failure = new Error('damaged');
  const store = {
    range: () => [],
    get(key) {
      if (describeKey(key) === '["bad"]') throw failure;
    },
  };
  const transact = (tx) => {
    try {
      tx.get(['bad']);
    } catch {
      tx.put(['fallback'], 1);
    }
  };
  const { order, member } = alone({ transact }, { store });
  expect(thrownBy(() => order.submit(1))).toBe(failure);
  expect(member.entries).toEqual([]);
});

test('rules that recurse without end refuse their command, wherever the stack runs out', () => {
  const descend = (tx) => [tx.get(['a']), descend(tx)];
  expect(transacted(descend).code).toBe('exception');
});

test('asynchronous rules are refused: at the start, or else each command, whose late writes fail', async () => {
  const later = async () => undefined;
  for (const more of [
    { transact: later },
    { onTick: later },
    { command: v.objectAsync({}) },
    { queries: { later } },
  ])
    expect(thrownBy(() => checkRules({ ...COUNTER, ...more })).message).toMatch(/asynchronous/);
  let late: Promise<unknown>;
  const { order, member } = alone({
    transact(tx) {
      tx.put(['early'], 1);
      late = Promise.resolve().then(() => tx.put(['late'], 1));
      return late;
    },
  });
  expect(order.submit(null).code).toBe('async-rules');
  await expect(late).rejects.toMatchObject({ code: 'ERR_USAGE' });
  expect(member.entries).toEqual([]);
});

test.each([
  ['no rules', undefined],
  ['a name', { ...COUNTER, name: 'No/Name' }],
  ['a schema', { ...COUNTER, command: {} }],
  ['an interval', { ...COUNTER, tickMs: 1 }],
  ['no versions', { versions: {} }],
  ['a missing version', { versions: { 1: COUNTER, 3: COUNTER } }],
  ['a later plain object', { versions: { 1: COUNTER, 2: { initial() {}, apply() {} } } }],
  ['an initial state that is returned', { ...COUNTER, initial: () => ({}) }],
])('mistakes of callers without types are errors: %s', (_, rules) => {
  expect(thrownBy(() => new Member(rules))).toMatchObject({
    code: 'ERR_USAGE',
    hint: expect.stringMatching(/./),
  });
});

test.each([
  [(tx) => tx.put(['a'], { rate: [0.5] }), /\["rate"\]\[0\] is no safe integer.*fractions/],
  [(tx) => tx.put(['a'], { owners: new Map() }), /\["owners"\] is a Map/],
  [(tx) => tx.put('a', 1), /a key is an array/],
  [(tx) => tx.range({ start: ['a'] }), /no option "start"/],
  [(tx) => tx.range({ limit: 10_001 }), /limit of a range/],
  [(tx) => Array.from({ length: 20_001 }, () => tx.delete(['a'])), /at most 20000 times/],
  [(tx) => [Array.from({ length: 10_001 }, (_, i) => tx.put([i], 0)), tx.range()], /more than 10000 entries/],
  [() => ({ total: 1n }), /result does not fit.*BigInt/],
  [(_tx, _command, { now }) => now, /tickMs/],
])('what the state cannot hold refuses the command with a reason: %#', (transact, reason) => {
  expect(transacted(transact).error.message).toMatch(reason);
});

test('fractions are stored if the rules allow them', () => {
  const transact = (tx) => [tx.put(['a'], 0.5) ?? null, tx.get(['a'])];
  expect(transacted(transact, { fractions: true }).result).toEqual([null, 0.5]);
});

test('queries read the state with the commands that are not committed yet', () => {
  const { order } = alone(COUNTER);
  order.submit(4);
  expect(order.machine.query('total', [10])).toBe(40);
  expect(thrownBy(() => order.machine.query('toString', [])).code).toBe('ERR_NOT_FOUND');
  expect(order.machine.read((view) => view.put)).toBeUndefined();
});

test("a key gives the first outcome again, also after a restart, and is its member's own", async () => {
  const { order, member } = alone(COUNTER);
  expect([order.submit(1, '\ud800').result, order.submit(-1, 'b').code]).toEqual([1, 'negative']);
  order.submit(10, '\ufffd');
  order.submit(100, 'b', 'p1');
  await member.restart(COUNTER);
  expect(order.submit(1, '\ud800').result).toBe(1);
  expect(order.submit(-1, 'b').error).toMatchObject({ name: 'Refusal', code: 'negative' });
  expect(order.submit(2, '\ud800').error.code).toBe('ERR_IDEMPOTENCY_CONFLICT');
  expect(member.entries).toEqual([[['total'], 111]]);
});

test('ids differ among calls, commands and clusters, and not among members', () => {
  const idsIn = (options) => {
    const { order } = alone({ transact: (_tx, _command, { id }) => [id(), id()] }, options);
    const list = [0, 0].map((command) => order.machine.prepare(command, undefined));
    const steps = [0, 1].flatMap(() => order.send(options.self, order.machine.pack(list, ID, 1_000).payload));
    return steps.flatMap(({ outcome }) => outcome?.result ?? []);
  };
  const ids = idsIn({ self: 'p0' });
  expect(idsIn({ self: 'p1' })).toEqual(ids);
  expect(new Set([...ids, ...idsIn({ self: 'p0', origin: 'another' })]).size).toBe(16);
});

test('a leaf binds sender, command and outcome, and differs if only the writes do', async () => {
  const rules = (value) => ({
    transact(tx, { isFine }) {
      if (!isFine) throw new Refusal('no');
      tx.put(['a'], value);
      return { b: 1, a: 'é' };
    },
  });
  const order = new Order(new Member(rules(1)), new Member(rules(2)));
  for (const key of ['k', 'k']) order.submit({ z: 1, isFine: true }, key, 'p2');
  order.submit({});
  const [log, other] = await order.seal();
  const [first, repeated, refused, seal] = log.map((leaf) => decodeOutcomeEntry(fromHex(leaf)));
  expect(first).toMatchObject({ kind: 'command', index: 1, position: 0, from: 'p2', repeated: false });
  const claim = { command: { isFine: true, z: 1 }, result: { b: 1, a: 'é' } };
  expect([first, repeated, refused].map((entry) => entrySays(nativeSha256, entry, claim))).toEqual([
    true,
    true,
    false,
  ]);
  expect(entrySays(nativeSha256, first, { ...claim, result: 2 })).toBe(false);
  expect(entrySays(nativeSha256, refused, { command: {}, refused: 'no' })).toBe(true);
  expect(seal).toEqual({ kind: 'seal', index: 5, root: order.members[0].store.root, version: 1, now: 0 });
  expect(log.map((leaf, i) => leaf === other[i])).toEqual([false, true, true, false]);
});

test('a message that is applied with pauses gives the steps of one that is not', () => {
  const rules = { transact: (tx, n, { id }) => tx.put([n], [tx.get([n - 1]) ?? 0, id()]) };
  const { order } = alone(rules);
  const commands = [1, 2, 3].map((n) => order.machine.prepare(n, undefined));
  const whole = order.send('p0', order.machine.pack(commands, 'ab'.repeat(16), 1_000).payload);
  const { machine } = alone(rules).order;
  const mustPause = () => Date.now() > 0;
  const calls = [
    [machine.apply(order.messages[0], mustPause), machine.next.kind],
    [machine.resume(mustPause), machine.next.kind],
    [machine.resume(mustPause), machine.next.kind],
  ];
  expect(calls).toEqual([
    [[], 'resume'],
    [[], 'resume'],
    [whole, 'apply'],
  ]);
});
