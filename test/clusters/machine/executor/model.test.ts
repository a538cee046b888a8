import fc from 'fast-check';
import { expect, test } from 'vitest';
import { alone, ID, Member, Order } from '../../../kit/executor.ts';
import { FULL_SIZE, runs } from '../../../kit/runs.ts';

const key = fc.array(fc.integer({ min: 0, max: 2 }), { maxLength: 3 });
const operation = fc.oneof(
  fc.record({ put: key, value: fc.nat(99) }),
  fc.record({ delete: key }),
  fc.record({ fill: key }),
  fc.record({ clear: key }),
  fc.record({ get: key }),
  fc.record({
    range: fc.record(
      { prefix: key, after: key, before: key, reverse: fc.boolean(), limit: fc.nat(5) },
      { requiredKeys: [] },
    ),
  }),
);

function perform(tx, { operations, fails }) {
  const seen = operations.map((one) => {
    if (one.put) tx.put(one.put, one.value);
    if (one.delete) tx.delete(one.delete);
    if (one.fill) for (let i = 0; i < 10; i += 1) tx.put([...one.fill, i], i);
    if (one.clear) for (const { key } of tx.range({ prefix: one.clear })) tx.delete(key);
    return (one.get ? tx.get(one.get) : one.range && tx.range(one.range)) ?? null;
  });
  if (fails) throw new Error('fails');
  return seen;
}

/** Keys of single digits sort as the texts of their digits do. */
function modelOf(map: Map<string, number>) {
  return {
    get: (key) => map.get(key.join('')),
    put: (key, value) => map.set(key.join(''), value),
    delete: (key) => map.delete(key.join('')),
    range: ({ prefix = [], after, before, reverse, limit }) =>
      [...map.keys()]
        .sort((a, b) => (a < b ? -1 : 1) * (reverse ? -1 : 1))
        .filter((text) => before === undefined || text < before.join(''))
        .filter((text) => text.startsWith(prefix.join('')) && (after === undefined || text > after.join('')))
        .slice(0, limit)
        .map((text) => ({ key: [...text].map(Number), value: map.get(text) })),
  };
}

test('transactions equal a sorted map, however commits, saves and restarts fall, and so do all roots', async () => {
  const step = fc.record({
    operations: fc.array(operation, { maxLength: 6 }),
    fails: fc.nat(4).map((n) => n === 0),
    hasKey: fc.boolean(),
    next: fc.constantFrom('', '', '', 'commit', 'save', 'restart'),
  });
  let seals = 0;
  const property = fc.asyncProperty(fc.array(step, { minLength: 10, maxLength: 40 }), async (steps) => {
    const rules = { transact: perform };
    const [member, lagging] = [0, 1].map(() => new Member(rules, { sealWork: 12_000 }));
    const order = new Order(member, lagging);
    let model = new Map();
    for (const [i, { operations, fails, hasKey, next }] of steps.entries()) {
      const outcome = order.submit({ operations, fails }, hasKey ? `k${i}` : undefined);
      const after = new Map(model);
      const result = perform(modelOf(after), { operations });
      expect(outcome).toMatchObject(fails ? { accepted: false } : { result });
      if (!fails) model = after;
      if (next !== '') await member[next](rules);
    }
    seals += member.of('seal').length;
    const [log, other] = await order.seal();
    expect(other).toEqual(log);
  });
  await fc.assert(property, { numRuns: runs(500) });
  if (FULL_SIZE) expect(seals).toBeGreaterThan(500);
});

test.each([false, true])(
  'a queue does not pass its deleted keys at each read, with reverse: %s',
  async (reverse) => {
    const rules = {
      initial(tx) {
        for (let i = 0; i < 1_000; i += 1) tx.put(['queue', i], i);
      },
      transact(tx, again) {
        if (again) tx.put(['queue', again], again);
        const [{ key, value }] = tx.range({ prefix: ['queue'], reverse, limit: 1 });
        tx.delete(key);
        return value;
      },
    };
    const filled = new Member(rules);
    await filled.save();
    let read = 0;
    const range = (asked) => filled.store.range(asked).filter(() => ++read);
    const { order } = alone(rules, { store: { get: (key) => filled.store.get(key), range } });
    for (let i = 0; i < 1_000; i += 1) expect(order.submit(0).result).toBe(reverse ? 999 - i : i);
    expect(read).toBeLessThan(5_000);
    expect(order.submit(500).result).toBe(500);
  },
);

test('no damage to a message throws, or gives more leaves than it has room for', () => {
  const { order } = alone({ versions: { 1: { transact() {}, onTick() {} }, 2: { transact() {} } } });
  const { machine } = order;
  const list = [1, { a: [2] }].map((command) => machine.prepare(command, 'key'));
  const originals = [
    machine.pack(list, ID, 1_000).payload,
    machine.askMessage(),
    machine.tickMessage(5),
    machine.syncMessage(ID),
    machine.readyMessage(order.epoch),
  ];
  const damage = fc.tuple(
    fc.constantFrom(...originals),
    fc.nat(120),
    fc.nat(3),
    fc.uint8Array({ maxLength: 4 }),
  );
  const property = fc.property(damage, ([original, at, removed, added]) => {
    const payload = Buffer.concat([original.subarray(0, at), added, original.subarray(at + removed)]);
    const kinds = order.send('p3', payload).map(({ kind }) => kind);
    expect(kinds.filter((kind) => kind === 'leaf').length).toBeLessThanOrEqual(payload.length / 32);
    expect(kinds).not.toContain('seal');
  });
  fc.assert(property, { numRuns: runs(10_000) });
});
