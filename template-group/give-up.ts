// Lets a player give up at any time, also while another thinks. Nothing here depends on the game.
//
// Each player has a standing question, which it answers to give up. The page on turn hears that, and reports it in place of a move.
// So all pages see it at the same point of the game, also after a reload, and it never cancels a move that is fixed.
import { type AskOptions, ask, type JoinedGroup, type Question } from 'quorumcast/group';
import * as v from 'valibot';

/** The largest `timeoutMs`, which is almost 25 days. */
export const UNTIMED_MS = 2 ** 31 - 1;

interface Report {
  readonly gaveUp: string;
}

export type MoveQuestion<Move> = Question<Move | Report>;

interface MoveOptions<Move> extends Pick<AskOptions, 'timeoutMs' | 'random'> {
  readonly schema: v.GenericSchema<Move>;
  readonly onChange: (question: MoveQuestion<Move>) => void;
}

/** With neither `move` nor `gaveUp`, the time was up or the answer was invalid. */
interface Step<Move> extends Partial<Report> {
  readonly move?: Move;
  readonly random?: Uint8Array;
}

/**
 * `askMove` asks a player for a move. Any of `players` may give up instead, and the rules then ask again. They call `endMoves` after the last.
 * Pass players only if moves have no time limit: a false report holds up the game, as never moving does.
 */
export function movesWithGivingUp(
  group: JoinedGroup,
  game: number,
  players: readonly string[],
  onGiveUp: ((question: Question<true>) => void) | undefined,
) {
  const over = new AbortController();
  let own: Question<true> | undefined;
  /** For each player whose giving up the rules have not counted: whether it has given up. */
  const standing = new Map(players.map((player) => [player, askStanding(player)]));
  /** Pages learn this at different times, so it steers only this page's answers. */
  const heard: string[] = [];
  let answer: ((report: Report) => Promise<void>) | undefined;

  function offer(question: Question<true>): void {
    own = question;
    onGiveUp?.(question);
  }

  function askStanding(player: string): Promise<boolean> {
    const hasGivenUp = ask(group, `${game} ${player} gives up`, {
      from: [player],
      schema: v.literal(true),
      timeoutMs: UNTIMED_MS,
      signal: over.signal,
      onChange: player === group.name ? offer : undefined,
    }).then(({ answers }) => answers.size > 0);
    // Most of these questions are aborted in the end.
    hasGivenUp.then((isSo) => (isSo ? report(player) : undefined)).catch(() => {});
    return hasGivenUp;
  }

  async function report(...players: string[]): Promise<void> {
    heard.push(...players);
    const gaveUp = heard.find((player) => standing.has(player));
    if (gaveUp !== undefined) await answer?.({ gaveUp });
  }

  async function askMove<Move>(
    topic: string,
    player: string,
    options: MoveOptions<Move>,
  ): Promise<Step<Move>> {
    const reports = v.strictObject({ gaveUp: v.picklist([...standing.keys()]) });
    const count = players.length - standing.size;
    const result = await ask(group, count === 0 ? topic : `${topic} without ${count}`, {
      ...options,
      from: [player],
      schema: v.union([options.schema, reports]),
      onChange(question) {
        answer = question.answer;
        return Promise.all([report(), options.onChange(question)]);
      },
    });
    answer = undefined;
    const { answers, random }: typeof result & { random?: Uint8Array } = result;
    const given = answers.get(player);
    if (!v.is(reports, given)) return { move: given, random };
    if (!(await standing.get(given.gaveUp))) return {};
    standing.delete(given.gaveUp);
    return given;
  }

  function endMoves(): void {
    over.abort();
    if (own !== undefined) offer({ ...own, answer: undefined });
  }

  return { askMove, endMoves };
}
