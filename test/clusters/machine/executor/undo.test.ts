import { expect, test } from 'vitest';
import { Prng } from '../../../../src/base/prng.ts';
import { writeExact } from '../../../../src/clusters/machine/executor/json/exact-rows.ts';
import { readText } from '../../../../src/clusters/machine/executor/json/flat-json.ts';
import { epochOf, Member, Order, thrownBy } from '../../../kit/executor.ts';
import { runs } from '../../../kit/runs.ts';

function orderOf(rules: object, orderVersion = 8, count = 2) {
  const order = new Order(...Array.from({ length: count }, () => new Member(rules)));
  order.epoch = { ...epochOf(4), orderVersion };
  return order;
}

async function expectEqualLogs(order: Order) {
  const [log, ...others] = await order.seal();
  for (const other of others) expect(other).toEqual(log);
}

const BANK = {
  initial: () => ({ anna: { balance: 100 }, ben: { balance: 0 } }),
  apply(accounts, { from, to, amount }) {
    accounts[from].balance -= amount;
    accounts[to].balance += amount;
  },
};

test('a command that throws changes nothing, and earlier ones stay', () => {
  const order = orderOf(BANK);
  const { state } = order.machine;
  order.submit({ from: 'anna', to: 'ben', amount: 10 });
  expect(order.submit({ from: 'anna', to: 'bne', amount: 30 })).toMatchObject({ accepted: false });
  order.submit({ from: 'anna', to: 'ben', amount: 1 });
  expect(order.machine.state).toBe(state);
  expect([state, order.members[0].warnings]).toEqual([{ anna: { balance: 89 }, ben: { balance: 11 } }, []]);
  expect(order.members[0].of('leaf')).toHaveLength(3);
});

test.each([
  ['an object', () => ({ a: 1 }), (state) => Object.assign(state, { b: 2 })],
  ['a list', () => [1, 2], (state) => state.push(3)],
  ['a list', () => [1, 2], (state) => state.reverse()],
])('%s that a program holds is restored in place', (_, initial, change) => {
  const order = orderOf({
    initial,
    apply(state) {
      change(state);
      throw new Error('no');
    },
  });
  const { state } = order.machine;
  order.submit(null);
  expect([order.machine.state === state, state]).toEqual([true, initial()]);
});

const NAMES = {
  initial: () => new Set(),
  apply(names, name) {
    if (names instanceof Map) names.set(name, 1);
    else names.add(name);
    if (name === 'nobody') throw new Error('no');
  },
};

test.each([
  ['map', () => new Map()],
  ['set', () => new Set()],
])('a %s that a program holds follows the state through seals and throws', async (_, initial) => {
  const order = orderOf({ ...NAMES, initial }, 9);
  const held = order.machine.lendState();
  order.submit('ben');
  await order.seal();
  order.submit('nobody');
  order.submit('anna');
  expect([[...held.keys()], order.members[0].warnings.join()]).toEqual([
    ['ben', 'anna'],
    expect.not.stringContaining('outdated'),
  ]);
});

test.each([
  ['without', {}],
  ['with', { save: (names) => [...names], load: (names) => new Set(names) }],
])('a constant that `initial` returns is left alone, %s `load`', async (_, more) => {
  const none = new Set();
  const order = orderOf({ ...NAMES, initial: () => none, ...more }, 9);
  order.machine.lendState();
  order.submit('ben');
  await expectEqualLogs(order);
  expect([none.size, Object.getPrototypeOf(none) === Set.prototype]).toEqual([0, true]);
});

class Counter {
  #count: number;
  constructor(count: number) {
    this.#count = count;
  }
  add(more: number): number {
    this.#count += more;
    return this.#count;
  }
}

