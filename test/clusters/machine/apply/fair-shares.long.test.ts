import { expect, test } from 'vitest';
import { FairShares } from '../../../../src/clusters/machine/apply/fair-shares.ts';
import { Scene } from '../../../kit/scene.ts';
import { newClient } from '../../../kit/signing.ts';

const EXPENSIVE = 3_000_000;
const callOf = (key, address = key, onContendedWork = undefined) => ({
  caller: { key, address, onContendedWork },
});

test('cheap calls pass unchanged, and so do those of a caller whose expensive command is long past', () => {
  let nowMs = 0;
  const shares = new FairShares(() => nowMs);
  const calls = [callOf('a'), callOf('a'), {}, callOf('b')];
  for (const call of calls) shares.charge(call, 1_000);
  expect(shares.select(calls, 3)).toEqual(calls.slice(0, 3));
  shares.charge(calls[0], EXPENSIVE);
  nowMs += 100_000;
  expect(shares.select(calls, 9)).toEqual(calls);
});

test('the many keys of one address share one turn', () => {
  const shares = new FairShares(() => 0);
  let held = [...Array.from({ length: 20 }, (_, i) => callOf(`key${i}`, 'many')), callOf('b'), callOf('b')];
  for (const call of [callOf('first', 'many'), callOf('b')]) shares.charge(call, EXPENSIVE);
  const served = [];
  while (served.length < 5) {
    const [call, ...more] = shares.select(held, 256);
    held = held.filter((other) => other !== call);
    expect([more, shares.select(held, 256)]).toEqual([[], []]);
    shares.charge(call, EXPENSIVE);
    shares.returned(call);
    served.push(call.caller.key);
  }
  expect(served).toEqual(['key0', 'b', 'key1', 'b', 'key2']);
});

test('work is reported only while expensive commands wait', () => {
  const shares = new FairShares(() => 0);
  const reported = [];
  const [first, second, third] = [1, 2, 3].map(() => callOf('a', 'a', (work) => reported.push(work)));
  shares.charge(first, EXPENSIVE);
  expect(reported).toEqual([]);
  expect(shares.select([second, third], 256)).toHaveLength(1);
  shares.charge(second, EXPENSIVE);
  expect(reported).toEqual([EXPENSIVE]);
});

test.each([
  ['one key at the same address', 1, 'shared'],
  ['many keys at another address', 12, 'other'],
])('a client overtakes the expensive commands of %s', async (_, keys, address) => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, {
    clients: true,
    transact(tx, reads) {
      if (reads > 0) tx.put(['long'], 'x'.repeat(65_000));
      for (let i = 0; i < reads; i += 1) tx.get(['long']);
      tx.put(['count'], (tx.get(['count']) ?? 0) + 1);
      return tx.get(['count']);
    },
  });
  const { clients } = scene.machines[0];
  const seal = await scene.settle(clients.seal({ time: 1 }));
  const relay = (signed, from) => clients.relay(signed, {}, { key: signed.client, address: from });
  const strangers = Array.from({ length: keys }, newClient);
  const flood = Array.from({ length: 12 }, (_, i) => relay(strangers[i % keys].sign(seal, 150), address));
  await scene.until(() => scene.status(0).pending > 0);
  const { result } = await scene.settle(relay(newClient().sign(seal, 0), 'shared'));
  expect(result).toBeLessThan(8);
  const results = (await scene.settle(Promise.all(flood))).map((outcome) => outcome.result);
  expect(results).toEqual(results.toSorted((a, b) => a - b));
  expect(results.at(-1)).toBe(13);
});
