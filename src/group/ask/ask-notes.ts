/**
 * The file `ask-notes`: what a member knows of its rounds, and could not learn again from the order, or only slowly. It is written
 * in each round, so it is kept small. Losing it loses no result.
 */

import type { Entries } from '../../protocol/rounds/codec.ts';
import { parseRounds, roundsText } from '../books/rounds-file.ts';
import type { MemberFiles } from '../member/member-files.ts';

export const NOTES_FILE = 'ask-notes';
/** From this length on, the texts should move into the saved book. */
const NOTES_BYTES_MAX = 65_536;

interface SavedNotes {
  readonly deadlines: readonly (readonly [string, number])[];
  readonly texts: readonly (readonly [string, Entries<Uint8Array>])[];
}

export class AskNotes {
  /** By id: when this member's time is up in a round that is not finished, in milliseconds since 1970. */
  readonly deadlines: Map<string, number>;
  /** By id: the unsealed answers of finished rounds whose outcomes the saved book lacks. */
  readonly texts: Map<string, Entries<Uint8Array>>;
  readonly #files: MemberFiles;
  /** The length of the last content. */
  #bytes = 0;
  /** The write that is under way, with those that `#isChanged` will cause. */
  #writing: Promise<void> | undefined;
  #isChanged = false;
  #isClosed = false;

  /** `content` is that of the file, if there is one. */
  constructor(files: MemberFiles, content: string | undefined) {
    const saved = content === undefined ? undefined : parseRounds<SavedNotes>(content);
    this.#files = files;
    this.deadlines = new Map(saved?.deadlines);
    this.texts = new Map(saved?.texts);
  }

  get isFull(): boolean {
    return this.#bytes >= NOTES_BYTES_MAX;
  }

  /** Writes the file. The changes during one write share the next. */
  save(): void {
    if (!this.#files.isDurable || this.#isClosed) return;
    this.#isChanged = true;
    this.#writing ??= this.#write();
  }

  /** Resolves once the changes so far are written. Later ones are not. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#writing;
  }

  async #write(): Promise<void> {
    while (this.#isChanged) {
      this.#isChanged = false;
      const content = roundsText({ deadlines: [...this.deadlines], texts: [...this.texts] });
      this.#bytes = content.length;
      await this.#files.write(NOTES_FILE, content);
    }
    this.#writing = undefined;
  }
}
