// Runs the rules at one player's seat, and keeps what the page shows of them. The page and the tests use it.
import type { Question } from 'quorumcast/group';
import { type Game, type Move, playTable, TERMS, type View } from './game.ts';
import { type Place, takeSeat } from './seat.ts';

export interface Settings extends Place {
  /** How long this player lets another think. At a unanimous table, moves have no limit. */
  readonly turnMs: number;
}

interface State {
  game: Game;
  /** Who has not said yet that they are there. */
  rollCall: Question<true>;
  /** The move for which the game waits. */
  move: Question<Move>;
  /** Whether to play another game. */
  offer: Question<boolean>;
  /** This player's answer to that, which it may choose before it is asked. */
  wantsAgain: boolean;
  /** Whether that answer counts. Until then, it could come too late, or be lost in a reload. */
  isChoiceFinal: boolean;
  /** Whether this player has declined another game, because its quota of messages might not last for one. */
  isQuotaLow: boolean;
}

export type Table = Awaited<ReturnType<typeof openTable>>;

/** `onChange` is called when `state` or the lobby changes. */
export async function openTable({ turnMs, ...place }: Settings, invitation: string, onChange: () => void) {
  const seat = await takeSeat<State>(place, TERMS, invitation, onChange);
  const { state, update, fail } = seat;

  async function playAgain(wantsAgain: boolean): Promise<void> {
    update({ wantsAgain });
    await state.offer?.answer?.(wantsAgain).catch(fail);
  }

  async function leave(next?: string): Promise<void> {
    await playAgain(false);
    await seat.leave(next);
  }

  const view: View = {
    turnMs,
    show(game) {
      const wantsAgain = game.turn === undefined ? state.wantsAgain : undefined;
      update({
        game,
        isSettled: game.isCompared,
        wantsAgain,
        isChoiceFinal: false,
        rollCall: undefined,
        move: undefined,
        offer: undefined,
      });
    },
    onMove: (move) => update({ move }),
    onOffer(offer) {
      const { leftBytes = 0, totalBytes = 0 } = state.group?.status().quota ?? {};
      const { own, awaited } = offer;
      // A closed question awaits nobody, not even a player who was too late.
      const hasArrived = own !== undefined && awaited.length > 0 && !awaited.includes(seat.lobby.member);
      const isChoiceFinal = state.isChoiceFinal || hasArrived;
      update({ offer, isChoiceFinal, isQuotaLow: leftBytes < totalBytes / 4 });
      const choice = own ?? (state.isQuotaLow ? false : state.wantsAgain);
      if (choice !== undefined) void playAgain(choice);
    },
    onChoice: (wantsAgain) => update({ wantsAgain, isChoiceFinal: true }),
    onRollCall(rollCall) {
      update({ rollCall, offer: undefined });
      rollCall.answer?.(true).catch(fail);
    },
    onDisagreement: seat.dispute,
  };
  void seat.run((group) => playTable(group, { ...view, isUntimed: group.status().unanimous }));
  return { ...seat, playAgain, leave };
}