test.each([
  ['a field', (count) => ({ counter: new Counter(count) }), (state) => state.counter],
  ['a method', (count) => new Counter(count), (state) => state],
])('a program is warned once it reads %s of a state that `load` has replaced', async (_, load, counterOf) => {
  const apply = (state, more) => counterOf(state).add(more);
  const order = orderOf({ initial: () => load(0), apply, save: (state) => apply(state, 0), load }, 9);
  order.submit(1);
  const held = order.machine.lendState();
  await order.seal();
  order.submit(1);
  expect([apply(order.machine.lendState(), 0), order.members[0].warnings]).toEqual([2, []]);
  expect(apply(held, 0)).toBe(1);
  expect(order.members[0].warnings).toEqual([expect.stringContaining('an outdated `state`')]);
  await expectEqualLogs(order);
});

test('under version 7 of the order it keeps its changes, as in earlier releases', () => {
  const order = orderOf(BANK, 7);
  order.submit({ from: 'anna', to: 'bne', amount: 30 });
  expect(order.machine.state.anna.balance).toBe(70);
});

/** Each command changes the object in a way that JSON loses, or returns what shows such a loss. */
const ODD = {
  initial: () => ({ a: { n: 0 }, list: [], byName: Object.create(null) }),
  apply(state, { does, throws }) {
    const acts = {
      share: () => Object.assign(state, { b: state.a, map: new Map([[state.a, new Date(5)]]) }),
      renew: () => Object.assign(state, { a: { n: state.a.n } }),
      count: () => Reflect.set(state.a, 'n', state.a.n + 1),
      freeze: () => Object.freeze(state.a),
      blank: () => Object.assign(state, { blank: undefined, zero: -0 }),
      hole: () => Object.assign(state.list, { [state.list.length + 1]: 1 }),
    };
    acts[does]();
    if (throws) throw new Error('no');
    const { a, b, map, list, byName, zero } = state;
    const keys = [state, list].map((one) => Object.keys(one).join());
    return [a.n, b?.n, a === b, map?.has(a), keys, 'toString' in byName, Object.is(zero, -0)].join();
  },
};
const ACTS = ['share', 'renew', 'count', 'count', 'freeze', 'blank', 'hole'];

test.each([8, 9])(
  'neither throws nor restarts change what the accepted commands do (%i)',
  async (version) => {
    for (let seed = 1; seed <= Math.max(10, runs(300)); seed += 1) {
      const prng = new Prng(seed);
      const order = orderOf(ODD, version);
      const model = ODD.initial();
      for (let step = 0; step < 40; step += 1) {
        const command = { does: prng.pick(ACTS), throws: prng.chance(1, 4) };
        const { result } = order.submit(command);
        if (!command.throws) expect(result, `seed ${seed}, step ${step}`).toBe(ODD.apply(model, command));
        if (prng.chance(1, 5)) await order.members[0].restart(ODD);
        if (prng.chance(1, 10)) await order.seal();
      }
      await expectEqualLogs(order);
    }
  },
);

test('members that differ by a restart before the vote are equal after it', async () => {
  const order = orderOf(ODD, 7);
  order.submit({ does: 'freeze' });
  order.submit({ does: 'blank' }, undefined, 'p1');
  await order.members[0].restart(ODD);
  order.epoch = { ...epochOf(4, 1, 2), orderVersion: 8 };
  order.submit({ does: 'count' });
  await expectEqualLogs(order);
});

const total = {
  get(this: { items: number[] }) {
    return this.items.length;
  },
};

test.each([true, false])('an initial state with a getter is refused, enumerable: %s', (enumerable) => {
  const cart = () => Object.defineProperty({ items: [] }, 'total', { ...total, enumerable });
  const rules = { initial: () => ({ cart: cart() }), apply: (state) => state.cart.total };
  expect(thrownBy(() => orderOf(rules))).toMatchObject({
    code: 'ERR_USAGE',
    message: expect.stringContaining('state.cart has a getter or setter "total"'),
  });
});

