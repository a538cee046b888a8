import { expect, test } from 'vitest';
import { LackingPieces } from '../../../../src/clusters/machine/seals/last-seal.ts';
import { nativeHashBytes as hash } from '../../../../src/host/platform/sha256.ts';
import { MemoryBackend } from '../../../../src/proof/trie/memory.ts';
import { makePiece } from '../../../../src/proof/trie/piece.ts';
import { TrieStore } from '../../../../src/proof/trie/store.ts';

test('commits between the steps make no piece be read twice, and leave none out', async () => {
  const store = new TrieStore(new MemoryBackend({ place: 'memory', hash, records: new Map() }), hash);
  const write = (keys, value) => store.commit(new Map(keys.map((key) => [`key ${key}`, value])), '');
  await write([...Array(9_000).keys()], 'sealed');
  const seal = store.view();
  const pieceAt = (path) => makePiece(seal.trie, path).bytes;
  await write([1_000, 2_000, 3_000, 4_000], 'later');

  const read = [];
  const stepwise = new LackingPieces(store, seal.root, (path) => read.push(path) && pieceAt(path));
  for (const key of [8_000, 7_000, 6_000]) {
    expect(stepwise.advance(4_096)).toBe(false);
    await write([key], 'later');
  }
  stepwise.advance();

  const atOnce = new LackingPieces(store, seal.root, pieceAt);
  atOnce.advance();
  expect(new Map(stepwise.pieces)).toEqual(new Map(atOnce.pieces));
  // The root's branch, and a piece for each changed key.
  expect(read).toHaveLength(8);
});
