import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { ROOT } from '../kit/tree.ts';
import { folderForTest, run, write } from '../kit/workshop.ts';

test('the summary names the checks that could not run: a released one that lacks a tool, and a Node that the registry does not give', async () => {
  const registry = createServer((_, response) => response.writeHead(404).end('{}')).listen(0, '127.0.0.1');
  await once(registry, 'listening');
  onTestFinished(() => void registry.close());
  const cwd = join(folderForTest(), 'checkout');
  write(cwd, {
    'package.json': { scripts: { build: 'true', 'test:node': 'node scripts/check/node.mjs' } },
    'test/released/main.mjs':
      "console.log('NOT RUN: the check 0.3.0 postgres: no initdb\\n5 passed, 0 failed');",
  });
  // With these on the PATH, the script installs no tools.
  mkdirSync(join(cwd, 'tools'));
  for (const tool of ['promtool', 'nats-server', 'nginx', 'initdb'])
    writeFileSync(join(cwd, 'tools', tool), '', { mode: 0o755 });
  for (const path of [
    '.ci',
    'scripts/check',
    'test/house/tiers.mjs',
    'test/released/releases.mjs',
    'test/released/checkout.mjs',
  ])
    cpSync(join(ROOT, path), join(cwd, path), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(cwd, 'node_modules'), 'dir');
  const env = {
    ...process.env,
    PATH: `${process.env['PATH']}:${join(cwd, 'tools')}`,
    npm_config_registry: `http://127.0.0.1:${registry.address().port}/`,
    npm_config_cache: join(cwd, 'cache'),
  };
  const { stdout } = await promisify(execFile)('bash', ['.ci/run', 'released', 'newest'], { cwd, env });
  expect(stdout.trimEnd().split('\n').slice(-3).sort()).toEqual([
    '5 passed, 0 failed',
    'NOT RUN: the check 0.3.0 postgres: no initdb',
    expect.stringMatching(/^NOT RUN: the tests on Node latest, which could not be had/),
  ]);
});

test('a given plan runs without the planner and without a build, and finds the tools of an earlier call', async () => {
  const cwd = folderForTest();
  write(cwd, {
    'package.json': { scripts: { build: 'false', demo: 'from-earlier' } },
    'plan/demo': 'demo\n',
  });
  mkdirSync(join(cwd, 'tools/usr/bin'), { recursive: true });
  writeFileSync(join(cwd, 'tools/usr/bin/from-earlier'), '#!/bin/sh\necho 1 passed, 0 failed', {
    mode: 0o755,
  });
  cpSync(join(ROOT, '.ci/run'), join(cwd, '.ci/run'));
  const args = ['.ci/run', `--plan=${cwd}/plan`, `--tools=${cwd}/tools`];
  const env = { ...process.env, QUORUMCAST_BUILT: '1' };
  const { stdout } = await promisify(execFile)('bash', args, { cwd, env });
  expect(stdout).toMatch(/^== together: \d+ s, \d+ s of processor time\n1 passed, 0 failed\n$/m);
});

/** Runs a plan with stand-ins for these programs, and returns what it has printed. */
function runWith(programs: Record<string, string>, plan: Record<string, string>): string {
  const cwd = folderForTest();
  write(join(cwd, 'plan'), plan);
  mkdirSync(join(cwd, 'bin'));
  const harmless = ['npx', 'go', 'apt-get', 'dpkg', 'promtool', 'nats-server', 'nginx', 'initdb', 'chromium'];
  const scripts = { ...Object.fromEntries(harmless.map((name) => [name, ''])), ...programs };
  for (const [name, script] of Object.entries(scripts))
    writeFileSync(join(cwd, 'bin', name), `#!/bin/sh\n${script}`, { mode: 0o755 });
  cpSync(join(ROOT, '.ci/run'), join(cwd, '.ci/run'));
  const settings = ['-u', 'RUNS_FACTOR', `PATH=${cwd}/bin:${process.env['PATH']}`, 'QUORUMCAST_BUILT=1'];
  return run(cwd, 'env', [...settings, 'bash', '.ci/run', `--plan=${cwd}/plan`]).text;
}

test.each([
  ['strace', 'test/system/process/system-calls.long.test.ts'],
  ['unshare', 'test/system/process/system-calls.long.test.ts'],
  ['unshare', 'test/system/process/deploy.long.test.ts'],
  ['python3', 'test/system/examples/sidecar/python.long.test.ts'],
  ['promtool', 'test/system/deploy/alerts.test.ts'],
])('without a working %s, %s would skip tests, so the summary says that', (tool, file) => {
  const printed = runWith({ [tool]: 'exit 1' }, { processes: file });
  expect(printed).toMatch(new RegExp(`^NOT RUN: .*${tool}`, 'm'));
});

test.each([
  ['browser', '0.25'],
  ['full-size-browser', '1'],
])('the step %s runs its pages with loops at the factor %s', (kind, factor) => {
  const printed = runWith({ npm: 'echo "$RUNS_FACTOR $*"' }, { [kind]: 'page.test.ts' });
  expect(printed).toContain(`\n${factor} run --silent test:browser -- page.test.ts\n`);
});
