import { describe, expect, test } from 'vitest';
import { fromHex } from '../../../../src/base/bytes.ts';
import { KEYS_MAX } from '../../../../src/clusters/machine/executor/state/key-memory.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { decodeOutcomeEntry, entrySays } from '../../../../src/proof/outcome.ts';
import { epochOf, Member, Order } from '../../../kit/executor.ts';

const BANK = {
  transact(tx, { pay, emit, refuse, length }) {
    if (pay) tx.put(['paid'], (tx.get(['paid']) ?? 0) + pay);
    if (emit) tx.emit('news', emit);
    if (refuse) throw new Error('no');
    return length === undefined ? (tx.get(['paid']) ?? 0) : 'x'.repeat(length);
  },
};

function bankIn(orderVersion: number, rules: object = BANK) {
  const order = new Order(new Member(rules), new Member(rules));
  order.epoch = { ...epochOf(4), orderVersion };
  return order;
}

const vote = (order: Order) => Object.assign(order, { epoch: { ...epochOf(4, 1, 2), orderVersion: 8 } });
const paid = (order: Order) => order.machine.read((view) => view.get(['paid']));

/** Pushes all of p0's keys out of its window, by commands without an effect. */
function flush(order: Order) {
  const label = order.messages.length;
  for (let at = 0; at < 71; at += 1) order.submit({ length: 60_000 }, `filler ${label} ${at}`);
}

async function keptKeys(order: Order) {
  const [log, other] = await order.seal();
  expect(other).toEqual(log);
  return order.members[0].store.range({ prefix: '\x00\x30kept-keys\x00', limit: 100_000 }).length;
}

describe('under version 8 of the order', () => {
  test('a payment runs once, and its late retry gets the first result', async () => {
    const order = bankIn(8);
    order.submit({ pay: 30 }, 'first');
    order.submit({ pay: 5 }, 'second');
    flush(order);
    await order.members[0].restart(BANK);
    expect(order.submit({ pay: 30 }, 'first')).toEqual({ accepted: true, result: 30 });
    expect(order.submit({ pay: 31 }, 'first')).toMatchObject({ code: 'key-conflict' });
    expect([paid(order), await keptKeys(order)]).toEqual([35, 2]);
  });

  test('a command that only emits runs once too', () => {
    const order = bankIn(8);
    expect(order.submit({ emit: 1 }, 'k').events).toBeDefined();
    flush(order);
    expect(order.submit({ emit: 1 }, 'k')).toEqual({ accepted: true, result: 0 });
  });

  test('each member has its own keys, which a name keeps while it is no member', () => {
    const order = bankIn(8);
    order.submit({ pay: 30 }, 'k');
    order.submit({ pay: 30 }, 'k', 'p1');
    flush(order);
    const all = order.epoch;
    order.epoch = { ...all, number: 2, names: ['p1', 'p2', 'p3', 'p4'] };
    order.send('p1', order.machine.askMessage());
    order.epoch = { ...all, number: 3 };
    order.submit({ pay: 30 }, 'k');
    expect(paid(order)).toBe(60);
  });

  test('a long result is gone, and the entry of the retry says that and nothing else', async () => {
    const order = bankIn(8);
    const command = { pay: 30, length: 255 };
    order.submit({ pay: 1, length: 254 }, 'fits');
    order.submit(command, 'long');
    expect(order.submit(command, 'long').result).toHaveLength(255);
    flush(order);
    expect(order.submit({ pay: 1, length: 254 }, 'fits').result).toHaveLength(254);
    expect(order.submit(command, 'long')).toMatchObject({ accepted: true, resultGone: true });
    expect(paid(order)).toBe(31);
    const [log] = await order.seal();
    const [fits, gone] = log.slice(-3, -1).map((hex) => decodeOutcomeEntry(fromHex(hex)));
    const claims = [{ resultGone: true }, {}, { result: 'x'.repeat(255) }, { refused: '' }];
    expect(claims.map((claim) => entrySays(nativeSha256, gone, { command, ...claim }))).toEqual([
      true,
      false,
      false,
      false,
    ]);
    const kept = { command: { pay: 1, length: 254 }, result: 'x'.repeat(254) };
    expect(entrySays(nativeSha256, fits, kept)).toBe(true);
    expect(entrySays(nativeSha256, fits, { ...kept, resultGone: true })).toBe(false);
  });

  test('refusals and reads leave nothing lasting', async () => {
    const order = bankIn(8);
    order.submit({ pay: 30, refuse: true }, 'refused');
    order.submit({}, 'read');
    flush(order);
    expect([order.machine.remembered('refused'), await keptKeys(order)]).toEqual([undefined, 0]);
  });

  test('a member releases only its own key, which the window still protects', async () => {
    const order = bankIn(8);
    order.submit({ pay: 30 }, 'k');
    const release = order.machine.releaseMessage('k', order.epoch);
    order.send('p1', release);
    expect(await keptKeys(order)).toBe(1);
    order.send('p0', release);
    order.submit({ pay: 30 }, 'k');
    flush(order);
    expect([paid(order), await keptKeys(order)]).toEqual([30, 0]);
  });

  test('a plain object keeps the keys of accepted commands, beyond the number in a window', async () => {
    const rules = {
      initial: () => ({ count: 0 }),
      apply(state, refuses) {
        if (refuses) throw new Error('no');
        return ++state.count;
      },
    };
    const order = new Order(new Member(rules));
    order.epoch = { ...epochOf(4), orderVersion: 8 };
    order.submit(true, 'refused');
    for (let at = 0; at <= KEYS_MAX; at += 1) order.submit(false, `${at}`);
    expect([order.submit(false, '0').result, order.submit(false, 'refused').result]).toEqual([
      1,
      KEYS_MAX + 2,
    ]);
  });
});

test('under version 7 a late retry runs again, and a release changes nothing, as in earlier releases', async () => {
  const [order, without] = [bankIn(7), bankIn(7)];
  expect(order.machine.releaseMessage('k', order.epoch)).toBeUndefined();
  order.send('p0', order.machine.releaseMessage('k', { orderVersion: 8 }));
  without.send('p0', 'a message for nobody');
  for (const one of [order, without]) await one.members[0].save();
  expect(order.members[0].store.root).toEqual(without.members[0].store.root);
  order.submit({ pay: 30 }, 'k');
  flush(order);
  order.submit({ pay: 30 }, 'k');
  expect([paid(order), await keptKeys(order)]).toEqual([60, 0]);
});

test('the keys that are remembered at the vote are kept, also if only one member restarts', async () => {
  const order = bankIn(7);
  order.submit({ pay: 30 }, 'paid');
  order.submit({ refuse: true }, 'refused');
  vote(order).submit({}, 'later');
  await order.members[0].restart(BANK);
  flush(order);
  expect(order.submit({ pay: 30 }, 'paid')).toEqual({ accepted: true, result: 30 });
  expect(order.machine.remembered('refused')).toMatchObject({ accepted: false, output: 'exception' });
  expect([paid(order), await keptKeys(order)]).toEqual([30, 2]);
});
