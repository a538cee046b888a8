import { expect, test } from 'vitest';
import { G } from '../../../../examples/cards/lib/crypto/curve.ts';
import { faceUp } from '../../../../examples/cards/lib/crypto/deck.ts';
import { permute } from '../../../../examples/cards/lib/crypto/shuffle.ts';

test('two cards reach both orders', () => {
  const orders = new Set();
  // A fair shuffle fails this once in 2^59 runs.
  for (let tries = 0; orders.size < 2 && tries < 60; tries += 1)
    orders.add(permute(G, faceUp([0, 1])).from.join());
  expect(orders).toEqual(new Set(['0,1', '1,0']));
});
