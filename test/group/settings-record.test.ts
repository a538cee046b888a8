// No other setting opens a stored group empty, and `deleteGroup` finds it without its settings.
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { createMemoryRelay, deleteGroup, joinGroup } from '../../src/group.ts';
import { keyNamed } from '../../src/keys/key.ts';
import { createInvitation, joinLobby } from '../../src/lobby.ts';
import { temporaryFolder } from '../kit/folder.ts';

const keys = { anna: keyNamed('anna'), ben: keyNamed('ben') };
const members = { anna: keys.anna.publicKey, ben: keys.ben.publicKey };
const STORED = { unanimous: true, payloadBytes: 4_000 };

/** Anna has storage, and Ben has said hello to her under these settings. */
async function afterHello(settings = STORED) {
  const [storage, transport] = [temporaryFolder(), createMemoryRelay()];
  const identity = { name: 'duel', members, key: keys.anna, storage };
  const joinWith = (given) => joinGroup({ ...identity, transport, ...given });
  const both = [await joinWith(settings), await joinWith({ ...settings, key: keys.ben, storage: 'memory' })];
  await both[1].broadcast('hello', { waitFor: 'ordered' });
  await both[0].ordered().next();
  await Promise.all(both.map((group) => group.close()));
  async function firstText(given) {
    const group = await joinWith(given);
    const { value } = await group.deliveries().next();
    await group.close({ timeoutMs: 0 });
    return value.text();
  }
  const record = join(
    storage,
    readdirSync(storage).find((name) => name.startsWith('settings-')),
  );
  const folders = () => readdirSync(storage).map((name) => name.split('-')[0]);
  return { identity, joinWith, firstText, record, folders };
}

test.each([
  [{ unanimous: true, payloadBytes: 3_000 }, 'payloadBytes: 4000'],
  [{ unanimous: true }, 'payloadBytes: 4000'],
  [{ f: 0, payloadBytes: 4_000 }, 'unanimous: true'],
  [{ ...STORED, ordered: false }, 'ordered: true'],
])('a stored group is not begun anew with %o', async (other, advice) => {
  const { joinWith, firstText, folders } = await afterHello();
  await expect(joinWith(other)).rejects.toMatchObject({
    code: 'ERR_CONFIG',
    hint: expect.stringContaining(`\`${advice}\``),
  });
  expect(folders()).toEqual(['anna', 'settings']);
  expect(await firstText(STORED)).toBe('hello');
});

test('a group without a record is found under 1 MiB, and gets its record at its next start', async () => {
  const { joinWith, firstText, record, folders } = await afterHello({ unanimous: true });
  rmSync(record, { recursive: true });
  await expect(joinWith(STORED)).rejects.toMatchObject({
    hint: expect.stringContaining('payloadBytes: 1048576'),
  });
  rmSync(record, { recursive: true });
  expect(await firstText({ unanimous: true, payloadBytes: 2 ** 20 })).toBe('hello');
  expect(folders()).toEqual(['anna', 'settings']);
});

test('a group without a record is found under the `payloadBytes` that the guides advise', async () => {
  const { identity, joinWith, record, folders } = await afterHello({ unanimous: true, payloadBytes: 3_000 });
  rmSync(record, { recursive: true });
  await expect(joinWith(STORED)).rejects.toMatchObject({
    hint: expect.stringContaining('payloadBytes: 3000'),
  });
  await deleteGroup(identity);
  expect(folders()).toEqual(['settings']);
});

test('a `payloadBytes` of null is no choice', async () => {
  const { joinWith } = await afterHello({ unanimous: true });
  await expect(joinWith({ unanimous: true, payloadBytes: null })).rejects.toMatchObject({
    code: 'ERR_CONFIG',
    message: expect.stringContaining('`payloadBytes` must be an integer'),
  });
});

test('a page that has met nobody can correct its settings, and both of its storages are deleted', async () => {
  const identity = { name: 'duel', members, key: keys.anna, storage: temporaryFolder() };
  for (const payloadBytes of [5_000, 6_000]) {
    const group = await joinGroup({
      ...identity,
      transport: createMemoryRelay(),
      unanimous: true,
      payloadBytes,
    });
    await group.broadcast('is anybody there?');
    await group.close({ timeoutMs: 0 });
  }
  expect(readdirSync(identity.storage)).toHaveLength(3);
  await deleteGroup(identity);
  expect(readdirSync(identity.storage)).toEqual([expect.stringMatching(/^settings-/)]);
});

