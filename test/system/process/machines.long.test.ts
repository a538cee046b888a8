import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { afterEach, expect, test } from 'vitest';
import { makeClusterFolder } from '../../../src/cli/local/cluster-folder.ts';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { begin, jsonLines, quorumcast, spawned, temporaryFolder, until } from '../../kit/cli.ts';
import { ROOT } from '../../kit/tree.ts';

const begun = [];

afterEach(async () => {
  for (const { child, result } of begun.splice(0)) {
    child.kill('SIGTERM');
    await result;
  }
});

function started(args, cwd) {
  const running = begin(args, { cwd });
  begun.push(running);
  return running;
}

const ROWS = 50;

/** Version 1 adds rows, version 2 moves them to other keys. A file in the member's folder makes it die at that place. */
const RULES = `
import { existsSync, rmSync, statSync } from 'node:fs';
import { Refusal } from 'quorumcast';

// A download commits every 2 MiB, and this state has 12. The member has to exit although this timer runs.
setInterval(() => {
  if (statSync('data/rows.state/data.mdb', { throwIfNoEntry: false })?.size > 2 ** 21) mayDie('die-in-download');
}, existsSync('die-in-download') ? 1 : 1000);

function mayDie(place) {
  if (!existsSync(place)) return;
  rmSync(place);
  process.kill(process.pid, 'SIGKILL');
}

export const first = {
  name: 'rows',
  transact(tx, { batch }) {
    if (!Number.isInteger(batch)) throw new Refusal('no-batch');
    mayDie('die-at-batch-' + batch);
    for (let i = 0; i < ${ROWS}; i++) tx.put(['old', batch, i], String(i).padEnd(8000, '.'));
    tx.put(['batches'], (tx.get(['batches']) ?? 0) + 1);
    return batch;
  },
};

export const second = {
  transact: (tx) => tx.get(['moved']),
  migrate(tx, step = 0) {
    mayDie('die-at-step-' + step);
    const rows = tx.range({ prefix: ['old'], limit: ${ROWS} });
    for (const { key, value } of rows) {
      tx.delete(key);
      tx.put(['new', ...key.slice(1)], value.slice(0, 500));
    }
    tx.put(['moved'], (tx.get(['moved']) ?? 0) + rows.length);
    return rows.length === 0 ? undefined : step + 1;
  },
};
`;

/** Four members that run rules from a folder in which the package is not installed. */
async function organisations() {
  const dir = temporaryFolder();
  const ports = await freePorts(8);
  const folder = await makeClusterFolder(dir, {
    members: 4,
    ordered: true,
    ports: ports.slice(0, 4),
    httpPorts: ports.slice(4),
  });
  writeFileSync(join(dir, 'versions.mjs'), RULES);
  writeFileSync(join(dir, 'v1.mjs'), "export { first as default } from './versions.mjs';");
  writeFileSync(
    join(dir, 'v2.mjs'),
    "import { first, second } from './versions.mjs'; export default { versions: { 1: first, 2: second } };",
  );
  return folder.members.map((own) => {
    const url = `http://${own.httpListen}`;
    const member = {
      ...own,
      url,
      start(file) {
        const config = JSON.parse(readFileSync(own.configFile, 'utf8'));
        writeFileSync(own.configFile, JSON.stringify({ ...config, machines: [`../${file}`] }));
        member.process = started(['run', '--without-token', '--retention', '8MiB'], own.dir);
      },
      async end(signal) {
        member.process.child.kill(signal);
        return (await member.process.result).code;
      },
      async cli(...args) {
        const { code, stdout, stderr } = await quorumcast([...args, '--json'], { cwd: own.dir });
        return { exit: code, ...jsonLines(stdout + stderr).at(-1) };
      },
      /** Resolves to the first status of its machine that fits. */
      async reaches(what, fits) {
        let status = {};
        const isThere = async () => {
          await pause(200);
          const response = await fetch(`${url}/v1/machines/rows`).catch(() => undefined);
          status = await response?.json();
          return response?.ok === true && fits(status);
        };
        await until(isThere, 120_000).catch(() => {
          throw new Error(
            `not seen: ${own.name} ${what}\n${JSON.stringify(status)}\n${member.process.output.stderr.slice(-3_000)}`,
          );
        });
        return status;
      },
      runs: (version) =>
        member.reaches(
          `runs version ${version}`,
          (one) => one.ready && one.version === version && one.waitsFor.length === 0,
        ),
      async dies(place, work) {
        writeFileSync(join(own.dir, place), '');
        await work();
        expect((await member.process.result).code).toBe(null);
        expect(existsSync(join(own.dir, place))).toBe(false);
      },
    };
    return member;
  });
}