test('a getter that a command has made is never saved as its value, and works after a throw', async () => {
  const rules = {
    initial: () => ({ items: [] }),
    apply(state, command) {
      if (command === 'open')
        Object.defineProperty(state, 'total', { ...total, enumerable: true, configurable: true });
      else if (command === 'close') delete state.total;
      else state.items.push(1);
      if (command === 'throw') throw new Error('no');
      return state.total;
    },
  };
  const order = orderOf(rules);
  for (const command of ['open', 'add']) order.submit(command);
  expect(order.machine.save().batch).toBeUndefined();
  await order.seal();
  order.submit('throw');
  expect(order.submit('add').result).toBe(2);
  order.submit('close');
  await expectEqualLogs(order);
  expect(order.machine.unsavable).toBeUndefined();
});

test('`load` may restore a getter', async () => {
  const load = ({ items }) => Object.defineProperty({ items }, 'total', { ...total, enumerable: true });
  const order = orderOf({
    initial: () => load({ items: [] }),
    load,
    apply: (state) => state.items.push(1) && state.total,
  });
  order.submit(null);
  await order.members[0].save();
  expect([order.submit(null).result, order.machine.unsavable]).toEqual([2, undefined]);
});

test('a setter from before the vote is gone after it, also at members that have not restarted', async () => {
  const rules = {
    initial: () => ({ items: [] }),
    apply(state, opens) {
      if (opens)
        Object.defineProperty(state, 'total', { ...total, set() {}, enumerable: true, configurable: true });
      return state.items.push(1) && state.total;
    },
  };
  const order = orderOf(rules, 7);
  order.submit(true);
  await order.members[0].restart(rules);
  order.epoch = { ...epochOf(4, 1, 2), orderVersion: 8 };
  order.submit(false);
  await expectEqualLogs(order);
});

test('the exact text keeps values as they are', () => {
  const shared = { n: 1n };
  const value = [
    new Map([[shared, new Set([shared, Number.NaN])]]),
    new Date(5),
    JSON.parse('{"__proto__":1}'),
  ];
  const [map, ...rest] = readText(writeExact(value));
  const [[key, set]] = map;
  expect([[map, ...rest], set.has(key)]).toStrictEqual([value, true]);
  expect(writeExact([shared, shared, -0])).toBe(
    '^[["Array",0,true,[1]],["Array",0,true,[2],[2],["Number","-0"]],["Object",0,true,"n",["BigInt","1"]]]',
  );
});

test('cheap throws against a large object pause their sender until it has paid for them', async () => {
  const rules = {
    initial: () => ({ text: 'x'.repeat(1_000_000), count: 0 }),
    apply(state, throws) {
      state.count += 1;
      if (throws) throw new Error('no');
      return state.count;
    },
  };
  const order = orderOf(rules);
  for (let at = 0; at < 100; at += 1) order.submit(true);
  const [member] = order.members;
  expect([member.of('leaf').length, member.of('put-off').length]).toEqual([9, 91]);
  order.submit(false, undefined, 'p1');
  order.send('p0', order.machine.resumeMessage(1 << 20));
  expect(order.submit(false).result).toBe(2);
  await expectEqualLogs(order);
});

test('throws do not apply the same commands again and again', () => {
  let calls = 0;
  const rules = {
    initial: () => ({ count: 0 }),
    apply(state, throws) {
      calls += 1;
      if (throws) throw new Error('no');
      state.count += 1;
    },
  };
  const order = orderOf(rules, 8, 1);
  for (let at = 0; at < 1_000; at += 1) order.submit(at % 10 === 9);
  expect([order.machine.state.count, calls]).toEqual([900, 1_900]);
});

test('a throw is undone while the object cannot be saved, and with `save` and `load`', async () => {
  class Counter {
    count = 0;
    add() {
      this.count += 1;
    }
  }
  const rules = {
    initial: () => new Counter(),
    save: (counter) => ({ ...counter }),
    load: (saved) => Object.assign(new Counter(), saved),
    apply(counter, command) {
      counter.add();
      if (command === 'spoil') counter.call = () => 1;
      if (command === 'throw') throw new Error('no');
    },
  };
  const order = orderOf(rules);
  for (const command of ['add', 'throw', 'spoil']) order.submit(command);
  await order.seal();
  for (const command of ['throw', 'add', 'throw']) order.submit(command);
  expect(order.machine.unsavable).toBeDefined();
  expect(order.machine.state).toBeInstanceOf(Counter);
  expect(order.machine.state.count).toBe(3);
});

