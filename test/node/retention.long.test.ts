import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { NodeEvents } from '../../src/clusters/host/options/api.ts';
import type { ClusterNode } from '../../src/clusters/member/epochs/internals.ts';
import { ask, expectProblem, serve } from '../kit/http.ts';
import { alone, errorOf, TestCluster, temporaryFolder, until } from '../kit/node.ts';
import { serveOpen } from '../kit/open-http.ts';

const PAYLOAD = Buffer.alloc(900_000, 'x');

/** A node that is its own quorum, on disk, and keeps as little as may be asked for. */
function frugal(dataDir = join(temporaryFolder(), 'data'), laggardBytes = 0): Promise<ClusterNode> {
  return alone({ dataDir, retention: { bytes: 8_388_608, laggardBytes } });
}

async function deliver(node: ClusterNode, count: number): Promise<void> {
  for (let i = 0; i < count; i += 1) await node.broadcast(PAYLOAD, { waitFor: 'delivered' });
}

test('the log of a node stays within its bound, and the node reports the first message that can be read', async () => {
  const node = await frugal();
  await deliver(node, 30);
  await until(() => node.status().storage.first > 10);
  const { storage } = node.status();
  expect(storage.bytes).toBeLessThan(storage.boundBytes);
  expect(storage.bytes).toBeLessThan(8_388_608 + 4 * 1_048_576);
  const reader = node.deliveries();
  expect((await reader.next()).value?.seq).toBe(storage.first);
  await reader.return?.();
  expect(await errorOf(() => node.deliveries({ from: 'd0' }).next())).toMatchObject({
    code: 'ERR_RETENTION',
    definite: true,
  });
  expect(await errorOf(() => node.delivery({ sender: node.id, seq: 1 }))).toMatchObject({
    code: 'ERR_RETENTION',
  });
  expect(node.inspect({ sender: node.id, seq: 1 })?.explain).toBe(
    'p0#1 was delivered here; it is older than what is kept.',
  );
});

test.each(['deliveries', 'ordered'])(
  'a consumer of %s without a position fails once messages are dropped, and the command in the hint skips no kept one',
  async (read) => {
    const storage = { dataDir: join(temporaryFolder(), 'data'), retention: { bytes: 8_388_608 } };
    const node = await new TestCluster({ members: 1, ordered: true }).start(0, storage);
    const { port } = await serve(node);
    await node.broadcast('first', { waitFor: 'ordered' });
    for await (const _ of node[read]({ consumer: 'books' })) break;
    expect(node.consumers()).toEqual([]);
    await deliver(node, 30);
    // Only then does the oldest kept message stay the same.
    await until(() => node.status().storage.bytes <= 8_388_608 + 2 * 1_048_576);

    const { code, hint } = await errorOf(() => node[read]({ consumer: 'books' }).next());
    expect(code).toBe('ERR_RETENTION');
    expectProblem(await ask(port, `/v1/${read}?consumer=books`), 410, 'ERR_RETENTION');
    const ack = (cursor) => ask(port, `/v1/consumers/books/ack?cursor=${cursor}`, { method: 'POST' });
    const [, letter, rest] = /consumers ack books ([do])(\d+g[\w-]+)`/.exec(hint);
    expectProblem(await ack(`${letter}0`), 410, 'ERR_RETENTION');
    expect((await ack(letter + rest)).status).toBe(200);
    const oldest = (await node[read]({ from: 'start' }).next()).value;
    await deliver(node, 20);
    expect((await node[read]({ consumer: 'books' }).next()).value.seq).toBe(oldest.seq);
  },
);

test('a slow consumer gets a warning, then loses messages with their number reported, and fails with a clear error', async () => {
  const node = await frugal(undefined, 12_000_000);
  const slow: NodeEvents['consumer:slow'][] = [];
  const lost: NodeEvents['consumer:lost'][] = [];
  node.addEventListener('consumer:slow', ({ detail }) => slow.push(detail));
  node.addEventListener('consumer:lost', ({ detail }) => lost.push(detail));
  await deliver(node, 2);
  for await (const delivery of node.deliveries({ consumer: 'ledger' })) {
    await delivery.ack();
    break;
  }
  await deliver(node, 14);
  await until(() => slow.length > 0);
  expect(slow).toEqual([{ consumer: 'ledger', lag: expect.any(Number) }]);
  expect(lost).toEqual([]);
  expect(node.status().storage.first).toBeLessThanOrEqual(2);
  expect(node.status().consumers).toMatchObject({ named: 1, lag: 15, lost: 0 });

  await deliver(node, 14);
  await until(() => node.status().storage.first > 5);
  const { consumers, storage } = node.status();
  expect(consumers.lost).toBe(storage.first - 2);
  expect(lost.reduce((sum, { lost: count }) => sum + count, 0)).toBe(consumers.lost);
  const error = await errorOf(() => node.deliveries({ consumer: 'ledger' }).next());
  expect(error).toMatchObject({ code: 'ERR_RETENTION' });
  expect(error.hint).toContain('from: "start"');
  const on = await node.deliveries({ consumer: 'ledger', from: 'start' }).next();
  expect(on.value?.seq).toBe(storage.first);
});

test('invalid limits are refused', async () => {
  const wrong = { retention: { bytes: 5 } };
  expect(await errorOf(() => alone(wrong))).toMatchObject({
    code: 'ERR_CONFIG',
    message: '`retention.bytes` must be an integer from 8388608 to 1125899906842624, not 5',
  });
  expect(await errorOf(() => alone({ retention: { byte: 5 } as never }))).toMatchObject({
    message: 'unknown retention limit "byte"',
    hint: 'did you mean "bytes"?',
  });
});

test('an idempotency key outlives its message, and HTTP reports that it was used', async () => {
  const node = await frugal();
  const order = () => node.broadcast('pay 5', { idempotencyKey: 'order-1', waitFor: 'delivered' });
  expect(await order()).toMatchObject({ seq: 1, duplicate: false });
  await deliver(node, 30);
  await until(() => node.status().storage.first > 10);
  expect(await order()).toMatchObject({ seq: 1, duplicate: true });
  const http = await serveOpen(node, { listen: '127.0.0.1:0' });
  for (const wait of ['accepted', 'delivered']) {
    const reply = await fetch(`http://${http.address}/v1/broadcasts?wait=${wait}`, {
      method: 'POST',
      headers: { 'Idempotency-Key': 'order-1' },
      body: 'pay 5',
    });
    expect(await reply.json()).toMatchObject({ seq: 1, duplicate: true, delivered: true });
    expect(reply.status).toBe(200);
  }
  await http.close();
});

test('after a restart the one order begins with the first place that is kept', async () => {
  const stage = new TestCluster({ members: 1, ordered: true });
  const options = {
    dataDir: join(stage.folder, 'data'),
    retention: { bytes: 8_388_608, laggardBytes: 0 },
  };
  const node = await stage.start(0, options);
  await deliver(node, 24);
  await until(() => (node.status().order?.first ?? 0) > 5, 40_000);
  await node.close();
  const again = await stage.start(0, options);
  const { first } = again.status().order ?? {};
  expect(first).toBeGreaterThan(5);
  expect((await again.ordered().next()).value?.index).toBe(first);
});
