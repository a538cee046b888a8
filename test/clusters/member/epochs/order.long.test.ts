import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ClusterNode } from '../../../../src/clusters/member/epochs/internals.ts';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { EpochCluster, freePorts, moved } from '../../../kit/epochs.ts';
import { until } from '../../../kit/node.ts';

const NAMES = ['p0', 'p1', 'p2', 'p3'];

async function orderOf(node: ClusterNode, from: 'start' | string, count: number): Promise<string[]> {
  const seen: string[] = [];
  for await (const { index, senderName, seq, text } of node.ordered({ from })) {
    seen.push(`${index} ${senderName}#${seq} ${text()}`);
    if (seen.length === count) break;
  }
  return seen;
}

test('places in the total order continue from epoch to epoch, and a joining member learns them', async () => {
  const stage = await EpochCluster.make(NAMES, true);
  const nodes = await Promise.all(NAMES.map((name) => stage.start(name)));
  await until(() => nodes.every(({ state }) => state === 'ready'));
  const say = async (all: readonly ClusterNode[], text: string): Promise<void> => {
    const sent = await Promise.all(all.map((node) => node.broadcast(`${text} ${node.name}`)));
    await Promise.all(sent.map((one) => one.ordered()));
  };
  await say(nodes, 'one');
  const [port] = await freePorts(1);
  const next = stage.next({ cards: [stage.card('a9', `127.0.0.1:${port}`)], without: ['p3'] });
  await nodes[0]?.changeEpoch(next);
  const joined = await stage.start('a9', { cluster: next });
  const staying = nodes.slice(0, 3);
  await until(() =>
    [...staying, joined].every(({ cluster, state }) => cluster.epoch === 2 && state === 'ready'),
  );
  const all = [joined, ...staying];
  await say(all, 'two');
  await say(all, 'three');

  const orders = await Promise.all(staying.map((node) => orderOf(node, 'start', 12)));
  for (const order of orders) expect(order).toEqual(orders[0]);
  expect(orders[0]?.map((line) => Number(line.split(' ')[0]))).toEqual([
    1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12,
  ]);
  expect(await orderOf(joined, 'start', 8)).toEqual(orders[0]?.slice(4));
  // The joiner never had the first epoch's messages, so retention is not to blame.
  const neverHad = { code: 'ERR_RETENTION', hint: expect.stringContaining('has deleted nothing') };
  await expect(orderOf(joined, 'o1', 1)).rejects.toMatchObject(neverHad);
  await expect(joined.delivery({ sender: staying[0].id, seq: 1 })).rejects.toMatchObject(neverHad);

  // What was said before it came it has from the others: the state that all of it made.
  const counting = {
    initial: () => ({ messages: 0 }),
    apply: (state: { messages: number }, by: number) => {
      state.messages += by;
      return state.messages;
    },
  };
  // Nobody has it yet.
  await expect(replicate(joined, counting, { signal: AbortSignal.timeout(300) })).rejects.toMatchObject({
    code: 'ERR_TIMEOUT',
    message: 'waiting for the state of the others did not finish in time',
  });
  const [early, ...rest] = await Promise.all(staying.map((node) => replicate(node, counting)));
  expect(await early?.submit(5)).toBe(5);
  const pieces: number[] = [];
  const late = await replicate(joined, counting, {
    onProgress: (progress) => void pieces.push(progress.pieces),
  });
  expect(late.state).toEqual({ messages: 5 });
  expect(pieces.at(-1)).toBe(1);
  expect(await late.submit(2)).toBe(7);
  for (const replica of [early, ...rest]) {
    await replica?.sync();
    expect(replica?.state).toEqual({ messages: 7 });
  }

  await joined.close();
  const again = await stage.start('a9', { cluster: next });
  expect(await orderOf(again, 'o10', 2)).toEqual(orders[0]?.slice(10));
});

test('the next epoch can have newer rules, and continues the order', async () => {
  const stage = await EpochCluster.make(NAMES, true, 1);
  const nodes = await Promise.all(NAMES.map((name) => stage.start(name)));
  await until(() => nodes.every(({ state }) => state === 'ready'));
  for (const node of nodes) await node.broadcast(node.name, { waitFor: 'ordered' });
  const next = stage.next({ ordered: true });
  expect([stage.before.orderVersion, next.orderVersion]).toEqual([1, 9]);
  await nodes[0]?.changeEpoch(next);
  await until(() => nodes.every(({ cluster, state }) => cluster.epoch === 2 && state === 'ready'));
  for (const node of nodes) await node.broadcast(node.name, { waitFor: 'ordered' });
  const names = [...NAMES, ...NAMES];
  const expected = names.map((name, i) => `${i + 1} ${name}#${i < NAMES.length ? 1 : 2} ${name}`);
  for (const node of nodes) expect(await orderOf(node, 'start', 8)).toEqual(expected);
});

test.each([
  ['lost', 0],
  ['damaged', 40],
])('a member whose file of places is %s learns from the others where its epoch begins', async (_, kept) => {
  const stage = await EpochCluster.make(NAMES, true);
  const nodes = await Promise.all(NAMES.map((name) => stage.start(name)));
  await until(() => nodes.every(({ state }) => state === 'ready'));
  for (const node of nodes) await node.broadcast(`one ${node.name}`, { waitFor: 'ordered' });
  const next = moved(stage);
  await nodes[0]?.changeEpoch(next);
  await until(() => nodes.every(({ cluster, state }) => cluster.epoch === 2 && state === 'ready'));
  const [p0] = nodes;
  await p0?.broadcast('two p0', { waitFor: 'ordered' });
  await p0?.close();
  const path = join(stage.folder, 'p0', 'order.qco');
  writeFileSync(path, readFileSync(path).subarray(0, kept));

  const again = await stage.start('p0', { cluster: next });
  const sent = await again.broadcast('three p0');
  expect((await sent.ordered()).index).toBe(6);
  expect(await orderOf(again, 'o4', 2)).toEqual(['5 p0#2 two p0', '6 p0#3 three p0']);
});
