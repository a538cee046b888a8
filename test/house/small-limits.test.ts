// The table of `npm run lab -- small-limits` against the code. `campaigns/small-limits.long.test.ts` runs its campaigns.
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { patched } from '../../scripts/lab/patched-copy.mjs';
import { findLimits, limitsIn } from '../../scripts/lab/small-limits/find.mjs';
import { builtText, fileDefining, patchesOf } from '../../scripts/lab/small-limits/patches.mjs';
import { CAMPAIGNS, EXCUSED, LIMITS } from '../../scripts/lab/small-limits/table.mjs';
import { ROOT } from '../kit/tree.ts';

const HINT = 'see scripts/lab/small-limits/rows/';

const crossed = Object.values(CAMPAIGNS).flatMap(({ crosses }) => crosses);
const idOf = (place: string, constant: string) => `${fileDefining(place, constant)} ${constant}`;
const idsOf = (names: readonly string[]) =>
  names
    .map((name) => LIMITS[name])
    .flatMap((limit) => (limit.constant ? idOf(limit.in, limit.constant) : []));
const excusedIds = () => EXCUSED.map(([place, constant]) => idOf(place, constant));

test.each(Object.entries(LIMITS))('the patches of the limit "%s" apply to the built code', (name, limit) => {
  for (const patch of patchesOf(name, limit))
    expect(() => patched(builtText(patch.file), patch)).not.toThrow();
});

test('each limit at which a member forgets has a campaign or a reason', () => {
  expect(Object.keys(LIMITS)).toEqual(expect.arrayContaining(crossed));
  const known = new Set([...idsOf(crossed), ...excusedIds()]);
  const all = [...findLimits(join(ROOT, 'src')), ...idsOf(Object.keys(LIMITS))];
  const onlyCounted = Object.keys(LIMITS).filter((name) => LIMITS[name].constant === undefined);
  expect(
    all.filter((id) => !known.has(id)),
    HINT,
  ).toEqual([]);
  expect(
    onlyCounted.filter((name) => !crossed.includes(name)),
    HINT,
  ).toEqual([]);
});

test('a limit that has a campaign has no reason too', () => {
  const ids = idsOf(crossed);
  expect(
    excusedIds().filter((id) => ids.includes(id)),
    HINT,
  ).toEqual([]);
});

test('a constant counts as such a limit where code forgets beside it, under the file that defines it', () => {
  const source = `import { NAMES_MAX } from '../names.ts';
    if (names.size > NAMES_MAX) names.clear();
    if (seen.push(id) > KEPT)
      seen.shift();
    // OTHER_MAX is no reason to call seen.shift()
    first();
    second();
    if (text.length > TEXT_MAX) return;`;
  expect(new Set(limitsIn('group/lobby/guest.ts', source))).toEqual(
    new Set(['group/names.js NAMES_MAX', 'group/lobby/guest.js KEPT']),
  );
});
