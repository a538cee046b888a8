import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { transform } from 'esbuild-wasm';
import fc from 'fast-check';
import * as v from 'valibot';
import { describe, expect, test } from 'vitest';
import bank from '../../../examples/clusters/bank.mjs';
import { ledgerOf } from '../../../src/cli/demo/ledger-rules.ts';
import { Refusal } from '../../../src/clusters/machine/executor/model/refusal.ts';
import { defineRules } from '../../../src/clusters/machine/executor/rules/rules.ts';
import { decodeOutcomeEntry } from '../../../src/proof/outcome.ts';
import { alone, entryOf } from '../../kit/executor.ts';
import { runs } from '../../kit/runs.ts';
import { ROOT } from '../../kit/tree.ts';

// People copy the state machines of the docs and examples. Each gets here what a faulty member can send.

const MEMBERS = ['acme', 'globex', 'initech', 'umbrella'];
const ODD = [
  ...['30', '', '__proto__', 'constructor', 'toString', 'x'.repeat(5_000), 'acme', 'globex', 'tea'],
  ...[30, 1, 0, -5, 0.1, 1e-15, 2 ** 53, 1e308, true, null, undefined],
  ...[[30], ['globex'], ['tea'], [], {}, { toString: 0 }, { valueOf: 0, toString: 0 }],
];
const pairs = (first, second) => ODD.flatMap((a) => ODD.map((b) => ({ [first]: a, [second]: b })));
const COMMANDS = [
  ...ODD,
  ...pairs('to', 'amount'),
  ...pairs('key', 'value'),
  ...ODD.map((odd) => ({ choice: odd, seat: odd })),
  ...['book', 'cancel'].flatMap((type) => ODD.map((seat) => ({ type, seat }))),
  ...ODD.map((amount) => ({ to: 'p1', amount })),
]
  .filter((command) => command !== undefined)
  .map((command) => JSON.stringify(command));

const AsyncFunction = (async () => undefined).constructor;

const HAS_RULES = /^import .*\breplicate\b|^export default defineRules/m;

/** The rules that each program in a file exports, or gives to `replicate` first. */
async function machinesIn(path) {
  const text = readFileSync(join(ROOT, path), 'utf8');
  const programs = path.endsWith('.md')
    ? Array.from(text.matchAll(/```[jt]s\n([\s\S]*?)```/g), ([, code]) => code)
    : [text];
  const machines = [];
  for (const program of programs.filter((code) => HAS_RULES.test(code))) {
    const body = program
      .replace(/^import .*$/gm, '')
      .replace(/^export default ([\s\S]*);/m, 'replicate(null, $1);');
    const { code } = await transform(body, { loader: 'ts' });
    const rules = await new Promise((resolve, reject) => {
      const scope = {
        v,
        defineRules,
        Refusal,
        createNode: () => undefined,
        fourMembers: () => [undefined],
        createTestCluster: () => ({ node: () => undefined }),
        // The program goes no further.
        replicate: (_, given) => new Promise(() => resolve(given)),
      };
      new AsyncFunction(...Object.keys(scope), code)(...Object.values(scope)).catch(reject);
    });
    machines.push(rules);
  }
  return machines;
}

const isMoney = (amount) => Number.isSafeInteger(amount) && amount >= 0;
const valuesOf = (entries, kind) => entries.filter(([key]) => key[0] === kind).map(([, value]) => value);
const keepsTheSum = (kind) => (entries) => {
  const amounts = valuesOf(entries, kind);
  return amounts.every(isMoney) && amounts.reduce((sum, amount) => sum + amount, 0) === 100 * amounts.length;
};
const hasOnlySeats = (entries) =>
  entries.every(([[, seat]]) => Number.isInteger(seat) && seat >= 1 && seat <= 500);
const isShortText = (text) => typeof text === 'string' && text.length <= 100;

