import { join } from 'node:path';
import { expect, test } from 'vitest';
import { markOf } from '../../src/base/codec/mark.ts';
import type { ClusterDefinition } from '../../src/clusters/host/membership/definition/definition.ts';
import { signCluster } from '../../src/clusters/host/membership/definition/signatures.ts';
import type { OrderedDelivery } from '../../src/clusters/host/options/api.ts';
import type { ClusterNode } from '../../src/clusters/member/epochs/internals.ts';
import { cursorAt } from '../kit/cursors.ts';
import { alone, errorOf, TestCluster, until, withOrderVersion } from '../kit/node.ts';

/** The order as a node has it: "7 p1#3 text". */
async function orderOf(
  node: Pick<ClusterNode, 'ordered'>,
  count: number,
  options: Parameters<ClusterNode['ordered']>[0] = {},
): Promise<string[]> {
  const seen: string[] = [];
  for await (const delivery of node.ordered(options)) {
    seen.push(lineOf(delivery));
    if (seen.length === count) break;
  }
  return seen;
}

const lineOf = ({ index, senderName, seq, text }: OrderedDelivery): string =>
  `${index} ${senderName}#${seq} ${text()}`;

/** Each node broadcasts so many messages at once. */
async function load(nodes: readonly ClusterNode[], count: number, name = ''): Promise<void> {
  const sent = nodes.flatMap((node) =>
    Array.from({ length: count }, (_, i) => node.broadcast(`${name}${node.name}-${i}`)),
  );
  for (const one of await Promise.all(sent)) await one.ordered();
}

test.each([4, 5, 7])('%i members that broadcast at the same time', async (members) => {
  const nodes = await new TestCluster({ members, ordered: true }).startAll();
  await load(nodes, 20);
  const orders = await Promise.all(nodes.map((node) => orderOf(node, members * 20)));
  const [first = []] = orders;
  for (const order of orders) expect(order).toEqual(first);
  expect(first.map((line) => Number(line.split(' ')[0]))).toEqual(first.map((_, i) => i + 1));
  for (const { name } of nodes) {
    const own = first.filter((line) => line.includes(` ${name}#`)).map((line) => line.split(' ')[2]);
    expect(own).toEqual(Array.from({ length: 20 }, (_, i) => `${name}-${i}`));
  }
});

/** Marks in the logs that expect messages. */
async function expectingMarks({ store }: ClusterNode, { committee }: ClusterDefinition): Promise<number> {
  let count = 0;
  for (const sender of committee.ids)
    for (let instance = 1; ; instance += 1) {
      const entry = store.entry(sender, instance);
      if (entry === undefined) break;
      const payload = await store.payload(entry.digest);
      if (payload && markOf(payload, committee.n)?.expected !== undefined) count += 1;
    }
  return count;
}

test.each([
  { orderVersion: 1, expects: false },
  { orderVersion: 9, expects: true },
])(
  'leaders expect messages only by the rules of the cluster: $orderVersion',
  async ({ orderVersion, expects }) => {
    const stage = new TestCluster({ ordered: true });
    expect(stage.cluster.orderVersion).toBe(9);
    if (orderVersion === 1)
      stage.cluster = stage.identities.reduce(signCluster, withOrderVersion(stage.cluster, 1));
    const nodes = await stage.startAll();
    const [node] = nodes;
    for (let i = 0; i < 10; i += 1) await node.broadcast(`${i}`, { waitFor: 'ordered' });
    expect((await expectingMarks(node, stage.cluster)) > 0).toBe(expects);
    await load(nodes, 5);
    const orders = await Promise.all(nodes.map((one) => orderOf(one, 30)));
    for (const order of orders) expect(order).toEqual(orders[0]);
  },
);

test('lists and long messages are ordered like single ones, and can be read by the batch', async () => {
  const nodes = await new TestCluster({ ordered: true }).startAll();
  const long = 'x'.repeat(200_000);
  const [a, b] = nodes;
  const sent = await Promise.all([
    a.broadcastMany(
      Array.from({ length: 1_000 }, (_, i) => `a${i}`),
      { waitFor: 'ordered' },
    ),
    b?.broadcast(long, { waitFor: 'ordered' }),
  ]);
  expect(sent[0]).toMatchObject({ firstSeq: 1, count: 1_000 });
  const read = async (node: ClusterNode): Promise<string[]> => {
    const seen: string[] = [];
    for await (const { payloads } of node.orderedBatches()) {
      seen.push(...payloads.map((payload) => Buffer.from(payload).toString()));
      if (seen.length === 1_001) break;
    }
    return seen;
  };
  const [first, ...others] = await Promise.all(nodes.map(read));
  for (const other of others) expect(other).toEqual(first);
  expect(first).toContain(long);
});

