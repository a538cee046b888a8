import { expect, test } from 'vitest';
import { alone, ID, Member, Order, thrownBy } from '../../../kit/executor.ts';

const MIB = 1_048_576;
const nested = (levels: number) => JSON.parse(`${'{"a":'.repeat(levels)}0${'}'.repeat(levels)}`);
const holding = (make, more = {}) => ({
  initial: () => ({}),
  apply(state, command) {
    if (command === 'set') state.x = make();
    else delete state.x;
  },
  ...more,
});
const COUNTER = { initial: () => ({ n: 0 }), apply: (state) => ({ z: ++state.n, a: 'é' }) };

class Account {
  cents = 5;
  add(cents: number) {
    this.cents += cents;
  }
}

class Point {
  x = 1;
}

test('commands and `sync` are written as released versions write them, whose other messages are ignored', () => {
  const { order } = alone(COUNTER);
  expect([order.packed({ b: 1, a: 2 }, 'k'), order.machine.syncMessage(ID)].map(String)).toEqual([
    `{"command":{"b":1,"a":2},"machine":"state","id":"${ID}","key":"k"}`,
    `{"machine":"state","sync":"${ID}"}`,
  ]);
  expect(JSON.parse(String(order.machine.askMessage()))).toMatchObject({ machine: 'state' });
  const ignored = [
    '"at":4096,"digest":"00","trace":""',
    '"wants":"x","attempt":0',
    '"of":1,"piece":0,"pieces":1,"text":{"toString":0}',
    '"command":[1e999]',
    '"command":1,"key":5',
    `"command":${JSON.stringify(nested(1_001))}`,
  ];
  for (const fields of ignored) expect(order.send('p0', `{"machine":"state",${fields}}`)).toEqual([]);
  order.send('p1', '{"machine":"state","command":null}');
  expect([order.submit(nested(1_000), 'k').result.z, order.submit(nested(1_000), 'k').result.z]).toEqual([
    2, 2,
  ]);
});

test('a restart keeps the order of keys, an own `__proto__`, and text that is cut between two pieces', async () => {
  const text = `{"b":"${'😀'.repeat(20_000)}x${'😀'.repeat(20_000)}\\ud800","a":1,"__proto__":{"x":1}}`;
  const rules = holding(() => JSON.parse(text));
  const { order, member } = alone(rules);
  order.submit('set');
  await member.restart(rules);
  expect([JSON.stringify(order.machine.state.x) === text, member.warnings]).toEqual([true, []]);
  order.submit('unset');
  await member.restart(rules);
  expect([order.machine.state, member.store.size]).toEqual([{}, 3]);
});

test.each([
  [() => new Map([[{ a: 1 }, new Set([1n, -2n])]]), 'state.x is a Map'],
  [() => ({ 'due at': new Date(5) }), 'state.x["due at"] is a Date'],
  [() => [0, Number.NaN, -1 / 0], 'state.x[1] is NaN'],
  [() => [undefined], 'state.x[0] is undefined'],
  [() => 5n, 'state.x is a BigInt'],
])('what JSON would destroy is named, and survives a restart: %#', async (make, named) => {
  const order = new Order(new Member(holding(make)), new Member(holding(make)));
  order.submit('set');
  await order.members[0].restart(holding(make));
  expect(order.members[0].warnings[0]).toContain(named);
  expect(order.machine.state).toStrictEqual({ x: make() });
  const [log, other] = await order.seal();
  expect(other).toEqual(log);
});

test('a state of any depth is named, and survives a restart', async () => {
  const rules = holding(() => nested(20_000));
  const { order, member } = alone(rules);
  order.submit('set');
  await member.restart(rules);
  expect(member.warnings[0]).toMatch(/state\.x\.a\.a.*… is nested more than/);
  let levels = 0;
  for (let part = order.machine.state.x; part !== 0; part = part.a) levels += 1;
  expect(levels).toBe(20_000);
});

const SHARED = [1];
test.each([
  [() => ({ a: undefined }), 'state.x.a is undefined'],
  [() => new Point(), 'state.x is an instance of Point'],
  [() => -0, 'state.x is -0'],
  [() => Object.create(null), 'state.x is an object without a prototype'],
  [() => [SHARED, SHARED], 'state.x[1] is an object that is also held in another place'],
])('what JSON merely changes is named, and makes no restarted member differ: %#', async (make, named) => {
  const order = new Order(new Member(holding(make)), new Member(holding(make)));
  order.submit('set');
  await order.members[0].restart(holding(make));
  expect(order.members[0].warnings).toEqual([expect.stringContaining(named)]);
  const [log, other] = await order.seal();
  expect(other).toEqual(log);
});

