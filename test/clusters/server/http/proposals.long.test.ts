import { join } from 'node:path';
import { expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { noteApproval } from '../../../../src/clusters/host/membership/definition/approved.ts';
import { signBallot } from '../../../../src/clusters/host/membership/definition/ballot.ts';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { writeCard } from '../../../../src/clusters/host/membership/identity/card.ts';
import { writeIdentity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { visit } from '../../../../src/clusters/host/transport/visit.ts';
import { quorumcast } from '../../../kit/cli.ts';
import { EpochCluster } from '../../../kit/epochs.ts';
import { ask, serve } from '../../../kit/http.ts';
import { until } from '../../../kit/until.ts';

test('the token alone changes nothing: a ballot needs the key of the member', async () => {
  const stage = await EpochCluster.make(['p0', 'p1'], true);
  const { port } = await serve(await stage.start('p0'));
  const next = nextCluster(stage.before, { without: ['p1'] });
  const ballot = {
    action: 'propose',
    digest: toHex(next.digest),
    serial: 0,
    definition: JSON.stringify(next),
  };
  const post = (body: unknown) =>
    ask(port, '/v1/proposals', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
  const own = (changes = {}) => signBallot({ ...ballot, ...changes }, stage.key('p0'));

  expect((await post(ballot)).status).toBe(400);
  expect((await post(null)).status).toBe(400);
  expect((await post(signBallot(ballot, stage.key('p1')))).status).toBe(403);
  expect((await post(own({ action: 'vote' }))).status).toBe(404);
  expect((await post(own({ definition: '{' }))).status).toBe(400);
  expect((await post(own({ definition: JSON.stringify(stage.before) }))).status).toBe(409);
  expect((await ask(port, '/v1/proposals')).json().proposals).toEqual([]);
  expect((await post(own())).json().proposals).toMatchObject([{ changes: ['p1 leaves'], votes: ['p0'] }]);
});

/** A cluster that p1 has left after one message, and the commands that admit it again, by a vote and by a file. */
async function left(changes) {
  const stage = await EpochCluster.make(['p0', 'p1'], true, undefined, changes);
  const dataDir = join(stage.folder, 'own');
  const [node, leaving] = await Promise.all([stage.start('p0', { dataDir }), stage.start('p1')]);
  await leaving.broadcast('last', { waitFor: 'ordered' });
  await node.changeEpoch(stage.next({ without: ['p1'] }));
  await until(() => node.cluster.epoch === 2);
  const { port } = await serve(node);
  const [key, card, present] = ['p0.key', 'p1.card.json', 'present.json'].map((name) =>
    join(stage.folder, name),
  );
  await writeIdentity(stage.key('p0'), key);
  const returning = stage.card('p1', stage.before.memberNamed('p1').addresses[0]);
  await writeCard(returning, card);
  await quorumcast(['cluster', 'fetch', '--out', present, '--http', String(port)]);
  const commands = [
    ['cluster', 'next', card, '--cluster', present, '--data-dir', dataDir],
    ['cluster', 'propose', card, '--key', key, '--http', String(port)],
  ];
  return { node, returning, commands, stage, files: { key, card, present, dataDir } };
}

test('a name that returns continues its numbers, unless it is told to restart them', async () => {
  const { node, returning, commands } = await left('quorum');
  for (const command of commands) {
    const [plain, anew] = [await quorumcast(command), await quorumcast([...command, '--restart-numbers'])];
    expect(plain.stdout + plain.stderr).toContain('its messages continue after number 1');
    expect([anew.code, (anew.stdout + anew.stderr).includes('continue after')]).toEqual([0, false]);
  }
  expect((await node.propose({ cards: [returning] })).changes.join()).toContain('continue after number 1');
});

test('a name whose numbers cannot continue is refused, and the hint lets it return to its balances', async () => {
  const { node, returning, commands } = await left('all');
  await expect(node.propose({ cards: [returning] })).rejects.toMatchObject({ code: 'ERR_USAGE' });
  for (const command of commands) {
    expect(await quorumcast(command)).toMatchObject({
      code: 64,
      stderr: expect.stringContaining('--restart-numbers'),
    });
    expect((await quorumcast([...command, '--restart-numbers'])).code).toBe(0);
  }
  await node.propose({ cards: [returning], restartNumbers: true });
});

test('a signer refuses a file that was made where nobody knows the former name', async () => {
  const { stage, commands, files } = await left('quorum');
  const env = { QUORUMCAST_CLUSTER: files.present, QUORUMCAST_DATA_DIR: files.dataDir };
  const [blind, right] = ['blind.json', 'right.json'].map((name) => join(stage.folder, name));
  await quorumcast(['cluster', 'next', files.card, '--cluster', files.present, '--out', blind]);
  await quorumcast([...commands[0], '--out', right]);
  const sign = (...args) =>
    quorumcast(['cluster', 'sign', ...args, '--key', files.key, '--previous', files.present], { env });
  expect((await sign(blind)).stderr).toContain('p1 was a member before');
  expect((await sign(right)).code).toBe(0);
  expect((await sign(blind, '--restart-numbers', '--instead')).code).toBe(0);
});

test('the command to agree names the whole digest, since a proposer can give two proposals one short digest', async () => {
  const stage = await EpochCluster.make(['p0', 'p1'], true);
  const node = await stage.start('p0');
  const { port } = await serve(node);
  const { digest } = await node.propose({ without: ['p1'] });
  const { stdout, stderr } = await quorumcast(['cluster', 'proposals', '--http', String(port)]);
  expect(stdout).toContain(`quorumcast cluster vote ${digest}\n`);
  expect(stderr).toContain(`in force: epoch 1, definition digest ${node.proposals().digest}`);
});

test('a node that has the path of its key notes its vote there', async () => {
  const stage = await EpochCluster.make(['p0', 'p1'], true);
  const identity = join(stage.folder, 'p0.key');
  await writeIdentity(stage.key('p0'), identity);
  await (await stage.start('p0', { identity })).propose({ without: ['p1'] });
  const file = nextCluster(stage.before, {});
  await expect(noteApproval(identity, stage.before, file, false)).rejects.toThrow('this key has voted');
});

test('a visitor gets no answer to garbage or a long question, and no definition without its digest', async () => {
  const stage = await EpochCluster.make(['p0'], true);
  const node = await stage.start('p0');
  const say = (text: string) =>
    visit(node.address, stage.key('stranger'), Buffer.from(text), undefined).then(String);
  const question = (digest: string) => JSON.stringify({ version: 1, digest, isLost: true });
  for (const text of ['', '[[[', question(node.cluster.digest) + ' '.repeat(9_000)])
    await expect(say(text)).rejects.toMatchObject({ code: 'ERR_UNREACHABLE' });
  for (const digest of ['0000-0000-0000', ''])
    expect(Object.keys(JSON.parse(await say(question(digest))))).toEqual(['version', 'refusal']);
  expect(JSON.parse(await say(question(node.cluster.digest))).before).toContain('"stage"');
});