test('settings under which nothing was delivered do not hide the group that came after them', async () => {
  const storage = temporaryFolder();
  const identity = { name: 'notes', members: { anna: members.anna }, key: keys.anna, storage };
  const joinWith = (payloadBytes) =>
    joinGroup({ ...identity, transport: createMemoryRelay(), unanimous: true, payloadBytes });
  await (await joinWith(5_000)).close();
  const played = await joinWith(6_000);
  await played.broadcast('hello', { waitFor: 'ordered' });
  await played.close();
  await expect(joinWith(5_000)).rejects.toMatchObject({
    hint: expect.stringContaining('payloadBytes: 6000'),
  });
  await (await joinWith(6_000)).close();
});

test('a member cannot return to a group that it has deleted, whatever the settings', async () => {
  const { identity, joinWith, folders } = await afterHello();
  await deleteGroup(identity);
  for (const settings of [STORED, { f: 0, payloadBytes: 5_000 }])
    await expect(joinWith(settings)).rejects.toMatchObject({
      code: 'ERR_STATE_LOST',
      message: expect.stringContaining('has deleted'),
    });
  expect(folders()).toEqual(['settings']);
  await (await joinWith({ ...STORED, name: 'duel 2' })).close({ timeoutMs: 0 });
});

test('deleting needs no settings, succeeds twice, and leaves only a marker of version 1', async () => {
  const { identity, record, folders } = await afterHello();
  for (const _ of [1, 2]) await deleteGroup(identity);
  expect(folders()).toEqual(['settings']);
  const named = JSON.stringify(['duel', Object.entries(members), 0]);
  const hash = createHash('sha256').update(`quorumcast/group-settings/1\0${named}`).digest();
  const body =
    'quorumcast settings 1\n{"settings":[{"f":"unanimous","payloadBytes":4000}],"isDeleted":true}\n';
  expect(record).toBe(join(identity.storage, `settings-${hash.toString('hex', 0, 16)}`));
  expect(readFileSync(join(record, 'settings'), 'utf8')).toBe(
    `${body}${createHash('sha256').update(hash).update(body).digest('hex')}\n`,
  );
});

test('deleting fails if it finds nothing, and creates nothing', async () => {
  const { identity, record, folders } = await afterHello();
  await expect(deleteGroup({ ...identity, storage: undefined })).rejects.toMatchObject({
    code: 'ERR_CONFIG',
  });
  await expect(deleteGroup({ ...identity, name: 'other' })).rejects.toMatchObject({ code: 'ERR_NOT_FOUND' });
  rmSync(record, { recursive: true });
  await expect(deleteGroup(identity)).rejects.toMatchObject({ code: 'ERR_NOT_FOUND' });
  expect(folders()).toEqual(['anna']);
  for (const _ of [1, 2]) await deleteGroup({ ...identity, ...STORED });
  expect(folders()).toEqual(['settings']);
});

test('a damaged record keeps no stored group from opening, and lets none begin or count as deleted', async () => {
  const { identity, joinWith, firstText, record } = await afterHello();
  writeFileSync(join(record, 'settings'), '\0'.repeat(100));
  const refusal = {
    code: 'ERR_STORAGE_CORRUPT',
    message: expect.stringContaining(basename(record)),
    hint: expect.stringContaining('join with the settings'),
  };
  await expect(joinWith({ unanimous: true })).rejects.toMatchObject(refusal);
  await expect(deleteGroup(identity)).rejects.toMatchObject(refusal);
  expect(await firstText(STORED)).toBe('hello');
  await deleteGroup(identity);
});

test('a lobby refuses another `payloadBytes`, and `leave` then deletes only with `force`', async () => {
  const storage = temporaryFolder();
  const invitation = await createInvitation({ storage });
  const options = {
    invitation,
    storage,
    name: 'Zoë',
    transport: createMemoryRelay,
    seatsMin: 1,
    confirm: () => true,
  };
  const lobby = await joinLobby({ ...options, group: { payloadBytes: 4_000 } });
  await lobby.start();
  await (await lobby.group).broadcast('hello', { waitFor: 'ordered' });
  await lobby.close();
  const updated = await joinLobby({ ...options, group: { payloadBytes: 3_000 } });
  await expect(updated.group).rejects.toMatchObject({ code: 'ERR_CONFIG' });
  // A group that cannot start may hold a message that nobody else has.
  await expect(updated.leave()).rejects.toMatchObject({ code: 'ERR_TIMEOUT', cause: { code: 'ERR_CONFIG' } });
  expect(readdirSync(storage)).not.toEqual([]);
  await updated.leave({ force: true });
  expect(readdirSync(storage)).toEqual([]);
});
