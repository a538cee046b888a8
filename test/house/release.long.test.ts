import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { allChecks } from '../../scripts/check/ci/checks.mjs';
import { planOf } from '../../scripts/check/ci/plan.mjs';
import { releaseChecks, runsOf, weeklyChecks } from '../../scripts/release/checks.mjs';
import { ROOT, read } from '../kit/tree.ts';
import { run, write } from '../kit/workshop.ts';
import { changelog, OF_CLUSTERS, OF_GROUPS, project } from './release-project.ts';

const textOf = (...path: string[]) => readFileSync(join(...path), 'utf8');
const OTHER = 'test/group/other.long.test.ts';
/** A test that waits while the file `hold` exists, after it has written its process id. */
const HELD = '[ ! -f "$OUTSIDE/hold" ] || { echo $$ >"$OUTSIDE/pid"; exec sleep 300; }';
const isRunning = (pid: string) => /^[^Z\s]/.test(run(ROOT, 'ps', ['-o', 'stat=', '-p', pid]).text.trim());

test('a release runs what `.ci/run all` runs, each check once', () => {
  const { checks, released } = planOf(['all'], ROOT, allChecks(), {});
  const others = checks.filter(({ kind }) => kind !== 'released').map(({ name }) => name);
  const planned = runsOf(releaseChecks()).flatMap((each) => each.checks.flatMap(({ args }) => args));
  expect(planned.sort()).toEqual([...others, ...released].sort());
});

test('a release checks, numbers, tags and packs, and its commit gives the same bytes in another folder with another umask', async () => {
  const { cwd, outside, temporary, git, release } = project({ [OF_GROUPS]: '[ ! -e untracked ]' });
  write(cwd, { untracked: '' });
  git('init', '--bare', '../remote');
  git('remote', 'add', 'origin', '../remote');
  const first = await release('minor', { umask: '077' });
  expect(first).toMatchObject({
    code: 0,
    status: 'released',
    version: '0.12.0',
    commit: git('rev-parse', 'HEAD'),
  });
  expect(first.ran).toEqual(
    expect.arrayContaining(['short', 'proofs', '0.1.0:data', OF_GROUPS, OF_CLUSTERS]),
  );
  expect(new Set(first.ran).size).toBe(first.ran.length);
  expect(first.progress).toMatch(/^\[\d+\/\d+\] passed: groups: processes/m);
  expect([git('log', '-1', '--format=%an %s'), git('describe')]).toEqual(['Anna release: 0.12.0', 'v0.12.0']);
  expect([git('status', '--porcelain'), git('ls-remote', 'origin'), readdirSync(temporary)]).toEqual([
    '',
    '',
    expect.not.arrayContaining([expect.stringMatching(/^checks/)]),
  ]);
  expect(first.packages).toEqual(
    ['quorumcast-0.12.0.tgz', 'quorumcast-group-0.12.0.tgz'].map((file) => ({
      file,
      sha256: createHash('sha256')
        .update(readFileSync(join(cwd, file)))
        .digest('hex'),
    })),
  );

  git('clone', '.', '../another folder');
  const second = await release('minor', { folder: join(outside, 'another folder'), umask: '002' });
  expect(second).toMatchObject({ code: 0, ran: [], commit: first.commit, packages: first.packages });
});

test.each([
  ['a failure', 'exit 1'],
  ['a check that could not run', "echo 'NOT RUN: the tests with NATS'"],
  ['a test that leaves out a part', "echo 'A second device was NOT tried: no namespaces.' >&2"],
])('%s stops a release, and only its run is repeated', async (_, fault) => {
  const { cwd, git, commit, release, due } = project({ [OF_GROUPS]: fault });
  const head = git('rev-parse', 'HEAD');
  const { code, runs } = await release('minor');
  expect([code, git('rev-parse', 'HEAD'), git('tag')]).toEqual([1, head, '']);
  const failed = runs.filter(({ hasPassed }) => !hasPassed);
  expect(failed.map(({ name, log }) => [name, existsSync(log)])).toEqual([['groups: processes', true]]);
  expect(await due('minor')).toEqual([OF_GROUPS]);
  commit({ [OF_GROUPS]: '' });
  expect(await due('minor')).toEqual(['short', 'docs', OF_GROUPS]);
  expect(readdirSync(cwd).filter((name) => name.endsWith('.tgz'))).toEqual([]);
});

