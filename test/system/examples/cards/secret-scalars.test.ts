import { mulAddUnsafe } from '@noble/curves/abstract/curve.js';
import { expect, test, vi } from 'vitest';
import { hash, randomScalar } from '../../../../examples/cards/lib/crypto/curve.ts';
import { computeHere } from '../../../../examples/cards/lib/jobs.ts';

vi.mock('@noble/curves/abstract/curve.js', async (original) => ({
  mulAddUnsafe: vi.fn((await original()).mulAddUnsafe),
}));

test('jobs that know a secret pass nothing to mulAddUnsafe that a verifier does not pass too', async () => {
  const [context, secret] = [hash('here'), randomScalar()];
  const key = (await computeHere('announceKey', context, secret)).subarray(0, 32);
  const deck = (await computeHere('shuffle', context, key, await computeHere('faceUp', [1, 2]))).subarray(
    0,
    128,
  );
  await computeHere('castVote', context, key, 1);
  await computeHere('read', deck, secret);
  expect(mulAddUnsafe).not.toHaveBeenCalled();

  const takeScalars = () => mulAddUnsafe.mock.calls.splice(0).flatMap(([, , scalars]) => scalars);
  const shares = await computeHere('giveShares', context, secret, deck);
  const ofProver = takeScalars();
  expect(ofProver).toHaveLength(4);
  expect(await computeHere('checkShares', context, key, deck, shares)).toBe(true);
  expect(takeScalars()).toEqual(expect.arrayContaining(ofProver));
});
