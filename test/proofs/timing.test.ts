import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { Scene } from '../../src/campaigns/periods/scene.ts';
import { loadPatched } from '../campaigns/patched.ts';
import { rejected } from './checker.ts';
import { recordTimed, type TimedRun, UNITS } from './record-timing.ts';
import { SOON_FULL, TIMING_MUTANTS } from './timing-mutants.ts';

// Whole members keep the duties that `proofs/Spec/Timing.lean` assumes, and members with a fault of timing do not.

const SCENE = 'campaigns/periods/scene.js';
const soonFull = await loadPatched(SCENE, [SOON_FULL], afterAll);
const codeFor = (bad: TimedRun['bad']) => (bad === 'pauses' ? soonFull : { Scene });

describe('the checker accepts', () => {
  const unanimous = { kind: 'group', group: { unanimous: true }, conduct: 'honest' } as const;
  test.each<TimedRun>([
    { kind: 'cluster', n: 4, bad: 'failing links', conduct: 'absent leader' },
    { kind: 'cluster', n: 6, bad: 'failing links', conduct: 'invalid leader' },
    { kind: 'cluster', n: 10, bad: 'failing links', conduct: 'silent' },
    { kind: 'cluster', n: 4, bad: 'slow members', conduct: 'silent', seed: 1 },
    { kind: 'cluster', n: 5, bad: 'slow members', conduct: 'honest', seed: 2 },
    { kind: 'group', n: 4, bad: 'slow members', conduct: 'absent leader', seed: 3 },
    { kind: 'cluster', n: 4, bad: 'pauses', conduct: 'absent leader' },
    { kind: 'cluster', n: 7, bad: 'pauses', conduct: 'absent leader' },
    { kind: 'cluster', n: 4, bad: 'slow proposals', conduct: 'absent leader' },
    { kind: 'cluster', n: 7, bad: 'slow proposals', conduct: 'invalid leader' },
    { kind: 'group', n: 4, bad: 'slow proposals', conduct: 'invalid leader' },
    { ...unanimous, n: 2, bad: 'slow proposals' },
    { ...unanimous, n: 3, bad: 'slow members' },
    { ...unanimous, n: 4, bad: 'slow proposals' },
  ])('%j', async (run) => {
    const recording = await recordTimed(codeFor(run.bad), run);
    expect(rejected([recording])).toEqual([]);
    expect(recording.isOrdered).toBe(true);
  });
});

describe('the checker rejects', () => {
  test.each(TIMING_MUTANTS)('that $name', async ({ duty, bad, withinMs, ...patch }) => {
    const code = await loadPatched(SCENE, bad === 'pauses' ? [SOON_FULL, patch] : [patch], onTestFinished);
    const recording = await recordTimed(code, {
      kind: 'cluster',
      n: 4,
      bad,
      withinMs,
      conduct: 'absent leader',
    });
    expect(rejected([recording])).toEqual([expect.stringContaining(`breaks the duty ${duty} `)]);
  });

  test('a run whose record or assumptions are false', async () => {
    const plan = { kind: 'cluster', n: 4, bad: 'slow proposals', conduct: 'absent leader' } as const;
    const { order } = JSON.parse(JSON.stringify((await recordTimed({ Scene }, plan)).run));
    const { times, derived } = order;
    const falsified = {
      Says: { times: { ...times, sent: times.sent.map(() => 0) } },
      Waits: { times: { ...times, shortest: 1_000 * UNITS } },
      Rotates: { derived: derived.map((one) => ({ ...one, resting: [0, 1] })) },
      Receives: { times: { ...times, delay: UNITS } },
      Marks: {
        times: {
          ...times,
          ceiling: 0,
          messages: [...times.messages, [1, order.marks.findLast(({ author }) => author === 1).place]],
        },
      },
    };
    const recordings = Object.entries(falsified).map(([label, change]) => ({
      label,
      run: { order: { ...order, ...change } },
    }));
    expect(rejected(recordings).map((why) => /duty (\w+)/.exec(why)?.[1])).toEqual(Object.keys(falsified));
  });
});
