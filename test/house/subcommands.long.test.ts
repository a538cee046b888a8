import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const ENTRIES = { bench: 'bench/main.mjs', lab: 'scripts/lab/main.mjs', check: 'scripts/check/main.mjs' };

const run = (...args: string[]) => spawnSync(process.execPath, args, { encoding: 'utf8' });

/** The names and paths in an entry's table. */
const scriptsOf = (entry: string) =>
  [...readFileSync(entry, 'utf8').matchAll(/^ +(\w+): \[\s*'([^']+)'/gm)].map(([, name, path]) => ({
    name,
    path,
  }));

test.each(Object.entries(ENTRIES))('`%s --help` lists scripts that exist', (_, entry) => {
  const { status, stdout } = run(entry, '--help');
  expect(status).toBe(0);
  expect(scriptsOf(entry).length).toBeGreaterThan(3);
  for (const { name, path } of scriptsOf(entry)) {
    expect(stdout).toContain(`\n  ${name} `);
    expect(readFileSync(path, 'utf8'), `${path} opens with its help`).toMatch(/^(#!.*\n)?\/[/*]/);
  }
});

test('`NAME --help` shows the options and runs nothing', () => {
  const { status, stdout } = run(ENTRIES.lab, 'agreement', '--help');
  expect(status).toBe(0);
  expect(stdout).toMatch(/^Long campaigns[^*]*--protocol NAME[^*]*$/);
});

test('an unknown name or option is refused with the help', () => {
  expect(run(ENTRIES.bench, 'toString')).toMatchObject({
    status: 2,
    stderr: expect.stringMatching(/^unknown name "toString"\n\nusage: npm run bench/),
  });
  expect(run(ENTRIES.bench, 'coded', '--fast')).toMatchObject({
    status: 2,
    stderr: expect.stringMatching(/'--fast'.*npm run bench -- coded/s),
  });
});

test.each(['state', 'order'])('`bench -- --%s` reaches that benchmark', (name) => {
  expect(run(ENTRIES.bench, `--${name}`, '--fast')).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("'--fast'"),
  });
});

test.each([
  ['--rounds 0', '--rounds takes a whole number'],
  ['--only known,old', '--only takes'],
  ['--minutes 1 --beside cometbft', '--minutes does not go with --beside'],
  ['--checkout docs', '--checkout takes the folder of a built checkout'],
])('`bench -- payments %s` is refused before anything starts', (flags, problem) => {
  expect(run(ENTRIES.bench, 'payments', ...flags.split(' '))).toMatchObject({
    status: 2,
    stdout: '',
    stderr: expect.stringContaining(problem),
  });
});

test('options without a name go to the default script', () => {
  expect(run(ENTRIES.lab, '--part', 'sleep')).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('"sleep"'),
  });
});

// It calls the relay's private code, which no compiler checks against it.
test('`bench -- relay` plays a turn through the relay in virtual time', () => {
  const table = JSON.stringify({ n: 2, turns: 1, parts: ['traffic'], seed: 1 });
  const { status, stdout, stderr } = run('bench/relay/virtual-table.mjs', table);
  expect(status, stderr).toBe(0);
  expect(Math.min(...Object.values(JSON.parse(stdout)))).toBeGreaterThan(0);
});
