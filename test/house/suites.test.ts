import { expect, test } from 'vitest';
import { allChecks } from '../../scripts/check/ci/checks.mjs';
import { loadedBy } from '../../scripts/check/imports.mjs';
import { reads, SUITES, suiteOf } from '../../scripts/check/suites.mjs';
import { ROOT, read } from '../kit/tree.ts';
import { filesOf } from './tiers.mjs';

const checks = allChecks();
/** A page of the manual that a test names by its path. */
const PAGE = /(?<='|\.\.\/)(?:docs\/[\w/-]+|README)\.md(?=')/g;

/** The test files that a check runs, as far as it has any. */
function testsOf({ name }): string[] {
  if (name.endsWith('.test.ts')) return [name];
  const tier = { proofs: 'proofs', node24: 'runtime', newest: 'runtime' }[name];
  return tier === undefined ? [] : filesOf(tier).map((file) => `test/${file}`);
}

test.each(SUITES.filter(({ ignores }) => ignores !== undefined))(
  'the suite $name imports no file and names no page that it ignores',
  (suite) => {
    const tests = checks.filter((check) => suiteOf(check) === suite).flatMap(testsOf);
    const loaded = loadedBy(ROOT, tests, (path) => reads(suite, path));
    expect(loaded.has('src/base/committee/thresholds.ts')).toBe(true);
    // The command line loads a command only to run it.
    const ignored = [...loaded].filter(
      ([path]) => !reads(suite, path) && path !== 'src/cli/commands/relay.ts',
    );
    expect(
      ignored.map(([path, importer]) => `${importer} loads ${path}`),
      'correct scripts/check/suites.mjs',
    ).toEqual([]);
    const pages = [...loaded.keys()]
      .filter((path) => path.endsWith('.test.ts'))
      .flatMap((path) => (read(path).match(PAGE) ?? []).map((page) => ({ path, page })));
    expect(pages.filter(({ page }) => !reads(suite, page))).toEqual([]);
    const imported = [...loaded].filter(([path, importer]) => path.endsWith('.test.ts') && importer);
    expect(imported, 'the change of a test must affect no other').toEqual([]);
  },
);

test('the screens belong to the suite of groups', () => {
  expect(suiteOf({ name: 'test/screens/evening.long.test.ts' }).name).toBe('groups');
  for (const path of ['src/screens.ts', 'src/screens/page/app.tsx', 'test/screens/kit.ts'])
    expect(SUITES.filter((suite) => reads(suite, path)).map(({ name }) => name)).toEqual([
      'short',
      'repository',
      'groups',
    ]);
});

test.each([
  ['src/relay/turns.ts', ['short', 'repository', 'proofs', 'groups']],
  ['docs/clusters/guides/operations.md', ['short', 'repository', 'groups', 'guides']],
])('a change of %s does not run the suite of clusters', (path, names) => {
  expect(SUITES.filter((suite) => reads(suite, path)).map(({ name }) => name)).toEqual(names);
});

test('every suite has checks', () => {
  expect(new Set(checks.map(suiteOf))).toEqual(new Set(SUITES));
});
