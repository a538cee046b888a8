import * as v from 'valibot';
import { expect, onTestFinished, test } from 'vitest';
import { replicate, runnableRules } from '../../../../src/clusters/member/replicate.ts';
import { createTestCluster } from '../../../../src/testing.ts';
import { thrownBy } from '../../../kit/executor.ts';
import { hideProcessWarnings } from '../../../kit/warnings.ts';

const transact = () => 0;
const convert = () => undefined;
const first = { initial: () => undefined, transact };
const plain = { initial: () => ({}), apply: transact };
const schemaOf = (validate, vendor = 'test') => ({ '~standard': { version: 1, vendor, validate } });

test.each([
  [{ versions: { 1: first, 2: { transact, migration: convert } } }, 'did you mean `migrate`'],
  [{ versions: { 1: first, 2: { transact } }, migrate: convert }, '`migrate` in each version'],
  [{ versions: { 1: first }, schema: v.number() }, '`command` in each version'],
  [{ versions: { 1: first }, forced: true }, 'did you mean `force`'],
  [{ transact, schema: v.number() }, 'did you mean `command`'],
  [{ transact, ontick: convert }, 'did you mean `onTick`'],
  [{ transact, tickMS: 500 }, 'did you mean `tickMs`'],
  [{ transact, init: convert }, 'did you mean `initial`'],
  [{ transact, resetTime: convert }, 'boolean'],
  [{ transact, onWake: 'alarm' }, 'function'],
])('functions with a probable slip do not start: %#', (rules, hint) => {
  expect(thrownBy(() => runnableRules(rules))).toMatchObject({ hint: expect.stringContaining(hint) });
});

test.each([
  [{ transact, command: schemaOf(async (value) => ({ value })) }, 'Yup'],
  [{ transact, command: schemaOf((value) => ({ value, at: Date.now() })) }, 'Effect 3'],
])('a schema that would refuse every command is refused: %#', (rules, hint) => {
  expect(thrownBy(() => runnableRules(rules))).toMatchObject({
    code: 'ERR_USAGE',
    hint: expect.stringContaining(hint),
  });
});

test.each([
  [{ versions: { 1: first, 2: { transact, initial: (tx) => tx.put(['a'], 1) } } }, '`migrate`'],
  [{ versions: { 1: { transact, force: true } } }, 'beside `versions`'],
  [{ transact, migrate: convert }, 'new version'],
  [{ transact, query: { total: convert } }, 'did you mean `queries`'],
  [{ transact, commands: ['pay'] }, 'did you mean `command`'],
  [{ transact, description: 'a ledger' }, 'the fields are'],
  [{ ...plain, onTick: convert }, '`transact`'],
  [{ ...plain, lode: convert }, 'did you mean `load`'],
])('a field that the program may use itself gives a warning: %#', (rules, hint) => {
  expect(runnableRules(rules).warnings).toMatchObject([{ hint: expect.stringContaining(hint) }]);
});

test('helpers, inherited fields and schemas that fail only for some values pass in silence', () => {
  const schema = v.number();
  class Counter {
    step = 1;
    transact() {
      return this.step;
    }
  }
  const broken = schemaOf(async (value) => ({ value }));
  for (const rules of [
    { schema, transact: (_tx, command) => v.parse(schema, command) },
    new Counter(),
    { versions: { 1: first, 2: { ...first } } },
    { versions: { 1: { transact, command: broken }, 2: { transact } } },
    { transact, command: schemaOf((value) => ({ value: value.pay.amount })) },
    { transact, command: schemaOf(() => Promise.reject(new TypeError('in a callback')), 'zod') },
  ])
    expect(runnableRules(rules).warnings).toEqual([]);
});

async function oneNode() {
  hideProcessWarnings();
  const cluster = await createTestCluster({ ordered: true });
  onTestFinished(() => cluster.close());
  const warnings = [];
  cluster.node(0).addEventListener('warning', ({ detail }) => warnings.push(detail.message));
  /** Starts the machine, applies a command and closes it. Returns the warnings of the start. */
  return async (rules) => {
    const machine = await replicate(cluster.node(0), rules);
    const said = warnings.splice(0);
    await machine.submit(1);
    await machine.close();
    return said;
  };
}

test.each([
  [{ transact: (_tx, n) => n }, { transact: (_tx, n) => 2 * n }],
  [
    { ...plain, apply: (_state, n) => n },
    { ...plain, apply: (_state, n) => 2 * n },
  ],
  [
    { transact, fingerprint: 'a' },
    { transact, fingerprint: 'b' },
  ],
])('rules that were edited without a version are noticed at the start: %#', async (before, edited) => {
  const run = await oneNode();
  expect(await run(before)).toEqual([]);
  expect(await run(before)).toEqual([]);
  expect(await run(edited)).toEqual([expect.stringMatching(/version 1 .* was edited/)]);
});

test('a new version or query is no edit, and `replicate` passes on the warnings about fields', async () => {
  const run = await oneNode();
  expect(await run({ transact, author: 'anna' })).toEqual([expect.stringContaining('`author`')]);
  expect(
    await run({ versions: { 1: { transact, queries: { convert } }, 2: { transact: convert } } }),
  ).toEqual([]);
});

/** Applies a command under `before`, which the member has not saved when it crashes. Returns a function that restarts with other rules. */
async function crashedUnder(before) {
  const cluster = await createTestCluster({ ordered: true });
  onTestFinished(() => cluster.close());
  const machines = await Promise.all(cluster.nodes.map((node) => replicate(node, before)));
  await machines[0].submit(1);
  await machines[0].close();
  await (await replicate(cluster.node(0), before)).submit(2);
  cluster.crash(0);
  await cluster.restart(0);
  return (rules) => replicate(cluster.node(0), rules);
}

const adding = (tx, n) => void tx.put(['sum'], (tx.get(['sum']) ?? 0) + n);
const doubling = (tx, n) => void tx.put(['sum'], (tx.get(['sum']) ?? 0) + 2 * n);
const sumAt = (machine) => machine.sync().then(() => machine.get(['sum']));

test('edited rules do not apply a confirmed command again, and the old ones still start', async () => {
  const start = await crashedUnder({ transact: adding });
  await expect(start({ transact: doubling })).rejects.toMatchObject({ code: 'ERR_CONFIG' });
  await expect(start({ transact: doubling, fingerprint: 'any' })).rejects.toThrow('was edited');
  expect(await sumAt(await start({ transact: adding }))).toBe(3);
});

test('what another compiler has made starts with the `fingerprint` that the error names', async () => {
  const start = await crashedUnder({ transact: adding });
  const transact = (t, e) => void t.put(['sum'], (t.get(['sum']) ?? 0) + e);
  const { hint } = await start({ transact }).catch((error) => error);
  const [, fingerprint] = /fingerprint: '(\w+)'/.exec(hint);
  expect(await sumAt(await start({ transact, fingerprint }))).toBe(3);
});

test.each([
  ['a first `fingerprint`', { transact: adding, fingerprint: '1.0.0' }],
  ['a further version', { versions: { 1: { transact: adding }, 2: { transact: doubling } } }],
])('%s is no edit, also after a crash', async (_, rules) => {
  const start = await crashedUnder({ transact: adding });
  expect(await sumAt(await start(rules))).toBe(3);
});
