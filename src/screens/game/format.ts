/** The topics and answers of moves and of giving up. They are a format: see `docs/reference/formats/screens.md`. */

import type { AskOptions } from '../../group.ts';
import type { Schema } from './types.ts';

const VERSION = 1;

/** What the prefixes below leave of the topics of `ask` and `assertSame`. */
export const TOPIC_BYTES_MAX = 100;
/** The largest `timeoutMs` of a move, which is almost 25 days. */
export const TIMEOUT_MS_MAX: number = 2 ** 31 - 1;
/** The options of `ask` for a question without a time limit. */
export const NO_LIMIT: Pick<AskOptions, 'timeoutMs'> = { timeoutMs: Number.POSITIVE_INFINITY };

/** In place of a move: the sender gives up. */
export const GIVES_UP = 'quorumcast/gives-up';
/** In place of a move: the sender has heard that another player has given up, or is leaving. */
export const YIELDS = 'quorumcast/yields';

/** An answer as it is read. A schema may turn a move into anything, so moves are wrapped. */
export type Answer<Move> = { readonly move: Move } | typeof GIVES_UP | typeof YIELDS;

/** `count` numbers the questions of a game, from 1. */
export function moveTopic(game: number, count: number, topic: string): string {
  return `move/${VERSION} ${game} ${count} ${topic}`;
}

export function givingUpTopic(game: number, player: string): string {
  return `give-up/${VERSION} ${game} ${player}`;
}

/** `count` numbers the comparisons of a game that have this topic, from 1. */
export function comparisonTopic(game: number, count: number, topic: string): string {
  return `${game} ${count} ${topic}`;
}

export function isReserved(value: unknown): value is typeof GIVES_UP | typeof YIELDS {
  return value === GIVES_UP || value === YIELDS;
}

/** Accepts the moves of `schema`, and the reserved answers. */
export function answerSchema<Move>(
  schema: Schema<Move>,
): NonNullable<AskOptions<unknown, Answer<Move>>['schema']> {
  function validate(value: unknown): unknown {
    if (isReserved(value)) return { value };
    const result = schema['~standard'].validate(value) as { value?: Move; issues?: unknown; then?: unknown };
    // `ask` explains each kind of refusal.
    const isRefused = Boolean(result.issues) || result.then !== undefined || !('value' in result);
    return isRefused ? result : { value: { move: result.value } };
  }
  return { '~standard': { validate } };
}
