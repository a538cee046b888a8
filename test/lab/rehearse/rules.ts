// Small rules for the tests of `rehearse`.
import { ask } from '../../../src/group.ts';
import { rehearse } from '../../../src/rehearse.ts';

export const DUEL = { members: ['anna', 'ben'] };
export const ALONE = { members: ['anna'] };
export const LONGEST_TIMEOUT_MS = 2 ** 31 - 1;

export const numberOf = (group) => group.members.indexOf(group.name);
export const namesOf = (n) => Array.from({ length: n }, (_, at) => `m${at}`);

/** Asks, and answers with `value` at once. */
export const bid = (group, topic, value, more = {}) =>
  ask(group, topic, { timeoutMs: 5_000, onChange: ({ answer }) => void answer?.(value), ...more });

export const best = ({ answers }) => [...answers].sort(([, a], [, b]) => b - a)[0][0];

/** Rules of one sealed question, which give the names of those who answered. `dan` is that member's `onChange`. */
export const poll =
  (dan = ({ answer }, _player) => answer(3), timeoutMs = 60_000) =>
  async (group, player) => {
    const onChange = (question) =>
      question.answer && (group.name === 'dan' ? dan(question, player) : question.answer(3));
    const { answers } = await ask(group, 'poll', { sealed: true, timeoutMs, onChange });
    return [...answers.keys()].join();
  };

export const resultOf = async (rules, options = {}) => (await rehearse(rules, options)).result;

export const failureOf = (rules, options = {}) =>
  rehearse(rules, options).then(
    () => Promise.reject(new Error('the rehearsal has passed')),
    (error) => error,
  );
