import { expect, test } from 'vitest';
import { LIES, quorumPlan, STEPS } from '../../src/campaigns/epochs/quorum/plan.ts';
import { runQuorum } from '../../src/campaigns/epochs/quorum/run.ts';
import { variants } from '../kit/runs.ts';
import { runReaching } from './reach.ts';

const ONCE = { hasRival: false, restart: 'none', span: 1, hitsMovers: false };

test('the first 56 seeds plan each absence at each step for each size', () => {
  const plans = Array.from({ length: 56 }, (_, seed) => quorumPlan(seed + 1));
  const planned = plans.flatMap(({ n, changes }) =>
    changes.map(({ step, absence }) => `${n} ${step} ${absence}`),
  );
  expect(new Set(planned).size).toBe(4 * STEPS.length * 3);
});

test.each(
  variants([
    {
      title: 'one of four members misses a new key and a lower payload limit',
      plan: {
        n: 4,
        liars: 0,
        changes: [
          { ...ONCE, kind: 'key', by: 'votes', step: 'carrying', absence: 'partition', span: 2 },
          { ...ONCE, kind: 'payload', by: 'files', restart: { step: 'fetching', fault: 'torn' } },
        ],
      },
      paths: ['won: key', 'won: payload', 'away at carrying', 'restart at fetching'],
    },
    {
      title: 'a name returns in the next change but one, and members are started with wrong directories',
      plan: {
        n: 4,
        liars: 0,
        changes: [
          { ...ONCE, kind: 'replace', step: 'fetching', isHasty: true },
          { ...ONCE, kind: 'limit', step: 'begun', swaps: true, wrongDirectory: 'old' },
          { ...ONCE, kind: 'replace', step: 'begun', readmits: true, swaps: true, wrongDirectory: 'empty' },
        ],
      },
      paths: ['hasty', 'name admitted again', 'old directory', 'empty directory'],
    },
    {
      title: 'two of seven members return together after a gap, while two others go down',
      plan: {
        n: 7,
        liars: 0,
        hasShortLogs: true,
        changes: [{ ...ONCE, kind: 'limit', step: 'start', absence: 'crash', skips: false, swaps: true }],
      },
      paths: ['returned together'],
    },
    {
      title: 'rival votes have a quorum, and one of five members tells every lie',
      plan: {
        n: 5,
        liars: 1,
        changes: [{ ...ONCE, kind: 'replace', by: 'votes', hasRival: true, step: 'signed', lies: LIES }],
      },
      paths: ['other digest', 'false handover', 'false statement', 'equivocate'],
    },
    {
      title: 'three of seven members are replaced, while one lies and one hangs',
      plan: {
        n: 7,
        liars: 1,
        changes: [
          {
            ...ONCE,
            kind: 'half',
            by: 'votes',
            step: 'last cut',
            absence: 'hang',
            lies: ['false visit', 'withhold'],
          },
        ],
      },
      paths: ['won: half', 'away at last cut', 'false visit'],
    },
    {
      title: 'three of ten members crash when they have signed',
      plan: {
        n: 10,
        liars: 0,
        changes: [{ ...ONCE, kind: 'limit', by: 'files', step: 'signed', absence: 'crash' }],
      },
      paths: ['away at signed'],
    },
  ]),
)('changes take effect by themselves: $title', { timeout: 900_000 }, async ({ plan, paths }) => {
  await runReaching([...paths, 'receipts verified'], (seed) =>
    runQuorum({ hasShortLogs: false, ...plan, seed }),
  );
});

test('a member at risk keeps holding its messages while a restart makes the support for a change lapse', async () => {
  expect((await runQuorum({ seed: 2, n: 4, hasShortLogs: true })).violations).toEqual([]);
});
