// What strangers with the link can do at the door.
import { expect, test } from 'vitest';
import { openLobby } from '../../../../src/group/lobby/open.ts';
import { firstSitting } from '../../../../src/group/lobby/table/sitting.ts';
import { generateKey } from '../../../../src/group.ts';
import { deferred } from '../../../../src/node/promises/deferred.ts';
import { never, Scene } from './scene.ts';

/** Runs `send` every `ms`, for ever. */
function repeat(scene, ms, send) {
  send();
  scene.world.after(ms, () => repeat(scene, ms, send));
}

function withPuppets(seats) {
  const puppets = ['Max', 'Pia', 'Rex'].map((name) => ({ name, publicKey: generateKey().publicKey }));
  return firstSitting({ seats: [...seats, ...puppets], data: '' }, 32, {
    unanimousUpTo: 3,
    payloadBytes: 3_000,
  });
}

test('only the host starts the table, although a stranger offers its own list all the time', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.meet(4);
  await scene.pass(2_000);
  const forged = withPuppets(people[0].status.seats);
  repeat(scene, 20, () => scene.forge(forged));
  await scene.pass(3_000);
  expect(people.map(({ status }) => status.state)).toEqual(['seated', 'seated', 'seated', 'seated']);
  await scene.wait(people[0].table.start());
  await scene.until(() => people.every(({ status }) => status.state === 'break'));
  expect(people.flatMap(({ confirms }) => confirms.map(({ seats }) => seats.length))).toEqual([4, 4, 4, 4]);
});

test("the host's list replaces one that a stranger has offered while the host was silent", async () => {
  const scene = new Scene({ isIdle: true });
  const [anna, ben] = await scene.meet(2);
  await scene.until(() => ben.status.state === 'seated');
  ben.accepts = never;
  scene.passes = ({ from }) => from !== anna;
  await scene.until(() => ben.status.waitingFor === 'host');
  await scene.forge(withPuppets(anna.status.seats));
  await scene.until(() => ben.confirms.length === 1);
  scene.passes = () => true;
  await scene.wait(anna.table.start());
  await scene.until(() => ben.confirms.at(-1).fingerprint === anna.status.fingerprint);
});

test('a code that one member types gets a knock past a crowd that fills all places', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(4);
  const keys = Array.from({ length: 20 }, () => generateKey());
  repeat(scene, 4_000, () => keys.map((key) => scene.door.greet(key, { kind: 'knock', name: 'Zoe' })));
  await scene.until(() => people.every(({ status }) => status.knocks.length === 16));
  const zoe = await scene.device('Zoe').open({ name: 'Zoe' });
  await scene.until(() => zoe.status.code !== undefined);
  await scene.wait(people[0].table.approve(zoe.status.code.toLowerCase().replaceAll('-', ' ')));
  await scene.untilShown(zoe, people);
  expect(people.map(({ status }) => status.knocks.length)).toEqual([17, 17, 17, 17]);
  await scene.approve(people.slice(1, 3), zoe);
  await scene.until(() => zoe.status.state === 'break');
});

test('games go on and a sleeper catches up, under a hundred forged sittings a second', async () => {
  const scene = new Scene({ thinkMs: 0 });
  const people = await scene.begin(4);
  const signatures = [0, 1, 2].map((at) => ({ at, signature: scene.world.prng.bytes(64).fill(0, 63) }));
  const sitting = { ...scene.falseSuccessorOf(people[0].storedSitting), number: 999 };
  people[3].kill();
  await scene.play(people.slice(0, 3));
  repeat(scene, 10, () => scene.door.show({ sitting, signatures }));
  await people[3].open();
  await scene.play(people);
  for (const { status, confirms } of people) expect([status.games < 99, confirms.length]).toEqual([true, 1]);
  scene.expectOneHistory();
});

test('a latecomer at a link that `joinLobby` has started is told that nobody answers', async () => {
  const scene = new Scene();
  const anna = scene.device('Anna');
  await scene.invite(anna);
  const { options, platform } = anna.boot();
  const lobby = await scene.wait(openLobby({ ...options, name: 'Anna', confirm: () => true }, platform));
  await scene.wait(lobby.start());
  const zoe = await scene.device('Zoe').open({ name: 'Zoe' });
  await scene.until(() => zoe.status.reason.startsWith('nobody answers'));
  expect(zoe.status.state).toBe('knocking');
});

test.each([
  ['is full', { seatsMax: 2 }],
  ['has its name', {}],
])('a new phone goes on knocking while one of two relays replays a lobby that %s', async (_, invitation) => {
  const scene = new Scene({ isIdle: true, relays: ['good', 'bad'] });
  const people = await scene.meet(2, invitation);
  const [recorded, beganMs] = [[], scene.world.nowMs];
  scene.relay = (packet) => {
    if (packet.relay === 'bad' && packet.to === 'guests')
      recorded.push([packet, scene.world.nowMs - beganMs]);
    scene.deliver(packet);
  };
  // A visitor has the host send its list.
  await scene.device('Max').open();
  await scene.pass(15_000);
  scene.relay = (packet) => scene.deliver(packet);
  await scene.wait(people[0].table.start());
  await scene.until(() => people.every(({ status }) => status.state === 'break'));
  const phone = await scene.device('phone').open({ name: 'Ben' });
  for (const [packet, afterMs] of recorded) scene.deliver(packet, afterMs);
  await scene.pass(20_000);
  expect([phone.status.state, people[0].status.knocks.length]).toEqual(['knocking', 1]);
});

