import { expect, test } from 'vitest';
import { FRAME_HEADER_BYTES } from '../../../../src/base/codec/frame.ts';
import {
  type HistoryQuestion,
  PAYLOADS_MAX,
  questionFrame,
  questionIn,
} from '../../../../src/clusters/member/sync/history-messages.ts';

/** A request for so many payloads, with the longest numbers that there can be. */
function longest(payloads: number): HistoryQuestion {
  const of = Array.from({ length: payloads }, (): [number, number] => [255, Number.MAX_SAFE_INTEGER]);
  return { id: 0xffff_ffff, epoch: 'f'.repeat(64), request: { ask: 'payloads', of } };
}

test('the longest request about a past epoch is read, and a much longer one is not even parsed', () => {
  const read = (question: HistoryQuestion) =>
    questionIn(questionFrame(question).subarray(FRAME_HEADER_BYTES));
  expect(read(longest(PAYLOADS_MAX))).toEqual(longest(PAYLOADS_MAX));
  expect(read(longest(2 * PAYLOADS_MAX))).toBeUndefined();
});
