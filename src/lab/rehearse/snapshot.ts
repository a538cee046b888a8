/** Records values, which the rules may change later, and finds where two of them differ. */

import { inspect, types } from 'node:util';
import { toHex } from '../../base/bytes.ts';
import { isBytes, isError } from '../../base/realm.ts';

const BRIEF_LENGTH = 300;

/** A value as it was at one moment. */
export interface Snapshot {
  /** For people. It may be shortened. */
  readonly text: string;
  /** Each part by its path, such as `.scores[2]`. A container comes after its content. */
  readonly parts: ReadonlyMap<string, string>;
}

/** A value on one line. */
export function brief(value: unknown): string {
  return shortened(inspect(value, { depth: 4, breakLength: Number.POSITIVE_INFINITY, compact: true }));
}

export function shortened(text: string): string {
  return text.length > BRIEF_LENGTH ? `${text.slice(0, BRIEF_LENGTH)}…` : text;
}

/** As in `assertSame`, the order of a Map or Set counts, and that of an object's keys does not. Here any value is accepted. */
export function snapshotOf(whole: unknown): Snapshot {
  const parts = new Map<string, string>();
  const ancestors = new Set<unknown>();
  function visit(path: string, value: unknown): void {
    if (ancestors.has(value)) parts.set(path, 'a cycle');
    else if (isBytes(value)) parts.set(path, `the bytes ${toHex(value)}`);
    else if (typeof value !== 'object' || value === null) parts.set(path, exactly(value === 0 ? 0 : value));
    else {
      const { summary, children } = contentOf(value);
      ancestors.add(value);
      for (const [step, child] of children) visit(path + step, child);
      ancestors.delete(value);
      parts.set(path, summary);
    }
  }
  visit('', whole);
  return { text: brief(whole), parts };
}

/** The path of the first part in which these differ; undefined if they are equal. */
export function firstDifference(all: readonly Snapshot[]): string | undefined {
  for (const { parts } of all)
    for (const [path, part] of parts) if (all.some((other) => other.parts.get(path) !== part)) return path;
  return undefined;
}

function contentOf(value: object): { summary: string; children: readonly (readonly [string, unknown])[] } {
  if (types.isMap(value))
    return {
      summary: `a Map with the keys ${[...value.keys()].map(exactly).join(', ')}`,
      children: Array.from(value, ([key, child]) => [`.get(${exactly(key)})`, child]),
    };
  if (types.isSet(value))
    return {
      summary: `a Set of ${value.size}`,
      children: Array.from(value, (child, at) => [`[${at}]`, child]),
    };
  // An unchecked index can leave billions of holes, which equal undefined, or a property that is no item.
  if (Array.isArray(value))
    return {
      summary: `an array of ${value.length}`,
      children: Object.entries(value)
        .filter(([, child]) => child !== undefined)
        .map(([key, child]) => [`[${key}]`, child]),
    };
  const children = Object.entries(value).map(
    ([key, child]) => [/^\w+$/.test(key) ? `.${key}` : `[${exactly(key)}]`, child] as const,
  );
  if (isError(value)) return { summary: String(value), children };
  // Dates, buffers and the like have no keys.
  return { summary: children.length === 0 ? exactly(value) : 'an object', children };
}

function exactly(value: unknown): string {
  return inspect(value, {
    depth: null,
    maxArrayLength: null,
    maxStringLength: null,
    breakLength: Number.POSITIVE_INFINITY,
  });
}
