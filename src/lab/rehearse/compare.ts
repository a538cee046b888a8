/** Compares the lives of correct members, and says where they parted. */

import { reasonOf } from '../../base/reason.ts';
import type { Finding, Life, Step } from './life.ts';
import { firstDifference, shortened, snapshotOf } from './snapshot.ts';

/** How many of the steps before a failure are shown. */
const RECENT_STEPS = 5;
const OUTSIDE_INPUTS =
  'a clock, Math.random, the own name or answer, what `onChange` or `status()` showed, the order of parallel calls, or a variable outside the function';

/** One indented line for each text, with the members that it applies to. */
function listed(lives: readonly Life[], textOf: (life: Life) => string): string {
  const labels = new Map<string, string[]>();
  for (const life of lives) {
    const text = textOf(life);
    labels.set(text, [...(labels.get(text) ?? []), life.label]);
  }
  return Array.from(labels, ([text, names]) => `\n  ${names.join(', ')}: ${text}`).join('');
}

/** The steps of all lives, each once, by their earliest place in a life. */
function allSteps(lives: readonly Life[]): string[] {
  const placed = lives.flatMap(({ steps }) => Array.from(steps.keys(), (what, at) => ({ what, at })));
  return [...new Set(placed.sort((a, b) => a.at - b.at).map(({ what }) => what))];
}

function stepText(what: string, { terms, result, error }: Step): string {
  const call = terms === '' ? what : `${what} (${terms})`;
  if (error !== undefined) return `${call} failed: ${error}`;
  if (result === undefined) return `${call} has no result`;
  return result.text === 'undefined' ? call : `${call} gave ${result.text}`;
}

function standing({ returned, thrown, end, waits, process }: Life): string {
  if (thrown !== undefined) return `threw ${reasonOf(thrown.error)}`;
  if (returned !== undefined) return `returned ${returned.snapshot.text}`;
  if (end !== undefined) return end;
  if (process === undefined) return 'is starting';
  const open = [...new Set(Array.from(waits.keys(), ({ what }) => what))].join(' and ');
  return `waits for ${shortened(open) || 'something outside the group'}`;
}

/** What each member is doing. With `withStatus`, also what its `status()` says. */
export function standings(lives: readonly Life[], withStatus: boolean): string {
  const textOf = (life: Life): string => {
    const reasons = withStatus && life.isRunning ? (life.process?.group.status().reasons ?? []) : [];
    return [standing(life), ...reasons].join('; ');
  };
  return `The members:${listed(lives, textOf)}`;
}

/** The last steps of a life, or the last before `before`. Empty if there are none. */
export function recentSteps({ steps, label }: Life, before?: string): string {
  const end = before === undefined ? steps.size : [...steps.keys()].indexOf(before);
  const start = Math.max(0, end - RECENT_STEPS);
  const lines = [...steps]
    .slice(start, end)
    .map(([what, step], at) => `\n  ${start + at + 1}. ${stepText(what, step)}`);
  return lines.length === 0
    ? ''
    : `The ${before === undefined ? 'last' : 'preceding'} steps of ${label}:${lines.join('')}`;
}

/**
 * The first step at which these lives differ. Parallel branches may call in any order, and a member may lag. So a missing step
 * counts only once the member has returned, or, if `isSettled`, has made a step of its own instead.
 */
export function firstParting(lives: readonly Life[], isSettled: boolean): Finding | undefined {
  for (const what of allSteps(lives)) {
    const caller = lives.find(({ steps }) => steps.has(what)) as Life;
    const instead = (life: Life): [string, Step] | undefined =>
      [...life.steps].find(([own]) => !caller.steps.has(own));
    const hasSkipped = (life: Life): boolean =>
      !life.steps.has(what) &&
      (life.returned !== undefined || (isSettled && life.end === undefined && instead(life) !== undefined));
    const steps = lives.flatMap((life) => life.steps.get(what) ?? []);
    const reason = lives.some(hasSkipped)
      ? 'Every member must make the same calls, also one that is not asked or is out of the game'
      : whyUnequal(steps);
    if (reason === undefined) continue;
    const involved = lives.filter((life) => life.steps.has(what) || hasSkipped(life));
    const seen = listed(involved, (life) => {
      const [step, own] = [life.steps.get(what), instead(life)];
      if (step !== undefined) return stepText(what, step);
      return `did not call it, and ${own === undefined ? standing(life) : `called ${own[0]}`}`;
    });
    const number = [...caller.steps.keys()].indexOf(what) + 1;
    const lines = [
      `the members parted at step ${number}, ${what}:${seen}`,
      differentStates(involved, what),
      `${reason}. Look for ${OUTSIDE_INPUTS}.`,
      recentSteps(caller, what),
    ];
    return { code: 'parted', message: lines.filter((line) => line !== '').join('\n'), cause: steps[0]?.site };
  }
  return undefined;
}

/** Where the states differ, if the step is an `assertSame`. Otherwise empty. */
function differentStates(lives: readonly Life[], what: string): string {
  const known = lives.filter(({ steps }) => steps.get(what)?.state !== undefined);
  const states = new Map(known.map((life) => [life, snapshotOf(life.steps.get(what)?.state?.copy)]));
  const path = firstDifference([...states.values()]);
  if (path === undefined) return '';
  const parts = listed(known, (life) => shortened(states.get(life)?.parts.get(path) ?? 'nothing'));
  return `Their states differ${path === '' ? '' : `, first in state${path}`}:${parts}`;
}

function whyUnequal(steps: readonly Step[]): string | undefined {
  if (steps.some(({ terms }) => terms !== steps[0]?.terms)) return 'Their arguments differ';
  const path = firstDifference(steps.flatMap(({ result }) => result ?? []));
  return path === undefined ? undefined : `Their schemas read answers${path} differently`;
}

/** How the results of those that have returned differ. */
export function differentResults(lives: readonly Life[]): Finding | undefined {
  const done = lives.filter(({ returned }) => returned !== undefined);
  const path = firstDifference(done.flatMap(({ returned }) => returned?.snapshot ?? []));
  if (path === undefined) return undefined;
  const parts = listed(done, ({ returned }) => shortened(returned?.snapshot.parts.get(path) ?? 'nothing'));
  const lines = [
    `the members have different results${path === '' ? '' : `, first in result${path}`}:${parts}`,
    `All their steps gave the same. Look for ${OUTSIDE_INPUTS}.`,
    'Return only what all members share. `assertSame` after each turn shows where their states part.',
  ];
  return { code: 'results-differ', message: lines.join('\n') };
}
