// The JSON of a query's arguments and results. The sandbox has the same check: src/clusters/machine/sandbox/query-scripts.ts.

const KEPT: ReadonlySet<string> = new Set(['Object', 'Array', 'Null']);

/** Names what `JSON.stringify` would silently turn into something else, such as a `Map` into `{}`. Undefined passes. */
export function lostKind(part: unknown): string | undefined {
  if (typeof part === 'number') return Number.isFinite(part) ? undefined : String(part);
  if (typeof part === 'string' || typeof part === 'boolean' || part === undefined) return undefined;
  const kind = Object.prototype.toString.call(part).slice('[object '.length, -1);
  return KEPT.has(kind) ? undefined : `a ${kind}`;
}

/** Like `JSON.stringify`, but refuses what would be lost. What has `toJSON` is written as usual. @throws TypeError */
export function exactJson(value: unknown): string | undefined {
  return JSON.stringify(value, (name, part: unknown) => {
    const lost = lostKind(part);
    if (lost !== undefined) throw new TypeError(`JSON cannot hold ${lost}${name && ` at "${name}"`}`);
    return part;
  });
}
