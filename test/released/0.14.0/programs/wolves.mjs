// A game that makes every call of `Secrets`. Every second role is a wolf, and the wolves win. Each player also holds two cards.
import { alike, say } from './kit.mjs';

const DECK = [0, -1.5, 2 ** 53, 'ace', 'ä🌿', '', true, false, null];
const timeoutMs = 600_000;
/** Rules for `revealOnly`. The first needs one test, the second a shuffle, and the third takes a list. */
const [isAce, isText, areAlike] = [(card) => card === 'ace', (card) => typeof card === 'string', (a, b) => a === b];

/** The rules, for `withSecrets`. The view has what this page may peek at, and at last what all have opened. */
export async function wolves(group, game, secrets) {
  const { players } = game;
  const roles = await secrets.dealRoles(players, players.map((_, at) => (at % 2 === 0 ? 'wolf' : 'sheep')), { knows: { wolf: ['wolf'] } });
  const deck = await secrets.shuffle(DECK);
  const hands = new Map(players.map((player) => [player, deck.splice(0, 2)]));
  await secrets.showTo(hands);
  const stock = await secrets.reveal(deck);
  const night = await secrets.askSecretly('night', players, { choices: ['bite', 'sleep'], otherwise: 'sleep', countsFor: roles.anyOf('wolf'), timeoutMs });
  const bites = (await secrets.count(night.moves.values())).get('bite');
  const cards = [...hands.values()].flat();
  const faces = [...(await roles.cards()).values()];
  const tests = [await secrets.revealOnly(cards, isAce), await secrets.revealOnly(cards.slice(0, 1), isText), await secrets.revealOnly([faces.slice(0, 2)], areAlike)];
  const { role, knows } = roles.peek();
  const view = { role, knows, cards: cards.map((card) => (card.peek() === undefined ? 'hidden' : card.peek())), night: night.moves.get(group.name).peek(), stock, bites, tests };
  game.show(view);

  const votes = new Map();
  // Whoever has missed the vote is asked again, since the deadline of a stored one has long passed.
  for (let asked = players; asked.length > 0; ) {
    const { moves, missed } = await secrets.askSecretly('vote', asked, { choices: ['yes', 'no', 'early'], otherwise: null, timeoutMs });
    for (const [player, move] of moves) votes.set(player, move);
    asked = missed;
  }
  const count = [...(await secrets.count(votes.values()))].sort();
  const opened = await secrets.reveal([...faces, ...cards]);
  const end = { players, count, roles: opened.slice(0, players.length), cards: opened.slice(players.length) };
  game.show({ ...view, vote: votes.get(group.name).peek(), end });
  return { winners: players.filter((_, at) => end.roles[at] === 'wolf') };
}

/** Everybody tries to bite, and the first player votes against the others. Only a stored vote is `early`. */
export const choiceOf = ({ topic }, place) => (topic === 'night' ? 'bite' : place === 0 ? 'no' : 'yes');

const sorted = (values) => values.map((value) => JSON.stringify(value)).sort();
/** Prints what holds for every deal. `views` are the last ones of the `members`. */
export function sayEnd(label, members, views) {
  const [{ end, stock, bites }] = views;
  const wolvesBeside = (member) => end.players.filter((player, at) => end.roles[at] === 'wolf' && player !== member);
  function sawItsOwn({ role, knows, cards, night }, i) {
    const seat = end.players.indexOf(members[i]);
    const own = end.cards.map((card, at) => (Math.floor(at / 2) === seat ? card : 'hidden'));
    const expected = end.roles[seat] === 'wolf' ? ['wolf', wolvesBeside(members[i]).sort(), 'bite'] : ['sheep', [], 'sleep'];
    return alike([[role, knows.toSorted(), night], expected]) && alike([cards, own]);
  }
  say(`${label}, all have opened the same`, alike(views.map((view) => [view.end, view.stock, view.bites])));
  say(`${label}, the roles and cards`, [end.roles.toSorted(), alike([DECK, [...end.cards, ...stock]].map(sorted))]);
  const tests = [end.cards.map(isAce), [isText(end.cards[0])], [areAlike(...end.roles)]];
  say(`${label}, revealOnly has told the truth`, alike([tests, ...views.map((view) => view.tests)]));
  say(`${label}, each saw only its own secrets`, views.map(sawItsOwn));
  say(`${label}, the bites and votes`, [bites, end.count, views.map(({ vote }) => vote)]);
}
