// Breaks, games, and mistakes in the rules or the options of a page.
import { expect, test } from 'vitest';
import { rehearse } from '../../../../src/rehearse.ts';
import { heldGames, hesitate, onePoint, pointsOf, Scene } from './scene.ts';

const changing =
  (change) =>
  async (...call) =>
    change(await onePoint(...call));

test('people take their time, come, and sit out, and one tap begins one game', async () => {
  const rules = async (_group, _last, { players, seats }) =>
    seats.flatMap(({ member, name }) => (players.includes(member) ? name : []));
  const scene = new Scene({ rules, isIdle: true, options: { seatsMin: 2 } });
  const [anna, ben] = await scene.begin(2);
  await scene.ready([anna]);
  await scene.pass(25_000);
  expect(anna.status).toMatchObject({ state: 'break', games: 0, reason: 'not ready yet: Ben' });
  await scene.leave(ben);
  await scene.pass(25_000);
  expect(anna.status).toMatchObject({ state: 'break', games: 0, reason: 'a game needs 2 players' });

  const zoe = await scene.admit('Zoe', [anna]);
  await scene.until(() => zoe.status.state === 'break');
  const max = await scene.admit('Max', [anna, zoe]);
  await scene.until(() => max.status.state === 'break');
  await anna.reload();
  await scene.ready([max], false);
  await scene.ready([zoe]);
  await scene.pass(30_000);
  // Anna's tap has outlasted three changes and a reload.
  expect(max.status).toMatchObject({ state: 'break', games: 1, result: ['Anna', 'Zoe'] });
  scene.expectNothingLogged();
});

test('a game begins 20 seconds after n−f have chosen, and the undecided only run its rules', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(4);
  await scene.ready(people.slice(0, 3));
  const readyMs = scene.world.nowMs;
  await scene.play(people);
  expect(Math.floor((people[3].played[0].beganMs - readyMs) / 3_000)).toBeOneOf([6, 7]);
  expect(people[3].played[0].players).toEqual(people.slice(0, 3).map(({ status }) => status.member));
});

test('a slow phone plays every game, and sees each result', async () => {
  const scene = new Scene();
  const people = await scene.begin(4);
  const [anna, , , dan] = people;
  dan.lateMs = { in: 1_150, out: 1_150 };
  await scene.play([anna]);
  const [points, results] = [pointsOf(dan, anna), new Set()];
  dan.table.subscribe(({ games }) => results.add(games));
  await scene.play([anna], 4);
  expect(pointsOf(dan, anna)).toBe(points + 4);
  expect([...results]).toEqual(expect.arrayContaining([2, 3, 4]));
});

test('nobody is shown as absent while the members move to the next group', async () => {
  const scene = new Scene();
  const people = await scene.begin(4);
  const absences = [];
  for (const { table } of people)
    table.subscribe(({ seats }) => absences.push(...seats.filter((seat) => !seat.isPresent)));
  await scene.play(people, 2);
  expect(absences).toEqual([]);
});

test('a mistake in the rules of one page costs that member one game', async () => {
  const scene = new Scene({ thinkMs: 0 });
  const people = await scene.begin(4);
  const dan = people[3];
  for (const [rules, message] of [
    [changing((result) => ({ ...result, games: 999 })), /another result/],
    [() => Promise.reject(new Error('a bug')), /a bug/],
    [changing((result) => ({ ...result, scores: new Map() })), /\["scores"\] is an instance of Map/],
    [changing((result) => ({ ...result, log: 'x'.repeat(5_000) })), /the limit is 4096/],
    [(group) => group.close(), /the table closes the group/],
  ]) {
    dan.rules = rules;
    await scene.until(() => dan.status.error !== undefined);
    dan.rules = onePoint;
    expect(dan.status.reason).toMatch(message);
    await scene.play(people);
    expect([dan.status.error, dan.logged.splice(0)]).toEqual([undefined, [expect.stringMatching(message)]]);
  }
  scene.expectOneHistory();
});

/** Cuts the power, spoils a file of the current group, and opens the link again. */
async function reloadDamaged(device, ending) {
  device.kill();
  const [, file] = [...device.disk.names].find(([path]) => path.endsWith(ending));
  file.write({ position: 0, bytes: new Uint8Array(32).fill(1), zeros: 0 });
  file.flush();
  await device.open();
  expect(device.status.error).toMatchObject({
    code: 'ERR_STORAGE_CORRUPT',
    hint: expect.stringContaining('returns by itself'),
  });
}

test('damage in the storage of a group costs that member one game', async () => {
  const scene = new Scene({ isIdle: true, rules: async (_group, last = 0) => last + 1 });
  const people = await scene.begin(4);
  const [dan, ...rest] = people.toReversed();
  await reloadDamaged(dan, '/message-keys');
  await scene.ready(rest);
  await scene.until(() => dan.status.games === 1 && dan.folders.size === 2);
  expect([dan.status.result, dan.status.error, dan.played]).toEqual([1, undefined, []]);
  await scene.ready(people);
  await scene.until(() => dan.game === 2);
});

