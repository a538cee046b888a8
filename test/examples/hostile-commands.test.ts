import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { transform } from 'esbuild-wasm';
import { describe, expect, test } from 'vitest';
import { ledgerOf } from '../../src/cli/demo/ledger/rules.ts';
import { ROOT } from '../house/rules/tree.ts';

// People copy the state machines of the docs and examples. Each gets here what a faulty member can send.

const MEMBERS = ['acme', 'globex', 'initech', 'umbrella'];
const ODD = [
  ...['30', '', '__proto__', 'constructor', 'toString', 'x'.repeat(5_000), 'acme', 'globex', 'tea'],
  ...[30, 1, 0, -5, 0.1, 1e-15, 2 ** 53, 1e308, true, null, undefined],
  ...[[30], ['globex'], ['tea'], [], {}, { toString: 0 }, { valueOf: 0, toString: 0 }],
];
const pairs = (first, second) => ODD.flatMap((a) => ODD.map((b) => ({ [first]: a, [second]: b })));
const COMMANDS = [...ODD, ...pairs('to', 'amount'), ...pairs('key', 'value'), ...pairs('choice', 'more')]
  .filter((command) => command !== undefined)
  .map((command) => JSON.stringify(command));

/** The object literals of a file that begin with `name` or `initial`, and have an `apply`. */
async function machinesIn(path) {
  const text = readFileSync(join(ROOT, path), 'utf8');
  const literals = text.matchAll(/\{\n(?: {2}name: .*\n)? {2}initial: [\s\S]*?\n\}/g);
  return Promise.all(
    Array.from(literals, async ([literal]) => {
      const { code } = await transform(`const machine = ${literal}`, { loader: 'ts' });
      return new Function(`${code}; return machine`)();
    }),
  );
}

const isMoney = (amount) => Number.isSafeInteger(amount) && amount >= 0;
const keepsTheSum = (accounts) =>
  Object.entries(accounts).every(([name, amount]) => /^[a-z0-9-]{1,32}$/.test(name) && isMoney(amount)) &&
  Object.values(accounts).reduce((sum, amount) => sum + amount - 100, 0) === 0;
const isShortText = (text) => typeof text === 'string' && text.length <= 200;

/** By file: what holds for the state of each of its machines, whatever is sent. */
const PROMISES = {
  'README.md': [keepsTheSum],
  'docs/api.md': [
    (votes) => Object.values(votes).every((vote) => vote === 'tea' || vote === 'coffee'),
    ({ left }) => left === 0 || left === 1,
  ],
  'examples/key-value.mjs': [(values) => Object.entries(values).flat().every(isShortText)],
  'examples/shared-ledger.mjs': [keepsTheSum],
};

function expectToWithstand(machine, holds) {
  let changes = 0;
  for (const from of ['acme', 'constructor']) {
    for (const command of COMMANDS) {
      const state = machine.initial();
      const before = JSON.stringify(state);
      let isRefused = false;
      try {
        machine.apply(state, JSON.parse(command), { from, index: 1 });
      } catch {
        isRefused = true;
      }
      const after = JSON.stringify(state);
      const about = `${from} sends ${command.slice(0, 80)}`;
      if (isRefused) expect(after, about).toBe(before);
      else if (after !== before) changes += 1;
      expect(holds(state) && holds(JSON.parse(after)), about).toBe(true);
    }
  }
  // A machine that refuses everything would pass too.
  expect(changes).toBeGreaterThan(0);
}

describe('hostile commands', () => {
  test('every state machine of the docs and examples is tried', async () => {
    const files = ['docs', 'examples'].flatMap((dir) =>
      readdirSync(join(ROOT, dir), { recursive: true }).map((name) => `${dir}/${name}`),
    );
    const found = ['README.md', ...files]
      .filter((path) => /\.(md|mjs)$/.test(path))
      .map((path) => [path, readFileSync(join(ROOT, path), 'utf8').match(/^ +initial: /gm)?.length ?? 0])
      .filter(([, count]) => count > 0);
    const known = Object.entries(PROMISES).map(([path, promises]) => [path, promises.length]);
    expect(Object.fromEntries(found)).toEqual(Object.fromEntries(known));
  });

  test.each(Object.entries(PROMISES))('%s withstands them', async (path, promises) => {
    const machines = await machinesIn(path);
    expect(machines).toHaveLength(promises.length);
    for (const [at, machine] of machines.entries()) expectToWithstand(machine, promises[at]);
  });

  test('the ledger of the demo withstands them', () => {
    expectToWithstand(ledgerOf(MEMBERS), ({ balances }) => keepsTheSum(balances));
  });

  test('the key-value store has a limit', async () => {
    const [store] = await machinesIn('examples/key-value.mjs');
    const values = store.initial();
    for (let key = 0; key < 1_000; key += 1) store.apply(values, { key: `${key}`, value: '' });
    expect(() => store.apply(values, { key: 'one more', value: '' })).toThrow('full');
    expect(store.apply(values, { key: '7', value: 'new' })).toEqual({ set: true, now: 'new' });
  });
});
