/** How the site's search ranks its results, and a check of that in the built site. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

/** Words that a newcomer looks for, and that reference pages use too. */
const TASKS = ['restore', 'pagination', 'vote', 'backup', 'events'];

export const SEARCH_OPTIONS = {
  fuzzy: 0.1,
  prefix: true,
  boost: { title: 4, text: 2, titles: 1 },
  // Guides come first, except for whoever types a whole name from code, such as `createNode` or `ERR_GAP`.
  // VitePress sends this function to the browser as text, so it can use nothing outside itself.
  boostDocument: (url, term, { title, titles }) => {
    const [, part] = /.*\/(guides|api|design|reference)\//.exec(url) ?? [];
    const isMember = part === 'api' && (titles.length > 0 || url.includes('/not-exported/'));
    if (isMember) return 0.2;
    const name = /^(?:[\w ]+: )?(\w*(?:[a-z][A-Z]|_)\w*)/.exec(title)?.[1];
    if (name?.toLowerCase().split('_').includes(term)) return 3;
    return part === 'guides' ? 4 : 1;
  },
};

/**
 * The searches of a built site whose first result is not where it should be.
 * @param {string} folder @param {string} base
 */
export async function misrankedSearches(folder, base) {
  const { default: MiniSearch } = await import('minisearch');
  const chunks = join(folder, 'assets/chunks');
  const file = readdirSync(chunks).find((name) => name.startsWith('@localSearchIndex'));
  const { default: json } = await import(pathToFileURL(join(chunks, file)).href);
  const index = MiniSearch.loadJSON(json, {
    fields: ['title', 'titles', 'text'],
    storeFields: ['title', 'titles'],
  });
  const expected = [...TASKS.map((word) => [word, 'guides/']), ['createTestCluster', 'api/']];
  return expected.flatMap(([word, place]) => {
    const [first] = index.search(word, SEARCH_OPTIONS);
    return [place, `clusters/${place}`].some((folder) => first?.id.startsWith(base + folder))
      ? []
      : [`"${word}" finds ${first?.id ?? 'nothing'} first, not ${place}`];
  });
}
