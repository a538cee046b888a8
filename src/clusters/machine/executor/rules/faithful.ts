// Checks that a plain object comes back from its text without a visible loss: src/clusters/machine/executor/README.md#undoing-a-throw.
import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../../base/reason.ts';
import { readText } from '../json/flat-json.ts';
import { type Inspection, inspect, isAlike, lossOf } from '../json/json-losses.ts';
import type { PlainRules } from './check-rules.ts';
import { PLAIN_LENGTH_MAX, STATE_DEPTH_MAX } from './plain-values.ts';

const RESTORE_HINT = '`save` and `load` together must restore all of the state, with its classes';

const SHAPE_HINT =
  '`load` must share and freeze the same objects as the state, and give them the same prototypes and hidden properties';

function errorOf(name: string, why: string, hint: string, cause?: unknown): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', `the state machine "${name}" cannot save its state: ${why}`, {
    hint,
    cause,
  });
}

/** Returns an error if what loads from `text`, the exact text of `state`, visibly lacks something. */
export function unfaithfulError(
  name: string,
  rules: PlainRules,
  state: unknown,
  text: string,
): QuorumcastError | undefined {
  try {
    const found = inspected(state);
    if (rules.load === undefined) {
      const loss = lossOf(found, ['data-class', 'hidden']);
      if (loss !== undefined)
        return errorOf(name, `${loss.path} ${loss.what}`, `${loss.wayOut}; or restore it in \`load\``);
      if (rules.save === undefined) return undefined;
    }
    const saved = readText(text);
    const loaded = rules.load === undefined ? saved : rules.load(saved);
    const other = 'it would be loaded as another state';
    if (!isAlike(state, loaded, true)) return errorOf(name, other, RESTORE_HINT);
    if (lacksTraitOf(found, loaded)) return errorOf(name, other, SHAPE_HINT);
    if (rules.save === undefined) return undefined;
    // Private fields and closures show only in what `save` returns.
    return isAlike(rules.save(state), rules.save(loaded), true)
      ? undefined
      : errorOf(name, other, RESTORE_HINT);
  } catch (cause) {
    return errorOf(name, `it cannot be loaded again: ${reasonOf(cause)}`, RESTORE_HINT, cause);
  }
}

function inspected(state: unknown): Inspection {
  return inspect(state, 'state', STATE_DEPTH_MAX, PLAIN_LENGTH_MAX, false, true);
}

/** Whether the state had something that `isAlike` ignores, such as shared objects, and `loaded` has none of it. */
function lacksTraitOf({ losses, hasLocked }: Inspection, loaded: unknown): boolean {
  const kinds = (['shared', 'no-prototype', 'hidden'] as const).filter((kind) => losses.has(kind));
  if (kinds.length === 0 && !hasLocked) return false;
  const left = inspected(loaded);
  return (hasLocked && !left.hasLocked) || kinds.some((kind) => !left.losses.has(kind));
}
