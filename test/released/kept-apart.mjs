// Unanimous members and seats of this checkout, beside a release that has no such mode. That release cannot record the results, so
// this program asserts them.
// node test/released/kept-apart.mjs BUILT_RELEASE
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from './checkout.mjs';

async function load(checkout) {
  const files = ['group.js', 'lobby.js', 'lab/campaigns/groups/world.js'];
  const modules = files.map((file) => import(pathToFileURL(join(checkout, 'dist', file))));
  return Object.assign({}, ...(await Promise.all(modules)));
}

const [current, released] = await Promise.all([ROOT, process.argv[2]].map(load));
const storage = mkdtempSync(join(tmpdir(), 'quorumcast-kept-apart-'));
process.on('exit', () => rmSync(storage, { recursive: true, force: true }));
const rooms = new Map();

function transport(room) {
  if (!rooms.has(room)) rooms.set(room, current.createMemoryRelay());
  return rooms.get(room);
}

async function groupsAreKeptApart() {
  const world = new current.GroupWorld(2, 1);
  const both = [
    await world.start(0, { unanimous: true }),
    await world.start(1, { f: 0, code: released.NODE_CODE }),
  ];
  for (const { group } of both) await world.wait(group.broadcast('hello'));
  await world.pass(5_000);
  for (const { parts } of both) assert.equal(parts.node.store.deliveredCount, 0);
  assert.match(both[0].group.status().reasons.join('\n'), /has other settings: unanimous$/m);
  assert.match(both[1].group.status().reasons.join('\n'), /has other settings: f$/m);
}

/** Starts a lobby whose host has `unanimousUpTo: 3`. Each guest is a library and its options. */
async function startLobby(guests) {
  const invitation = await current.createInvitation({ storage, profile: 'p0' });
  const enter = (seat, library, options) =>
    library.joinLobby({ invitation, storage, transport, name: `p${seat}`, profile: `p${seat}`, ...options });
  const people = [[current, { unanimousUpTo: 3 }], ...guests];
  const lobbies = await Promise.all(people.map((person, seat) => enter(seat, ...person)));
  const [host] = lobbies;
  await new Promise((resolve) => host.subscribe(({ seats }) => seats.length === people.length && resolve()));
  await host.start();
  return {
    enter,
    lobbies,
    groups: lobbies.map(({ group }) => group),
    close: () => Promise.all(lobbies.map((lobby) => lobby.close())),
  };
}

async function releasedGuestsPlayFromFourSeatsOn() {
  const refusing = await startLobby([[released]]);
  await assert.rejects(refusing.groups[1], { reason: 'too-few' });
  await refusing.close();

  const willing = await startLobby([[released, { seatsMin: 2 }]]);
  assert.notEqual(...(await Promise.all(willing.groups)).map(({ digest }) => digest));
  assert.notEqual(...willing.lobbies.map((lobby) => lobby.status().fingerprint));
  await willing.close();

  const four = await startLobby([[released], [released], [current, { unanimousUpTo: 3 }]]);
  const draws = await Promise.all(four.groups.map(async (group) => `${await (await group).random('die')}`));
  assert.equal(new Set(draws).size, 1);
  await four.close();
}

async function goingBackStartsNoGroupAndLosesNothing() {
  const { enter, groups, close } = await startLobby([[current, { unanimousUpTo: 3 }]]);
  const [die] = await Promise.all(groups.map(async (group) => (await group).random('die')));
  await close();
  for (const seat of [0, 1]) {
    await assert.rejects(enter(seat, released, { seatsMin: 2 }), { code: 'ERR_STORAGE_CORRUPT' });
    const lobby = await enter(seat, current);
    const group = await lobby.group;
    assert.equal(group.status().unanimous, true);
    assert.deepEqual(await group.random('die'), die);
    await lobby.close();
  }
}

await groupsAreKeptApart();
await releasedGuestsPlayFromFourSeatsOn();
await goingBackStartsNoGroupAndLosesNothing();
