// Runs the rules at one player's seat, and keeps what the page shows of them. The seat is the template's.
import type { MoveQuestion } from '../../template-group/give-up.ts';
import { type Place, type Play, type Seat, takeSeat } from '../../template-group/seat.ts';
import { outcomesOf } from '../../template-group/standings.ts';
import { type Game, type Move, playHand, TERMS, type View } from './game.ts';
import { type Back, LIMITS, openCards } from './lib/cards.ts';
import type { CardsOptions } from './lib/protocol.ts';

export interface Settings extends Place, Pick<CardsOptions, 'cache' | 'compute'> {}

interface State {
  game: Game;
  dealt: ReadonlyMap<Back, number>;
  /** Who shuffles the cards at present. */
  shuffler: string;
  move: MoveQuestion<Move>;
}

export type Table = Seat<State>;

/** `onChange` is called when `state` or `status()` changes. */
export function openTable(
  { cache, compute, ...place }: Settings,
  invitation: string,
  onChange: () => void,
): Promise<Table> {
  // If a cheat is caught, this throws, and the table stops. Dealing again would let a liar choose among hands.
  const play: Play<State> = async (group, { number, players }, update) => {
    const view: View = {
      show: (game) => update({ game, move: undefined }),
      onDealt: (dealt) => update({ dealt }),
      onMove: (move) => update({ move }),
      onGiveUp: (giveUp) => update({ giveUp }),
    };
    const cards = await openCards(group, { cache, compute, onShuffle: (shuffler) => update({ shuffler }) });
    return outcomesOfHand(await playHand(group, cards, view, number, { players }));
  };
  // Unanimous at every size that a table allows, so that nobody can weaken it by inventing guests.
  return takeSeat({ ...place, unanimousUpTo: 64, group: LIMITS }, TERMS, invitation, play, onChange);
}

/** They include the cards of the showdown, so that a page can draw it after a reload. */
export function outcomesOfHand({ hands, open, scores = new Map() }: Game): ReturnType<typeof outcomesOf> {
  const outcomes = outcomesOf([...hands.keys()], scores);
  for (const [player, outcome] of outcomes)
    if (scores.has(player)) outcome.shown = hands.get(player)?.flatMap((back) => open.get(back) ?? []) ?? [];
  return outcomes;
}
