// src/group/policy/serve-peers.ts
import { expect, test } from 'vitest';
import { GroupWorld } from '../../../src/lab/campaigns/groups/world.ts';

test('a close that runs out of time ends, although the clock shows fractions of a millisecond', async () => {
  const world = new GroupWorld(4, 1);
  const [{ group }] = await world.startAll({ disk: 'memory' });
  await world.pass(1_000);
  world.relay = (sent) => sent.to === 'p03' || world.deliver(sent.to, sent.packet, 5);
  await world.wait(group.broadcast('last', { waitFor: 'delivered' }));
  // In floating point, this time plus 4 s, less this time, is under 4 s.
  await world.pass(1_280.9 - world.nowMs);
  let report: unknown;
  let events = 0;
  void group.close({ timeoutMs: 5_000 }).then((given) => (report = given));
  await world.until(() => report !== undefined || ++events > 20_000);
  expect(report).toMatchObject({ leftBehind: ['p03'] });
});
