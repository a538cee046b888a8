// Pins what rules that are functions can observe. Stored commands are applied again, so a released revision never changes.
import { describe, expect, test } from 'vitest';
import { alone } from '../../../kit/executor.ts';

const start = (revision: number, rules) => {
  const { order, member } = alone(rules);
  if (revision > 1) order.revise(revision);
  return { order, member };
};

/** Describes an argument by its enumerable names, and the `length` of each function among them. */
function shapeOf(argument: unknown): string {
  if (Object(argument) !== argument) return typeof argument;
  const fields = [];
  for (const name in argument as object)
    fields.push(typeof argument[name] === 'function' ? `${name}/${argument[name].length}` : name);
  return `{${[...fields, ...Object.getOwnPropertySymbols(argument).map(String)].join(' ')}}`;
}

const TX = '{get/1 range/1 emit/2 put/2 delete/1 wakeAt/2}';

describe.each([
  [1, '', ''],
  [2, ' log/1', ' {log/1}'],
  [3, ' log/1', ' {log/1}'],
])('in revision %i', (revision, log, tickContext) => {
  test('each function gets these arguments, and its rules as `this`', () => {
    const seen = {};
    const noting = (name: string, then?) =>
      function (...args) {
        seen[name] = `${'transact' in this || name in this} ${args.map(shapeOf).join(' ')}`;
        return then?.(...args);
      };
    const first = {
      command: { '~standard': { validate: noting('validate', (value) => ({ value })) } },
      initial: noting('initial'),
      transact: noting('transact', (tx) => {
        tx.wakeAt(1_500, ['alarm']);
        tx.put(['a'], 1);
        seen.entry = shapeOf(tx.range()[0]);
      }),
      onTick: noting('onTick'),
      onWake: noting('onWake'),
      queries: { query: noting('query') },
    };
    const { order } = start(revision, first);
    order.tick(1_000, 'p0', 'p1', 'p2');
    order.submit({ a: 1 });
    order.tick(2_000, 'p0', 'p1', 'p2');
    order.machine.query('query', [1]);
    expect(seen).toEqual({
      initial: `true ${TX}`,
      validate: 'true {a}',
      transact: `true ${TX} {a} {from client via index id/0${log}}`,
      entry: '{key value}',
      onTick: `true ${TX} number${tickContext}`,
      onWake: `true ${TX} {0} {now log/1}`,
      query: 'true {get/1 range/1} number',
    });
  });

  test('`migrate` gets these arguments', async () => {
    let seen: string;
    const first = { transact() {} };
    const migrate = (...args) => {
      seen = args.map(shapeOf).join(' ');
    };
    const { order, member } = start(revision, first);
    await member.restart({ versions: { 1: first, 2: { ...first, migrate } } });
    const ready = order.machine.readyMessage(order.epoch);
    for (const name of order.epoch.names) order.send(name, ready);
    expect(seen).toBe(`${TX.replace('wakeAt/2', 'wakeAt/0')} undefined {state${log}}`);
  });

  test('`log` works in `transact`, and in an `onTick` with three parameters', () => {
    const { order, member } = start(revision, {
      transact: (_tx, _command, { log }) => log('command'),
      onTick: (_tx, _now, { log }) => log('tick'),
    });
    order.tick(1_000, 'p0', 'p1', 'p2');
    order.submit(0);
    expect(member.of('log').flatMap(({ lines }) => lines)).toEqual(['tick', 'command']);
  });
});

test.each([
  [1, { from: 'p0', index: expect.any(Number) }],
  [2, undefined],
  [3, { from: 'p0', index: expect.any(Number) }],
])('in revision %i, rules that store and return the rest of their context get %o', (revision, expected) => {
  const { order, member } = start(revision, {
    transact(tx, _command, { id: _, ...author }) {
      tx.put(['note'], { author });
      return author;
    },
  });
  expect([order.submit(0).result, member.entries[0]?.[1].author]).toEqual([expected, expected]);
});

test.each([2, 3])('in revision %i, a copy of the context can log', (revision) => {
  const { order } = start(revision, { transact: (_tx, _command, context) => ({ ...context }).log('copy') });
  expect(order.submit(0).accepted).toBe(true);
});

test.each([
  [1, 'number'],
  [2, 'object'],
  [3, 'number'],
])(
  'in revision %i, the third parameter of `onTick` with a default of 100 is of type %s',
  (revision, type) => {
    const onTick = (tx, _now, limit = 100) => tx.put(['type'], typeof limit);
    const { order, member } = start(revision, { transact() {}, onTick });
    order.tick(1_000, 'p0', 'p1', 'p2');
    expect(member.entries).toEqual([[['type'], type]]);
  },
);

test('a plain object gets these arguments', () => {
  const apply = (...args) => args.map(shapeOf).join(' ');
  const { order } = alone({ initial: (...args) => ({ [args.length]: 0 }), apply });
  expect(order.submit({ a: 1 }).result).toBe('{0} {a} {from index}');
});
