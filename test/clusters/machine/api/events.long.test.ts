// Following events at whole nodes, in virtual time.
import { expect, test } from 'vitest';
import { verifyOutcome } from '../../../../src/verify.ts';
import { take, valuesOf } from '../../../kit/events.ts';
import { Scene } from '../../../kit/scene.ts';

const RULES = { transact: (tx, value) => tx.emit('t', value) };

async function opened(rules = RULES) {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, rules);
  const read = (id, count, from?) => scene.settle(take(scene.machines[id].events('t', { from }), count));
  return { scene, read };
}

test('a subscriber has an event as soon as its command is applied, and ends with its signal or machine', async () => {
  const { scene } = await opened();
  await scene.submit(0, 'old');
  const stop = new AbortController();
  const [first, second] = [stop.signal, undefined].map((signal) =>
    scene.machines[0].events('t', { from: 'now', signal }),
  );
  const pushed = take(first, 1);
  await scene.submit(0, 'new');
  expect(valuesOf([...(await pushed), ...(await take(second, 1))])).toEqual(['new', 'new']);
  const waiting = [first.next(), second.next()];
  stop.abort();
  expect(await waiting[0]).toEqual({ done: true });
  await scene.settle(scene.machines[0].close());
  expect(await waiting[1]).toEqual({ done: true });
});

test('a cursor continues after a restart, at a member that lags, and at one that has fetched its state', async () => {
  const { scene, read } = await opened();
  await scene.submit(0, 1);
  const [one] = await read(3, 1);
  await scene.stop([3]);
  await scene.submit(0, 2);
  await scene.trim([0, 1, 2]);
  await scene.submit(0, 3);
  const [, two, three] = await read(0, 3);
  await scene.start([3]);
  await scene.replicate([3], RULES);
  const following = take(scene.machines[3].events('t', { from: one.cursor }), 2);
  expect(await read(3, 1, two.cursor)).toEqual([three]);
  expect(await scene.settle(following)).toEqual([two, three]);
  expect(scene.states[3]).toContain('fetching');
});

test('a cursor of a history that was lost is refused, also once the topic has grown beyond it', async () => {
  const [lost, { scene, read }] = [await opened(), await opened()];
  await lost.scene.submit(0, 'lost');
  const [{ cursor }] = await lost.read(0, 1);
  for (let i = 0; i < 3; i += 1) {
    await expect(read(0, 1, cursor)).rejects.toMatchObject({ code: 'ERR_CURSOR' });
    await scene.submit(0, i);
  }
});

test('waiting subscribers leave the cluster quiet, until a deadline emits', async () => {
  const { scene } = await opened({
    clients: true,
    transact: (tx, ms, { now }) => tx.wakeAt(now + ms, ['lot']),
    onWake: (tx, key) => tx.emit('t', key),
  });
  await scene.submit(0, 45_000);
  await scene.pass(20_000);
  const [machine, before] = [scene.machines[1], scene.ordered()];
  const local = take(machine.events('t'), 1);
  expect((await scene.settle(machine.clients.events('t', { waitMs: 15_000 }))).events).toEqual([]);
  expect(scene.ordered()).toBe(before);
  const page = await scene.settle(machine.clients.events('t', { waitMs: 30_000 }));
  expect(page.events).toEqual(await local);
  expect(valuesOf(page.events)).toEqual([['lot']]);
});

test('a tick that only emits has an entry', async () => {
  const { read } = await opened({ ...RULES, onTick: (tx, now) => tx.emit('t', now) });
  for (const { now, value } of await read(2, 2)) expect(value).toBe(now);
});

test('a receipt proves the events of its command, and verifies without them too', async () => {
  const { scene } = await opened({ transact: (tx) => void [tx.emit('t', null), tx.emit('u', 2)] });
  const { receipt, events, eventProof } = await scene.settle(scene.machines[0].submitWithReceipt(1));
  const verify = (claim) => verifyOutcome(receipt, { ...scene.trust, command: 1, ...claim });
  const [a, b] = events;
  expect(verify({ events, eventProof }).hiddenEvents).toBe(0);
  expect(verify({}).hiddenEvents).toBeUndefined();
  for (const other of [
    [a],
    [b, a],
    [a, b, b],
    [{ ...a, topic: 'u' }, b],
    [{ ...a, value: Number.NaN }, b],
    undefined,
  ])
    expect(() => verify({ events: other, eventProof })).toThrow('do not prove');
  expect(() => verify({ events })).toThrow('do not prove');
});
