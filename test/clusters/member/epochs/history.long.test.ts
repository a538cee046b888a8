import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import type { NodeOptions } from '../../../../src/clusters/host/options/api.ts';
import { readEpochsOnDisk } from '../../../../src/clusters/member/epochs/epochs-on-disk.ts';
import type { ClusterNode } from '../../../../src/clusters/member/epochs/internals.ts';
import { cursorAt, positionIn } from '../../../kit/cursors.ts';
import { addressesOf, EpochCluster, freePorts } from '../../../kit/epochs.ts';
import { until } from '../../../kit/node.ts';

const NAMES = ['p0', 'p1', 'p2', 'p3'];

interface Scene {
  readonly stage: EpochCluster;
  readonly next: ClusterDefinition;
  readonly nodes: readonly ClusterNode[];
}

/** Members said three things each in epoch 1, and are in epoch 2, which `joiner` is to join. */
async function scene(
  ordered: boolean,
  names = NAMES,
  filler = '',
  options: Partial<NodeOptions> = {},
): Promise<Scene> {
  const stage = await EpochCluster.make(names, ordered);
  const [port] = await freePorts(1);
  const next = stage.next({ cards: [stage.card('joiner', `127.0.0.1:${port}`)] });
  const nodes = await Promise.all(names.map((name) => stage.start(name, options)));
  await until(() => nodes.every((node) => node.state === 'ready'));
  for (const round of [1, 2, 3])
    await Promise.all(
      nodes.map((node) => node.broadcast(`${node.name} ${round}${filler}`, { waitFor: 'delivered' })),
    );
  await nodes[0]?.changeEpoch(next);
  await until(() => nodes.every((node) => node.cluster.epoch === 2), 30_000);
  return { stage, next, nodes };
}

/** The first thirteen deliveries of a node, or of its order. */
async function read(node: ClusterNode, how: 'deliveries' | 'ordered'): Promise<readonly string[]> {
  const lines: string[] = [];
  for await (const delivery of node[how]()) {
    lines.push(`${positionIn(delivery.cursor)} ${delivery.senderName}#${delivery.seq} ${delivery.text()}`);
    if (lines.length === 13) break;
  }
  return lines;
}

const withoutNumbers = (lines: readonly string[]): readonly string[] =>
  lines.map((line) => line.replace(/^\S+ /, '')).toSorted();

test('a new member reads messages of earlier epochs, also after a restart', async () => {
  const { stage, next, nodes } = await scene(false);
  const joiner = await stage.start('joiner', { cluster: next, history: true });
  await nodes[0]?.broadcast('new', { waitFor: 'delivered' });
  const lines = await read(joiner, 'deliveries');
  expect(lines[0]).toMatch(/^d1 p\d#1 p\d 1$/);
  expect(lines.at(-1)).toBe('d13 p0#4 new');
  expect(withoutNumbers(lines)).toEqual(withoutNumbers(await read(nodes[1] ?? joiner, 'deliveries')));
  const { earlierBytes } = joiner.status().storage;
  expect(earlierBytes).toBeGreaterThan(0);
  await joiner.close();
  expect(await readEpochsOnDisk(join(stage.folder, 'joiner'))).toMatchObject({ earlierBytes });
  const again = await stage.start('joiner', { cluster: next });
  expect(await read(again, 'deliveries')).toEqual(lines);
});

test('a new member reads earlier epochs in their total order', async () => {
  const { stage, next, nodes } = await scene(true);
  const joiner = await stage.start('joiner', { cluster: next, history: true });
  await nodes[0]?.broadcast('new', { waitFor: 'ordered' });
  const lines = await read(joiner, 'ordered');
  expect(lines[0]).toMatch(/^o1 /);
  expect(lines).toEqual(await read(nodes[1] ?? joiner, 'ordered'));
  // It takes part in the order.
  const sent = await joiner.broadcast('mine', { waitFor: 'ordered' });
  expect((await sent.ordered()).index).toBe(14);
});

test('a new member reads payloads that were sent in shards, with f = 2', async () => {
  const names = [...NAMES, 'p4', 'p5', 'p6'];
  const { stage, next, nodes } = await scene(false, names, 'x'.repeat(70_000));
  const joiner = await stage.start('joiner', { cluster: next, history: true });
  expect(joiner.store.deliveredCount).toBe(21);
  const sent = await joiner.delivery({ sender: nodes[6]?.id ?? joiner.id, seq: 3 });
  expect(sent?.text().slice(0, 5)).toBe('p6 3x');
});

test('members choose which new members may read earlier epochs; the others learn which member refuses, and what to do', async () => {
  const { stage, next, nodes } = await scene(false, NAMES, '', { historyFor: ['auditor'] });
  await expect(stage.start('joiner', { cluster: next, history: true })).rejects.toMatchObject({
    code: 'ERR_HISTORY_REFUSED',
    message: expect.stringMatching(/^p\d, p\d, p\d.* do not let this member read earlier epochs/),
  });
  for (const node of nodes.slice(0, 2)) {
    await node.close();
    await stage.start(node.name, { cluster: next, historyFor: ['joiner'] });
  }
  const joiner = await stage.start('joiner', { cluster: next, history: true });
  expect(joiner.store.deliveredCount).toBe(12);
});

test('an epoch that no member has any more is reported, and the others are read', async () => {
  const stage = await EpochCluster.make(NAMES, true);
  let nodes = await Promise.all(NAMES.map((name) => stage.start(name)));
  const [port] = await freePorts(1);
  const second = stage.next({ addresses: new Map([['p0', [...addressesOf(stage, 'p0'), '127.0.0.1:1']]]) });
  const third = stage.next({ addresses: new Map([['p0', addressesOf(stage, 'p0')]]) }, [], second);
  const fourth = stage.next({ cards: [stage.card('joiner', `127.0.0.1:${port}`)] }, [], third);
  for (const next of [second, third, fourth]) {
    for (const node of nodes)
      await node.broadcast(`${node.name} in ${next.epoch - 1}`, { waitFor: 'ordered' });
    await nodes[0]?.changeEpoch(next);
    await until(() => nodes.every((node) => node.cluster.epoch === next.epoch), 30_000);
  }
  for (const node of nodes) await node.close();
  for (const name of NAMES) rmSync(join(stage.folder, name, 'epoch-2'), { recursive: true });
  nodes = await Promise.all(NAMES.map((name) => stage.start(name, { cluster: fourth })));

  const joining = stage.start('joiner', { cluster: fourth, history: 'available' });
  const [joiner, first] = [await joining, nodes[0] ?? expect.fail('four')];
  await first.broadcast('new', { waitFor: 'ordered' });
  const gaps: string[] = [];
  const lines: string[] = [];
  for await (const { senderName, seq, cursor } of joiner.deliveries({
    onGap: (gap) => gaps.push(`${gap.senderName}#${gap.from} to #${gap.to}`),
  })) {
    lines.push(`${positionIn(cursor)} ${senderName}#${seq}`);
    if (lines.length === 9) break;
  }
  expect(gaps.toSorted()).toEqual(['p0#2 to #2', 'p1#2 to #2', 'p2#2 to #2', 'p3#2 to #2']);
  expect(lines.at(-1)).toBe('d9 p0#4');
  // Places in the one order are those of the others.
  for await (const { cursor, text } of joiner.ordered()) {
    expect(cursor).toEqual(cursorAt('o9'));
    expect(text()).toMatch(/in 3$/);
    break;
  }
});
