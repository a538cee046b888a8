import { posix } from 'node:path';
import { type Finding, lineOf, type Source } from './source.ts';

/** Left to right: a folder may import from those further left, never from a neighbour in its own group. */
export const LAYERS: readonly (readonly string[])[] = [
  ['base'],
  ['committee', 'crypto', 'http'],
  ['codec', 'order'],
  ['proof'],
  ['state'],
  ['protocol'],
  ['broadcast', 'coin'],
  ['stream', 'agreement', 'bls'],
  ['subset'],
  ['member'],
  ['api'],
  ['store'],
  ['engine'],
  ['record'],
  ['runtime'],
  ['replica'],
  ['simulator', 'node', 'client', 'bridges'],
  ['virtual'],
  ['testing'],
  ['cli'],
];

/** The same for the rooms of `src/node/`, each of which is alone in its place. */
export const ROOMS: readonly string[] = [
  'platform',
  'membership',
  'transport',
  'storage',
  'state',
  'client',
  'evidence',
  'ports',
  'backup',
  'reconfiguration',
  'replicate',
  'server',
];

/** The folders that need `fetch` and timers and nothing of Node, so that they run in browsers too. */
const WEB = new Set(['http', 'client']);

/** The folders that touch the world. All others are the core, which runs anywhere and is deterministic. */
const SHELL = new Set([...WEB, 'node', 'bridges', 'virtual', 'cli']);

/** The folders of the core that stand on a package: portable hashing, a curve with pairings, and the distance of two names. */
const MAY_USE_PACKAGES = new Set(['crypto', 'bls', 'api']);

/** The entry points that may reach the shell. */
const SHELL_ENTRIES = new Set(['src/client.ts', 'src/index.ts', 'src/postgres.ts']);

/** Whether a path under `src/` belongs to the core. */
export function isCore(path: string): boolean {
  const [, folder] = path.split('/');
  return path.startsWith('src/') && !SHELL.has(folder ?? '') && !SHELL_ENTRIES.has(path);
}

/** The specifiers a file imports or re-exports from, static and dynamic, with their offsets. */
export function imports(source: Source): { specifier: string; offset: number }[] {
  const pattern = /\b(?:from|import)\s*\(?\s*(['"])(\s*)\1/g;
  return [...source.code.matchAll(pattern)].map((match) => {
    const end = match.index + match[0].length - 1;
    const offset = end - (match[2]?.length ?? 0);
    return { specifier: source.text.slice(offset, end), offset };
  });
}

/** Checks every import of a file under `src/` against the layers. */
export function layerFindings(source: Source): Finding[] {
  return imports(source).flatMap(({ specifier, offset }) => {
    const complaint = specifier.startsWith('.')
      ? relativeComplaint(source.path, specifier)
      : packageComplaint(source.path, specifier);
    return complaint === undefined ? [] : [`${source.path}:${lineOf(source.text, offset)}: ${complaint}`];
  });
}

function packageComplaint(path: string, specifier: string): string | undefined {
  if (WEB.has(path.split('/')[1] ?? '')) return `what runs in browsers does not import ${specifier}`;
  if (!isCore(path)) return undefined;
  if (specifier.startsWith('node:')) return `the core does not import ${specifier}`;
  const folder = path.split('/')[1] ?? '';
  if (MAY_USE_PACKAGES.has(folder)) return undefined;
  return `in the core only ${[...MAY_USE_PACKAGES].join(', ')} may import a package: ${specifier}`;
}

function relativeComplaint(path: string, specifier: string): string | undefined {
  const target = posix.join(posix.dirname(path), specifier);
  if (!target.startsWith('src/')) return `${specifier} leaves src/`;
  if (!target.endsWith('.ts')) return `${specifier} does not end in .ts`;
  const [, from = ''] = path.split('/');
  const [, to = '', ...rest] = target.split('/');
  const isEntry = path.split('/').length === 2;
  if (!isEntry && from === to) return from === 'node' ? roomComplaint(path, target) : undefined;
  if (rest.length === 0) return `${specifier} is an entry point: nothing inside imports it`;
  // `virtual/` is the second back end of the simulator's world, whose base is no public name.
  if (from === 'virtual' && target === 'src/simulator/world/index.ts') return undefined;
  if (rest.join('/') !== 'index.ts') return `${specifier}: import it through ${to}/index.ts`;
  if (isEntry) {
    return isCore(path) && SHELL.has(to) ? `this entry point runs anywhere and cannot hold ${to}` : undefined;
  }
  const fromLayer = layerOf(from);
  const toLayer = layerOf(to);
  if (fromLayer === -1) return `${from}/ has no place among the layers`;
  if (toLayer === -1) return `${to}/ has no place among the layers`;
  return toLayer < fromLayer ? undefined : `${from} may not import ${to}: imports go to the left only`;
}

/** Between rooms any file may be imported, to the left only. */
function roomComplaint(path: string, target: string): string | undefined {
  const [from, to] = [path, target].map((file) => file.split('/')[2] ?? '') as [string, string];
  if (path === 'src/node/index.ts' || from === to) return undefined;
  const [fromRoom, toRoom] = [ROOMS.indexOf(from), ROOMS.indexOf(to)];
  if (fromRoom === -1) return `${from} is in no room of node/`;
  if (toRoom === -1) return `${to} is in no room of node/: nothing inside imports the entry`;
  return toRoom < fromRoom ? undefined : `${from} may not import ${to}: rooms import to the left only`;
}

function layerOf(folder: string): number {
  return LAYERS.findIndex((group) => group.includes(folder));
}
