// Each export is shown in the manual, or is a type that such an export needs. `api.test.ts` keeps `api/` current.
import { expect, test } from 'vitest';
import { read, tree } from '../kit/tree.ts';

const ALL_FILES = tree();
const wordsOf = (text: string): string[] => text.match(/[A-Za-z_$][\w$]*/g) ?? [];

/** The code in each page of the manual. Pages of upgrades also name what is gone, so they do not count. */
const PAGES: readonly string[] = ALL_FILES.filter(
  (path) => /^(?:README|(?:docs|examples|template[\w-]*)\/.*)\.md$/.test(path) && !/upgrad/.test(path),
).map((path) => ((read(path) ?? '').match(/```[\s\S]*?```|`[^`\n]+`/g) ?? []).join('\n'));

/** The statements with which each example and template imports the package. */
const IMPORTS: readonly string[] = ALL_FILES.filter((path) =>
  /^(?:examples|template[\w-]*)\/.*\.(?:m?js|tsx?)$/.test(path),
).flatMap(
  (path) =>
    read(path)?.match(
      /import (?:type )?\{[^}]*\} from 'quorumcast[^']*'|import\('quorumcast[^']*'\)\.\w+/g,
    ) ?? [],
);

/** The exports in a file of `api/` that `texts` neither show nor need. */
function unexplained(api: string, texts: readonly string[]): string[] {
  const specifier = /`(.+?)`/.exec(api)?.[1] ?? '';
  const exported = wordsOf(/^export \{([^}]*)\}/m.exec(api)?.[1] ?? '');
  const statements = api
    .replace(/^\/\/.*$/gm, '')
    .split(/^(?=declare |interface |type )/m)
    .slice(1);
  const declared = statements.map((text) => {
    const [, kind = '', name = ''] = /(class|function|const|interface|type) ([\w$]+)/.exec(text) ?? [];
    return { name, text, isType: kind !== 'function' && kind !== 'const' };
  });
  // Plain words such as `run` or `Host` occur by chance, so they count only in a text that names the entry point.
  const isCompound = (word: string): boolean => /.[A-Z_]/.test(word);
  const shown = new Set(
    texts.flatMap((text) => (text.includes(specifier) ? wordsOf(text) : wordsOf(text).filter(isCompound))),
  );
  const needed = new Set(exported.filter((name) => shown.has(name)));
  for (const name of needed)
    for (const { text } of declared.filter((one) => one.name === name))
      for (const word of wordsOf(text)) if (declared.some((one) => one.name === word)) needed.add(word);
  const isType = (name: string): boolean => declared.some((one) => one.name === name && one.isType);
  return exported.filter((name) => !shown.has(name) && !(needed.has(name) && isType(name)));
}

test.each(tree('api'))('the manual shows or needs each export in %s', (path) => {
  expect(
    unexplained(read(path) ?? '', [...PAGES, ...IMPORTS]),
    'document these, or do not export them',
  ).toEqual([]);
});

test('an export counts as needed only if it is a type to which a shown export leads', () => {
  const api = `// What \`quorumcast/a\` exports
export { Idle, Inner, LIMIT, Options, hidden, start };
declare const LIMIT = 1;
interface Inner { limit: typeof LIMIT }
interface Options { inner: Inner }
interface Idle {}
declare function start(options: Options): void;
declare function hidden(idle: Idle): void;`;
  expect(unexplained(api, ["import { start } from 'quorumcast/a'", 'hidden'])).toEqual([
    'Idle',
    'LIMIT',
    'hidden',
  ]);
});
