// What many games in one group cost, and for how many deals a table's quota lasts.
import { expect, onTestFinished, test } from 'vitest';
import { lobbyQuotaBytes } from '../../src/group/lobby/options.ts';
import { withInner } from '../../src/lab/rehearse/copies.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { runGame } from '../../src/screens/game/run-game.ts';
import { withSecrets } from '../../src/secrets.ts';
import { FULL_SIZE, variants } from '../kit/runs.ts';
import { read } from '../kit/tree.ts';
import { ANY_MOVE } from '../screens/game/early/page.ts';
import { withoutPauses } from './kit.ts';

const HOUR_MS = 3_600_000;

/** Starts a member whose `reads` count what its games take from its readers. */
async function launch(world, id, options = { unanimous: true }) {
  const life = await world.launch(id, { quotaBytes: lobbyQuotaBytes(world.names.length), ...options });
  onTestFinished(life.kill);
  const reads = { ordered: [], privateMessages: [] };
  const counting = (kind) =>
    async function* (given) {
      for await (const message of life.group[kind](given)) {
        reads[kind].push(message.cursor);
        yield message;
      }
    };
  const copy = { ...life.group, ordered: counting('ordered'), privateMessages: counting('privateMessages') };
  const group = withInner(copy, { rehearsal: withoutPauses(() => world.prng.bytes(32)) });
  const play = (number, rules) =>
    runGame(group, { number, players: world.names }, withSecrets(rules), ({ move }) => move?.answer?.(0));
  return { kill: life.kill, reads, play };
}

/** The deck is large enough to be sent in pieces. Its order is the score. */
async function oneShuffle(_group, { players }, { reveal, shuffle }) {
  const cards = await reveal(await shuffle([1, 2, 3, 4]));
  return { scores: new Map([[players[0], Number(cards.join(''))]]) };
}

test('all games of a group read its order once, also after a reload', async () => {
  const world = new GroupWorld(2, 1);
  async function playAll(id) {
    const member = await launch(world, id);
    const results = [];
    for (let number = 1; number <= (FULL_SIZE ? 50 : 6); number += 1)
      results.push(await member.play(number, oneShuffle));
    return { ...member, results };
  }
  const [first] = await world.wait(Promise.all([playAll(0), playAll(1)]), HOUR_MS);
  await world.pass(2_000);
  first.kill();
  const second = await world.wait(playAll(0), HOUR_MS);
  expect(second.results).toEqual(first.results);
  for (const { reads, results } of [first, second]) {
    // A game's end can cut off one message, which the next game reads again.
    expect(reads.ordered.length - new Set(reads.ordered).size).toBeLessThanOrEqual(results.length);
    expect(reads.privateMessages.length).toBeLessThanOrEqual(1);
  }
  expect(new Set(second.reads.ordered).size).toBeGreaterThanOrEqual(4 * second.results.length);
});

test('a game goes on reading when another one in its group ends', async () => {
  const world = new GroupWorld(2, 2);
  async function playBoth(id) {
    const { play } = await launch(world, id);
    const short = play(1, oneShuffle);
    return play(2, async (...given) => {
      await oneShuffle(...given);
      await short;
      return oneShuffle(...given);
    });
  }
  const [one, other] = await world.wait(Promise.all([playBoth(0), playBoth(1)]));
  expect([one.scores.size, one]).toEqual([1, other]);
});

// Eight is the largest table that has the smallest quota.
test.each(
  variants([
    [8, true],
    [4, false],
    [8, false],
    [12, false],
  ]),
)('a table of %i (unanimous: %s) has room for the deals that the guide allows', async (n, unanimous) => {
  const [, allowed] = /end a game within (\d+) deals/.exec(read('docs/guides/cards-and-roles.md'));
  const world = new GroupWorld(n, 3);
  const PLAYED = 6;
  const costs = [];
  async function rules(group, { players, askMove }, { shuffle, showTo, reveal }) {
    const left = () => group.status().quota.leftBytes;
    const before = left();
    const deck = await shuffle(Array(52).keys());
    await showTo(deck.map((card, at) => [players[at % n], card]));
    const dealt = left();
    for (const card of deck.slice(0, PLAYED)) {
      await askMove('card', players[0], { schema: ANY_MOVE, timeoutMs: 60_000 });
      await reveal([card]);
    }
    costs.push({ deal: before - dealt, card: (dealt - left()) / PLAYED });
    return {};
  }
  const options = { payloadBytes: 3_000, shards: true, unanimous };
  await world.wait(
    Promise.all(world.names.map(async (_, id) => (await launch(world, id, options)).play(1, rules))),
    HOUR_MS,
  );
  // In a whole deal the moves are spread evenly, so the mean counts.
  const [deal, card] = [
    Math.max(...costs.map((one) => one.deal)),
    costs.reduce((sum, one) => sum + one.card / n, 0),
  ];
  expect(Number(allowed) * (deal + 52 * card)).toBeLessThan(lobbyQuotaBytes(n));
});
