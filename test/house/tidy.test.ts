import { describe, expect, test } from 'vitest';
import { ERROR_CODES, QuorumcastError } from '../../src/host/platform/errors.ts';
import { FAULT_CODES } from '../../src/protocol/protocol.ts';
import { isText, read, tree } from '../kit/tree.ts';
import { brandFindings, brandsOf, languageFindings } from './rules/language.ts';
import { cycleFindings, groupFindings, layerFindings, looseFindings } from './rules/layers.ts';
import { anchors, linkFindings, mentionFindings, sections, wordFindings } from './rules/prose.ts';
import { sentenceFindings } from './rules/sentences.ts';
import { parse } from './rules/source.ts';

// The rules of CONTRIBUTING.md, checked on every file. `house/rules.test.ts` shows that each of them can fail.

const files = tree();
// The programs of earlier releases stay as they were written.
const scripts = files.filter(
  (path) => /\.(?:ts|mjs)$/.test(path) && !/^(?:api\/|test\/released\/\d)/.test(path),
);
const sources = scripts.map((path) => parse(path, read(path) ?? ''));
const shipped = sources.filter(({ path }) => path.startsWith('src/'));
const documents = files.filter((path) => path.endsWith('.md'));

describe('code', () => {
  test('imports follow the order of layers', () => {
    expect(shipped.length).toBeGreaterThan(20);
    expect(shipped.flatMap(layerFindings)).toEqual([]);
  });

  test('groups load nothing that only clusters need', () => {
    expect(groupFindings(shipped)).toEqual([]);
  });

  test('only the wiring of a group lies outside its folders', () => {
    expect(shipped.flatMap(looseFindings)).toEqual([]);
  });

  test('no files import each other in a cycle', () => {
    expect(cycleFindings(shipped)).toEqual([]);
  });

  test('no index file passes names on: imports name the defining file', () => {
    expect(shipped.map(({ path }) => path).filter((path) => path.endsWith('/index.ts'))).toEqual([
      'src/index.ts',
    ]);
  });

  test('the core is deterministic and synchronous; no file uses any, enums, export * or silent suppressions', () => {
    expect(sources.flatMap(languageFindings)).toEqual([]);
  });

  test('code decides by codes, and not by sentences', () => {
    expect(shipped.flatMap(sentenceFindings)).toEqual([]);
  });

  test('branded types are created only where they are checked', () => {
    const brands = brandsOf(shipped);
    expect([...brands.keys()]).toEqual(expect.arrayContaining(['NodeId', 'Digest']));
    expect(sources.flatMap((source) => brandFindings(source, brands))).toEqual([]);
  });
});

describe('prose', () => {
  test('no notes for later, no issue numbers, no paths of one machine', () => {
    const texts = files.filter(isText);
    expect(texts).toContain('package.json');
    expect(texts.flatMap((path) => wordFindings(path, read(path) ?? ''))).toEqual([]);
  });

  test('every relative link has a target', () => {
    expect(documents.flatMap((path) => linkFindings(path, read(path) ?? '', read))).toEqual([]);
  });

  test('every page and heading that code, hints and alerts name exists', () => {
    // The tests of the rules make up pages of their own, and released programs name those of their time.
    const exempt = /\.md$|^test\/(?:house\/rules\.test|released\/\d)/;
    const texts = files.filter((path) => isText(path) && !exempt.test(path));
    expect(texts.flatMap((path) => mentionFindings(path, read(path) ?? '', read))).toEqual([]);
  });

  test('docs/reference/errors.md explains exactly the fault codes', () => {
    expect(explained('docs/reference/errors.md', /^[a-z]+(-[a-z]+)*$/)).toEqual([...FAULT_CODES].sort());
  });

  test('docs/reference/errors.md explains exactly the error codes, where the errors say', () => {
    expect(explained('docs/reference/errors.md', /^ERR_/)).toEqual([...ERROR_CODES].sort());
    const known = anchors(read('docs/reference/errors.md') ?? '');
    for (const code of ERROR_CODES) {
      const [file, anchor = ''] = new QuorumcastError(code, '').docs.split('#');
      expect(file).toBe('reference/errors.md');
      expect(known).toContain(anchor);
    }
  });
});

/** The headings of a document that look like a code and have a text under them. */
function explained(path: string, code: RegExp): string[] {
  return [...sections(read(path) ?? '')]
    .filter(([heading, text]) => code.test(heading) && text.trim() !== '')
    .map(([heading]) => heading)
    .sort();
}
