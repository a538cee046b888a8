import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { MAIN } from '../../kit/cli.ts';
import { TestCluster } from '../../kit/node.ts';

// Only these processors make V8 reserve address space for WebAssembly in every version of Node.
const RESERVES = process.platform === 'linux' && process.arch === 'x64';

test('a member under a limit on address space names that limit, and calls it no bug', {
  skip: !RESERVES,
}, async () => {
  const { cluster, identity } = await new TestCluster({ members: 1 }).writeFiles(0);
  const settings = ['--cluster', cluster, '--identity', identity, '--no-data-dir', '--listen', '127.0.0.1:0'];
  // Not every version of Node loads WebAssembly by itself, so a script allocates a memory later, as rules would.
  const allocate = 'data:text/javascript,setTimeout(() => new WebAssembly.Memory({ initial: 1 }), 20_000)';
  const command = [
    process.execPath,
    '--import',
    allocate,
    MAIN,
    'run',
    '--without-token',
    ...settings,
    '--http',
    '127.0.0.1:0',
  ];
  const { status, stderr } = spawnSync('sh', ['-c', 'ulimit -v 8000000; exec "$@"', 'sh', ...command], {
    encoding: 'utf8',
    timeout: 60_000,
  });
  expect(stderr).toMatch(/"event":"host\.limit","resource":"address-space"/);
  expect(stderr).toMatch(/^ERR_CONFIG .*\n {2}-> .*LimitAS/m);
  expect(status).toBe(1);
});
