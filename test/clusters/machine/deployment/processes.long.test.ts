import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { makeClusterFolder } from '../../../../src/cli/local/cluster-folder.ts';
import { freePorts } from '../../../../src/cli/member/ports.ts';
import { createClient, generateKey } from '../../../../src/client.ts';
import { signBallot } from '../../../../src/clusters/host/membership/definition/ballot.ts';
import { serializeClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../../../src/clusters/host/membership/definition/init.ts';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { signCluster } from '../../../../src/clusters/host/membership/definition/signatures.ts';
import { makeCard } from '../../../../src/clusters/host/membership/identity/card.ts';
import { loadIdentity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { begin, jsonLines, quorumcast, temporaryFolder, until } from '../../../kit/cli.ts';
import { bankRules, digestOf, toCents } from '../../../kit/deployment.ts';

const FIRST = bankRules(1, `initial: (tx) => tx.put(['balance', 'ann'], 5),`);
/** Longer than a cluster file without rules may be. */
const CENTS = bankRules(100, toCents(), 700_000);
const SHOP = bankRules(1, 'clients: true,');

/** Four processes of `run`, which have nothing but their keys and the cluster file. */
async function founded() {
  const dir = temporaryFolder();
  const ports = await freePorts(12);
  const folder = await makeClusterFolder(dir, {
    members: 4,
    ports: ports.slice(0, 4),
    httpPorts: ports.slice(4, 8),
  });
  const keys = await Promise.all(folder.members.map(({ keyFile }) => loadIdentity(keyFile)));
  const cards = keys.map((key, at) => makeCard(key, [folder.members[at].address]));
  const unsigned = initCluster(cards, { name: 'club', ordered: true, rules: { state: FIRST } });
  const definition = keys.reduce((all, key) => signCluster(all, key), unsigned);
  writeFileSync(folder.clusterFile, serializeClusterDefinition(definition));
  const members = folder.members.map((own, at) => ({
    ...own,
    key: keys[at],
    url: `http://${own.httpListen}`,
    publicListen: `127.0.0.1:${ports[8 + at]}`,
    process: undefined,
    start() {
      this.process = begin(
        ['run', '--without-token', '--public', this.publicListen, '--public-values', '*'],
        { cwd: own.dir },
      );
    },
    async end(signal) {
      this.process.child.kill(signal);
      return (await this.process.result).code;
    },
    async cli(...args) {
      const { code, stdout, stderr } = await quorumcast([...args, '--json'], { cwd: own.dir });
      expect(code, stdout + stderr).toBe(0);
      return jsonLines(stdout).at(-1);
    },
    async runs(machine, file) {
      const status = () =>
        fetch(`${this.url}/v1/machines/${machine}`).then(
          (response) => response.json(),
          () => ({}),
        );
      const isThere = ({ ready, rules }) => ready && rules?.digest === digestOf(file);
      await until(async () => isThere(await status()), 120_000);
      return status();
    },
  }));
  for (const member of members) member.start();
  onTestFinished(() => Promise.all(members.map((member) => member.end('SIGKILL'))));
  return { dir, definition, members };
}

test('processes start, change and add machines without a file or a restart, and serve them like any other', async () => {
  const { dir, definition, members } = await founded();
  const [p0, p1, p2, p3] = members;
  const trust = ['--cluster', join(dir, 'cluster.json')];
  await Promise.all(members.map((member) => member.runs('state', FIRST)));
  const paid = await p1.cli('state', 'submit', '{"to":"ann","amount":2}', '--receipt');
  writeFileSync(join(dir, 'paid.json'), JSON.stringify(paid));
  await p2.cli('verify', join(dir, 'paid.json'), ...trust);

  const next = nextCluster(definition, { rules: { state: CENTS, shop: SHOP } });
  const digest = toHex(next.digest);
  const ballot = signBallot(
    { action: 'propose', digest, serial: 0, definition: JSON.stringify(next) },
    p3.key,
  );
  const proposed = await fetch(`${p3.url}/v1/proposals`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(ballot),
  });
  expect((await proposed.json()).proposals[0].rules).toHaveLength(2);
  for (const voter of [p1, p2]) await voter.cli('cluster', 'vote', digest, '--key', voter.keyFile);
  const statuses = await Promise.all(members.map((member) => member.runs('state', CENTS)));
  expect(new Set(statuses.map(({ rules }) => rules.index)).size).toBe(1);

  await p0.end('SIGKILL');
  p0.start();
  await p0.runs('state', CENTS);
  const query = await fetch(`${p0.url}/v1/machines/state/queries/balance?sync=true&args=["ann"]`);
  expect(await query.json()).toMatchObject({ result: 700 });

  await Promise.all(members.map((member) => member.runs('shop', SHOP)));
  const urls = Object.fromEntries(members.map(({ name, publicListen }) => [name, `http://${publicListen}`]));
  const client = createClient({
    digest: toHex(definition.digest),
    urls,
    machine: 'shop',
    key: generateKey(),
  });
  expect(await client.submit({ to: 'bob', amount: 3 })).toMatchObject({ result: 3 });
  expect(await client.get(['balance', 'bob'])).toMatchObject({ value: 3 });
  const tail = async (...args) => (await quorumcast(['tail', '--ordered', ...args], { cwd: p0.dir })).stdout;
  expect(await tail('-n', '1')).toMatch(/^.*\[shop\] for client.*\n$/);
  expect(await tail('--limit', '1')).toContain('"ann"');
  expect(await tail('--no-follow')).not.toContain('its clock shows');
  expect(await tail('--no-follow', '--all')).toContain('its clock shows');
  expect(jsonLines(await tail('--limit', '2', '--json')).map(({ index }) => index)).toEqual([1, 2]);

  await p0.cli('backup', join(dir, 'backup'));
  await p0.cli('backup', 'verify', join(dir, 'backup'), ...trust);
  await p0.cli('record', 'export', join(dir, 'record'));
  await p0.cli('record', 'audit', join(dir, 'record'), ...trust);
  expect(await Promise.all(members.map((member) => member.end('SIGTERM')))).toEqual([0, 0, 0, 0]);
  expect(p2.process.output.stderr).not.toMatch(/machine-rules|machine\.stopped/);
});
