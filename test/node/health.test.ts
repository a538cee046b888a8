import { expect, test } from 'vitest';
import { Health } from '../../src/node/calls/health.ts';

test.each([
  { reasonCode: 'shutting-down', isEnding: true, warnings: [] },
  { reasonCode: 'shutting-down', isEnding: false, warnings: ['quorum-lost'] },
  { reasonCode: 'timeout', isEnding: true, warnings: ['quorum-lost'] },
])('only peers that go on to the next epoch cause no alarm: %o', ({ reasonCode, isEnding, warnings }) => {
  const codes: string[] = [];
  const health = new Health(1, { state: () => undefined, warn: ({ code }) => codes.push(code) });
  health.review(1, [], false, isEnding);
  health.review(
    -1,
    ['p1', 'p2'].map((name) => ({ name, connected: false, reasonCode })),
    false,
    isEnding,
  );
  expect(codes).toEqual(warnings);
});