/** Fails for as long as the file `unlucky` is outside the checkout. */
const RARE = `[ ! -f "$OUTSIDE/unlucky" ] || { echo "failed: ${OF_GROUPS}: a rare fault"; ${HELD}; exit 1; }`;

test.each(['ends', 'is killed'])(
  'a release keeps and lists a failure that does not come again, if its run %s',
  async (how) => {
    const { outside, commit, start, release } = project({ [OF_GROUPS]: RARE, [OTHER]: '' });
    write(outside, { unlucky: '', pid: '', ...(how === 'is killed' && { hold: '' }) });
    const { child, ended } = start('minor --checks test/group/');
    if (how === 'is killed') {
      await expect.poll(() => textOf(outside, 'pid')).toMatch(/\n/);
      child.kill('SIGKILL');
    }
    expect((await ended).code).not.toBe(0);
    rmSync(join(outside, 'unlucky'));
    commit({ 'docs/upgrading.md': 'No test reads this.' });
    const { status, unstable } = await release('minor');
    expect([status, unstable.map(({ name }) => name)]).toEqual(['released', [OF_GROUPS]]);
    expect(readFileSync(unstable[0].log, 'utf8')).toContain('a rare fault');
  },
);

test('a failure that a change has mended keeps its log, and is not called unstable', async () => {
  const { commit, release } = project({ [OF_GROUPS]: 'echo the cause; exit 1' });
  const { runs } = await release('minor --checks test/group/');
  commit({ [OF_GROUPS]: '' });
  expect(await release('minor --checks test/group/')).toMatchObject({ code: 0, unstable: [] });
  expect(readFileSync(runs[0].log, 'utf8')).toContain('the cause');
});

test.each([
  ['a file', { [OF_GROUPS]: `rm ${OTHER}`, [OTHER]: '' }, `NOT RUN: ${OTHER}`],
  ['its step', { 'ends-early': '' }, 'NOT RUN: processes'],
])('a run fails if it ends well without the result of %s', async (_, files, problem) => {
  const { code, runs } = await project(files).release('minor --checks test/group/');
  expect([code, runs[0].problems]).toEqual([1, [expect.stringContaining(problem)]]);
});

test("the caller's settings neither change what a test does nor lead git to the checkout", async () => {
  const { cwd, git, release } = project({ [OF_GROUPS]: '[ -z "$REWRITE$UPDATE_GOLDEN$SEED_OFFSET" ]' });
  const settings = { REWRITE: '1', UPDATE_GOLDEN: '1', SEED_OFFSET: '9', GIT_DIR: join(cwd, '.git') };
  const { code } = await release('minor --checks test/group/', { settings });
  expect([code, git('branch', '--show-current')]).toEqual([0, 'main']);
});

test('a long run says that it goes on, and where its log is', async () => {
  const { outside, start } = project({ [OF_GROUPS]: HELD });
  const hurry = 'const every = setInterval; globalThis.setInterval = (work) => every(work, 10);';
  write(outside, { hold: '', 'hurry.cjs': hurry });
  const settings = { NODE_OPTIONS: `--require "${join(outside, 'hurry.cjs')}"` };
  const { child, ended } = start('minor --checks test/group/', { settings });
  let printed = '';
  child.stderr.on('data', (chunk) => {
    printed += chunk;
  });
  await expect
    .poll(() => printed, { timeout: 60_000 })
    .toMatch(/still running .*groups: processes.*groups-processes\.log/);
  child.kill('SIGINT');
  await ended;
});

