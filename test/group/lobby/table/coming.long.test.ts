// Newcomers, new phones, and members that were away.
import { expect, test } from 'vitest';
import { hesitate, never, pointsOf, Scene } from './scene.ts';

test('a latecomer gets in with n−f votes after the host has gone, and misses no game', async () => {
  const scene = new Scene();
  const [host, ...people] = await scene.begin(5);
  await scene.leave(host);
  const zoe = await scene.knock('Zoe', people);
  const answer = hesitate(zoe);
  await scene.approve(people.slice(0, 2), zoe);
  await scene.play(people, 2);
  expect(zoe.status.state).toBe('knocking');
  // The first two votes have outlasted two games.
  await scene.until(() => people[3].status.knocks[0].approvedBy.length === 2);
  await scene.approve([people[2]], zoe);
  await scene.until(() => zoe.confirms.length === 1);
  await scene.pass(10_000);
  expect(zoe.confirms[0].fingerprint).toBe(people[0].status.fingerprint);
  answer(true);
  await scene.play([...people, zoe], 2);
  expect(pointsOf(zoe)).toBe(zoe.game - zoe.played[0].number);
  scene.expectOneHistory();
  scene.expectNothingLogged();
});

test('a new phone takes over the seat and the score of its name, and the old phone learns that', async () => {
  const scene = new Scene();
  const [anna, ben, cleo, dan] = await scene.begin(4);
  await scene.play([ben], 2);
  const { member } = ben.status;
  ben.kill();
  const rest = [anna, cleo, dan];
  const phone = await scene.knock('ben', rest);
  expect(anna.status.knocks).toMatchObject([{ name: 'ben', replaces: member }]);
  await scene.approve(rest, phone);
  await scene.play([...rest, phone]);
  expect(phone.status.member).toBe(member);
  expect(pointsOf(phone)).toBeGreaterThanOrEqual(2);
  expect(anna.names).toEqual(['Anna', 'Ben', 'Cleo', 'Dan']);

  scene.isIdle = true;
  await ben.open();
  await scene.until(() => ben.status.error?.reason === 'removed');
  await scene.pass(15_000);
  expect([ben.status.state, ben.folders.size, anna.status.knocks]).toEqual(['unnamed', 1, []]);
  await scene.leave(ben);
  expect(ben.disk.names.size).toBe(0);
  scene.expectOneHistory();
});

test('a member whose seat was freed knocks again, and has its score', async () => {
  const scene = new Scene();
  const people = await scene.begin(5);
  const eva = people.pop();
  await scene.play(people);
  const { member } = eva.status;
  eva.isOffline = true;
  await scene.remove(people, 'Eva');
  await scene.until(() => people[0].names.length === 4);
  const points = people[0].status.result.scores[member];
  eva.isOffline = false;
  await scene.until(() => eva.status.state === 'unnamed');
  await scene.wait(eva.table.setName('Eva'));
  await scene.untilShown(eva, people);
  await scene.approve(people.slice(1), eva);
  await scene.play([...people, eva], 3);
  expect(eva.status.member).toBe(member);
  expect(pointsOf(eva)).toBeGreaterThan(points);
  expect(people[0].confirms).toHaveLength(1);
  scene.expectOneHistory();
});

test('the only member of a table moves to a new phone, although its first certificate is lost', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna] = await scene.begin(1);
  const phone = await scene.knock('Anna', [anna]);
  phone.isOffline = true;
  await scene.approve([anna], phone);
  await scene.pass(3_000);
  expect(anna.status.state).toBe('unnamed');
  phone.isOffline = false;
  await scene.until(() => phone.status.state === 'break');
});

test('the table never depends on more than one newcomer who may walk away', async () => {
  const scene = new Scene();
  const people = await scene.begin(4);
  const idle = [];
  for (const name of ['Pia', 'Rex', 'Sam']) idle.push(await scene.knock(name, people));
  const answers = new Map(idle.map((device) => [device.name, hesitate(device)]));
  await scene.approve(people, ...idle);
  await scene.until(() => people[0].names.length > 4);
  await scene.play(people, 2);
  expect(people[0].names).toHaveLength(5);
  // Once the first takes part, the next follows without another vote.
  answers.get(people[0].names[4])(true);
  await scene.until(() => people[0].names.length > 5);
  scene.expectOneHistory();
});

test.each([
  ['has not answered', never],
  ['has declined', () => false],
])('a newcomer who %s frees its seat in a unanimous list by leaving', async (_, accepts) => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(2);
  const zoe = await scene.admit('Zoe', people, (device) => Object.assign(device, { accepts }));
  await scene.until(() => zoe.confirms.length === 1);
  await scene.pass(1_000);
  await scene.leave(zoe);
  await scene.ready(people);
  await scene.play(people);
  expect([people[0].names, zoe.played, zoe.disk.names.size]).toEqual([['Anna', 'Ben'], [], 0]);
});