test('members without a program of their own outlive kill -9 in seals, a download and a migration', async () => {
  const members = await organisations();
  const [p0, p1, p2, p3] = members;
  for (const member of members) member.start('v1.mjs');
  await Promise.all(members.map((member) => member.runs(1)));
  expect(await p0.cli('state', 'submit', '{}')).toMatchObject({ exit: 1, refused: 'no-batch' });

  // Each command is a message of its own, and a few make a seal. The next ones are applied while that is written.
  const submit = async (from, to) => {
    const commands = [];
    for (let batch = from; batch < to; batch++)
      commands.push({ key: `batch-${batch}`, command: { batch, padding: 'x'.repeat(60_000) } });
    const response = await fetch(`${p0.url}/v1/machines/rows/commands/list?timeout=60s`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ commands }),
    });
    expect((await response.json()).outcomes).toEqual(
      commands.map(({ command }) => ({ result: command.batch })),
    );
  };
  const BATCHES = 32;
  for (let from = 0; from < BATCHES; from += 16) {
    await p1.dies(`die-at-batch-${from + 12 + from / 16}`, () => submit(from, from + 16));
    p1.start('v1.mjs');
    await p1.runs(1);
  }
  await submit(0, 4);
  expect(await p1.cli('state', 'get', 'batches', '--sync')).toMatchObject({ exit: 0, value: BATCHES });

  // p3 loses its state after its log has lost its beginning. Alone it cannot get another.
  for (let sent = 0; sent < 16; sent++) {
    const filler = { method: 'POST', body: 'x'.repeat(1_000_000) };
    expect((await fetch(`${p3.url}/v1/broadcasts?wait=ordered&timeout=60s`, filler)).status).toBe(200);
  }
  // The log keeps what follows the order's last saved checkpoint, and the order saves one only every ten seconds.
  await until(async () => (await p3.cli('status')).order.first > 1);
  expect(await Promise.all(members.map((member) => member.end('SIGINT')))).toEqual([0, 0, 0, 0]);
  for (const name of ['rows.state', 'rows.outcomes']) rmSync(join(p3.dataDir, name), { recursive: true });
  p3.start('v1.mjs');
  const alone = await p3.reaches('waits', ({ state }) => state === 'fetching');
  expect(alone.waitsFor).toMatchObject([{ code: 'state', members: ['p0', 'p1', 'p2'] }]);
  expect(await p3.cli('state', 'get', 'batches')).toMatchObject({ exit: 2, code: 'ERR_NOT_READY' });
  expect((await quorumcast(['doctor'], { cwd: p3.dir })).stdout).toMatch(
    /warn +rows .*fetching[\s\S]*p0, p1, p2/,
  );
  expect(await p3.end('SIGINT')).toBe(0);

  for (const member of [p0, p1, p2]) member.start('v2.mjs');
  await p0.reaches(
    'waits for p3',
    ({ waitsFor: [wait] }) => wait?.code === 'version' && `${wait.members}` === 'p3',
  );
  await p3.dies('die-in-download', () => p3.start('v1.mjs'));
  p3.start('v1.mjs');
  await p3.runs(1);
  expect(await p3.cli('state', 'diff', 'p0')).toMatchObject({ exit: 0, keys: [] });

  await p2.dies(`die-at-step-${BATCHES / 2}`, async () => {
    expect(await p3.end('SIGTERM')).toBe(0);
    p3.start('v2.mjs');
  });
  p2.start('v2.mjs');
  await Promise.all(members.map((member) => member.runs(2)));
  const outcome = await p2.cli('state', 'submit', '{}', '--receipt');
  const value = await p3.cli('state', 'get', 'new', '7', '5', '--proof', '--sync');
  expect([outcome.result, value.value]).toEqual([BATCHES * ROWS, '5'.padEnd(500, '.')]);
  for (const other of ['p0', 'p1', 'p3'])
    expect(await p2.cli('state', 'diff', other)).toMatchObject({ exit: 0 });
  for (const member of members) {
    expect(await member.cli('state')).not.toHaveProperty('divergence');
    expect(await member.cli('evidence')).toEqual({ exit: 0 });
  }
  expect(await Promise.all(members.map((member) => member.end('SIGINT')))).toEqual([0, 0, 0, 0]);
  for (const proof of [outcome, value]) {
    const verify = ['state', 'verify', '-', '--cluster', '../cluster.json'];
    expect(await spawned(verify, { cwd: p0.dir, input: JSON.stringify(proof) })).toMatchObject({ code: 0 });
  }
});

