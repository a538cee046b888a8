/** What the rules of a game get and return. */

import type { AskOptions, JoinedGroup } from '../../group.ts';

/** A synchronous and pure Standard Schema, such as one of Valibot, zod or ArkType. Its input and output have the same type. */
export type Schema<Value> = NonNullable<AskOptions<Value>['schema']>;

/** The rules of one game. Every member runs them, and runs them again from the start after a reload. */
export type Play<View = unknown, Move = unknown> = (
  group: JoinedGroup,
  game: Game<View, Move>,
) => Promise<GameResult>;

/** How a game has ended. It must be the same at all members, and have no other fields. */
export interface GameResult {
  /**
   * The players that gain a win. Whoever a call has named in `gaveUp` is taken out. An empty list says that nobody wins. Without
   * `winners`, the screens announce nothing.
   */
  readonly winners?: readonly string[] | undefined;
  /** A finite number for some or all players, which the standings show. It decides nothing. */
  readonly scores?: ReadonlyMap<string, number> | undefined;
  /**
   * What the next game gets as `carried`. Without it, that game gets the same as this one. If it has `members`, a member that has no
   * value there keeps its old one.
   */
  readonly carry?: Carry | undefined;
}

/** What one game hands to the next. Each value is plain JSON, and all together have up to 1 KiB. Anybody with the link can read them. */
export interface Carry {
  /** What belongs to the table, such as its options. */
  readonly table?: unknown;
  /** What belongs to each of `group.members`, such as chips or a team. */
  readonly members?: ReadonlyMap<string, unknown> | undefined;
}

/** Options of `askMove`. `schema` and `random` must be the same at every member. */
export interface MoveOptions<Move> {
  /** The moves that are allowed now. A move is JSON of up to 1 KiB. What the schema refuses, or turns into undefined, is a missed move. */
  readonly schema: Schema<Move>;
  /** How long a player may think. A unanimous table has no limit, because there a liar chooses when another's clock starts. */
  readonly timeoutMs: number;
  /** Whether the result has `random`: 32 bytes that nobody can bias, or know before the moves are fixed. Default false. */
  readonly random?: boolean | undefined;
  /**
   * The move of a player who has tapped Leave in `mountTable`; nobody leaves in `runGame`. Default: it misses the move at once. At a
   * unanimous table it gives up instead.
   */
  readonly whenLeaving?: Move | undefined;
}

/** Options of `askMoves`. */
export interface MovesOptions<Move> extends MoveOptions<Move> {
  /** Whether moves stay secret until all are fixed. Default true. Without it, a liar can read the others before it moves. */
  readonly sealed?: boolean | undefined;
}

/** The result of `askMove`. `Random` is the type of `random`. */
export type MoveResult<Move, Random = Uint8Array | undefined> =
  | {
      /** Undefined if the move was missed: the time was up, the schema has refused it, or the player is leaving or has given up. */
      readonly move: Move | undefined;
      readonly random: Random;
      readonly gaveUp: undefined;
    }
  | {
      readonly move: undefined;
      readonly random: undefined;
      /** The player that has given up, which need not be the one that was asked. Nobody has moved. */
      readonly gaveUp: string;
    };

/** The result of `askMoves`. `Random` is the type of `random`. */
export interface MovesResult<Move, Random = Uint8Array | undefined> {
  /** The valid moves, in the order in which the call named the players. Whoever has missed the move is absent. */
  readonly moves: Map<string, Move>;
  readonly random: Random;
  /** The players that have given up since the last call, whether or not they were asked. It can be all of them. */
  readonly gaveUp: readonly string[];
}

/**
 * What the rules get beside the group. Players are named as in `group.members`. All members get the same results from its calls.
 *
 * A topic is a label of 1 to 100 bytes of UTF-8, and may repeat: each call is a new question. Ask one question at a time. Nothing
 * that a player sends makes a call throw. If a question cannot go on, as when the quota is used up, the call never returns, and the
 * screens say why.
 *
 * Players can give up only at a unanimous table, and there at any time after the first question. Each is reported once in `gaveUp`,
 * and misses all later moves.
 */
