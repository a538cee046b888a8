// Checks that a plain object comes back from its text as it was: src/machine/executor/README.md#undoing-a-throw.
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import { readText } from '../json/flat-json.ts';
import { inspect, isAlike, lossOf } from '../json/json-losses.ts';
import type { PlainRules } from './check-rules.ts';
import { PLAIN_LENGTH_MAX, STATE_DEPTH_MAX } from './plain-values.ts';

const RESTORE_HINT = '`save` and `load` together must restore all of the state, with its classes';

/** Returns an error if a restart or a throw would turn `state` into something else. `text` is its exact text. */
export function unfaithfulError(
  name: string,
  rules: PlainRules,
  state: unknown,
  text: string,
): QuorumcastError | undefined {
  const errorOf = (why: string, hint: string, cause?: unknown): QuorumcastError =>
    new QuorumcastError('ERR_USAGE', `the state machine "${name}" cannot save its state: ${why}`, {
      hint,
      cause,
    });
  try {
    if (rules.load === undefined) {
      const found = inspect(state, 'state', STATE_DEPTH_MAX, PLAIN_LENGTH_MAX, false, true);
      const loss = lossOf(found, ['data-class', 'hidden']);
      if (loss !== undefined)
        return errorOf(`${loss.path} ${loss.what}`, `${loss.wayOut}; or restore it in \`load\``);
      if (rules.save === undefined) return undefined;
    }
    const saved = readText(text);
    const loaded = rules.load === undefined ? saved : rules.load(saved);
    // Private fields and closures show only in what `save` returns.
    const isRestored =
      isAlike(state, loaded, true) &&
      (rules.save === undefined || isAlike(rules.save(state), rules.save(loaded), true));
    return isRestored ? undefined : errorOf('it would be loaded as another state', RESTORE_HINT);
  } catch (cause) {
    return errorOf(`it cannot be loaded again: ${reasonOf(cause)}`, RESTORE_HINT, cause);
  }
}
