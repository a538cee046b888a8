import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type EncodedMark, encodeMark } from '../../src/base/codec/mark.ts';
import type { CodedMessage } from '../../src/base/codec/message.ts';
import { PayloadHasher, portableSha256 } from '../../src/base/crypto/digest.ts';
import { ErasureCode } from '../../src/base/crypto/erasure/code.ts';
import type { ClusterNode } from '../../src/clusters/member/epochs/internals.ts';
import { codingOf } from '../../src/protocol/broadcast/code-word.ts';
import { TestCluster, until } from '../kit/node.ts';
import { variants } from '../kit/runs.ts';

// Logs keep all that is unordered. One faulty member tries to leave instances of its stream so.

const FAR_ROUND = 1_000_000_000;
const RETENTION = { bytes: 8_388_608, laggardBytes: 0 };

async function scene(members: number, durable = false) {
  const stage = new TestCluster({ members, ordered: true });
  const [liar, sender, ...others] = await stage.startAll((index) =>
    durable ? { dataDir: join(stage.folder, `p${index}`), retention: RETENTION } : {},
  );
  if (sender === undefined) throw new Error('too few members');
  const markOf = (round: number): EncodedMark => {
    return { round, seen: new Array<number>(members).fill(0), decided: 0, ordered: 0 };
  };
  const lie = (round: number): void =>
    liar.driver.call(() => {
      liar.member.mark(markOf(round));
      return liar.member.flush();
    });
  const deliveredOfLiar = (node: ClusterNode): number => node.member.held(liar.member.self).base - 1;
  return { stage, liar, sender, correct: [sender, ...others], markOf, lie, deliveredOfLiar };
}

async function passRounds(node: ClusterNode, rounds: number, message = 'next'): Promise<void> {
  for (let left = rounds; left > 0; left -= 1) await node.broadcast(message, { waitFor: 'ordered' });
}

test.each(variants([4, 5, 6, 7, 10], 4))(
  'a mark of a far round and all behind it are delivered only when that round is near (n=%i)',
  async (members) => {
    const { liar, sender, correct, lie, deliveredOfLiar } = await scene(members);
    lie(20);
    await passRounds(sender, 1);
    await liar.broadcast('behind the mark', { waitFor: 'accepted' });
    await passRounds(sender, 2);
    for (const node of correct) expect(deliveredOfLiar(node)).toBe(0);

    await passRounds(sender, 22);
    await until(() => correct.every((node) => node.status().order?.ordered === 26));
  },
);

test('a mark that was held back is delivered although its sender never repeats it', async () => {
  const { liar, sender, correct, markOf, lie, deliveredOfLiar } = await scene(4);
  const body = { kind: 'initial', payload: encodeMark(markOf(20)) } as const;
  const message = { kind: 'instance', sender: liar.member.self, instance: 1, body } as const;
  liar.driver.call(() => correct.map(({ member }) => ({ kind: 'send', to: member.self, message })));
  // All that the liar's node can repeat of that instance.
  lie(FAR_ROUND);
  await passRounds(sender, 25);
  await until(() => correct.every((node) => deliveredOfLiar(node) > 0));
});

test('logs stay within their retention although a member marks a far round', async () => {
  const { sender, correct, lie } = await scene(4, true);
  lie(FAR_ROUND);
  await passRounds(sender, 20, 'x'.repeat(1_000_000));
  await until('logs shrink', () => correct.every(({ store }) => store.firstInstance(sender.member.self) > 1));
});

test('a mark of a far round is not delivered in shards either', async () => {
  const { stage, liar, sender, correct, markOf, lie, deliveredOfLiar } = await scene(7);
  const { committee, digest } = stage.cluster;
  const { self } = liar.member;
  const code = new ErasureCode(committee.quorums.dataShards, committee.n);
  const payload = encodeMark(markOf(FAR_ROUND));
  const word = codingOf(new PayloadHasher(portableSha256, digest), code, self, 1).encode(payload);
  for (const { member } of correct) {
    const body: CodedMessage = word.shardOf(member.self);
    const message = { kind: 'instance', sender: self, instance: 1, body } as const;
    liar.driver.call(() => [{ kind: 'send', to: member.self, message }]);
  }
  // So that the liar's node sends no true mark in that instance.
  lie(FAR_ROUND);
  await passRounds(sender, 3);
  for (const node of correct) expect(deliveredOfLiar(node)).toBe(0);
});

test.each([
  ['marks that count for nothing', 1],
  ['instances behind a mark of a near round', 6],
])('a cluster in which nobody broadcasts orders many %s', async (_, round) => {
  const { correct, lie } = await scene(4);
  for (let i = 0; i < 100; i += 1) lie(round);
  await until(() => correct.every((node) => (node.status().order?.decided ?? 0) >= round));
  for (const node of correct) expect(node.status().order?.ordered).toBe(0);
});

test('the marks behind the last cut are ordered when only agreements make the log grow', async () => {
  const { liar, sender, correct } = await scene(4);
  await passRounds(sender, 1);
  const decided = (): number => sender.status().order?.decided ?? 0;
  const before = decided();
  for (let topic = 0; topic < 1_000 && decided() < before + 2; topic += 1)
    await Promise.all([liar, ...correct].map((node) => node.agree(`topic-${topic}`, 1)));
  expect(decided()).toBeGreaterThanOrEqual(before + 2);
});
