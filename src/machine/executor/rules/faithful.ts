// Checks that a plain object comes back from its text as it was: src/machine/executor/README.md#undoing-a-throw.
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import { readText } from '../json/flat-json.ts';
import { inspect, isAlike, lossOf } from '../json/json-losses.ts';
import { fieldsText, hasSameShape, mendFields } from '../json/shapes.ts';
import type { PlainRules } from './check-rules.ts';
import { PLAIN_LENGTH_MAX, STATE_DEPTH_MAX } from './plain-values.ts';

const RESTORE_HINT = '`save` and `load` together must restore all of the state, with its classes';

const SHAPE_HINT =
  '`load` must share and freeze the same objects as the state, and give them the same prototypes and hidden properties';

/** The error of a `save` that has changed its argument. */
export function changingSaveError(name: string): QuorumcastError {
  return errorOf(name, '`save` changes the state', 'let `save` work on a copy, as in `[...list].sort()`');
}

function errorOf(name: string, why: string, hint: string, cause?: unknown): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', `the state machine "${name}" cannot save its state: ${why}`, {
    hint,
    cause,
  });
}

/**
 * Returns what `mendFields` needs to make `state` of what loads from `text`, its exact text. Returns an error if a restart or a
 * throw would turn it into something else nevertheless.
 */
export function faithfulFields(
  name: string,
  rules: PlainRules,
  state: unknown,
  text: string,
): string | QuorumcastError {
  try {
    if (rules.load === undefined) {
      const found = inspect(state, 'state', STATE_DEPTH_MAX, PLAIN_LENGTH_MAX, false, true);
      const loss = lossOf(found, ['data-class', 'hidden']);
      if (loss !== undefined)
        return errorOf(name, `${loss.path} ${loss.what}`, `${loss.wayOut}; or restore it in \`load\``);
      if (rules.save === undefined) return '';
    }
    const saved = readText(text);
    const loaded = rules.load === undefined ? saved : rules.load(saved);
    const other = 'it would be loaded as another state';
    if (!isAlike(state, loaded, true)) return errorOf(name, other, RESTORE_HINT);
    const fields = fieldsText(state, loaded);
    mendFields(loaded, fields);
    if (!hasSameShape(state, loaded)) return errorOf(name, other, SHAPE_HINT);
    if (rules.save === undefined) return fields;
    // Private fields and closures show only in what `save` returns.
    const [ours, theirs] = [rules.save(state), rules.save(loaded)];
    return isAlike(ours, theirs, true) && hasSameShape(ours, theirs)
      ? fields
      : errorOf(name, other, RESTORE_HINT);
  } catch (cause) {
    return errorOf(name, `it cannot be loaded again: ${reasonOf(cause)}`, RESTORE_HINT, cause);
  }
}