function looped() {
  const list = [];
  list.push(list);
  return list;
}

test.each([
  [() => new Account(), 'state.x is an instance of Account'],
  [() => Buffer.from('ab'), 'state.x is an instance of Buffer'],
  [() => ({ run() {} }), 'state.x.run is a function'],
  [looped, 'state.x[0] contains itself'],
  [() => new Array(300).fill('x'.repeat(MIB)), 'limit of 256 MiB'],
  [() => new Array(60).fill(0).reduce((half) => [half, half], []), 'limit of 256 MiB'],
])(
  'what cannot be saved is refused at the start; later it is named, and ends nobody: %#',
  async (make, named) => {
    expect(thrownBy(() => new Member({ ...COUNTER, initial: () => ({ x: make() }) })).message).toContain(
      named,
    );
    const { order, member } = alone(holding(make));
    order.submit('set');
    await order.seal();
    expect([await member.save(), member.of('seal')]).toEqual([false, []]);
    expect([order.machine.unsavable.message, ...member.warnings]).toEqual(
      new Array(2).fill(expect.stringContaining(named)),
    );
    order.submit('unset');
    await order.seal();
    expect([member.of('seal').length, order.machine.unsavable]).toEqual([1, undefined]);
  },
);

test('what `load` makes whole again is no loss, and what it does not is one', async () => {
  const make = () => [new Date(5), new Account()];
  const load = ({ x }) => (x ? { x: [new Date(x[0]), Object.assign(new Account(), x[1])] } : {});
  const { order, member } = alone(holding(make, { load }));
  order.submit('set');
  await member.restart(holding(make, { load: (saved) => saved }));
  expect([order.machine.state.x[0], member.warnings]).toEqual(['1970-01-01T00:00:00.005Z', []]);
  order.submit('set');
  expect(await member.save()).toBe(false);
});

test('a command is refused if data would vanish, and works as before if every member gets the same', () => {
  const { order, member } = alone({ initial: () => 0, apply: (_, command) => command });
  for (const x of [new Map(), new Set(), Number.NaN, 1n, /a/, looped(), nested(1_000)])
    expect(thrownBy(() => order.packed({ x }))).toMatchObject({
      code: 'ERR_USAGE',
      message: expect.stringContaining('command.x'),
    });
  const { result } = order.submit({ when: new Date(0), note: undefined, account: new Account() });
  expect(result).toStrictEqual({ when: '1970-01-01T00:00:00.000Z', account: { cents: 5 } });
  expect(member.warnings).toEqual([expect.stringContaining('command.when is a Date')]);
});

test.each([() => 5n, () => [new Map([[1, 2]])], looped, () => nested(20_000)])(
  'a result that is no JSON is named, reaches its caller, and ends nobody: %#',
  async (apply) => {
    const rules = { initial: () => 0, apply };
    const { order, member } = alone(rules);
    expect(typeof order.submit(0, 'k').result).toBe(typeof apply());
    await member.restart(rules);
    expect(order.submit(0, 'k').accepted).toBe(true);
    expect(member.warnings).toEqual([expect.stringMatching(/", result/)]);
  },
);

test('an accident in `apply` is told, since its changes stay', () => {
  const { order, member } = alone({ initial: () => ({ n: 1 }), apply: (state) => state[--state.n].cents });
  expect(order.submit(0, 'k').error).toBeInstanceOf(TypeError);
  expect(order.submit(0, 'k').error.code).toBe('ERR_REFUSED');
  expect(member.warnings).toEqual([expect.stringContaining('stays changed')]);
});

test.each([{ a: 1 }, [1], { constructor: 1 }, { toJSON: 1 }])(
  'a command that assigns %j to `__proto__` ends no saving, and makes no restarted member differ',
  async (value) => {
    const rules = {
      initial: () => ({ byName: { own: 1 }, byNumber: [1] }),
      apply(state, [part, name, assigned]) {
        if (assigned !== undefined) state[part][name] = assigned;
        return state[part][name];
      },
    };
    const order = new Order(new Member(rules), new Member(rules));
    const parts = ['byName', 'byNumber'];
    for (const part of parts) order.submit([part, '__proto__', value], undefined, 'p3');
    await order.members[0].restart(rules);
    expect(order.members[0].warnings).toEqual([expect.stringContaining('state.byName has data as its')]);
    const [name] = Object.keys(value);
    expect(parts.map((part) => order.submit([part, name]).result)).toEqual([1, 1]);
    const [log, other] = await order.seal();
    expect([other, order.members[0].of('seal').length]).toEqual([log, 1]);
  },
);
