import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../../base/reason.ts';
import { writeExact } from '../json/exact-rows.ts';
import { readText, writeFlat } from '../json/flat-json.ts';
import { isJsonWithin } from '../json/json-limits.ts';
import {
  classOf,
  type Inspection,
  inspect,
  isAlike,
  type Loss,
  type LossKind,
  lossOf,
} from '../json/json-losses.ts';
import { PLAIN_DEPTH_MAX } from '../model/messages.ts';
import type { RulesWarning } from '../model/steps.ts';
import type { PlainRules } from './check-rules.ts';

/** Reports a warning, at most once for each topic. */
export type Warn = (topic: string, warning: RulesWarning) => void;

const MIB = 1_048_576;
/** The maximum length of a plain state as JSON, and the length above which a warning is given. */
export const PLAIN_LENGTH_MAX = 256 * MIB;
export const PLAIN_LENGTH_WARNING = 8 * MIB;
/** The nesting limit of a plain-object state. It leaves room to store the deepest allowed command a few levels down. */
export const STATE_DEPTH_MAX = PLAIN_DEPTH_MAX + 100;

/** The kinds of values that neither JSON nor `writeFlat` can represent. */
const UNWRITABLE: readonly LossKind[] = ['cycle', 'instance', 'opaque', 'function', 'accessor'];
/** The kinds of values that `writeFlat` can represent, but JSON cannot. */
const NEEDS_FLAT: readonly LossKind[] = [
  'collection',
  'heir',
  'bigint',
  'date',
  'non-finite',
  'undefined-item',
  'deep',
];
/** The kinds of values that only `writeExact` keeps. */
const NEEDS_EXACT: readonly LossKind[] = ['shared', 'undefined-field', 'minus-zero', 'no-prototype'];
/** A command that contains one of these kinds of values is rejected, because it would lose data when sent as JSON. */
const VANISHING: readonly LossKind[] = ['cycle', 'deep', 'collection', 'opaque', 'non-finite'];
const SAVE_HINT = 'or convert it in `save` and `load`';

/** The text of a plain state, or the error that prevented it. `length` is the cost of the attempt. */
export type SavedText =
  | { readonly text: string; readonly length: number }
  | { readonly text?: undefined; readonly length: number; readonly error: QuorumcastError };

/** Encodes the state, and warns about the parts that the text would change. With `isExact` it uses `writeExact` where needed. */
export function stateText(
  name: string,
  rules: PlainRules,
  state: unknown,
  warn: Warn,
  isExact: boolean,
  refusesAccessors = isExact,
): SavedText {
  const unsavable = (length: number, why: string, hint: string, cause?: unknown): SavedText => ({
    length: Math.min(length, PLAIN_LENGTH_MAX),
    error: new QuorumcastError('ERR_USAGE', `the state machine "${name}" cannot save its state: ${why}`, {
      hint,
      cause,
    }),
  });
  const tooLarge = (): SavedText =>
    unsavable(PLAIN_LENGTH_MAX, `it is above the limit of ${PLAIN_LENGTH_MAX / MIB} MiB`, MOVE_HINT);
  try {
    const saved = rules.save === undefined ? state : rules.save(state);
    const root = rules.save ? 'save(state)' : 'state';
    // Without `load`, a getter would turn into a fixed value at a restart or a throw.
    const found = inspect(
      saved,
      root,
      STATE_DEPTH_MAX,
      PLAIN_LENGTH_MAX,
      refusesAccessors && rules.load === undefined,
    );
    if (found.length > PLAIN_LENGTH_MAX) return tooLarge();
    const isJson = lossOf(found, [...UNWRITABLE, ...NEEDS_FLAT]) === undefined;
    const needsExact = isExact && (found.hasLocked || lossOf(found, NEEDS_EXACT) !== undefined);
    const exact = needsExact && lossOf(found, UNWRITABLE) === undefined ? writeExact(saved) : undefined;
    const json =
      exact !== undefined && (isJson || restores(rules, state, exact))
        ? undefined
        : isJson
          ? (JSON.stringify(saved) ?? '')
          : revivedJson(rules, state, saved, found);
    const fatal = json === undefined ? lossOf(found, UNWRITABLE) : undefined;
    if (fatal !== undefined)
      return unsavable(found.length, `${fatal.path} ${fatal.what}`, `${fatal.wayOut}; ${SAVE_HINT}`);
    for (const [kind, loss] of found.losses) {
      const isRevived = json !== undefined && (NEEDS_FLAT.includes(kind) || UNWRITABLE.includes(kind));
      const isKept = isExact && json === undefined && NEEDS_EXACT.includes(kind);
      if (
        !isRevived &&
        !isKept &&
        !(rules.load !== undefined && (kind === 'no-prototype' || kind === 'data-class'))
      )
        warn(`state ${kind}`, lossWarning(name, loss, `${loss.wayOut}; ${SAVE_HINT}`));
    }
    const text = json ?? exact ?? (isExact ? writeExact(saved) : writeFlat(saved));
    if (text.length > PLAIN_LENGTH_MAX) return tooLarge();
    if (text.length > PLAIN_LENGTH_WARNING) warn('size', sizeWarning(name, text.length));
    return { text, length: text.length };
  } catch (cause) {
    return unsavable(
      0,
      reasonOf(cause),
      'fix `save`, and start again: the commands since the last saved state are then applied again',
      cause,
    );
  }
}