test('rules that throw where they have succeeded stop the machine', () => {
  let calls = 0;
  const order = orderOf(
    {
      initial: () => ({}),
      apply() {
        if (++calls > 1) throw new Error('no more');
      },
    },
    8,
    1,
  );
  order.submit(null);
  expect(thrownBy(() => order.submit(null))).toMatchObject({
    code: 'ERR_USAGE',
    message: expect.stringContaining('cannot undo a command'),
  });
});

class Account {
  balance = 0;
}
const ACCOUNTS = {
  initial: () => ({}),
  apply(accounts, amount) {
    if (!(amount > 0)) throw new Error('that is no amount');
    if (!(accounts.anna instanceof Account)) accounts.anna = new Account();
    accounts.anna.balance += amount;
    return accounts.anna.balance;
  },
};
const loadAccounts = ({ anna }) => (anna ? { anna: Object.assign(new Account(), anna) } : {});

test.each([
  ['no `load`', {}, 'state.anna is an instance of Account'],
  ['a `load` that forgets it', { load: (saved) => saved }, 'loaded as another state'],
  ['a `save` that drops it', { save: () => ({}), load: loadAccounts }, 'loaded as another state'],
  ['a `load` that restores it', { load: loadAccounts }, undefined],
])('under version 9 a throw loses no instance of a class, with %s', async (_, more, complaint) => {
  const order = orderOf({ ...ACCOUNTS, ...more }, 9);
  for (const amount of [100, 10]) order.submit(amount);
  await order.seal();
  for (const amount of [-5, -5]) order.submit(amount);
  expect(order.submit(1).result).toBe(111);
  expect(order.machine.unsavable?.message).toEqual(complaint && expect.stringContaining(complaint));
});

class Purse {
  #coins = 0;
  add(amount) {
    this.#coins += amount;
    return this.#coins;
  }
  toJSON() {
    return this.#coins;
  }
}
function purseOf(coins) {
  const purse = new Purse();
  purse.add(coins);
  return purse;
}

test.each([
  ['`toJSON`', {}],
  ['`save`', { save: ({ purse }) => ({ purse: purse.add(0) }) }],
  [
    '`save`, from a closure',
    {
      initial: () => ({ purse: { add: Purse.prototype.add.bind(new Purse()) } }),
      save: ({ purse }) => ({ purse: purse.add(0) }),
      load: () => ({ purse: { add: Purse.prototype.add.bind(new Purse()) } }),
    },
  ],
])('under version 9 a throw loses nothing private that `load` forgets, and %s shows', async (_, more) => {
  const apply = ({ purse }, amount) => {
    if (!(amount > 0)) throw new Error('that is no amount');
    return purse.add(amount);
  };
  const empty = () => ({ purse: new Purse() });
  const forgetful = { initial: empty, apply, load: empty, ...more };
  const careful = { ...forgetful, initial: empty, load: ({ purse }) => ({ purse: purseOf(purse) }) };
  for (const rules of [forgetful, careful]) {
    const order = orderOf(rules, 9);
    order.submit(100);
    await order.seal();
    order.submit(-5);
    expect(order.submit(1).result).toBe(101);
    expect(order.machine.unsavable === undefined).toBe(rules === careful);
  }
});

test('under version 8 it is lost, as stored orders have it', async () => {
  const order = orderOf(ACCOUNTS);
  order.submit(100);
  await order.seal();
  order.submit(-5);
  expect(order.submit(1).result).toBe(1);
});

