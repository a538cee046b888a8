import { expect, test } from 'vitest';
import { portableSha256 } from '../../src/base/crypto/digest.ts';
import { Checkpoints } from '../../src/node/engine/ordering/checkpoints.ts';
import { TestCluster } from '../kit/node.ts';

test('of each peer only the last answer counts, however many it sends', () => {
  const { cluster } = new TestCluster({ ordered: true });
  const checkpoints = new Checkpoints(cluster, portableSha256);
  const heard = (id: number, ...said: readonly string[]): readonly unknown[] => {
    const body = new TextEncoder().encode(said.map((one) => JSON.stringify(one)).join('\n'));
    return checkpoints.receive(cluster.committee.member(id), body, 1, () => undefined);
  };
  expect(heard(1, 'a', 'b')).toEqual([]);
  expect(heard(1, 'c', 'd')).toEqual([]);
  expect(heard(2, 'b')).toEqual([]);
  expect(heard(3, 'b', 'd')).toEqual(['b', 'd']);
});

test('checkpoints that do not fit into one frame are left out, the earliest first', () => {
  const { cluster } = new TestCluster({ ordered: true });
  const { committee } = cluster;
  const limits = { ...cluster.limits, payloadBytes: 4_096 };
  const offered = (lengths: readonly number[]): number[] => {
    let text = '';
    const send = (_, frame) => (text = new TextDecoder().decode(frame));
    const checkpoints = new Checkpoints({ committee, limits }, portableSha256, send);
    const all = lengths.map((length, ordered) => ({ ordered, checkpoint: 'x'.repeat(length) }));
    for (const checkpoint of all.slice(0, -1)) checkpoints.remember(checkpoint);
    checkpoints.receive(committee.member(1), new TextEncoder().encode('?'), 1, () => all.at(-1));
    return Array.from(text.matchAll(/"ordered":(\d)/g), ([, ordered]) => Number(ordered));
  };
  expect(offered([10, 10, 10, 10])).toEqual([0, 1, 2, 3]);
  expect(offered([10, 70_000, 10, 70_000])).toEqual([0, 2]);
  expect(offered([10, 30_000, 30_000, 30_000])).toEqual([0, 2, 3]);
});
