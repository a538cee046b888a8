// A change that fails here needs a new VERSION in examples/cards: running games could not go on.
import { expect, test } from 'vitest';
import { computeHere } from '../../../../examples/cards/lib/jobs.ts';
import { seatAll } from './table.ts';
import recorded from './version-1.json';

test('recorded messages of the secret 7 stay valid, and keep their values', async () => {
  const [key, shuffle, shares, vote] = Object.values(recorded).map((text) => Buffer.from(text, 'base64'));
  const [context, K, deck] = [Uint8Array.of(1), key.subarray(0, 32), shuffle.subarray(0, 128)];
  expect(await computeHere('checkKey', context, key)).toBe(true);
  expect(await computeHere('checkShuffle', context, K, await computeHere('faceUp', [5, 5]), shuffle)).toBe(
    true,
  );
  expect(await computeHere('checkShares', context, K, deck, shares)).toBe(true);
  expect(await computeHere('checkVote', context, K, vote)).toBe(true);
  expect(await computeHere('read', Buffer.concat([deck, vote.subarray(0, 64)]), 7n)).toEqual([5, 5, 3]);
});

test('the ids of steps and the entries of the cache stay the same', async () => {
  const { seats, all } = await seatAll(2);
  await all(async (seat) => {
    await seat.group.sendPrivate(seat.name, `cards/1 secret ${seat.id}`);
    // Without masks a game has no randomness outside its proofs.
    seat.lies = { shuffle: (_context, _keys, deck) => deck, checkShuffle: () => true };
    await seat.open();
    await seat.cards.reveal(await seat.cards.deck('deck', [0]));
  });
  expect([...seats[0].cache].map(([key, text]) => `${key} ${text.slice(0, 20)}`)).toMatchInlineSnapshot(`
    [
      "cards/1 e1e4e1d981cd2b5a0259644bcdae46919855460da72e7436df72cbb30bf2bf80 184b42187117a19c 000",
      "cards/1 2e27f8768f932469100152ed6680bb6ee6203082b1a924fe5c6a0d53d2363841 0a51f667c31ba6d8 000",
      "cards/1 cd95c6cee612a0a5cac5b713d0470ce2e0554d6a1aafed43f7aebebf52f0f172 4de3e87d41ff5814 000",
    ]
  `);
});
