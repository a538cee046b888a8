import { expect, test } from 'vitest';
import { REPLACED } from '../../scripts/build/browser-group.mjs';
import { read, tree } from '../kit/tree.ts';
import { ROOMS } from './rules/layers.ts';
import { sections } from './rules/prose.ts';

const page = ['docs/design/architecture.md', 'src/clusters/architecture.md']
  .map((path) => read(path))
  .join('\n');
const layers = sections(page).get('The layers') ?? '';

/** The folders in the first column of each table: `name/`. */
function tables(text: string): string[][] {
  return text
    .split(/\n(?!\|)/)
    .map((block) => [...block.matchAll(/^\| (\[?`.*?) \|/gm)].flatMap(([, cell = '']) => names(cell)))
    .filter((table) => table.length > 0);
}

const names = (text: string): string[] => [...text.matchAll(/`([\w/-]+)\/`/g)].map(([, name = '']) => name);

test('docs/design/architecture.md names files and folders that exist', () => {
  const files = tree();
  const paths = [...page.matchAll(/`((?:src|test|scripts)\/[\w./-]*)`/g)].map(([, path = '']) => path);
  expect(paths.length).toBeGreaterThan(20);
  expect(
    paths.filter(
      (path) => !files.some((file) => file === path || (path.endsWith('/') && file.startsWith(path))),
    ),
  ).toEqual([]);
});

test('docs/design/architecture.md describes every room in its order', () => {
  expect(tables(layers)[0]).toEqual(Object.keys(ROOMS));
});

test("docs/design/architecture.md lists exactly the files that the browsers' build replaces, each with its stand-in", () => {
  const rows =
    sections(page)
      .get("What the browsers' build replaces")
      ?.matchAll(/^\| `(.+?)` \|.+\|(.+)\|$/gm) ?? [];
  const built = (path: string) => path.replace(/^src\//, 'dist/').replace(/\.ts$/, '.js');
  const listed = [...rows].flatMap(([, standIn, files]) =>
    (files.match(/[\w/-]+\.ts/g) ?? []).map((file) => [built(file), built(standIn)]),
  );
  expect(Object.fromEntries(listed)).toEqual(REPLACED);
});

const sources = tree('src').filter((path) => path.endsWith('.ts'));
const texts = sources.map((path) => read(path) ?? '');
const words = new Set(texts.flatMap((text) => text.match(/\w+/g) ?? []));

/** The names in code spans that the source lacks. Of `Class.method`, the file of that class must have the method. */
function unknownNames(markdown: string): string[] {
  return [...markdown.matchAll(/`([A-Za-z]+)(?:\.(#?\w+))?`/g)]
    .filter(([, name = '', member]) => {
      if (member === undefined || !/^[A-Z]/.test(name)) return member === undefined && !words.has(name);
      const [declared, method] = [
        new RegExp(`class ${name}\\b`),
        new RegExp(`^  [a-z *]*(?<!\\w)${member}[(<]`, 'm'),
      ];
      return !texts.some((text) => declared.test(text) && method.test(text));
    })
    .map(([span]) => span);
}

test('the ways through the code name classes, methods and functions that exist', () => {
  const ways = [...sections(page)].filter(([heading]) => heading.startsWith('The way of '));
  expect(ways).toHaveLength(5);
  expect(ways.flatMap(([, text]) => unknownNames(text))).toEqual([]);
  expect(unknownNames('`Replica.close`, `Replica.fly`, `Reprica`')).toEqual(['`Replica.fly`', '`Reprica`']);
});

test.each(Object.keys(ROOMS))('the README of %s names all its folders, and only what exists', (room) => {
  const readme = read(`src/${room}/README.md`);
  expect(readme).toBeDefined();
  const paths = [...(readme ?? '').matchAll(/`([\w./-]+(?:\/|\.ts|\.mjs))`/g)].map(([, path = '']) =>
    /^(?:src|scripts)\//.test(path) ? path : `src/${room}/${path}`,
  );
  expect(paths.filter((path) => read(path) === undefined)).toEqual([]);
  const folders = new Set(sources.flatMap((path) => path.match(`^src/${room}/[^/]+/`) ?? []));
  expect([...folders].filter((folder) => !paths.includes(folder))).toEqual([]);
  expect(unknownNames(readme ?? '')).toEqual([]);
});

/** The theorems of `Theorems.lean`, each with its namespace. */
function theorems(): string[] {
  let prefix = '';
  return (read('proofs/Theorems.lean') ?? '').split('\n').flatMap((line) => {
    const [word, name = ''] = line.split(' ');
    if (word === 'namespace' || word === 'end') prefix = word === 'end' ? '' : `${name}.`;
    return word === 'theorem' ? [prefix + name] : [];
  });
}

test('docs/design/core.md lists files that exist, each with theorems that exist or "not proved"', () => {
  const core = read('docs/design/core.md') ?? '';
  const rows = [...core.matchAll(/^\| \[`(.+?)`\]\(\.\.\/\.\.\/(.+?)\) \| .+ \| (.+) \|$/gm)];
  const [, files, lines = '', unproved] =
    /list (\d+) files with about ([\d,]+) lines, and (\d+) of them/.exec(core) ?? [];
  expect([files, unproved].map(Number)).toEqual([
    rows.length,
    rows.filter((row) => row[3] === 'not proved').length,
  ]);
  const counted = rows.reduce((sum, [, , path = '']) => sum + (read(path) ?? '').split('\n').length, 0);
  expect(Math.abs(counted / Number(lines.replace(',', '')) - 1)).toBeLessThan(0.1);
  const proved = theorems();
  for (const [, name = '', path = '', claim = ''] of rows) {
    expect(sources, name).toContain(path);
    expect(path.endsWith(`/${name}`), `${name} links to ${path}`).toBe(true);
    const cited = [...claim.matchAll(/`(.+?)`/g)].map(([, theorem]) => theorem);
    if (cited.length === 0) expect(claim, name).toBe('not proved');
    expect(proved, name).toEqual(expect.arrayContaining(cited));
  }
  const others = proved.reduce((text, theorem) => text.replaceAll(`\`${theorem}\``, ''), core);
  expect(unknownNames(others.replace('`Theorems.lean`', ''))).toEqual([]);
});
