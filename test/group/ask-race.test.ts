import { expect, test } from 'vitest';
import { ask } from '../../src/group.ts';
import { askAll, asking, common, isolate, openEntry, replaying, say } from './asking.ts';
import { AT_ONCE, sameResult, seated, watch } from './dice/table.ts';

const buzz = ({ group }, name) =>
  ask(group, `buzz ${name}`, { ...AT_ONCE, from: [name], timeoutMs: 30_000 }).then(() => name);
const race = (member, names) => watch(Promise.race(names.map((name) => buzz(member, name))));

test.each([
  ['p00', 'p01'],
  ['p01', 'p00'],
])('a later conflict does not take back the winner of a race of %s and %s', async (...names) => {
  const { world, members, reload } = await seated(2);
  expect(await sameResult(world, [race(members[0], names), race(members[1], ['p00'])])).toBe('p00');
  void say(members[1], 'buzz p01', openEntry([]));
  await world.pass(1_000);
  expect(await sameResult(world, [race(await reload(0), names)])).toBe('p00');
  await expect(world.wait(buzz(members[0], 'p01'))).rejects.toMatchObject({
    code: 'ERR_IDEMPOTENCY_CONFLICT',
  });
});

test('a question that is refused for its number does not overtake one that has closed', async () => {
  const { world, members } = await seated(2);
  await sameResult(
    world,
    members.map((member) => race(member, ['p00'])),
  );
  for (let count = 0; count < 32; count += 1) watch(ask(members[0].group, `${count}`, { timeoutMs: 1 }));
  expect(await sameResult(world, [race(replaying(members[0]), ['p01', 'p00'])])).toBe('p00');
});

test("a member whose links return before its peers' progress is shown no question that has closed", async () => {
  const { world, members } = await seated(4);
  const away = members[3];
  const holdFrames = (isHeld) => [0, 1, 2].map((peer) => away.parts.links.pause(peer, isHeld));
  const reconnect = isolate(world, away);
  await world.until(() => away.parts.links.peers().every(({ connected }) => !connected));
  const late = asking(away, 'missed', { from: ['p00'] });
  const result = await common(world, askAll(members.slice(0, 3), 'missed', { from: ['p00'] }));
  holdFrames(true);
  reconnect();
  await world.until(() => away.parts.links.peers().every(({ connected }) => connected));
  await world.pass(500);
  holdFrames(false);
  expect([await common(world, [late]), late.questions]).toEqual([result, []]);
});
