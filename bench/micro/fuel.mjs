// The processor time for a unit of fuel, for each operation that agreed rules can ask of the host, in the states of the
// store that make the operation slowest. With an argument, only the cases whose names contain that text run.
// npm run bench -- fuel [TEXT]
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openDiskState } from '../../dist/clusters/host/lmdb/open.js';
import { MACHINE_PLATFORM } from '../../dist/clusters/host/platform/machine.js';
import { SandboxExecutor } from '../../dist/clusters/machine/executor/kinds/sandbox-executor.js';
import { THIRD_REVISION } from '../../dist/clusters/machine/executor/model/revision.js';
import { EventLog } from '../../dist/clusters/machine/executor/state/event-log.js';
import { PendingState } from '../../dist/clusters/machine/executor/state/pending.js';
import { loadRulesNow } from '../../dist/clusters/machine/sandbox/load.js';
import { encodeRulesFile, RULES_GLOBAL } from '../../dist/clusters/machine/sandbox/rules-file.js';
import { ownerOfStates } from '../../dist/clusters/machine/seals/seal-store.js';
import { nativeSha256 } from '../../dist/host/platform/sha256.js';
import { encodeKey } from '../../dist/proof/trie/key.js';
import { machine, machineLine } from '../kit/machine.mjs';
import { short } from '../kit/numbers.mjs';

const FUEL = 5_000_000;
const ROUNDS = 3;
/** About as many small writes as can be pending before a seal is due. */
const SMALL_KEYS = 100_000;
const LARGE_KEYS = 500;
const LARGE = JSON.stringify('x'.repeat(65_000));

const keys = (name, count) => Array.from({ length: count }, (_, i) => encodeKey([name, i]));
const [small, large] = [keys('small', SMALL_KEYS), keys('large', LARGE_KEYS)];
const deleting = (deleted) => (state) => {
  for (const key of deleted) state.set(key, undefined);
};
const writing = (state) => {
  for (const [i, key] of keys('new', SMALL_KEYS).entries()) {
    state.set(key, '1');
    if (i % 1_000 === 0) state.sortAhead();
  }
};

/** The statement that a command repeats, what the command does first, and the writes that earlier commands have left. */
const CASES = {
  'no host: empty loop': [''],
  'no host: BigInt, as in a signature': ['x = (x * x + 1n) % p', 'const p = 2n ** 255n - 19n; let x = 3n'],
  'get: small value': ["tx.get(['small', (i * 7919) % 1e5])"],
  'get: missing key': ["tx.get(['small', i + 0.5])"],
  'get: large value': ["tx.get(['large', i % 500])"],
  'get: key of 56 numbers': ['tx.get(key)', 'const key = Array(56).fill(1)'],
  'get: key of 500 booleans': ['tx.get(key)', 'const key = Array(500).fill(true)'],
  'get: key of 250 strings': ['tx.get(key)', "const key = Array(250).fill('')"],
  'get: key with escapes': ['tx.get(key)', "const key = ['\\0'.repeat(250)]"],
  'get: key beyond ASCII': ['tx.get(key)', "const key = Array(120).fill('é')"],
  'get: key of emoji': ['tx.get(key)', "const key = Array(80).fill('😀')"],
  'get: invalid key': ['try { tx.get([null]) } catch {}'],
  'range: one entry': ["tx.range({ after: ['small', (i * 7919) % 1e5], limit: 1 })"],
  'range: 10,000 entries': ["tx.range({ prefix: ['small'], limit: 1e4 })"],
  'range: too many entries': ["try { tx.range({ prefix: ['small'] }) } catch {}"],
  'range: large values': ["tx.range({ prefix: ['large'], limit: 4 })"],
  'range: too many bytes': ["tx.range({ prefix: ['large'] })"],
  'range: many pending writes': ["tx.range({ after: ['new', (i * 7919) % 1e5], limit: 1 })", '', writing],
  'range: deleted keys': ["tx.range({ after: ['small', i], limit: 1 })", '', deleting(small)],
  'range: deleted keys, backwards': [
    "tx.range({ prefix: ['small'], before: ['small', 1e5 - i], reverse: true })",
    '',
    deleting(small),
  ],
  'range: deleted large values': [
    "tx.range({ prefix: ['large'], after: ['large', -i] })",
    '',
    deleting(large),
  ],
  'range: few entries among deleted ones': [
    "tx.range({ prefix: ['large'], limit: 60 })",
    "for (let i = 0; i < 500; i += 8) tx.put(['large', i], 0)",
    deleting(large),
  ],
  'range: keys that the call has deleted': [
    "tx.range({ after: ['small', -i], limit: 1 })",
    "for (let i = 0; i < 1000; i++) tx.delete(['small', i])",
  ],
  'range: own writes before large values': [
    "tx.range({ after: ['kept'], limit: 256 })",
    "for (let i = 0; i < 256; i++) tx.put(['kept', i], 0)",
  ],
  'range: large values that the call hides': [
    "tx.range({ prefix: ['large'], limit: 256 })",
    "for (let i = 0; i < 256; i++) tx.put(['large', i], 0)",
  ],
  'range: large values that others hide': [
    "tx.range({ prefix: ['large'] })",
    '',
    (state) => {
      for (const key of large) state.set(key, '0');
    },
  ],
  'range: key beyond ASCII': ["tx.range({ prefix: ['é'] })", "tx.put(Array(120).fill('é'), 0)"],
  'range: key of 56 numbers': ['tx.range({ prefix: [1] })', 'tx.put(Array(56).fill(1), 0)'],
  'range: after each put': ["tx.put(['new', -i], 0), tx.range({ prefix: ['new'], limit: 1 })"],
  'put: small value': ["tx.put(['new', i], i)"],
  'put: large value': ["tx.put(['new', i], text)", "const text = 'x'.repeat(65000)"],
  'put: value with escapes': [
    "try { tx.put(['new'], text) } catch {}",
    "const text = '\\ud800'.repeat(65000)",
  ],
  'put: many fields': [
    "tx.put(['new', i], value)",
    "const value = {}; for (let i = 0; i < 2000; i++) value['\\n' + i] = 0",
  ],
  'put: among deleted keys': [
    "tx.put(['small', 1e5 - i], 0)",
    "tx.range({ prefix: ['small'] })",
    deleting(small),
  ],
  delete: ["tx.delete(['small', i])"],
  'emit: small event': ["tx.emit('topic' + i, 0); if (i === 999) break"],
  'emit: large event': ["tx.emit('topic', text); if (i === 15) break", "const text = 'x'.repeat(16000)"],
  wakeAt: ["tx.wakeAt(i, ['offer', i])"],
  'wakeAt: key of 490 booleans': ['tx.wakeAt(i, key)', 'const key = Array(490).fill(true)'],
  id: ['context.id()'],
  log: ["context.log('x')"],
};

