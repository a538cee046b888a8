import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { absentText } from '../../../../src/cli/backup/report.ts';
import { makeCard, serializeCard } from '../../../../src/clusters/host/membership/identity/card.ts';
import { generateIdentity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { machineNamedIn } from '../../../../src/clusters/machine/executor/describe.ts';
import { openStoppedMember } from '../../../../src/clusters/member/backup/stopped-member.ts';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { allowReserved } from '../../../../src/node/calls/reserved.ts';
import { serve } from '../../../kit/http.ts';
import { accounts, Office } from './kit.ts';

/** Removes the states and the payloads, which needs no key. */
function cut(office, from, to) {
  office.copy(from, to);
  for (const part of ['states', 'payloads']) rmSync(join(office.cwd, to, part), { recursive: true });
  office.forge(to, (manifest) => manifest.states.splice(0));
}

test('a backup without its states and payloads recovers only with a warning, and not at all once the machine is named', async () => {
  const office = await Office.open(1);
  const recover = (from, ...more) =>
    office.cli('cluster', 'recover', 'heir.json', '--from', from, '--out', `${from}.json`, ...more);
  office.write('heir.json', serializeCard(makeCard(generateIdentity('heir'), ['127.0.0.1:1'])));
  await office.set(0, 3, 100);
  await office.cli('backup', 'early');
  cut(office, 'early', 'early-cut');
  const unnamed = await recover('early-cut');
  expect([unnamed.code, unnamed.stderr]).toEqual([
    0,
    expect.stringMatching(/lacks \d+ payloads.*keeps NONE/s),
  ]);

  await office.nodes[0].propose({});
  await vi.waitUntil(() => office.nodes[0].cluster.epoch === 2, 60_000);
  await office.set(0, 3, 200);
  await office.cli('cluster', 'fetch', '--out', 'named.json');
  expect(await office.json('backup', 'late')).toMatchObject({ exit: 0, lacking: [] });
  cut(office, 'late', 'late-cut');
  for (const [dir, definition] of [
    ['late-cut', 'cluster.json'],
    ['early-cut', 'named.json'],
  ]) {
    const verified = await office.cli('backup', 'verify', dir, '--cluster', definition);
    expect([verified.code, verified.stdout + verified.stderr]).toEqual([
      1,
      expect.stringContaining('lacks the state of "bank"'),
    ]);
  }
  expect((await recover('late-cut')).stderr).toContain('the machine "bank" would begin anew');
  expect((await recover('late-cut', '--begin-anew', 'bank')).code).toBe(0);
  expect(JSON.parse(String(office.read('late-cut.json'))).stateMachines).toEqual([]);

  await office.banks[0].close();
  expect(await office.json('backup', 'without')).toMatchObject({ exit: 1, lacking: ['bank'] });

  // The remedy saves the state before it drops the name, and is not offered for a machine with agreed rules.
  const { stderr } = await office.cli('backup', 'without');
  expect(stderr).toMatch(/back up at each one that has it.*Only after.*--without-machine bank`/s);
  const { definition } = office.nodes[0].current;
  const agreed = Object.create(definition, { agreedRules: { value: [{ machine: 'bank' }] } });
  expect(absentText(agreed, 'bank')).not.toContain('--without-machine');
  await office.nodes[0].propose({ machines: [] });
  await vi.waitUntil(() => office.nodes[0].cluster.epoch === 3, 60_000);
  expect(await office.json('backup', 'without')).toMatchObject({ exit: 0, lacking: [] });
});

test('a backup fails without a machine that only the others run, but not on the word of one liar', async () => {
  const office = new Office(4);
  const nodes = await office.stage.startAll((id) => ({ dataDir: join(office.cwd, `p${id}`) }));
  ({ port: office.port } = await serve(nodes[0]));
  const reportOf = (name) => nodes[0].inventory.of(name);
  await nodes[0].broadcast('first', { waitFor: 'certified' });
  const { inventory } = nodes[3];
  const { own } = inventory;
  inventory.own = () => ({ running: ['ghost'], kept: ['ghost'] });
  inventory.update();
  await vi.waitUntil(() => reportOf(nodes[3].name)?.kept.includes('ghost'), 60_000);
  expect(await office.json('backup', 'copy')).toMatchObject({ exit: 0, lacking: [] });

  inventory.own = own;
  const [bank] = await Promise.all(nodes.slice(1).map((node) => replicate(node, accounts)));
  await bank.submitWithReceipt({ from: 0, count: 1, value: 100 });
  await vi.waitUntil(
    () => nodes.slice(1).every(({ name }) => reportOf(name)?.running.includes('bank')),
    60_000,
  );
  expect(await office.json('backup', 'copy')).toMatchObject({ exit: 1, lacking: ['bank'] });
  expect(JSON.parse(String(office.read('copy/backup.json'))).lacking).toEqual(['bank']);
});

test('a backup of a stopped member fails without a machine that f+1 others use', async () => {
  const office = new Office(4);
  const nodes = await office.stage.startAll((id) => ({ dataDir: join(office.cwd, `p${id}`) }));
  const banks = await Promise.all(nodes.slice(1).map((node) => replicate(node, accounts)));
  await banks[0].submitWithReceipt({ from: 0, count: 1, value: 100 });
  const bySender = new Map();
  for await (const { senderName, payload } of nodes[0].ordered()) {
    if (machineNamedIn(payload) === 'bank') bySender.set(senderName, payload);
    if (bySender.size === 2) break;
  }
  // One member alone speaks of another machine.
  const [real] = bySender.values();
  const forged = Buffer.from(Buffer.from(real).toString('latin1').replace('bank', 'fake'), 'latin1');
  expect(machineNamedIn(forged)).toBe('fake');
  await nodes[3].broadcast(allowReserved(forged), { waitFor: 'ordered' });
  await nodes[0].broadcast('last', { waitFor: 'certified' });
  await nodes[0].close();
  expect(await office.json('backup', 'copy', '--data-dir', 'p0')).toMatchObject({
    exit: 1,
    lacking: ['bank'],
  });
});

test('the messages of a machine that a vote has dropped do not count at a stopped member', async () => {
  const office = await Office.open(1);
  const [node] = office.nodes;
  await office.set(0, 1, 100);
  await office.banks[0].close();
  await node.propose({ machines: [] });
  await vi.waitUntil(() => node.cluster.epoch === 2, 60_000);
  await node.broadcast('last', { waitFor: 'certified' });
  await node.close();
  const stopped = await openStoppedMember(join(office.cwd, 'p0'));
  expect(await stopped.usedMachines().finally(() => stopped.close())).toEqual([]);
});
