// Rehearses single games, with people and liars. The liars spell out the format, so that a change of it fails the tests.
import * as v from 'valibot';
import { ask } from '../../../src/group.ts';
import { rehearse } from '../../../src/rehearse.ts';
import { startGame } from '../../../src/screens/game/run-game.ts';

export const UNTIMED_MS = 2 ** 31 - 1;
export const GIVES_UP = 'quorumcast/gives-up';
export const YIELDS = 'quorumcast/yields';

export const TWO = { members: ['anna', 'ben'], group: { unanimous: true } };
export const THREE = { members: ['anna', 'ben', 'cleo'], group: { unanimous: true } };
export const FOUR = { members: ['anna', 'ben', 'cleo', 'dan'] };

export const MOVE = { schema: v.picklist([1, 2, 3]), timeoutMs: 30_000, random: true };

/** A result of `askMove` or `askMoves` without its empty fields, and with `random` as a flag. */
export function plain({ move, moves, random, gaveUp }) {
  const fields = { move, moves: moves && Object.fromEntries(moves), random: random && true, gaveUp };
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

/**
 * Runs `steps(game, group)` as the rules, and returns what it has returned at all correct members.
 * `person(progress, { name, leave, player })` stands for each page.
 */
export async function outcomeOf(steps, person, { players, ...options }) {
  async function rules(group, player) {
    let outcome: unknown;
    async function play(_, game) {
      outcome = await steps(game, group);
      return {};
    }
    const about = { number: 1, players: players ?? group.members };
    const self = { name: group.name, player, leave: () => queueMicrotask(() => running.leave()) };
    const running = startGame(group, about, play, (progress) => person(progress, self));
    await running.result;
    return outcome;
  }
  return (await rehearse(rules, options)).result;
}

/** A person who moves 1 at once. */
export const quick = ({ move }) => move?.answer?.(1);

/** A person who moves 2 after `ms`. */
export const slow =
  (ms) =>
  async ({ move }, { player }) => {
    if (move?.answer === undefined) return;
    await player.after(ms);
    await move.answer(2);
  };

/** A liar's own call for the question `count`, which has the topic "a". It gives `value` if it is asked. */
export const say = (group, count, from, value, more = {}) =>
  ask(group, `move/1 1 ${count} a`, {
    from: [from].flat(),
    timeoutMs: group.status().unanimous ? UNTIMED_MS : 30_000,
    random: true,
    onChange: ({ answer }) => (value === undefined ? undefined : answer?.(value)),
    ...more,
  });

export const seal = (group, count, value) => say(group, count, group.members, value, { sealed: true });

/** A liar enters all standing questions. The returned function answers its own, and resolves once that has closed. */
export function standing(group) {
  const askOf = (name, onChange) =>
    ask(group, `give-up/1 1 ${name}`, { from: [name], timeoutMs: UNTIMED_MS, onChange }).catch(() => {});
  for (const name of group.members) void askOf(name);
  return (value) => askOf(group.name, ({ answer }) => answer?.(value));
}