test.each([
  ['hidden', () => Object.defineProperty({}, 'n', { value: 1, writable: true, configurable: true })],
  ['read-only', () => Object.defineProperty({}, 'n', { value: 1, enumerable: true, configurable: true })],
  ['named by a symbol', () => ({ [Symbol.for('n')]: 1 })],
  ['of a list', () => Object.assign([1], { n: 1 })],
  ['of a Map', () => Object.assign(new Map(), { n: 1 })],
])('under version 9 a state is not saved without a property that is %s', (_, make) => {
  const order = orderOf(
    { initial: () => ({}), apply: (state) => void Object.assign(state, { odd: make() }) },
    9,
  );
  order.submit(null);
  expect(order.machine.save().batch).toBeUndefined();
  expect(order.machine.unsavable.message).toContain('state.odd has a special property');
});

test('members that differ by a restart under version 8 are equal under version 9', async () => {
  const order = orderOf(ACCOUNTS);
  order.submit(100);
  await order.members[0].restart(ACCOUNTS);
  order.epoch = { ...epochOf(4, 1, 2), orderVersion: 9 };
  order.submit(1);
  const [restarted, other] = order.members.map(({ machine }) => machine.state);
  expect(restarted).toStrictEqual(other);
});

test('under version 9 a promise from `apply` is a failure, whose rest changes nothing either', async () => {
  let rest: Promise<void>;
  const debit = async (state) => {
    state.balance -= 30;
    await null;
    state.balance -= 1;
  };
  const apply = (state) => {
    rest = debit(state);
    return rest;
  };
  const order = orderOf({ initial: () => ({ balance: 100 }), apply }, 9, 1);
  expect(order.submit(null)).toMatchObject({ accepted: false, error: { code: 'ERR_USAGE' } });
  await rest;
  expect(order.machine.state).toEqual({ balance: 100 });
});

const reversed = (object) => Object.fromEntries(Object.entries(object).reverse());
const sorted = (object) => Object.fromEntries(Object.entries(object).sort());
const viaJson = (value) => JSON.parse(JSON.stringify(value));
const QUEUE = {
  initial: () => ({ queue: {} }),
  apply({ queue }, { name, value, throws }) {
    delete queue[name];
    queue[name] = [1, undefined, -0, { z: 1, a: 2 }][value];
    if (throws) throw new Error('no');
    return Object.entries(queue)
      .map(([key, part]) => `${key} ${1 / part} ${JSON.stringify(part)}`)
      .join();
  },
};

class Hidden {
  readonly #queue;
  constructor(queue = {}) {
    this.#queue = queue;
  }
  get queue() {
    return this.#queue;
  }
}
const HIDDEN = { initial: () => new Hidden(), load: (queue) => new Hidden(queue) };
const NOBODY = Object.freeze({});

function sortInPlace(object) {
  for (const [name, value] of Object.entries(sorted(object))) {
    delete object[name];
    object[name] = value;
  }
  return object;
}

test.each([
  ['`load` reverses the fields', { load: ({ queue }) => ({ queue: reversed(queue) }) }],
  ['`load` goes through JSON', { load: ({ queue }) => viaJson({ queue: sorted(queue) }) }],
  ['`save` sorts what is private', { ...HIDDEN, save: ({ queue }) => sorted(queue) }],
  ['`save` sorts that in place', { ...HIDDEN, save: ({ queue }) => sortInPlace(queue) }],
  ['`save` reverses what is private', { ...HIDDEN, save: ({ queue }) => reversed(queue) }],
  ['`save` leaves out what is private', { ...HIDDEN, save: () => ({}) }],
  [
    '`toJSON` of a result sorts it in place',
    {
      ...HIDDEN,
      save: ({ queue }) => queue,
      apply(state, command) {
        const text = QUEUE.apply(state, command);
        return { toJSON: () => [text, sortInPlace(state.queue)] };
      },
    },
  ],
  [
    'the rules know an object of the state',
    {
      apply(state, command) {
        const wasKnown = state.owner === NOBODY;
        state.owner = NOBODY;
        return `${QUEUE.apply(state, command)} ${wasKnown}`;
      },
    },
  ],
])('under version 9 no restart or save changes a result, also if %s', async (_, more) => {
  const rules = { ...QUEUE, ...more };
  for (let seed = 1; seed <= Math.max(3, runs(100)); seed += 1) {
    const prng = new Prng(seed);
    const order = orderOf(rules, 9);
    const [member] = order.members;
    for (let step = 0; step < 40; step += 1) {
      const throws = prng.chance(1, 4);
      order.submit({ name: prng.pick([...'abcd']), value: prng.pick([0, 1, 2, 3]), throws });
      if (prng.chance(1, 5)) await member.save();
      if (prng.chance(1, 5)) await member.restart(rules);
      if (prng.chance(1, 10)) await order.seal();
    }
    await expectEqualLogs(order);
    expect(order.machine.unsavable).toBeUndefined();
  }
});

