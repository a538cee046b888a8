// A member in real time repeats long calls in a thread. That must not show in any outcome.
import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { NODE_PLATFORM } from '../../../../src/clusters/host/ports/platform.ts';
import { PendingState } from '../../../../src/clusters/machine/executor/state/pending.ts';
import { loadRulesBeside, loadRulesNow } from '../../../../src/clusters/machine/sandbox/load.ts';
import { prepare } from '../../../../src/clusters/machine/sandbox/program.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { encodeKey } from '../../../../src/proof/trie/key.ts';
import { alone, ID, Member, Order } from '../../../kit/executor.ts';
import { TOO_DEEP } from '../../../kit/nesting.ts';
import { callOf, EVALUATING, fileOf, NO_STATE, rulesIn } from '../../../kit/sandbox.ts';
import { PROGRAMS } from './programs.ts';

/** More fuel than the main thread spends on a call, in little time. */
const LONG = 'new ArrayBuffer(6e6);';
const ENDLESS = 'for (;;);';
const SOURCE = `{
  transact: (tx, source, context) => eval(source),
  onTick(tx, now) { ${LONG} tx.put(['ticks'], (tx.get(['ticks']) ?? 0) + 1); },
  migrate(tx, step = 0) { ${LONG} tx.put(['step', step], true); return step < 2 ? step + 1 : undefined; },
  queries: { evaluate: (tx, source) => eval(source) },
  clientQueries: { evaluate: (tx, source) => eval(source) },
}`;
const file = fileOf(SOURCE, { limits: { commandFuel: 6_000_000, queryFuel: 2_000_000_000 } });
const threaded = rulesIn(await NODE_PLATFORM.loadRules(file));
const timeless = rulesIn(await NODE_PLATFORM.loadRules(fileOf(EVALUATING)));
const direct = rulesIn(loadRulesNow(file));

/** Applies the order's messages as the applier does, and returns how often the machine had to wait. */
async function follow(member: Member, { messages }: Order): Promise<number> {
  const { machine } = member;
  let waits = 0;
  for (const message of messages.slice(member.index)) {
    member.index = message.index;
    member.note(machine.apply(message));
    for (let { next } = machine; next.kind === 'resume' || next.kind === 'migrate'; { next } = machine) {
      if (next.after !== undefined) waits += 1;
      await next.after;
      member.note(next.kind === 'resume' ? machine.resume() : machine.migrate(message.index));
    }
  }
  await member.commit();
  return waits;
}

test('every program gives the same execution in a thread', async () => {
  const { signal } = new AbortController();
  for (const source of [...Object.values(PROGRAMS), TOO_DEEP.flat]) {
    const call = callOf(source, 1_000_000);
    const expected = direct.execute(call, NO_STATE);
    expect(await threaded.executeInThread(call, NO_STATE, signal)).toEqual(expected);
    expect(threaded.attempt(call, NO_STATE) ?? expected).toEqual(expected);
  }
});

test('commands, ticks and steps of a migration give the same entries and roots with a thread and without', async () => {
  const order = new Order(new Member([direct, direct]));
  order.tick(1000, 'p1', 'p2');
  const sources = [
    "for (let i = 0; i < 3000; i++) tx.put(['n', i], '€' + i)",
    "tx.put(['short'], context.id())",
    `context.log('once'); tx.delete(['n', 1]); tx.put(['id'], context.id()); ${LONG} tx.get(['short'])`,
    "tx.range({ prefix: ['n'] }).length",
    `tx.put(['lost'], 1); ${ENDLESS}`,
    "tx.get(['lost']) ?? 'no trace'",
  ];
  const prepared = sources.map((source, i) => order.machine.prepare(source, `key-${i}`));
  for (let twice = 0; twice < 2; twice += 1)
    order.send('p0', order.machine.pack(prepared, ID, 1 << 20).payload);
  const functions = new Member({ versions: { 1: { transact() {} }, 2: { transact() {} } } });
  for (const name of order.epoch.names) order.send(name, functions.machine.readyMessage(order.epoch));
  const [log] = await order.seal();

  const member = new Member([threaded, threaded]);
  expect(await follow(member, order)).toBe(1 + 4 + 3);
  expect(member.log).toEqual(log);
  expect(member.of('log')).toEqual([{ kind: 'log', lines: ['once'], dropped: 0 }]);
  expect(
    member
      .of('outcome')
      .slice(3, 6)
      .map(({ outcome }) => outcome.result ?? outcome.code),
  ).toEqual([2999, 'over-limit', 'no trace']);
});

