// A node's hints name data directories, commands and systemd. These errors reach a program by other ways than the calls of its group.
import { expect, test } from 'vitest';
import { QuorumcastError } from '../../src/base/quorumcast-error.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { asking } from './asking.ts';
import { alone } from './invariants/kit.ts';

const diskFails = () =>
  Promise.reject(new QuorumcastError('ERR_STORAGE_FAILED', 'cannot write', { hint: 'repair the disk' }));
const OF_GROUPS = { code: 'ERR_STORAGE_FAILED', hint: expect.stringContaining('join again') };

test('`ack` fails with the hint of a group', async () => {
  const { world, group, parts, send } = await alone();
  await send('move');
  const { value } = await world.wait(group.deliveries({ consumer: 'board' }).next());
  parts.node.store.sync = diskFails;
  await expect(world.wait(value.ack())).rejects.toMatchObject(OF_GROUPS);
});

test.each(['delivered', 'ordered'])('`%s` of a broadcast fails with the hint of a group', async (call) => {
  const { world, parts, send } = await alone();
  const sent = await send('move');
  await send('the last message, which readers keep in memory');
  Object.assign(parts.node.store, { deliveryAt: diskFails, deliveries: diskFails });
  await expect(world.wait(sent[call]())).rejects.toMatchObject(OF_GROUPS);
});

test('`answer` fails with the hint of a group', async () => {
  const world = new GroupWorld(4, 1);
  const [anna, ben] = await world.startAll();
  const call = asking(anna, 'bid', { sealed: true });
  await world.pass(100);
  const answered = call.question.answer(1);
  Object.assign(anna.parts.node.store, { deliveryAt: diskFails, deliveries: diskFails });
  asking(ben, 'bid', { sealed: true });
  await expect(world.wait(answered)).rejects.toMatchObject(OF_GROUPS);
});

test('a member that is denied memory gives a hint that suits a page', async () => {
  const { world, group, parts } = await alone();
  parts.node.fail(new RangeError('Array buffer allocation failed'));
  expect((await world.wait(group.closed)).error.hint).toContain('close other tabs');
});