test('whoever has declined the true list by mistake is told so, and is asked again after `setName`', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna, ben] = await scene.meet(2);
  ben.accepts = () => ben.confirms.length > 1;
  await scene.wait(anna.table.start());
  await scene.pass(10_000);
  expect(ben.status).toMatchObject({ state: 'knocking', reason: expect.stringContaining('declined') });
  await scene.wait(ben.table.setName('Ben'));
  await scene.until(() => ben.status.state === 'break');
});

test('a newcomer who reads slowly sees the fingerprint that the others show', async () => {
  const scene = new Scene();
  const people = await scene.begin(5);
  const [anna] = people;
  const zoe = await scene.knock('Zoe', people);
  const answer = hesitate(zoe);
  await scene.approve(people, zoe);
  await scene.until(() => zoe.confirms.length === 1);
  await scene.play(people, 2);
  expect(zoe.confirms.map(({ fingerprint }) => fingerprint)).toEqual([anna.status.fingerprint]);

  // Sittings that only claim this fingerprint, or have no valid result, are not offered.
  scene.passes = ({ from }, to) => to !== zoe || from.name === 'stranger';
  await zoe.reload();
  await scene.forge({ ...anna.storedSitting, result: '{"games":999}' });
  await scene.forge({ ...anna.storedSitting, isChange: true, result: '{' });
  await scene.pass(2_000);
  expect(zoe.confirms).toHaveLength(1);
  scene.passes = () => true;
  await scene.until(() => zoe.confirms.length === 2);

  await scene.leave(people.pop());
  await scene.until(
    () => anna.names.length === 5 && zoe.confirms.at(-1).fingerprint === anna.status.fingerprint,
  );
  answer(true);
  await scene.play([...people, zoe], 2);
  scene.expectOneHistory();
});

test('a member that sleeps through three changes of seats catches up without a tap', async () => {
  const scene = new Scene();
  const people = await scene.begin(6);
  const sleeper = people.pop();
  sleeper.kill();
  for (const name of ['Zoe', 'Max']) {
    const newcomer = await scene.admit(name, people);
    people.push(newcomer);
    await scene.play(people);
  }
  await scene.leave(people.shift());
  await scene.play(people);
  await sleeper.open();
  await scene.play([...people, sleeper]);
  expect([sleeper.names, sleeper.confirms.length]).toEqual([people[0].names, 1]);
  scene.expectOneHistory();
});

test('a guest that sleeps through the start gets its seat at the door', async () => {
  const scene = new Scene();
  const people = await scene.meet(4);
  people[3].isOffline = true;
  await scene.wait(people[0].table.start());
  await scene.play(people.slice(0, 3), 2);
  people[3].isOffline = false;
  await scene.play(people, 2);
  scene.expectOneHistory();
});

test('a guest that was seated unseen, and has missed the final list, knocks', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna, ben, cleo] = await scene.meet(3);
  await scene.until(() => cleo.status.state === 'seated');
  cleo.isOffline = true;
  await scene.remove([anna], 'Cleo');
  await scene.wait(anna.table.start());
  await scene.until(() => ben.status.state === 'break');
  cleo.isOffline = false;
  await scene.untilShown(cleo, [anna, ben]);
  await scene.approve([anna, ben], cleo);
  await scene.until(() => cleo.status.state === 'break');
});

test('a member that has missed more changes than are kept is told so, leaves by force, and knocks', async () => {
  const scene = new Scene({ thinkMs: 0 });
  const people = await scene.begin(4);
  scene.isIdle = true;
  await scene.until(() => people.every(({ status }) => status.games === 1));
  const dan = people.pop();
  dan.kill();
  for (let change = 0; change < 9; change += 1) {
    const phone = await scene.admit(people[0].name, people);
    await scene.until(() => phone.status.state === 'break');
    await scene.wait(people.shift().table.close());
    people.push(phone);
  }
  await dan.open();
  await scene.until(() => /leave with `force`/.test(dan.status.reason));
  expect(dan.storedSitting.number).toBe(2);

  const leaving = dan.table.leave();
  await scene.pass(3_000);
  await scene.wait(Promise.all([leaving, dan.table.leave({ force: true })]));
  expect(dan.disk.names.size).toBe(0);
  await dan.open({ name: 'Dan' });
  await scene.untilShown(dan, people);
  await scene.approve(people, dan);
  await scene.until(() => dan.status.state === 'break');
  expect(pointsOf(dan)).toBe(1);
});

test('a member keeps the last eight changes', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna] = await scene.begin(1);
  for (let visit = 0; visit < 5; visit += 1) {
    const guest = await scene.admit('Zoe', [anna]);
    await scene.until(() => guest.status.state === 'break');
    await scene.leave(guest);
  }
  expect([anna.storedSitting.number, anna.record.table.kept.length]).toEqual([11, 8]);
});
