// Writes `showdown`: what a tab of the cards example keeps of a hand in which Ben has given up, and the standings after that hand.
import { mkdirSync, writeFileSync } from 'node:fs';
import { bundleLastHand } from '../programs/copies.mjs';
import { stored } from '../programs/kit.mjs';

const session = {};
Object.defineProperty(globalThis, 'sessionStorage', { value: { setItem: (key, value) => void (session[key] = value) } });
const { withLastHand } = await import(await bundleLastHand('last-hand.mjs'));

const names = { a: 'Anna', b: 'Ben', z: 'Zoë 🌿' };
const cards = { a: [5, 6, 7], b: [1, 2, 3], z: [0, 8, 16] };
const scores = new Map([['a', 31], ['z', 30.5]]);
const hands = new Map(Object.entries(cards).map(([member, values]) => [member, values.map((value) => `back ${value}`)]));
const open = new Map([...cards.a, ...cards.z].map((value) => [`back ${value}`, value]));
withLastHand({ isPlaying: true, nameOf: (member) => names[member], view: { hand: { hands, open, scores, gaveUp: ['b'] } } });
const standings = Object.entries(names).map(([member, name]) => ({ name, member, isAway: false, wins: Number(member === 'a'), last: { hasWon: member === 'a', score: scores.get(member) } }));
mkdirSync(stored('showdown'));
writeFileSync(stored('showdown/tab.json'), JSON.stringify({ session, standings }));
process.exit();
