import { expect, test } from 'vitest';
import type { Member } from '../../../../src/protocol/member/member.ts';
import { hearClosing } from '../../../kit/closing-lies.ts';
import { EpochCluster, moved } from '../../../kit/epochs.ts';
import { until } from '../../../kit/node.ts';

test('in version 2 the messages of a member that marks a far round get their places when the epoch ends', async () => {
  const stage = await EpochCluster.make(['p0', 'p1', 'p2', 'p3'], true, 2);
  const correct = await Promise.all(['p0', 'p1', 'p2'].map((name) => stage.start(name)));
  const lies = [{ round: 1_000_000_000, seen: [0, 0, 0, 0], decided: 0, ordered: 0 }];
  const participant = (member: Member): Member => {
    for (const lie of lies.splice(0)) member.mark(lie);
    return member;
  };
  const liar = await stage.start('p3', {}, { participant });
  await until(() => [...correct, liar].every(({ state }) => state === 'ready'));
  await liar.broadcast('blocked', { waitFor: 'accepted' });
  await correct[0]?.broadcast('passes', { waitFor: 'ordered' });
  const orders = () => correct.map((node) => node.status().order);
  await until(() => orders().every((order) => order?.ordered === 1));
  for (const order of orders()) expect(order?.waiting).toBe(0);

  // The liar says CLOSED although its message waits behind the mark. Otherwise it would have to be given up.
  for (const node of correct) hearClosing(node, 'closed', [liar.id]);
  await correct[0]?.changeEpoch(moved(stage));
  await until(() => correct.every(({ cluster }) => cluster.epoch === 2), 20_000);
  for (const order of orders()) expect(order).toMatchObject({ ordered: 2, waiting: 0, reasons: [] });
});
