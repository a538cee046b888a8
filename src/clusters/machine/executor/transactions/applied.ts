import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import type { Signal } from '../../../../base/signal.ts';
import { jsonInOrder } from '../../../../proof/outcome.ts';
import { readText } from '../json/flat-json.ts';
import type { Verdict } from '../model/leaves.ts';
import type { MachinePlatform } from '../model/platform.ts';
import { REFUSED } from '../model/refusal.ts';
import type { Revision } from '../model/revision.ts';
import type { Outcome, QueryOutput, RulesWarning } from '../model/steps.ts';
import type { Warn } from '../rules/plain-values.ts';
import type { KeyUse } from '../state/kept-keys.ts';
import type { KeyMemory } from '../state/key-memory.ts';
import type { PendingState } from '../state/pending.ts';

/** The services that a `Machine` shares with its components, such as `Transactor`, `Deployer` and `AgreedTime`. */
export interface Parts {
  readonly name: string;
  readonly state: PendingState;
  readonly keys: KeyMemory;
  readonly platform: MachinePlatform;
  readonly warn: Warn;
  readonly log: (text: string) => void;
  readonly onQuery?: ((output: QueryOutput) => void) | undefined;
  readonly onOutdatedRead?: ((warning: RulesWarning) => void) | undefined;
  /** Returns the machine's current revision: the version of quorumcast's own behaviour, such as its read limits. */
  readonly revision: () => Revision;
  /** Fires when the machine is discarded. */
  readonly signal: Signal;
  /** Set for a dry run, which must not delay real commands. */
  readonly isDry?: true;
}

/** The result of applying one command, under either form of rules. */
export interface Applied extends Verdict {
  /** The command as JSON. */
  readonly input: string;
  /** The work that the command adds to the next seal, roughly in bytes written. */
  readonly work: number;
  /** The cost of the command's reads, in the same unit as `work`. */
  readonly readWork?: number;
  /** The fuel that the call used. Undefined unless it ran in the sandbox. */
  readonly fuel?: number | undefined;
  /** Set if a client command was rejected without a final outcome, so that it gets no entry in the outcome log. */
  readonly hasNoEntry?: true;
  /** Set only at the member that submitted the command, because errors are costly to create. */
  readonly outcome?: Outcome | undefined;
}

/** The base cost of a command, charged even if it is empty and writes nothing. */
export const COMMAND_WORK = 64;

/** Builds the result for a command that the machine refuses without calling the rules. */
export function refused(input: string, code: string, error: (() => unknown) | false): Applied {
  const outcome = error === false ? undefined : { accepted: false as const, code, error: error() };
  return { input, accepted: false, output: code, writes: '', work: COMMAND_WORK + input.length, outcome };
}

/** Builds the result for a command whose idempotency key was seen before. `digest` is the digest of the new command. */
export function repetitionOf(known: KeyUse, digest: string, input: string, isOwn: boolean): Applied {
  if (known.command !== digest) return refused(input, REFUSED.conflict, isOwn && conflict);
  const { accepted, output } = known;
  const work = COMMAND_WORK + input.length;
  if (output === undefined) {
    const outcome = isOwn ? ({ accepted: true, result: undefined, resultGone: true } as const) : undefined;
    return { input, accepted, output: '', writes: '', repeated: true, resultGone: true, work, outcome };
  }
  if (!accepted) return { ...refused(input, output, isOwn && refusedBefore), repeated: true };
  const outcome = isOwn ? { accepted, result: readText(output) } : undefined;
  return { input, accepted, output, writes: '', repeated: true, work, outcome };
}

/**
 * Returns the JSON that earlier releases hash for an idempotency key. Their JSON differs from `sorted` only in putting
 * numeric field names first.
 */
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
      hint: 'use a new key to have the rules run it again',
    },
  );
}

/** Returns whether the value is a promise. If so, ignores its rejection, which would otherwise crash every member. */
export function silence(value: unknown): boolean {
  if (typeof value !== 'object' || Object.prototype.toString.call(value) !== '[object Promise]') return false;
  (value as { catch(handler: () => void): unknown }).catch(() => undefined);
  return true;
}
