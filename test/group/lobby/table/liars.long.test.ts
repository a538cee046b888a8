// Members that lie, keys that were retired, and relays that cheat.
import { expect, test } from 'vitest';
import { decodeCertificate, follows } from '../../../../src/group/lobby/table/certificate.ts';
import { firstSitting, NOBODY } from '../../../../src/group/lobby/table/sitting.ts';
import { generateKey } from '../../../../src/group.ts';
import { variants } from '../../../kit/runs.ts';
import { heldGames, hesitate, Scene } from './scene.ts';

const puppet = (name) => ({ name, publicKey: generateKey().publicKey, isAwaited: false, isLeaving: false });
const seatFor = ({ name, record }) => ({ ...puppet(name), publicKey: record.key.publicKey, isAwaited: true });

/** Lets a person read for a moment, and accept only the list that `other` shows then. */
const comparingWith = (scene, other) => (device) => {
  device.accepts = ({ fingerprint }) =>
    new Promise((answer) => scene.world.after(400, () => answer(fingerprint === other.status.fingerprint)));
};

test('a lying host has one vote, and changes no seat and no score', async () => {
  const { rules, release } = heldGames();
  const scene = new Scene({ rules });
  const [host, ...people] = await scene.begin(4);
  const { key, sitting, say, sayBytes } = await scene.takeOver(host);
  const [ben, zoe, max] = ['Ben', 'Zoe', 'Max'].map(puppet);
  for (const votes of [
    [zoe, zoe, zoe],
    [ben, zoe, max, { name: 'Cleo', publicKey: NOBODY }],
  ])
    await say({ kind: 'votes', votes });
  for (const junk of [[], [1], [1, 255, 1], [3], [4, 7], [6], [7], [9]]) await sayBytes(junk);
  for (let time = 0; time < 3; time += 1) await say({ kind: 'returned', hash: NOBODY });
  await say({ kind: 'signed', signature: new Uint8Array(64) });
  const forged = { ...scene.falseSuccessorOf(sitting), isChange: true, seats: [sitting.seats[0], zoe, max] };
  for (const keys of [[], [key], [key, key, key]]) await scene.forge(forged, sitting, keys);
  await scene.pass(5_000);
  release();
  await scene.play(people, 2);
  for (const { names, confirms, status } of people)
    expect([names, confirms.length, status.games]).toEqual([['Anna', 'Ben', 'Cleo', 'Dan'], 1, 2]);
  scene.expectOneHistory();
});

test.each([
  ['a result', () => ({ number: 2, games: 1, result: '{"games":1,"scores":{"x":9}}' })],
  ['a result, in its first sitting', () => ({ result: '{"games":1,"scores":{"x":9}}' })],
  [
    'a past of all guests',
    ({ seats }) => ({ number: 2, seats: seats.map((one) => ({ ...one, isAwaited: false })) }),
  ],
  ["a guest's farewell", ({ seats }) => ({ seats: seats.with(1, { ...seats[1], isLeaving: true }) })],
  ['a number that soon overflows', () => ({ number: 2 ** 32 - 1 })],
])('a lying host cannot begin a table with %s', async (_, lieAbout) => {
  const scene = new Scene({ isIdle: true });
  const [host, ...guests] = await scene.meet(4);
  await scene.until(() => guests.every(({ status }) => status.state === 'seated'));
  const terms = { unanimousUpTo: 3, payloadBytes: 3_000 };
  const first = firstSitting({ seats: host.status.seats, data: '' }, 32, terms);
  host.kill();
  await scene.until(() => guests.every(({ status }) => status.waitingFor === 'host'));
  await scene.forge({ ...first, ...lieAbout(first) });
  await scene.pass(2_000);
  expect(guests.flatMap(({ confirms }) => confirms)).toEqual([]);
  await scene.forge(first);
  await scene.until(() => guests.every(({ status }) => status.state === 'break'));
});

test('a newcomer declines a false list, and still gets the true one', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(2);
  const zoe = await scene.knock('Zoe', people, comparingWith(scene, people[0]));
  const forged = scene.falseSuccessorOf(people[0].storedSitting);
  await scene.forge({ ...forged, number: 2 ** 31, isChange: true, seats: [puppet('Anna'), seatFor(zoe)] });
  await scene.until(() => zoe.confirms.length === 1 && zoe.status.state === 'knocking');
  await scene.approve(people, zoe);
  await scene.until(() => zoe.status.state === 'break');
  expect([zoe.status.games, zoe.names]).toEqual([0, ['Anna', 'Ben', 'Zoe']]);
});

test('two liars cannot vote out the members that a relay silences', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(7);
  const [liars, victims] = [people.slice(0, 2), people.slice(5)];
  for (const victim of victims) victim.isOffline = true;
  for (const { name } of victims) await scene.remove(liars, name);
  await scene.ready(people.slice(0, 5));
  await scene.until(() => people[2].status.games === 1);
  await scene.pass(5_000);
  expect(people[2].names).toHaveLength(7);
});