/**
 * Returns the state's JSON if `load` restores the state from it fully, for example by reviving dates. Otherwise returns
 * undefined.
 */
function revivedJson(
  rules: PlainRules,
  state: unknown,
  saved: unknown,
  found: Inspection,
): string | undefined {
  if (rules.load === undefined || lossOf(found, ['cycle', 'deep']) !== undefined) return undefined;
  try {
    const json = JSON.stringify(saved);
    return restores(rules, state, json) ? json : undefined;
  } catch {
    return undefined;
  }
}

/** Whether the rules have a `load` that restores the state from this text. */
function restores(rules: PlainRules, state: unknown, text: string): boolean {
  try {
    return rules.load !== undefined && isAlike(state, rules.load(readText(text)));
  } catch {
    return false;
  }
}

const MOVE_HINT =
  'move over to `transact`, whose state is on disk: docs/clusters/guides/functions.md#from-a-plain-object-to-transact';

function sizeWarning(name: string, length: number): RulesWarning {
  return {
    code: 'QUORUMCAST_STATE_SIZE',
    message: `the state machine "${name}" has ${Math.round(length / MIB)} MiB in one object: saving it blocks the node, and fails above ${PLAIN_LENGTH_MAX / MIB} MiB`,
    hint: MOVE_HINT,
  };
}

function lossWarning(name: string, { path, what }: Loss, hint: string): RulesWarning {
  return { code: 'QUORUMCAST_JSON', message: `in the state machine "${name}", ${path} ${what}`, hint };
}

/**
 * Returns the JSON of a command.
 * @throws QuorumcastError ERR_USAGE if data would be lost, or no member could apply the command
 */
export function commandText(name: string, command: unknown, warn: Warn): string {
  const refuse = (why: string, hint: string): QuorumcastError =>
    new QuorumcastError('ERR_USAGE', `the command cannot be written as JSON: ${why}`, { hint });
  const general = 'a command consists of objects, lists, texts, numbers, true, false and null';
  const found = inspect(command, 'command', PLAIN_DEPTH_MAX, PLAIN_LENGTH_MAX);
  const vanishing = lossOf(found, VANISHING);
  if (vanishing !== undefined) throw refuse(`${vanishing.path} ${vanishing.what}`, vanishing.wayOut);
  let json: string | undefined;
  try {
    json = JSON.stringify(command);
  } catch (cause) {
    const loss = found.losses.get('bigint');
    throw loss ? refuse(`${loss.path} ${loss.what}`, loss.wayOut) : refuse(reasonOf(cause), general);
  }
  if (json === undefined) throw refuse(`it is ${typeof command}`, general);
  // `inspect` does not see what `toJSON` returns, so the depth is checked again.
  if (
    json.length > 2 * PLAIN_DEPTH_MAX &&
    found.losses.size > 0 &&
    !isJsonWithin(JSON.parse(json), PLAIN_DEPTH_MAX)
  )
    throw refuse(`it is nested more than ${PLAIN_DEPTH_MAX} levels deep`, 'flatten it, or send it as a text');
  const changed = lossOf(found, ['date', 'heir', 'instance', 'function', 'undefined-item']);
  if (changed !== undefined) warn('command', lossWarning(name, changed, changed.wayOut));
  return json;
}

/**
 * Encodes a result for the outcome log and for repetitions of its command. The text is JSON whenever possible, as in
 * earlier releases. The submitter gets the result itself, not this text.
 */
export function resultText(name: string, result: unknown, warn: Warn): string {
  if (result === undefined) return '';
  if (typeof result === 'string' || typeof result === 'boolean' || Number.isFinite(result))
    return JSON.stringify(result);
  try {
    const found = inspect(result, 'result', STATE_DEPTH_MAX, PLAIN_LENGTH_MAX);
    const loss = lossOf(found, [...UNWRITABLE, ...NEEDS_FLAT]);
    if (loss !== undefined)
      warn(
        'result',
        lossWarning(name, loss, `receipts and repeated commands have the result as JSON. ${loss.wayOut}`),
      );
    if (found.length > PLAIN_LENGTH_MAX || found.losses.has('cycle')) return '';
    if (lossOf(found, ['bigint', 'deep']) === undefined) return JSON.stringify(result) ?? '';
    return lossOf(found, UNWRITABLE) === undefined ? writeFlat(result) : '';
  } catch {
    // A getter or `toJSON` of the result has thrown. That happens at every member, so all record the empty text.
    return '';
  }
}

/** Copies the lists and plain objects in a result: they may be part of the state, which later commands change. */
export function detached(result: unknown): unknown {
  const copies = new Map<object, object>();
  const copyOf = (part: unknown): unknown => {
    if (typeof part !== 'object' || part === null) return part;
    const kind = classOf(part) ?? 'Object';
    if (kind !== 'Object' && kind !== 'Array') return part;
    if (!copies.has(part))
      copies.set(
        part,
        kind === 'Array' ? new Array((part as unknown[]).length) : Object.create(Object.getPrototypeOf(part)),
      );
    return copies.get(part);
  };
  const root = copyOf(result);
  for (const [original, copy] of copies)
    for (const [name, part] of Object.entries(original))
      Object.defineProperty(copy, name, {
        value: copyOf(part),
        enumerable: true,
        writable: true,
        configurable: true,
      });
  return root;
}
