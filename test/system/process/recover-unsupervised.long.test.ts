import { cpSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import rules from '../../../examples/clusters/bank.mjs';
import { serializeClusterDefinition } from '../../../src/clusters/host/membership/definition/definition.ts';
import { writeIdentity } from '../../../src/clusters/host/membership/identity/identity.ts';
import { replicate } from '../../../src/clusters/member/replicate.ts';
import { begin, jsonLines, quorumcast, until } from '../../kit/cli.ts';
import { freePorts } from '../../kit/epochs.ts';
import { serve } from '../../kit/http.ts';
import { TestCluster } from '../../kit/node.ts';

const NAMES = ['p0', 'p1', 'p2', 'p3'];
const RULES = fileURLToPath(new URL('../../../examples/clusters/bank.mjs', import.meta.url));

test('a cluster goes on from a backup and a survivor without a supervisor', async () => {
  const stage = new TestCluster({ members: 4, ordered: true });
  const cwd = stage.folder;
  const cards = NAMES.map((name) => `new/${name}.card.json`).join(' ');
  const typed = (line: string, port = 0) =>
    quorumcast(line.replace('new/*.card.json', cards).split(' '), {
      cwd,
      env: { QUORUMCAST_HTTP: String(port) },
    });
  const done = async (line: string, port = 0) => {
    const { code, stdout, stderr } = await typed(line, port);
    expect(code, `${line}\n${stdout}${stderr}`).toBe(0);
    return stdout;
  };
  const save = async (file: string, line: string, port: number) =>
    writeFileSync(join(cwd, file), await done(line, port));

  writeFileSync(join(cwd, 'cluster.json'), serializeClusterDefinition(stage.cluster));
  const nodes = await stage.startAll((id) => ({ dataDir: join(cwd, `data-p${id}`) }));
  await Promise.all(nodes.map((node) => replicate(node, rules)));
  const [{ port: early }, { port: late }] = [await serve(nodes[0]), await serve(nodes[1])];
  const pay = (amount: number) => `state submit {"to":"p2","amount":${amount}} --key k${amount} --receipt`;
  await save('paid.json', pay(1), early);
  await save('first.receipt', 'record receipt 1', early);
  await done('backup backup --timeout 60s', early);
  await done(pay(2), early);
  await done('record audit backup');
  await nodes[0].close();
  await save('void.json', pay(4), late);
  await Promise.all(nodes.map((node) => node.close()));

  mkdirSync(join(cwd, 'new'));
  const ports = await freePorts(8);
  for (const [at, name] of NAMES.entries())
    await done(`keygen ${name} --address 127.0.0.1:${ports[at]} --out new`);
  const recover = 'cluster recover new/*.card.json --from backup --from data-p0';
  const told = await done(recover);
  expect(told).toMatch(/^backup +1 +\d+ .*bank at \d+\s*\nbackup-of-data-p0 .*<- the newest/m);
  expect(told).toMatch(/MAY BE LOST.*\n {2}p0#\d+ and later/);
  expect((await typed(recover)).stderr).toMatch(/recovered.json exists/);
  const sign = (name: string) => typed(`cluster sign recovered.json --key new/${name}.key`);
  for (const name of NAMES) await sign(name);

  const old = await typed(
    'run --cluster recovered.json --identity new/p0.key --data-dir data-p0 --http 127.0.0.1:0',
  );
  expect(old.stderr).toMatch(/is a recovered one, which cannot continue an existing log/);
  const http = ports.slice(4);
  for (const [at, name] of NAMES.entries()) {
    // All share one folder here, so each needs its own data directory.
    const [, run] = /`quorumcast (run .*)`/.exec((await sign(name)).stderr);
    const line = `${run}-${name}${at === 0 ? ' --from-backup backup-of-data-p0' : ''}`;
    const { child, result } = begin(
      [...line.split(' '), '--machine', RULES, '--http', `127.0.0.1:${http[at]}`],
      { cwd },
    );
    onTestFinished(async () => {
      child.kill('SIGKILL');
      await result;
    });
  }
  const isReady = (port: number) =>
    fetch(`http://127.0.0.1:${port}/readyz`).then(
      ({ ok }) => ok,
      () => false,
    );
  await until(async () => (await Promise.all(http.map(isReady))).every(Boolean), 120_000);

  // Settings that still name the old files would begin the lost cluster anew at the next restart.
  await writeIdentity(stage.identities[1], join(cwd, 'old.key'));
  const { stdout: examined } = await typed(`doctor --identity old.key --http 127.0.0.1:${http[1]}`);
  expect(examined).toMatch(/FAIL +key +the running node has another key/);
  expect(examined).toMatch(/FAIL +cluster .*before the recovery/);

  // The payment of 2 is kept, so its key prevents a second one. That of 4 was lost, and takes effect now.
  await done(pay(2), http[0]);
  await done(pay(4), http[1]);
  expect(await done('state get balance p2 --sync', http[3])).toMatch(/\b107\b/);
  const status = async () => jsonLines((await typed('status --json', http[3])).stdout)[0];
  await until(async () => (await status()).record?.missing === 0);
  await done('backup backup --timeout 60s', http[3]);
  await done('backup verify backup --cluster recovered.json');
  // Only the member that started from the source is certain to have the outcomes from before the recovery.
  await done('backup whole --timeout 60s', http[0]);
  const trust = '--cluster recovered.json --epochs whole';
  for (const line of [
    `record verify first.receipt ${trust}`,
    `state verify paid.json ${trust}`,
    'record audit backup --cluster recovered.json',
  ])
    expect(await done(line)).toMatch(/RECOVERED the chain of signatures is broken at epoch 2/);
  const reasonOf = async (line: string) => jsonLines((await typed(`${line} --json`)).stdout)[0].reason;
  expect(await reasonOf(`state verify void.json ${trust}`)).toBe('beyond-epoch');
  for (const line of [
    'record verify first.receipt --epochs backup',
    'record audit backup',
    'backup verify backup',
  ])
    expect(await reasonOf(line)).toBe('recovered');

  // A change with a pause, in the folder of a member that has a state.
  cpSync(join(cwd, 'data-p1'), join(cwd, '.quorumcast'), {
    recursive: true,
    filter: (path) => !/(lock|\.new)$/.test(path),
  });
  const pause = `cluster init new/*.card.json --name ${stage.cluster.name} --ordered --epoch 2 --out paused.json`;
  expect((await typed(pause)).stderr).toMatch(/the state "bank" of this member would BEGIN ANEW/);
  expect(existsSync(join(cwd, 'paused.json'))).toBe(false);
  await done(`${pause} --begin-anew`);
  expect((await typed('cluster sign paused.json --key new/p1.key')).stderr).toMatch(/would BEGIN ANEW/);
  await done('cluster sign paused.json --key new/p1.key --begin-anew');
});