test('a member of a duel whose log is damaged can still leave by force', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna] = await scene.begin(2);
  await reloadDamaged(anna, '.qcl');
  const leaving = anna.table.leave();
  await scene.until(() => anna.status.state === 'leaving');
  await scene.wait(Promise.all([leaving, anna.table.leave({ force: true })]));
  expect(anna.disk.names.size).toBe(0);
});

test('two against two, the table waits and says why, until a third page has the same rules', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(4);
  for (const one of people.slice(2)) one.rules = changing((result) => ({ ...result, isUpdated: true }));
  await scene.ready(people);
  await scene.pass(30_000);
  for (const { status } of people)
    expect(status).toMatchObject({ games: 0, error: { code: 'ERR_IDEMPOTENCY_CONFLICT' } });
  people[3].rules = onePoint;
  await people[3].reload();
  await scene.until(() => people.every(({ status }) => status.games === 1 && status.error === undefined));
  expect(people[2].status.result).not.toHaveProperty('isUpdated');
});

test.each([
  [
    'use up the quota',
    async (group) => {
      for (const bytes of [60_000, 3_000, 1])
        while (await group.broadcast(new Uint8Array(bytes), { waitFor: 'ordered' }).catch(() => false));
    },
  ],
  ['drain the group', (group) => group.drain()],
])('a duel goes on after rules that %s', async (_, act) => {
  const rules = (group) => act(group).then(() => null);
  const options = { group: { payloadBytes: 60_000, quotaBytes: 2 ** 20 } };
  const scene = new Scene({ rules, options });
  await scene.play(await scene.begin(2));
  scene.expectNothingLogged();
});

test('rules that use up the quota learn what the table keeps, and their member counts as exhausted', async () => {
  async function rules(group) {
    let refusal: Error | undefined;
    for (const bytes of [60_000, 3_000, 1])
      for (refusal = undefined; refusal === undefined; )
        await group
          .broadcast(new Uint8Array(bytes), { waitFor: 'ordered' })
          .catch((error) => (refusal = error));
    return { message: refusal.message, exhausted: group.status().quota.exhausted };
  }
  const options = { group: { payloadBytes: 60_000, quotaBytes: 2 ** 20 } };
  const scene = new Scene({ rules, options });
  const [anna] = await scene.begin(1);
  await scene.until(() => anna.status.games === 1);
  expect(anna.status.result).toEqual({
    message: expect.stringMatching(/of storage, the table keeps \d+ to end the game, and \d+ are left/),
    exhausted: [anna.status.member],
  });
});

test('a member that confirms late still plays the game that needs it', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(4);
  const answer = hesitate(people[0]);
  await scene.leave(people.pop());
  await scene.ready(people);
  await scene.pass(25_000);
  expect(people.map(({ played }) => played)).toEqual([[], [], []]);
  answer(true);
  await scene.until(() => people.every(({ status }) => status.games === 1));
});

test('a leaver that has not confirmed its list is asked if a game needs it', async () => {
  const { rules, release } = heldGames();
  const scene = new Scene({ rules, isIdle: true });
  const [anna, ben, cleo] = await scene.begin(3);
  const answer = hesitate(anna);
  const zoe = await scene.admit('Zoe', [anna, ben, cleo]);
  await scene.until(() => zoe.status.state === 'break');
  await scene.ready([ben, cleo, zoe]);
  await scene.play([ben, cleo, zoe]);
  zoe.kill();
  void anna.table.leave();
  release();
  await scene.pass(30_000);
  expect([anna.status.state, anna.played, ben.status.games]).toEqual(['leaving', [], 0]);
  answer(true);
  await scene.until(() => ben.status.games === 1);
});

test('the rules of a table run in `rehearse` as they are', async () => {
  const last = { games: 7, scores: { anna: 3 } };
  const { result } = await rehearse((group) => onePoint(group, last, {}, (answer) => answer()));
  expect(result).toEqual({ games: 8, scores: { anna: 4, ben: 1, cleo: 1, dan: 1 } });
});

const UPDATED = { group: { payloadBytes: 4_000 } };

test('pages with another `payloadBytes` do not run a sitting again, which could give it a second result', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(4);
  const dan = people.pop();
  // Three sign the end of the game, and fail before they store it. Only Dan has it, and goes offline.
  for (const one of people)
    one.beforeWrite = (path) => path.startsWith('/lobby-') && one.group.tally.isOver && one.kill();
  await scene.ready([...people, dan]);
  await scene.until(() => dan.status.games === 1);
  await scene.pass(1_000);
  expect(people.map(({ storedSitting }) => storedSitting.games)).toEqual([0, 0, 0]);
  dan.isOffline = true;
  for (const one of people) await Object.assign(one, { beforeWrite: undefined }).reload(UPDATED);
  await scene.until(() => people.every(({ status }) => status.games === 1));
  expect(people[0].status.result).toEqual(dan.status.result);
  scene.expectOneHistory();
});

