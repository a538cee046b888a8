// Dispatches a command to the rules' `transact`, which is either one function or an object with a function for each
// `type` of command. `sandbox/prelude.ts` does the same for rules that run in the sandbox.
import type { TransactContext, Transaction, TransactRules } from './rules.ts';

type Transact = TransactRules['transact'];

/** Rules with either form of `transact`. */
export interface FunctionRules extends Omit<TransactRules, 'transact'> {
  readonly transact: Transact | Readonly<Record<string, Transact>>;
}

/** Calls the function that applies this command. */
export function callTransact(
  rules: FunctionRules,
  tx: Transaction,
  command: unknown,
  context: TransactContext,
): unknown {
  if (typeof rules.transact === 'function') return rules.transact(tx, command, context);
  // The errors for an unknown type must keep the same texts as in `sandbox/prelude.ts`, which cannot change.
  const { type } = Object(command);
  if (typeof type !== 'string') throw new TypeError('the command has no `type` that is a string');
  if (!Object.hasOwn(rules.transact, type))
    throw new TypeError(`\`transact\` has no function for the type "${type}"`);
  return rules.transact[type]?.(tx, command, context);
}

/** Returns the source text of `transact`, for fingerprints. */
export function transactSource({ transact }: FunctionRules): string {
  return String(typeof transact === 'function' ? transact : Object.entries(transact));
}
