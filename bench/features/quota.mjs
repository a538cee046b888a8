// What the calls of secrets take of the quota of the member that pays most.
import { rehearse } from 'quorumcast/rehearse';
import { runGame } from 'quorumcast/screens';
import { withSecrets } from 'quorumcast/secrets';

const isHeart = (card) => card < 13;

export async function measure(row, seed) {
  for (const n of [2, 4]) {
    const costs = new Map();
    const play = withSecrets(async (group, _, { shuffle, revealOnly }) => {
      const hand = (await shuffle(Array(52).keys())).slice(0, 13);
      const ranks = (await shuffle(Array(13).keys())).slice(0, 2);
      for (const [name, items, rule] of [
        ['a guess', hand.slice(0, 1), (card) => card === 7],
        ['13 cards, each the heart or null', hand, (card) => (isHeart(card) ? card : null)],
        ['13 cards, whether each is a heart', hand, isHeart],
        ['comparing two of 13 ranks', [ranks], (a, b) => Math.sign(a - b)],
      ]) {
        const before = group.status().quota.leftBytes;
        await revealOnly(items, rule);
        costs.set(name, Math.max(costs.get(name) ?? 0, before - group.status().quota.leftBytes));
      }
      return {};
    });
    await rehearse((group) => runGame(group, { number: 1, players: group.members }, play, () => {}), {
      members: ['anna', 'ben', 'cleo', 'dan'].slice(0, n),
      group: { payloadBytes: 3_000 },
      seed,
    });
    for (const [name, bytes] of costs) row(`revealOnly among ${n}`, name, { 'kB of quota': bytes / 1_000 });
  }
}
