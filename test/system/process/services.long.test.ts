import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { ROOT } from '../../kit/tree.ts';

test('the example processes each report once, through kills, a liar, a lost disk and a successor group', async () => {
  const child = spawn(process.execPath, ['examples/services/main.mjs', '4'], { cwd: ROOT });
  onTestFinished(() => void child.kill());
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr']) child[name].on('data', (data) => (output[name] += data));
  const commands = 'wait, kill s2, deploy s1, start s2, lie s4, wait, wipe s3, status, move, wait, quit';
  child.stdin.end(`${commands.replaceAll(', ', '\n')}\n`);
  const [status] = await once(child, 'close');
  expect({ status, stderr: output.stderr }).toEqual({ status: 0, stderr: '' });
  expect(output.stdout).toContain('The group "prices 2" has s1, s2, s3, s5.');
  expect(output.stdout).toMatch(/has processed all [1-9]\d+ reports once/);
  expect(output.stdout).not.toMatch(/stands still|are missing/);
});
