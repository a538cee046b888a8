import { expect, test } from 'vitest';
import { orderedTimes } from '../../../../bench/counts/ordered-delays.mjs';

test.each([4, 5, 7])(
  'an ordered message takes four message delays, or three if its sender leads the round (n=%d)',
  async (n) => {
    expect(await orderedTimes(n)).toEqual({ delivered: 2, fastest: 3, median: 4, slowest: 4 });
  },
);
