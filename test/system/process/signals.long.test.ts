import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makeClusterFolder } from '../../../src/cli/local/cluster-folder.ts';
import { begin, quorumcast, type Running, temporaryFolder, until } from '../../kit/cli.ts';

/** One of four members, the others away, that has accepted a message: it drains for as long as it may when it is stopped. */
async function busyMember(execArgv: readonly string[] = []): Promise<Running> {
  const dir = temporaryFolder();
  const { clusterFile, members } = await makeClusterFolder(dir, { members: 4 });
  const args = [
    '--cluster',
    clusterFile,
    '--identity',
    members[0]?.keyFile ?? '',
    '--data-dir',
    join(dir, 'data'),
  ];
  const member = begin(
    ['run', '--without-token', '--json', ...args, '--listen', '127.0.0.1:0', '--http', '127.0.0.1:0'],
    {
      execArgv,
    },
  );
  onTestFinished(() => void member.child.kill('SIGKILL'));
  await until('it listens', () => member.output.stdout.includes('"listening"'));
  const http = /"http":"(http:[^"]+)"/.exec(member.output.stdout)?.[1] ?? '';
  expect((await quorumcast(['send', 'hello', '--wait', 'accepted', '--http', http])).code).toBe(0);
  return member;
}

test('two signals in quick succession count as one: the member drains and closes', async () => {
  const member = await busyMember();
  // A stopped process receives all of them together when it continues.
  for (const signal of ['SIGSTOP', 'SIGTERM', 'SIGINT', 'SIGHUP', 'SIGCONT'] as const)
    member.child.kill(signal);
  const { code, stdout } = await member.result;
  expect(stdout).toContain('"closed"');
  expect(code).toBe(0);
});

test('a later second signal ends the process immediately', async () => {
  // The member's own timer sends the second signal, so under any load that comes before the end of its two seconds of draining.
  const again = "setTimeout(() => process.kill(process.pid, 'SIGTERM'), 520)";
  const preload = `process.once('SIGTERM', () => setImmediate(() => ${again}))`;
  const member = await busyMember(['--import', `data:text/javascript,${encodeURIComponent(preload)}`]);
  member.child.kill('SIGTERM');
  const { code, stdout } = await member.result;
  expect(stdout).not.toContain('"closed"');
  expect(code).toBe(130);
});
