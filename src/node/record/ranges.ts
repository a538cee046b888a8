/** The leaves from `from` up to, but not including, `until`. */
export interface LeafRange {
  readonly from: number;
  readonly until: number;
}

/** Adds a range to a sorted list of separate ranges, and merges those that then touch. */
export function withRange(ranges: readonly LeafRange[], added: LeafRange): readonly LeafRange[] {
  if (added.from >= added.until) return ranges;
  const before = ranges.filter(({ until }) => until < added.from);
  const after = ranges.filter(({ from }) => from > added.until);
  const touched = ranges.slice(before.length, ranges.length - after.length);
  const from = Math.min(added.from, touched[0]?.from ?? added.from);
  const until = Math.max(added.until, touched.at(-1)?.until ?? added.until);
  return [...before, { from, until }, ...after];
}

export function withoutRange(ranges: readonly LeafRange[], removed: LeafRange): readonly LeafRange[] {
  if (removed.from >= removed.until) return ranges;
  return ranges
    .flatMap(({ from, until }) => [
      { from, until: Math.min(until, removed.from) },
      { from: Math.max(from, removed.until), until },
    ])
    .filter(({ from, until }) => from < until);
}

/** Whether one of the ranges contains all of `inner`. */
export function covers(ranges: readonly LeafRange[], inner: LeafRange): boolean {
  return ranges.some(({ from, until }) => from <= inner.from && inner.until <= until);
}
