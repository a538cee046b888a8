import { expect, test } from 'vitest';
import { read, tree } from '../kit/tree.ts';
import { folderForTest, runNode, tool, write } from '../kit/workshop.ts';
import { compare } from '../released/compare.mjs';
import { borrowedBy, fileOf, PREVIOUS, partsOf, RELEASES, unrecordedBy } from '../released/releases.mjs';
import { select } from '../released/selection.mjs';

const EXPECTED = 'sum: 3\nstatus has: a:string b:number\n';
const judged = (stdout: string, code = 0) => compare(EXPECTED, { code, stdout, stderr: 'the cause' });

test('a later release may add fields', () => {
  const printed = 'sum: 3\nstatus has: a:string b:number c:list\nreport has: d:null\n';
  expect(judged(printed)).toEqual({ passed: 2, failures: [] });
});

test.each([
  ['another value', 'sum: 4\nstatus has: a:string b:number', 0, /^sum\n {2}was 3\n {2}now 4/],
  ['a lost field', 'sum: 3\nstatus has: a:string b:string', 0, /not any more: b:number/],
  ['a missing result', 'sum: 3', 0, /^status has\n {2}is missing/],
  ['a new result', `${EXPECTED}warning: yes`, 0, /^warning\n {2}was not there/],
  ['an exit code', EXPECTED, 1, /^ended with 1\n {2}the cause/],
])('%s is a failure', (_, stdout, code, failure) => {
  expect(judged(stdout, code).failures).toEqual([expect.stringMatching(failure)]);
});

test('a program may skip its checks only if it ends well', () => {
  expect(judged('skipped: no initdb')).toEqual({ passed: 0, failures: [], skipped: 'no initdb' });
  expect(judged('skipped: no initdb', 1).failures).toHaveLength(4);
});

test('a patch needs no record of its own, but that of its minor release', () => {
  const versions = ['0.10.0', '0.10.12', '0.99.0', '0.99.1'];
  expect(versions.map(unrecordedBy)).toEqual([undefined, undefined, '0.99.0', '0.99.0']);
});

test('every minor release but the newest is listed, and every recorded result is checked', () => {
  const numbers = (read('CHANGELOG.md') ?? '').match(/(?<=^## )\d\S+/gm) ?? [];
  expect(numbers.slice(1).flatMap((number) => unrecordedBy(number) ?? [])).toEqual([]);
  const checked = RELEASES.flatMap(({ version, lanes }) =>
    lanes.flat().map((part) => `test/released/${version}/expected/${part}.txt`),
  );
  expect(tree('test/released').filter((path) => path.includes('/expected/'))).toEqual(checked.sort());
});

test('a release borrows programs that exist, and has no copy of one', () => {
  for (const release of RELEASES)
    for (const path of borrowedBy(release)) {
      expect(read(fileOf(release, path)), path).toBeDefined();
      expect(read(`test/released/${release.version}/${path}`), path).toBeUndefined();
    }
  const programs = tree('test/released').filter((path) => /\/\d[^/]*\/.*\.mjs$/.test(path));
  const texts = programs.map((path) => `${path.split('/').slice(3)} ${read(path)}`);
  expect(programs.filter((_, at) => texts.indexOf(texts[at]) !== at)).toEqual([]);
});

test('only the previous release has parts that check its types, or mix its members with ours', () => {
  const having = (part) => RELEASES.filter((release) => partsOf(release).includes(part));
  for (const part of ['types', 'mixed', 'rolling-upgrade']) expect(having(part)).toEqual([PREVIOUS]);
});

const selected = (line: string) =>
  select(line.split(' ').filter(Boolean)).map(
    ({ release, lanes }) => `${release.version} ${lanes.map((lane) => lane.join(' ')).join(' | ')}`,
  );

test.each([
  ['0.5.0', ['0.5.0 data solo | cli resend | testing proofs']],
  ['0.5.0 cli solo data', ['0.5.0 data solo | cli']],
  ['0.5.0:solo 0.1.0:data 0.5.0:cli 0.5.0:solo', ['0.1.0 data', '0.5.0 solo | cli']],
  ['0.1.0 cli 0.2.0:traced 0.2.0', ['0.1.0 cli', '0.2.0 data | traced']],
])('the arguments "%s" select parts in the order of their lanes', (line, parts) => {
  expect(selected(line)).toEqual(parts);
});

test('no arguments select every part of every release', () => {
  expect(select([]).map(({ lanes }) => lanes.flat())).toEqual(RELEASES.map((release) => partsOf(release)));
});

test.each([
  ['0.0.9', 'there is no release 0.0.9'],
  ['data', 'there is no release data'],
  ['0.1.0:', '0.1.0 has no part'],
  ['0.1.0:data:cli', '0.1.0 has no part data:cli'],
  ['0.1.0 rolling-upgrade', '0.1.0 has no part rolling-upgrade'],
])('the arguments "%s" are refused', (line, message) => {
  expect(() => selected(line)).toThrow(message);
});

test('the linter works beside the checkouts of releases, which have settings of their own', () => {
  const folder = folderForTest();
  const settings = read('biome.json') ?? '';
  write(folder, { 'biome.json': settings, '.released/79d5a10/biome.json': settings });
  expect(runNode(folder, [tool('@biomejs/biome', 'bin/biome'), 'lint', '.']).status).toBe(0);
});
