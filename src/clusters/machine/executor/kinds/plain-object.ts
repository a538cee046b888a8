import { parseJson } from '../../../../base/parse-json.ts';
import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import { isError } from '../../../../base/realm.ts';
import { sortedJson } from '../../../../proof/outcome.ts';
import { quirksOf } from '../../../../protocol/order/versions.ts';
import { isFlat, readText } from '../json/flat-json.ts';
import { ID_DIGITS, type PlainCommand } from '../model/messages.ts';
import { REFUSED, textOf } from '../model/refusal.ts';
import type { OrderedMessage } from '../model/steps.ts';
import { type PlainRules, SYNCHRONOUS_HINT } from '../rules/check-rules.ts';
import { unfaithfulError } from '../rules/faithful.ts';
import {
  detached,
  PLAIN_LENGTH_MAX,
  resultText,
  type SavedText,
  stateText,
  type Warn,
} from '../rules/plain-values.ts';
import type { CommandContext } from '../rules/rules.ts';
import type { Head, UndoCost } from '../state/head.ts';
import { type KeyMemory, keyDigest, type Remembered } from '../state/key-memory.ts';
import { deletePieces, ownKey, PIECE_LENGTH, readPieces } from '../state/own-keys.ts';
import type { PendingState } from '../state/pending.ts';
import {
  type Applied,
  COMMAND_WORK,
  type Parts,
  releasedJson,
  repetitionOf,
  silence,
} from '../transactions/applied.ts';
import { isStackOverflow } from '../transactions/transaction.ts';
import { inPlaceOf, watchReads } from './held-state.ts';

/** The content of a `NAME.state.json` file from an earlier release. */
export interface ImportedState {
  readonly state: unknown;
  /** The remembered idempotency keys: by member, then by key, oldest first. `command` is a SHA-256 in hexadecimal. */
  readonly keys: readonly (readonly [string, readonly (readonly [string, ImportedKey])[]])[];
}

interface ImportedKey {
  readonly command: string;
  readonly outcome: { readonly result?: unknown; readonly refused?: true };
}

/**
 * A member's oldest keys leave its window once keys and results exceed this length, as in earlier releases.
 */
const KEYS_LENGTH_MAX = 16_777_216;
/**
 * The work charged for each command of a plain object: that of one write, because the command may have changed
 * anything.
 */
const CHANGE_WORK = 256;
const PIECES = ownKey('object');
/** The most work of the commands that are stored beside their base. Their JSON must fit into one string. */
const STORED_REDO_MAX = PLAIN_LENGTH_MAX / 2;
const SILENT: Warn = () => undefined;

/** An accepted command. */
interface Redo extends CommandContext {
  /** The text of its message. The rules may have modified or stored the decoded command. */
  readonly message: string;
}

/**
 * Runs rules with `initial` and `apply`, whose state is one object in memory.
 *
 * `Machine` calls `apply` for each command, and `save` or `seal` before it freezes a batch. Both write the object to the
 * pending state as a text in pieces.
 *
 * Once `beginUndoing` has succeeded, a command that throws changes nothing: the object is loaded again from its *base*, an
 * earlier text of it, and the commands that were accepted since are applied again. The text is then exact, so it does not
 * matter that a restarted member has a later base. The cost comes from the head alone, and is the same at all members.
 *
 * Once `beginFaithful` has succeeded, nothing depends on the text being exact. The object is always what the accepted commands
 * have made of the loaded base, and all members have the same base, also after a restart.
 */
export class PlainObject {
  state: unknown;
  /** The error of the last attempt to save, if that attempt failed. */
  unsavable: QuorumcastError | undefined;
  /** The length of the state's text at the last attempt to save. */
  length = 0;
  readonly #rules: PlainRules;
  readonly #parts: Parts;
  readonly #head: Head;
  #isChanged: boolean;
  /** The base, and the accepted commands since. Both are empty until throws are undone. */
  #base = '';
  #redo: Redo[] = [];
  /** The object that the program has last been given, and may still hold. */
  #lent: unknown;

