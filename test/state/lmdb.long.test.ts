import fc from 'fast-check';
import { describe, it } from 'vitest';
import { openDiskState } from '../../dist/node/state/open.js';
import { temporaryFolder } from '../kit/folder.ts';
import { runs } from '../kit/runs.ts';
import { histories, playAgainstModel } from './model.ts';

const open = (dir, more = {}) => openDiskState({ dir, machine: 'bank', owner: 'a cluster', ...more });

describe('the state in lmdb', () => {
  it('agrees with a model', async () => {
    await fc.assert(
      fc.asyncProperty(histories, (history) => {
        const dir = temporaryFolder();
        return playAgainstModel(() => open(dir), history);
      }),
      { numRuns: runs(10) },
    );
  }, 120_000);
});