const code = `var ${RULES_GLOBAL} = { default: { transact: (tx, source, context) => void eval(source), onWake() {} } };`;
const { rules } = loadRulesNow(encodeRulesFile({ code, limits: { commandFuel: FUEL } }), nativeSha256);

/** Runs a command, applies its writes and events, and returns the nanoseconds and what the command is charged. */
function measure(state, source) {
  const executor = new SandboxExecutor(rules, { state, log: () => {}, revision: () => THIRD_REVISION });
  const call = { kind: 'command', index: 1, position: 0, from: 'p0' };
  const before = process.cpuUsage();
  const done = executor.command({ json: JSON.stringify(source) }, { call, now: 1, idPrefix: () => 'bench' });
  if (done.events)
    new EventLog(state, MACHINE_PLATFORM).append({ ...call, now: 1 }, done.events, done.writes);
  const { user, system } = process.cpuUsage(before);
  return { ...done, ns: 1_000 * (user + system) };
}

function run(store, [statement, first = '', leave]) {
  const state = new PendingState(store);
  leave?.(state);
  const repeated = (count) => `${first}; for (let i = 0; i < ${count}; i++) { ${statement} }`;
  // A command that runs out of fuel has no writes to apply, so find a count with which it returns.
  const cold = measure(state, repeated(1));
  const next = measure(state, repeated(3));
  const count = Math.max(1, Math.floor((1.6 * (FUEL - cold.fuel)) / Math.max(1, next.fuel - cold.fuel)));
  const rounds = Array.from({ length: ROUNDS }, () => measure(state, repeated(count)));
  return { ...rounds.sort((a, b) => a.ns - b.ns)[ROUNDS >> 1], coldNs: cold.ns };
}

const dir = mkdtempSync(join(tmpdir(), 'quorumcast-bench-'));
process.once('exit', () => rmSync(dir, { recursive: true, force: true }));
process.once('SIGINT', () => process.exit(130));
const store = await openDiskState({ dir, machine: 'bench', owner: ownerOfStates('dev') });
await store.commit(new Map([...small.map((key) => [key, '1']), ...large.map((key) => [key, LARGE])]), '');
console.log(machineLine(machine()));
const row = (name, ...cells) =>
  console.log(name.padEnd(40) + cells.map((cell) => cell.padStart(14)).join(''));
row('', 'ns per fuel', 'ns per work', 'ms first call');
for (const [name, one] of Object.entries(CASES)) {
  if (!name.includes(process.argv[2] ?? '')) continue;
  const { ns, coldNs, fuel, work, readWork } = run(store, one);
  row(name, short(ns / fuel), short(ns / (work + readWork)), short(coldNs / 1e6));
  await new Promise((resolve) => setImmediate(resolve));
}
await store.close();
