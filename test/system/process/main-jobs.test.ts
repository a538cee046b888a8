// One test of each main job of a cluster, on members that are processes. The long tier has the faults and the variants.

import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { type ClusterFolder, makeClusterFolder } from '../../../src/cli/local/cluster-folder.ts';
import { ClusterProcesses } from '../../../src/cli/local/cluster-processes.ts';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { createClient, generateKey } from '../../../src/client.ts';
import { begin, jsonLines, quorumcast, temporaryFolder, until } from '../../kit/cli.ts';
import { bearerOf } from '../../kit/own-token.ts';
import { fileOf } from '../../kit/sandbox.ts';

const NAMES = ['p0', 'p1', 'p2', 'p3'];
const SEATS = `{
  name: 'seats',
  clients: true,
  publicAccess: { values: ['seat'] },
  transact(tx, seat, { from }) {
    if (tx.get(['seat', seat]) !== undefined) throw new Refusal('taken');
    tx.put(['seat', seat], from);
  },
}`;

const cwd = temporaryFolder();
let folder: ClusterFolder;
let cluster: ClusterProcesses;

/** Runs a command that must succeed, and returns its objects. */
async function printed(command: string, env = {}): Promise<Record<string, unknown>[]> {
  const { code, stdout, stderr } = await quorumcast([...command.split(' '), '--json'], { cwd, env });
  expect(code, `${command}\n${stdout}${stderr}`).toBe(0);
  return jsonLines(stdout);
}

/** The same as the operator of a member. */
function at(name: string, command: string): Promise<Record<string, unknown>[]> {
  const member = cluster.member(name);
  return printed(command, {
    QUORUMCAST_HTTP: member.http,
    QUORUMCAST_CLUSTER: folder.clusterFile,
  });
}

beforeAll(async () => {
  const rules = { seats: fileOf(SEATS) };
  folder = await makeClusterFolder(join(cwd, 'cluster'), { members: 4, ordered: true, rules });
  cluster = await ClusterProcesses.start(folder, { publicPorts: new Map(NAMES.map((name) => [name, 0])) });
  await cluster.ready();
});

afterAll(() => cluster?.stopAll());

test('order: messages that all members send at once have the same order everywhere', async () => {
  const sent = NAMES.flatMap((name) => [`${name}-a`, `${name}-b`]);
  await Promise.all(sent.map((text) => at(text.slice(0, 2), `send ${text}`)));
  const orderAt = async (name: string) =>
    (await at(name, 'tail --ordered --no-follow'))
      .map(({ text }) => text)
      .filter((text) => sent.includes(text));
  for (const name of NAMES) await until(async () => (await orderAt(name)).length >= sent.length);
  const orders = await Promise.all(NAMES.map(orderAt));
  expect(orders[0].toSorted()).toEqual(sent);
  for (const order of orders) expect(order).toEqual(orders[0]);
});

test('consensus: members with different proposals decide the same', async () => {
  const proposals = ['yes', 'no', 'yes', 'no'];
  const answers = await Promise.all(NAMES.map((name, id) => at(name, `agree ship ${proposals[id]}`)));
  const [[{ value }]] = answers;
  expect([0, 1]).toContain(value);
  for (const [answer] of answers) expect(answer).toMatchObject({ event: 'decided', topic: 'ship', value });
});

test('replicated state: a client books a seat at one member, and the others prove that it is taken', async () => {
  const [{ digest }] = await printed(`cluster show ${folder.clusterFile}`);
  const clientOf = (name: string, key = generateKey()) =>
    createClient({ digest, urls: [cluster.member(name).public], machine: 'seats', key });
  for (const member of cluster.members) await until(async () => (await fetch(`${member.public}/readyz`)).ok);
  const key = generateKey();
  await clientOf('p0', key).submit(12);
  const other = clientOf('p3');
  await expect(other.submit(12)).rejects.toMatchObject({ refused: 'taken' });
  expect((await other.get(['seat', 12])).value).toBe(key.publicKey);
});

test('a change of members: a quorum admits a fifth, which gets the state and takes part', async () => {
  await at('p0', 'state submit 13');
  const [peerPort, httpPort] = await freePorts(2);
  const keyOf = (name: string) => `--key ${cluster.member(name).folder.keyFile}`;
  await printed(`keygen p4 --address 127.0.0.1:${peerPort}`);
  const { digest } = (await at('p0', `cluster propose p4.card.json ${keyOf('p0')}`)).at(-1);
  const run = `run --join ${cluster.member('p0').address} --digest ${digest} --identity p4.key --http ${httpPort}`;
  const { child, result, output } = begin(run.split(' '), { cwd });
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await result;
  });
  for (const name of ['p1', 'p2']) await at(name, `cluster vote ${digest} ${keyOf(name)}`);
  await until('p4 has the state', async () => {
    expect(child.exitCode, output.stderr).toBeNull();
    const headers = bearerOf(join(cwd, '.quorumcast'));
    const response = await fetch(`http://127.0.0.1:${httpPort}/v1/machines/seats`, { headers }).catch(
      () => undefined,
    );
    return (await response?.json())?.ready === true;
  });
  await printed(`state submit 14 --http ${httpPort}`);
  expect(await printed(`state get seat 13 --sync --http ${httpPort}`)).toMatchObject([{ value: 'p0' }]);
  expect(await at('p3', 'state get seat 14 --sync')).toMatchObject([{ value: 'p4' }]);
});
