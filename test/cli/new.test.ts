import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packPackage } from '../../src/cli/project/pack.ts';
import { quorumcast, temporaryFolder } from '../kit/cli.ts';
import { ROOT, read } from '../kit/tree.ts';
import { run, write } from '../kit/workshop.ts';

// The test of the tutorial makes a project, and uses it.

test.each([
  ['.', 'is not empty'],
  ['rules.ts', 'cannot hold a project'],
  ['rules.ts/shop', 'cannot hold a project'],
  ['', 'empty'],
])('new refuses the folder "%s", and overwrites nothing', async (dir, complaint) => {
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, 'rules.ts'), 'mine');
  expect(await quorumcast(['new', dir], { cwd })).toMatchObject({
    code: 64,
    stderr: expect.stringContaining(complaint),
  });
  expect(readdirSync(cwd)).toEqual(['rules.ts']);
  expect(readFileSync(join(cwd, 'rules.ts'), 'utf8')).toBe('mine');
});

test('new refuses an unknown template, and names the known ones', async () => {
  const cwd = temporaryFolder();
  expect(await quorumcast(['new', 'dice', '--template', 'dice'], { cwd })).toMatchObject({
    code: 64,
    stderr: expect.stringContaining('ledger, group, game'),
  });
  expect(readdirSync(cwd)).toEqual([]);
});

test('the template `game` has no file of the dice, and `group` has none of the race', async () => {
  const cwd = temporaryFolder();
  for (const name of ['game', 'group'])
    expect(await quorumcast(['new', name, '--template', name], { cwd })).toMatchObject({ code: 0 });
  const namesIn = (folder: string) => readdirSync(join(cwd, folder)).sort();
  expect(namesIn('game')).toEqual(namesIn('group'));
  expect(namesIn('game/page')).toEqual(['index.html', 'main.ts', 'relays.ts']);
  expect(namesIn('group/page')).toEqual(readdirSync(join(ROOT, 'template-group/page')).sort());
  for (const name of ['game', 'group'])
    expect(readFileSync(join(cwd, name, 'game.ts'), 'utf8')).toBe(read(`template-${name}/game.ts`));
});

test('tar reads the packed copy, which has no scripts, secrets or excluded files', () => {
  const root = temporaryFolder();
  const kept = { 'dist/empty.js': '', 'dist/key.js': 'x'.repeat(512), 'dist/lab/one.js': 'y'.repeat(513) };
  const others = ['acme.key', 'acme.key.next', 'p0.coin', 'token', '.quorumcast/log', 'campaigns/a.js'];
  write(root, { ...kept, ...Object.fromEntries(others.map((name) => [`dist/${name}`, 'no'])) });
  const files = ['dist', '!dist/campaigns', 'missing'];
  writeFileSync(join(root, 'packed.tgz'), packPackage(root, { files, scripts: { prepare: 'build' } }));
  expect(run(root, 'tar', ['-xvzmf', 'packed.tgz']).text.trim().split('\n')).toEqual(
    ['package.json', ...Object.keys(kept)].map((path) => `package/${path}`),
  );
  const unpacked = (path: string) => readFileSync(join(root, 'package', path), 'utf8');
  expect(Object.keys(kept).map(unpacked)).toEqual(Object.values(kept));
  expect(JSON.parse(unpacked('package.json'))).toEqual({ files });
});
