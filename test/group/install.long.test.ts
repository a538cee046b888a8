// The package for groups, installed by npm outside the checkout. `system/browser/dice.test.ts` runs the template on it.
import { cpSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { quorumcast, temporaryFolder } from '../kit/cli.ts';
import { npm, serve } from '../kit/dice.ts';
import { startRegistry } from '../kit/registry.ts';
import { ROOT, read } from '../kit/tree.ts';
import { run, runNode, tsc, write } from '../kit/workshop.ts';

const ENTRIES = ['group', 'lobby', 'secrets', 'rehearse', 'relay', 'protocols'];
const project = temporaryFolder();
const modules = join(project, 'node_modules');
const command = join(modules, '.bin/quorumcast');
const jsonAt = (path: string) => JSON.parse(readFileSync(join(project, path), 'utf8'));
let installing: Promise<string> | undefined;

/** Packs and installs the package at the first call. Resolves to the name of its file. */
function installed(): Promise<string> {
  installing ??= startRegistry().then(async (registry) => {
    const archive = runNode(project, [join(ROOT, 'scripts/build/pack-group.mjs')]).text.trim();
    write(project, { 'package.json': { private: true, type: 'module' } });
    await npm(project, ['install', '--no-audit', '--cache=.cache', `--registry=${registry}`, `./${archive}`]);
    return archive;
  });
  return installing;
}

test('it takes under 10 MB in at most seven packages, none with an install script', async () => {
  await installed();
  const { '': _project, ...packages } = jsonAt('package-lock.json').packages;
  expect(Object.keys(packages).length).toBeLessThanOrEqual(7);
  expect(Object.values(packages).filter((one) => one.hasInstallScript)).toEqual([]);
  const files = readdirSync(modules, { recursive: true }).map((path) => statSync(join(modules, path)));
  expect(files.reduce((sum, file) => sum + (file.isFile() ? file.size : 0), 0)).toBeLessThan(10e6);
  const named = jsonAt('node_modules/quorumcast/package.json').files;
  expect(readdirSync(join(modules, 'quorumcast'), { recursive: true })).toEqual(
    expect.arrayContaining(named),
  );
});

test('it has each guide to which the code of groups refers', async () => {
  await installed();
  const { files } = jsonAt('node_modules/quorumcast/package.json');
  const guides = files
    .filter((path) => path.startsWith('dist/group/'))
    .flatMap((path) => read(path).match(/docs\/guides\/[\w-]+\.md/g) ?? []);
  expect(guides).toContain('docs/guides/unanimous.md');
  expect(guides.filter((guide) => !files.includes(guide))).toEqual([]);
});

test("it runs the README's broadcast, and the example of a group", async () => {
  await installed();
  write(project, {
    'liar.mjs': /```js\n(.*?)```/s.exec(read('README.md'))[1],
    'vote/main.mjs': read('examples/groups/vote.mjs'),
  });
  cpSync(join(ROOT, 'node_modules/valibot'), join(project, 'vote/node_modules/valibot'), { recursive: true });
  const printing = (lines: RegExp) => ({ status: 0, text: expect.stringMatching(lines) });
  expect(runNode(project, ['liar.mjs'])).toEqual(printing(/^(p[1-3] delivers retreat\n){3}$/));
  expect(runNode(project, ['vote/main.mjs'])).toEqual(printing(/(: soup wins\n.*){3}/s));
});

test('its entry points export what those of the whole package do, with complete types', async () => {
  await installed();
  const listing = [
    '-p',
    `${JSON.stringify(ENTRIES)}.map((name) => Object.keys(require('quorumcast/' + name))).join()`,
  ];
  expect(runNode(project, listing)).toEqual({ status: 0, text: runNode(ROOT, listing).text });
  const program = ENTRIES.map((name) => `export * as ${name} from 'quorumcast/${name}';`).join('\n');
  write(project, { 'program.ts': program, 'required.cts': program });
  const options = [
    '--noEmit',
    '--strict',
    '--module',
    'nodenext',
    '--types',
    'node',
    '--typeRoots',
    join(ROOT, 'node_modules/@types'),
  ];
  expect(tsc(project, [...options, 'program.ts', 'required.cts'])).toEqual({ status: 0, text: '' });
});

test('its command runs a relay with metrics, and says where the other commands are', async () => {
  await installed();
  const relay = await serve(project, [command, 'relay', '--port', '0']);
  const metrics = await fetch(`${relay.url.replace('ws', 'http')}metrics`);
  expect(await metrics.text()).toContain('quorumcast_relay_rooms 0');
  expect(await relay.stop('SIGTERM')).toBe(0);
  expect(run(project, command, [])).toEqual({ status: 0, text: expect.stringContaining('relay [options]') });
  expect(run(project, command, ['--version']).text).toBe((await quorumcast(['version'])).stdout);
  expect(run(project, command, ['dev'])).toEqual({
    status: 64,
    text: expect.stringContaining('need the whole package'),
  });
});

test('a project of `new --template group` depends on this very file', async () => {
  const archive = await installed();
  await quorumcast(['new', 'dice', '--template', 'group'], { cwd: project });
  expect(jsonAt('dice/package.json').dependencies.quorumcast).toBe(`file:vendor/${archive}`);
  expect(
    readFileSync(join(project, 'dice/vendor', archive)).equals(readFileSync(join(project, archive))),
  ).toBe(true);
});

test('it runs the test of the guide to tables', async () => {
  await installed();
  const [rules, , ofRules] = Array.from(
    read('docs/guides/table.md').matchAll(/```js\n(.*?)```/gs),
    ([, code]) => code,
  );
  write(project, { 'table/rules.js': rules, 'table/rules.test.js': ofRules });
  const finished = runNode(project, ['--test', '--test-reporter=tap', 'table/rules.test.js']);
  expect(finished).toEqual({ status: 0, text: expect.stringContaining('# pass 1') });
});

test('it runs the tests of the guide to rehearsals under node:test, and leaves nothing running', async () => {
  await installed();
  write(project, {
    'guide/auction.js': /```javascript\n(.*?)```/s.exec(read('docs/guides/groups.md'))[1],
    'guide/auction.test.js': /```js\n(.*?)```/s.exec(read('docs/guides/rehearse.md'))[1],
  });
  cpSync(join(ROOT, 'node_modules/valibot'), join(project, 'guide/node_modules/valibot'), {
    recursive: true,
  });
  const finished = runNode(project, ['--test', '--test-reporter=tap', 'guide/auction.test.js']);
  expect(finished).toEqual({ status: 0, text: expect.stringContaining('# pass 3') });
});
