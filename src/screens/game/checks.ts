/** Checks what rules pass and return, for authors without a compiler. Every function throws ERR_USAGE. */

import { type JoinedGroup, QuorumcastError } from '../../group.ts';
import { TIMEOUT_MS_MAX, TOPIC_BYTES_MAX } from './format.ts';
import type { Game, GameResult, MovesOptions } from './types.ts';

/** Each has a standing question, a move takes another, and a member has room for 32. */
const UNANIMOUS_PLAYERS_MAX = 31;
const MOVE_OPTIONS = ['schema', 'timeoutMs', 'random', 'whenLeaving'];
const OPTIONS = { askMove: MOVE_OPTIONS, askMoves: [...MOVE_OPTIONS, 'sealed'] };
const RESULT_HINT =
  'return { winners: [player], scores: new Map([[player, 3]]), carry: { table: 5 } }. All fields are optional';

export function usage(message: string, hint = ''): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', message, { hint });
}

/** Also right for objects of another realm, as under Jest. */
export function kindOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

export function shown(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value.slice(0, 40));
  return typeof value === 'object' && value !== null ? `a value of the type ${kindOf(value)}` : String(value);
}

function checkPlayer(what: string, name: unknown, players: readonly string[]): void {
  if (players.includes(name as string)) return;
  throw usage(`${what} ${shown(name)}, which is no player`, `the players are ${players.join(', ')}`);
}

/** Checks the arguments of `runGame`. */
export function checkGame(
  group: JoinedGroup,
  about: Pick<Game, 'number' | 'players'>,
  play: unknown,
  onChange: unknown,
): void {
  if (typeof group?.status !== 'function')
    throw usage('the first argument of runGame must be a group of `joinGroup`, a table or `rehearse`');
  if (!Number.isSafeInteger(about?.number) || about.number < 1)
    throw usage(
      '`number` of runGame must be an integer from 1',
      'pass { number: 1, players: group.members }',
    );
  if ('carry' in about) throw usage('runGame takes the `carry` of the last game as `carried`');
  const { players } = about;
  if (!Array.isArray(players) || players.length === 0 || new Set(players).size < players.length)
    throw usage('`players` of runGame must be an array of different members, with at least one');
  for (const player of players)
    if (!group.members.includes(player))
      throw usage(
        `\`players\` of runGame has ${shown(player)}, which is no member`,
        `the members are ${group.members.join(', ')}`,
      );
  if (players.length > UNANIMOUS_PLAYERS_MAX && group.status().unanimous)
    throw usage(
      `a game of runGame in a unanimous group has at most ${UNANIMOUS_PLAYERS_MAX} players, not ${players.length}`,
      'let some members sit out, or take an ordinary group',
    );
  if (typeof play !== 'function') throw usage('the third argument of runGame must be the function `play`');
  if (typeof onChange !== 'function')
    throw usage('the fourth argument of runGame must be the function `onChange`');
}

export function checkTopic(call: string, topic: unknown): void {
  // A lone surrogate has no encoding in UTF-8.
  const isText = typeof topic === 'string' && topic !== '' && !/\p{Cs}/u.test(topic);
  if (isText && new TextEncoder().encode(topic).length <= TOPIC_BYTES_MAX) return;
  throw usage(`the topic of ${call} must be a string of 1 to ${TOPIC_BYTES_MAX} bytes, not ${shown(topic)}`);
}

/** Checks the arguments of a question. It is as strict in both modes, although a unanimous group ignores some options. */
export function checkQuestion(
  call: keyof typeof OPTIONS,
  topic: string,
  asked: readonly string[],
  options: MovesOptions<unknown>,
  players: readonly string[],
): void {
  checkTopic(call, topic);
  if (!Array.isArray(asked))
    throw usage(`${call} takes an array of players, not ${shown(asked)}`, 'for one player, call askMove');
  for (const name of asked) checkPlayer(`${call} asks`, name, players);
  const hint = `the valid options are ${OPTIONS[call].join(', ')}`;
  if (kindOf(options) !== 'Object')
    throw usage(`${call} takes its options as one object, not ${shown(options)}`, hint);
  for (const name of Object.keys(options))
    if (!OPTIONS[call].includes(name)) throw usage(`${call} has no option ${shown(name)}`, hint);
  const { schema, timeoutMs } = options;
  if (typeof schema?.['~standard']?.validate !== 'function')
    throw usage(
      `\`schema\` of ${call} must be a Standard Schema, such as one of Valibot, zod or ArkType`,
      'a liar can send any JSON, so the schema must accept only legal moves',
    );
  if (typeof timeoutMs !== 'number' || !(timeoutMs >= 0 && timeoutMs <= TIMEOUT_MS_MAX))
    throw usage(
      `\`timeoutMs\` of ${call} must be a number from 0 to ${TIMEOUT_MS_MAX}, not ${shown(timeoutMs)}`,
    );
  for (const name of ['random', 'sealed'] as const)
    if (options[name] !== undefined && typeof options[name] !== 'boolean')
      throw usage(`\`${name}\` of ${call} must be true or false`);
}

/** Returns a copy of what `play` has returned, in which `winners` names nobody twice, and nobody of `gaveUp`. It lacks `carry`. */
export function readResult(
  returned: unknown,
  players: readonly string[],
  gaveUp: ReadonlySet<string>,
): GameResult {
  if (kindOf(returned) !== 'Object')
    throw usage(`\`play\` must return a plain object, not ${shown(returned)}`, RESULT_HINT);
  const { winners, scores, carry: _, ...others } = returned as GameResult;
  for (const name of Object.keys(others))
    throw usage(`the result of \`play\` has the unknown field ${shown(name)}`, RESULT_HINT);
  if (winners !== undefined && !Array.isArray(winners))
    throw usage(`\`winners\` must be an array, not ${shown(winners)}`, RESULT_HINT);
  if (scores !== undefined && kindOf(scores) !== 'Map')
    throw usage(`\`scores\` must be a Map, not ${shown(scores)}`, RESULT_HINT);
  for (const winner of winners ?? []) checkPlayer('`winners` has', winner, players);
  for (const [player, score] of scores ?? []) {
    checkPlayer('`scores` has', player, players);
    if (!Number.isFinite(score))
      throw usage(`the score of ${player} must be a finite number, not ${shown(score)}`);
  }
  return {
    ...(winners && { winners: [...new Set(winners)].filter((winner) => !gaveUp.has(winner)) }),
    // JSON has no negative zero.
    ...(scores && { scores: new Map([...scores].map(([player, score]) => [player, score + 0])) }),
  };
}
