import { expect, test } from 'vitest';
import { FRAME_HEADER_BYTES } from '../../../../src/base/codec/frame.ts';
import { EpochHolders } from '../../../../src/clusters/member/sync/epoch-holders.ts';
import { HistoryClient } from '../../../../src/clusters/member/sync/history-client.ts';
import { answerFrame, questionIn } from '../../../../src/clusters/member/sync/history-messages.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';

/** A client whose peers 0 to 2 answer every request with `textOf(peer)`. */
function clientOf(stage: VirtualEpochs, textOf: (peer: number) => string, distrustMs: number) {
  const asked = [];
  const warned = [];
  const client = new HistoryClient({
    clock: stage.clock,
    logger: { warn: (_, { peer, sent }) => warned.push(`${peer}: ${sent}`) },
    nameOf: (peer) => `p${peer}`,
    distrustMs,
    send: (peer, frame) => {
      asked.push(peer);
      const { id } = questionIn(frame.subarray(FRAME_HEADER_BYTES));
      const bytes = Buffer.from(textOf(peer));
      const answer = answerFrame({ id, total: bytes.length, at: 0, bytes });
      stage.clock.after(10, () => client.receive(peer, answer.subarray(FRAME_HEADER_BYTES)));
    },
  });
  for (const peer of [0, 1, 2]) client.linkUp(peer);
  return { client, asked, warned };
}

test('a member that lacked an epoch is asked again after half a minute of the given clock, and a liar is not', async () => {
  const stage = new VirtualEpochs(4);
  const textOf = (peer) => (peer === 0 ? 'garbage' : '{"lacking":"dropped"}');
  const { client, asked, warned } = clientOf(stage, textOf, Number.POSITIVE_INFINITY);
  const context = { client, clock: stage.clock, check: () => undefined };
  const holders = new EpochHolders(stage.cluster, context, stage.cluster.digest);
  await stage.settle(holders.until(() => stage.nowMs >= 29_000));
  expect(asked.splice(0)).toEqual([0, 1, 2]);
  await stage.settle(holders.until(() => stage.nowMs >= 31_000));
  expect(asked.toSorted()).toEqual([1, 2]);
  expect(warned).toEqual(['p0: a malformed summary']);
});

test('the least busy peer is chosen, and a blamed one only after its time', async () => {
  const stage = new VirtualEpochs(4);
  const { client, warned } = clientOf(stage, () => 'x', 1_000);
  const peers = [0, 1, 2];
  void client.ask(0, '00'.repeat(32), { ask: 'summary' });
  expect(client.choose(peers)).toEqual([1, 2, 0]);
  client.blame(1, 'a wrong edge');
  client.blame(1, 'a wrong payload');
  await stage.pass(900);
  expect(client.choose(peers)).toEqual([0, 2]);
  await stage.pass(100);
  expect(client.choose(peers)).toEqual([0, 1, 2]);
  expect(warned).toEqual(['p1: a wrong edge']);
});
