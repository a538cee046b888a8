import { rm } from 'node:fs/promises';
import { setImmediate } from 'node:timers/promises';
import type { ByteString } from '../../proof/trie/byte-string.ts';
import type { Snapshot } from '../../proof/trie/store.ts';
import type { LmdbSnapshot, LmdbTable } from './lmdb-table.ts';

/**
 * A snapshot that can move into a file of its own. While it is in the state's file, lmdb reuses no page that was freed after
 * it, and that file grows with every commit; a copy takes the room of the state once.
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
   * Copies the records bit by bit into the table that `create` makes in `folder`, and reads them there from then on. Resolves
   * when the copy has been removed again. Never rejects: without a copy the snapshot stays where it is.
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
      // A full disk or a damaged record shows again at the next commit or read, where somebody can act on it.
    } finally {
      await copy?.close();
      await rm(folder, { recursive: true, force: true }).catch(() => undefined);
    }
  }
}