test('nobody plays in a list that withstands fewer liars before confirming, and whoever declines can leave', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(7);
  const [cleo, dan] = people.slice(2);
  const answers = people.map(hesitate);
  await scene.ready(people.slice(0, 4));
  await scene.leave(people.pop());
  await dan.reload();
  await scene.pass(3_000);
  for (const { status, confirms, sittings } of people) {
    expect([status.state, confirms.at(-1).seats.length]).toEqual(['confirming', 6]);
    expect(sittings.filter(({ number }) => number > 1)).toEqual([]);
  }
  const others = people.filter((one) => one !== cleo);
  for (const [at, one] of people.entries()) answers[at](one !== cleo);
  await scene.ready(others);
  await scene.until(() => cleo.status.games === 1);
  expect([cleo.status.state, cleo.status.error.reason, cleo.played]).toEqual(['confirming', 'declined', []]);
  await scene.leave(cleo);
  scene.expectOneHistory();
});

test('neither replayed packets nor lapsed votes seat anybody', async () => {
  const scene = new Scene({ isIdle: true, thinkMs: 0 });
  const people = await scene.begin(4);
  const [anna, ben, cleo, liar] = people;
  const packets = [];
  scene.relay = (packet) => {
    packets.push(packet);
    scene.deliver(packet);
  };
  const zoe = await scene.admit('Zoe', people);
  await scene.until(() => zoe.status.state === 'break');
  await scene.remove(people, 'Zoe');
  await scene.until(() => zoe.status.state === 'unnamed');
  await scene.pass(1_000);
  const currentRoom = packets.findLast(({ to }) => to !== 'door').room;
  for (const [at, packet] of packets.splice(0).entries())
    for (const room of [packet.room, currentRoom]) scene.deliver({ ...packet, room }, at);
  // The relay can show an old knock.
  await scene.until(() => liar.status.knocks.length === 1);
  await scene.approve([liar], zoe);
  await scene.pass(5_000);
  expect([anna.names.length, zoe.status.state]).toEqual([4, 'unnamed']);

  const max = await scene.knock('Max', people);
  await scene.approve([anna, ben], max);
  scene.isIdle = false;
  await scene.ready(people);
  await scene.play(people, 2);
  scene.skippedMs += 600_000;
  await scene.play(people);
  await scene.approve([cleo], max);
  await scene.play(people, 2);
  expect(anna.names).toHaveLength(4);

  // Whoever knocks again is not offered its old sitting, whose storage it has deleted.
  await scene.wait(zoe.table.setName('Zoe'));
  await scene.forge(zoe.sittings[0]);
  await scene.pass(500);
  expect([zoe.status.state, zoe.confirms.length]).toEqual(['knocking', 1]);
});

test("a liar's false signature gets into no certificate, although it comes first", async () => {
  const scene = new Scene({ isIdle: true, rules: async () => null });
  const [liar, ...people] = await scene.begin(4);
  const { say, sitting } = await scene.takeOver(liar);
  await say({ kind: 'signed', signature: new Uint8Array(64) });
  await say({ kind: 'choice', plays: false });
  await scene.ready(people);
  await scene.until(() => people[0].status.games === 1);
  const certificate = decodeCertificate(Buffer.from(people[0].record.table.kept.at(-1), 'hex'));
  expect(await follows(scene.parsed, sitting, certificate, () => true)).toBe(true);
});

test.each(['Zoe', 'ZOE'])(
  'of the rivals Zoe and %s one gets a seat, although a liar votes for both',
  async (second) => {
    const scene = new Scene({ isIdle: true });
    const [liar, ...people] = await scene.begin(4);
    const rivals = [await scene.knock('Zoe', people), await scene.knock(second, people)];
    expect(rivals[0].code).not.toBe(rivals[1].code);
    // The later tap replaces the earlier.
    for (const rival of rivals) await scene.approve(people.slice(1), rival);
    await scene.pass(2_000);
    await scene.approve([people[0]], rivals[0]);
    await (await scene.takeOver(liar)).say({ kind: 'votes', votes: rivals.map(seatFor) });
    await scene.until(() => rivals[1].status.state === 'break');
    await scene.pass(3_000);
    expect([people[0].names.length, rivals[0].status.state]).toEqual([5, 'knocking']);
  },
);

