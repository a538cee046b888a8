// Pins engine 1. Members of different releases must compute exactly this, so a difference is never mended by changing
// `vectors.json`: it needs a new engine version beside this one. `.ci/run node24` runs this file too.
import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { SandboxExecutor } from '../../../../src/clusters/machine/executor/kinds/sandbox-executor.ts';
import { ownKey } from '../../../../src/clusters/machine/executor/state/own-keys.ts';
import { PendingState } from '../../../../src/clusters/machine/executor/state/pending.ts';
import { alone } from '../../../kit/executor.ts';
import { loaded, NO_STATE } from '../../../kit/sandbox.ts';
import { PROGRAMS } from './programs.ts';
import { outcomesOf } from './run-vectors.mjs';

const VECTORS = JSON.parse(readFileSync(new URL('vectors.json', import.meta.url), 'utf8'));

test('the engine and its prelude have their pinned bytes, and give the pinned outputs and fuel', () => {
  expect(outcomesOf(VECTORS)).toEqual(VECTORS);
  const stateless = VECTORS.machines[0].calls.filter(({ state }) => state === undefined);
  expect(stateless.map(({ name }) => name)).toEqual(Object.keys(PROGRAMS));
});

test('the executor gives the engine the pinned texts and fuel', () => {
  const limits = { commandFuel: 100_001, tickFuel: 100_002, migrationFuel: 100_003, queryFuel: 100_004 };
  const rules = loaded('{ transact() {} }', { limits });
  const calls: string[] = [];
  const attempt = (call, state) => {
    calls.push(`${call.text} ${call.fuel}${call.facts ? ` ${call.facts}` : ''}`);
    return rules.attempt(call, state);
  };
  const executor = new SandboxExecutor({ ...rules, attempt }, { state: new PendingState(NO_STATE) });
  const call = { from: 'p1', index: 7 };
  const idPrefix = () => '';
  executor.command({ json: '{ "a": 1.0 }' }, { call, now: undefined, idPrefix });
  executor.command({ json: '2' }, { call: { ...call, signed: { client: 'c1' } }, now: 1000, idPrefix });
  executor.tick(2000);
  executor.migrate('');
  executor.migrate('{"step":1}');
  expect(calls).toEqual([
    '{ "a": 1.0 } 100001 p1,7,',
    '2 100001 c1,7,1000,c1,p1',
    '["tick",2000] 100002',
    '["migrate"] 100003',
    '["migrate",{"step":1}] 100003',
  ]);
});

test('a machine turns calls into the pinned entries and debts', async () => {
  const { member, order } = alone(loaded('{ transact: (tx, source, context) => eval(source) }'));
  order.revise();
  const sources = {
    p0: "tx.put([context.id()], 'a'.repeat(9000)); tx.range().length",
    p1: 'for (let i = 0; i < 20000; i++);',
    p2: "for (const text = 'x'.repeat(65000); ; ) tx.put([], text);",
    p3: "tx.put(['a'], 1); (function f() { f(); })()",
  };
  for (const [from, source] of Object.entries(sources)) order.submit(source, 'key', from);
  await member.save();
  expect(JSON.parse(member.store.get(ownKey('statements'))).debts).toEqual([
    ['p0', 13_521],
    ['p1', 17_686],
    ['p2', 2_632_467],
  ]);
  const [log] = await order.seal();
  expect(hash('sha256', log.join())).toBe('334f28a0e8d0ca57ec7e9a43e839f2f6f65e32d95d0ea7dd9a5fa5d353d6c069');
});

test.each([
  ['Pacific/Chatham', 'tr_TR.UTF-8', []],
  ['America/St_Johns', 'C', ['--stack-size=500', '--no-wasm-dynamic-tiering', '--no-wasm-tier-up']],
])(
  'they are the same in a process in the zone %s with the locale %s and the flags %j',
  (TZ, LC_ALL, flags) => {
    const script = fileURLToPath(new URL('run-vectors.mjs', import.meta.url));
    const { stdout, stderr } = spawnSync(process.execPath, [...flags, script], {
      env: { TZ, LC_ALL },
      input: JSON.stringify(VECTORS),
      encoding: 'utf8',
    });
    expect(stderr).toBe('');
    expect(JSON.parse(stdout)).toEqual(VECTORS);
  },
);
