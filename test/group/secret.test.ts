// `group.secret`.
import { expect, test } from 'vitest';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';

const OPTIONS = { unanimous: true, quotaBytes: 2 ** 24, payloadBytes: 3_000 };
const HEX = 'ab'.repeat(32);

async function duel(options = OPTIONS) {
  const world = new GroupWorld(2, 1, ['anna', 'ben']);
  const [anna, ben] = await world.startAll(options);
  async function reload() {
    anna.kill();
    return (await world.start(0, options)).group;
  }
  return { world, anna: anna.group, ben, reload };
}

test('a label has one secret at each member, also in parallel calls and after a reload', async () => {
  const { world, anna, ben, reload } = await duel();
  const calls = [anna.secret('a'), anna.secret('a'), anna.secret('ab'), ben.group.secret('a')];
  const [first, again, ...others] = await world.wait(Promise.all(calls));
  expect(first).toMatch(/^[0-9a-f]{64}$/);
  expect(again).toBe(first);
  expect(new Set([first, ...others]).size).toBe(3);
  const { secret } = await reload();
  expect(await world.wait(Promise.all([secret('ab'), secret('a')]))).toEqual([others[0], first]);
});

test('it waits for no peer, and a signal ends the wait after a reload', async () => {
  const { world, anna, ben, reload } = await duel();
  ben.kill();
  expect(await world.wait(anna.secret('a'))).toBe(await world.wait(anna.secret('a')));
  const stop = new AbortController();
  world.after(5_000, () => stop.abort());
  const call = (await reload()).secret('a', { signal: stop.signal });
  await expect(world.wait(call)).rejects.toMatchObject({ code: 'ERR_ABORTED' });
});

test("the inbox lacks it, and nobody can hide or plant one in another's", async () => {
  const { world, anna, ben, reload } = await duel();
  const planted = `\0secret/1 a${HEX}`;
  await world.wait(ben.group.sendPrivate('anna', planted));
  await world.pass(1_000);
  const secret = await world.wait(anna.secret('a'));
  await world.wait(anna.sendPrivate('anna', 'a note'));
  const group = await reload();
  expect(await world.wait(group.secret('a'))).toBe(secret);
  const inbox = group.privateMessages();
  const next = async () => (await world.wait(inbox.next())).value.text();
  expect([await next(), await next()]).toEqual([planted, 'a note']);
});

test.each([
  ['version 1', 'a', `\0secret/1 a${HEX}`],
  ['the recipe for commitments', 'commit/2 "bid"', `commit/2 "bid"${HEX}`],
  ['the recipe for dice', 'dice/1 secret ', `dice/1 secret ${HEX}`],
  ['withSecrets', 'secrets/1 seed ', `secrets/1 seed ${HEX}`],
  ['keygenSeed', '["seed",1,""]', Buffer.concat([Buffer.from('["seed",1,""]'), Buffer.from(HEX, 'hex')])],
])('it finds what %s has stored, and not a message that looks like it', async (_, label, stored) => {
  const { world, anna, reload } = await duel();
  await world.wait(anna.sendPrivate('anna', label + 'cd'.repeat(32)));
  await world.wait(anna.sendPrivate('anna', stored, { idempotencyKey: label }));
  expect(await world.wait((await reload()).secret(label))).toBe(HEX);
});

test('it refuses the key of another message, bad labels, and a group that could forget it', async () => {
  const { world, anna } = await duel();
  await world.wait(anna.broadcast('hello', { idempotencyKey: 'a' }));
  await expect(world.wait(anna.secret('a'))).rejects.toMatchObject({ code: 'ERR_IDEMPOTENCY_CONFLICT' });
  for (const label of [undefined, '', 'x'.repeat(257)])
    await expect(world.wait(anna.secret(label))).rejects.toMatchObject({ code: 'ERR_USAGE' });
  const unbounded = await duel({ ...OPTIONS, quotaBytes: Number.POSITIVE_INFINITY });
  await expect(unbounded.anna.secret('a')).rejects.toThrow('finite `quotaBytes`');
});
