import { expect, test, vi } from 'vitest';
import { Heap } from '../../../../src/clusters/machine/sandbox/heap.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { TOO_DEEP } from '../../../kit/nesting.ts';
import { callOf, EVALUATING, loaded, NO_STATE } from '../../../kit/sandbox.ts';
import { PROGRAMS } from './programs.ts';

test('after any call every byte of the memory is as before', () => {
  const reset = vi.spyOn(Heap.prototype, 'reset');
  const rules = loaded(EVALUATING, { limits: { memoryMiB: 8 } });
  rules.execute(callOf('1'), NO_STATE);
  const { bytes } = reset.mock.contexts.at(-1);
  const before = Buffer.from(bytes);
  const hungry = 'for (const all = []; ; ) all.push(new Float64Array(1001).fill(1.5))';
  const sources = [...Object.values(PROGRAMS), TOO_DEEP.call, TOO_DEEP['calls with many variables'], hungry];
  const changing = sources.filter((source) => {
    rules.execute(callOf(source, 2_000_000), NO_STATE);
    // A call may also be stopped at any point.
    rules.execute(callOf(source, 10_000 + 10 * nativeSha256(Buffer.from(source))[0]), NO_STATE);
    return !before.equals(bytes);
  });
  expect(changing).toEqual([]);
  reset.mockRestore();
});

test('a field is restored although its object begins in the block before', () => {
  const before = `const all = Array.from({ length: 200 }, (_, i) => [new Date(0), 'x'.repeat(i)]);
    const dates = all.map(([date]) => date);`;
  const rules = loaded(EVALUATING, { before });
  for (let i = 0; i < 200; i += 1) {
    const call = callOf(`dates[${i}].setTime(dates[${i}].getTime() + 1)`);
    expect([1, 2].map(() => rules.execute(call, NO_STATE).output)).toEqual(['1', '1']);
  }
});
