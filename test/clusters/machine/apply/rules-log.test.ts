import { expect, onTestFinished, test } from 'vitest';
import { alone, Member, Order } from '../../../kit/executor.ts';
import { Scene } from '../../../kit/scene.ts';

const linesOf = (member) => member.of('log').flatMap(({ lines }) => lines);

test('`transact`, `onTick` and `migrate` can log, also before a refusal, and leave the same entries as without', async () => {
  const rulesWith = (say) => {
    const first = {
      fingerprint: 'same',
      transact: (_tx, command, context) => [say(context, `command ${command}`), null.field],
      onTick: (_tx, now, context) => say(context, `tick ${now}`),
    };
    return { versions: { 1: first, 2: { ...first, migrate: (_tx, _at, context) => say(context, 'step') } } };
  };
  const order = new Order(
    new Member(rulesWith(({ log }, text) => log(text))),
    new Member(rulesWith(() => {})),
  );
  order.tick(1_000, 'p0', 'p1');
  order.submit(7);
  const ready = order.machine.readyMessage(order.epoch);
  for (const name of order.epoch.names) order.send(name, ready);
  expect(linesOf(order.members[0])).toEqual(['tick 1000', 'command 7', 'step']);
  const [log, other] = await order.seal();
  expect(other).toEqual(log);
});

test('whatever is logged, the call does not throw, runs no code of the rules and keeps little', () => {
  const hostile = { toString: () => null.field };
  const transact = (_tx, _command, { log }) => {
    for (const value of [hostile, 5, Symbol('s'), undefined, 'x'.repeat(5_000)]) log(value);
    for (let i = 0; i < 1_000; i += 1) log('more');
  };
  const { order, member } = alone({ transact });
  expect(order.submit(0).accepted).toBe(true);
  const [{ lines, dropped }] = member.of('log');
  expect(lines.slice(0, 5)).toEqual([
    expect.stringMatching(/not a text/),
    '5',
    'Symbol(s)',
    'undefined',
    'x'.repeat(1_000),
  ]);
  expect([lines.length, dropped]).toEqual([100, 905]);
});

test('lines reach the log of the member at a bounded rate, outside the guard, and the dropped ones are counted', async () => {
  const lines = [];
  const info = (event, fields) => event === 'machine.log' && lines.push({ ...fields, atMs: Date.now() });
  const scene = new Scene();
  onTestFinished(() => scene.stop(scene.ids));
  await scene.start([0], {}, { logger: { debug() {}, info, warn() {}, error() {} } });
  await scene.start([1, 2, 3]);
  await scene.replicate(scene.ids, {
    transact(_tx, count, { log }) {
      for (let i = 0; i < count; i += 1) log(`line ${i}`);
    },
  });
  await scene.settle(Promise.all([1, 2, 3].map((id) => scene.machines[id].submit(150))));
  await scene.pass(1_000);
  expect(lines[0]).toMatchObject({ machine: 'state', index: expect.any(Number), text: 'line 0' });
  expect(lines.length).toBeLessThan(125);
  await scene.submit(0, 1);
  expect(lines.reduce((sum, { dropped = 0 }) => sum + 1 + dropped, 0)).toBe(451);
});

test("a query's exceptions are logged only at the level debug, with their place, and at a bounded rate", async () => {
  const [debugged, others] = [[], []];
  const other = (_event, fields) => others.push(JSON.stringify(fields));
  const debug = (event, fields) => event === 'machine.query' && debugged.push(fields);
  const scene = new Scene();
  onTestFinished(() => scene.stop(scene.ids));
  await scene.start([0], {}, { logger: { debug, info: other, warn: other, error: other } });
  await scene.start([1, 2, 3]);
  const fail = (_view, text) => {
    throw new Error(text);
  };
  await scene.replicate(scene.ids, { transact() {}, clientQueries: { fail } });
  await scene.settle(scene.machines[0].submit(1));
  const ask = (at) =>
    scene.machines[0].clients.queries.run({ name: 'fail', args: `"stranger ${at}"` }, { index: 0 });
  const runs = await scene.settle(Promise.all(Array.from({ length: 300 }, (_, at) => ask(at))));
  expect(new Set(runs.map(({ answer }) => answer))).toEqual(new Set(['{"refused":"exception"}']));
  expect(debugged[1].exception).toMatch(/^stranger 1 \(.*rules-log\.test\.ts:\d+:\d+\)$/);
  expect(debugged.length).toBeLessThan(150);
  expect(others.filter((line) => line.includes('stranger'))).toHaveLength(1);
});
