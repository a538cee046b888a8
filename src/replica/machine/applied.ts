import { QuorumcastError } from '../../base/index.ts';
import { jsonInOrder } from '../../proof/index.ts';
import { readText } from './flat-json.ts';
import type { KeyMemory, Remembered } from './key-memory.ts';
import type { Verdict } from './leaves.ts';
import type { PendingState } from './pending.ts';
import type { Warn } from './plain-values.ts';
import type { MachinePlatform } from './platform.ts';
import { REFUSED } from './refusal.ts';
import type { Revision } from './revision.ts';
import type { Outcome } from './steps.ts';

/** What a machine lends to the form of rules that it runs. */
export interface Parts {
  readonly name: string;
  readonly state: PendingState;
  readonly keys: KeyMemory;
  readonly platform: MachinePlatform;
  readonly warn: Warn;
  readonly log: (text: string) => void;
  /** Returns the revision in force. */
  readonly revision: () => Revision;
}

/** What came of a command, in either form. */
export interface Applied extends Verdict {
  /** The JSON of the command. */
  readonly input: string;
  /** What it adds to the next seal, about in bytes. */
  readonly work: number;
  /** What its reads have cost, in the same unit. */
  readonly readWork?: number;
  /** It was turned away, and gets no entry in the outcome log. */
  readonly hasNoEntry?: true;
  /** Only at the member that submitted it: errors are costly to make. */
  readonly outcome?: Outcome | undefined;
}

/** What a command costs even if it is empty and writes nothing. */
export const COMMAND_WORK = 64;

/** A command that the machine refuses without asking the rules. */
export function refused(input: string, code: string, error: (() => unknown) | false): Applied {
  const outcome = error === false ? undefined : { accepted: false as const, code, error: error() };
  return { input, accepted: false, output: code, writes: '', work: COMMAND_WORK + input.length, outcome };
}

/** The answer to a command whose key is known. `digest`: of this command. */
export function repetitionOf(known: Remembered, digest: string, input: string, isOwn: boolean): Applied {
  if (known.command !== digest) return refused(input, REFUSED.conflict, isOwn && conflict);
  const { accepted, output } = known;
  if (!accepted) return { ...refused(input, output, isOwn && refusedBefore), repeated: true };
  const outcome = isOwn ? { accepted, result: readText(output) } : undefined;
  return { input, accepted, output, writes: '', repeated: true, work: COMMAND_WORK + input.length, outcome };
}

/** The text whose digest released replicas keep. It differs from `sorted` where names are numbers, which it puts first. */
export function releasedJson(command: unknown, sorted: string): string {
  if (!/"\d+":/.test(sorted)) return sorted;
  return jsonInOrder(command, (object) =>
    Object.keys(Object.fromEntries(Object.entries(object).sort(([a], [b]) => (a < b ? -1 : 1)))),
  );
}

function conflict(): QuorumcastError {
  return new QuorumcastError('ERR_IDEMPOTENCY_CONFLICT', 'the idempotency key was used for another command', {
    hint: 'use a new key for a new command',
  });
}

function refusedBefore(): QuorumcastError {
  return new QuorumcastError(
    'ERR_REFUSED',
    'the command with this key was refused when it was first submitted',
    {
      hint: 'use a new key to have it judged again',
    },
  );
}

/** Returns whether this is a promise, and keeps its rejection from ending the processes of all members. */
export function silence(value: unknown): boolean {
  if (typeof value !== 'object' || Object.prototype.toString.call(value) !== '[object Promise]') return false;
  (value as { catch(handler: () => void): unknown }).catch(() => undefined);
  return true;
}
