import { drawTrial, runTrial } from 'quorumcast/simulator';
import { expect, test } from 'vitest';
import subject from '../../../../examples/laboratory/binary-agreement.mjs';
import { runs } from '../../../kit/runs.ts';

test('the example subject for the laboratory has no violation', () => {
  for (let seed = 1; seed <= runs(20); seed += 1) {
    const { violated, ended } = runTrial(subject, { scenario: drawTrial(seed, { n: 4 }) });
    expect({ seed, violated, ended }).toEqual({ seed, violated: undefined, ended: true });
  }
});
