import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import { isError } from '../../../../base/realm.ts';
import { sortedJson } from '../../../../proof/outcome.ts';
import { quirksOf } from '../../../../protocol/order/versions.ts';
import { isFlat } from '../json/flat-json.ts';
import { ID_DIGITS, type PlainCommand } from '../model/messages.ts';
import { REFUSED } from '../model/refusal.ts';
import type { OrderedMessage } from '../model/steps.ts';
import { SYNCHRONOUS_HINT } from '../rules/check-rules.ts';
import { detached, resultText, type Warn } from '../rules/plain-values.ts';
import type { CommandContext } from '../rules/rules.ts';
import { keyDigest } from '../state/key-memory.ts';
import { type Applied, COMMAND_WORK, releasedJson, repetitionOf, silence } from '../transactions/applied.ts';
import { isStackOverflow } from '../transactions/transaction.ts';
import { KEYS_LENGTH_MAX, rememberedOf } from './plain-keys.ts';
import type { PlainObject } from './plain-object.ts';

/**
 * The work charged for each command of a plain object: that of one write, because the command may have changed
 * anything.
 */
const CHANGE_WORK = 256;

/** Applies a command, unless its idempotency key is known. */
export function applyToObject(
  object: PlainObject,
  { command, key }: PlainCommand,
  { from, index, payload, epoch }: OrderedMessage,
  isOwn: boolean,
): Applied {
  const { name, keys, platform, warn } = object.parts;
  // The command is encoded first, because the rules may modify it.
  const input = sortedJson(command);
  const slot = key === undefined ? undefined : keys.slotOf(keyDigest(platform, key));
  const digest =
    key === undefined ? '' : platform.hexDigest(releasedJson(command, input)).slice(0, ID_DIGITS);
  const known = slot === undefined ? undefined : keys.get(from, slot);
  if (known !== undefined) {
    const repetition = repetitionOf(known, digest, input, isOwn);
    return repetition.accepted ? { ...repetition, output: sortedText(repetition.output) } : repetition;
  }
  const { undo } = object.head;
  const called = call(object, command, { from, index }, !quirksOf(epoch.orderVersion ?? 1).savesLossily);
  const { accepted } = called;
  const text = accepted
    ? resultText(name, called.value, called.isPromise ? () => undefined : warn)
    : REFUSED.exception;
  // The message stays in memory until the next seal, with whatever else its sender has put into it.
  let work = COMMAND_WORK + CHANGE_WORK + (undo === undefined ? input.length : payload.length);
  if (undo !== undefined && !accepted) work += object.undo(undo, called.isPromise !== true);
  else if (undo !== undefined) object.addRedo(undo, { from, index }, payload);
  // Nothing shows whether an accepted command has changed the object.
  const life = quirksOf(epoch.orderVersion ?? 1).forgetsKeys
    ? 'forgetful'
    : accepted || undo === undefined
      ? 'lasting'
      : 'passing';
  if (key !== undefined && slot !== undefined)
    work += keys.add(from, slot, rememberedOf(key, digest, accepted, text), KEYS_LENGTH_MAX, life);
  const mayBeLocal = !accepted && isStackOverflow(called.value);
  const applied = {
    input,
    accepted,
    output: accepted ? sortedText(text) : text,
    writes: '',
    work,
    mayBeLocal,
  };
  if (!isOwn) return applied;
  if (accepted) return { ...applied, outcome: { accepted, result: detached(called.value) } };
  return { ...applied, outcome: { accepted, code: text, error: called.value } };
}

function call(
  object: PlainObject,
  command: unknown,
  context: CommandContext,
  refusesPromise: boolean,
): { readonly accepted: boolean; readonly value: unknown; readonly isPromise?: boolean } {
  const { name, warn } = object.parts;
  try {
    const value = object.rules.apply(object.toChange(), command, context);
    const isPromise = silence(value);
    if (!isPromise) return { accepted: true, value };
    const message = `\`apply\` of the state machine "${name}" returns a promise`;
    const hint = SYNCHRONOUS_HINT;
    if (refusesPromise)
      return { accepted: false, value: new QuorumcastError('ERR_USAGE', message, { hint }), isPromise };
    warn('async', { code: 'QUORUMCAST_ASYNC', message, hint });
    return { accepted: true, value, isPromise };
  } catch (value) {
    if (
      object.head.undo === undefined &&
      isError(value) &&
      ['TypeError', 'ReferenceError'].includes(value.name)
    )
      warnOfAccident(name, value, warn);
    return { accepted: false, value };
  }
}

function warnOfAccident(name: string, error: Error, warn: Warn): void {
  warn('accident', {
    code: 'QUORUMCAST_RULES',
    message: `\`apply\` of the state machine "${name}" threw a ${error.name}, and what it had changed by then stays changed`,
    hint: 'adopt the newest version of the order, under which an exception leaves no trace: `quorumcast cluster propose --ordered`',
  });
}

function sortedText(text: string): string {
  return text.includes('{') && !isFlat(text) ? sortedJson(JSON.parse(text)) : text;
}
