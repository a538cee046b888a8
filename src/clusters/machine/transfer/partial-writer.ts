import type { ByteString } from '../../../proof/trie/byte-string.ts';
import type { StateStore } from '../../../proof/trie/store.ts';
import type { Difference } from './walk.ts';

/** A commit begins once this many bytes are buffered. Each write counts as its length plus `WRITE_BYTES`. */
const BATCH_BYTES = 2 * 2 ** 20;
const WRITE_BYTES = 64;

/**
 * Commits fetched keys in batches, and marks the store as partial. The next batch is collected while one is being
 * written.
 */
export class PartialWriter {
  readonly #store: StateStore;
  #writes = new Map<ByteString, string | undefined>();
  #bytes = 0;
  #committing: Promise<unknown> | undefined;

  constructor(store: StateStore) {
    this.#store = store;
  }

  /** @throws the error of an earlier commit */
  async add(differences: readonly Difference[]): Promise<void> {
    for (const { key, theirs } of differences) {
      this.#writes.set(key, theirs);
      this.#bytes += WRITE_BYTES + key.length + (theirs?.length ?? 0);
    }
    if (this.#bytes >= BATCH_BYTES) await this.#commit();
  }

  /** Resolves when the store holds all that was added. */
  async flush(): Promise<void> {
    if (this.#writes.size > 0) await this.#commit();
    await this.#committing;
  }

  /** Resolves when no commit runs, however it has ended. */
  async settle(): Promise<void> {
    await this.#committing?.catch(() => undefined);
  }

  async #commit(): Promise<void> {
    await this.#committing;
    this.#committing = this.#store.commit(this.#writes, this.#store.meta, { partial: true });
    // Avoid an unhandled rejection. If this commit fails, the next commit or `flush` throws its error.
    void this.settle();
    this.#writes = new Map();
    this.#bytes = 0;
  }
}
