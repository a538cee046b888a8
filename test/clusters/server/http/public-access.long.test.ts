import { expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { createClient, generateKey } from '../../../../src/client.ts';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { startPublic } from '../../../../src/clusters/server/http/public/server.ts';
import { createMetrics } from '../../../../src/clusters/server/metrics/metrics.ts';
import { createTestCluster } from '../../../../src/testing.ts';
import { TestCluster } from '../../../kit/node.ts';
import { listen } from '../../../kit/public-http.ts';

const DECLARED = { values: ['open'], topics: ['news'], commandBytes: 20_002 };

const notes = (name: string, publicAccess?: object) => ({
  name,
  clients: true,
  tickMs: 50,
  publicAccess,
  transact(tx, text) {
    if (text === 'peek') return tx.get(['secret']);
    for (const part of ['open', 'secret']) tx.put([part], text.length);
    for (const topic of ['news', 'gossip']) tx.emit(topic, text.length);
    return text.length;
  },
});

/** One real member with a machine that declares its access, and one that does not. */
async function member() {
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
  const machines = await Promise.all(
    [notes('declared', DECLARED), notes('silent')].map((rules) => replicate(node, rules)),
  );
  await Promise.all(machines.map(({ clients }) => clients.seal({ time: 1 })));
  const digest = toHex(node.current.definition.digest);
  const clientAt = ({ address }, machine: string) =>
    createClient({ digest, urls: [`http://${address}`], machine, key: generateKey(), patienceMs: 60_000 });
  return { node, clientAt };
}

/** What a user can do, with the code of each error. */
async function experience(client) {
  const code = (error) => error.code;
  const firstOf = async (topic: string) => {
    for await (const { value } of client.events(topic)) return value;
  };
  const { events = [] } = await client.submit('hello');
  return {
    topics: events.map(({ topic }) => topic),
    open: await client.get(['open']).then(({ value }) => value, code),
    absent: await client.get(['open', 1]).then(({ value }) => value, code),
    secret: await client.get(['secret']).then(({ value }) => value, code),
    news: await firstOf('news').catch(code),
    gossip: await firstOf('gossip').catch(code),
    peek: await client.dryRun('peek').then(({ result }) => result, code),
    longest: await client.submit('x'.repeat(20_000)).then(({ result }) => result, code),
    tooLong: await client
      .submit('x'.repeat(20_001))
      .catch(({ code, definite, message }) => [code, definite, message]),
  };
}

const HIDDEN = 'ERR_UNVERIFIED';
const tooLong = (limit: number) => [
  'ERR_PAYLOAD_TOO_LARGE',
  true,
  `the command has 20003 bytes as JSON, but the limit is ${limit}`,
];
const AS_DECLARED = {
  topics: ['news'],
  open: 5,
  absent: undefined,
  secret: HIDDEN,
  news: 5,
  gossip: HIDDEN,
  peek: HIDDEN,
  longest: 20_000,
  tooLong: tooLong(20_002),
};
const SHORT = { absent: undefined, longest: 'ERR_PAYLOAD_TOO_LARGE', tooLong: tooLong(8_192) };
const ALL_SHOWN = { ...SHORT, topics: ['news', 'gossip'], open: 5, secret: 5, news: 5, gossip: 5, peek: 5 };

test('in production each machine shows what its rules declare, and nothing without a declaration', async () => {
  const { node, clientAt } = await member();
  const server = await listen(node, { rate: 10_000, keyRate: 10_000 });
  expect(await experience(clientAt(server, 'declared'))).toEqual(AS_DECLARED);
  expect(await experience(clientAt(server, 'silent'))).toEqual({
    ...SHORT,
    topics: [],
    open: HIDDEN,
    absent: HIDDEN,
    secret: HIDDEN,
    news: HIDDEN,
    gossip: HIDDEN,
    peek: HIDDEN,
  });

  const signed = await clientAt(server, 'silent').sign('short');
  const { status, body } = await server.post('/v1/machines/silent/commands', {
    ...signed,
    command: 'x'.repeat(20_000),
  });
  expect([status, body.detail]).toEqual([413, 'a command is longer than 8192 bytes']);
});

test('the listener of dev obeys a declaration too, and shows everything of other rules', async () => {
  const { node, clientAt } = await member();
  const ignore = () => undefined;
  const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };
  const options = { listen: '127.0.0.1:0', rate: 10_000, keyRate: 10_000, showsUndeclared: true };
  const server = await startPublic({ ...options, node, logger, metrics: createMetrics(node) });
  try {
    expect(await experience(clientAt(server, 'declared'))).toEqual(AS_DECLARED);
    expect(await experience(clientAt(server, 'silent'))).toEqual(ALL_SHOWN);
    expect((await fetch(`http://${server.address}/v1/record/receipts/1`)).status).toBe(403);
  } finally {
    await server.close();
  }
});

test('the test cluster behaves like the listener of dev, but limits only declared lengths', async () => {
  const cluster = await createTestCluster({ ordered: true });
  for (const rules of [notes('declared', DECLARED), notes('silent')])
    await Promise.all(cluster.nodes.map((node) => replicate(node, { ...rules, tickMs: 0 })));
  expect(await experience(cluster.client('ann', { machine: 'declared' }))).toEqual(AS_DECLARED);
  expect(await experience(cluster.client('ann', { machine: 'silent' }))).toEqual({
    ...ALL_SHOWN,
    longest: 20_000,
    tooLong: expect.objectContaining({ result: 20_001 }),
  });
  await cluster.close();
});

test('each setting of the operator replaces that field of the declaration', async () => {
  const { node } = await member();
  const accessWith = async (settings) => (await (await listen(node, settings)).ask('/')).body.access.declared;
  expect(await accessWith({ values: false })).toEqual({ ...DECLARED, values: [] });
  expect(await accessWith({ values: '*', topics: [] })).toEqual({ ...DECLARED, values: ['*'], topics: [] });
  expect(await accessWith({ commandBytes: 100 })).toEqual({ ...DECLARED, commandBytes: 100 });
});
