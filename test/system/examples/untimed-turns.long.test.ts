// At a unanimous table a liar chooses when the other's clock starts. So neither game may end a turn by time there.
import { expect, onTestFinished, test } from 'vitest';
import { startRelay } from '../../../dist/relay.js';
import { TERMS as CARDS } from '../../../examples/cards/game.ts';
import { openTable as openCards } from '../../../examples/cards/table.ts';
import { TERMS as DICE } from '../../../template-group/game.ts';
import { invite } from '../../../template-group/seat.ts';
import { openTable as openDice } from '../../../template-group/table.ts';
import { accept, NAMES, seatAll, start } from '../../kit/seats.ts';

const DAY_MS = 86_400_000;
const until = (condition) => expect.poll(condition, { timeout: 300_000 }).toBeTruthy();

test.each([
  ['dice', 2, 25, DICE, openDice, { turnMs: DAY_MS }],
  ['dice', 3, 25, DICE, openDice, { turnMs: DAY_MS }],
  ['dice', 4, 1, DICE, openDice, { turnMs: DAY_MS }],
  ['cards', 2, 25, CARDS, openCards, {}],
])('a move of %s among %i is due in %i days', async (_, count, days, TERMS, openTable, more) => {
  const relay = await startRelay();
  onTestFinished(relay.close);
  const settings = { relay: relay.url, storage: 'memory', ...more };
  const tables = await seatAll({ TERMS, invite, openTable }, settings, NAMES.slice(0, count), accept);
  await start(tables[0], count);
  await until(() => tables.every(({ state }) => state.move?.dueAt));
  for (const { state } of tables) expect(Math.round((state.move.dueAt - Date.now()) / DAY_MS)).toBe(days);
});