test('dev runs the example from any folder, beside a second machine', async () => {
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, 'bank.mjs'), readFileSync(join(ROOT, 'examples/clusters/bank.mjs')));
  writeFileSync(
    join(cwd, 'clock.cjs'),
    "module.exports = { name: 'clock', tickMs: 50, transact: (tx, c, { now }) => now };",
  );
  const [port] = await freePorts(2);
  const flags = ['--members', '1', '--port', `${port}`, '--http', `${port + 1}`];
  const dev = started(['dev', ...flags, '--machine', 'bank.mjs', '--machine', 'clock.cjs'], cwd);
  await until('dev is ready', () => dev.output.stderr.includes('quorumcast state --http'));
  const submit = (machine, input) =>
    spawned(['state', 'submit', '-', '-m', machine, '--http', `${port + 1}`], { input });
  expect((await submit('bank', '{"to":"p1","amount":30}')).stdout).toBe('{"left":70}\n');
  expect(Number((await submit('clock', '{}')).stdout)).toBeGreaterThan(0);
  dev.child.kill('SIGINT');
  expect(await dev.result).toMatchObject({ code: 0, stdout: '' });
});

test('a module that is missing, broken or wrong ends the start with its name and the reason', async () => {
  const dir = temporaryFolder();
  const [{ dir: cwd, dataDir }] = (await makeClusterFolder(dir, { members: 1, ordered: true })).members;
  mkdirSync(join(cwd, 'folder.mjs'));
  const good = 'export default { transact() {} };';
  const cases = [
    ['missing.mjs', undefined, 'cannot be read'],
    ['folder.mjs', undefined, 'not a file'],
    ['syntax.mjs', 'export default {', 'SyntaxError'],
    ['throws.mjs', '\nthrow new Error("no licence");', 'no licence (line 2)'],
    ['imports.mjs', 'import "./absent.mjs";', 'install the imported packages'],
    ['stuck.mjs', 'await new Promise(() => {});', 'never settles'],
    ['named.mjs', 'export const rules = {};', 'no default export'],
    ['async.mjs', 'export default { async transact() {} };', 'asynchronous'],
    ['twice.mjs', good, 'both the state machine "state"'],
  ];
  for (const [name, text] of cases) if (text !== undefined) writeFileSync(join(cwd, name), text);
  // One process tries them all, with the loader of Node and not that of the tests.
  const script = `
    import { runCli } from ${JSON.stringify(pathToFileURL(join(ROOT, 'dist/cli/program.js')))};
    const world = { stdout: process.stdout, stderr: process.stdout, env: {}, cwd: process.cwd() };
    for (const name of process.argv.slice(1)) {
      await new Promise((resolve) => setImmediate(resolve));
      await runCli(['run', '--json', '--machine', name, '--machine', name], world);
    }`;
  const args = ['--input-type=module', '--eval', script, ...cases.map(([name]) => name)];
  const errors = jsonLines((await promisify(execFile)(process.execPath, args, { cwd })).stdout);
  for (const [i, [name, , said]] of cases.entries()) {
    expect(errors[i].code).toBe('ERR_CONFIG');
    for (const part of [name, said]) expect(`${errors[i].message} ${errors[i].hint}`).toContain(part);
  }
  expect(existsSync(join(dataDir, 'state.state'))).toBe(false);
  const check = await spawned(['config', 'check'], {
    cwd,
    env: { QUORUMCAST_MACHINES: 'twice.mjs,named.mjs' },
  });
  expect(check).toMatchObject({ code: 78, stderr: expect.stringContaining('no default export') });

  writeFileSync(
    join(cwd, 'slow.mjs'),
    'console.log("loads"); await new Promise(() => setInterval(() => {}, 99));',
  );
  const slow = started(['run', '--machine', 'slow.mjs'], cwd);
  await until('it loads', () => slow.output.stdout.includes('loads'));
  slow.child.kill('SIGINT');
  expect((await slow.result).code).toBe(0);

  const [unordered] = (await makeClusterFolder(temporaryFolder(), { members: 1 })).members;
  const refused = await quorumcast(['run', '--machine', join(cwd, 'twice.mjs')], { cwd: unordered.dir });
  expect(refused).toMatchObject({ code: 78, stderr: expect.stringContaining('--ordered') });
}, 120_000);
