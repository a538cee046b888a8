/**
 * Shuffles rows of boxes. t different members do so in turn, so no fewer know the order. Nothing is opened before the last has
 * finished, so a liar gains nothing by failing.
 */

import { BOX_WORDS, type Box, boxIn } from '../crypto/box.ts';
import type { Point } from '../crypto/curve.ts';
import { range, sliced, split } from '../crypto/lists.ts';
import type { Deck } from '../crypto/shuffle.ts';
import { encode, WORD_BYTES } from '../crypto/words.ts';
import { Shuffled } from '../messages/shuffled.ts';
import type { Turns } from '../steps/turns.ts';

/**
 * All rows have the same length. In a rehearsal, `order` can choose the input row of each output row: the first member then applies
 * it, and the others change only the masks.
 * @throws Blocked
 */
export async function mix(
  turns: Turns,
  K: Point,
  rows: readonly (readonly Box[])[],
  order?: readonly number[],
): Promise<Box[][]> {
  const { group, pause } = turns.steps.session;
  const [first] = rows;
  if (first === undefined) return [];
  const [count, width] = [rows.length, BOX_WORDS * first.length];
  let deck: Deck = { bytes: encode(...rows.flat(2)), count, width };
  const done = new Set<string>();
  for (const ask of turns.until(done, group.members, 'game')) {
    const message = new Shuffled(K, deck, order && done.size > 0 ? range(count) : order);
    for (const [name, bytes] of await ask(message)) {
      deck = message.deckIn(bytes);
      done.add(name);
    }
  }
  return sliced(pause, split(deck.bytes, width * WORD_BYTES), (row) =>
    split(row, BOX_WORDS * WORD_BYTES).map(boxIn),
  );
}