/** By file: what holds for the state of each of its machines, whatever is sent. */
const PROMISES = {
  'docs/clusters/guides/rules.md': [hasOnlySeats, hasOnlySeats],
  'docs/clusters/guides/state.md': [hasOnlySeats],
  'docs/clusters/guides/functions.md': [
    (votes) => Object.values(votes).every((vote) => vote === 'tea' || vote === 'coffee'),
    ({ left }) => left === 0 || left === 1,
    ({ visits }) => visits.length === 0 || isShortText(visits.at(-1)),
  ],
  'examples/clusters/key-value.mjs': [(entries) => valuesOf(entries, 'value').every(isShortText)],
  'examples/clusters/shared-ledger.mjs': [keepsTheSum('balance')],
};

/** Sends commands as a faulty member may, and returns how many changed the state. */
function expectToWithstand(rules, holds, commands) {
  const { order, member } = alone(rules, { self: 'watcher' });
  const stateOf = () => order.machine.state ?? member.entries;
  let changes = 0;
  let after = JSON.stringify(stateOf());
  for (const [from, command] of commands) {
    const before = after;
    const [{ leaf }] = order.send(from, order.packed(JSON.parse(command))).slice(-1);
    const state = stateOf();
    after = JSON.stringify(state);
    if (after !== before) changes += 1;
    if (
      !holds(state) ||
      (after !== before && (!decodeOutcomeEntry(entryOf(leaf)).accepted || !holds(JSON.parse(after))))
    )
      expect.fail(`${from} sends ${command.slice(0, 80)}`);
  }
  return changes;
}

function expectToWithstandAll(rules, holds) {
  const changes = ['acme', 'p0', 'constructor'].map((from) =>
    expectToWithstand(
      rules,
      holds,
      COMMANDS.map((command) => [from, command]),
    ),
  );
  // A machine that refuses everything would pass too.
  expect(Math.max(...changes)).toBeGreaterThan(0);
}

describe('hostile commands', () => {
  test('every state machine of the docs and examples is tried', () => {
    const files = ['docs', 'examples'].flatMap((dir) =>
      readdirSync(join(ROOT, dir), { recursive: true }).map((name) => `${dir}/${name}`),
    );
    const found = ['README.md', ...files]
      .filter((path) => /\.(md|mjs)$/.test(path))
      .filter((path) => HAS_RULES.test(readFileSync(join(ROOT, path), 'utf8')));
    // Its ledger takes only signed commands, which payments.long.test.ts sends.
    const signed = 'examples/payments/ledger.mjs';
    expect(found.sort()).toEqual([...Object.keys(PROMISES), signed].sort());
  });

  test.each(Object.entries(PROMISES))('%s withstands them', async (path, promises) => {
    const machines = await machinesIn(path);
    expect(machines).toHaveLength(promises.length);
    for (const [at, rules] of machines.entries()) expectToWithstandAll(rules, promises[at]);
  });

  test('the rules of the bank withstand them', () => {
    expectToWithstandAll(bank, keepsTheSum('balance'));
  });

  test('the ledger of the demo withstands them', () => {
    expectToWithstandAll(ledgerOf(MEMBERS), keepsTheSum('balances'));
  });

  test('the shared ledger keeps its sum under any commands', async () => {
    const [rules] = await machinesIn('examples/clusters/shared-ledger.mjs');
    const member = fc.constantFrom(...MEMBERS);
    const odd = fc.oneof(fc.jsonValue(), fc.constantFrom(...ODD));
    const payment = fc.record({
      to: fc.oneof(member, odd),
      amount: fc.oneof(fc.integer({ min: -5, max: 150 }), odd),
    });
    const command = fc.oneof(payment, payment, fc.jsonValue()).map((value) => JSON.stringify(value));
    const property = fc.property(
      fc.array(fc.tuple(member, command), { minLength: 10, maxLength: 40 }),
      (commands) => {
        expectToWithstand(rules, keepsTheSum('balance'), commands);
      },
    );
    fc.assert(property, { numRuns: runs(1_000) });
  });

  test('the key-value store has a limit for each member', async () => {
    const { order } = alone((await machinesIn('examples/clusters/key-value.mjs'))[0]);
    for (let key = 0; key < 1_000; key += 1) order.submit({ key: `${key}`, value: '' });
    expect(order.submit({ key: 'one more', value: '' }).code).toBe('full');
    expect(order.submit({ key: '7', value: 'new' }).result).toEqual({ set: true, now: 'new' });
  });
});