test('a batch is read from the store once for all calls that wait for its places in the order', async () => {
  const [a] = await new TestCluster({ ordered: true }).startAll();
  const { store } = a;
  let reads = 0;
  const deliveries = store.deliveries.bind(store);
  Object.assign(store, {
    deliveries: (...asked: Parameters<typeof deliveries>) => {
      reads += 1;
      return deliveries(...asked);
    },
  });
  const sent = await Promise.all(
    Array.from({ length: 500 }, (_, i) => a.broadcast(`m${i}`, { waitFor: 'ordered' })),
  );
  expect(sent.map(({ seq }) => seq)).toEqual(sent.map((_, i) => i + 1));
  expect(reads).toBeLessThan(100);
});

test('an idle cluster sends no marks once everything is ordered', async () => {
  const nodes = await new TestCluster({ ordered: true }).startAll();
  await load(nodes, 3);
  const isQuiet = ({ status }: Pick<ClusterNode, 'status'>): boolean =>
    status().order?.waiting === 0 && status().streams.every(({ open, behind }) => open === 0 && behind === 0);
  await until(() => nodes.every((node) => isQuiet({ status: () => node.status() })));
  const instances = (): string => nodes.map((node) => node.member.streams().map(({ base }) => base)).join();
  const before = instances();
  // A turn comes every 50 ms, whether there is something to do or not.
  const until10 = nodes.map((node) => node.driver.counters.turns + 10);
  await until(() => nodes.every((node, i) => node.driver.counters.turns >= (until10[i] ?? 0)));
  expect(instances()).toBe(before);
});

test('the total order continues without f members, including a leader, and with them once they are back', async () => {
  const stage = new TestCluster({ ordered: true });
  const dataDir = (index: number): { dataDir: string } => ({ dataDir: join(stage.folder, `p${index}`) });
  const nodes = await stage.startAll(dataDir);
  await load(nodes, 5, 'all ');
  const [gone, ...others] = nodes;
  await gone.close();
  await load(others, 5, 'three ');
  const back = await stage.start(0, dataDir(0));
  await until(() => back.status().order?.ordered === 35);
  await load([back, ...others], 5, 'again ');
  const orders = await Promise.all([back, ...others].map((node) => orderOf(node, 55)));
  for (const order of orders) expect(order).toEqual(orders[0]);
  expect(orders[0]).toHaveLength(55);
});

test('an ordered consumer continues where it acknowledged, also after a restart, and a reader without a name at its cursor', async () => {
  const stage = new TestCluster({ members: 1, ordered: true });
  const dataDir = join(stage.folder, 'p0');
  const node = await stage.start(0, { dataDir });
  await load([node], 10);
  let cursor = '';
  for await (const delivery of node.ordered({ consumer: 'ledger' })) {
    if (delivery.index < 4) continue;
    await delivery.ack({ cumulative: true });
    cursor = delivery.cursor;
    break;
  }
  expect(cursor).toEqual(cursorAt('o4'));
  expect(node.consumers()).toEqual([{ name: 'ledger', cursor: cursorAt('o4'), lag: 6, reading: false }]);
  await node.close();
  const again = await stage.start(0, { dataDir });
  expect(await orderOf(again, 2, { consumer: 'ledger' })).toEqual(['5 p0#5 p0-4', '6 p0#6 p0-5']);
  expect(await orderOf(again, 1, { from: cursor })).toEqual(['5 p0#5 p0-4']);
  expect(await errorOf(() => again.ordered({ from: 'd4' }))).toMatchObject({ code: 'ERR_CURSOR' });
  expect(await again.deleteConsumer('ledger')).toBe(true);
  expect(again.consumers()).toEqual([]);
});

test('inspecting a message shows its index in the total order, or what it waits for', async () => {
  const stage = new TestCluster({ ordered: true });
  const [first, second, third, last] = await stage.startAll();
  const sent = await first.broadcast('one', { waitFor: 'ordered' });
  expect(first.inspect(sent)?.explain).toMatch(/Its index in the order is 1\.$/);
  expect(first.status().order).toMatchObject({ ordered: 1, waiting: 0, first: 1, reasons: [] });
  for (const node of [second, third, last]) await node?.close();
  await first.broadcast('two');
  expect(first.status().order).toMatchObject({ ordered: 1 });
});

test('reading the total order fails with an explanation if the cluster has none', async () => {
  const node = await alone();
  expect(node.status().order).toBeUndefined();
  expect(await errorOf(() => node.ordered())).toMatchObject({ code: 'ERR_USAGE' });
  expect(await errorOf(() => node.broadcast('x', { waitFor: 'ordered' }))).toMatchObject({
    code: 'ERR_USAGE',
  });
  const sent = await node.broadcast('x');
  expect((await errorOf(() => sent.ordered())).hint).toContain('cluster init --ordered');
});

test('a member in memory forgets the places of messages that have left its backlog', async () => {
  const stage = new TestCluster({ members: 1, ordered: true });
  const node = await stage.start(0, { limits: { backlogMessages: 10 } });
  for (let i = 1; i <= 30; i += 1) await node.broadcast(`m${i}`, { waitFor: 'ordered' });
  await until(() => node.status().order?.first === 21);
  expect(await orderOf(node, 1, { from: 'start' })).toEqual(['21 p0#21 m21']);
  expect(await errorOf(() => node.ordered({ from: 'o0' }).next())).toMatchObject({ code: 'ERR_RETENTION' });
});
