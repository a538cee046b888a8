// The programs of the manual, the size of the bundle, and members as processes that are killed.
import { execFile, fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild-wasm';
import { expect, onTestFinished, test, vi } from 'vitest';
import { startRelay } from '../../examples/relay/relay.mjs';
import { generateKey, joinGroup, webSocketTransport } from '../../src/group.ts';
import { temporaryFolder } from '../kit/folder.ts';
import { collect } from '../kit/groups.ts';
import { sampleOf } from '../kit/samples.ts';
import { ROOT, read } from '../kit/tree.ts';

test('the first program of the guide prints what the guide shows, and ends', async () => {
  const [, code, shown] = /```js\n(.*?)```.*?```console\n(.*?)```/s.exec(read('docs/guides/groups.md'));
  const printed = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', code], {
    cwd: ROOT,
  });
  expect(printed).toEqual({ stdout: shown, stderr: '' });
});

test('a page gets all of quorumcast/group and quorumcast/lobby in at most 285 kB, and nothing of Node', async () => {
  const stdin = {
    contents: "export * from 'quorumcast/group'; export * from 'quorumcast/lobby'",
    resolveDir: ROOT,
  };
  const { outputFiles } = await build({ stdin, bundle: true, minify: true, format: 'esm', write: false });
  // This catches an import by mistake. Raise it if code that groups need outgrows it.
  expect(gzipSync(outputFiles[0].contents).length).toBeLessThanOrEqual(285_000);
});

test('the shortest service of the guide gets what was sent before it started, and ends on SIGTERM', async () => {
  const relay = await startRelay();
  onTestFinished(() => relay.close());
  const cwd = temporaryFolder();
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(ROOT, join(cwd, 'node_modules/quorumcast'));
  writeFileSync(join(cwd, 'keys.mjs'), sampleOf('services', 'generateKey'));
  writeFileSync(join(cwd, 'service.mjs'), sampleOf('services', 'joinGroup'));
  await promisify(execFile)(process.execPath, ['keys.mjs'], { cwd });
  async function expectToPrint(self: string, senders: string[]) {
    const child = spawn(process.execPath, ['service.mjs', self], { cwd, env: { RELAY: relay.url } });
    onTestFinished(() => void child.kill('SIGKILL'));
    const lines = [];
    for await (const line of createInterface(child.stdout)) if (lines.push(line) === senders.length) break;
    expect(lines.sort()).toEqual(senders.map((name) => `${name} "${name} has started"`));
    return child;
  }

  const first = ['anna', 'ben', 'cleo'];
  await Promise.all(first.map((name) => expectToPrint(name, first)));
  const dan = await expectToPrint('dan', [...first, 'dan']);

  dan.kill('SIGTERM');
  expect(await once(dan, 'exit')).toEqual([0, null]);
});

test('the services of the guide count each report once in their files, although one is killed', async () => {
  const relay = await startRelay();
  onTestFinished(() => relay.close());
  const cwd = temporaryFolder();
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(ROOT, join(cwd, 'node_modules/quorumcast'));
  const [joining] = sampleOf('services', 'joinGroup').split('await group.broadcast');
  const rest = ['const db =', 'function publish', 'function read'].map((text) => sampleOf('services', text));
  writeFileSync(join(cwd, 'keys.mjs'), sampleOf('services', 'generateKey'));
  writeFileSync(join(cwd, 'file-database.mjs'), sampleOf('services', 'function openFileDatabase'));
  writeFileSync(join(cwd, 'service.mjs'), [joining, ...rest].join('\n'));
  await promisify(execFile)(process.execPath, ['keys.mjs'], { cwd });
  function start(self: string) {
    const child = spawn(process.execPath, ['service.mjs', self], { cwd, env: { RELAY: relay.url } });
    onTestFinished(() => void child.kill('SIGKILL'));
    return child;
  }
  const names = ['anna', 'ben', 'cleo', 'dan'];
  const entriesOfAnna = () => JSON.parse(readFileSync(join(cwd, 'anna.json'), 'utf8'));
  const annaHasReached = (number: number) =>
    vi.waitFor(() => {
      const entries = entriesOfAnna();
      for (const name of names) expect(entries[`last ${name}`]).toBeGreaterThanOrEqual(number);
      return entries;
    }, 120_000);

  const [anna] = names.map(start);
  const before = await annaHasReached(1);
  anna.kill('SIGKILL');
  await once(anna, 'exit');
  start('anna');
  const after = await annaHasReached(before.reports + 2);

  for (const name of names) expect(after[`count ${name}`]).toBe(after[`last ${name}`]);
});

test('four processes of the program in the guide to lobbies meet, print the same, and end', async () => {
  const relay = await startRelay();
  onTestFinished(() => relay.close());
  const [, code] = /## In Node.*?```js\n(.*?)```/s.exec(read('docs/guides/lobby.md'));
  const cwd = temporaryFolder();
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(ROOT, join(cwd, 'node_modules/quorumcast'));
  writeFileSync(join(cwd, 'meet.mjs'), code);
  function run(...args) {
    const running = promisify(execFile)(process.execPath, ['meet.mjs', ...args], {
      cwd,
      env: { RELAY: relay.url },
    });
    onTestFinished(() => void running.child.kill());
    running.child.stdin.end('yes\n');
    return running;
  }
  const host = run('Anna');
  const [invitation] = await once(host.child.stdout, 'data');
  const guests = await Promise.all(['Ben', 'Cleo', 'Zoë'].map((name) => run(name, invitation)));
  const { stdout } = guests[0];
  expect(stdout).toMatch(/^(\w{4}-){7}\w{4} .*'Zoë'/);
  expect([...guests, await host]).toEqual(
    [stdout, stdout, stdout, invitation + stdout].map((text) => ({
      stdout: text,
      stderr: expect.stringMatching(/^Are .* \(yes\/no\) $/),
    })),
  );
});

test('a member that is killed again and again loses no accepted message, and contradicts nothing', async () => {
  const relay = await startRelay();
  onTestFinished(() => relay.close());
  const keys = Array.from({ length: 4 }, generateKey);
  const members = Object.fromEntries(keys.map(({ publicKey }, id) => [`p${id}`, publicKey]));
  const others = await Promise.all(
    keys.slice(1).map((key) =>
      joinGroup({
        name: 'kill',
        members,
        key,
        transport: webSocketTransport(relay.url),
        storage: 'memory',
        quotaBytes: Number.POSITIVE_INFINITY,
        payloadBytes: 2 ** 20,
      }),
    ),
  );
  onTestFinished(() => Promise.all(others.map((group) => group.close())));
  const readers = others.map((group) => collect(group.ordered()));
  const setup = { members, key: keys[0].save(), url: relay.url, storage: temporaryFolder() };
  const accepted = [];
  for (const life of [1, 2, 3, 4]) {
    const child = fork(new URL('sender.mjs', import.meta.url), [JSON.stringify({ ...setup, life })]);
    onTestFinished(() => void child.kill('SIGKILL'));
    child.on('message', (text) => accepted.push(`p0: ${text}`));
    await expect.poll(() => readers[0].texts).toContain(`p0: ${life} 20`);
    if (life === 4) break;
    child.kill('SIGKILL');
    await once(child, 'close');
  }
  const expected = [...accepted];
  for (const { texts } of readers)
    await expect.poll(() => expected.filter((text) => !texts.includes(text))).toEqual([]);
  expect(new Set(readers[0].texts).size).toBe(readers[0].texts.length);
  expect(others.flatMap((group) => group.evidence())).toEqual([]);
});
