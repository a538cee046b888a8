// A member that was away for longer than its peers keep messages: src/group/open-reader.ts, order-follower.ts and warnings.ts.
import { expect, test } from 'vitest';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';
import { collect, troubleOf } from '../../kit/groups.ts';

const LONG = new Uint8Array(30_000);

test('its readers and its rounds miss nothing unnoticed', async () => {
  const world = new GroupWorld(4, 3);
  const all = await world.startAll({
    disk: 'memory',
    shrink: (plan) => ({ ...plan, retentionBytes: 65_536 }),
  });
  const [sender, away] = all;
  const send = (payload) => world.wait(sender.group.broadcast(payload, { waitFor: 'ordered' }));
  const [gaps, warnings] = [[], troubleOf(away.group)];
  const [strict, lenient] = [{}, { onGap: (gap) => gaps.push(gap) }].map((options) =>
    collect(away.group.ordered(options)),
  );
  await send('before');
  await world.pass(500);

  const { arrive } = world;
  world.arrive = (to, packet) => to === away.name || arrive(to, packet);
  await world.wait(away.group.broadcast('own'));
  await world.pass(12_000);
  for (let count = 0; count < 8; count += 1) await send(LONG);
  await world.pass(25_000);
  world.arrive = arrive;
  await world.pass(15_000);
  await send('after');
  await world.pass(500);

  expect(await world.wait(strict.ended)).toMatchObject({ code: 'ERR_GAP' });
  expect(gaps).toMatchObject([
    { sender: 0, from: 2, to: 9 },
    { sender: 1, from: 1, to: 1 },
  ]);
  expect(lenient.texts).toEqual(['p00: before', 'p00: after']);
  expect(warnings).toContainEqual(expect.objectContaining({ code: 'messages-skipped' }));
  await expect(world.wait(away.group.gather('bids', ''))).rejects.toMatchObject({ code: 'ERR_GAP' });
});