test('the numbered commit is tested before it reaches the checkout', async () => {
  const { git, release } = project({ 'test.sh': 'grep 0.11.0 package.json' });
  const head = git('rev-parse', 'HEAD');
  expect(await release('patch')).toMatchObject({ code: 1, error: expect.stringContaining('numbered') });
  expect([git('rev-parse', 'HEAD'), git('tag')]).toEqual([head, '']);
});

test('on the commit of a release it makes what is missing, unless the commit or its tag has moved', async () => {
  const { cwd, git, commit, release, due } = project();
  git('switch', '--detach');
  const { commit: released, packages, branch } = await release('patch');
  expect(branch).toBe(null);
  git('tag', '--delete', 'v0.11.1');
  write(cwd, { [packages[0].file]: 'cut off' });
  expect(await release('patch')).toMatchObject({ code: 0, ran: [], commit: released, packages });
  expect(git('describe')).toBe('v0.11.1');

  git('commit', '--amend', '--no-edit', '--date=2001-01-01T00:00:00');
  expect(await release('patch')).toMatchObject({ code: 65, error: expect.stringContaining('tag v0.11.1') });

  git('tag', '--delete', 'v0.11.1');
  git('switch', 'main');
  commit({ 'src/base/bytes.ts': '// never checked' });
  git('cherry-pick', released);
  expect(await release('patch')).toMatchObject({ code: 65, error: expect.stringContaining('not those') });
  commit({ 'CHANGELOG.md': changelog('Another.') });
  expect(await due('patch')).toContain(OF_CLUSTERS);
});

test('damage in .checks/ passes no check, and stops none', async () => {
  const { cwd, git, commit, release } = project();
  const pass = {
    format: 1,
    commit: git('rev-parse', 'HEAD'),
    runtime: `${process.version} ${process.platform} ${process.arch}`,
    checks: [`processes ${OF_GROUPS}`],
  };
  commit({ 'src/base/bytes.ts': '// changed' });
  write(join(cwd, '.checks'), {
    'passed/1.json': { ...pass, ignores: '(' },
    'passed/2.json': { ...pass, ignores: '' },
    temporary: 'no link',
    lock: 'no link',
  });
  const line = 'minor --checks test/group/';
  expect(await release(line)).toMatchObject({ code: 65, error: expect.stringMatching(/delete .*lock/) });
  rmSync(join(cwd, '.checks/lock'));
  expect(await release(line)).toMatchObject({ code: 0, ran: [OF_GROUPS] });
});

test.each([
  ['SIGKILL', null],
  ['SIGINT', 130],
])('after %s no test goes on running, and the next command resumes', async (signal, exitCode) => {
  const { outside, temporary, start, release } = project({ [OF_CLUSTERS]: HELD });
  write(outside, { hold: '', pid: '' });
  const line = 'minor --checks processes';
  const { child, ended } = start(line);
  await expect.poll(() => textOf(outside, 'pid')).toMatch(/\n/);
  expect(await release(line)).toMatchObject({
    code: 65,
    error: expect.stringContaining(`Process ${child.pid}`),
  });
  child.kill(signal);
  expect((await ended).code).toBe(exitCode);
  await expect.poll(() => isRunning(textOf(outside, 'pid').trim())).toBe(false);
  expect(readdirSync(temporary)).toHaveLength(signal === 'SIGKILL' ? 1 : 0);

  rmSync(join(outside, 'hold'));
  const { code, status, ran } = await release(line);
  expect([code, status, ran.includes(OF_GROUPS), ran.includes(OF_CLUSTERS)]).toEqual([
    0,
    'checked',
    false,
    true,
  ]);
  expect(readdirSync(temporary)).toEqual([]);
});

test('a commit during the checks is not released unchecked', async () => {
  const { git, release } = project({
    [OF_GROUPS]: 'git -C "$OUTSIDE/a checkout" commit --allow-empty -m later',
  });
  expect(await release('minor')).toMatchObject({ code: 65, error: expect.stringContaining('a new commit') });
  expect([git('log', '-1', '--format=%s'), git('tag')]).toEqual(['later', '']);
});

