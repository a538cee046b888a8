import { chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { closeToOthers } from '../../../../src/clusters/member/export/private-folder.ts';
import { temporaryFolder } from '../../../kit/folder.ts';
import { Office } from './kit.ts';

const modeOf = (dir: string) => statSync(dir).mode & 0o777;

function openFolder(parent: string, name: string): string {
  const dir = join(parent, name);
  mkdirSync(dir);
  chmodSync(dir, 0o755);
  return dir;
}

test('a backup closes the folder that the operator has made, and leaves it to its group', async () => {
  const office = await Office.open(1);
  await office.set(0, 1, 1);
  const dir = openFolder(office.cwd, 'copy');
  expect(await office.json('backup', dir)).toMatchObject({ exit: 0 });
  expect(modeOf(dir)).toBe(0o750);
});

test('a folder with other files, or with the export of another cluster, stays as it is', async () => {
  const [office, stranger] = [await Office.open(1), await Office.open(1)];
  for (const one of [office, stranger]) await one.nodes[0].broadcast('x', { waitFor: 'certified' });
  const [photos, published] = ['photos', 'published'].map((name) => openFolder(office.cwd, name));
  writeFileSync(join(photos, 'cat.jpg'), '');
  expect(await stranger.json('record', 'export', published)).toMatchObject({ exit: 0 });
  for (const dir of [photos, published]) {
    expect((await office.json('backup', dir)).exit).not.toBe(0);
    expect(modeOf(dir)).toBe(0o755);
  }
});

// Only root can act as a user who may not change the mode, which is what a mount without modes amounts to.
test.skipIf(process.geteuid?.() !== 0)('a folder whose mode cannot change is refused', async () => {
  const dir = temporaryFolder();
  chmodSync(dir, 0o777);
  process.seteuid(65_534);
  const refusal = await closeToOthers(dir)
    .catch((error) => error)
    .finally(() => process.seteuid(0));
  expect(refusal).toMatchObject({ code: 'ERR_CONFIG', hint: expect.stringContaining('umask=007') });
});

test('a new folder is for its owner alone', async () => {
  const dir = join(temporaryFolder(), 'new');
  await closeToOthers(dir);
  expect(modeOf(dir)).toBe(0o700);
});
