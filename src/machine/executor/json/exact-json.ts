// The JSON of a query's arguments and results. The sandbox has the same check: src/machine/sandbox/query-scripts.ts.

function refuseLoss(name: string, value: unknown): unknown {
  const kind = Object.prototype.toString.call(value).slice(8, -1);
  const isKept = kind === 'Number' ? Number.isFinite(value) : KEPT.has(kind);
  if (isKept) return value;
  const what = kind === 'Number' ? String(value) : `a ${kind}`;
  throw new TypeError(`JSON cannot hold ${what}${name === '' ? '' : ` at "${name}"`}`);
}

const KEPT: ReadonlySet<string> = new Set(['Object', 'Array', 'String', 'Boolean', 'Null', 'Undefined']);

/**
 * Like `JSON.stringify`, but a `Map` does not become `{}`, nor `NaN` null. Undefined, and what has `toJSON`, are written as usual.
 * @throws TypeError
 */
export function exactJson(value: unknown): string | undefined {
  return JSON.stringify(value, refuseLoss);
}
