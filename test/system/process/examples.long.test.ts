import { spawn, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { makeClusterFolder } from '../../../src/cli/local/cluster-folder.ts';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { temporaryFolder, until } from '../../kit/cli.ts';
import { ROOT } from '../../kit/tree.ts';

// Each runs as its first line says, on the oldest Node that the package supports.

/** The command in the first line of an example, without what its user has to fill in. */
function commandOf(name: string): string[] {
  const [line = ''] = readFileSync(join(ROOT, 'examples/clusters', `${name}.mjs`), 'utf8').split('\n');
  const command = / node (.*)$/.exec(line)?.[1] ?? '';
  return command.split(' ').filter((word) => !/^\[?[A-Z_]+\]?$/.test(word));
}

test('the first examples of clusters are short', () => {
  for (const name of ['hello', 'ledger', 'testing']) {
    const lines = readFileSync(join(ROOT, 'examples/clusters', `${name}.mjs`), 'utf8')
      .trimEnd()
      .split('\n');
    expect(lines.length, name).toBeLessThanOrEqual(28);
  }
});

/** Runs the command that the index gives for an example. */
function runListed(example: string, ...more: string[]) {
  const rows = readFileSync(join(ROOT, 'examples/README.md'), 'utf8').split('\n');
  const [, command] = /`node (.+)` \|$/.exec(rows.find((row) => row.startsWith(`| [\`${example}\`]`)));
  const options = { cwd: ROOT, encoding: 'utf8', timeout: 60_000 } as const;
  return spawnSync(process.execPath, [...command.split(' '), ...more], options);
}

test('vote: the correct members leave out the invalid answer, and have the same winner', () => {
  const { status, stdout, stderr } = runListed('groups/vote.mjs');
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  expect(stdout.trimEnd().split('\n').sort()).toEqual(
    ['anna', 'ben', 'cleo'].flatMap((name) => [
      `${name} counts the votes of anna, ben, cleo: soup wins`,
      `${name} warns: answer-refused`,
    ]),
  );
});

test.each(['bracha-consensus', 'binary-agreement', 'own-protocol'])('%s: its sweep passes', (name) => {
  const { status, stdout } = runListed(`laboratory/${name}.mjs`, '--seeds', '1..5', '-j', '1');
  expect({ status, stdout }).toEqual({ status: 0, stdout: expect.stringContaining('nothing violated') });
});

test('hello: all four deliver', async () => {
  const [port] = await freePorts(4);
  const { status, stdout, stderr } = spawnSync(process.execPath, [...commandOf('hello'), String(port)], {
    cwd: ROOT,
    encoding: 'utf8',
    timeout: 60_000,
  });
  expect(stderr).toBe('');
  expect(stdout).toBe(
    ['anna', 'ben', 'cleo', 'dan'].map((name) => `${name} delivers anna#1: hello\n`).join(''),
  );
  expect(status).toBe(0);
});

test('testing: its tests pass', () => {
  const { status, stdout } = spawnSync(process.execPath, commandOf('testing'), {
    cwd: ROOT,
    encoding: 'utf8',
    timeout: 60_000,
  });
  expect(stdout).toMatch(/pass 2/);
  expect(status).toBe(0);
});

test('ledger: processes each trade once, also after a new start', async () => {
  const dir = temporaryFolder();
  const { clusterFile, members } = await makeClusterFolder(dir, { members: 1 });
  const all: string[] = [];
  for (const id of ['trade-17', 'trade-18']) {
    const args = [clusterFile, members[0]?.keyFile ?? '', join(dir, 'data'), id];
    const ledger = spawn(process.execPath, [...commandOf('ledger'), ...args], { cwd: ROOT });
    const closed = new Promise((resolve) => ledger.once('close', resolve));
    let shown = '';
    for (const stream of [ledger.stdout, ledger.stderr]) {
      stream.on('data', (chunk: Buffer) => {
        shown += chunk.toString('utf8');
      });
    }
    await until(id, () => shown.includes('\n'));
    ledger.kill('SIGINT');
    expect(await closed).toBe(0);
    all.push(shown);
  }
  expect(all).toEqual([
    `p0#1 { text: '{"id":"trade-17","amount":5}' }\n`,
    `p0#2 { text: '{"id":"trade-18","amount":5}' }\n`,
  ]);
});

test.each([
  ['shared-ledger', [/^(paid, 20 left|acme cannot pay 80 to globex)$/m, /^\{.*\}$/m]],
  ['key-value', [/^\w+: leads$/m, /^\w+: follows \w+$/m]],
])('%s: four members have the same result', async (name, expected) => {
  const [port] = await freePorts(4);
  const run = spawnSync(process.execPath, [...commandOf(name), String(port)], {
    cwd: ROOT,
    encoding: 'utf8',
    timeout: 60_000,
  });
  expect(run).toMatchObject({ status: 0, stderr: '' });
  for (const line of expected) expect(run.stdout).toMatch(line);
  const states = run.stdout.match(/\{.*\}$/gm) ?? [];
  expect(new Set(states).size).toBeLessThanOrEqual(1);
});

test('web-service: a message posted to one member can be read at another', async () => {
  const [port] = await freePorts(8);
  const service = spawn(process.execPath, [...commandOf('web-service'), String(port)], { cwd: ROOT });
  let shown = '';
  service.stdout.on('data', (chunk: Buffer) => {
    shown += chunk.toString('utf8');
  });
  const closed = new Promise((resolve) => service.once('close', resolve));
  await until('umbrella', () => shown.includes('umbrella'));
  await fetch(`http://127.0.0.1:${port + 4}/`, {
    method: 'POST',
    redirect: 'manual',
    body: new URLSearchParams({ text: 'hello <b>you</b>' }),
  });
  const events = await fetch(`http://127.0.0.1:${port + 6}/order`);
  const { value } = (await events.body?.getReader().read()) ?? {};
  expect(Buffer.from(value ?? []).toString()).toMatch(/^id: o1g\w{8}\ndata: 1 acme: hello <b>you<\/b>\n\n$/);
  // What a stranger sends is refused, and costs nobody else anything.
  const order = `http://127.0.0.1:${port + 5}/order`;
  expect((await fetch(order, { headers: { 'last-event-id': 'x' } })).status).toBe(400);
  const long = { method: 'POST', body: new URLSearchParams({ text: 'x'.repeat(20_000) }) };
  expect((await fetch(`http://127.0.0.1:${port + 4}/`, long)).status).toBe(400);
  service.kill('SIGINT');
  expect(await closed).toBe(0);
});
