// Shows how rules differ from other rules, for `rules show` and for the page of a node. It must also run in browsers.
import { diffArrays } from 'diff';
import type { RulesFile } from '../../clusters/machine/sandbox/rules-file.ts';

const CONTEXT_LINES = 3;
/** After this time the search for a short diff ends, and all lines count as changed. */
const SEARCH_MS = 5_000;
/** The name of a module is repeated above each of its changes, so it is shortened to this length. */
const NAME_LENGTH_MAX = 200;
/** The comment that the build writes before the code of each module. */
const MODULE_COMMENT = /^ {2}\/\/ (source|package|engine):(.*)$/;
/** The line terminators of JavaScript. Each of them also ends a line comment. */
const AFTER_LINE_END = /\n|(?<=[\r\u2028\u2029])/;

interface Line {
  readonly sign: ' ' | '-' | '+';
  readonly text: string;
  readonly module: Module;
}

interface Module {
  readonly name: string;
  readonly isOwn: boolean;
}

const PREAMBLE: Module = { name: 'code of the build', isOwn: false };

/**
 * Diffs the limits and code of the `next` rules against those in force. If none are in force, all code is shown as
 * added. `searchMs` limits the search for a short diff.
 */
export function diffOfRules(inForce: RulesFile | undefined, next: RulesFile, searchMs?: number): string[] {
  const settingsOf = ({ engine, limits }: RulesFile): string[] =>
    Object.entries({ engine, ...limits }).map(([name, value]) => `${name}=${value}`);
  const [before, after] = [settingsOf(inForce ?? next), settingsOf(next)];
  const settings = [
    ...before.filter((one) => !after.includes(one)).map((one) => `-${one}`),
    ...after.filter((one) => !before.includes(one)).map((one) => `+${one}`),
  ];
  const code = diffOfCode(inForce === undefined ? [] : linesOf(inForce.code), linesOf(next.code), searchMs);
  return settings.length === 0 ? code : ['@@ engine and limits', ...settings, ...code];
}

/** Splits code wherever JavaScript ends a line. */
export function linesOf(code: string): string[] {
  return code.trimEnd().replaceAll('\t', '  ').split(AFTER_LINE_END);
}

/** Whether `linesOf` would return more than `count` lines. This takes little time for any code. */
export function hasMoreLines(code: string, count: number): boolean {
  return code.trimEnd().split(AFTER_LINE_END, count + 1).length > count;
}

/**
 * Returns the changed lines with some context, under the names of their modules. The author's files come first, and
 * then the packages. A proposer can forge those names, so they decide only the order: no change is left out.
 */
export function diffOfCode(
  before: readonly string[],
  after: readonly string[],
  searchMs = SEARCH_MS,
): string[] {
  const lines = compare(before, after, searchMs);
  const isShown = (at: number): boolean =>
    lines
      .slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1)
      .some(({ sign, module }) => sign !== ' ' && module.name === lines[at]?.module.name);
  const own: string[] = [];
  const others: string[] = [];
  for (const [at, { sign, text, module }] of lines.entries()) {
    if (!isShown(at)) continue;
    const output = module.isOwn ? own : others;
    if (lines[at - 1]?.module.name !== module.name || !isShown(at - 1)) output.push(`@@ ${module.name}`);
    output.push(sign + text);
  }
  return [...own, ...others];
}

function compare(before: readonly string[], after: readonly string[], searchMs: number): Line[] {
  const changes = diffArrays([...before], [...after], { timeout: searchMs }) ?? [
    { value: before, added: false, removed: true },
    { value: after, added: true, removed: false },
  ];
  let [oldModule, newModule] = [PREAMBLE, PREAMBLE];
  return changes.flatMap(({ value, added, removed }) =>
    value.map((text): Line => {
      const [, kind, name] = MODULE_COMMENT.exec(text) ?? [];
      const begun =
        name === undefined
          ? undefined
          : { name: `${kind} ${name.slice(0, NAME_LENGTH_MAX)}`, isOwn: kind === 'source' };
      if (!added) oldModule = begun ?? oldModule;
      if (!removed) newModule = begun ?? newModule;
      return removed
        ? { sign: '-', text, module: oldModule }
        : { sign: added ? '+' : ' ', text, module: newModule };
    }),
  );
}
