import { expect, test } from 'vitest';
import { allChecks } from '../../scripts/check/ci/checks.mjs';
import { loadedBy } from '../../scripts/check/imports.mjs';
import { reads, SUITES, suiteOf } from '../../scripts/check/suites.mjs';
import { ROOT } from '../kit/tree.ts';
import { filesOf } from './tiers.mjs';

const checks = allChecks();

/** The test files that a check runs, as far as it has any. */
function testsOf({ name }): string[] {
  if (name.endsWith('.test.ts')) return [name];
  const tier = { proofs: 'proofs', node24: 'runtime', newest: 'runtime' }[name];
  return tier === undefined ? [] : filesOf(tier).map((file) => `test/${file}`);
}

test.each(SUITES.filter(({ ignores }) => ignores !== undefined))(
  'the suite $name imports no file that it ignores',
  (suite) => {
    const tests = checks.filter((check) => suiteOf(check) === suite).flatMap(testsOf);
    const loaded = loadedBy(ROOT, tests, (path) => reads(suite, path));
    expect(loaded.has('src/base/committee/thresholds.ts')).toBe(true);
    const ignored = [...loaded].filter(([path]) => !reads(suite, path));
    expect(
      ignored.map(([path, importer]) => `${importer} loads ${path}`),
      'correct scripts/check/suites.mjs',
    ).toEqual([]);
  },
);

test('every suite has checks', () => {
  expect(new Set(checks.map(suiteOf))).toEqual(new Set(SUITES));
});
