// Farewells and removals.
import { expect, test } from 'vitest';
import { variants } from '../../../kit/runs.ts';
import { heldGames, hesitate, pointsOf, Scene } from './scene.ts';

test('six leave one by one, no point is lost, and people confirm only when four become three', async () => {
  const scene = new Scene();
  const people = await scene.begin(6);
  const [anna] = people;
  while (people.length > 1) {
    const leaver = people.pop();
    await scene.leave(leaver);
    expect(leaver.disk.names.size).toBe(0);
    await scene.play(people);
  }
  expect(anna.names).toEqual(['Anna']);
  expect(anna.confirms.map(({ seats }) => seats.length)).toEqual([6, 3]);
  expect(pointsOf(anna)).toBe(anna.status.games);
  await scene.leave(anna);
  expect(anna.disk.names.size).toBe(0);
  scene.expectOneHistory();
  scene.expectNothingLogged();
});

test('a farewell among four waits until the seat of a closed tab is free', async () => {
  const scene = new Scene();
  const [anna, ben, cleo, dan] = await scene.begin(4);
  dan.kill();
  const leaving = cleo.table.leave();
  await scene.pass(40_000);
  await scene.until(() => cleo.status.reason === 'a farewell waits until these answer or are removed: Dan');
  await scene.remove([anna, ben, cleo], 'Dan');
  await scene.wait(leaving);
  await scene.play([anna, ben]);
  expect(anna.names).toEqual(['Anna', 'Ben']);
  scene.expectOneHistory();
});

test.each([
  ['has said farewell in a game', ({ cleo }) => void cleo.table.leave()],
  ['was voted out in a game', ({ scene, anna, ben, dan }) => scene.remove([anna, ben, dan], 'Cleo')],
  [
    'has said farewell, and has two votes against her',
    ({ scene, anna, ben, cleo }) => {
      void cleo.table.leave();
      return scene.remove([anna, ben], 'Cleo');
    },
  ],
])('Cleo %s, Dan closes his tab, and the rest get no unanimous list with him', async (_, act) => {
  const { rules, release } = heldGames();
  const scene = new Scene({ rules });
  const [anna, ben, cleo, dan] = await scene.begin(4);
  await act({ scene, anna, ben, cleo, dan });
  await scene.pass(3_000);
  dan.kill();
  release();
  await scene.pass(15_000);
  expect(anna.names).toHaveLength(4);
  await scene.remove([anna, ben, cleo], 'Dan');
  await scene.play([anna, ben], 2);
  scene.expectOneHistory();
});

test('a vote from a tab that has closed since does not leave the table to that tab', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna, ben, cleo, dan] = await scene.begin(4);
  await scene.remove([dan], 'Cleo');
  await scene.pass(1_000);
  dan.kill();
  await scene.remove([anna, ben], 'Cleo');
  await scene.until(() => anna.status.reason === 'a removal waits until these answer or are removed: Dan');
  await scene.pass(10_000);
  await scene.remove([anna, ben, cleo], 'Dan');
  await scene.until(() => anna.names.length === 2);
});

test('a member that answers a farewell late asks again, if another has closed its tab since its answer', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna, ben, cleo, dan] = await scene.begin(4);
  dan.kill();
  const leaving = cleo.table.leave();
  await scene.until(() => anna.status.reason.endsWith('removed: Dan'));
  ben.kill();
  await dan.open();
  await scene.until(() => anna.status.reason.endsWith('removed: Ben'));
  await scene.remove([anna, cleo, dan], 'Ben');
  await scene.wait(leaving);
  await scene.until(() => anna.names.join() === 'Anna,Dan');
});

test('a farewell in a game counts, although the leaver closes its tab', async () => {
  const { rules, release } = heldGames();
  const scene = new Scene({ rules });
  const [leaver, ...people] = await scene.begin(4);
  void leaver.table.leave();
  await scene.pass(1_000);
  expect(leaver.status).toMatchObject({ state: 'leaving', reason: 'the game has not ended' });
  leaver.kill();
  release();
  await scene.until(() => people.every(({ names }) => names.length === 3));
});

test("the games of three fast phones do not overtake a slow phone's answer to a farewell", async () => {
  const scene = new Scene({ thinkMs: 0 });
  const [anna, ben, cleo, dan] = await scene.begin(4);
  dan.lateMs.in = 1_200;
  await scene.play([anna]);
  const { game } = anna;
  await scene.leave(cleo);
  expect(ben.game).toBeLessThanOrEqual(game + 1);
});

test('a leaver that has the only copy of the next sitting waits until the other has it', async () => {
  const scene = new Scene({ isIdle: true });
  const [leaver, stayer] = await scene.begin(2);
  // The stayer gets all but the leaver's signature.
  const { tally } = stayer.group;
  const take = tally.take.bind(tally);
  tally.take = (at, message) => (at === 0 && message.kind === 'signed') || take(at, message);
  leaver.beforeWrite = (path) => {
    leaver.isOffline ||= path.startsWith('/lobby-') && leaver.group.tally.isOver;
  };
  const leaving = leaver.table.leave();
  await scene.pass(30_000);
  expect([leaver.storedSitting.number, stayer.storedSitting.number]).toEqual([2, 1]);
  expect(leaver.status).toMatchObject({ state: 'leaving', reason: 'the others have not yet answered' });
  Object.assign(leaver, { isOffline: false, beforeWrite: undefined });
  await scene.wait(leaving);
  expect([stayer.names, leaver.disk.names.size]).toEqual([['Ben'], 0]);
});

