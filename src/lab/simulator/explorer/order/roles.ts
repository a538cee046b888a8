import type { Committee } from '../../../../base/committee/committee.ts';

/**
 * The possible leaders by round: the member whose turn it is, or the next one if the first leader missed its round and is
 * suspended. The other members are interchangeable.
 */
export function leadersOf({ ids, n }: Committee, rounds: number): readonly ReadonlySet<number>[] {
  const withoutFirst = ids.filter((id) => id !== 1 % n);
  return Array.from({ length: rounds + 1 }, (_, round) => {
    const leaders = new Set<number>(round === 0 ? [] : [round % n]);
    const instead = withoutFirst[round % withoutFirst.length];
    if (round > 2 && instead !== undefined) leaders.add(instead);
    return leaders;
  });
}

/** Every choice of this many liars, one bit per member; choices that differ only in members that never lead count once. */
export function liarsOf(
  count: number,
  { n }: Committee,
  leaders: readonly ReadonlySet<number>[],
): readonly number[] {
  const others = Array.from({ length: n }, (_, id) => id).filter((id) => !leaders.some((of) => of.has(id)));
  const leading = [...new Set(leaders.flatMap((of) => [...of]))];
  const choices: number[] = [];
  for (let chosen = 0; chosen < 2 ** leading.length; chosen += 1) {
    const liars = leading.filter((_, at) => (chosen >>> at) % 2 === 1);
    const more = count - liars.length;
    if (more >= 0 && more <= others.length)
      choices.push([...liars, ...others.slice(0, more)].reduce((bits, id) => bits | (1 << id), 0));
  }
  return choices;
}
