// Games with secrets in `rehearse`, and its option `shuffle`. What a seed deals may change, and is not printed.
import { rehearse } from 'quorumcast/rehearse';
import { runGame } from 'quorumcast/screens';
import { withSecrets } from 'quorumcast/secrets';
import { alike, ends, say } from './kit.mjs';
import { about } from './members.mjs';

const DUEL = { members: ['anna', 'ben'], group: { unanimous: true } };
/** Rehearses `deal`, and gives what that returns. */
async function dealt(deal, options) {
  async function rules(group) {
    let found;
    await runGame(group, about(group), withSecrets(async (_, game, secrets) => ((found = await deal(secrets, game)), {})), ({ move }) => (group.name === 'ben' ? undefined : move?.answer?.('yes')));
    return found;
  }
  return (await rehearse(rules, { ...DUEL, ...options })).result;
}
const cards = async (secrets) => secrets.reveal(await secrets.shuffle(['a', 'b', 'c', 'd']));
async function cardsAndRoles(secrets, { players }) {
  const first = await cards(secrets);
  const roles = await secrets.dealRoles(players, ['wolf', 'sheep']);
  return [first, await secrets.reveal((await roles.cards()).values()), await cards(secrets)];
}
async function vote(secrets, { players }) {
  const { moves, missed } = await secrets.askSecretly('vote', players, { choices: ['yes', 'no'], otherwise: 'no', timeoutMs: 10_000 });
  return [missed, [...(await secrets.count(moves.values()))].sort()];
}

say('chosen deals', await dealt(cardsAndRoles, { shuffle: (nth) => [[3, 1, 0, 2], [1], [2]][nth - 1] }));
const unchosen = await dealt(cards, { seed: 5, shuffle: () => undefined });
say('a seed repeats its deal', [unchosen.toSorted(), alike([unchosen, await dealt(cards, { seed: 5 })])]);
say('a missed move among four', await dealt(vote, { members: ['anna', 'ben', 'cleo', 'dan'], group: {} }));
await ends('shuffle is no function', () => dealt(cards, { shuffle: [0] }));
await ends('it repeats an index', () => dealt(cards, { shuffle: () => [0, 0] }));
process.exit();