test('votes against a locked phone end when it returns, and votes against a present one stand', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna, ben, liar, dan] = await scene.begin(4);
  const isShownPresent = ({ status }) => status.seats[3].isPresent;
  dan.isOffline = true;
  await scene.until(() => ![anna, ben].some(isShownPresent));
  await scene.remove([anna, ben], 'Dan');
  await scene.until(() => liar.status.seats[3].against.length === 2);
  dan.isOffline = false;
  await scene.until(() => liar.status.seats[3].against.length === 0);
  await scene.remove([liar], 'Dan');
  await scene.pass(15_000);
  expect(anna.names).toHaveLength(4);
  await scene.remove([anna, ben], 'Dan');
  await scene.until(() => dan.status.error?.reason === 'removed');
});

test('a member that is voted out in a game still learns its result', async () => {
  const scene = new Scene();
  const people = await scene.begin(4);
  const dan = people.pop();
  await scene.remove(people, 'Dan');
  await scene.until(() => dan.status.error?.reason === 'removed');
  expect(dan.status).toMatchObject({ state: 'unnamed', seats: [], games: 1, result: { games: 1 } });
});

test('a member of a unanimous list helps a leaver before it has confirmed that list', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(5);
  const [anna, , cleo, dan, eva] = people;
  people.forEach(hesitate);
  await scene.leave(dan, eva);
  await scene.until(() => cleo.status.state === 'confirming');
  await scene.leave(cleo);
  await scene.until(() => anna.confirms.at(-1).seats.length === 2);
  expect(anna.status.state).toBe('confirming');
});

test.each(
  variants(
    [
      { n: 4, gapMs: 0, lateMs: 1_200, isIdle: false },
      { n: 2, gapMs: 0, lateMs: 0, isIdle: true },
      { n: 3, gapMs: 700, lateMs: 0, isIdle: true },
      { n: 2, gapMs: 0, lateMs: 1_200, isIdle: false },
      { n: 4, gapMs: 0, lateMs: 0, isIdle: true },
      { n: 4, gapMs: 0, lateMs: 1_200, isIdle: true },
      { n: 5, gapMs: 300, lateMs: 1_200, isIdle: true },
      { n: 7, gapMs: 0, lateMs: 0, isIdle: false },
      { n: 7, gapMs: 900, lateMs: 600, isIdle: true },
      { n: 10, gapMs: 200, lateMs: 600, isIdle: true },
    ],
    3,
  ),
)('everybody leaves, and each call ends and deletes all data: %o', async ({ n, gapMs, lateMs, isIdle }) => {
  const scene = new Scene({ thinkMs: 500, isIdle });
  const people = await scene.begin(n);
  people[0].lateMs.in = lateMs;
  const leaving = [];
  for (const { table } of people) {
    leaving.push(table.leave());
    await scene.pass(gapMs);
  }
  await scene.wait(Promise.all(leaving));
  expect(people.map(({ disk }) => disk.names.size)).toEqual(people.map(() => 0));
});

test('a leaver whose phone locks ends its farewell with the one member that is left', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna, ...others] = await scene.begin(5);
  const leaving = anna.table.leave();
  await scene.until(() => anna.status.seats[0].isLeaving);
  anna.isOffline = true;
  await scene.until(() => others.every(({ names }) => names.length === 4));
  for (const other of others.slice(1)) await scene.leave(other);
  anna.isOffline = false;
  await scene.wait(leaving);
  expect(anna.disk.names.size).toBe(0);
});

test('if the other side of a duel has closed its tab, the leaver is told so, and `force` ends the wait', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna, ben] = await scene.begin(2);
  ben.kill();
  const leaving = anna.table.leave();
  await scene.pass(60_000);
  expect(anna.status).toMatchObject({
    state: 'leaving',
    reason: 'too few are here, and the table waits for: Ben',
  });
  await scene.wait(Promise.all([leaving, anna.table.leave({ force: true })]));
  expect([anna.status.state, anna.disk.names.size]).toEqual(['ended', 0]);
});

test('a leaver that returns after all others have left keeps its data, until `force` ends the wait', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna, ...others] = await scene.begin(4);
  anna.kill();
  await scene.remove(others, 'Anna');
  await scene.leave(...others);
  await anna.open();
  const leaving = anna.table.leave();
  await scene.pass(60_000);
  expect(anna.status).toMatchObject({
    state: 'leaving',
    reason: 'too few are here, and the table waits for: Ben, Cleo, Dan',
  });
  expect(anna.storedSitting.number).toBe(1);
  await scene.wait(Promise.all([leaving, anna.table.leave({ force: true })]));
  expect([anna.status.state, anna.disk.names.size]).toEqual(['ended', 0]);
});

test('a table without a quorum stops, and a new one carries its scores in `data`', async () => {
  const rules = async (_group, last, { seats, data }) => {
    const scores = new Map(last ?? JSON.parse(data));
    return seats.map(({ name }) => [name, (scores.get(name) ?? 0) + 1]);
  };
  const scene = new Scene({ rules, isIdle: true });
  const [anna, ben, cleo] = await scene.begin(3, { data: '[]' });
  await scene.ready([anna, ben, cleo]);
  await scene.until(() => anna.status.games === 1 && ben.status.games === 1);
  cleo.kill();
  await scene.remove([anna, ben], 'Cleo');
  await scene.pass(30_000);
  expect(anna.names).toHaveLength(3);

  const [offered, own] = [anna, ben].map(({ status }) => JSON.stringify(status.result));
  for (const { table } of [anna, ben]) await scene.wait(table.close());
  await scene.invite(anna, { data: offered });
  ben.accepts = ({ data }) => data === own;
  for (const one of [anna, ben]) await one.open({ name: one.name });
  await scene.until(() => anna.names.length === 2);
  scene.isIdle = false;
  await scene.wait(anna.table.start());
  await scene.until(() => ben.status.games === 1);
  expect(Object.fromEntries(ben.status.result)).toEqual({ Anna: 2, Ben: 2 });
});
