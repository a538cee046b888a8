import { rm } from 'node:fs/promises';
import { setImmediate } from 'node:timers/promises';
import type { ByteString } from '../../../proof/trie/byte-string.ts';
import type { Snapshot } from '../../../proof/trie/store.ts';
import type { LmdbSnapshot, LmdbTable } from './lmdb-table.ts';

/**
 * A snapshot that can be moved to a separate file. While a snapshot is open in the main file, lmdb cannot reuse pages
 * that later commits free, so that file grows with every commit. A copy costs the size of the state only once.
 */
export class MovableSnapshot implements Snapshot {
  readonly place: string;
  #records: LmdbSnapshot;
  #isReleased = false;
  #onRelease: (() => void) | undefined;

  constructor(records: LmdbSnapshot) {
    this.place = records.place;
    this.#records = records;
  }

  get isReleased(): boolean {
    return this.#isReleased;
  }

  get(name: ByteString): ByteString | undefined {
    return this.#records.get(name);
  }

  release(): void {
    this.#isReleased = true;
    this.#records.release();
    this.#onRelease?.();
  }

  /**
   * Copies the records in small steps into the table that `create` makes in `folder`, and then serves reads from the
   * copy. Resolves when the copy has been removed again. Never rejects: if copying fails, the snapshot stays in the
   * main file.
   */
  async moveTo(folder: string, create: () => LmdbTable): Promise<void> {
    let copy: LmdbTable | undefined;
    try {
      copy = create();
      for (
        let from = this.#records.copyTo(copy, '');
        from !== undefined;
        from = this.#records.copyTo(copy, from)
      ) {
        await setImmediate();
        if (this.#isReleased) return;
      }
      const original = this.#records;
      this.#records = copy.snapshot();
      original.release();
      await new Promise<void>((resolve) => {
        this.#onRelease = resolve;
      });
    } catch {
      // The snapshot stays in the main file. The error is dropped: a full disk or a corrupt record causes it again at
      // the next commit or read, whose caller can handle it.
    } finally {
      await copy?.close();
      await rm(folder, { recursive: true, force: true }).catch(() => undefined);
    }
  }
}
