import { expect, test } from 'vitest';
import { RecordSource } from '../../../../src/clusters/member/change/quorum/record-source.ts';
import { TestCluster } from '../../../kit/node.ts';

test('a peer that lacked earlier messages, and is busy now, is waited for', async () => {
  const { cluster: newest } = new TestCluster({ members: 7, ordered: true });
  let nowMs = 0;
  const clock = {
    nowMs: () => nowMs,
    after(ms: number, run: () => void) {
      const turn = setImmediate(() => {
        nowMs += ms;
        run();
      });
      return () => clearImmediate(turn);
    },
  };
  let holderAnswers = () => ({ isProven: true });
  const visitor = {
    record: async (_, __, { name }) => (name === 'p1' ? holderAnswers() : { isProven: true }),
  };
  const holders = { members: newest.members.slice(1), newest, identity: async () => undefined };
  const source = new RecordSource(visitor, holders, clock);
  const fetch = () => source.fetch({ ask: 'messages', from: 0, count: 1 }, 100, (bytes) => [bytes]);
  expect(await fetch()).toBeUndefined();

  const [freeMs, bytes] = [nowMs + 5_000, Uint8Array.of(1)];
  holderAnswers = () => (nowMs < freeMs ? undefined : { isProven: true, bytes });
  expect(await fetch()).toEqual([bytes]);
});
