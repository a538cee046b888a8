// A change that fails here needs a new version of the format: stored and running games could not go on.
import { expect, test } from 'vitest';
import { faceUp } from '../../src/secrets/crypto/box.ts';
import { G } from '../../src/secrets/crypto/curve.ts';
import { checkRing } from '../../src/secrets/crypto/ring.ts';
import { Invalid } from '../../src/secrets/crypto/words.ts';
import { read } from '../kit/tree.ts';
import { testCards } from './kit.ts';
import { transcriptOf } from './transcript.ts';

const VECTORS = JSON.parse(read('test/secrets/version-1.json'));

test('the tour has the messages of version 1', async () => {
  expect(await transcriptOf({ spoils: false })).toEqual(VECTORS.tour);
});

test('each method of revealOnly has the messages of version 1', async () => {
  expect(await transcriptOf({ spoils: false, game: testCards })).toEqual(VECTORS.revealOnly);
});

test('a complaint has the message of version 1', async () => {
  expect(await transcriptOf({ spoils: true })).toEqual(VECTORS.complaint);
});

test('an empty ring is invalid, like any without a true link', async () => {
  const verifier = { context: new Uint8Array(), pause: () => undefined };
  for (const boxes of [[], [faceUp(G)]])
    await expect(checkRing(verifier, G, boxes, new Uint8Array(32 + 32 * boxes.length))).rejects.toThrow(
      Invalid,
    );
});
