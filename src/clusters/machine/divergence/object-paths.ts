import type { StateReader } from '../../../proof/trie/store.ts';
import { ownKey } from '../executor/state/own-keys.ts';
import type { Difference } from '../transfer/walk.ts';
import type { StateDifference } from '../types.ts';

/**
 * A plain-object state that is stored in more pieces than this is not parsed for a divergence report, because parsing
 * would block the node.
 */
export const PARSED_PIECES_MAX = 64;

const PIECES = ownKey('object');

/** Whether this key holds a piece of a serialized state that is one plain JavaScript object. */
export function isPiece({ key }: Difference): boolean {
  return key.startsWith(PIECES);
}

/**
 * Turns all differences between the pieces of two plain objects into up to `limit` paths. Returns undefined if an
 * object is too long, or the other member's pieces are not valid JSON.
 */
export function differingPaths(
  ours: StateReader,
  differences: readonly Difference[],
  limit: number,
): StateDifference['keys'] | undefined {
  const own = ours.range({ prefix: PIECES, limit: PARSED_PIECES_MAX + 1 });
  if (own.length > PARSED_PIECES_MAX) return undefined;
  const other = new Map<string, string | undefined>(own);
  for (const { key, theirs } of differences) other.set(key, theirs);
  const found: StateDifference['keys'][number][] = [];
  const walk = (key: string, a: unknown, b: unknown): void => {
    if (found.length >= limit || a === b) return;
    if (!isObject(a) || !isObject(b) || Array.isArray(a) !== Array.isArray(b)) {
      found.push({ key, ours: JSON.stringify(a), theirs: JSON.stringify(b) });
      return;
    }
    for (const name of new Set([...Object.keys(a), ...Object.keys(b)]))
      walk(key + stepTo(name, Array.isArray(a)), fieldOf(a, name), fieldOf(b, name));
  };
  try {
    walk('state', joined(own), joined([...other]));
  } catch {
    return undefined;
  }
  return found;
}

function joined(pieces: readonly (readonly [string, string | undefined])[]): unknown {
  const sorted = pieces.toSorted(([a], [b]) => (a < b ? -1 : 1));
  return JSON.parse(sorted.map(([, piece]) => (piece === undefined ? '' : JSON.parse(piece))).join(''));
}

function stepTo(name: string, isList: boolean): string {
  if (isList) return `[${name}]`;
  return /^[A-Za-z_$][\w$]*$/.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`;
}

function fieldOf(value: Readonly<Record<string, unknown>>, name: string): unknown {
  return Object.hasOwn(value, name) ? value[name] : undefined;
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}
