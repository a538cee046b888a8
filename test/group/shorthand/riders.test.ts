// Frames that nobody awaits wait for a packet that leaves anyway. Packets take 25 ms.
import { expect, test } from 'vitest';
import { about, frameOf, statusOf } from './kit.ts';
import { linked } from './linked.ts';

const DIGEST = new Uint8Array(32).fill(7);
const vote = (kind, sender, digest = DIGEST) => about(sender, 1, { kind, digest });
const STATUS = statusOf([1, 2, 1, 1]);

/** Anna and Ben, who know their round trip. `delayOf` resolves to the time in which a message of Ben's reaches Anna. */
async function pair(settings = {}) {
  const [world, anna, ben] = await linked(2, () => 25, settings);
  const send = (own, ...messages) => own.links.send(own === anna ? 1 : 0, frameOf(messages));
  async function delayOf(message, meanwhile = async () => {}) {
    const [startMs, count] = [world.nowMs, anna.got[1].length];
    send(ben, message);
    await meanwhile();
    await world.until(() => anna.got[1].length > count, 5_000);
    expect(anna.got[1][count]).toEqual(message);
    return world.nowMs - startMs;
  }
  return { world, anna, ben, send, delayOf };
}

test('a STATUS waits 400 ms at most, and leaves with the next vote', async () => {
  const { world, ben, send, delayOf } = await pair();
  expect(await delayOf(STATUS)).toBe(425);
  await world.pass(100);
  const echoLater = () => world.pass(50).then(() => send(ben, vote('echo', 2)));
  expect(await delayOf(statusOf([1, 3, 1, 1]), echoLater)).toBe(75);
});

test.each([
  ['asks for a repetition', statusOf([1, 2, 1, 1], true)],
  ['may open a window', statusOf([65, 1, 1, 1])],
])('a STATUS that %s does not wait', async (_, status) => {
  expect(await (await pair()).delayOf(status)).toBe(25);
});

test('small advances add up to a STATUS that may open a window', async () => {
  const { world, delayOf } = await pair();
  const delays = [];
  for (const base of [40, 80, 120]) {
    delays.push(await delayOf(statusOf([base, 1, 1, 1])));
    await world.pass(100);
  }
  expect(delays).toEqual([425, 25, 425]);
});

test.each([
  ['waits if the peer is the sender', {}, 0, [], 425],
  ['waits if the peer has echoed', {}, 2, [vote('echo', 2)], 425],
  ['leaves at once if the peer may lack the payload', {}, 2, [], 25],
  ['leaves at once if the peer has another payload', {}, 2, [vote('echo', 2, new Uint8Array(32))], 25],
  ['leaves at once if f is 2', { n: 7 }, 2, [vote('echo', 2)], 25],
])('a READY %s', async (_, settings, sender, ofAnna, delayMs) => {
  const { world, anna, send, delayOf } = await pair(settings);
  if (ofAnna.length > 0) send(anna, ...ofAnna);
  await world.pass(200);
  expect(await delayOf(vote('ready', sender))).toBe(delayMs);
});

test('a peer that closes gets what waits, and what follows, at once', async () => {
  const { world, anna, delayOf } = await pair();
  expect(await delayOf(STATUS, async () => anna.links.prompt())).toBe(50);
  await world.pass(200);
  expect(await delayOf(statusOf([1, 3, 1, 1]))).toBe(25);
});

test('a member that closes sends what waits', async () => {
  const { ben, delayOf } = await pair();
  expect(await delayOf(STATUS, async () => void ben.links.close())).toBe(25);
});

test('nothing waits during a burst', async () => {
  const { world, anna, send, delayOf } = await pair();
  send(anna, about(0, 1, { kind: 'initial', payload: new Uint8Array(9_000) }));
  await world.pass(250);
  expect(await delayOf(STATUS)).toBe(25);
});

test('a loss that a waiting STATUS would have revealed is repaired before the timeout', async () => {
  async function repairMs(...riders) {
    const { world, ben, send, delayOf } = await pair();
    const { relay } = world;
    world.relay = () => {};
    return delayOf(vote('echo', 2), async () => {
      await world.pass(5);
      world.relay = relay;
      for (const rider of riders) send(ben, rider);
    });
  }
  expect(await repairMs(STATUS)).toBeLessThan(await repairMs());
});

test('a rider leaves when other links make the uplink busy', async () => {
  const [world, anna, ben] = await linked(3, () => 25);
  ben.links.send(0, frameOf([STATUS]));
  for (let instance = 1; instance <= 6; instance += 1)
    ben.links.send(2, frameOf([about(1, instance, { kind: 'initial', payload: new Uint8Array(4_000) })]));
  await world.pass(300);
  expect(anna.got[1]).toEqual([STATUS]);
});
