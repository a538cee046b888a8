import type { Committee } from './committee.ts';
import { thresholdsOf } from './thresholds.ts';

/**
 * Returns the answers that f+1 members have given, so that at least one correct member vouches for each. Pass at most
 * one answer per member. Two answers are equal if their keys are. The result has the first answer of each such group,
 * in the given order.
 */
export function agreedAnswers<Answer>(
  committee: Committee,
  answers: Iterable<Answer>,
  keyOf: (answer: Answer) => unknown = (answer) => answer,
): Answer[] {
  const { witnesses } = thresholdsOf(committee);
  const groups = new Map<unknown, { readonly first: Answer; count: number }>();
  for (const answer of answers) {
    const key = keyOf(answer);
    const group = groups.get(key) ?? { first: answer, count: 0 };
    group.count += 1;
    groups.set(key, group);
  }
  return [...groups.values()].flatMap(({ first, count }) => (count >= witnesses ? [first] : []));
}

/** Returns the items that are in the lists of f+1 members. A member that repeats an item counts once. */
export function agreedItems(committee: Committee, lists: Iterable<Iterable<string>>): string[] {
  const items = [...lists].flatMap((list) => [...new Set(list)]);
  return agreedAnswers(committee, items);
}
