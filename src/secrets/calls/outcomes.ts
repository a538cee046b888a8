/** Tabulates the rule of `revealOnly` for all values that its secrets can have. Only public data comes here. */

import { usage } from '../../screens/game/checks.ts';
import { checkNotAsync, isPlain, shown } from './checks.ts';
import type { Plain } from './types.ts';

const CASES_MAX = 4_096;

/** The values of one item. */
export type Case = readonly Plain[];

/** A result, and the cases that give it. */
export type Outcome = readonly [result: Plain, cases: readonly Case[]];

function casesOf(columns: readonly ReadonlySet<Plain>[]): Case[] {
  const count = columns.reduce((product, { size }) => product * size, 1);
  if (count > CASES_MAX)
    throw usage(
      `revealOnly takes up to ${CASES_MAX} combinations of values, not ${count}`,
      'to test each card of a hand, pass `hand`, and not `[hand]`. Otherwise use shorter lists, or a deck with fewer different values',
    );
  return columns.reduce<Case[]>(
    (heads, values) => heads.flatMap((head) => [...values].map((value) => [...head, value])),
    [[]],
  );
}

function checkResult(result: unknown, values: Case): asserts result is Plain {
  if (isPlain(result)) return;
  checkNotAsync('the rule of revealOnly', result);
  throw usage(
    `the rule of revealOnly must return a string, a number, a boolean or null, not ${shown(result)} for (${values.map(shown).join(', ')})`,
    'it runs for all values, also for impossible ones. Return null where nothing is to be told',
  );
}

/**
 * The most frequent result comes first, and of equally frequent ones that of the first case. `columns` has the values of each of the
 * rule's arguments.
 * @throws QuorumcastError ERR_USAGE
 */
export function outcomesOf(columns: readonly ReadonlySet<Plain>[], rule: unknown): Outcome[] {
  if (typeof rule !== 'function') throw usage(`revealOnly takes a function as its rule, not ${shown(rule)}`);
  if (columns.length === 0) return [];
  // A comparison with undefined can give each value its own result, which would open the secret.
  if (rule.length > columns.length)
    throw usage(
      `the rule of revealOnly takes ${rule.length} values, but each item has ${columns.length}`,
      'secrets that the rule takes together go into an inner list: revealOnly([[own, other]], (a, b) => a > b)',
    );
  // `(cards) => cards.includes(guess)` compiles for strings, and would test the letters of the first card.
  if (rule.length === 1 && columns.length > 1)
    throw usage(
      `the rule of revealOnly takes 1 value, but each item has ${columns.length}`,
      'it gets each secret of a list as an argument: write (a, b) => …, or (...values) => … for an array',
    );
  const outcomes = new Map<Plain, Case[]>();
  for (const values of casesOf(columns)) {
    const result: unknown = rule(...values);
    checkResult(result, values);
    const cases = outcomes.get(result) ?? [];
    cases.push(values);
    outcomes.set(result, cases);
  }
  return [...outcomes].sort(([, a], [, b]) => b.length - a.length);
}
