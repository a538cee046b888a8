import { type JoinedGroup, seededRandom } from 'quorumcast/group';
import type { Game, GameResult } from 'quorumcast/screens';
import * as v from 'valibot';

/** Change this with the rules. Pages with different versions refuse to play together. */
export const VERSION = 'race 1';
const GOAL = 12;

const MOVE = v.picklist(['walk', 'leap']);
export type Move = v.InferOutput<typeof MOVE>;
/** What the board draws: how far each player has come. */
export type View = ReadonlyMap<string, number>;

function stepsFor(move: Move | undefined, random: Uint8Array): number {
  if (move === 'walk') return 3;
  if (move === 'leap') return seededRandom(random).integer(1, 6);
  // A missed move gains one step, so that the game ends even if nobody moves.
  return 1;
}

export async function play(group: JoinedGroup, game: Game<View, Move>): Promise<GameResult> {
  // A liar can choose its place in `game.players`, so the order of play is drawn.
  const draw = await group.random(`order ${game.number}`);
  let queue = seededRandom(draw).shuffled(game.players);
  const scores = new Map(queue.map((player) => [player, 0]));

  while (queue.length > 1) {
    const player = queue[0] as string;
    game.show(new Map(scores));
    const { move, random, gaveUp } = await game.askMove('step', player, {
      schema: MOVE,
      timeoutMs: 30_000,
      random: true,
    });
    if (gaveUp !== undefined) {
      // `gaveUp` names the player who has given up. Nobody has moved, so ask again.
      queue = queue.filter((other) => other !== gaveUp);
      continue;
    }
    const reached = (scores.get(player) ?? 0) + stepsFor(move, random);
    scores.set(player, reached);
    if (reached >= GOAL) break;
    queue = [...queue.slice(1), player];
  }

  game.show(scores);
  // The first in the queue has reached the goal, or is the last player left.
  return { winners: queue.slice(0, 1), scores };
}
