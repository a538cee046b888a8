// The three steps of a phase: their values, the rule of each, and which messages are valid in it.

import type { Bit } from '../../../base/bit.ts';
import type { Committee } from '../../../base/committee/committee.ts';

/** The steps of a phase. */
export type Step = 1 | 2 | 3;

export const STEPS: readonly Step[] = [1, 2, 3];

/**
 * The value of a step message: a plain bit, or, in step 3 only, a flagged bit (d,v): "more than n/2 sent v". 0 and 1 are
 * plain, 2 and 3 are (d,0) and (d,1).
 */
export type StepValue = 0 | 1 | 2 | 3;

/** Number of possible values in a step. */
export function valuesOf(step: Step): number {
  return step === 3 ? 4 : 2;
}

/** (d, bit). */
export function flagged(bit: Bit): StepValue {
  return bit === 0 ? 2 : 3;
}

export function isFlagged(value: StepValue): boolean {
  return value >= 2;
}

/** The bit of a value, flagged or not. */
export function bitOf(value: StepValue): Bit {
  return value === 0 || value === 2 ? 0 : 1;
}

/** How many members said each value: plain 0, plain 1, (d,0), (d,1). */
export type Counts = readonly [number, number, number, number];

export function total([zero, one, flaggedZero, flaggedOne]: Counts): number {
  return zero + one + flaggedZero + flaggedOne;
}

/** Step 1: the majority of n-f messages; 0 if both are said as often. */
export function afterStep1([zero, one]: Counts): Bit {
  return one > zero ? 1 : 0;
}

/** Step 2: (d,v) if more than n/2 members sent v, otherwise this member's previous value. */
export function afterStep2({ quorums }: Committee, [zero, one]: Counts, own: Bit): StepValue {
  if (zero >= quorums.moreThanHalf) return flagged(0);
  if (one >= quorums.moreThanHalf) return flagged(1);
  return own;
}

/** The result of step 3 for n-f messages. */
export type Step3Result =
  /** More than 2f say (d,v): v is decided. */
  | { readonly kind: 'decide'; readonly value: Bit }
  /** More than f members flagged it: one of them is correct, so a member may have decided it. */
  | { readonly kind: 'adopt'; readonly value: Bit }
  /** No member can have decided. */
  | { readonly kind: 'toss' };

/** Step 3. [Bracha 1987, Figure 4] */
export function afterStep3({ quorums }: Committee, [, , flaggedZero, flaggedOne]: Counts): Step3Result {
  const value: Bit = flaggedOne > flaggedZero ? 1 : 0;
  const count = Math.max(flaggedZero, flaggedOne);
  if (count >= quorums.marksToDecide) return { kind: 'decide', value };
  if (count >= quorums.marksToAdopt) return { kind: 'adopt', value };
  return TOSS;
}

const TOSS: Step3Result = { kind: 'toss' };

/**
 * Whether a message can be what a correct member says after some n-f of the valid messages of the step before it.
 * [Bracha 1987, the sets VALID] Each is a closed form of "there is a set of n-f valid messages for which the step
 * yields this value"; `test/bracha87/validation.long.test.ts` compares it with looking at all sets, n = 4 to 13. Each can
 * only become true as messages are added, never false again.
 */

/** A step-2 message `value`, given the valid step-1 messages. */
export function validInStep2(committee: Committee, before: Counts, value: Bit): boolean {
  const { correct, majorityZero, majorityOne } = committee.quorums;
  if (total(before) < correct) return false;
  const [zero, one] = before;
  return value === 0 ? zero >= majorityZero : one >= majorityOne;
}

/**
 * A step-3 message `value`, given the valid step-2 messages. `own`: the valid step-2 value of the same sender, if there
 * is one.
 */
export function validInStep3(
  committee: Committee,
  before: Counts,
  value: StepValue,
  own: Bit | undefined,
): boolean {
  const { correct, moreThanHalf } = committee.quorums;
  if (total(before) < correct) return false;
  const [zero, one] = before;
  const bit = bitOf(value);
  if (isFlagged(value)) return (bit === 0 ? zero : one) >= moreThanHalf;
  const undecided = Math.min(zero, moreThanHalf - 1) + Math.min(one, moreThanHalf - 1) >= correct;
  return undecided && own === bit;
}

/** A step-1 message `value` of the next phase, given the valid step-3 messages. */
export function validInNextStep1(committee: Committee, before: Counts, value: Bit): boolean {
  const { correct, marksToAdopt } = committee.quorums;
  if (total(before) < correct) return false;
  const [zero, one, flaggedZero, flaggedOne] = before;
  if ((value === 0 ? flaggedZero : flaggedOne) >= marksToAdopt) return true;
  // A member with too few flags of either bit tosses a coin, so any value is possible.
  const few = marksToAdopt - 1;
  return zero + one + Math.min(flaggedZero, few) + Math.min(flaggedOne, few) >= correct;
}