test('a pass lasts until a file changes that its check reads', async () => {
  const { cwd, git, commit, release, due } = project();
  await release('minor --checks groups --checks clusters --checks proofs');
  write(cwd, { '.checks/passed/damaged.json': '{"format":1,' });
  const voidedBy = async (path: string) => {
    commit({ [path]: `${existsSync(join(cwd, path)) ? textOf(cwd, path) : ''}\n` });
    const names = await due('minor');
    git('reset', '--hard', 'HEAD~1');
    return [OF_GROUPS, OF_CLUSTERS, 'proofs'].filter((name) => names.includes(name));
  };
  const expected = {
    'docs/upgrading.md': [],
    'scripts/check/suites.mjs': [],
    [OF_CLUSTERS]: [OF_CLUSTERS],
    'src/screens/page/app.tsx': [OF_GROUPS],
    'src/base/bytes.ts': [OF_GROUPS, OF_CLUSTERS, 'proofs'],
  };
  for (const [path, voided] of Object.entries(expected)) expect(await voidedBy(path), path).toEqual(voided);
});

test.each(['src/group/lobby/host.ts', 'dist/group/lobby/host.js', 'dist/bundled/lobby.mjs'])(
  'a test fails if it reads %s, which its suite ignores',
  async (path) => {
    const { release } = project({ [OF_GROUPS]: `cat ${path}`, [OF_CLUSTERS]: `cat ${path}` });
    const { runs } = await release('minor --checks processes');
    expect(runs.map(({ name, hasPassed }) => [name, hasPassed])).toEqual([
      ['groups: processes', true],
      ['clusters: processes', false],
    ]);
  },
);

describe('a patch', () => {
  const FIX = { 'src/group/lobby/host.ts': '// mended' };

  test("skips the suites whose inputs are the last release's, but no release's data", async () => {
    const { cwd, commit, release, due } = project(FIX);
    const list = 'test/released/releases.mjs';
    commit({ [list]: `${textOf(cwd, list)}// The record.\n` });
    expect(await due('minor')).toEqual(expect.arrayContaining([OF_CLUSTERS, 'proofs']));
    const { version, ran } = await release('patch');
    expect(version).toBe('0.11.1');
    expect(ran).toEqual(expect.arrayContaining(['short', OF_GROUPS, '0.1.0:data']));
    expect(ran.filter((name) => [OF_CLUSTERS, 'proofs', '0.1.0:cli'].includes(name))).toEqual([]);

    commit({ 'CHANGELOG.md': changelog('Another.'), 'src/base/bytes.ts': '// mended' });
    expect(await due('patch')).toEqual(await due('minor'));
  });

  test('skips no suite that ignores more than the last release has tried', async () => {
    const path = 'scripts/check/suites.mjs';
    const wider = read(path).replace('const GROUPS = [', "const GROUPS = ['src/base/',");
    const { due } = project({ [path]: wider, 'src/base/bytes.ts': '// mended' });
    expect(await due('patch')).toContain(OF_CLUSTERS);
  });

  test.each([
    ['api/index.d.ts', 'export {};', 65],
    ['docs/reference/formats.md', 'Formats.\n\n| log | 1 |\n| | 2 |\n', 65],
    ['docs/reference/formats.md', 'All formats.\n\n| log | 1 |\n', 0],
  ])('is refused only if the API or a format has changed: %s as %j', async (path, content, code) => {
    const { release } = project({ [path]: content });
    expect([(await release('patch --list')).code, (await release('minor --list')).code]).toEqual([code, 0]);
  });
});

