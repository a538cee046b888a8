/**
 * Returns whether parsed JSON is nested at most `levels` deep and can be written back unchanged. `1e999` cannot: it is
 * read as Infinity, which is written as null.
 */
export function isJsonWithin(value: unknown, levels: number): boolean {
  if (typeof value === 'number') return Number.isFinite(value);
  if (typeof value !== 'object' || value === null) return true;
  if (levels === 0) return false;
  for (const part of Array.isArray(value) ? value : Object.values(value))
    if (!isJsonWithin(part, levels - 1)) return false;
  return true;
}
