// `joinTable` through the public calls, with real directories and a real relay.
import { readdirSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createMemoryRelay } from '../../../../src/group.ts';
import { createInvitation, joinLobby, joinTable } from '../../../../src/lobby.ts';
import { startRelay } from '../../../../src/relay.ts';
import { temporaryFolder } from '../../../kit/folder.ts';

const confirm = () => true;

/** Everybody who plays gains a point. */
async function play(group, points = {}, { players, seats }) {
  await group.random('die');
  const names = seats.flatMap(({ member, name }) => (players.includes(member) ? name : []));
  return { ...points, ...Object.fromEntries(names.map((name) => [name, (points[name] ?? 0) + 1])) };
}

const until = (table, isDone) =>
  new Promise((resolve) => table.subscribe((status) => isDone(status) && resolve(status)));

async function playGame(tables, number) {
  await Promise.all(
    tables.map((table) => until(table, ({ state }) => state === 'break').then(() => table.ready())),
  );
  await Promise.all(tables.map((table) => until(table, ({ games }) => games === number)));
}

test('a new phone, a farewell and a reload keep the scores, and `leave` deletes all', async () => {
  const relay = await startRelay({ host: '127.0.0.1', port: 0 });
  const root = temporaryFolder();
  const invitation = await createInvitation({ storage: join(root, 'Anna') });
  const opened = [];
  onTestFinished(() => Promise.all(opened.map((table) => table.close())).then(() => relay.close()));
  async function sit(name, device = name) {
    const table = await joinTable({
      invitation,
      name,
      storage: join(root, device),
      relay: relay.url,
      group: { payloadBytes: 3_000 },
      confirm,
      play,
    });
    opened.push(table);
    return table;
  }
  const [anna, ben, cleo, dan] = await Promise.all(['Anna', 'Ben', 'Cleo', 'Dan'].map((name) => sit(name)));
  await until(anna, ({ seats }) => seats.length === 4);
  await anna.start();
  await playGame([anna, ben, cleo, dan], 1);

  await ben.close();
  const phone = await sit('Ben', 'phone');
  const { code } = await until(phone, ({ state }) => state === 'knocking');
  await Promise.all([anna, cleo, dan].map((table) => table.approve(code)));
  await until(phone, ({ state }) => state === 'break');
  await anna.leave();
  expect(readdirSync(join(root, 'Anna'))).toEqual([]);

  await until(cleo, ({ state, unanimous }) => state === 'break' && unanimous);
  void cleo.close();
  const rest = [phone, await sit('Cleo'), dan];
  await playGame(rest, 2);
  expect(phone.status().result).toEqual({ Anna: 1, Ben: 2, Cleo: 2, Dan: 2 });
  await Promise.all(rest.map((table) => table.leave()));
  expect(['phone', 'Cleo', 'Dan'].flatMap((device) => readdirSync(join(root, device)))).toEqual([]);
});

test('a seat of the other kind is refused, and stays as it was', async () => {
  const storage = temporaryFolder();
  const common = { storage, name: 'Anna', transport: createMemoryRelay, seatsMin: 1, confirm };
  const ofLobby = { ...common, invitation: await createInvitation({ storage }) };
  const ofTable = { ...common, invitation: await createInvitation({ storage }) };
  const lobby = await joinLobby(ofLobby);
  await lobby.start();
  await (await lobby.group).close();
  const table = await joinTable({ ...ofTable, confirm, play });
  await table.start();
  await playGame([table], 1);
  await table.close();

  const refusal = (message) => ({ code: 'ERR_USAGE', message: expect.stringContaining(message) });
  await expect(joinTable({ ...ofLobby, confirm, play })).rejects.toMatchObject(
    refusal('with `joinLobby`, not'),
  );
  await expect(joinLobby(ofTable)).rejects.toMatchObject(refusal('with `joinTable`, not'));
  await (await (await joinLobby(ofLobby)).group).close();
  const again = await joinTable({ ...ofTable, confirm, play });
  expect(again.status().result).toEqual({ Anna: 1 });
  await again.close();
});

test('a damaged seat is refused and kept, and the hint names a way back', async () => {
  const storage = temporaryFolder();
  const invitation = await createInvitation({ storage });
  const file = join(storage, readdirSync(storage)[0], 'seat');
  truncateSync(file, 50);
  const options = { invitation, storage, transport: createMemoryRelay, confirm, play };
  await expect(joinTable(options)).rejects.toMatchObject({
    code: 'ERR_STORAGE_CORRUPT',
    hint: expect.stringContaining('another `profile`'),
  });
  await (await joinTable({ ...options, profile: 'new' })).close();
  expect(statSync(file).size).toBe(50);
});

test.each([
  [{ confirm: undefined }, 'ERR_CONFIG', '`confirm` must be a function'],
  [{ play: 'dice' }, 'ERR_CONFIG', '`play` must be a function'],
  [{ plya: play }, 'ERR_USAGE', 'joinTable has no option "plya"'],
  [{ seatsMin: 33 }, 'ERR_CONFIG', 'at most 32'],
  [{ unanimousUpTo: 2 }, 'ERR_CONFIG', '`unanimousUpTo`'],
  [{ group: { f: 1 } }, 'ERR_USAGE', '`group` of joinTable'],
  [{ name: ' ' }, 'ERR_USAGE', 'a name has'],
  [{ invitation: 'abc' }, 'ERR_CONFIG', 'damaged'],
])('the option %o is refused before anything is stored', async (given, code, message) => {
  const storage = temporaryFolder();
  const invitation = await createInvitation({ storage: 'memory' });
  const joining = joinTable({ invitation, storage, transport: createMemoryRelay, confirm, play, ...given });
  await expect(joining).rejects.toMatchObject({ code, message: expect.stringContaining(message) });
  expect(readdirSync(storage)).toEqual([]);
});

test('a join waits for a `leave` of the same seat, and begins with a new key', async () => {
  const storage = temporaryFolder();
  const invitation = await createInvitation({ storage });
  const options = {
    invitation,
    storage,
    name: 'Anna',
    transport: createMemoryRelay,
    seatsMin: 1,
    confirm,
    play,
  };
  const table = await joinTable(options);
  await table.start();
  await playGame([table], 1);
  const [, again] = await Promise.all([table.leave(), joinTable(options)]);
  expect([again.isHost, again.status().games]).toEqual([false, 0]);
  await again.close();
});
