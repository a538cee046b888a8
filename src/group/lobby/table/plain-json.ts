/** Tells whether JSON would change a value. */

/** Names the first part of `value` that is no plain JSON, as in `path["a"] is NaN`. A property may be undefined, since it reads the same when it is missing. */
export function flawOfJson(
  value: unknown,
  path: string,
  parents: readonly unknown[] = [],
): string | undefined {
  if (value === null || typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value))
    return undefined;
  if (typeof value !== 'object')
    return `${path} is ${typeof value === 'number' || value === undefined ? value : `a ${typeof value}`}`;
  if (parents.includes(value)) return `${path} is a cycle`;
  const isList = Array.isArray(value);
  // Another realm has another `Object.prototype`.
  const prototype: unknown = Object.getPrototypeOf(value);
  if (!isList && prototype !== null && Object.getPrototypeOf(prototype) !== null)
    return `${path} is an instance of ${value.constructor?.name}`;
  for (const [key, item] of isList ? value.entries() : Object.entries(value)) {
    if (!isList && item === undefined) continue;
    const flaw = flawOfJson(item, `${path}[${JSON.stringify(key)}]`, [...parents, value]);
    if (flaw !== undefined) return flaw;
  }
  return undefined;
}
