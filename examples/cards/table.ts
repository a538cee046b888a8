// Runs the rules at one player's seat, and keeps what the page shows of them. Lobby and seat are the template's.
import type { Question } from 'quorumcast/group';
import { type Place, type Seat, takeSeat } from '../../template-group/seat.ts';
import { type Decision, type Game, type Move, playTable, TERMS, type View, type Vote } from './game.ts';
import { type Back, CheatError, LIMITS, openCards } from './lib/cards.ts';
import type { CardsOptions } from './lib/protocol.ts';

export interface Settings extends Place, Pick<CardsOptions, 'cache' | 'compute'> {
  /** A vote may take ten times this long. Moves have no limit. */
  readonly turnMs: number;
}

interface State {
  game: Game;
  dealt: ReadonlyMap<Back, number>;
  /** Who shuffles the cards or the votes at present. */
  shuffler: string;
  move: Question<Move>;
  vote: Question<Vote>;
  /** The result of the latest vote, until the next hand has its own result. */
  decision: Decision;
  /** Names a player once for each hand that it has won. */
  wins: readonly string[];
  caught: CheatError;
}

export type Table = Seat & { readonly state: Partial<State> };

/** `onChange` is called when `state` or the lobby changes. */
export async function openTable(
  { turnMs, cache, compute, ...place }: Settings,
  invitation: string,
  onChange: () => void,
): Promise<Table> {
  // Unanimous at every size that a lobby allows, so that no host can weaken the table by inventing guests.
  const seat = await takeSeat<State>(
    { ...place, unanimousUpTo: 64, group: LIMITS },
    TERMS,
    invitation,
    onChange,
  );
  const { state, update } = seat;
  const view: View = {
    turnMs,
    isUntimed: true,
    show(game) {
      if (game.result) update({ decision: undefined, wins: [...(state.wins ?? []), ...game.result.winners] });
      update({ game, move: undefined, vote: undefined });
    },
    onDealt: (dealt) => update({ dealt }),
    onMove: (move) => update({ move }),
    onVote: (vote) => update({ vote }),
    onDecision: (decision) => update({ decision }),
  };
  void seat.run(async (group) => {
    try {
      const cards = await openCards(group, { cache, compute, onShuffle: (shuffler) => update({ shuffler }) });
      await playTable(group, cards, view);
    } catch (error) {
      if (!(error instanceof CheatError)) throw error;
      return update({ caught: error });
    }
    // Once this round closes, all have stored their results, and leaving may delete the storage. The page does not wait for it.
    group.gather('end', '').then(() => update({ isSettled: true }), seat.fail);
  });
  return seat;
}
