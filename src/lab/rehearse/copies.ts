/** Copies of a group in which what it offers to the other layers is changed. */

import { type EarlyResult, INNER, type Inner, innerOf, type WithInner } from '../../group/ask/inner.ts';
import type { AskOptions } from '../../group/ask/types.ts';
import type { JoinedGroup } from '../../group/member/types.ts';

/** Stands before both kinds of question. `ask` puts one of the caller's kind. */
export type AskWrapper = <Result extends EarlyResult>(
  topic: string,
  options: AskOptions,
  ask: (topic: string, options: AskOptions) => Promise<Result>,
) => Promise<Result>;

export function withInner(group: JoinedGroup, fields: Partial<Inner>): JoinedGroup & WithInner {
  return { ...group, [INNER]: { ...innerOf(group, 'rehearse'), ...fields } };
}

export function withAsk(group: JoinedGroup, wrapper: AskWrapper): JoinedGroup {
  const { ask, askEarly } = innerOf(group, 'rehearse');
  return withInner(group, {
    ask: (topic, options) => wrapper(topic, options, ask),
    askEarly: (topic, options) => wrapper(topic, options, askEarly),
  });
}
