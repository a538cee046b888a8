// Six digits, the wait for them, and the way to the long code. Only a tap leads there, so that a liar cannot make it look usual.

import type { ComponentChild } from 'preact';
import { useState } from 'preact/hooks';
import type { ShortCode } from '../table/checks.ts';
import type { People } from '../texts/grammar.ts';
import { useTexts } from './frame.tsx';
import { withoutDigits } from './numerals.ts';
import { Action, useHasLasted } from './parts.tsx';
import { isolated, sentences } from './words.ts';

/** Twice as long as the digits take at a large table. */
const PATIENCE_MS = 10_000;

export interface Comparison extends ShortCode {
  /** Whether this person has chosen the long code. It then has no `digits`. */
  readonly isLong: boolean;
  /** Whether the digits cannot come, or are overdue. */
  readonly isLacking: boolean;
  setLong(isLong: boolean): void;
}

export function useComparison(code: ShortCode): Comparison {
  const [isLong, setLong] = useState(false);
  const isOverdue = useHasLasted(code.isComing, PATIENCE_MS);
  const isLacking = code.digits === undefined && (isOverdue || !code.isComing);
  return { ...code, digits: isLong ? undefined : code.digits, isLong, isLacking, setLong };
}

/** Such as "482 913", on one line. */
export const spaced = (digits: string): string => `${digits.slice(0, 3)}\u00a0${digits.slice(3)}`;

/** For the names of a list that may be false. */
export const namesOf = (names: readonly string[]): People => names.map(withoutDigits).map(isolated);

export function Digits({ value }: { readonly value: string }): ComponentChild {
  return (
    <code className="digits" translate={false}>
      {spaced(value)}
    </code>
  );
}

/** The digits, or in their place why there are none. */
export function DigitsOrWait({ comparison }: { readonly comparison: Comparison }): ComponentChild {
  const t = useTexts();
  const { digits, isLong, isLacking, isComing, missing } = comparison;
  if (isLong) return null;
  let text = digits === undefined ? t.makingDigits : '';
  if (isLacking)
    text = sentences(
      t,
      t.noDigits,
      isComing && missing.length > 0 && t.heldUpBy(namesOf(missing)),
      t.sayNone,
    );
  return (
    <>
      {digits !== undefined && <Digits value={digits} />}
      <p role="status" className={isLacking ? 'note' : 'aside'}>
        {text}
      </p>
    </>
  );
}

/** Changes between digits and the long code. It offers nothing while the digits are due. */
export function OtherWay({ comparison }: { readonly comparison: Comparison }): ComponentChild {
  const t = useTexts();
  const { digits, isLong, isLacking, setLong } = comparison;
  if (isLong ? isLacking : digits === undefined && !isLacking) return null;
  let text = isLacking ? t.compareLong : t.somebodyHasNone;
  if (isLong) text = t.backToDigits;
  return (
    <Action look={isLacking ? 'plain' : 'quiet'} run={() => setLong(!isLong)}>
      {text}
    </Action>
  );
}
