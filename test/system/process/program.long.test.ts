import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makeClusterFolder } from '../../../src/cli/local/cluster-folder.ts';
import { temporaryFolder, until } from '../../kit/cli.ts';
import { ROOT } from '../../kit/tree.ts';

const { dependencies } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));

/** Expects a page at this address, whose script carries the licences of what it contains. */
async function expectPage(url: string): Promise<void> {
  const page = await fetch(url, { headers: { accept: 'text/html' } });
  const path = /<script defer src="([^"]+)"/.exec(await page.text())?.[1];
  expect(path).toBeDefined();
  const script = await (await fetch(new URL(path, page.url))).text();
  expect(script).toMatch(/## preact - .*\(MIT\)\s+The MIT License/);
}

test('the single-file program creates a key, runs a member, serves both pages and stops on request', async () => {
  // Away from every node_modules.
  const dir = temporaryFolder();
  const program = join(dir, 'quorumcast.cjs');
  const made = spawnSync(process.execPath, [join(ROOT, 'scripts/build/program.mjs'), '--out', program], {
    encoding: 'utf8',
  });
  expect(made.stderr).toBe('');
  const run = (...args: string[]) => spawnSync(program, args, { cwd: dir, encoding: 'utf8' });
  expect(run('keygen', 'anna', '--address', '127.0.0.1:7400').status).toBe(0);
  expect(run('demo')).toMatchObject({
    status: 64,
    stderr: expect.stringContaining('docs/clusters/reference/deployment.md#install'),
  });

  const { clusterFile, members } = await makeClusterFolder(dir, { members: 1 });
  const settings = ['--cluster', clusterFile, '--identity', members[0]?.keyFile ?? '', '--data-dir', 'data'];
  const member = spawn(program, ['run', '--json', ...settings, '--http', '127.0.0.1:0'], { cwd: dir });
  onTestFinished(() => void member.kill('SIGKILL'));
  let said = '';
  member.stdout.on('data', (chunk) => {
    said += String(chunk);
  });
  await until('ready', () => said.includes('"ready"'));
  const http = /"http":"(http:[^"]+)"/.exec(said)?.[1] ?? '';
  expect(run('send', 'hello', '--http', http).stdout).toContain('delivered');
  await expectPage(http);
  const studio = spawn(program, ['studio', '--no-open'], { cwd: dir });
  onTestFinished(() => void studio.kill('SIGKILL'));
  const [url] = await once(studio.stdout, 'data');
  await expectPage(String(url).trim());
  const text = readFileSync(program, 'utf8');
  const notices = text.slice(text.lastIndexOf('/*! Licences'));
  for (const name of [
    'quorumcast',
    ...Object.keys(dependencies).filter((each) => text.includes(`node_modules/${each}/`)),
    'prom-client',
  ])
    expect(notices).toContain(`## ${name} - `);
  member.kill('SIGTERM');
  expect(await once(member, 'close')).toEqual([0, null]);
});

test('the build fails if the program would look for its pages in files', () => {
  const copy = temporaryFolder();
  for (const name of ['dist', 'scripts', 'package.json', 'LICENSE'])
    cpSync(join(ROOT, name), join(copy, name), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'));
  const http = join(copy, 'dist/clusters/server/http');
  renameSync(join(http, 'page-text.js'), join(http, 'moved.js'));
  const pages = join(http, 'pages.js');
  writeFileSync(pages, readFileSync(pages, 'utf8').replace('./page-text.js', './moved.js'));
  const made = spawnSync(process.execPath, ['scripts/build/program.mjs'], { cwd: copy, encoding: 'utf8' });
  expect(made).toMatchObject({ status: 1, stderr: expect.stringContaining('dist/web/') });
  expect(existsSync(join(copy, 'quorumcast.cjs'))).toBe(false);
});
