import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { begin, jsonLines, quorumcast } from '../../../kit/cli.ts';
import { freePorts } from '../../../kit/epochs.ts';
import { Operators } from '../../../system/process/operators.ts';
import { accounts } from './kit.ts';

const NAMES = ['p0', 'p1', 'p2', 'p3'];
const LEFT = ['p0', 'p2', 'p3'];
/** No peer gives the past, so a member that has it has read it from a folder. */
const FLAGS = ['--history-for', 'none'];

const guide = readFileSync(new URL('../../../../docs/clusters/guides/backup.md', import.meta.url), 'utf8');
const recipe = guide.split('\n## Back up\n')[1].split('\n## ')[0];
const [save, verify, saveStopped] = [...recipe.matchAll(/`quorumcast (backup [^`]+)`/g)].map(
  ([, line]) => line,
);
const [, fromBackup] = /`(--from-backup \S+)`/.exec(guide.split('\n## Restore a member')[1]);

test('the recipe "Back up", and an export as the archive of a new member', async () => {
  const here = new Operators();
  const cwd = here.dir;
  const typed = async (line: string, at = 'p0') => {
    const { code, stdout, stderr } = await quorumcast([...line.split(' '), '--json'], {
      cwd,
      env: { QUORUMCAST_HTTP: here.url(at), QUORUMCAST_DATA_DIR: here.dataDir(at) },
    });
    expect(code, `${line}\n${stdout}${stderr}`).toBe(0);
    return jsonLines(stdout).at(-1);
  };
  const set = (at: string, from: number, count: number, value: number) =>
    typed(`state submit ${JSON.stringify({ from, count, value })} --timeout 60s`, at);
  const ready = (names: string[]) =>
    here.until('all are ready', async () =>
      (await Promise.all(names.map((name) => here.ask(name, '/v1/machines/bank')))).every(
        (bank) => bank?.ready,
      ),
    );
  const isFilled = async () => (await here.ask('p1', '/v1/status'))?.record?.missing === 0;

  writeFileSync(join(cwd, 'bank.mjs'), `export default { name: 'bank', ${accounts.transact} };`);
  const ports = await freePorts(4);
  for (const [at, name] of NAMES.entries()) await typed(`keygen ${name} --address 127.0.0.1:${ports[at]}`);
  await typed(
    `cluster init --rules bank.mjs -n live ${NAMES.map((name) => `${name}.card.json`).join(' ')} -o cluster.json`,
  );
  for (const name of NAMES) await typed(`cluster sign -k ${name}.key`);
  for (const name of NAMES) await here.start(name, 'cluster.json', `${name}.key`, FLAGS);
  await ready(NAMES);
  await set('p0', 0, 5_000, 1);
  const first = await typed(`${save} --timeout 60s`);
  expect(await typed(verify)).toMatchObject({
    verified: true,
    states: [{ certified: true, keys: first.states[0].keys }],
  });

  // The next backup is killed as soon as it has written something, or ends before that.
  await set('p0', 0, 5_000, 2);
  const checkpoint = () => String(readFileSync(join(cwd, 'backup/checkpoint')));
  const before = checkpoint();
  const killed = begin([...save.split(' '), '--http', here.url('p0')], {
    cwd,
    env: { QUORUMCAST_DATA_DIR: here.dataDir('p0') },
  });
  await here.until('it has written', async () => checkpoint() !== before);
  killed.child.kill('SIGKILL');
  await killed.result;
  await typed(verify);
  await typed(`${save} --timeout 60s`);

  // p1 has a checkpoint on its disk from this stop, and is killed after later commands.
  await here.stop('p1');
  await here.start('p1', 'cluster.json', 'p1.key', FLAGS);
  await ready(['p1']);
  await set('p1', 7, 1, 3);
  await typed('state get ["balance",7] --proof --timeout 60s', 'p1');
  const { index } = (await here.ask('p1', '/v1/machines/bank')).seal;
  await here.kill('p1');
  const survivor = await typed(saveStopped);
  expect(survivor.states[0].index).toBeGreaterThanOrEqual(index);
  expect(survivor.index).toBeGreaterThanOrEqual(survivor.states[0].index);
  await typed('backup verify survivor --trust-unsigned');

  rmSync(join(cwd, 'data-p1'), { recursive: true });
  await typed(`keygen p1 --address 127.0.0.1:${ports[1]} --out new`);
  await typed('cluster next new/p1.card.json --give-up p1 --out next.json');
  for (const name of LEFT) await typed(`cluster sign next.json --key ${name}.key --previous cluster.json`);
  await typed('cluster sign next.json --key new/p1.key');
  await typed('cluster switch next.json');
  await here.start('p1', 'next.json', 'new/p1.key', [...FLAGS, ...fromBackup.split(' ')]);
  await ready(['p1']);
  expect(here.log('p1')).toContain('backup.loaded');
  expect(await typed('state get ["balance",7] --sync', 'p1')).toMatchObject({ value: 3 });
  expect(await typed('state get ["balance",4999]', 'p1')).toMatchObject({ value: 2 });

  // The backup ends before that epoch did, and no peer gives the rest. An export reaches further.
  expect(await isFilled()).toBe(false);
  await here.until(
    'the handover is signed',
    async () => (await here.ask('p0', '/v1/record/epochs/1/handover.json')) !== undefined,
  );
  await typed('send last --wait certified --timeout 60s');
  await typed('record export export');
  await here.stop('p1');
  await here.start('p1', 'next.json', 'new/p1.key', [...FLAGS, '--archive', 'export']);
  await here.until('its record is whole', isFilled);
  await ready(['p1']);
  expect(await typed('record receipt 1 --timeout 60s', 'p1')).toMatchObject({ index: 1 });

  // The new member continues the backup of an old one, across the change of epoch.
  await here.until(
    'it has the handover',
    async () => (await here.ask('p1', '/v1/record/epochs/1/handover.json')) !== undefined,
  );
  const last = await typed(`${save} --timeout 60s`, 'p1');
  expect(await typed(verify)).toMatchObject({ epoch: 2, payloads: last.size, states: [{ certified: true }] });
});
