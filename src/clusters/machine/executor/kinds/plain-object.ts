import { parseJson } from '../../../../base/parse-json.ts';
import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import { readText } from '../json/flat-json.ts';
import type { PlainCommand } from '../model/messages.ts';
import { textOf } from '../model/refusal.ts';
import type { PlainRules } from '../rules/check-rules.ts';
import { unfaithfulError } from '../rules/faithful.ts';
import { PLAIN_LENGTH_MAX, resultText, type SavedText, stateText, type Warn } from '../rules/plain-values.ts';
import type { CommandContext } from '../rules/rules.ts';
import type { Head, UndoCost } from '../state/head.ts';
import { deletePieces, ownKey, PIECE_LENGTH, readPieces } from '../state/own-keys.ts';
import type { PendingState } from '../state/pending.ts';
import { COMMAND_WORK, type Parts, silence } from '../transactions/applied.ts';
import { inPlaceOf, watchReads } from './held-state.ts';
import { type ImportedState, importKeys } from './plain-keys.ts';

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
 * Keeps the state of rules with `initial` and `apply`, which is one object in memory, so that it can be restored.
 *
 * `Machine` calls `applyToObject` for each command, and `save` or `seal` before it freezes a batch. Both write the object to the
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
  readonly rules: PlainRules;
  readonly parts: Parts;
  readonly head: Head;
  #isChanged: boolean;
  /** The base, and the accepted commands since. Both are empty until throws are undone. */
  #base = '';
  #redo: Redo[] = [];
  /** The object that the program has last been given, and may still hold. */
  #lent: unknown;
  #hasWarnedOfRead = false;

  /** @throws what `initial` or `load` throws; QuorumcastError ERR_USAGE if the initial state cannot be saved */
  constructor(rules: PlainRules, parts: Parts, head: Head, source: 'initial' | 'store' | ImportedState) {
    this.rules = rules;
    this.parts = parts;
    this.head = head;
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
      importKeys(source, parts);
    }
  }

  /**
   * Rebuilds an object that was saved between two seals as the running members have it. Returns false if the store has no base, or
   * if the result does not have the saved `text`: the rules were then edited, and must not apply those commands again.
   */
  #resumeFromBase(text: string): boolean {
    const redo = readPieces(this.parts.state, ownKey('redo'));
    if (redo === '') return false;
    this.#base = readPieces(this.parts.state, ownKey('base'));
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
    const { name, onOutdatedRead } = this.parts;
    const before = this.state;
    // `load` may have made references to what it returns.
    this.state = this.rules.load === undefined ? inPlaceOf(before, loaded, isConstant) : loaded;
    if (this.state === before || this.#lent !== before || isConstant) return;
    this.#lent = undefined;
    watchReads(before, () => {
      if (this.#hasWarnedOfRead) return;
      this.#hasWarnedOfRead = true;
      onOutdatedRead?.({
        code: 'QUORUMCAST_RULES',
        message: `the program has read an outdated \`state\` of the state machine "${name}", which it has held on to`,
        hint: 'read `machine.state` anew each time, also after an `await`',
      });
    });
  }

  /** Deletes the serialized object from the state, once a migration has converted it. */
  static drop(state: PendingState): void {
    for (const kind of ['object', 'base', 'redo']) deletePieces(state, ownKey(kind));
  }

  /** Makes all later throws change nothing. If the object cannot be saved at present, each seal tries again. */
  beginUndoing(): void {
    const head = this.head;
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
    const text = readPieces(this.parts.state, PIECES);
    try {
      const initial = this.rules.initial();
      const isInitial = this.#textOf(initial, false).text === text;
      const state = isInitial ? initial : this.#load(readText(text));
      const exact = this.#textOf(state, true).text;
      if (exact === undefined) return;
      // `initial` may return the same object each time, which the state must not share.
      this.#goOnFrom(this.#load(readText(exact)), this.state === initial);
      this.#rebase(exact);
      delete this.head.awaitsUndo;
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
    if (this.head.isFaithful !== undefined) return;
    this.head.isFaithful = false;
    this.#takeFaithfulBase();
  }

  /** Members that have restarted have already lost what the text loses, so all load the object from it. */
  #takeFaithfulBase(): void {
    if (this.head.undo === undefined || !this.save()) return;
    if (!this.#rebaseIfLoadable(readPieces(this.parts.state, PIECES), true)) return;
    this.head.isFaithful = true;
    this.#isChanged = true;
  }

  /** @throws QuorumcastError ERR_USAGE if the object does not load as it is */
  requireFaithful(): void {
    const saved = this.#checked(this.#textOf(this.state, true), true);
    if (saved.text === undefined) throw saved.error;
  }

  /** Refuses a text that would visibly lose a part of the object. */
  #checked(saved: SavedText, isFaithful = this.head.isFaithful): SavedText {
    if (isFaithful !== true || saved.text === undefined) return saved;
    const error = unfaithfulError(this.parts.name, this.rules, this.state, saved.text);
    return error === undefined ? saved : { length: saved.length, error };
  }

  /** Whether the rules' own code takes part in saving, and may change more than this class can see. */
  get #isConverted(): boolean {
    return this.head.isFaithful === true && (this.rules.save ?? this.rules.load) !== undefined;
  }

  /** `save` and `toJSON` may change the object, and not all members have called them. */
  #takeBackSave(): void {
    if (this.#isConverted) this.#rebuild(true);
  }

  /** Returns the object for a command. */
  toChange(): unknown {
    this.#isChanged = true;
    return this.state;
  }

  /** Keeps an accepted command until the next base. */
  addRedo(undo: UndoCost, context: CommandContext, payload: Uint8Array): void {
    this.#redo.push({ ...context, message: this.parts.platform.textOf(payload) ?? '' });
    undo.redo += COMMAND_WORK + payload.length;
  }

  /**
   * Saves the object between two seals. Returns false if it cannot be serialized, which is then the case at every member.
   */
  save(isInitial = false): boolean {
    const { undo, isFaithful } = this.head;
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
    const { name, warn } = this.parts;
    const { undo, isFaithful } = this.head;
    const isExact = undo !== undefined;
    // Saving what was just loaded may give yet another text.
    const saved =
      isFaithful === true && undo?.redo === 0
        ? { text: this.#base, length: this.#base.length }
        : this.#checked(stateText(name, this.rules, this.state, warn, isExact, isExact || isInitial));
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
    const { state } = this.parts;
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
    if (this.head.awaitsUndo === true) this.#takeFirstBase();
    if (this.head.isFaithful === false) this.#takeFaithfulBase();
    const isSaved = this.#serialize();
    const { undo, isFaithful } = this.head;
    if (undo === undefined || undo.redo === 0) return isSaved;
    if (isSaved && this.#rebaseIfLoadable(readPieces(this.parts.state, PIECES))) return true;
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
  undo({ base, redo }: UndoCost, hasEnded: boolean): number {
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
        const result = this.rules.apply(this.state, command, { from, index });
        silence(result);
        // A result's `toJSON` may have changed the object the first time.
        if (this.#isConverted) resultText(this.parts.name, result, SILENT);
      }
    } catch (cause) {
      throw new QuorumcastError(
        'ERR_USAGE',
        `the state machine "${this.parts.name}" cannot undo a command: its rules now throw where they have succeeded: ${textOf(cause)}`,
        {
          hint: '`apply`, `save` and `load` must depend on their arguments alone: fix them, and start again',
          cause,
        },
      );
    }
  }

  /** A base that `load` refuses would let the next throw stop every member. With `goesOn`, the loaded object becomes the state. */
  #rebaseIfLoadable(text: string, goesOn = this.head.isFaithful): boolean {
    try {
      if (goesOn === true) this.#goOnFrom(this.#load(readText(text)));
      else this.rules.load?.(readText(text));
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
    this.head.undo = { base: text.length, redo: 0 };
    this.#writeBase('', '');
  }

  #load(saved: unknown): unknown {
    return this.rules.load === undefined ? saved : this.rules.load(saved);
  }

  #textOf(state: unknown, isExact: boolean): SavedText {
    return stateText(this.parts.name, this.rules, state, SILENT, isExact);
  }

  #warnOfLoad(error: unknown): void {
    this.parts.warn('load', {
      code: 'QUORUMCAST_RULES',
      message: `the state machine "${this.parts.name}" cannot load the state that it has saved: ${textOf(error)}`,
      hint: 'fix `load` or `save` before any member restarts',
    });
  }
}
