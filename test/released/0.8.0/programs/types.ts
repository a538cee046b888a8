// The new types, as a program uses them. Compiled, never run.
import { type AskOptions, type AskResult, ask, type Group, type GroupStatus, type Question } from 'quorumcast/group';
import type { SignInOptions } from 'quorumcast/sign-in';

// Written by hand, as in a user's tests, so these interfaces can gain no required member.
export const closed: Question<string> = { topic: 'lunch', awaited: [], dueAt: undefined, own: undefined, answer: undefined };
export const result: AskResult<number> = { index: 1, answers: new Map([['anna', 1]]) };
export const least: AskOptions = { timeoutMs: 1 };
export const quota: GroupStatus['quota'] = { totalBytes: 2, leftBytes: 1, exhausted: ['anna'] };
export const arrival: Pick<SignInOptions, 'arrivalUri'> = { arrivalUri: 'https://app.example/back' };

declare const LENGTH: { '~standard': { version: 1; vendor: string; validate(value: unknown): { value: number }; types?: { input: string; output: number } } };

export async function play(group: Group, signal: AbortSignal): Promise<unknown[]> {
  const { answers, index } = await ask(group, 'word', {
    from: group.members, sealed: true, timeoutMs: 1_000, schema: LENGTH, signal,
    async onChange({ topic, awaited, dueAt, own, answer }) {
      const numbers: (number | undefined)[] = [dueAt, own];
      await answer?.(topic + awaited.join() + numbers.join());
    },
  });
  const lengths: Map<string, number> = answers;
  const typed: AskResult<boolean> = await ask<boolean>(group, 'again', { timeoutMs: 1, from: undefined, sealed: undefined });
  return [lengths, index + typed.index, group.status().quota?.exhausted.includes(group.name)];
}
