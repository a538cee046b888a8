// Finds code that works in Node, but fails or gives another result in the engine, the sandbox that runs agreed rules.
import type { Remark } from './mistakes.ts';
import { guardsIn, type Use } from './uses.ts';

const OUTSIDE = 'put data from outside into the command';
const AGREED_TIME = 'use `context.now`, which all members agree on';
const PACKAGE = 'import a package in plain JavaScript that does the same';
const LOCALE = 'compare texts with < and >, and format them outside the rules';
const SYNCHRONOUS =
  'write it without `async`, `await` and promises, and put data from outside into the command';

const each = (names: string, hint: string): [string, string][] =>
  names.split(' ').map((name) => [name, hint]);

/**
 * Calls that the engine refuses with a clear error, each with a hint. Only the author's own uses get a warning, because
 * many packages have them in functions that rules never call.
 */
const REFUSED = new Map([
  ['Date.now', AGREED_TIME],
  ['new Date()', AGREED_TIME],
  ['Math.random', 'put the random value into the command, or use `context.id()` for an id'],
]);

const ABSENT = new Map([
  ...each('performance', AGREED_TIME),
  ...each('process fetch navigator __dirname __filename', OUTSIDE),
  ...each(
    'setTimeout setInterval setImmediate',
    'name a deadline with `tx.wakeAt`, and act on it in `onWake`',
  ),
  ...each('queueMicrotask', SYNCHRONOUS),
  ...each('crypto', 'use `context.id()` for an id, and a package such as @noble/hashes for digests'),
  ...each('Intl', LOCALE),
  ...each('WebAssembly Atomics Temporal', PACKAGE),
]);

/**
 * Web classes that the engine lacks, each with a hint. Only the author's own uses get a warning: packages mostly use
 * them in `instanceof` tests, or in functions that rules have no reason to call.
 */
const WEB_CLASSES = new Map([
  ...each('Request Response Headers WebSocket', OUTSIDE),
  ...each('AbortController AbortSignal MessageChannel BroadcastChannel', SYNCHRONOUS),
  ...each('Blob File FormData Event EventTarget CustomEvent', PACKAGE),
  ...each('ReadableStream WritableStream TransformStream TextEncoderStream TextDecoderStream', PACKAGE),
  ...each('CompressionStream DecompressionStream', PACKAGE),
]);

const LOCALE_METHOD = /^(?:localeCompare|toLocale(?:String|DateString|TimeString))$/;
const LOCALE_CASE = /^toLocale(?:Lower|Upper)Case$/;
const LAST_MATCH = /^RegExp\.(?:\$.|lastMatch|lastParen|leftContext|rightContext|input)$/;
const CONSOLE = /^console\.(?!(?:log|debug|info|warn|error)$)/;

type Difference = Pick<Remark, 'text' | 'hint'>;

/** Returns a warning if this use gives another result in the engine than in Node, without throwing an error. */
function silentDifference({ kind, name }: Use): Difference | undefined {
  if (kind === 'method' && LOCALE_METHOD.test(name)) return ignoresLocale(name);
  if (kind === 'global' && LAST_MATCH.test(name))
    return { text: `\`${name}\` is undefined in agreed rules`, hint: 'use the result of `exec`' };
  return undefined;
}

function ignoresLocale(name: string): Difference {
  return {
    text: `\`${name}\` ignores language, time zone and options in agreed rules, so its result differs from that in Node`,
    hint: LOCALE,
  };
}

function lacks(name: string, hint: string | undefined): Difference | undefined {
  return hint === undefined
    ? undefined
    : { text: `agreed rules have no \`${name}\`, so a command that gets here is refused`, hint };
}

function inSource(use: Use): Difference | undefined {
  const { kind, name } = use;
  if (kind === 'async')
    return {
      text: 'agreed rules cannot wait for an `async` function: it throws to its caller at once, and an `await` refuses the command',
      hint: SYNCHRONOUS,
    };
  if ((kind === 'global' && name === 'Promise') || (kind === 'method' && name === 'then'))
    return {
      text: 'agreed rules cannot wait for a promise: its rejection is lost, and its callbacks never run',
      hint: SYNCHRONOUS,
    };
  if (kind === 'comparison')
    return {
      text: 'this comparison does not tell equal elements from others, so agreed rules may sort them otherwise than Node',
      hint: 'return a negative number, 0 or a positive number, as `a - b` does',
    };
  if (kind === 'method' && LOCALE_CASE.test(name)) return ignoresLocale(name);
  if (kind !== 'global') return silentDifference(use);
  const hint = CONSOLE.test(name)
    ? 'use `console.log`'
    : (REFUSED.get(name) ?? ABSENT.get(name) ?? WEB_CLASSES.get(name));
  return lacks(name, hint) ?? silentDifference(use);
}

/** Returns a warning for the first use of each thing in each of the author's files, and then one for each package. */
export function differences(uses: readonly Use[]): Remark[] {
  const isGuarded = guardsIn(uses);
  const own = new Map<string, Remark>();
  const packages = new Map<string, Map<string, Use>>();
  for (const use of uses) {
    const { module, kind, name } = use;
    if (module.kind === 'source') {
      const difference = inSource(use);
      const key = `${module.name} ${difference?.text}`;
      if (difference !== undefined && !own.has(key)) own.set(key, { ...difference, place: use.place() });
    } else if (module.package !== undefined) {
      const isAbsent = kind === 'global' && ABSENT.has(name) && !isGuarded(use);
      if (!isAbsent && silentDifference(use) === undefined) continue;
      const found = packages.get(module.package.title) ?? new Map<string, Use>();
      packages.set(module.package.title, found.has(name) ? found : found.set(name, use));
    }
  }
  const ofPackages = [...packages].map(([title, found]) => ({
    place: [...found.values()][0]?.place(),
    text: `${title} uses ${[...found.keys()].map((name) => `\`${name}\``).join(', ')}, which in agreed rules ${found.size === 1 ? 'is missing or gives' : 'are missing or give'} another result than in Node`,
    hint: 'that matters only if your rules reach this code: test the calls that you make, or import only the parts that you need',
  }));
  return [...own.values(), ...ofPackages];
}

/**
 * Returns the author's calls that drop the promise of a package's async function. The author's own async functions are
 * rewritten so that they throw to their caller.
 */
export function droppedPromises(uses: readonly Use[]): Remark[] {
  const own = uses.filter(({ module }) => module.kind === 'source');
  const names = new Set(
    uses.filter(({ kind, module }) => kind === 'async' && module.kind !== 'source').map(({ name }) => name),
  );
  return own
    .filter(({ kind, name }) => kind === 'statement' && names.has(name))
    .map(({ name, place }) => ({
      place: place(),
      text: `\`${name}\` is an \`async\` function, so the command would go on even if this call refuses it`,
      hint: SYNCHRONOUS,
    }));
}
