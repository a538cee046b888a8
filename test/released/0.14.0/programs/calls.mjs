// The new calls of games, and the codes with which they refuse mistakes. No result depends on the deal.
import * as groups from 'quorumcast/group';
import { runGame } from 'quorumcast/screens';
import { withSecrets } from 'quorumcast/secrets';
import { endOf } from '../data/views.mjs';
import { closeAll, ends, has, say } from './kit.mjs';
import { about, joinAll } from './members.mjs';

const duel = await joinAll('calls', [groups, groups], { unanimous: true });
let number = 0;
const playAll = (rules) => Promise.all(duel.map((member) => runGame(member, about(member, number + 1), rules, () => {}))).finally(() => (number += 1));

await playAll(withSecrets(async ({ name }, _, secrets) => {
  const note = (label, value) => name === 'anna' && say(label, value);
  const deck = await secrets.shuffle([1, 2, 3]);
  const count = async (items, rule) => (await secrets.revealOnly(items, rule)).map(String).sort();
  note(`a guess`, await count(deck, (value) => value === 2));
  note(`a card or null`, await count(deck, (value) => (value > 1 ? value : null)));
  note(`two comparisons`, await count([[deck[0], deck[1]], [deck[1], deck[0]]], (a, b) => Math.sign(a - b)));
  note(`no card is seen`, deck.map((card) => card.peek() === undefined));
  const mistakes = [[[1], () => true], [deck, () => ({})], [[deck], (one) => one], [deck, () => deck[0].peek() ?? null]];
  const codes = [];
  for (const [items, rule] of mistakes) codes.push(await endOf(secrets.revealOnly(items, rule)));
  note(`an open value, an object, one parameter for a list, and a peek`, codes);
  return {};
}));
await ends('a carry that is no JSON', () => playAll(async () => ({ carry: { table: new Set() } })));
await ends('a carry that is too long', () => playAll(async () => ({ carry: { table: 'x'.repeat(1_100) } })));

await Promise.all(duel.map((member) => member.random('order')));
await ends('a repeated topic', () => duel[0].random('order'));
say('a clean end', (await closeAll(duel)).map(({ clean }) => clean));
for (const tag of ['de', 'es', 'fr', 'ja']) has(`the entry of ${tag}`, Object.keys(await import(`quorumcast/screens/${tag}`)));
process.exit();
