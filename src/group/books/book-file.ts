/**
 * The file of a book. With `keepMs`, the ids of the rounds whose results it has forgotten move on into runs on the disk, so that neither
 * the file nor the memory grows with their number.
 *
 * Invariants:
 * - The runs have only ids that the durable book counts as forgotten. So a replay of the order never takes an open round for finished.
 * - A book that relies on runs says so, and has version 2. A loss of either is an error, and never reopens a round.
 */

import { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { DroppedKeys } from '../../host/storage/dropped-keys.ts';
import type { ResultsSnapshot } from '../../protocol/rounds/kept-results.ts';
import type { MemberFiles } from '../member/member-files.ts';
import { parseRounds, roundsText } from './rounds-file.ts';

type Snapshot = ResultsSnapshot<unknown>;

/** A book after the message at `index` of the order. `filed` is the index of the last book whose ids the runs had got. */
type Saved<Content> = Content & { readonly index: number; readonly filed?: number };

/** Options of `BookFile`. */
export interface BookFileOptions {
  readonly files: MemberFiles;
  /** Returns undefined for storage in memory. */
  readonly openRuns: (list: string) => Promise<DroppedKeys> | undefined;
  readonly isFiling: boolean;
  readonly onError: (error: unknown) => void;
}

export class BookFile<Content extends Snapshot> {
  /** The length of the last content that was written. */
  bytes = 0;
  readonly #name: string;
  readonly #options: BookFileOptions;
  #saved: Saved<Content> | undefined;
  #runs: DroppedKeys | undefined;
  #writing: Promise<unknown> | undefined;

  constructor(name: string, options: BookFileOptions) {
    this.#name = name;
    this.#options = options;
  }

  /** Call it before any other method. @throws QuorumcastError ERR_STORAGE_CORRUPT */
  async open(): Promise<void> {
    const { files, openRuns } = this.#options;
    const text = await files.read(this.#name, [1, 2]);
    this.#saved = text === undefined ? undefined : parseRounds<Saved<Content>>(text);
    const { index = 0, filed = 0 } = this.#saved ?? {};
    this.#runs = await openRuns(`finished-${this.#name}`);
    const inRuns = this.#runs?.lastSeq ?? 0;
    if (filed <= inRuns && inRuns <= index) return;
    throw new QuorumcastError(
      'ERR_STORAGE_CORRUPT',
      `the file "${inRuns < filed ? 'finished-' : ''}${this.#name}" in this member's storage is missing or old`,
    );
  }

  /** Returns what `open` has read, once. */
  takeSaved(): Saved<Content> | undefined {
    const saved = this.#saved;
    this.#saved = undefined;
    return saved;
  }

  readonly isFiled = (id: string): boolean => this.#runs?.find(id) !== undefined;

  /** Resolves to whether the book is durable. `onFiled` gets the ids that it need not hold any more. One call at a time. */
  write(index: number, content: Snapshot, onFiled: (ids: readonly string[]) => void): Promise<boolean> {
    const filed = this.#runs?.lastSeq ?? 0;
    const text = roundsText({ index, ...content, ...(filed > 0 && { filed }) });
    this.bytes = text.length;
    const written = this.#options.files.write(this.#name, text, filed > 0 ? 2 : 1).then(async (isWritten) => {
      if (isWritten) await this.#file(index, content.forgotten, onFiled).catch(this.#options.onError);
      return isWritten;
    });
    this.#writing = written;
    return written;
  }

  async #file(seq: number, ids: readonly string[], onFiled: (ids: readonly string[]) => void): Promise<void> {
    if (this.#runs === undefined || !this.#options.isFiling) return;
    // After a restart the book has the last ones again.
    await this.#runs.add(ids.filter((id) => !this.isFiled(id)).map((id) => [id, { seq }]));
    onFiled(ids);
  }

  async close(): Promise<void> {
    await this.#writing;
    await this.#runs?.close();
  }
}
