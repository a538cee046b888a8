// Runs the rules at one player's seat, and keeps what the page shows of them. The page and the tests use it.
import { type Game, type Move, playDice, TERMS } from './game.ts';
import type { MoveQuestion } from './give-up.ts';
import { type Place, type Play, type Seat, takeSeat } from './seat.ts';
import { outcomesOf } from './standings.ts';

export interface Settings extends Place {
  /** How long this player lets another think. At a unanimous table, moves have no limit. */
  readonly turnMs: number;
}

interface State {
  game: Game;
  /** The move for which the game waits. */
  move: MoveQuestion<Move>;
}

export type Table = Seat<State>;

/** `onChange` is called when `state` or `status()` changes. */
export async function openTable(
  { turnMs, ...place }: Settings,
  invitation: string,
  onChange: () => void,
): Promise<Table> {
  const play: Play<State> = async (group, { number, players }, update) => {
    const scores = await playDice(group, number, players, {
      turnMs,
      isUntimed: group.status().unanimous,
      show: (game) => update({ game, move: undefined }),
      onMove: (move) => update({ move }),
      onGiveUp: (giveUp) => update({ giveUp }),
      onDisagreement(error) {
        console.warn(error);
        update({ isDisputed: true });
      },
    });
    return outcomesOf(players, scores);
  };

  let table: Table | undefined;
  table = await takeSeat(place, TERMS, invitation, play, () => {
    const { isLeaving, group, move } = table?.state ?? {};
    // Nobody shall wait for a leaver's time to run out. At a unanimous table, a leaver gives up instead.
    if (isLeaving && !group?.status().unanimous) move?.answer?.('hold').catch(console.warn);
    onChange();
  });
  return table;
}
