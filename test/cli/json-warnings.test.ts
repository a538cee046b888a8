import { expect, test } from 'vitest';
import { quorumcast, temporaryFolder } from '../kit/cli.ts';

/** Runs a command line in a new folder that has the files of a cluster of one. */
async function run(line) {
  const cwd = temporaryFolder();
  const typed = (words) => quorumcast(words.split(' '), { cwd });
  await typed('keygen a --address 127.0.0.1:7001');
  await typed('cluster init a.card.json --name one --out cluster.json');
  await typed('cluster sign --key a.key');
  return typed(line);
}

async function warningsForPeople(line) {
  const { stderr } = await run(line);
  const warnings = Array.from(stderr.matchAll(/^warning {2}(.*)/gm), ([, message]) => ({
    message,
    hint: '',
  }));
  expect(warnings).not.toEqual([]);
  return warnings;
}

test.each([
  'keygen b --address 0.0.0.0:7002',
  'cluster init a.card.json --name two --out two.json',
  'cluster next --out next.json',
])('the result of `%s --json` has the warnings that people get', async (line) => {
  const { stdout, stderr } = await run(`${line} --json`);
  expect([JSON.parse(stdout).warnings, stderr]).toEqual([await warningsForPeople(line), '']);
});

test('a definition on stdout stays as it is, and its warnings go to stderr', async () => {
  const { stdout, stderr } = await run('cluster next --json');
  const [warning] = await warningsForPeople('cluster next');
  expect(JSON.parse(stdout)).not.toHaveProperty('warnings');
  expect(JSON.parse(stderr)).toEqual({ event: 'warning', ...warning });
});

test('an error stays one object, and has the warnings before it', async () => {
  const line = 'cluster show \ufffd.json';
  const { stderr } = await run(`${line} --json`);
  expect(JSON.parse(stderr)).toMatchObject({ event: 'error', warnings: await warningsForPeople(line) });
});
