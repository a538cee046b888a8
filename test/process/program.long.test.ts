import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makeClusterFolder } from '../../src/cli/cluster-folder.ts';
import { temporaryFolder, until } from '../cli/harness.ts';
import { ROOT } from '../house/rules/tree.ts';

test('the single-file program creates a key, runs a member and stops on request', async () => {
  // Away from every node_modules.
  const dir = temporaryFolder();
  const program = join(dir, 'quorumcast.cjs');
  const made = spawnSync(process.execPath, [join(ROOT, 'scripts/program.mjs'), '--out', program], {
    encoding: 'utf8',
  });
  expect(made.stderr).toBe('');
  const run = (...args: string[]) => spawnSync(program, args, { cwd: dir, encoding: 'utf8' });
  expect(run('keygen', 'anna', '--address', '127.0.0.1:7400').status).toBe(0);
  expect(run('demo')).toMatchObject({ status: 64, stderr: expect.stringContaining('docs/install.md') });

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
  member.kill('SIGTERM');
  expect(await once(member, 'close')).toEqual([0, null]);
});
