import type { ByteString } from '../../../proof/trie/byte-string.ts';
import type { StateStore } from '../../../proof/trie/store.ts';
import type { Located } from '../../../proof/trie/trie.ts';
import { PartialWriter } from './partial-writer.ts';
import { TrieWalk } from './walk.ts';

/** Options of `loadState`. */
export interface LoadOptions {
  readonly root: ByteString;
  /** Returns the piece of a subtree. An exception aborts the load. */
  readonly pieceOf: (subtree: Pick<Located, 'path' | 'hash'>) => Promise<ByteString>;
  readonly onProgress?: ((keys: number) => void) | undefined;
}

/**
 * Changes a store until it holds the state with this Merkle root. Works like a state transfer from a peer, but gets the
 * subtrees from `pieceOf`. A store that was changed is left marked as `partial`. Returns false if a subtree was wrong.
 * @throws the errors of the store
 */
export async function loadState(store: StateStore, options: LoadOptions): Promise<boolean> {
  const writer = new PartialWriter(store);
  const walk = new TrieWalk(store, options.root);
  const asked: Pick<Located, 'path' | 'hash'>[] = [];
  const source = {
    ask: (path: string, hash: ByteString) => void asked.push({ path, hash }),
    next: async () => ({ bytes: await options.pieceOf(asked.shift() as Located) }),
  };
  try {
    for await (const differences of walk.differences(source)) {
      await writer.add(differences);
      options.onProgress?.(walk.keys);
    }
    await writer.flush();
  } finally {
    await writer.settle();
  }
  return store.trie.head.hash === options.root;
}
