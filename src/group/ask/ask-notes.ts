/**
 * The file `ask-notes`: what a member knows of its rounds, and could not learn again from the order, or only slowly. It is written
 * in each round, so it is kept small: its texts move into the files `ask-texts-0`, `ask-texts-1` and so on. Those are used again
 * once the saved book has their texts. Losing any of these files loses no result.
 */

import type { Entries } from '../../protocol/rounds/codec.ts';
import { parseRounds, roundsText } from '../books/rounds-file.ts';
import type { MemberFiles } from '../member/member-files.ts';
import type { StoredArrears } from './arrears.ts';
import type { Promised, StoredDeadline } from './deadline.ts';

const NOTES_FILE = 'ask-notes';
/** From this length on, the texts move into a file of their own. */
const NOTES_BYTES_MAX = 65_536;

type Texts = Entries<Uint8Array>;

interface SavedTexts {
  readonly texts: readonly (readonly [string, Texts])[];
}

interface SavedNotes extends SavedTexts {
  readonly deadlines: readonly (readonly [id: string, at: number, isFixed?: boolean, promised?: Promised])[];
  readonly textFiles?: number;
  readonly drawsMax?: number;
  readonly arrears?: readonly StoredArrears[];
}

export class AskNotes {
  /** By id: when this member's time is up in a round that is not finished. */
  readonly deadlines: Map<string, StoredDeadline>;
  /** The most draws that this member has had open at once. A start keeps room for them until it has read the log. */
  drawsMax: number;
  /** The time that floods have bought for peers that lag. */
  arrears: readonly StoredArrears[];
  readonly #files: MemberFiles;
  /** By id: the unsealed answers of finished rounds whose outcomes the saved book lacks, as far as `ask-notes` has them. */
  readonly #recent: Map<string, Texts>;
  /** Those that the numbered files have. */
  readonly #filed = new Map<string, Texts>();
  /** How many numbered files are in use. */
  #textFiles: number;
  /** The write that is under way, with those that `#isChanged` will cause. */
  #writing: Promise<void> | undefined;
  #isChanged = false;
  #isClosed = false;

  private constructor(files: MemberFiles, saved: SavedNotes | undefined) {
    this.#files = files;
    this.deadlines = new Map(
      saved?.deadlines.map(([id, at, isFixed = false, promised]) => [id, { at, isFixed, promised }]),
    );
    this.drawsMax = saved?.drawsMax ?? 0;
    this.arrears = saved?.arrears ?? [];
    this.#recent = new Map(saved?.texts);
    this.#textFiles = saved?.textFiles ?? 0;
  }

  /** A damaged file counts as missing. */
  static async open(files: MemberFiles): Promise<AskNotes> {
    const read = async <Saved>(name: string): Promise<Saved | undefined> => {
      const content = await files.read(name).catch(() => undefined);
      return content === undefined ? undefined : parseRounds<Saved>(content);
    };
    const notes = new AskNotes(files, await read<SavedNotes>(NOTES_FILE));
    for (let number = 0; number < notes.#textFiles; number += 1)
      for (const [id, texts] of (await read<SavedTexts>(textFile(number)))?.texts ?? [])
        notes.#filed.set(id, texts);
    return notes;
  }

  textsOf(id: string): Texts | undefined {
    return this.#recent.get(id) ?? this.#filed.get(id);
  }

  /** Saves the unsealed answers of a finished round. */
  addTexts(id: string, texts: Texts): void {
    if (!this.#files.isDurable || this.textsOf(id) !== undefined) return;
    this.#recent.set(id, texts);
    this.save();
  }

  /** Call it when the book is saved, with a test of whether that has a round's outcome. */
  dropTexts(isInBook: (id: string) => boolean): void {
    for (const texts of [this.#recent, this.#filed])
      for (const id of texts.keys()) if (isInBook(id)) texts.delete(id);
    if (this.#filed.size === 0) this.#textFiles = 0;
  }

  /** Writes the file. The changes during one write share the next. */
  save(): void {
    if (!this.#files.isDurable || this.#isClosed) return;
    this.#isChanged = true;
    this.#writing ??= this.#write();
  }

  /** Raises `drawsMax`, and resolves once that is stored. */
  async raiseDraws(count: number): Promise<void> {
    this.drawsMax = count;
    this.save();
    await this.#writing;
  }

  /** Resolves once the changes so far are written. Later ones are not. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#writing;
  }

  async #write(): Promise<void> {
    while (this.#isChanged) {
      this.#isChanged = false;
      let content = this.#content();
      if (content.length >= NOTES_BYTES_MAX) {
        this.#fileTexts();
        content = this.#content();
      }
      await this.#files.write(NOTES_FILE, content);
    }
    this.#writing = undefined;
  }

  #content(): string {
    return roundsText({
      deadlines: [...this.deadlines].map(([id, { at, isFixed, promised }]) =>
        promised ? [id, at, isFixed, promised] : isFixed ? [id, at, true] : [id, at],
      ),
      texts: [...this.#recent],
      ...(this.#textFiles > 0 && { textFiles: this.#textFiles }),
      ...(this.drawsMax > 0 && { drawsMax: this.drawsMax }),
      ...(this.arrears.length > 0 && { arrears: this.arrears }),
    } satisfies SavedNotes);
  }

  #fileTexts(): void {
    void this.#files.write(textFile(this.#textFiles), roundsText({ texts: [...this.#recent] }));
    this.#textFiles += 1;
    for (const [id, texts] of this.#recent) this.#filed.set(id, texts);
    this.#recent.clear();
  }
}

function textFile(number: number): string {
  return `ask-texts-${number}`;
}
