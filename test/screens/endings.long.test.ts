// Whole pages in virtual time: a game that cannot go on, or cannot begin, says so in a player's words.
import * as v from 'valibot';
import { expect, test, vi } from 'vitest';
import { Pages } from './pages.ts';

const FOUR = ['Anna', 'Ben', 'Cleo', 'Dan'];
const TURN = { schema: v.literal('go'), timeoutMs: 600_000 };

/** All move, and then `rest` runs with the name of each page. */
async function afterOneMove(rest, place = {}) {
  const evening = new Pages();
  evening.play = async (group, game) => {
    await game.askMoves('turn', game.players, TURN);
    await rest(group, game, pages[0].seat.nameOf(group.name));
    return {};
  };
  const pages = await evening.start(FOUR, {}, place);
  for (const page of pages) page.moves = true;
  return { evening, pages };
}

test.each([
  ['question', (_, game) => game.askMoves('next', game.players, TURN)],
  ['draw', (group) => group.random('die')],
])('a %s for which two connected pages of four never call is a stall', async (_, call) => {
  const { evening, pages } = await afterOneMove((group, game, name) =>
    name === 'Ben' || name === 'Dan' ? new Promise(() => {}) : call(group, game),
  );
  await evening.pass(25_000);
  expect(pages[0].control(/^Open a new table/)).toBeUndefined();
  await pages[0].reads(/The game needs more pages to answer.*Open a new table/);
});

test('a wait of the group is no stall while a player has time to think', async () => {
  const evening = new Pages();
  const pages = await evening.start(FOUR);
  const { group } = pages[0].seat.state;
  const { status } = group;
  group.status = () => ({ ...status(), waitingFor: pages.slice(1).map((page) => page.status.member) });
  await evening.pass(90_000);
  expect(pages[0].control(/^Open a new table/)).toBeUndefined();
});

test('a spent quota says that the game has become too long, and offers only a new table', async () => {
  vi.spyOn(console, 'warn').mockImplementation(() => {});
  async function fill(group) {
    for (let at = 0; ; at += 1) await group.broadcast(new Uint8Array(100_000), { idempotencyKey: `${at}` });
  }
  const { pages } = await afterOneMove(fill, { group: { quotaBytes: 2 ** 20, payloadBytes: 100_000 } });
  for (const page of pages) {
    await page.reads(/This game has become too long.*Open a new table/);
    expect(page.text).not.toMatch(/`|bytes|quota|Try again/);
  }
});

test('what the rules throw stays in a fold for their maker', async () => {
  const { pages } = await afterOneMove((_group, _game, name) =>
    name === 'Anna' ? Promise.reject(new TypeError('hand is undefined')) : new Promise(() => {}),
  );
  await pages[0].reads(/The game has failed on this page.*You keep your seat.*Try again/);
  expect(pages[0].text).not.toContain('undefined');
  await pages[0].tap(/^Details for the maker/);
  expect(pages[0].text).toContain('Hand is undefined');
});

test('no vote leaves too few players without saying so, and the break offers the link', async () => {
  const evening = new Pages();
  const pages = await evening.start(FOUR, { playersMin: 4 });
  const [anna] = pages;
  await evening.finishGame(pages);
  await anna.tap(/^Vote somebody out/);
  expect(anna.text).toMatch(/A game needs 4 players, and that would leave fewer.*Vote out/);
  await anna.tap(/^Vote somebody out/);
  pages.pop().close();
  await anna.reads(
    /Without Dan, the table has 3 players, and a game needs 4.*Send this link.*Free the seat of Dan anyway/,
  );
  expect(anna.control(/without Dan/)).toBeUndefined();
  for (const page of pages) await page.tap(/^Free the seat of Dan anyway/);
  await anna.reads(/The table has 3 players, and a game needs 4. Others can still join/);
  for (const page of pages) await page.tap(/^Yes: go on/);
  await anna.reads(/The table has 3 players, and a game needs 4. Send this link/);
});

test('whoever opens a table with the wins sees them, and how to keep them', async () => {
  const evening = new Pages();
  const anna = evening.page('Anna');
  await evening.openTable(anna, [{ name: 'Anna', wins: 2 }]);
  await (await anna.open()).reads(/The same name keeps your wins: Anna 2/);
  await anna.type('#name', 'anna');
  await anna.reads(/Anna ?host, you.*Wins from an earlier table: Anna 2/);
});
