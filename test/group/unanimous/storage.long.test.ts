// How much of its storage the liars of a unanimous group can make a member use.
import { expect, test } from 'vitest';
import { markingBy } from '../../../src/clusters/lab/virtual/false-marks.ts';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';
import { roundBytes } from '../../../src/node/engine/backlog/vote-bytes.ts';
import { collect } from '../../kit/groups.ts';

const MIB = 2 ** 20;
const N = 8;
const MESSAGES = 4;
const SCALE = (MESSAGES * (roundBytes(N) + 100)) / MIB;

/** Shrinks the quota and the room for it alike, and leaves little else. */
const OPTIONS = {
  unanimous: true,
  quotaBytes: MIB,
  retentionBytes: 8 * MIB,
  shrink: (plan) => ({
    ...plan,
    quotaBytes: Math.round(plan.quotaBytes * SCALE),
    retentionBytes: Math.round((plan.retentionBytes - 8 * MIB) * SCALE) + 65_536,
  }),
};

test('liars that lead rounds without ordering anything use up their quotas, and erase nothing', async () => {
  const world = new GroupWorld(N, 1);
  const victim = await world.start(0, OPTIONS);
  const liars = [];
  for (let id = 1; id < N; id += 1) {
    const isLeader = () => liars[id - 1].parts.node.current.orderer.view().leader === world.names[id];
    const blind = (mark) => (isLeader() ? { ...mark, seen: mark.seen.map(() => 0), expected: [] } : mark);
    const hooks = () => ({ marking: (honest) => markingBy(honest, (mark) => honest.mark(blind(mark))) });
    liars.push(await world.start(id, { unanimous: true, disk: 'memory', hooks }));
  }
  const send = ({ group }, text) => world.wait(group.broadcast(text, { waitFor: 'ordered' }));
  await send(victim, 'first');
  for (const liar of liars) for (let count = 0; count < MESSAGES; count += 1) await send(liar, 'x');
  expect(victim.parts.node.current.orderer.view().round).toBeGreaterThan(N * liars.length * MESSAGES);

  await world.pass(30_000);
  const read = collect(victim.group.ordered());
  await world.pass(100);
  expect(read.texts[0]).toBe('p00: first');
});
