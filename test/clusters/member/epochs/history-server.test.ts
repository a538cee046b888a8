import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Committee } from '../../../../src/base/committee/committee.ts';
import { HOST } from '../../../../src/clusters/member/epochs/internals.ts';
import { PAYLOADS_MAX, questionFrame } from '../../../../src/clusters/member/sync/history-messages.ts';
import { HistoryServer } from '../../../../src/clusters/member/sync/history-server.ts';

test('an answer of many short payloads does not take a turn of the event loop for each', async () => {
  const payloads = Array.from({ length: PAYLOADS_MAX }, (_, i) => Uint8Array.of(i >> 8, i & 0xff));
  const store = {
    entry: (_sender: number, instance: number) => ({ digest: payloads[instance - 1] }),
    payloadBytes: (digest: Uint8Array) => digest.length,
    payload: (digest: Uint8Array) => nextTurn(digest),
  };
  const past = { cluster: { committee: new Committee(4, 1) }, store };
  const server = new HistoryServer({
    clock: HOST.clock,
    mayRead: () => true,
    epoch: () => ({ unreadBytes: 0, open: async () => past }),
  });
  const request = { ask: 'payloads', of: payloads.map((_, i) => [0, i + 1]) };
  const frame = Buffer.from(questionFrame({ id: 1, epoch: 'ab'.repeat(32), request }));
  const sent: Uint8Array[] = [];
  const asker = { name: 'joiner', send: (part: Uint8Array) => sent.push(part) > 0, queuedBytes: () => 0 };
  server.answer(asker, frame.subarray(frame.indexOf('{"id"') - 1));
  let turns = 0;
  for (; sent.length === 0 && turns < 2 * PAYLOADS_MAX; turns += 1) await nextTurn();
  expect(Buffer.concat(sent).includes(Buffer.concat(payloads))).toBe(true);
  expect(turns).toBeLessThan(PAYLOADS_MAX / 8);
});
