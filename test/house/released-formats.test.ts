// Every stored format in the manual's table has a sample in the folder of the release that first wrote it. test/released/README.md explains `formats.json`.
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT, read } from '../kit/tree.ts';
import { tarsIn } from '../released/archives.mjs';
import { RELEASES } from '../released/releases.mjs';

/** The rows of the table, without markup. A row without a name continues the format above it. */
function rowsOf(page: string) {
  const table = /^\| format \| version \|.*\n\|[-|]+\n((?:\|.*\n?)+)/m.exec(page)?.[1] ?? '';
  let format = '';
  return table
    .trim()
    .split('\n')
    .map((line) => {
      const cells = line.replace(/\]\([^)]*\)|[[`]/g, '').split(/(?<!\\)\|/);
      const [name, version, , release] = cells.slice(1).map((cell) => cell.trim());
      format = name || format;
      return { format, version, release };
    });
}

/** The files in a release's archives, by their path in its folder. */
function storedFiles(version: string): Map<string, Buffer> {
  const files = new Map();
  const textIn = (bytes: Buffer) => bytes.toString().replace(/\0.*/s, '');
  for (const tar of tarsIn(join(ROOT, 'test/released', version, 'data'))) {
    // A header of 512 bytes has the name at 0, the length at 124 and the kind at 156. The kind L holds the next entry's long name.
    for (let at = 0, longName = ''; at < tar.length && tar[at] !== 0; ) {
      const length = Number.parseInt(textIn(tar.subarray(at + 124, at + 136)), 8);
      const [kind, content] = [String.fromCharCode(tar[at + 156]), tar.subarray(at + 512, at + 512 + length)];
      const name = longName || textIn(tar.subarray(at, at + 100));
      if (kind === '0') files.set(`data/${name.replace(/^\.\//, '')}`, content);
      longName = kind === 'L' ? textIn(content) : '';
      at += 512 * (1 + Math.ceil(length / 512));
    }
  }
  return files;
}

const ROWS = rowsOf(read('docs/reference/formats.md') ?? '');
const samplesOf = (version: string) => JSON.parse(read(`test/released/${version}/formats.json`) ?? '[]');

test('a format belongs to a recorded release, to a later one, or to none', () => {
  const versions = RELEASES.map(({ version }) => version);
  const isLater = (release: string) =>
    /^\d+\.\d+\.\d+$/.test(release) && release.localeCompare(versions.at(-1), 'en', { numeric: true }) > 0;
  const unknown = ROWS.filter(
    ({ release }) => !(versions.includes(release) || isLater(release) || release?.startsWith('no release')),
  );
  expect(unknown).toEqual([]);
});

test.each(RELEASES)('$version has a sample for each of its rows, and no other', ({ version }) => {
  const spare = samplesOf(version);
  const lacking = ROWS.filter((row) => {
    if (row.release !== version) return false;
    const at = spare.findIndex((each) => row.format.startsWith(each.format) && row.version === each.version);
    if (at >= 0) spare.splice(at, 1);
    return at < 0;
  });
  expect({ lacking, spare }).toEqual({ lacking: [], spare: [] });
});

test.each(RELEASES)('the samples of $version exist', ({ version, lanes }) => {
  const files = storedFiles(version);
  const programs = lanes.flat().map((part) => `programs/${part}.mjs`);
  const isStored = (sample: string, contains: string) => {
    const pattern = new RegExp(`^${sample.replaceAll('.', '\\.').replaceAll('*', '[^/]*')}$`);
    return [...files].some(([path, content]) => pattern.test(path) && content.includes(contains));
  };
  const exists = ({ sample, contains = '' }) =>
    sample === 'wire' || programs.includes(sample) || isStored(sample, contains);
  expect(samplesOf(version).filter((each) => !exists(each))).toEqual([]);
});