test.each(['in the lobby', 'after the start', 'when all have gone'])(
  'an open link without a name causes few packets %s',
  async (when) => {
    const scene = new Scene({ isIdle: true });
    const people = await (when === 'in the lobby' ? scene.meet(4) : scene.begin(4));
    if (when === 'when all have gone') for (const one of people) one.kill();
    let packets = 0;
    scene.relay = (packet) => {
      packets += Number(packet.from.name === 'Max' || (packet.to === 'door' && when !== 'in the lobby'));
      scene.deliver(packet);
    };
    const max = await scene.device('Max').open();
    await scene.pass(20_000);
    packets = 0;
    await scene.pass(60_000);
    // An idle member sends 22 a minute, beside the probes of its two connections, which this page has too.
    expect([max.status.state, packets <= 14]).toEqual(['unnamed', true]);
  },
);

/** Four people in a break. `holdMs` tells how far the door of one yields. */
async function tableOf(given) {
  const scene = new Scene({ isIdle: true, ...given });
  const cards = new Map();
  const optionsFor = scene.optionsFor.bind(scene);
  scene.optionsFor = (device, guard) =>
    optionsFor(device, (inner) => ({
      ...guard(inner),
      listen(onPacket, self, cardFor) {
        if (self === 'door') cards.set(device, cardFor);
        return guard(inner).listen(onPacket, self);
      },
    }));
  const people = await scene.begin(4);
  return { scene, people, holdMs: (device) => cards.get(device).yields() };
}

test('the door leaves the line to a group that connects, plays or catches up', async () => {
  const { scene, people, holdMs } = await tableOf({ rules: never });
  const [anna, ben] = people;
  const newcomer = await scene.knock('Eve', people);
  expect([anna, newcomer].map(holdMs)).toEqual([0, 0]);
  await scene.ready(people);
  await scene.until(() => people.every(({ status }) => status.state === 'playing'));
  await scene.pass(1_000);
  expect(holdMs(anna)).toBe(4_000);
  anna.isOffline = true;
  await scene.pass(15_000);
  expect([anna, ben].map(holdMs)).toEqual([0, 4_000]);
  await anna.open();
  await scene.pass(1_000);
  expect(holdMs(anna)).toBe(15_000);
});

test.each([
  [0, false],
  [60, true],
])(
  'after a game that ends with %i long messages, a seat that comes 40 s late plays the next: %s',
  async (count, plays) => {
    const games = [];
    const flood = deferred();
    async function rules(group, _last, game) {
      games[game.number] = game.players.length;
      if (game.number > 1) return never();
      const isFlooder = group.name === (await flood.promise);
      for (let sent = 0; isFlooder && sent < count; sent += 1)
        void group.broadcast(Buffer.alloc(3_000, `${sent} `));
      if (isFlooder) await group.broadcast('end');
      for await (const { payload } of group.ordered()) if (payload.length === 3) break;
      return 1;
    }
    const { scene, people } = await tableOf({ rules });
    const [anna, ben] = people;
    await scene.ready(people);
    await scene.until(() => people.every(({ status }) => status.state === 'playing'));
    await scene.ready(people);
    scene.passes = (_packet, to) => to !== anna;
    flood.resolve(ben.status.member);
    await scene.pass(40_000);
    scene.passes = () => true;
    await scene.until(() => games[2] !== undefined);
    expect(games[2]).toBe(plays ? 4 : 3);
  },
);

/** A break in which Ben, who has chosen, is a rival, and Anna gets only short packets. */
async function floodedBreak() {
  const { scene, people } = await tableOf({ rules: never });
  const [anna, ben, ...others] = people;
  await scene.ready([ben]);
  await scene.pass(1_000);
  const { say, sayBytes } = await scene.takeOver(ben);
  scene.passes = ({ bytes }, to) => to !== anna || bytes.length < 200;
  return { scene, others, say, sayBytes };
}

test.each([
  [0, 'playing'],
  [100, 'break'],
])(
  '35 s after three seats have chosen, with %i long messages that the fourth lacks, they are in the state %s',
  async (count, state) => {
    const { scene, others, say, sayBytes } = await floodedBreak();
    for (let sent = 0; sent < count; sent += 1) await sayBytes(Buffer.alloc(2_900, `${sent} `));
    await scene.ready(others);
    await say({ kind: 'begin' });
    await scene.pass(35_000);
    expect(others[0].status.state).toBe(state);
  },
);

test('short floods that come again and again do not keep a break open', async () => {
  const { scene, others, say, sayBytes } = await floodedBreak();
  await scene.ready(others);
  await say({ kind: 'begin' });
  for (let flood = 0; flood < 14 && others[0].status.state === 'break'; flood += 1) {
    const bursts = Array.from({ length: 14 }, (_, sent) => Buffer.alloc(2_900, `${flood} ${sent} `));
    for (const bytes of bursts) await sayBytes(bytes);
    await scene.pass(30_000);
  }
  expect(others[0].status.state).toBe('playing');
});
