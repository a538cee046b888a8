// A tap counts for what the person has meant: it is neither lost, nor kept for something later.
import { expect, test } from 'vitest';
import { codeOf } from '../../../../src/group/lobby/table/hello.ts';
import { Scene } from './scene.ts';

const rules = async (_group, _last, { players, seats }) =>
  seats.flatMap(({ member, name }) => (players.includes(member) ? name : [])).join();

async function playGame(scene, people) {
  const { games } = people[0].status;
  await scene.ready(people);
  await scene.until(() => people.every(({ status }) => status.games > games));
  return people[0].status.result;
}

test.each([
  [
    'opens its page, taps and reloads',
    async (scene, dan) => {
      await dan.reload();
      await scene.ready([dan]);
      await dan.reload();
    },
  ],
  ['taps in a page that was offline', (scene, dan) => scene.ready([dan])],
])('a member that has missed a game, and %s before it has caught up, plays the next', async (_, tap) => {
  const scene = new Scene({ isIdle: true, rules });
  const people = await scene.begin(4);
  const dan = people.pop();
  dan.isOffline = true;
  expect(await playGame(scene, people)).toBe('Anna,Ben,Cleo');
  await tap(scene, dan);
  expect(dan.status.games).toBe(0);
  dan.isOffline = false;
  await scene.until(() => dan.status.games === 1);
  expect(await playGame(scene, people)).toBe('Anna,Ben,Cleo,Dan');
});

test('a tap that comes just too late for a game counts for the next, and for no further one', async () => {
  const scene = new Scene({ isIdle: true, rules });
  const people = await scene.begin(4);
  const dan = people.pop();
  await scene.ready(people);
  await scene.until(() => people[0].group.tally.players !== undefined || dan.group.tally.choices.size === 3);
  dan.lateMs.in = 400;
  await scene.until(() => people[0].status.state === 'playing');
  expect(dan.status.state).toBe('break');
  await scene.ready([dan]);
  await scene.until(() => people.every(({ status }) => status.games === 1));
  expect([await playGame(scene, people), await playGame(scene, people)]).toEqual([
    'Anna,Ben,Cleo,Dan',
    'Anna,Ben,Cleo',
  ]);
});

test('a choice that has counted for a missed game is used up', async () => {
  const scene = new Scene({ isIdle: true, rules });
  const people = await scene.begin(4);
  const dan = people.pop();
  await scene.ready([dan]);
  await scene.until(() => dan.status.seats[3].plays);
  dan.isOffline = true;
  expect(await playGame(scene, people)).toBe('Anna,Ben,Cleo,Dan');
  dan.isOffline = false;
  await scene.until(() => dan.status.games === 1);
  expect(await playGame(scene, people)).toBe('Anna,Ben,Cleo');
});

test('the approvals of a new phone outlast the farewell of the old one', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna, ben, cleo, dan] = await scene.begin(4);
  const phone = await scene.knock('Dan', [anna, ben, cleo]);
  await scene.approve([anna, ben], phone);
  await scene.leave(dan);
  await scene.approve([cleo], phone);
  await scene.until(() => phone.status.state === 'break');
});

test('a tap that comes after the newcomer has got its seat does not approve its next knock', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(4);
  const zoe = await scene.knock('Zoe', people);
  await scene.approve(people.slice(0, 3), zoe);
  await scene.until(() => zoe.status.state === 'break' && people[3].status.seats[4]?.isPresent);
  await scene.approve([people[3]], zoe);
  await scene.remove(people, 'Zoe');
  await scene.until(() => zoe.status.state === 'unnamed');
  await scene.wait(zoe.table.setName('Zoe'));
  await scene.pass(3_000);
  expect(people[0].status.knocks).toMatchObject([{ approvedBy: [] }]);
});

test.each([
  ['the seat of a member', 'Ben', 'Anna,Ben,Cleo,Dan'],
  ['a freed name, and so for its score', 'Eva', 'Anna,Ben,Cleo,Dan'],
  ['a new name', 'Zoe', 'Anna,Ben,Cleo,Dan,Zoe'],
])('a code that is typed before its knock asks for %s', async (_, name, names) => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(5);
  await scene.leave(people.pop());
  await scene.until(() =>
    people.every(({ status }) => status.seats.length === 4 && status.state === 'break'),
  );
  const comer = scene.device('comer');
  scene.passes = ({ from }) => from !== comer;
  await comer.open({ name });
  const { publicKey } = await scene.keyOf(comer);
  comer.code = codeOf(scene.parsed, { name, publicKey });
  expect(await scene.approve(people, comer)).toEqual([false, false, false, false]);
  scene.passes = () => true;
  await scene.pass(20_000);
  expect(people[0].names.join()).toBe(names);
  expect(comer.status.state).toBe(name === 'Zoe' ? 'break' : 'knocking');
  if (name !== 'Zoe') expect(await scene.approve([people[0]], comer)).toEqual([true]);
});

test('a typed code waits ten minutes for its knock', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna] = await scene.begin(1);
  scene.passes = ({ from }, to) => to !== anna || from === anna;
  const [zoe, max] = [
    await scene.device('Zoe').open({ name: 'Zoe' }),
    await scene.device('Max').open({ name: 'Max' }),
  ];
  await scene.forge(anna.storedSitting);
  await scene.until(() => zoe.status.code && max.status.code);
  for (const one of [zoe, max]) {
    one.kill();
    await scene.wait(anna.table.approve(one.status.code));
    await scene.pass(310_000);
  }
  scene.passes = () => true;
  for (const one of [zoe, max]) await one.open();
  await scene.until(() => max.status.state === 'break');
  await scene.pass(3_000);
  expect([anna.names, zoe.status.state]).toEqual([['Anna', 'Max'], 'knocking']);
});

test('a tap for a seat that has just become free gives no new seat to a name that only resembles it', async () => {
  const scene = new Scene({ isIdle: true, rules });
  const [anna, ben] = await scene.begin(2);
  const { code } = await scene.knock('ben', [anna]);
  let hasVoted: Promise<boolean> | undefined;
  // The next list is stored by now, and the status still shows the last.
  anna.onGroup = () => {
    expect(anna.status.knocks[0].replaces).toBeDefined();
    hasVoted ??= anna.table.approve(code);
  };
  await scene.leave(ben);
  await scene.until(() => hasVoted !== undefined);
  expect(await scene.wait(hasVoted)).toBe(false);
});
