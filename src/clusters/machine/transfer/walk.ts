import { type ByteString, textOf } from '../../../proof/trie/byte-string.ts';
import type { Path } from '../../../proof/trie/nodes.ts';
import { checkPiece, type Entry, type Piece } from '../../../proof/trie/piece.ts';
import type { StateReader } from '../../../proof/trie/store.ts';
import type { Located } from '../../../proof/trie/trie.ts';
import { QUESTIONS_MAX } from './messages.ts';
import type { SourceEnd } from './source.ts';

/**
 * Local keys that differ from a piece are read in batches of at most this many keys, or `SURPLUS_BYTES_MAX` of values.
 */
const SURPLUS_KEYS_MAX = 2_048;
const SURPLUS_BYTES_MAX = 2 ** 20;

/** A key whose value here differs from that in the certified state. Undefined means that the key has no value. */
export interface Difference {
  readonly key: ByteString;
  readonly ours: string | undefined;
  readonly theirs: string | undefined;
}

/** A source of pieces, such as a peer or a backup. `next` returns the answers in the order of the calls of `ask`. */
export interface Pieces {
  ask(path: Path, hash: ByteString): void;
  next(): Promise<{ readonly bytes: ByteString } | SourceEnd>;
}

/**
 * Compares a local state with another one from the root down, and skips equal subtrees. Each piece is verified against
 * the hash that its parent gave for it. Call `differences` with one source after another until `isComplete`.
 */
export class TrieWalk {
  readonly root: ByteString;
  /** The number of keys of the certified state that have been compared. */
  keys = 0;
  /** The number of keys in the certified state; undefined until the first piece has arrived. */
  keysTotal: number | undefined;
  /** The total size of the valid pieces received. */
  bytes = 0;
  readonly #local: StateReader;
  /** The subtrees that are left; the next one is last. */
  readonly #left: Located[];

  /** `local` may change meanwhile, but only by the differences that this walk has yielded. */
  constructor(local: StateReader, root: ByteString) {
    this.root = root;
    this.#local = local;
    this.#left = local.trie.head.hash === root ? [] : [{ path: '', hash: root, count: 0 }];
  }

  get isComplete(): boolean {
    return this.#left.length === 0;
  }

  /**
   * Yields the differences that each piece reveals. If the source fails, it returns the reason, and the walk can
   * continue with another source.
   */
  async *differences(source: Pieces): AsyncGenerator<Difference[], SourceEnd | undefined> {
    const asked: Located[] = [];
    for (;;) {
      while (asked.length < QUESTIONS_MAX && this.#left.length > 0) {
        const subtree = this.#left.pop() as Located;
        if (this.#local.trie.subtree(subtree.path).hash === subtree.hash) this.keys += subtree.count;
        else {
          asked.push(subtree);
          source.ask(subtree.path, subtree.hash);
        }
      }
      const [subtree] = asked;
      if (subtree === undefined) return undefined;
      const answer = await source.next();
      const piece =
        typeof answer === 'string' ? undefined : checkPiece(this.#local.trie.hash, answer.bytes, subtree);
      if (typeof answer === 'string' || piece === undefined) {
        this.#left.push(...asked.reverse());
        return typeof answer === 'string' ? answer : 'false';
      }
      asked.shift();
      this.bytes += answer.bytes.length;
      yield* this.#compare(subtree.path, piece);
    }
  }

  *#compare(path: Path, piece: Piece): Generator<Difference[]> {
    const children = 'children' in piece ? piece.children : [];
    const entries = 'entries' in piece ? piece.entries : [];
    this.keysTotal ??= children.reduce((sum, { count }) => sum + count, entries.length);
    this.keys += entries.length;
    this.#left.push(...children.toReversed());
    const except = children.map((child) => child.path);
    let next = 0;
    let after: ByteString | undefined;
    for (let isCut = true; isCut; ) {
      // A commit may replace the local trie between two batches, so each batch takes the current trie and resumes after
      // the last key.
      const { trie } = this.#local;
      const found: Difference[] = [];
      let [keys, bytes] = [0, 0];
      isCut = false;
      for (const leaf of trie.leaves(path, after, except)) {
        for (; next < entries.length && (entries[next] as Entry).key < leaf.key; next += 1) {
          found.push(missing(entries[next] as Entry));
        }
        const entry = entries[next]?.key === leaf.key ? entries[next++] : undefined;
        if (entry?.hash === leaf.hash) continue;
        const ours = trie.value(leaf);
        found.push({ key: leaf.key, ours: textOf(ours), theirs: entry && textOf(entry.value) });
        after = leaf.key;
        keys += 1;
        bytes += ours.length;
        isCut = keys >= SURPLUS_KEYS_MAX || bytes >= SURPLUS_BYTES_MAX;
        if (isCut) break;
      }
      yield isCut ? found : found.concat(entries.slice(next).map(missing));
    }
  }
}

function missing({ key, value }: Entry): Difference {
  return { key, ours: undefined, theirs: textOf(value) };
}
