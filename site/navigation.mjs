import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { pageOf } from './pages.mjs';

/**
 * The sidebar of the manual: a group for each section of its two indexes, with the pages of its table. Pages that no table
 * lists follow in a last group, under their own titles.
 * @param {string} docs
 */
export function manualSidebar(docs) {
  const read = (path) => readFileSync(join(docs, path), 'utf8');
  const sectionsOf = (path) => (existsSync(join(docs, path)) ? read(path).split(/^## /m).slice(1) : []);
  const sections = [
    ...sectionsOf('README.md').map((section) => ['docs', section]),
    ...sectionsOf('clusters/README.md').map((section) => ['docs/clusters', `Clusters: ${section}`]),
  ];
  const groups = sections.map(([folder, section]) => ({
    text: section.split('\n', 1)[0],
    items: [...section.matchAll(/^\| \[(.+?)\]\(((?:\w|(?:\.\.\/)+src\/)[^)#]*\.md)\)/gm)].map(
      ([, text, path]) => ({
        text,
        link: `/${pageOf(posix.join(folder, path))}`,
      }),
    ),
  }));
  const listed = new Set(groups.flatMap(({ items }) => items.map(({ link }) => link)));
  const others = readdirSync(docs, { recursive: true })
    .filter((path) => path.endsWith('.md') && path !== 'README.md' && !listed.has(`/${path}`))
    .map((path) => ({ text: /^# (.*)/m.exec(read(path))?.[1] ?? path, link: `/${path}` }));
  return [...groups, { text: 'More', items: others }]
    .filter(({ items }) => items.length > 0)
    .map((group, index) => ({ ...group, collapsed: index > 0 }));
}