export interface Game<View = unknown, Move = unknown> {
  /** Counts the games of this table, from 1. */
  readonly number: number;
  /** The members that play. The others run the rules too. A liar can choose its place in this list, so draw the order of play. */
  readonly players: readonly string[];
  /** The last `carry` of this table, without those who have no seat now. Undefined until a game has returned one, here or at the table that this one continues. */
  readonly carried: Carry | undefined;
  /** Replaces `view` on this page's board. Nobody else gets it, so it may hold this player's secrets. */
  show(view: View): void;
  /**
   * As `assertSame`, but a difference only brings a notice on the screens, since a loser could make one up. `state` is plain data,
   * and must hold no secret. It can run beside a question.
   * @throws QuorumcastError ERR_USAGE for an invalid topic or state, ERR_CLOSED
   */
  compare(topic: string, state: unknown): Promise<void>;
  /**
   * Asks one player for a move, which it gives by the board's `move.answer`. If any player gives up first, the result has only
   * `gaveUp`: drop that player, and ask again if the game goes on. Every other result has `random`, if that was asked for.
   * @throws QuorumcastError ERR_USAGE for invalid arguments or while another question is open, ERR_CLOSED
   */
  askMove<Asked extends Move = Move>(
    topic: string,
    player: string,
    options: MoveOptions<Asked> & { readonly random: true },
  ): Promise<MoveResult<Asked, Uint8Array>>;
  /** As the first signature, without a promise of `random`. */
  askMove<Asked extends Move = Move>(
    topic: string,
    player: string,
    options: MoveOptions<Asked>,
  ): Promise<MoveResult<Asked>>;
  /**
   * Asks several players at once, and waits for them all. The moves count even if somebody gives up meanwhile, and so does
   * `random`. They are open afterwards, so do not repeat the round: a liar would get a second try.
   * @throws QuorumcastError ERR_USAGE for invalid arguments or while another question is open, ERR_CLOSED
   */
  askMoves<Asked extends Move = Move>(
    topic: string,
    players: readonly string[],
    options: MovesOptions<Asked> & { readonly random: true },
  ): Promise<MovesResult<Asked, Uint8Array>>;
  /** As the first signature, without a promise of `random`. */
  askMoves<Asked extends Move = Move>(
    topic: string,
    players: readonly string[],
    options: MovesOptions<Asked>,
  ): Promise<MovesResult<Asked>>;
}

/** The question for which a game waits, as one page sees it. The rules must not depend on it. */
export interface OpenMove<Move = unknown> {
  /** As the rules have passed it. */
  readonly topic: string;
  /**
   * The players that have yet to move, as far as this page knows. This player goes once its move is stored, and another once the
   * group has confirmed that move. So while too many members are absent, as one is at a unanimous table, the others stay.
   */
  readonly awaited: readonly string[];
  /**
   * Makes this player's move. Undefined unless it may move now. Only the first valid move counts.
   * @throws QuorumcastError ERR_USAGE or ERR_PAYLOAD_TOO_LARGE for an invalid move, after which the player can still move; ERR_CLOSED
   */
  readonly answer: ((move: Move) => Promise<void>) | undefined;
  /** The move that this player has made, while the question is open. */
  readonly own: Move | undefined;
  /** When the time is up, comparable with `Date.now()`. It is an estimate, and undefined while no clock runs. */
  readonly dueAt: number | undefined;
}

/** What `runGame` shows to the function that stands for one person. */
export interface GameBoard<View = unknown, Move = unknown> {
  /** What the rules have last passed to `show`. */
  readonly view: View | undefined;
  readonly move: OpenMove<Move> | undefined;
  /** Gives up. Only a player of a unanimous group has it, from the first question on. */
  readonly giveUp: (() => Promise<void>) | undefined;
}
