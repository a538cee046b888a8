// `makeKey` and the file of a share, on a real disk.
import { existsSync, linkSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { generate } from '../../../../examples/signing/generate.ts';
import { makeKey } from '../../../../examples/signing/make-key.ts';
import { readShareFile, writeShareFile } from '../../../../examples/signing/share-file.ts';
import { createMemoryRelay } from '../../../../src/group.ts';
import { temporaryFolder } from '../../../kit/folder.ts';
import { byName, dealtShares, identities, NAMES, outcomeOf, virtualParties } from './parties.ts';

vi.mock('node:fs/promises', async (original) => {
  const real = await original();
  return { ...real, writeFile: vi.fn(real.writeFile) };
});

/** The next file gets only its first bytes. */
function fillDisk() {
  writeFile.mockImplementationOnce(async (path, text) => {
    writeFileSync(path, text.slice(0, 50));
    throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
  });
}

const newFile = () => join(temporaryFolder(), 'share');
const recordOf = (share) => ({ share, terms: '', isFinished: false });
const shares = dealtShares();

function holders() {
  const { keys, members } = identities();
  const files = byName(newFile);
  const common = { name: 'key', members, threshold: 2, transport: createMemoryRelay() };
  return {
    files,
    make: (name: string, more = {}) => makeKey({ ...common, key: keys[name], file: files[name], ...more }),
  };
}

test('while a full disk keeps one share unsaved nobody gets the key, and afterwards all do', async () => {
  const { world, parties, each } = await virtualParties();
  const file = newFile();
  const inMemory = (group, signal) => generate(group, { threshold: 2, async save() {}, signal });
  const save = (share) => writeShareFile(file, recordOf(share));
  fillDisk();
  const failure = outcomeOf(generate(parties[0].group, { threshold: 2, save }));
  await each(inMemory, parties.slice(1));
  expect(await failure).toMatchObject({ code: 'ENOSPC' });
  expect(readdirSync(dirname(file))).toEqual([]);
  expect(await each(inMemory, parties.slice(1))).toMatchObject([
    { missing: ['anna'] },
    { missing: ['anna'] },
  ]);

  let saving: Promise<void>;
  const second = generate(parties[0].group, { threshold: 2, save: (share) => (saving ??= save(share)) });
  await world.until(() => saving !== undefined);
  await saving;
  const { publicKey } = await world.wait(second);
  expect(await each(inMemory, parties.slice(1))).toMatchObject([{ publicKey }, { publicKey }]);
  expect(await readShareFile(file)).toMatchObject({ share: { publicKey } });
});

test('a finished generation leaves only the share, which later calls read and never replace', async () => {
  const { files, make } = holders();
  const [record] = await Promise.all(NAMES.map((name) => make(name)));
  expect(readdirSync(`${files.anna}.group`)).toEqual([expect.stringMatching(/^settings-/)]);
  expect(statSync(files.anna).mode & 0o777).toBe(0o600);
  for (const other of [{ name: 'other' }, { threshold: 3 }])
    await expect(make('anna', other)).rejects.toThrow('another generation');
  expect(await make('anna')).toEqual(record);
});

test('a backup of the share alone is only read, and never begins a second generation', async () => {
  const { files, make } = holders();
  const [record] = await Promise.all(NAMES.map((name) => make(name)));
  rmSync(`${files.anna}.group`, { recursive: true });
  expect(await Promise.all([make('anna'), make('anna')])).toEqual([record, record]);
  await writeShareFile(files.anna, { ...record, isFinished: false });
  await expect(make('anna', { signal: AbortSignal.abort() })).rejects.toThrow('cannot resume');
  expect(readdirSync(dirname(files.anna))).toEqual(['share']);
});

test('a holder that is unsure of the others has the key, and keeps its storage to help them', async () => {
  const { files, make } = holders();
  function impatient(name: string) {
    const stop = new AbortController();
    return make(name, { signal: stop.signal, onStep: (step) => step === 'end' && stop.abort() });
  }
  const others = Promise.all([make('ben'), make('cleo')]);
  const record = await impatient('anna');
  expect([record.isFinished, readdirSync(`${files.anna}.group`).length]).toEqual([false, 2]);
  expect(await make('anna')).toEqual({ ...record, isFinished: true });
  await others;
});

test('a full disk, another share and the draft of a crash do no harm to a saved share', async () => {
  const file = newFile();
  const record = recordOf(shares.anna);
  await writeShareFile(file, record);
  const draft = `${file}.${shares.anna.publicKey.slice(0, 16)}`;
  linkSync(file, draft);
  fillDisk();
  await expect(writeShareFile(file, record)).rejects.toThrow('no space');
  await expect(writeShareFile(file, recordOf(shares.ben))).rejects.toThrow('holds another share');
  expect([await readShareFile(file), existsSync(draft)]).toEqual([record, false]);
});

test('of two keys that are saved at once, one is refused', async () => {
  const file = newFile();
  const records = [shares.anna, dealtShares().anna].map(recordOf);
  const errors = await Promise.all(records.map((record) => outcomeOf(writeShareFile(file, record))));
  expect(records.filter((_, at) => errors[at] === undefined)).toEqual([await readShareFile(file)]);
});

test('a damaged or later file is neither read nor overwritten', async () => {
  const file = newFile();
  await writeShareFile(file, recordOf(shares.anna));
  const text = readFileSync(file, 'utf8');
  for (const changed of [
    '',
    text.slice(0, -9),
    text.replace('anna', 'anne'),
    text.replace('share 1', 'share 2'),
  ]) {
    writeFileSync(file, changed);
    await expect(readShareFile(file)).rejects.toThrow('damaged');
    await expect(writeShareFile(file, recordOf(shares.anna))).rejects.toThrow('damaged');
  }
});

test('fixed seeds give the share and the file of version 1', async () => {
  const { each } = await virtualParties();
  const label = '["seed",1,""]';
  const [share] = await each(async (group) => {
    await group.sendPrivate(group.name, label + group.name.padEnd(32), { idempotencyKey: label });
    return generate(group, { threshold: 2, async save() {} });
  });
  const file = newFile();
  await writeShareFile(file, recordOf(share));
  await expect(readFileSync(file, 'utf8')).toMatchFileSnapshot('share-version-1.txt');
});
