// Finds uses of what Node has and the engine lacks. They would otherwise show only when a command is refused.
import { SourceMap } from 'node:module';
import type { Bundler } from './bundler.ts';
import type { Remark } from './mistakes.ts';
import { loaderOf, type Module, readModule } from './modules.ts';

const OUTSIDE = 'put data from outside into the command';
const AGREED_TIME = 'use `context.now`, which all members agree on';
const PACKAGE = 'import a package in plain JavaScript that does the same';
const TIMER = 'name a deadline with `tx.wakeAt`, and act on it in `onWake`';

const HINTS: Readonly<Record<string, string>> = {
  'Date.now': AGREED_TIME,
  'Math.random': 'put the random value into the command, or use `context.id()` for an id',
  performance: AGREED_TIME,
  process: OUTSIDE,
  fetch: OUTSIDE,
  ...Object.fromEntries(['setTimeout', 'setInterval', 'setImmediate'].map((name) => [name, TIMER])),
  structuredClone: 'what `tx.get` returns is a copy already; copy other data through JSON',
  crypto: 'use `context.id()` for an id, and a package such as @noble/hashes for digests',
  Intl: 'format for people outside the rules',
  URL: 'check the text with a regular expression',
  URLSearchParams: PACKAGE,
  TextEncoder: PACKAGE,
  TextDecoder: PACKAGE,
  Buffer: PACKAGE,
  atob: PACKAGE,
  btoa: PACKAGE,
};

const NAMES = Object.keys(HINTS);
const MENTION = new RegExp(`\\b(?:${NAMES.join('|')})\\b`);
/** The bundler replaces only names that the file does not declare, and none in comments or strings. */
const MARKS = Object.fromEntries(NAMES.map((name, i) => [name, `ABSENT_GLOBAL_${i}`]));

/** Returns a warning for the first use of each such name in each of the author's files. `code` is the whole bundle. */
export async function absentGlobals(
  bundler: Bundler,
  sources: readonly Module[],
  code: string,
): Promise<Remark[]> {
  const remarks: Remark[] = [];
  for (const { path } of sources) {
    const [text, loader] = [readModule(path), loaderOf(path) ?? 'js'];
    const mayCheckUrls = /\burl\(/.test(text) && code.includes('new URL(');
    if (loader === 'json' || !(mayCheckUrls || MENTION.test(text))) continue;
    const marked = await bundler.transform(text, {
      loader,
      define: MARKS,
      sourcemap: true,
      logLevel: 'silent',
    });
    const map = new SourceMap(JSON.parse(marked.map));
    const seen = new Set<string>();
    for (const [line, words] of marked.code.split('\n').entries()) {
      for (const { 1: number, index } of words.matchAll(/(?<!typeof )ABSENT_GLOBAL_(\d+)|\burl\(/g)) {
        const name = NAMES[Number(number)] ?? 'url()';
        const entry = map.findEntry(line, index);
        if (seen.has(name) || !('originalLine' in entry) || (number === undefined && !mayCheckUrls)) continue;
        seen.add(name);
        remarks.push({
          place: { path, line: entry.originalLine + 1, column: entry.originalColumn + 1 },
          text:
            number === undefined
              ? 'agreed rules have no `URL`, so the `url()` of a schema refuses every value'
              : `agreed rules have no \`${name}\`, so a command that gets here is refused`,
          hint: HINTS[number === undefined ? 'URL' : name] ?? '',
        });
      }
    }
  }
  return remarks;
}
