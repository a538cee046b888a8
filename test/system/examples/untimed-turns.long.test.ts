// At a unanimous table a liar chooses when the other's clock starts. So neither game may end a turn by time there.
import { expect, onTestFinished, test } from 'vitest';
import { startRelay } from '../../../dist/relay.js';
import { TERMS as CARDS } from '../../../examples/cards/game.ts';
import { openTable as openCards } from '../../../examples/cards/table.ts';
import { TERMS as DICE } from '../../../template-group/game.ts';
import { invite } from '../../../template-group/seat.ts';
import { openTable as openDice } from '../../../template-group/table.ts';

const DAY_MS = 86_400_000;
const until = (condition) => expect.poll(condition, { timeout: 300_000 }).toBeTruthy();

test.each([
  ['dice', 2, 25, DICE, openDice],
  ['dice', 3, 25, DICE, openDice],
  ['dice', 4, 1, DICE, openDice],
  ['cards', 2, 25, CARDS, openCards],
])('with turns of a day, a move of %s among %i is due in %i days', async (_, count, days, terms, open) => {
  const relay = await startRelay();
  onTestFinished(relay.close);
  const settings = { relay: relay.url, storage: 'memory', turnMs: DAY_MS };
  const invitation = await invite(settings, terms);
  const tables = [];
  for (const [at, name] of ['Anna', 'Ben', 'Cleo', 'Dan'].slice(0, count).entries()) {
    tables[at] = await open(settings, invitation, () => tables[at]?.state.accept?.());
    onTestFinished(tables[at].lobby.close);
    await tables[at].lobby.setName(name);
  }
  await until(() => tables[0].lobby.status().seats.length === count);
  await tables[0].lobby.start();
  await until(() => tables.every(({ state }) => state.move?.dueAt));
  for (const { state } of tables) expect(Math.round((state.move.dueAt - Date.now()) / DAY_MS)).toBe(days);
});
