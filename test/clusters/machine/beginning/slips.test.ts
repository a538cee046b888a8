// Rules that would do something else than they say.
import * as v from 'valibot';
import { expect, onTestFinished, test } from 'vitest';
import { checkRules } from '../../../../src/clusters/machine/executor/rules/check-rules.ts';
import { replicate } from '../../../../src/index.ts';
import { createTestCluster } from '../../../../src/testing.ts';

const schema = v.number();
const transact = (tx, input) => tx.put(['balance'], input);
const initial = () => ({});

async function orderedCluster() {
  const cluster = await createTestCluster({ ordered: true });
  onTestFinished(() => cluster.close());
  return cluster;
}

test.each([
  ['beside `apply`', { command: schema, initial, apply: (_, command) => command }],
  ['with the name of a parameter', { input: schema, transact }],
  ['with the name of a field of the command', { args: schema, transact: (_, command) => command.args }],
  ['that a text mentions', { schema, transact: () => 'the schema has checked it' }],
  ['in a table', { schemas: { pay: schema }, transact }],
  ['beside `versions`', { validate: schema, versions: { 1: { transact } } }],
])('a schema %s is refused', (_, rules) => {
  expect(() => checkRules(rules)).toThrow('has no effect');
});

test('rules may use a schema of their own', () => {
  const uses = [
    (_, command) => v.parse(schema, command),
    function (this: { schema }, _, command) {
      return v.parse(this.schema, command);
    },
    function (this: { schema }, _, command) {
      const { schema: own } = this;
      return v.parse(own, command);
    },
  ];
  for (const apply of uses) expect(checkRules({ schema, initial, apply }).warnings).toEqual([]);
});

test('an asynchronous `apply` is refused', () => {
  expect(() => checkRules({ initial, apply: async () => 1 })).toThrow('`apply` is asynchronous');
});

test('an initial state that would lose its class is refused', async () => {
  class Account {
    balance = 0;
  }
  const rules = { initial: () => ({ anna: new Account() }), apply: () => 1 };
  await expect(replicate((await orderedCluster()).node(0), rules)).rejects.toMatchObject({
    code: 'ERR_USAGE',
    message: expect.stringContaining('state.anna is an instance of Account'),
  });
});

test('a misspelt machine confirms nothing, until f+1 peers have it too', async () => {
  const cluster = await orderedCluster();
  const start = (at: number, name: string) => replicate(cluster.node(at), { name, transact });
  await Promise.all([1, 2, 3].map((at) => start(at, 'bank')));
  const slip = await start(0, 'bnak');
  const refusal = { code: 'ERR_USAGE', message: expect.stringContaining('it has "bank"') };
  await expect(slip.submit(1)).rejects.toMatchObject(refusal);
  await start(1, 'bnak');
  await cluster.run(5_000);
  await expect(slip.submit(1)).rejects.toMatchObject(refusal);
  expect(slip.status()).toMatchObject({ state: 'waiting', ready: false });
  await start(2, 'bnak');
  await cluster.run(5_000);
  await slip.submit(2);
  expect(slip.get(['balance'])).toBe(2);
});

test('neither the word of one peer nor a machine that this member runs makes a name a slip', async () => {
  const cluster = await orderedCluster();
  const start = (at: number, name: string) => replicate(cluster.node(at), { name, transact });
  await Promise.all([start(1, 'bank-3'), ...[0, 1, 2, 3].map((at) => start(at, 'bank-1'))]);
  await cluster.run(5_000);
  const fresh = await start(0, 'bank-2');
  await fresh.submit(2);
  expect(fresh.get(['balance'])).toBe(2);
});
