// People who leave before they have taken a seat. A `leave` that resolves must leave a table that can go on.
import { describe, expect, test } from 'vitest';
import { heldGames, never, Scene } from './scene.ts';

const approvals = ({ status }) => status.knocks.map(({ approvedBy }) => approvedBy.length);

/** The stayers are alone on the seats, and finish another game. */
async function expectToGoOn(scene, stayers, ...leavers) {
  const names = stayers.map(({ name }) => name).join();
  await scene.pass(2_000);
  await scene.until(() => stayers.every((one) => one.names.join() === names && one.status.state === 'break'));
  const { games } = stayers[0].status;
  await scene.ready(stayers);
  await scene.until(() => stayers.every(({ status }) => status.games > games));
  expect([stayers[0].names.join(), ...leavers.map(({ disk }) => disk.names.size)]).toEqual([
    names,
    ...leavers.map(() => 0),
  ]);
}

/** Calls `leave`, and checks that it is still waiting after a minute. The result holds its promise. */
async function expectToWait(scene, leaver, reason) {
  const leaving = leaver.table.leave();
  await scene.pass(60_000);
  expect(leaver.status).toMatchObject({ state: 'leaving', reason: expect.stringContaining(reason) });
  return { leaving };
}

/** Sends a true knock again, every second. */
function replayKnock(scene, key, name = 'Zoe') {
  void scene.door.greet(key, { kind: 'knock', name });
  scene.world.after(1_000, () => replayKnock(scene, key, name));
}

/** Two play a game that lasts until `release`, and have approved Zoe. */
async function approvedInGame() {
  const { rules, release } = heldGames();
  const scene = new Scene({ rules, isIdle: true });
  const people = await scene.begin(2);
  await scene.ready(people);
  await scene.play(people);
  const zoe = await scene.admit('Zoe', people);
  await scene.until(() => approvals(people[0])[0] === 2);
  return { scene, people, zoe, key: await scene.keyOf(zoe), release };
}