  /** @throws what `initial` or `load` throws; QuorumcastError ERR_USAGE if the initial state cannot be saved */
  constructor(rules: PlainRules, parts: Parts, head: Head, source: 'initial' | 'store' | ImportedState) {
    this.#rules = rules;
    this.#parts = parts;
    this.#head = head;
    this.#isChanged = source !== 'store';
    if (source === 'initial') {
      this.state = rules.initial();
      if (!this.save(true)) throw this.unsavable;
    } else if (source === 'store') {
      const text = readPieces(parts.state, PIECES);
      this.length = text.length;
      if (head.undo !== undefined) this.#base = text;
      if (!this.#resumeFromBase(text)) this.state = this.#load(readText(text));
    } else {
      this.state = this.#load(source.state);
      this.#import(source, parts.keys);
    }
  }

  /**
   * Rebuilds an object that was saved between two seals as the running members have it. Returns false if the store has no base, or
   * if the result does not have the saved `text`: the rules were then edited, and must not apply those commands again.
   */
  #resumeFromBase(text: string): boolean {
    const redo = readPieces(this.#parts.state, ownKey('redo'));
    if (redo === '') return false;
    this.#base = readPieces(this.#parts.state, ownKey('base'));
    this.#redo = JSON.parse(redo);
    try {
      this.#rebuild(false);
      if (this.#textOf(this.state, true).text === text) {
        this.#takeBackSave();
        return true;
      }
    } catch {
      // Edited rules may also throw.
    }
    [this.#base, this.#redo] = [text, []];
    return false;
  }

  /** Returns the object for the program, which is warned if it reads it after another has taken its place. */
  lend(): unknown {
    this.#lent = this.state;
    return this.state;
  }

  /** Makes `loaded` the state. With `isConstant`, the rules also hold the present object, and may use it again. */
  #goOnFrom(loaded: unknown, isConstant = false): void {
    const { name, warn } = this.#parts;
    const before = this.state;
    // `load` may have made references to what it returns.
    this.state = this.#rules.load === undefined ? inPlaceOf(before, loaded, isConstant) : loaded;
    if (this.state === before || this.#lent !== before || isConstant) return;
    this.#lent = undefined;
    watchReads(before, () =>
      warn('stale', {
        code: 'QUORUMCAST_RULES',
        message: `the program has read an outdated \`state\` of the state machine "${name}", which it has held on to`,
        hint: 'read `machine.state` anew each time, also after an `await`',
      }),
    );
  }

  /** Deletes the serialized object from the state, once a migration has converted it. */
  static drop(state: PendingState): void {
    for (const kind of ['object', 'base', 'redo']) deletePieces(state, ownKey(kind));
  }

  /** Makes all later throws change nothing. If the object cannot be saved at present, each seal tries again. */
  beginUndoing(): void {
    const head = this.#head;
    if (head.undo !== undefined || head.awaitsUndo === true) return;
    head.awaitsUndo = true;
    this.#takeFirstBase();
  }

  /**
   * Members that have restarted hold
   * what the text has kept of the object, and the others hold more. So all load it from its text. An object that equals the
   * initial one is made anew instead, which loses nothing.
   */
  #takeFirstBase(): void {
    if (!this.save()) return;
    const text = readPieces(this.#parts.state, PIECES);
    try {
      const initial = this.#rules.initial();
      const isInitial = this.#textOf(initial, false).text === text;
      const state = isInitial ? initial : this.#load(readText(text));
      const exact = this.#textOf(state, true).text;
      if (exact === undefined) return;
      // `initial` may return the same object each time, which the state must not share.
      this.#goOnFrom(this.#load(readText(exact)), this.state === initial);
      this.#rebase(exact);
      delete this.#head.awaitsUndo;
      this.#isChanged = true;
    } catch (error) {
      this.#warnOfLoad(error);
    }
  }

  /**
   * From now on all members go on from each new base, so that neither a throw nor a restart changes the object. If it cannot be
   * saved at present, each seal tries again.
   */
  beginFaithful(): void {
    if (this.#head.isFaithful !== undefined) return;
    this.#head.isFaithful = false;
    this.#takeFaithfulBase();
  }

  /** Members that have restarted have already lost what the text loses, so all load the object from it. */
  #takeFaithfulBase(): void {
    if (this.#head.undo === undefined || !this.save()) return;
    if (!this.#rebaseIfLoadable(readPieces(this.#parts.state, PIECES), true)) return;
    this.#head.isFaithful = true;
    this.#isChanged = true;
  }

  /** @throws QuorumcastError ERR_USAGE if the object does not load as it is */
  requireFaithful(): void {
    const saved = this.#checked(this.#textOf(this.state, true), true);
    if (saved.text === undefined) throw saved.error;
  }

  /** Refuses a text that would visibly lose a part of the object. */
  #checked(saved: SavedText, isFaithful = this.#head.isFaithful): SavedText {
    if (isFaithful !== true || saved.text === undefined) return saved;
    const error = unfaithfulError(this.#parts.name, this.#rules, this.state, saved.text);
    return error === undefined ? saved : { length: saved.length, error };
  }

  /** Whether the rules' own code takes part in saving, and may change more than this class can see. */
  get #isConverted(): boolean {
    return this.#head.isFaithful === true && (this.#rules.save ?? this.#rules.load) !== undefined;
  }

  /** `save` and `toJSON` may change the object, and not all members have called them. */
  #takeBackSave(): void {
    if (this.#isConverted) this.#rebuild(true);
  }

  apply(
    { command, key }: PlainCommand,
    { from, index, payload, epoch }: OrderedMessage,
    isOwn: boolean,
  ): Applied {
    const { name, keys, platform, warn } = this.#parts;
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
    this.#isChanged = true;
    const { undo } = this.#head;
    const called = this.#call(command, { from, index }, !quirksOf(epoch.orderVersion ?? 1).savesLossily);
    const { accepted } = called;
    const text = accepted
      ? resultText(name, called.value, called.isPromise ? () => undefined : warn)
      : REFUSED.exception;
    // The message stays in memory until the next seal, with whatever else its sender has put into it.
    let work = COMMAND_WORK + CHANGE_WORK + (undo === undefined ? input.length : payload.length);
    if (undo !== undefined && !accepted) work += this.#undo(undo, called.isPromise !== true);
    else if (undo !== undefined) {
      this.#redo.push({ from, index, message: platform.textOf(payload) ?? '' });
      undo.redo += COMMAND_WORK + payload.length;
    }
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

  /**
   * Saves the object between two seals. Returns false if it cannot be serialized, which is then the case at every member.
   */
  save(isInitial = false): boolean {
    const { undo, isFaithful } = this.#head;
    if (isFaithful !== true || undo?.redo === 0 || !this.#isChanged) return this.#serialize(isInitial);
    if (undo === undefined || undo.redo > STORED_REDO_MAX) return false;
    const isSaved = this.#serialize();
    this.#takeBackSave();
    if (isSaved) this.#writeBase(this.#base, JSON.stringify(this.#redo));
    return isSaved;
  }

  /** Writes those pieces of the object's text that have changed, unless it cannot be serialized. */
  #serialize(isInitial = false): boolean {
    if (!this.#isChanged) return this.unsavable === undefined;
    const { name, warn } = this.#parts;
    const { undo, isFaithful } = this.#head;
    const isExact = undo !== undefined;
    // Saving what was just loaded may give yet another text.
    const saved =
      isFaithful === true && undo?.redo === 0
        ? { text: this.#base, length: this.#base.length }
        : this.#checked(stateText(name, this.#rules, this.state, warn, isExact, isExact || isInitial));
    this.#isChanged = false;
    this.length = saved.length;
    this.unsavable = saved.text === undefined ? saved.error : undefined;
    if (saved.text === undefined) {
      const { message, hint } = saved.error;
      warn('unsavable', { code: 'QUORUMCAST_JSON', message, hint });
      return false;
    }
    this.#write('object', saved.text);
    return true;
  }

  #writeBase(base: string, redo: string): void {
    this.#write('base', base);
    this.#write('redo', redo);
  }

  #write(kind: string, text: string): void {
    const { state } = this.#parts;
    for (let i = 0; ; i += 1) {
      const key = ownKey(kind, i);
      const part = text.slice(i * PIECE_LENGTH, (i + 1) * PIECE_LENGTH);
      const piece = part === '' ? undefined : JSON.stringify(part);
      if (piece !== state.get(key)) state.set(key, piece);
      else if (piece === undefined) return;
    }
  }

  /** Saves the object for a seal, as `save` does, and makes that text the base. */
  seal(): boolean {
    if (this.#head.awaitsUndo === true) this.#takeFirstBase();
    if (this.#head.isFaithful === false) this.#takeFaithfulBase();
    const isSaved = this.#serialize();
    const { undo, isFaithful } = this.#head;
    if (undo === undefined || undo.redo === 0) return isSaved;
    if (isSaved && this.#rebaseIfLoadable(readPieces(this.#parts.state, PIECES))) return true;
    this.#takeBackSave();
    // A member that fetched this text would have a base that the others lack.
    this.#isChanged ||= isFaithful === true;
    return isSaved && isFaithful !== true;
  }

  /**
   * Restores the object as it was before the command that has just failed, and returns the work. A command that has not ended
   * (`hasEnded`) keeps the old object, which it may still change.
   * @throws QuorumcastError ERR_USAGE
   */
  #undo({ base, redo }: UndoCost, hasEnded: boolean): number {
    this.#rebuild(hasEnded);
    // A refused command must not be what passes the object through `save` and `load`.
    if (redo < base || this.#isConverted) return base + redo;
    // A new base now costs less than applying these commands at every further throw.
    const saved = this.#checked(this.#textOf(this.state, true));
    if (saved.text !== undefined) this.#rebaseIfLoadable(saved.text);
    return base + redo + saved.length;
  }

  /** Loads the base, and applies the commands again that were accepted since. @throws QuorumcastError ERR_USAGE */
  #rebuild(isInPlace: boolean): void {
    try {
      const loaded = this.#load(readText(this.#base));
      if (isInPlace) this.#goOnFrom(loaded);
      else this.state = loaded;
      for (const { message, from, index } of this.#redo) {
        const { command } = parseJson(message) as PlainCommand;
        const result = this.#rules.apply(this.state, command, { from, index });
        silence(result);
        // A result's `toJSON` may have changed the object the first time.
        if (this.#isConverted) resultText(this.#parts.name, result, SILENT);
      }
    } catch (cause) {
      throw new QuorumcastError(
        'ERR_USAGE',
        `the state machine "${this.#parts.name}" cannot undo a command: its rules now throw where they have succeeded: ${textOf(cause)}`,
        {
          hint: '`apply`, `save` and `load` must depend on their arguments alone: fix them, and start again',
          cause,
        },
      );
    }
  }

  /** A base that `load` refuses would let the next throw stop every member. With `goesOn`, the loaded object becomes the state. */
  #rebaseIfLoadable(text: string, goesOn = this.#head.isFaithful): boolean {
    try {
      if (goesOn === true) this.#goOnFrom(this.#load(readText(text)));
      else this.#rules.load?.(readText(text));
    } catch (error) {
      this.#warnOfLoad(error);
      return false;
    }
    this.#rebase(text);
    return true;
  }

  #rebase(text: string): void {
    this.#base = text;
    this.#redo = [];
    this.#head.undo = { base: text.length, redo: 0 };
    this.#writeBase('', '');
  }

  #load(saved: unknown): unknown {
    return this.#rules.load === undefined ? saved : this.#rules.load(saved);
  }

  #textOf(state: unknown, isExact: boolean): SavedText {
    return stateText(this.#parts.name, this.#rules, state, SILENT, isExact);
  }

  #warnOfLoad(error: unknown): void {
    this.#parts.warn('load', {
      code: 'QUORUMCAST_RULES',
      message: `the state machine "${this.#parts.name}" cannot load the state that it has saved: ${textOf(error)}`,
      hint: 'fix `load` or `save` before any member restarts',
    });
  }

  #call(
    command: unknown,
    context: CommandContext,
    refusesPromise: boolean,
  ): { readonly accepted: boolean; readonly value: unknown; readonly isPromise?: boolean } {
    const { name, warn } = this.#parts;
    try {
      const value = this.#rules.apply(this.state, command, context);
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
        this.#head.undo === undefined &&
        isError(value) &&
        ['TypeError', 'ReferenceError'].includes(value.name)
      )
        warnOfAccident(name, value, warn);
      return { accepted: false, value };
    }
  }

  #import({ keys }: ImportedState, memory: KeyMemory): void {
    for (const [member, entries] of keys)
      for (const [key, { command, outcome }] of entries) {
        const accepted = outcome.refused !== true;
        const text = accepted ? (JSON.stringify(outcome.result) ?? '') : REFUSED.exception;
        const slot = memory.slotOf(keyDigest(this.#parts.platform, key));
        memory.add(
          member,
          slot,
          rememberedOf(key, command.slice(0, ID_DIGITS), accepted, text),
          KEYS_LENGTH_MAX,
          'forgetful',
        );
      }
  }
}

function warnOfAccident(name: string, error: Error, warn: Warn): void {
  warn('accident', {
    code: 'QUORUMCAST_RULES',
    message: `\`apply\` of the state machine "${name}" threw a ${error.name}, and what it had changed by then stays changed`,
    hint: 'adopt the newest version of the order, under which an exception leaves no trace: `quorumcast cluster propose --ordered`',
  });
}

/** Builds the entry for a key. Its `length` counts the key and the outcome as earlier releases encode them. */
function rememberedOf(key: string, command: string, accepted: boolean, output: string): Remembered {
  const around = !accepted ? '{"refused":true}' : output === '' ? '{}' : '{"result":}';
  return { command, accepted, output, length: key.length + around.length + (accepted ? output.length : 0) };
}

function sortedText(text: string): string {
  return text.includes('{') && !isFlat(text) ? sortedJson(JSON.parse(text)) : text;
}
