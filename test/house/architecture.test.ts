import { expect, test } from 'vitest';
import { ROOMS } from './rules/layers.ts';
import { sections } from './rules/prose.ts';
import { read, tree } from './rules/tree.ts';

const page = read('docs/design/architecture.md') ?? '';
const layers = sections(page).get('The layers') ?? '';

/** The folders in the first column of each table: `name/`. */
function tables(text: string): string[][] {
  return text
    .split(/\n(?!\|)/)
    .map((block) => [...block.matchAll(/^\| (`.*?) \|/gm)].flatMap(([, cell = '']) => names(cell)))
    .filter((table) => table.length > 0);
}

const names = (text: string): string[] => [...text.matchAll(/`([\w-]+)\/`/g)].map(([, name = '']) => name);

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
