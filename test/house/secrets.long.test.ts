// Operators run members inside a checkout, and then share what they pack from it.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packPackage } from '../../src/cli/project/pack.ts';
import { read, tree } from '../kit/tree.ts';
import { folderForTest, run, write } from '../kit/workshop.ts';

const SECRETS = [
  'member.key',
  'p2.key.next',
  'p2.key.old',
  'p0.coin',
  'coins/p0',
  'token',
  '.env',
  '.quorumcast/rules/app.js',
];
/** Nothing in the names of these says that they are private. */
const PRIVATE = ['identity.json', 'quorumcast.json', 'tls.pem', 'api-token.txt', 'data/log/00000001'];
const FOLDERS = ['deploy', 'deploy/etc', 'docs', 'examples', 'examples/payments', 'template'];

test('`npm pack` and `quorumcast new` pack the files of the project, and none that a member has left there', () => {
  const root = folderForTest();
  const manifest = { ...JSON.parse(read('package.json')), scripts: {} };
  const shipped = [
    ...['deploy', 'docs', 'examples', 'template', 'template-game', 'template-group'].flatMap(tree),
    'dist/index.js',
  ];
  const left = [
    ...FOLDERS.flatMap((folder) => [...SECRETS, ...PRIVATE].map((name) => `${folder}/${name}`)),
    ...SECRETS.flatMap((name) => [name, `dist/${name}`]),
  ];
  write(root, Object.fromEntries([...shipped, ...left].map((path) => [path, 'text'])));
  write(root, { 'package.json': manifest });
  const expected = [...shipped, 'package.json'].map((path) => `package/${path}`).sort();
  const listed = (archive: string) => run(root, 'tar', ['-tzf', archive]).text.trim().split('\n').sort();

  expect(run(root, 'npm', ['pack', '--offline', '--silent']).status).toBe(0);
  expect(listed(`quorumcast-${manifest.version}.tgz`)).toEqual(expected);
  writeFileSync(join(root, 'own.tgz'), packPackage(root, manifest));
  expect(listed('own.tgz')).toEqual(expected);
});
