// The polyfills that the build puts around a bundle of rules, for globals that Node has and the sandbox engine lacks.
import { GLOBAL_SCRIPTS } from '#rules-globals';
import { BUNDLE_END, guardsIn, MARKER, type Use } from './uses.ts';

/** The code to put around a bundle. `code` and `end` consist of whole lines. */
export interface Supplement {
  /** Runs before the bundle. */
  readonly code: string;
  /** Runs after the bundle. */
  readonly end: string;
  /** The globals that the polyfills define. */
  readonly names: readonly string[];
  /** The licence notices of the packages that the polyfills contain, by name and version. */
  readonly notices: Readonly<Record<string, string>>;
}

const small = (file: string, names: string[], code: string): (typeof GLOBAL_SCRIPTS)[number] => ({
  file,
  names,
  needs: [],
  code: `${code}\n`,
  notices: {},
});

const SCRIPTS = [
  ...GLOBAL_SCRIPTS,
  small('global', ['global'], 'globalThis.global = globalThis;'),
  small('self', ['self'], 'globalThis.self = globalThis;'),
  small('dispose', ['Symbol.dispose'], "Symbol.dispose = Symbol.for('Symbol.dispose');"),
  // A no-op is enough, because the engine gives every error a stack when it is created.
  small('stack', ['Error.captureStackTrace'], 'Error.captureStackTrace = () => {};'),
];

/** Returns the polyfills for the globals that this bundle uses. */
export function supplementOf(uses: readonly Use[], isForBrowsers: boolean): Supplement {
  const isGuarded = guardsIn(uses);
  // A package that tests whether `Buffer` or `global` exists is detecting Node, and has a fallback. It gets no
  // polyfill.
  const asksForNode = (use: Use): boolean =>
    use.module.kind === 'package' && ['Buffer', 'global'].includes(use.name) && isGuarded(use);
  const used = new Set(
    uses
      .filter((use) => (use.kind === 'global' || use.kind === 'test') && !asksForNode(use))
      .map(({ name }) => name),
  );
  if (!isForBrowsers) used.delete('self');
  const isUsed = ({ names }: (typeof SCRIPTS)[number]): boolean => names.some((name) => used.has(name));
  const names = SCRIPTS.flatMap((script) => script.names).filter((name) => used.has(name));
  for (const name of SCRIPTS.filter(isUsed).flatMap(({ needs }) => needs)) used.add(name);
  const scripts = SCRIPTS.filter(isUsed);
  return {
    code: scripts.map(({ file, code }) => `  // engine:globals/${file}\n${code}`).join(''),
    end: '',
    names,
    notices: Object.assign({}, ...scripts.map(({ notices }) => notices)),
  };
}

/** Matches the error that the engine throws when rules read the clock or ask for a random number. */
export const CLOCK_REFUSAL = /rules cannot use (?:Date|new Date|Math\.random)/;

/**
 * Gives packages the time 0 and a fixed series of numbers while they initialize themselves, as lodash and bignumber.js need.
 * Any call on behalf of the author's files is still refused, since its result would be wrong without notice. The stack tells
 * the two apart: the bundler wraps a CommonJS module in a function that has the module's name.
 */
export function withLoadingClock(supplement: Supplement, bundle: string): Supplement {
  const script = (
    ownLines: readonly (readonly number[])[],
  ): string => String.raw`  // engine:globals/loading-clock
const quorumcastLoaded = (() => {
  const ownLines = ${JSON.stringify(ownLines)};
  const StackError = Error;
  let isLoading = true;
  const isAllowed = () => {
    if (!isLoading) return false;
    for (const frame of new StackError().stack.split('\n')) {
      if (frame.includes(' at package:')) return true;
      const line = Number(/agreed-rules\.js:(\d+)/.exec(frame)?.[1]);
      if (ownLines.some(([first, last]) => line >= first && line <= last)) return false;
    }
    return true;
  };
  const { now } = Date;
  const { random } = Math;
  let seed = 1;
  Date.now = () => (isAllowed() ? 0 : now());
  Math.random = () => (isAllowed() ? (seed = (seed * 48271) % 2147483647) / 2147483647 : random());
  globalThis.Date = Date.prototype.constructor = new Proxy(Date, {
    construct: (target, args, type) => Reflect.construct(target, args.length === 0 && isAllowed() ? [0] : args, type),
  });
  return () => {
    isLoading = false;
  };
})();
`;
  const ownLines: number[][] = [];
  const before = (supplement.code + script([])).split('\n').length - 1;
  let open: number[] | undefined;
  // Collect the line ranges of the author's files. Leave out the line of `BUNDLE_END`: it calls the whole bundle, and
  // so is in every stack trace.
  for (const [i, line] of bundle.slice(0, bundle.lastIndexOf(BUNDLE_END)).split('\n').entries()) {
    const [marker] = line.matchAll(MARKER);
    if (marker !== undefined && !marker[1]?.startsWith('source:')) open = undefined;
    else if (open !== undefined) open[1] = before + i + 1;
    else if (marker !== undefined) {
      open = [before + i + 1, before + i + 1];
      ownLines.push(open);
    }
  }
  return {
    ...supplement,
    code: supplement.code + script(ownLines),
    end: '  // engine:globals/loading-clock\nquorumcastLoaded();\n',
  };
}
