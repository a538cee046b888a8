// A call of `random` that has sent its deal can finish, however little quota is left.
import { expect, test } from 'vitest';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';

const OPTIONS = { unanimous: true, quotaBytes: 2 ** 20, payloadBytes: 100_000 };
const TOPIC = 'x'.repeat(128);
const leftAt = (group) => group.status().quota.leftBytes;

/** A duel in which Anna has about `room` bytes left. */
async function duelWith(room: number) {
  const world = new GroupWorld(2, 1, ['anna', 'ben']);
  const [anna, ben] = await world.startAll(OPTIONS);
  for (const { group } of [anna, ben]) group.addEventListener('warning', () => {});
  while (leftAt(anna.group) > room + 2_000) {
    await world.wait(anna.group.broadcast('x'.repeat(Math.min(90_000, leftAt(anna.group) - room - 1_600))));
    await world.pass(1_000);
  }
  return { world, anna, ben };
}

/** Sends all that the member accepts, beginning at once. */
function chat(group) {
  const sizes = Array.from({ length: 19 }, (_, at) => 9_000 - 500 * at);
  return Promise.allSettled(sizes.map((size) => group.broadcast('x'.repeat(size))));
}

test.each([2_500, 4_500])('with %i bytes left, it is refused before it has sent anything', async (room) => {
  const { world, anna, ben } = await duelWith(room);
  const before = leftAt(anna.group);
  ben.group.random(TOPIC).catch(() => {});
  await expect(world.wait(anna.group.random(TOPIC))).rejects.toMatchObject({ code: 'ERR_PAYLOAD_TOO_LARGE' });
  await world.pass(5_000);
  expect(leftAt(anna.group)).toBe(before);
});

test('the own broadcasts do not take its room', async () => {
  const { world, anna, ben } = await duelWith(14_000);
  const drawn = anna.group.random(TOPIC);
  for (const _ of [1, 2, 3]) {
    await world.pass(1_000);
    await world.wait(chat(anna.group));
  }
  const [own, other] = await world.wait(Promise.all([drawn, ben.group.random(TOPIC)]));
  expect(own).toEqual(other);
});

test('nor do those that follow a reload at once', async () => {
  const { world, anna, ben } = await duelWith(14_000);
  anna.group.random(TOPIC).catch(() => {});
  await world.pass(1_000);
  anna.kill();
  const { group } = await world.start(0, OPTIONS);
  await world.wait(chat(group));
  const [own, other] = await world.wait(Promise.all([group.random(TOPIC), ben.group.random(TOPIC)]));
  expect(own).toEqual(other);
});
