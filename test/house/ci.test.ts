import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { changedFiles, checksFor } from '../../scripts/check/ci/changes.mjs';
import { allChecks, readCosts, secondsOf } from '../../scripts/check/ci/checks.mjs';
import { planOf, TURNS } from '../../scripts/check/ci/plan.mjs';
import { ROOT, read } from '../kit/tree.ts';
import { folderForTest, write } from '../kit/workshop.ts';
import { PREVIOUS, partsOf, RELEASES } from '../released/releases.mjs';
import { filesOf, needsLean, testFiles } from './tiers.mjs';

const costs = readCosts();
const checks = allChecks();
const namesOf = (some) => some.map(({ name }) => name);
const planned = (...parts: string[]) => planOf(parts, ROOT, checks, costs);

function repository() {
  const cwd = folderForTest();
  const settings = ['-c', 'user.name=n', '-c', 'user.email=n@example.org', '-c', 'commit.gpgsign=false'];
  const git = (...args: string[]) => execFileSync('git', [...settings, ...args], { cwd, stdio: 'ignore' });
  const commit = (files = {}) => {
    write(cwd, files);
    git('add', '.');
    git('commit', '--allow-empty', '-m', 'a change');
  };
  git('init', '-b', 'main');
  return { cwd, git, commit };
}

test('`all` runs every test file and every program of every release', () => {
  const all = planned('all');
  const short = filesOf('short');
  const others = testFiles().filter((file) => !short.includes(file) && !needsLean(file));
  expect(namesOf(all.checks)).toEqual(
    expect.arrayContaining(['short', 'proofs', ...others.map((file) => `test/${file}`)]),
  );
  expect(all.released).toEqual(
    RELEASES.flatMap((release) => partsOf(release).map((part) => `${release.version}:${part}`)),
  );
});

test('`always` and the turns are `all`, each check once', () => {
  const names = ['always', ...TURNS].flatMap((part) => namesOf(planned(part).checks));
  expect(names.sort()).toEqual(namesOf(checks).sort());
});

test("`always` has the README's commands, groups, tables, the data of each release, and the previous one whole", () => {
  const always = planned('always');
  const groups = namesOf(checks).filter((name) => name.startsWith('test/group/'));
  expect(namesOf(always.checks)).toEqual(
    expect.arrayContaining(['short', 'demo', 'test/campaigns/groups.long.test.ts', ...groups]),
  );
  expect(namesOf(always.checks)).toContain('test/campaigns/tables.long.test.ts');
  expect(namesOf(always.checks.filter(({ kind }) => kind === 'browser'))).toEqual([
    'test/system/browser/dice.test.ts',
    'test/system/browser/table.test.ts',
  ]);
  expect(always.released).toEqual(
    expect.arrayContaining([
      ...RELEASES.map(({ version }) => `${version}:data`),
      ...partsOf(PREVIOUS).map((part) => `${PREVIOUS.version}:${part}`),
    ]),
  );
});

test.each(TURNS)('by the measured costs, `always` with %s takes at most 40 percent of `all`', (turn) => {
  expect(secondsOf(planned('always', turn).checks, costs)).toBeLessThan(0.4 * secondsOf(checks, costs));
});

test('a commit determines its turn, and successive commits take all turns', () => {
  const { cwd, commit } = repository();
  const turns = TURNS.map(() => {
    commit();
    const { checks: chosen, notes } = planOf([], cwd, checks, costs);
    const [repeated, left] = [notes[0], notes[2]].map((note) => note.split('.ci/run ')[1].split(' '));
    expect(planned(...repeated).checks).toEqual(chosen);
    expect(chosen.length + planned(...left).checks.length).toBe(checks.length);
    return repeated[1];
  });
  expect(turns.sort()).toEqual([...TURNS].sort());
});

test('a change is what is committed since main was left, edited, moved or new', () => {
  const { cwd, git, commit } = repository();
  commit({ 'edited.ts': '', 'old.ts': 'moved', 'same.ts': '' });
  git('branch', 'work');
  commit({ 'of-main.ts': '' });
  git('switch', 'work');
  git('mv', 'old.ts', 'moved.ts');
  commit();
  write(cwd, { 'edited.ts': 'now', 'new é.ts': '' });
  expect(changedFiles(cwd, 'main').sort()).toEqual(['edited.ts', 'moved.ts', 'new é.ts', 'old.ts']);
});

test.each([
  ['src/base/committee/thresholds.ts', namesOf(checks), []],
  ['a/new/folder.ts', namesOf(checks), []],
  ['src/protocol/agreement/bracha87/consensus.ts', ['proofs', 'test/campaigns/late-phases.long.test.ts'], []],
  [
    'src/group/lobby/table/leaving.ts',
    ['test/campaigns/tables.long.test.ts', 'test/system/browser/table.test.ts'],
    ['proofs', 'test/clusters/member/epochs/change.long.test.ts', 'test/released/0.3.0'],
  ],
  ['proofs/lakefile.toml', ['proofs'], ['test/group/quota.long.test.ts', 'test/released/0.3.0']],
  ['test/proofs/any.test.ts', ['proofs', 'short'], ['docs']],
  ['test/group/quota.long.test.ts', ['test/group/quota.long.test.ts'], ['test/group/links.long.test.ts']],
  ['CHANGELOG.md', ['short', 'docs'], ['proofs', 'test/group/quota.long.test.ts', 'test/released/0.3.0']],
])('a change of %s runs what it can break', (path, wanted, unwanted) => {
  const names = namesOf(checksFor(path, checks));
  expect(names).toEqual(expect.arrayContaining(wanted));
  expect(namesOf(checks)).toEqual(expect.arrayContaining(unwanted));
  expect(names.filter((name) => unwanted.includes(name))).toEqual([]);
});

test("a change of a source also checks every release's data", () => {
  const { cwd, commit } = repository();
  commit();
  expect(planOf(['changed'], cwd, checks, costs).released).toEqual([]);
  write(cwd, { 'src/group/lobby/host.ts': '' });
  const { released } = planOf(['changed'], cwd, checks, costs);
  expect(released.filter((part) => part.startsWith('0.1.0:'))).toEqual(['0.1.0:data']);
});

test('an unknown part is refused with the names of the parts', () => {
  expect(() => planned('always', 'turn-0')).toThrow(/no part "turn-0"; the parts are: all, always/);
});

test('the hosted workflow runs everything once a week', () => {
  expect(read('.github/workflows/ci.yml')).toMatch(
    /if: github.event_name == 'schedule'.*\n +run: \.ci\/run all\n/,
  );
  expect(read('.github/workflows/ci.yml')).toMatch(/run: npm run test:weekly -- --shard .*matrix\.shard/);
});
