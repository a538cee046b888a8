import type { ByteString } from '../../../../proof/trie/byte-string.ts';
import { deletePieces, ownKey, readPieces, writePieces } from '../state/own-keys.ts';
import type { PendingState } from '../state/pending.ts';

/** The undo log starts a new record once the current one exceeds this many characters. */
const RECORD_LENGTH = 262_144;

/** A key, and the value that it had; null if it had none. */
type Entry = readonly [ByteString, string | null];

/**
 * Keeps the values that a migration has overwritten, so that the migration can be rolled back. The log is stored in the
 * state as numbered records. The caller stores the record count, and removes the records in reverse order.
 */
export class UndoLog {
  readonly #state: PendingState;

  constructor(state: PendingState) {
    this.#state = state;
  }

  /**
   * Appends the values that one transaction has overwritten to a log of `count` records. Returns the new count, and the
   * length written.
   */
  append(
    count: number,
    former: ReadonlyMap<ByteString, string | undefined>,
  ): { readonly count: number; readonly length: number } {
    const written = { count, length: 0 };
    let entries: Entry[] = [];
    let length = 0;
    const flush = (): void => {
      writePieces(this.#state, ['undo', written.count], JSON.stringify(entries));
      written.count += 1;
      written.length += length;
      [entries, length] = [[], 0];
    };
    for (const [key, value] of former) {
      entries.push([key, value ?? null]);
      length += key.length + (value?.length ?? 0);
      if (length > RECORD_LENGTH) flush();
    }
    if (entries.length > 0) flush();
    return written;
  }

  /** Restores the values of a record, and returns their number. */
  restore(record: number): number {
    const entries: readonly Entry[] = JSON.parse(readPieces(this.#state, ownKey('undo', record)));
    for (const [key, value] of entries) this.#state.set(key, value ?? undefined);
    return entries.length;
  }

  remove(record: number): void {
    deletePieces(this.#state, ownKey('undo', record));
  }
}