describe('a knocker', () => {
  test('that has left is not listed again, whatever replays, reloads and late taps follow', async () => {
    const { scene, people, zoe, key, release } = await approvedInGame();
    replayKnock(scene, key);
    await scene.world.wait(zoe.table.leave(), 3_000);
    for (const one of people) await one.reload();
    await scene.approve(people, zoe);
    await scene.pass(3_000);
    expect(people.map(approvals)).toEqual([[], []]);
    release();
    await expectToGoOn(scene, people, zoe);
  });

  test('whose knock has lapsed has no approvals, and a replay revives none', async () => {
    const { scene, people, zoe, key, release } = await approvedInGame();
    zoe.kill();
    await scene.until(() => people.every((one) => approvals(one).length === 0));
    await scene.approve(people, zoe);
    await scene.pass(11_000);
    replayKnock(scene, key);
    await scene.pass(3_000);
    expect(people.map(approvals)).toEqual([[0], [0]]);
    release();
    await expectToGoOn(scene, people);
  });

  test('that goes on knocking keeps its approvals across reloads', async () => {
    const { scene, people, zoe, release } = await approvedInGame();
    for (const one of [...people, zoe]) await one.reload();
    await scene.pass(15_000);
    release();
    await scene.until(() => zoe.status.state === 'break');
  });

  test('whose knock has lapsed while the pages were closed has no approvals, and a replay revives none', async () => {
    const { scene, people, zoe, key, release } = await approvedInGame();
    for (const one of [zoe, ...people]) one.kill();
    await scene.pass(11_000);
    replayKnock(scene, key);
    for (const one of people) await one.open();
    await scene.pass(5_000);
    expect(people.map(approvals)).toEqual([[0], [0]]);
    release();
    await expectToGoOn(scene, people);
  });

  test('that has waited for long keeps its approvals across reloads', async () => {
    const { scene, people, zoe, release } = await approvedInGame();
    await scene.pass(60_000);
    for (const one of people) one.kill();
    await scene.pass(4_000);
    for (const one of people) await one.open();
    await scene.pass(15_000);
    release();
    await scene.until(() => zoe.status.state === 'break');
  });

  test.each([-400, -100, 0, 100, 400])('leaves %i ms after the last approval', async (afterMs) => {
    const scene = new Scene({ isIdle: true });
    const people = await scene.begin(2);
    const zoe = await scene.knock('Zoe', people, (device) => Object.assign(device, { accepts: never }));
    if (afterMs >= 0) await scene.approve(people, zoe);
    await scene.pass(Math.max(0, afterMs));
    const leaving = zoe.table.leave();
    await scene.pass(Math.max(0, -afterMs));
    if (afterMs < 0) await scene.approve(people, zoe);
    await scene.wait(leaving);
    await expectToGoOn(scene, people, zoe);
  });

  test('waits while votes for it are under way, although a member answers at the door', async () => {
    const scene = new Scene({ isIdle: true });
    const [anna, ben] = await scene.begin(2);
    const zoe = await scene.knock('Zoe', [anna, ben]);
    ben.isOffline = true;
    await scene.approve([anna, ben], zoe);
    const { leaving } = await expectToWait(scene, zoe, 'answer: Anna, Ben');
    ben.isOffline = false;
    await scene.wait(leaving);
    await expectToGoOn(scene, [anna, ben], zoe);
  });

  test('that was seated while offline waits, also after a reload, and gives the seat up', async () => {
    const scene = new Scene({ isIdle: true });
    const people = await scene.begin(2);
    const zoe = await scene.knock('Zoe', people);
    await scene.pass(1_000);
    zoe.isOffline = true;
    await scene.approve(people, zoe);
    await zoe.reload();
    await expectToWait(scene, zoe, 'the others');
    await zoe.reload();
    zoe.isOffline = false;
    await scene.until(() => !zoe.isOpen);
    await expectToGoOn(scene, people, zoe);
    expect(zoe.confirms).toEqual([]);
  });

  test('whose line goes dead does not take the pause after a long certificate for answers', async () => {
    const scene = new Scene({ isIdle: true, rules: async () => 'r'.repeat(4_000) });
    const people = await scene.begin(3, { data: 'd'.repeat(4_000) });
    await scene.ready(people);
    await scene.until(() => people.every(({ status }) => status.games === 1));
    await scene.leave(people.pop());
    const zoe = await scene.knock('Zoe', people);
    await scene.until(() => zoe.record.isAnswered);
    zoe.isOffline = true;
    await scene.approve(people, zoe);
    const { leaving } = await expectToWait(scene, zoe, 'answer');
    zoe.isOffline = false;
    await scene.wait(leaving);
    await expectToGoOn(scene, people, zoe);
  });

  test.each([
    ['has not seen', false],
    ['has seen', true],
  ])('that %s the list before its own is not let go by a member that is behind', async (_, hasSeen) => {
    const scene = new Scene({ isIdle: true });
    const people = await scene.begin(4);
    const dan = people.pop();
    const zoe = await scene.knock('Zoe', people);
    await scene.pass(2_000);
    dan.isOffline = true;
    scene.passes = (_packet, to) => to !== zoe || hasSeen;
    const max = await scene.admit('Max', people);
    await scene.until(() => max.status.state === 'break');
    await scene.pass(3_000);
    const before = max.storedSitting;
    scene.passes = (_packet, to) => to !== zoe;
    await scene.approve([...people, max], zoe);
    await scene.until(() => max.names.includes('Zoe'));
    for (const one of [...people, max]) one.isOffline = true;
    await scene.pass(1_000);
    scene.passes = () => true;
    dan.isOffline = false;
    const { leaving } = await expectToWait(scene, zoe, 'answer');
    // The others return, and first show Dan the list that he has missed.
    await scene.forge(before);
    await scene.pass(500);
    for (const one of [...people, max]) one.isOffline = false;
    await scene.wait(leaving);
    await expectToGoOn(scene, [...people, dan, max], zoe);
  });

  test('whose page has other terms gives up a seat that it was never asked about', async () => {
    const scene = new Scene({ isIdle: true });
    const people = await scene.begin(2);
    const zoe = await scene.device('Zoe').open({ name: 'Zoe', unanimousUpTo: 5 });
    await scene.untilShown(zoe, people);
    await scene.approve(people, zoe);
    await scene.until(() => people[0].names.length === 3);
    await scene.leave(zoe);
    await expectToGoOn(scene, people, zoe);
  });

  test('gives up its seat even if it calls `leave` after `close`', async () => {
    const scene = new Scene({ isIdle: true });
    const people = await scene.begin(2);
    const zoe = await scene.admit('Zoe', people, (device) => Object.assign(device, { accepts: never }));
    await scene.until(() => zoe.confirms.length === 1);
    await scene.wait(zoe.table.close());
    await scene.leave(zoe);
    await expectToGoOn(scene, people, zoe);
  });

  test('takes back its knock if it calls `close` and `leave` before the first answer', async () => {
    const scene = new Scene({ isIdle: true });
    const people = await scene.begin(2);
    const zoe = await scene.device('Zoe').open({ name: 'Zoe' });
    await scene.wait(zoe.table.close());
    expect(zoe.record.isAnswered).toBeUndefined();
    await scene.leave(zoe);
    await scene.pass(2_000);
    for (const one of people) await scene.approve([one], ...one.status.knocks);
    await expectToGoOn(scene, people, zoe);
  });

  test('that was voted out before is seated again as it leaves', async () => {
    const scene = new Scene({ isIdle: true });
    const people = await scene.begin(4);
    const dan = people.pop();
    await scene.remove(people, 'Dan');
    await scene.until(() => dan.status.state === 'unnamed');
    await scene.wait(dan.table.setName('Dan'));
    await scene.untilShown(dan, people);
    await scene.approve(people, dan);
    await scene.leave(dan);
    await expectToGoOn(scene, people, dan);
  });

  test('outwaits its knock if a member has closed its tab', async () => {
    const scene = new Scene({ isIdle: true });
    const [anna, ben] = await scene.begin(2);
    const zoe = await scene.knock('Zoe', [anna, ben]);
    ben.kill();
    const beganMs = scene.world.nowMs;
    await scene.world.wait(zoe.table.leave(), 20_000);
    expect(scene.world.nowMs - beganMs).toBeGreaterThan(10_000);
  });

  test('needs no `force` at a table that has ended, or that has never answered', async () => {
    const scene = new Scene({ isIdle: true });
    const people = await scene.begin(2);
    const zoe = await scene.knock('Zoe', people);
    await scene.leave(...people);
    await scene.world.wait(zoe.table.leave(), 1_000);
    const max = await scene.device('Max').open({ name: 'Max' });
    await scene.world.wait(max.table.leave(), 20_000);
    expect([zoe.disk.names.size, max.disk.names.size]).toEqual([0, 0]);
  });
});

