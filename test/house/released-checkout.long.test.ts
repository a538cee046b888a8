// Several test files build the same release, each in its own process.
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { read } from '../kit/tree.ts';
import { folderForTest, run, runNode, write } from '../kit/workshop.ts';

/** A repository whose build only counts its runs. */
function repository() {
  const cwd = folderForTest();
  write(cwd, {
    'package.json': { scripts: { build: 'echo built >> ../builds' } },
    'package-lock.json': { packages: {} },
    'test/released/checkout.mjs': read('test/released/checkout.mjs'),
    'main.mjs': "await (await import('./test/released/checkout.mjs')).buildOf('HEAD');",
  });
  const git = (line: string) => run(cwd, 'git', line.split(' ')).text.trim();
  git('init');
  git('add .');
  git('-c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit -m release');
  mkdirSync(join(cwd, '.released'));
  return {
    lock: join(cwd, '.released', `${git('rev-parse HEAD')}.lock`),
    build: () => promisify(execFile)(process.execPath, ['main.mjs'], { cwd }),
    builds: () => readFileSync(join(cwd, '.released/builds'), 'utf8'),
  };
}

test('processes that need a release at the same time build it once', async () => {
  const { build, builds } = repository();
  await Promise.all([build(), build(), build()]);
  expect(builds()).toBe('built\n');
});

test('the lock of a process that has ended holds up nobody', async () => {
  const { lock, build, builds } = repository();
  symlinkSync(runNode('.', ['--print', 'process.pid']).text.trim(), lock);
  await Promise.all([build(), build()]);
  expect(builds()).toBe('built\n');
});