test('while a command runs in the thread, the loop turns and readers see none of its writes', async () => {
  const { member, order } = alone(timeless);
  order.submit(`tx.put(['a'], 1); ${LONG} tx.get(['b'])`);
  const { machine } = member;
  expect(machine.next.kind).toBe('resume');
  await setImmediate();
  expect(await machine.queryAsync('evaluate', ["tx.get(['a'])"])).toBeUndefined();
  await machine.next.after;
  machine.resume();
  expect(machine.query('evaluate', ["tx.get(['a'])"])).toBe(1);
});

test('a long query sees the state as it was when it was asked', async () => {
  const { member, order } = alone(timeless);
  order.submit("tx.put(['a'], 1); tx.put(['b'], 2)");
  await order.seal();
  const answer = member.machine.queryAsync('evaluate', [`${LONG} [tx.get(['a']), tx.range()]`]);
  order.submit("tx.put(['a'], 3); tx.put(['a'], 4); tx.delete(['b']); tx.put(['c'], 5)");
  await order.seal();
  expect(await answer).toEqual([
    1,
    [
      { key: ['a'], value: 1 },
      { key: ['b'], value: 2 },
    ],
  ]);
});

test('long queries are limited in number, hold up no command, and end with their machine', async () => {
  const { machine } = new Member(threaded);
  const codes = Array.from({ length: 17 }, () =>
    machine.queryAsync('evaluate', [ENDLESS]).catch(({ code }) => code),
  );
  expect(await codes[16]).toBe('ERR_BACKLOG_FULL');
  const { signal } = new AbortController();
  expect((await threaded.executeInThread(callOf('1'), NO_STATE, signal)).output).toBe('1');
  machine.abandon();
  expect(new Set(await Promise.all(codes.slice(0, 16)))).toEqual(new Set(['ERR_NOT_READY']));
  expect(await new Member(threaded).machine.queryAsync('evaluate', [`${LONG} 1`])).toBe(1);
});

test("one address gets only three of the places for clients' long queries", async () => {
  const { machine } = new Member(threaded);
  const ask = (address: string, source: string) =>
    machine.clientQuery({ name: 'evaluate', args: JSON.stringify(source) }, new Map(), address).then(
      ({ answer }) => JSON.parse(answer).result,
      ({ code }) => code,
    );
  const answers = [...Array(12).fill('greedy'), 'modest'].map((address) => ask(address, `${LONG} 1`));
  expect(await Promise.all(answers)).toEqual([1, 1, 1, ...Array(9).fill('ERR_BACKLOG_FULL'), 1]);
  expect(await ask('greedy', `${LONG} 1`)).toBe(1);
});

test('long dry runs see the state of their start, and too many hold up no short one', async () => {
  const { member, order } = alone(timeless);
  const { machine } = member;
  const dryRun = (source: string) =>
    machine.dryRun({ json: JSON.stringify(source), from: 'p0', index: 9, now: 0 }).then(
      ({ output }) => output,
      ({ code }) => code,
    );
  order.submit("tx.put(['a'], 1)");
  const answer = dryRun(`${LONG} tx.put(['b'], 2); tx.get(['a'])`);
  order.submit("tx.put(['a'], 3)");
  expect(await answer).toBe('1');
  const codes = Array.from({ length: 17 }, () => dryRun(ENDLESS));
  expect([await codes[16], await dryRun("tx.get(['b']) ?? 0")]).toEqual(['ERR_BACKLOG_FULL', '0']);
  await timeless.executeInThread(callOf('1'), NO_STATE, new AbortController().signal);
  machine.abandon();
  expect(await codes[15]).toBe('ERR_NOT_READY');
});

test('a failure of the store during a call in the thread stops the machine, and refuses nothing', async () => {
  const broken = new Error('the disk is gone');
  const get = (key: string) => {
    if (key.includes('damaged')) throw broken;
  };
  const member = new Member(threaded, { store: { get, range: () => [] } });
  const { order } = alone(direct);
  order.tick(1000, 'p1', 'p2');
  order.submit(`${LONG} try { tx.get(['damaged']); } catch {}`);
  await expect(follow(member, order)).rejects.toBe(broken);
  expect(member.of('outcome')).toEqual([]);
});

