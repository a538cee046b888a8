import { describe, expect, test } from 'vitest';
import { faultyMax } from '../../../src/base/committee/quorum.ts';
import { ATTACKS, ORDINARY } from './attacks.ts';
import { tableOf, UNANIMOUS, weakened } from './table.ts';

describe.each(ATTACKS)(
  'with $liars liars among $n, the attempt to $harm',
  ({ run, controls, more, ...setting }) => {
    const succeeds = async (options) => run(await tableOf({ ...setting, options: { ...options, ...more } }));

    test('fails in a unanimous group', async () => {
      expect(await succeeds(UNANIMOUS)).toBe(false);
    });

    test.each(controls)('succeeds with the thresholds %j', async (changes) => {
      expect(await succeeds(changes === ORDINARY ? { f: faultyMax(setting.n) } : weakened(changes))).toBe(
        true,
      );
    });
  },
);
