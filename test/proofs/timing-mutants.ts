import { LEADERS_PAUSE } from '../campaigns/period-mutants.ts';

export const PAUSE_MS = 2_000;

/** A backlog is full after hundreds of rounds, which the checker would take minutes to follow. In this copy six marks fill it. */
export const SOON_FULL = {
  name: 'members pause after six marks',
  file: 'node/engine/backlog/own-backlog.js',
  find: 'markPauseTicks(ordered) {',
  replace: `markPauseTicks(ordered) { return this.bytes.last - ordered < 6 ? 0 : ${PAUSE_MS / 50};`,
};

/** Faults of timing, each with the duty that it breaks, and the kind of run that shows it. */
export const TIMING_MUTANTS = [
  { ...LEADERS_PAUSE, duty: 'Leads', bad: 'pauses', withinMs: 15_000 },
  {
    name: 'the timeout does not grow',
    file: 'node/engine/ordering/backoff.js',
    find: 'Math.min(doubledMs, earnedMs,',
    replace: 'Math.min(baseMs,',
    duty: 'Waits',
    bad: 'slow proposals',
    withinMs: 2_000,
  },
] as const;