test('a call whose reads are slow leaves the main thread, however little fuel it takes', async () => {
  let ms = 0;
  const allocate = (length: number) => new Uint8Array(length);
  const threads = {
    pause: async () => {},
    nowMs: () => ms,
    prepare: async (engine, source) => prepare(source, { engine, allocate }),
  };
  const rules = rulesIn(await loadRulesBeside(threads, file, nativeSha256));
  const call = callOf('for (let i = 0; i < 200; i++) try { tx.get([i]); } catch {}');
  expect(rules.attempt(call, NO_STATE).ending).toBe('returned');
  const get = () => {
    ms += 1;
  };
  expect(rules.attempt(call, { ...NO_STATE, get })).toBeUndefined();
  expect(ms).toBeLessThan(50);
});

test.each([false, true])(
  'a range over many deleted keys is read in short pieces, and passes them only once, with reverse: %s',
  async (reverse) => {
    const keyOf = (i: number) => encodeKey(['queue', reverse ? -i : i]);
    const state = new PendingState(NO_STATE);
    for (let i = 0; i <= 15_000; i += 1)
      state.set(keyOf(i), i % 5_000 === 0 && i > 0 ? String(i) : undefined);
    const snapshot = state.snapshot();
    state.set(keyOf(10_000), undefined);
    state.set(keyOf(12_000), '1');
    const valuesIn = async (read: PendingState, limit: number) => {
      let reads = 0;
      const range = (page) => {
        reads += 1;
        return read.reader().range(page);
      };
      const call = callOf(`tx.range({ reverse: ${reverse}, limit: ${limit} }).map(({ value }) => value)`);
      const { output } = await threaded.executeInThread(
        call,
        { ...NO_STATE, range },
        new AbortController().signal,
      );
      return { output, reads };
    };
    expect(await valuesIn(state, 1)).toEqual({ output: '[5000]', reads: 3 });
    expect(await valuesIn(state, 1)).toEqual({ output: '[5000]', reads: 1 });
    expect((await valuesIn(state, 9)).output).toBe('[5000,1,15000]');
    expect((await valuesIn(snapshot, 9)).output).toBe('[5000,10000,15000]');
  },
);

test('a write reads the old value once, however many long queries need it', () => {
  let reads = 0;
  const get = () => String(++reads);
  const state = new PendingState({ ...NO_STATE, get });
  const snapshots = [state.snapshot(), state.snapshot(), state.snapshot()];
  state.set('a', 'new');
  state.set('a', 'newer');
  expect(snapshots.map((snapshot) => snapshot.get('a'))).toEqual(['1', '1', '1']);
  expect(reads).toBe(1);
});

test('a main thread without enough stack leaves the call to the thread', () => {
  const attempt = () => threaded.attempt(callOf(TOO_DEEP.call), NO_STATE);
  expect(attempt()?.output).toBe('over-limit');
  expect(Reflect.apply(attempt, undefined, Array(860 * 128).fill(0))).toBeUndefined();
});

test('rules that do not load get the same verdict from the thread', async () => {
  const broken = fileOf('null.a');
  expect((await NODE_PLATFORM.loadRules(broken)).failure.message).toBe(loadRulesNow(broken).failure.message);
});

test('a range after many writes does not sort all their keys at once', () => {
  const { member, order } = alone(rulesIn(loadRulesNow(fileOf(EVALUATING))));
  const sort = vi.spyOn(Array.prototype, 'sort');
  onTestFinished(() => sort.mockRestore());
  // Each member sends one command, since a second would wait for its debt.
  for (const rest of [2, 0, 1])
    order.submit(`for (let i = 0; i < 17000; i++) tx.put([3 * i + ${rest}], 1)`, undefined, `p${rest}`);
  order.submit('tx.put([1], 2); tx.delete([2])', undefined, 'p3');
  expect(member.machine.query('evaluate', ['tx.range({ limit: 4 })'])).toEqual([
    { key: [0], value: 1 },
    { key: [1], value: 2 },
    { key: [3], value: 1 },
    { key: [4], value: 1 },
  ]);
  expect(Math.max(...sort.mock.contexts.map(({ length }) => length))).toBeLessThan(18_000);
});
