// test/house/waits.mjs and waits.runner.ts, in a run of vitest with the configuration of short tests.
import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../kit/folder.ts';
import { ROOT } from '../kit/tree.ts';

const TESTS = `import { spawn } from 'node:child_process';
import { expect, test, vi } from 'vitest';
const never = (_: string) => new Promise(() => {});
test('promise', async () => {
  await Promise.resolve('🌿');
  await never(await 'closed');
});
test.each([1])('poll', async () => {
  await expect.poll(() => 'open', { timeout: 600_000 }).toBe('closed');
});
test('reader', async () => {
  for await (const _ of [never('')]);
});
test('returned', () => never(''));
test('computing', async () => {
  for (const endMs = Date.now() + 1_000; Date.now() < endMs; ) await new Promise(setImmediate);
});
test('text', async () => {
  expect(String(async () => await 1)).toBe('async () => await 1');
});
test('suspended', async () => {
  spawn('sh', ['-c', 'sleep 0.02; kill -STOP $PPID; sleep 4; kill -CONT $PPID']);
  for (let step = 0; step < 6; step += 1) await new Promise((resolve) => setTimeout(resolve, 15));
});
test('fake timers', async () => {
  vi.useFakeTimers();
  await never('fake');
});`;

const CONFIG = `import configOf from ${JSON.stringify(join(ROOT, 'vitest.config.ts'))};
const { plugins, test } = configOf({ mode: 'short' }).test.projects[0];
export default { plugins, test: { runner: test.runner, testTimeout: 600_000 } };`;

test('a short test that waits in vain fails with its condition, and one that computes or is suspended goes on', () => {
  const folder = temporaryFolder();
  mkdirSync(join(folder, 'test'));
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  writeFileSync(join(folder, 'test/vain.test.ts'), TESTS);
  writeFileSync(join(folder, 'vitest.config.mjs'), CONFIG);
  const vitest = [join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', '--reporter=json'];
  const env = { ...process.env, PATIENCE_MS: '300' };
  const { stdout } = spawnSync(process.execPath, vitest, { cwd: folder, env, encoding: 'utf8' });
  const [{ assertionResults }] = JSON.parse(stdout).testResults;
  expect(assertionResults.map(({ failureMessages }) => failureMessages[0]?.split('\n')[0])).toEqual([
    "Error: waited in vain at line 6 for never(await 'closed')",
    "Error: waited in vain at line 9 for expect.poll(() => 'open', { timeout: 600_000 }).toBe('closed')",
    "Error: waited in vain at line 12 for [never('')]",
    'Error: waited in vain for the promise that the test returns',
    undefined,
    undefined,
    undefined,
    "Error: waited in vain at line 27 for never('fake')",
  ]);
});
