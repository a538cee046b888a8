// Whole members on one page, each with a worker of its own. `lib` is the folder that main.mjs measures.
import { LIMITS, openCards } from 'lib/cards.ts';
import { createMemoryRelay, generateKey, joinGroup } from 'quorumcast/group';
import { DECK } from '../../examples/cards/game.ts';
import { computeInWorker } from '../../examples/cards/lib/in-worker.ts';

/** Returns a function that deals as Thirty-One does. Its first call also starts the workers, and exchanges the keys. */
export async function seatPlayers(count) {
  const keys = Array.from({ length: count }, generateKey);
  const members = Object.fromEntries(keys.map((key, at) => [`p${at}`, key.publicKey]));
  const options = { name: 'cards', members, transport: createMemoryRelay(), unanimous: true, ...LIMITS };
  const groups = await Promise.all(keys.map((key) => joinGroup({ ...options, key })));
  await Promise.all(groups.map((group) => group.whenReady()));
  const opened = [];
  async function dealAt(seat, topic) {
    opened[seat] ??= await openCards(groups[seat], { compute: computeInWorker() });
    const cards = opened[seat];
    const stock = await cards.deck(topic, DECK);
    const shown = Object.keys(members).map((member) => cards.show(stock.splice(0, 3), member));
    return (await Promise.all([...shown, cards.reveal(stock.splice(0, 3))]))[seat];
  }
  return async (topic) => {
    const hands = await Promise.all(groups.map((_, seat) => dealAt(seat, topic)));
    if (new Set(hands.flat()).size !== 3 * count) throw new Error(`wrong hands: ${hands.join(' ')}`);
  };
}