test.each([UPDATED, { unanimousUpTo: 5 }])(
  'a newcomer with the option %o is told so, and is not asked',
  async (given) => {
    const scene = new Scene({ isIdle: true });
    const people = await scene.begin(2);
    const zoe = await scene.device('Zoe').open({ name: 'Zoe', ...given });
    await scene.untilShown(zoe, people);
    await scene.approve(people, zoe);
    await scene.pass(5_000);
    expect([zoe.status.reason, zoe.confirms]).toEqual([
      expect.stringContaining('another `unanimousUpTo`'),
      [],
    ]);
  },
);

test('members may differ in other options, and n−f outvote a page that demands more players', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(4);
  const options = [
    { unanimousUpTo: 8 },
    { group: { quotaBytes: 2 ** 21 } },
    { seatsMin: 5 },
    { seatsMin: 5 },
  ];
  for (const [at, one] of people.entries()) await one.reload(options[at]);
  await scene.ready(people);
  await scene.pass(30_000);
  expect(people[3].status).toMatchObject({ games: 0, reason: 'a game needs 5 players' });
  await people[2].reload();
  await scene.until(() => people.every(({ status }) => status.games === 1));
});

test('at the start, other terms show as another fingerprint', async () => {
  const scene = new Scene();
  const [anna, ben] = await scene.meet(2);
  await ben.reload(UPDATED);
  await scene.wait(anna.table.start());
  await scene.until(() => anna.confirms.length > 0 && ben.confirms.length > 0);
  expect(anna.confirms[0].fingerprint).not.toBe(ben.confirms[0].fingerprint);
});

test('an approval outlasts a game of an hour, and an idle break writes nothing', async () => {
  const { rules, release } = heldGames();
  const scene = new Scene({ rules });
  const people = await scene.begin(4);
  const zoe = await scene.admit('Zoe', people);
  scene.skippedMs += 3_600_000;
  scene.isIdle = true;
  release();
  await scene.until(() => zoe.status.state === 'break');
  await scene.pass(10_000);
  const written = [];
  people[0].beforeWrite = (path) => written.push(path);
  await scene.pass(60_000);
  expect(written).toEqual([]);
});

test('a tap and a farewell outlast a week in which all are offline', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(4);
  const [anna, ben, cleo, dan] = people;
  await scene.ready([anna]);
  for (const one of people) one.isOffline = true;
  void dan.table.leave();
  await scene.pass(1_000);
  for (const one of people) Object.assign(one, { isOffline: false }).kill();
  scene.skippedMs += 7 * 86_400_000;
  for (const one of people) await one.open();
  await scene.until(() => dan.status.state === 'ended');
  await scene.ready([ben, cleo]);
  await scene.play([anna]);
  expect([anna.played[0].players.length, dan.disk.names.size]).toEqual([3, 0]);
});

test('a full table refuses an approval, and invalid calls change nothing', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna, ben] = await scene.begin(2, { seatsMax: 2 });
  const zoe = await scene.knock('Zoe', [anna]);
  for (const [call, refusal] of [
    [() => anna.table.approve(zoe.code), { reason: 'full' }],
    [() => anna.table.approve('1234'), { code: 'ERR_USAGE' }],
    [() => anna.table.ready('yes'), { code: 'ERR_USAGE' }],
    [() => anna.table.remove(anna.status.member), { code: 'ERR_USAGE' }],
    [() => anna.table.remove('Ben'), { code: 'ERR_USAGE' }],
    [() => anna.table.setName('Ann'), { reason: 'started' }],
    [() => anna.table.start({ data: 'other' }), { reason: 'started' }],
    [() => anna.table.leave({ forse: true }), { code: 'ERR_USAGE' }],
    [() => anna.table.leave({ force: 1 }), { code: 'ERR_USAGE' }],
    [() => ben.table.start(), { code: 'ERR_USAGE' }],
    [() => zoe.table.ready(), { code: 'ERR_USAGE' }],
    [() => zoe.table.approve(zoe.code), { code: 'ERR_USAGE' }],
  ])
    await expect(scene.wait(call()), `${call}`).rejects.toMatchObject(refusal);
  expect([anna.status.state, anna.record.table.votes]).toEqual(['break', []]);
  await scene.wait(anna.table.close());
  await expect(anna.table.leave()).rejects.toMatchObject({ code: 'ERR_CLOSED' });
  expect((await anna.open()).status.state).toBe('break');
});

test('before the start a table is a lobby: guests rename and leave, and the host removes and cancels', async () => {
  const scene = new Scene();
  const [anna, ben, cleo, dan] = await scene.meet(4);
  await scene.wait(ben.table.setName('Benno'));
  await scene.leave(cleo);
  await scene.remove([anna], 'Dan');
  await scene.until(() => ben.names.join() === 'Anna,Benno' && dan.status.error?.reason === 'removed');
  await scene.leave(anna);
  await scene.until(() => ben.status.error?.reason === 'cancelled');
  await scene.leave(ben, dan);
  expect(scene.devices.map(({ disk }) => disk.names.size)).toEqual([0, 0, 0, 0]);
});