test('under version 9 a throw does not pass the state through `save` and `load`', () => {
  const order = orderOf({ ...QUEUE, ...HIDDEN, save: ({ queue }) => sorted(queue) }, 9);
  for (const name of 'zm') order.submit({ name, value: 0 });
  order.submit({ name: 'c', value: 0, throws: true });
  expect(Object.keys(order.machine.state.queue)).toEqual(['z', 'm']);
});

test.each([
  ['count otherwise', (state) => Object.assign(state, { count: state.count + 10 }).count, 12],
  ['refuse them', (state, isNew) => (isNew ? state.count : state.no.field), 2],
])('edited rules that %s do not apply the commands of a saved state again', async (_, apply, result) => {
  const order = orderOf({ initial: () => ({ count: 0 }), apply: (state) => ++state.count }, 9, 1);
  for (const isNew of [false, false]) order.submit(isNew);
  await order.members[0].restart({ initial: () => ({}), apply });
  expect(order.submit(true).result).toBe(result);
});

test.each([
  ['a shared object', (state) => Object.assign(state, { b: state.a }), (state) => state.a === state.b],
  ['a frozen object', (state) => Object.freeze(state.a), (state) => Object.isFrozen(state.a)],
  [
    'a missing prototype',
    (state) => Object.setPrototypeOf(state.a, null),
    (state) => !('toString' in state.a),
  ],
  [
    'a hidden property',
    (state) => Object.defineProperty(state.a, 'n', { value: 1 }),
    (state) => state.a.n === 1,
  ],
])('under version 9 a throw does not lose %s that `load` forgets', async (_, change, isThere) => {
  const apply = (state, command) => {
    if (command === 'throw') throw new Error('no');
    if (command === 'change') change(state);
    return isThere(state);
  };
  const order = orderOf({ initial: () => ({ a: {} }), load: viaJson, apply }, 9);
  order.submit('change');
  await order.seal();
  order.submit('throw');
  expect(order.submit('look').result).toBe(true);
  expect(order.machine.unsavable.message).toContain('loaded as another state');
});

test.each([
  ['sorts a list', (state) => ({ ...state, list: state.list.sort() })],
  ['counts its calls', (state) => Object.assign(state, { calls: state.list.length && state.calls + 1 })],
  ['sets a date', (state) => ({ ...state, at: new Date(state.at.setTime(state.list.length)) })],
  ['empties a list and throws', (state) => (state.list.splice(0).length > 0 ? state.no.field : state)],
])('under version 9 a `save` that %s in the state does so at all members or none', async (_, save) => {
  const rules = {
    initial: () => ({ list: [], calls: 0, at: new Date(0) }),
    save,
    apply: ({ list, calls, at }, letter) => `${list.push(letter)} ${list.join('')} ${calls} ${at.getTime()}`,
  };
  const order = orderOf(rules, 9);
  for (const letter of 'zm') order.submit(letter);
  await order.members[0].save();
  expect(order.submit('c').result).toBe('3 zmc 0 0');
  await order.members[0].save();
  await order.seal();
  expect(order.machine.state).toEqual(order.members[1].machine.state);
  expect(order.machine.state.list).toHaveLength(3);
});
