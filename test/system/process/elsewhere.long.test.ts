import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { describe, expect, onTestFinished, test } from 'vitest';
import { makeClusterFolder } from '../../../src/cli/local/cluster-folder.ts';
import { begin, type Running, spawned, temporaryFolder, until } from '../../kit/cli.ts';

// Members that run where these tests cannot: a module loaded first takes away what is missing there.
describe.each(['windows', 'plug-n-play'])('with the system calls of %s', (system) => {
  const preload = pathToFileURL(fileURLToPath(new URL(`./elsewhere/${system}.mjs`, import.meta.url)));
  const env = { NODE_OPTIONS: `--import ${preload.href}` };

  test('a member creates a cluster, locks its log, and continues after being killed', async () => {
    const dir = temporaryFolder();
    const made = await spawned(['keygen', 'anna', '--address', '127.0.0.1:1', '--out', 'new'], {
      cwd: dir,
      env,
    });
    expect(made.code, made.stderr).toBe(0);
    const { clusterFile, members } = await makeClusterFolder(join(dir, 'one'), { members: 1 });
    const args = ['--cluster', clusterFile, '--identity', members[0]?.keyFile ?? '', '--data-dir', 'data'];
    const ports = ['--listen', '127.0.0.1:0', '--http', '127.0.0.1:0'];
    const start = async (): Promise<{ member: Running; http: string }> => {
      const member = begin(['run', '--without-token', '--json', ...args, ...ports], { cwd: dir, env });
      onTestFinished(() => void member.child.kill('SIGKILL'));
      await until(`ready: ${member.output.stderr}`, () => member.output.stdout.includes('"ready"'));
      return { member, http: /"http":"(http:[^"]+)"/.exec(member.output.stdout)?.[1] ?? '' };
    };

    const first = await start();
    expect((await spawned(['send', 'hello', '--http', first.http])).code).toBe(0);
    const second = await spawned(['run', ...args, ...ports], { cwd: dir, env });
    expect(second.stderr).toContain(`in use by process ${first.member.pid} `);
    first.member.child.kill('SIGKILL');
    await first.member.result;

    const again = await start();
    const log = begin(['tail', '--from', 'start', '--http', again.http]);
    onTestFinished(() => void log.child.kill('SIGKILL'));
    await until('the message', () => log.output.stdout.includes('hello'));
    again.member.child.kill('SIGTERM');
    expect((await again.member.result).code).toBe(0);
  });
});
