import { DIGEST_BYTES } from '../../base/crypto/digest.ts';
import { TILE_HEIGHT, TILE_WIDTH } from '../../proof/tile.ts';
import type { Subtree } from '../../proof/tree.ts';
import { EntryTile } from './entry-tile.ts';
import { type TextHash, writeHash } from './text-hash.ts';

/** Returns the SHA-256 of a text's UTF-8 encoding, as a string with one character per byte. */
export type TextDigest = (text: string) => string;

/**
 * An entry of a Merkle log whose digests are not computed yet. The digests of `texts` belong in `bytes`, consecutively
 * from offset `at`. An undefined text means that its digest is already in place.
 */
export interface EntryDraft {
  readonly bytes: Uint8Array;
  readonly at: number;
  readonly texts: readonly (string | undefined)[];
}

/** Consecutive drafts in a form that is cheap to hand to another thread. */
export interface PackedDrafts {
  /** The leaf index of the first entry. */
  readonly first: number;
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** The length of each entry. */
  readonly lengths: readonly number[];
  readonly texts: string;
  /** Two numbers for each text: its length, and the offset of its digest in `bytes`. */
  readonly blanks: readonly number[];
}

/** The completed entries, and the roots of the subtrees that `subtreesWithin` gives for them, each concatenated. */
export interface HashedDrafts {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly roots: Uint8Array<ArrayBuffer>;
}

/** Completes a draft in place, and returns the entry. */
export function completeDraft({ bytes, at, texts }: EntryDraft, digest: TextDigest): Uint8Array {
  for (let i = 0; i < texts.length; i += 1) {
    const text = texts[i];
    if (text !== undefined) writeHash(digest(text), bytes, at + i * DIGEST_BYTES);
  }
  return bytes;
}

export function packDrafts(first: number, drafts: readonly EntryDraft[]): PackedDrafts {
  const lengths = drafts.map(({ bytes }) => bytes.length);
  const bytes = new Uint8Array(lengths.reduce((sum, length) => sum + length, 0));
  const blanks: number[] = [];
  let texts = '';
  let start = 0;
  for (const draft of drafts) {
    bytes.set(draft.bytes, start);
    for (let i = 0; i < draft.texts.length; i += 1) {
      const text = draft.texts[i];
      if (text === undefined) continue;
      texts += text;
      blanks.push(text.length, start + draft.at + i * DIGEST_BYTES);
    }
    start += draft.bytes.length;
  }
  return { first, bytes, lengths, texts, blanks };
}

/** Computes the missing digests of these entries, and their Merkle hashes up to the level of a tile's root. */
export function hashDrafts(packed: PackedDrafts, digest: TextDigest, hash: TextHash): HashedDrafts {
  const { first, bytes, lengths, texts, blanks } = packed;
  for (let i = 0, start = 0; i < blanks.length; i += 2) {
    const end = start + (blanks[i] as number);
    writeHash(digest(texts.slice(start, end)), bytes, blanks[i + 1]);
    start = end;
  }
  const entries = splitEntries(bytes, lengths);
  const subtrees = subtreesWithin(first, first + entries.length);
  const roots = new Uint8Array(subtrees.length * DIGEST_BYTES);
  let tile = new EntryTile(hash);
  let leaf = first;
  for (const [i, { level, index }] of subtrees.entries()) {
    for (const end = leaf + 2 ** level; leaf < end; leaf += 1)
      tile.setEntry(leaf % TILE_WIDTH, entries[leaf - first] as Uint8Array);
    roots.set(tile.node(level, index) as Uint8Array, i * DIGEST_BYTES);
    if (leaf % TILE_WIDTH === 0) tile = new EntryTile(hash);
  }
  return { bytes, roots };
}

/** Returns views of the entries. */
export function splitEntries(bytes: Uint8Array, lengths: readonly number[]): Uint8Array[] {
  let end = 0;
  return lengths.map((length) => {
    end += length;
    return bytes.subarray(end - length, end);
  });
}

/** Returns the fewest complete subtrees, none larger than a tile, that cover exactly these leaves. */
export function subtreesWithin(from: number, until: number): Subtree[] {
  const subtrees: Subtree[] = [];
  for (let at = from; at < until; ) {
    let level = TILE_HEIGHT;
    while (at % 2 ** level !== 0 || at + 2 ** level > until) level -= 1;
    subtrees.push({ level, index: at / 2 ** level });
    at += 2 ** level;
  }
  return subtrees;
}
