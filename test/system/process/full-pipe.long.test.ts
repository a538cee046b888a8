// Services whose output goes into a pipe that nobody reads.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { MAIN, quorumcast, temporaryFolder, until } from '../../kit/cli.ts';

function startIntoFullPipe(line, cwd = temporaryFolder(), { fillsLater = false } = {}) {
  const path = join(cwd, 'log');
  execFileSync('mkfifo', [path]);
  const filler = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  const fill = () =>
    expect(() => {
      for (;;) writeSync(filler, Buffer.alloc(512));
    }).toThrow('EAGAIN');
  if (!fillsLater) fill();
  const log = openSync(path, 'w');
  const child = spawn(process.execPath, [MAIN, ...line.split(' ')], { cwd, stdio: ['ignore', log, log] });
  onTestFinished(() => {
    child.kill('SIGKILL');
    for (const file of [filler, log]) closeSync(file);
  });
  return { child, log, fill, exit: once(child, 'exit') };
}

const answers = (port, path) =>
  until(`${path} answers`, () =>
    fetch(`http://127.0.0.1:${port}${path}`).then(
      ({ ok }) => ok,
      () => false,
    ),
  );

test('a member serves, and ends at SIGTERM', async () => {
  const cwd = temporaryFolder();
  const [peer, http] = await freePorts(2);
  for (const line of [
    `keygen a --address 127.0.0.1:${peer}`,
    'cluster init a.card.json --name one --out cluster.json',
    'cluster sign --key a.key',
  ])
    expect((await quorumcast(line.split(' '), { cwd })).code).toBe(0);
  const { child, log, exit } = startIntoFullPipe(
    `run --identity a.key --data-dir a --http 127.0.0.1:${http} --json`,
    cwd,
  );
  await answers(http, '/readyz');
  // Starting another process with this pipe makes it blocking for both.
  execFileSync('true', { stdio: ['ignore', log, log] });
  child.kill();
  expect(await exit).toEqual([0, null]);
});

test('a member that cannot start ends with its exit code', async () => {
  expect(await startIntoFullPipe('run --identity none.key').exit).toEqual([78, null]);
});

test.each([false, true])(
  'a relay serves, and ends at SIGTERM; the pipe fills later: %s',
  async (fillsLater) => {
    const [port] = await freePorts(1);
    const { child, log, fill, exit } = startIntoFullPipe(`relay --port ${port}`, undefined, { fillsLater });
    await answers(port, '/livez');
    fill();
    execFileSync('true', { stdio: ['ignore', log, log] });
    child.kill();
    expect(await exit).toEqual([0, null]);
  },
);

test.each([
  ['of a command', '', 'ERR_USAGE'],
  ['that nothing catches', "throw new Error('a surprise');", 'a surprise'],
])('an error %s comes after the lines that wait for the reader', async (_, ending, text) => {
  const built = (path) => JSON.stringify(new URL(`../../../dist/${path}.js`, import.meta.url));
  const program = `
    import { createLogger } from ${built('clusters/host/logging/logger')};
    process.once('exit', () => console.log('ending'));
    const logger = createLogger({ repeatsWindowMs: 0 });
    for (let line = 0; line < 1000; line += 1) logger.info('filler', { line, text: 'x'.repeat(1000) });
    process.argv = ['node', 'quorumcast', 'no-such-command'];
    await import(${built('cli/main')});
    ${ending}`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', program]);
  onTestFinished(() => void child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  const lines = (await child.stderr.toArray()).join('').split('\n');
  expect(lines.slice(0, 1_000).map((line) => JSON.parse(line).line)).toEqual([...Array(1_000).keys()]);
  expect(lines.slice(1_000).join('\n')).toContain(text);
});
