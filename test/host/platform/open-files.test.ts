import { expect, test } from 'vitest';
import { connectionShares } from '../../../src/host/platform/open-files.ts';

test.each([
  [256, 85, 42],
  [1_024, 512, 256],
  [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY],
])('of %d files the listeners leave a quarter, and at least 128', (files, forPublic, operator) => {
  expect(connectionShares(files)).toEqual({ public: forPublic, operator });
});
