// The lobby with real directories and a real relay.
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startRelay } from '../../../examples/relay/relay.mjs';
import { createMemoryRelay } from '../../../src/group.ts';
import { createInvitation, joinLobby } from '../../../src/lobby.ts';
import { temporaryFolder } from '../../kit/folder.ts';

test('people who share a directory reload at every step, and `leave` deletes all', async () => {
  const relay = await startRelay();
  onTestFinished(() => relay.close());
  const storage = temporaryFolder();
  const invitation = await createInvitation({ storage, profile: 'Anna' });
  const names = ['Anna', 'Ben', 'Cleo', 'Zoë'];
  const enter = (profile, name) =>
    joinLobby({
      invitation,
      name,
      profile,
      storage,
      relay: `${relay.url}/games/?v=1`,
      confirm: () => true,
      group: { payloadBytes: 2_048 },
    });
  let people = await Promise.all(names.map((name) => enter(name, name)));
  onTestFinished(() => Promise.all(people.map((one) => one.close())));
  const members = people.map(({ member }) => member);
  async function reload() {
    await Promise.all(people.map((one) => one.close()));
    people = await Promise.all(names.map((name) => enter(name)));
  }
  await expect(enter('Ben')).rejects.toMatchObject({ code: 'ERR_DATA_DIR_LOCKED' });
  await reload();
  await expect.poll(() => people[0].status().seats).toHaveLength(4);
  await reload();
  await people[0].start();
  await reload();
  await (await people[3].group).broadcast('hello', { waitFor: 'ordered' });
  await reload();
  for (const one of people) {
    const group = await one.group;
    expect(group.members).toEqual(members.toSorted());
    expect(one.nameOf((await group.ordered().next()).value.senderName)).toBe('Zoë');
    await expect(group.broadcast('x'.repeat(2_049))).rejects.toMatchObject({ code: 'ERR_PAYLOAD_TOO_LARGE' });
  }
  await Promise.all(people.map((one) => one.leave()));
  expect(readdirSync(storage)).toEqual([]);
});

test('a stored seat is private, and is refused if it is damaged', async () => {
  const storage = temporaryFolder();
  const invitation = await createInvitation({ storage });
  const file = join(storage, readdirSync(storage)[0], 'seat');
  expect(statSync(file).mode & 0o077).toBe(0);
  writeFileSync(file, readFileSync(file, 'utf8').replace('[]', '["x"]'));
  for (const _ of [1, 2]) {
    await expect(
      joinLobby({ invitation, storage, transport: createMemoryRelay, confirm: () => true }),
    ).rejects.toMatchObject({
      code: 'ERR_STORAGE_CORRUPT',
    });
  }
});

test('invalid options are refused before anything is stored', async () => {
  const storage = temporaryFolder();
  const valid = {
    invitation: await createInvitation({ storage: 'memory' }),
    storage,
    relay: 'ws://127.0.0.1:1',
    confirm: () => true,
    group: { payloadBytes: 3_000 },
  };
  for (const [change, code] of [
    [{ nmae: 'Ben' }, 'ERR_USAGE'],
    [{ name: '' }, 'ERR_USAGE'],
    [{ invitation: 'x' }, 'ERR_CONFIG'],
    [{ storage: undefined }, 'ERR_CONFIG'],
    [{ storage: 'IndexedDB' }, 'ERR_CONFIG'],
    [{ relay: 'http://127.0.0.1:1' }, 'ERR_CONFIG'],
    [{ transport: createMemoryRelay }, 'ERR_CONFIG'],
    [{ seatsMin: 0 }, 'ERR_CONFIG'],
    [{ confirm: true }, 'ERR_CONFIG'],
    [{ group: { payloadBytes: 1 } }, 'ERR_CONFIG'],
    [{ group: { members: {} } }, 'ERR_USAGE'],
  ])
    await expect(joinLobby({ ...valid, ...change })).rejects.toMatchObject({ code });
  for (const change of [{ seatsMax: 65 }, { data: 'é'.repeat(2_049) }, { data: {} }])
    await expect(createInvitation({ storage, ...change })).rejects.toMatchObject({ code: 'ERR_CONFIG' });
  expect(readdirSync(storage)).toEqual([]);
});

test('a relay that is down is named, and not the host', async () => {
  const relay = await startRelay();
  await relay.close();
  const invitation = await createInvitation({ storage: 'memory' });
  const lobby = await joinLobby({
    invitation,
    name: 'Anna',
    storage: 'memory',
    relay: relay.url,
    confirm: () => true,
    group: { payloadBytes: 3_000 },
  });
  onTestFinished(lobby.close);
  await expect
    .poll(lobby.status)
    .toMatchObject({ waitingFor: 'relay', reason: expect.stringMatching(/ECONNREFUSED/) });
});
