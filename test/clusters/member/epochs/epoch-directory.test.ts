import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { EpochDirectory } from '../../../../src/clusters/member/epochs/epoch-directory.ts';
import { HOST } from '../../../../src/clusters/member/epochs/internals.ts';
import { EpochCluster } from '../../../kit/epochs.ts';

test('a start rewrites the files of known epochs with the same bytes', async () => {
  const stage = await EpochCluster.make(['p0', 'p1', 'p2', 'p3']);
  const dir = join(stage.folder, 'data');
  const before = await EpochDirectory.open(dir, HOST);
  await before.add(stage.before);
  await before.add(stage.next({ cards: [stage.card('p4', '127.0.0.1:7400')] }));
  const files = () =>
    readdirSync(dir).map((name) => ({
      name,
      text: readFileSync(join(dir, name), 'utf8'),
      inode: statSync(join(dir, name)).ino,
    }));
  const found = files();
  expect(found.map(({ name }) => name)).toEqual(['epoch-1.json', 'epoch-2.json']);
  const directory = await EpochDirectory.open(dir, HOST);
  await directory.renew();
  for (const [index, { inode, ...same }] of files().entries()) {
    expect(found[index]).toMatchObject(same);
    expect(found[index]?.inode).not.toBe(inode);
  }
});
