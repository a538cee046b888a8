// The template's rules and the manual's auction, unchanged, with 200 seeds each.
import * as v from 'valibot';
import { expect, test } from 'vitest';
import * as library from '../../../src/group.ts';
import { rehearse } from '../../../src/rehearse.ts';
import { startGame } from '../../../src/screens/game/run-game.ts';
import { playDice } from '../../../template-group/game.ts';
import { FULL_SIZE, runs } from '../../kit/runs.ts';
import { read } from '../../kit/tree.ts';
import { namesOf, numberOf } from './rules.ts';

const SEEDS_IN_A_TEST = 5;
/** The first seed of each test. A run takes seconds, so CI makes fewer than its usual share. */
const FIRST_SEEDS = Array.from(
  { length: runs((FULL_SIZE ? 200 : 40) / SEEDS_IN_A_TEST) },
  (_, at) => 1 + SEEDS_IN_A_TEST * at,
);
const TABLES = [4, 2, 3, 2, 4];

const [, AUCTION] = /export (async function auction.*?)```/s.exec(read('docs/guides/groups.md'));
const [BID] = /^const BID = .*$/m.exec(read('docs/guides/groups.md'));
const auction = new Function('{ ask, seededRandom }', 'v', `${BID} return ${AUCTION}`)(library, v);

test.each(FIRST_SEEDS.map((seed, at) => [seed, TABLES[at % TABLES.length]]))(
  'the dice game passes five seeds from %i among %i',
  async (seed, n) => {
    let dice = 0;
    function rules(group) {
      const running = startGame(group, { number: 1, players: group.members }, playDice, (progress) => {
        const { view, move, isDisputed } = progress;
        expect(isDisputed).toBe(false);
        if (view?.last?.die !== undefined) dice += 1;
        return move?.answer?.(
          view.turn.lap === 1 + (numberOf(group) % 3) && view.turn.pot < 4 ? 'roll' : 'hold',
        );
      });
      return running.result;
    }
    await rehearse(rules, {
      members: namesOf(n),
      group: { payloadBytes: 3_000, unanimous: n < 4 },
      seed,
      seeds: SEEDS_IN_A_TEST,
      // Without it, a run may miss a move that has no time limit.
      spread: n < 4,
    });
    expect(dice).toBeGreaterThan(0);
  },
);

test.each(FIRST_SEEDS)('the auction passes five seeds from %i', async (seed) => {
  async function rules(group) {
    const sales = [];
    const onChange = ({ answer }) => answer?.(numberOf(group) < 2 ? 60 : 10 * numberOf(group));
    await auction(group, onChange, ({ buyer, price, coins }) => {
      for (const left of coins.values())
        expect(Number.isInteger(left) && left >= 0 && left <= 100).toBe(true);
      sales.push([buyer, price]);
    });
    return sales;
  }
  const { result } = await rehearse(rules, { group: { payloadBytes: 3_000 }, seed, seeds: SEEDS_IN_A_TEST });
  expect(result).toHaveLength(3);
});
