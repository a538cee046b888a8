import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { deadLinks } from '../../site/dead-links.mjs';
import { manualSidebar } from '../../site/navigation.mjs';
import { stagePages } from '../../site/pages.mjs';
import { SEARCH_OPTIONS } from '../../site/search.mjs';

// The parts of the site that need none of its tools. `.ci/run docs` builds the whole site, and searches in it.

function folderWith(files: Record<string, string>): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-site-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return folder;
}

function stage(root: string) {
  const out = folderWith({});
  writeFileSync(join(root, 'README.md'), 'It broadcasts. [All pages](docs/README.md)');
  const dead = stagePages(root, out, new Map([['createNode', 'api/createNode.md']]));
  return { dead, out, page: (path: string) => readFileSync(join(out, path), 'utf8') };
}

test('the home page is the README, which says what quorumcast is', () => {
  const { page } = stage(folderWith({ 'docs/README.md': '[home](../README.md)' }));
  expect(page('index.md')).toBe('It broadcasts. [All pages](/contents.md)');
  expect(page('contents.md')).toBe('[home](/index.md)');
});

test('the search weighs guides most and methods least, under any base, with the function that a browser gets as text', () => {
  const boost = new Function(`return ${SEARCH_OPTIONS.boostDocument}`)();
  for (const base of ['/', '/guides/', '/api/']) {
    const weight = (page: string, ...titles: string[]) =>
      boost(base + page, 'restore', { title: 'Backups', titles });
    const reference = weight('reference/storage.html#backups', 'Storage');
    expect(weight('guides/backup.html#back-up', 'Backup')).toBeGreaterThan(reference);
    expect(weight('api/quorumcast/classes/Bracha.html')).toBe(reference);
    expect(weight('api/quorumcast/classes/Bracha.html#restore', 'Bracha')).toBeLessThan(reference);
    const named = boost(`${base}api/a.html`, 'createnode', { title: 'Function: createNode()', titles: [] });
    expect(named).toBeGreaterThan(reference);
  }
});

test('a link that leaves docs/ gets a page, and so do the links of that page', () => {
  const { dead, page } = stage(
    folderWith({
      'docs/README.md': '[rules](../CONTRIBUTING.md#rules)',
      'CONTRIBUTING.md': '[`a.ts`](src/a.ts) [manual](docs/README.md)',
      'src/a.ts': '// ```\nlist[0](missing);',
    }),
  );
  expect(dead).toEqual([]);
  expect(page('contents.md')).toBe('[rules](/repository/CONTRIBUTING.md#rules)');
  expect(page('repository/CONTRIBUTING.md')).toBe('[`a.ts`](/repository/src/a_ts.md) [manual](/contents.md)');
  expect(page('repository/src/a_ts.md')).toContain('````ts\n// ```\nlist[0](missing);\n````');
});

test('links to missing files and out of the repository are dead', () => {
  const { dead } = stage(folderWith({ 'docs/README.md': '[a](gone.md) ![b](gone.svg) [c](../..)' }));
  expect(dead).toEqual(['gone.md', 'gone.svg', '../..'].map((target) => `docs/README.md: ${target}`));
});

test('a linked folder shows only tracked files', () => {
  const root = folderWith({
    'docs/README.md': '[d](../deploy)',
    'deploy/a.json': '{}',
    'deploy/a.key': 'secret',
  });
  execFileSync('git', ['init', '--quiet'], { cwd: root });
  execFileSync('git', ['add', 'deploy/a.json'], { cwd: root });
  const { page, out } = stage(root);
  expect(page('repository/deploy.md')).toBe('# `deploy/`\n\n- [`a.json`](/repository/deploy/a_json.md)\n');
  expect(existsSync(join(out, 'repository/deploy/a_key.md'))).toBe(false);
});

test('exported names link to the reference, except in headings, links and blocks', () => {
  const untouched = '# `createNode`\n[`createNode`](#x)\n```ts\n`createNode`\n```\n`other` ';
  const { page } = stage(folderWith({ 'docs/README.md': `${untouched}\`createNode()\`` }));
  expect(page('contents.md')).toBe(`${untouched}[\`createNode()\`](/api/createNode.md)`);
});

test('missing pages, anchors and images of the built site are found', () => {
  const live = ['/x/', '/x/a.html#here', 'a.html', 'https://example.com/gone'];
  const dead = ['/x/gone.html', './a.html#gone', '#gone', '/a.html'];
  const links = [...live, ...dead].map((href) => `<a class="link" href="${href}">`).join('');
  const site = folderWith({ 'index.html': `${links}<img src="/x/gone.svg">`, 'a.html': '<h2 id="here">' });
  expect(deadLinks(site, '/x/')).toEqual([...dead, '/x/gone.svg'].map((target) => `index.html: ${target}`));
});

test('the navigation has the pages of the tables, and then all others', () => {
  const docs = folderWith({
    'README.md': '# Manual\n\n## Guides\n\n| [First](guides/a.md) | text |\n',
    'guides/a.md': '# A',
    'guides/new.md': '# New page',
  });
  expect(manualSidebar(docs)).toMatchObject([
    { text: 'Guides', items: [{ text: 'First', link: '/guides/a.md' }] },
    { text: 'More', items: [{ text: 'New page', link: '/guides/new.md' }] },
  ]);
});

test('the navigation has the design pages that lie beside the code', () => {
  const docs = folderWith({ 'README.md': '## Design\n\n| [Links](../src/links/README.md) | text |\n' });
  expect(manualSidebar(docs)).toMatchObject([
    { text: 'Design', items: [{ text: 'Links', link: '/repository/src/links/README.md' }] },
  ]);
});