test('what cannot be released is refused before any check', async () => {
  const { cwd, git, commit, release } = project();
  const refused = (code: number, words: string) => ({ code, ran: [], error: expect.stringContaining(words) });
  expect(await release('major')).toMatchObject(refused(64, '`patch` or `minor`'));
  expect(await release('minor --only groups')).toMatchObject(refused(64, '--only'));
  expect(await release('minor --lsit')).toMatchObject(refused(64, '--lsit'));
  expect(await release('minor --checks gruops')).toMatchObject(refused(64, 'gruops'));
  for (const flag of ['list', 'dry_run', 'checks', 'lsit']) {
    const settings = { [`npm_config_${flag}`]: 'true' };
    expect(await release('minor', { settings })).toMatchObject(refused(64, 'after `--`'));
  }
  git('update-index', '--skip-worktree', OF_GROUPS);
  expect(await release('minor')).toMatchObject(refused(65, OF_GROUPS));
  git('update-index', '--no-skip-worktree', OF_GROUPS);
  git('tag', 'v0.12.0');
  expect(await release('minor')).toMatchObject(refused(65, 'v0.12.0 exists'));
  write(cwd, { 'CHANGELOG.md': '## Unreleased\n' });
  expect(await release('patch')).toMatchObject(refused(65, 'M CHANGELOG.md'));
  commit({});
  expect(await release('patch')).toMatchObject(refused(65, 'lists nothing'));
  commit({ 'package.json': { version: '0.99.0' }, 'CHANGELOG.md': changelog('A fault.') });
  expect(await release('minor')).toMatchObject(refused(65, 'Record 0.99.0'));
});

describe('the weekly run', () => {
  test('has the files that read the size of loops, short or long, and no others', () => {
    const names = weeklyChecks().map(({ name }) => name);
    const growing = [
      'test/base/codec/fuzz.test.ts',
      'test/clusters/member/epochs/quorum.long.test.ts',
      'test/system/browser/dice.test.ts',
    ];
    expect(names).toEqual(expect.arrayContaining(growing));
    expect(names).not.toContain('test/house/ci.long.test.ts');
  });

  test('is named by a release once all its files have passed', async () => {
    const loops = `# import '../kit/${'runs'}.ts'\n`;
    const { git, commit, release } = project({ [OF_GROUPS]: loops, [OF_CLUSTERS]: loops });
    const head = git('rev-parse', 'HEAD');
    await release('--shard 1/2', { script: 'weekly' });
    expect((await release('minor --list')).fullSize).toBe(null);
    await release('--shard 2/2', { script: 'weekly' });
    commit({ 'src/base/bytes.ts': '// changed', [OTHER]: loops });
    const { fullSize, progress } = await release('minor --checks test/group/');
    expect(fullSize).toBe(head);
    expect(progress).toContain(`last passed at full size on ${head.slice(0, 8)}, 1 commit ago`);
  });

  test('has its rare failures listed by a release', async () => {
    const { outside, release } = project({ [OF_GROUPS]: `# import '../kit/${'runs'}.ts'\n${RARE}` });
    write(outside, { unlucky: '' });
    await release('', { script: 'weekly' });
    rmSync(join(outside, 'unlucky'));
    await release('', { script: 'weekly' });
    expect((await release('minor --checks proofs')).unstable).toMatchObject([{ name: OF_GROUPS }]);
  });

  test('runs each of them in one shard, and a second time only if it has failed', async () => {
    const loops = `# import '../kit/${'runs'}.ts'\n`;
    const { release } = project({ [OF_GROUPS]: loops, [OF_CLUSTERS]: `${loops}exit 1` });
    const weekly = (line: string) => release(line, { script: 'weekly' });
    expect(await weekly('--shard 1/2')).toMatchObject({ code: 1, ran: [OF_CLUSTERS] });
    expect(await weekly('--shard 2/2')).toMatchObject({ code: 0, ran: [OF_GROUPS] });
    expect(await weekly('')).toMatchObject({ code: 1, ran: [OF_CLUSTERS] });
    expect(await weekly('--shard 3/2')).toMatchObject({ code: 64, ran: [] });
  });
});