test('retired keys fork the table for nobody but a member that has slept since they were a quorum', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(4);
  const dan = people[3];
  const old = dan.storedSitting;
  const sleeper = scene.device('Dan');
  sleeper.disk.copyFrom(dan.disk);
  const keys = [];
  for (const at of [0, 1, 2]) {
    keys.push(await scene.keyOf(people[at]));
    people[at].kill();
    people[at] = await scene.admit(people[at].name, people.toSpliced(at, 1));
    await scene.until(() => people[at].status.state === 'break');
  }
  const fork = scene.falseSuccessorOf(old);
  const zoe = await scene.knock('Zoe', people, comparingWith(scene, dan));
  const seats = [...fork.seats.map((seat) => ({ ...seat, isAwaited: false })), seatFor(zoe)];
  for (const number of [old.number + 1, dan.storedSitting.number + 1, 5_000]) {
    await scene.forge({ ...fork, number }, old, keys);
    await scene.forge({ ...fork, number, isChange: true, seats }, old, keys);
    await scene.pass(500);
  }
  expect(people.map(({ status }) => status.games)).toEqual([0, 0, 0, 0]);
  // Old signatures do not spare a newcomer the check.
  expect([zoe.confirms.length, zoe.sittings]).toEqual([3, []]);

  scene.passes = ({ from }, to) => from !== sleeper && (to !== sleeper || from.name === 'stranger');
  await sleeper.open();
  await scene.forge(fork, old, keys.slice(0, 2));
  await scene.pass(2_000);
  expect(sleeper.status.games).toBe(0);
  await scene.forge(fork, old, keys);
  await scene.until(() => sleeper.status.result?.games === 999);
  expect(sleeper.status.fingerprint).not.toBe(dan.status.fingerprint);
});

test.each(
  variants([
    ['passes half of the packets', 1],
    ['is dead', 0],
  ]),
)('a farewell, a newcomer and a sleeper need only one relay, if the other %s', async (_, share) => {
  const scene = new Scene({ relays: ['bad', 'good'], isIdle: true });
  const people = await scene.begin(5);
  const rooms = { bad: new Set(), good: new Set() };
  scene.relay = (packet) => {
    rooms[packet.relay].add(packet.room);
    if (packet.relay === 'good' || scene.world.prng.chance(share, 2)) scene.deliver(packet);
  };
  await scene.leave(people.pop());
  const [sleeper, ...awake] = people;
  sleeper.isOffline = true;
  const zoe = await scene.admit('Zoe', awake);
  await scene.until(() => zoe.status.state === 'break');
  await scene.ready([...awake, zoe]);
  await scene.until(() => zoe.status.games === 1);
  sleeper.isOffline = false;
  await scene.until(() => sleeper.status.games === 1);
  expect([...rooms.bad].filter((room) => rooms.good.has(room))).toEqual([]);
});

test("a liar's farewell comes before the game or after it, and never cancels it", async () => {
  const sizes = new Set();
  for (const lateMs of [0, 200, 400, 600, 1_500]) {
    const scene = new Scene({ seed: lateMs + 1, thinkMs: 0, isIdle: true });
    const [liar, ...people] = await scene.begin(5);
    const { say } = await scene.takeOver(liar);
    for (let time = 0; time < 4; time += 1) await say({ kind: 'begin' });
    await say({ kind: 'choice', plays: false });
    await scene.pass(2_000);
    expect(people[0].status.state).toBe('break');
    await scene.ready(people);
    await scene.pass(lateMs);
    await say({ kind: 'farewell' });
    await scene.until(() => people.every(({ status }) => status.games === 1 && status.seats.length === 4));
    expect(people.map(({ played }) => played.length)).toEqual([1, 1, 1, 1]);
    sizes.add(people[0].played[0].seats.length);
    scene.expectOneHistory();
  }
  expect([...sizes].sort()).toEqual([4, 5]);
});

test('a liar that repeats its farewell and its call for answers costs each member two answers', async () => {
  const scene = new Scene({ isIdle: true });
  const [liar, ben, , dan] = await scene.begin(4);
  dan.kill();
  const { say } = await scene.takeOver(liar);
  const sent = [];
  const { group } = ben;
  const sayOwn = group.say.bind(group);
  group.say = (message) => sent.push(message.kind) && sayOwn(message);
  for (let time = 0; time < 10; time += 1)
    for (const message of [{ kind: 'farewell' }, { kind: 'answer', rollCall: 255 }]) {
      await say(message);
      await scene.pass(1_000);
    }
  expect([sent, ben.names.length]).toEqual([['answer', 'answer'], 4]);
});

test('a liar can neither begin a game with too few players, nor take back its yes', async () => {
  const scene = new Scene({ isIdle: true, options: { seatsMin: 3 } });
  const [liar, ben, cleo, dan] = await scene.begin(4);
  const { say } = await scene.takeOver(liar);
  await say({ kind: 'choice', plays: true });
  await say({ kind: 'begin' });
  await scene.ready([ben]);
  await scene.ready([cleo], false);
  await scene.pass(40_000);
  expect(ben.status.state).toBe('break');
  await say({ kind: 'choice', plays: false });
  await scene.ready([dan]);
  await scene.play([ben]);
  expect(ben.played[0].players).toHaveLength(3);
});

test('a liar that ignores a farewell is named, and delays it only until it is voted out', async () => {
  const scene = new Scene({ isIdle: true });
  const [liar, ...people] = await scene.begin(4);
  await scene.takeOver(liar);
  const leaving = people[2].table.leave();
  await scene.pass(30_000);
  for (const { status } of people) {
    expect(status.seats[0].isPresent).toBe(true);
    expect(status.reason).toBe('a farewell waits until these answer or are removed: Anna');
  }
  await scene.remove(people, 'Anna');
  await scene.wait(leaving);
});
