// The chips, which `carry` takes from one hand to the next: each player's in `members`, and the rest of a shared pot in `table`.
import type { Game } from 'quorumcast/screens';

export const CHIPS_AT_FIRST = 10;

interface Stakes {
  readonly chips: ReadonlyMap<string, number>;
  readonly pot: number;
}

/** Each player puts a chip into the pot. Whoever has none plays for nothing. */
export function payIn({ players, carried }: Pick<Game, 'players' | 'carried'>): Stakes {
  // Only these rules have written the carry.
  const held = (carried?.members ?? new Map()) as ReadonlyMap<string, number>;
  let pot = (carried?.table ?? 0) as number;
  // A newcomer gets no more than the poorest has, so that a new name overtakes nobody.
  const welcome = Math.min(CHIPS_AT_FIRST, ...held.values());
  const chips = new Map<string, number>();
  for (const player of players) {
    const before = held.get(player) ?? welcome;
    const stake = Math.min(before, 1);
    chips.set(player, before - stake);
    pot += stake;
  }
  return { chips, pot };
}

/** The winners get equal shares. What cannot be shared stays in the pot. */
export function payOut({ chips, pot }: Stakes, winners: readonly string[]): Stakes {
  const share = Math.floor(pot / winners.length);
  return {
    chips: new Map(
      [...chips].map(([player, count]) => [player, winners.includes(player) ? count + share : count]),
    ),
    pot: pot - share * winners.length,
  };
}
