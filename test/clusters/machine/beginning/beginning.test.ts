import { expect, test } from 'vitest';
import { Prng } from '../../../../src/base/prng.ts';
import { Backpressure } from '../../../../src/clusters/machine/apply/backpressure.ts';
import { BeginningTally, beginningNoteIn } from '../../../../src/clusters/machine/beginning/beginning.ts';
import { runs } from '../../../kit/runs.ts';

const epochOf = (n, f, number = 1) => ({ number, names: Array.from({ length: n }, (_, i) => `p${i}`), f });
const SIZES = [1, 2, 3].flatMap((f) => [1, 2, 3].map((more) => [3 * f + more, f]));

test.each(SIZES)('n = %i, f = %i: a late reader decides nothing that an early one does not', (n, f) => {
  const epoch = epochOf(n, f);
  const decided = new Set();
  for (let seed = 0; seed < 5 + runs(200); seed += 1) {
    const prng = new Prng(seed);
    const [first, ...late] = [0, 1, 2, 3].map((i) => ({
      from: i && prng.below(200),
      tally: new BeginningTally(),
    }));
    for (let index = 1; index < 400; index += 1) {
      const { proposals, opened } = first.tally.memory;
      const note = prng.chance(1, 12)
        ? prng.pick([{ propose: 'carry' }, { propose: 'anew' }, { withdraw: true }])
        : opened && prng.chance(4, 5)
          ? { vote: opened.index }
          : { support: proposals.filter(() => prng.chance(1, 2)).map((one) => one.index) };
      const from = prng.pick(epoch.names);
      const truth = first.tally.countNote(note, from, index, epoch);
      decided.add(truth);
      for (const reader of late.filter((one) => one.from <= index)) {
        const seen = reader.tally.countNote(note, from, index, epoch);
        // Once it has seen a decision of a kind it misses no later one.
        if (seen !== truth && (seen !== undefined || reader[truth]))
          expect.unreachable(`seed ${seed}, index ${index}`);
        reader[seen] = true;
      }
    }
  }
  expect(decided).toEqual(new Set([undefined, 'carry', 'anew']));
});

test.each(SIZES)(
  'n = %i, f = %i: it takes f+1 to carry a state, and n−f of one epoch to begin anew',
  (n, f) => {
    const epoch = epochOf(n, f);
    const said = (tally, note, count, within = epoch) =>
      epoch.names
        .slice(0, count)
        .flatMap((from) => [1, 2].flatMap(() => tally.countNote(note, from, 9, within) ?? []));
    const proposed = (kind) => {
      const tally = new BeginningTally();
      tally.countNote({ propose: kind }, 'p0', 1, epoch);
      return tally;
    };
    expect([f, f + 1].map((count) => said(proposed('carry'), { support: [1] }, count))).toEqual([
      [],
      ['carry'],
    ]);
    const voted = (count, within) => {
      const tally = proposed('anew');
      said(tally, { support: [1] }, f + 1);
      return said(tally, { vote: 1 }, count, within);
    };
    expect([voted(n - f - 1), voted(n - f), voted(n, epochOf(n, f, 2))]).toEqual([[], ['anew'], []]);
  },
);

test('what is no note is ignored', () => {
  for (const text of ['', 'null', '[]', '{"vote":-1}', '{"support":[null]}', '{"propose":"x"}', '{'])
    expect(beginningNoteIn(text)).toBeUndefined();
});

const pace = (index, ordered, appliedBytes = 0, deliveredBytes = 0) => ({
  index,
  ordered,
  appliedBytes,
  deliveredBytes,
});

test('backpressure lets one message in for two that are applied, and only while the replica is behind', () => {
  const backpressure = new Backpressure();
  backpressure.update(pace(0, 1_000), 0);
  expect(backpressure.holds(pace(0, 9_000))).toBe(false);
  backpressure.update(pace(100, 2_000), 500);
  expect([2_000, 2_050, 2_051].map((ordered) => backpressure.holds(pace(200, ordered)))).toEqual([
    false,
    false,
    true,
  ]);
  expect(backpressure.holds(pace(9_000, 9_000))).toBe(false);
  backpressure.update(pace(9_000, 9_000), 900);
  expect(backpressure.holds(pace(9_000, 99_000))).toBe(false);
});

test('short messages that are applied do not pay for long ones', () => {
  const backpressure = new Backpressure();
  for (const nowMs of [0, 500]) backpressure.update(pace(0, 100_000), nowMs);
  const holds = (deliveredBytes) => backpressure.holds(pace(90_000, 100_001, 1_000_000, deliveredBytes));
  expect([500_000, 500_001].map(holds)).toEqual([false, true]);
});
