// A stored game of hidden cards goes on, with the copy that a user took of this release's example. Anna and cleo have the stored cache,
// and ben has an empty one, so that he checks the stored proofs.
import { openCards } from '../data/cards/cards.mjs';
import { deal } from './example.mjs';
import { alike, closeAll, copyOf, jsonOf, say, textOf } from './kit.mjs';
import { joinAll } from './members.mjs';
import { newBrowser } from './page.mjs';

const facts = jsonOf('cards/facts.json');
await newBrowser(textOf('cards/browser.json'));
const all = await joinAll(facts, copyOf('cards/members', 'stored-cards'));
const [kept, missed, rebuilt] = [new Map(facts.cache), [], new Map()];
const players = await Promise.all([
  openCards(all[0], { cache: { get: (key) => kept.get(key), set: (key) => missed.push(key) } }),
  openCards(all[1], { cache: rebuilt }),
  openCards(all[2], { cache: new Map(kept) }),
]);

// Only its stored secret lets a member read its hand.
const dealt = await Promise.all(players.map((cards, i) => deal(cards, all[i])));
say('each sees what it saw', dealt.map((seen, i) => alike([seen, facts.dealt[i]])));
say('the cards', [...dealt.flatMap(({ hand }) => hand), ...dealt[0].open].sort((a, b) => a - b));
say('the ballot', dealt[0].ballot);
say('the stored cache is used', missed.every((key) => !kept.has(key)));
say('its entries are computed again', facts.cache.every(([key, text]) => rebuilt.get(key) === text));

const opened = await Promise.all(players.map(async (cards) => cards.reveal(await cards.shuffle('two hands', dealt[0].backs.slice(0, 2)))));
say('a new shuffle', [alike(opened), alike([opened[0].toSorted(), [...dealt[0].hand, ...dealt[1].hand].sort()])]);
await closeAll(all);
process.exit();
