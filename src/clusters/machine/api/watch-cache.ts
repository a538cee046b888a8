import type { ByteString } from '../../../proof/trie/byte-string.ts';
import type { ReadSet } from '../executor/state/read-set.ts';

/** How many watches are kept while no request waits for them, as between two requests of one client. */
const IDLE_MAX = 4_096;

/** What a member remembers of a watched query. All requests with the same client key, query and arguments share it. */
export interface Watch {
  /** The last run of the query, until a key that it read changes. `digest` is the SHA-256 of its answer. */
  known: { readonly digest: string; readonly reads: ReadSet } | undefined;
  /** The execution of the query that is in progress, if any. */
  running: Promise<unknown> | undefined;
  /** The waiting requests, which are called when `known` is dropped. */
  readonly listeners: Set<() => void>;
}

/**
 * Finds the watches that a write concerns. The cost of a write depends on the number of different prefix lengths and on
 * the watches that share a prefix with its key, not on the number of all watches.
 */
export class WatchCache {
  readonly #watches = new Map<string, Watch>();
  /** The names of the watches without listeners, the oldest first. */
  readonly #idle = new Set<string>();
  /** The watches by the length of a prefix in their read sets, and by that prefix. */
  readonly #readers = new Map<number, Map<ByteString, Set<Watch>>>();

  /** Adds a listener to the watch with this name. Call `leave` afterwards. */
  join(name: string, listener: () => void): Watch {
    const watch = this.#watches.get(name) ?? { known: undefined, running: undefined, listeners: new Set() };
    this.#watches.set(name, watch);
    this.#idle.delete(name);
    watch.listeners.add(listener);
    return watch;
  }

  leave(name: string, listener: () => void): void {
    const watch = this.#watches.get(name);
    if (watch?.listeners.delete(listener) === true && watch.listeners.size === 0) this.#idle.add(name);
    for (const oldest of this.#idle) {
      if (this.#idle.size <= IDLE_MAX) return;
      this.#forget(this.#watches.get(oldest) as Watch);
      this.#watches.delete(oldest);
      this.#idle.delete(oldest);
    }
  }

  /**
   * Caches the answer's digest and the keys read by a run of the query on the present state. The watch must have a
   * listener.
   */
  remember(watch: Watch, digest: string, reads: ReadSet): void {
    this.#forget(watch);
    watch.known = { digest, reads };
    for (const prefix of reads.spans.keys()) {
      const byPrefix = this.#readers.get(prefix.length) ?? new Map<ByteString, Set<Watch>>();
      this.#readers.set(prefix.length, byPrefix.set(prefix, (byPrefix.get(prefix) ?? new Set()).add(watch)));
    }
  }

  /**
   * Invalidates the cached query results that depend on one of these keys, and calls their listeners. Without `keys`,
   * invalidates all results.
   */
  written(keys: Iterable<ByteString> | undefined): void {
    if (keys === undefined) for (const watch of this.#watches.values()) this.#invalidate(watch);
    for (const key of keys ?? [])
      for (const [length, byPrefix] of this.#readers) {
        if (length > key.length) continue;
        const prefix = key.slice(0, length);
        for (const watch of byPrefix.get(prefix) ?? [])
          if (watch.known?.reads.spansKey(prefix, key) === true) this.#invalidate(watch);
      }
  }

  #invalidate(watch: Watch): void {
    this.#forget(watch);
    for (const listener of watch.listeners) listener();
  }

  #forget(watch: Watch): void {
    for (const prefix of watch.known?.reads.spans.keys() ?? []) {
      const byPrefix = this.#readers.get(prefix.length);
      const watches = byPrefix?.get(prefix);
      watches?.delete(watch);
      if (watches?.size === 0) byPrefix?.delete(prefix);
      if (byPrefix?.size === 0) this.#readers.delete(prefix.length);
    }
    watch.known = undefined;
  }
}