describe('at the start', () => {
  test('a guest who has seen the list stays while the others compare the fingerprint', async () => {
    const scene = new Scene({ isIdle: true });
    const [anna, ben, cleo] = await scene.meet(3);
    for (const one of [anna, ben])
      one.accepts = () => new Promise((resolve) => scene.world.after(30_000, () => resolve(true)));
    cleo.accepts = never;
    await scene.wait(anna.table.start());
    await scene.until(() => cleo.confirms.length === 1);
    await scene.leave(cleo);
    await expectToGoOn(scene, [anna, ben], cleo);
  });

  test.each(['Anna', 'Cleo'])('%s leaves as the host starts', async (name) => {
    const scene = new Scene({ isIdle: true });
    const people = await scene.meet(3);
    const leaver = people.find((one) => one.name === name);
    await scene.pass(3_000);
    await scene.wait(Promise.all([people[0].table.start(), leaver.table.leave()]));
    await expectToGoOn(
      scene,
      people.filter((one) => one !== leaver),
      leaver,
    );
  });

  test('a guest does not take a list from before its seat for the answer to its farewell', async () => {
    const scene = new Scene({ isIdle: true });
    const [anna, ben] = await scene.meet(2);
    const cleo = await scene.device('Cleo').open();
    await scene.until(() => cleo.names.length === 2);
    await scene.pass(1_000);
    cleo.lateMs.out = 2_500;
    await scene.wait(cleo.table.setName('Cleo'));
    await scene.pass(200);
    const leaving = cleo.table.leave();
    await scene.until(() => anna.names.length === 3);
    await scene.wait(Promise.all([anna.table.start(), leaving]));
    await expectToGoOn(scene, [anna, ben], cleo);
  });

  test('a guest whose farewell does not reach the host waits, and gives up the seat with which the host starts', async () => {
    const scene = new Scene({ isIdle: true });
    const [anna, ben, cleo] = await scene.meet(3);
    await scene.until(() => cleo.status.state === 'seated');
    cleo.isOffline = true;
    const { leaving } = await expectToWait(scene, cleo, 'the host');
    await scene.wait(anna.table.start());
    await scene.pass(1_000);
    cleo.isOffline = false;
    await scene.wait(leaving);
    await expectToGoOn(scene, [anna, ben], cleo);
  });

  test.each([
    ['returns', (anna) => anna.open()],
    ['returns and cancels', async (anna, scene) => scene.leave(await anna.open())],
  ])('a guest goes on leaving after a reload, until the host %s', async (_, act) => {
    const scene = new Scene({ isIdle: true });
    const [anna, ben] = await scene.meet(2);
    await scene.until(() => ben.status.state === 'seated');
    anna.kill();
    await expectToWait(scene, ben, 'the host');
    await ben.reload({ name: 'Ben' });
    await act(anna, scene);
    await scene.until(() => !ben.isOpen);
    expect([ben.status.error, ben.disk.names.size]).toEqual([undefined, 0]);
  });
});

describe('a former member', () => {
  test('that has the only copy of the next sitting waits for the other', async () => {
    const scene = new Scene({ isIdle: true });
    const [anna, ben] = await scene.begin(2);
    const phone = await scene.knock('Anna', [anna, ben]);
    // Ben gets all but the old phone's signature.
    const { tally } = ben.group;
    const take = tally.take.bind(tally);
    tally.take = (at, message) => (at === 0 && message.kind === 'signed') || take(at, message);
    anna.beforeWrite = (path) => {
      anna.isOffline ||= path.startsWith('/lobby-') && anna.group.tally.isOver;
    };
    await scene.approve([anna, ben], phone);
    await scene.until(() => anna.status.state === 'unnamed');
    const { leaving } = await expectToWait(scene, anna, 'not yet answered');
    Object.assign(anna, { isOffline: false, beforeWrite: undefined });
    await scene.wait(leaving);
    await expectToGoOn(scene, [phone, ben], anna);
  });

  test('that the others have answered once needs nobody to leave on another day', async () => {
    const scene = new Scene({ isIdle: true });
    const people = await scene.begin(4);
    const dan = people.pop();
    await scene.remove(people, 'Dan');
    await scene.until(() => dan.status.state === 'unnamed');
    await scene.pass(3_000);
    for (const one of people) one.kill();
    await dan.reload();
    await scene.world.wait(dan.table.leave(), 1_000);
    expect(dan.disk.names.size).toBe(0);
  });
});
