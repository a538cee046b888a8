import type { AttackerFactory } from '../world/attacker.ts';

/** A late leader is up to 2^this times 25 ms late: from less than any deadline to more than the first one. */
const DOUBLINGS_MAX = 6;

/** Leads each of its rounds late by the same time, which is drawn once. The worst time is just below the deadline. */
export const lateLeader: AttackerFactory = ({ prng }) => {
  const fromMs = 25 << prng.below(DOUBLINGS_MAX);
  const lateMs = fromMs + prng.below(fromMs);
  return { participant: (honest) => honest, markDelayMs: (leads) => (leads ? lateMs : 0) };
};

/** Votes and broadcasts, and leaves the order to the others. */
export const noMarks: AttackerFactory = () => ({
  participant: (honest) => honest,
  markDelayMs: () => Number.POSITIVE_INFINITY,
});
