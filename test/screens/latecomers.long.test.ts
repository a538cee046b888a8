// Whole pages in virtual time: what people read who come late, return, or cannot play.
import { expect, test } from 'vitest';
import { deferred } from '../../src/node/promises/deferred.ts';
import { ENGLISH } from '../../src/screens/texts/english.ts';
import { Pages, textOf } from './pages.ts';

const FOUR = ['Anna', 'Ben', 'Cleo', 'Dan'];

async function inBreak(names, evening = new Pages()) {
  const pages = await evening.start(names);
  await evening.finishGame(pages);
  return { evening, pages };
}

/** Four players have let Eva in and are ready, and she is asked to check the list. */
async function withEva() {
  const { evening, pages } = await inBreak(FOUR);
  const eva = await evening.page('Eva').open('Eva');
  for (const page of pages.slice(1)) await page.tap(/^Same digits/);
  await eva.reads(/Yes to both/);
  for (const page of pages) await page.tap(/^Play again$/);
  return { evening, pages, eva };
}

test('the game waits for a latecomer who takes a minute to check the list', async () => {
  const { evening, pages, eva } = await withEva();
  await evening.pass(60_000);
  expect(pages[0].text).toContain('The game waits up to 90 seconds for Eva');
  await eva.tap(/^Yes to both/);
  await evening.until(() => eva.seat.state.about);
  expect(eva.seat.state.about.players).toContain(eva.status.member);
});

test('it waits only once, and a latecomer who is too late reads why she sits out', async () => {
  const { evening, pages, eva } = await withEva();
  await evening.pass(95_000);
  expect(pages[0].status.state).toBe('playing');
  await evening.finishGame(pages);
  for (const page of pages) await page.tap(/^Play again$/);
  await evening.pass(25_000);
  expect(pages[0].status.state).toBe('playing');
  await eva.tap(/^Yes to both/);
  await eva.reads(/This game has begun without you/);
  expect(pages[0].text).not.toContain('without you');
});

test('it does not wait longer for a latecomer who has closed the page', async () => {
  const { evening, pages, eva } = await withEva();
  eva.close();
  await evening.pass(25_000);
  expect(pages[0].status.state).toBe('playing');
});

test.each([0, 1])(
  'a player who has missed %i games, and returns during another, reads that it runs',
  async (missed) => {
    const { evening, pages } = await inBreak(FOUR);
    const dan = pages.pop();
    dan.close();
    if (missed > 0) await evening.finishGame(pages);
    for (const page of pages) await page.tap(/^Play again$/);
    await evening.until(() => pages[0].status.state === 'playing');
    await evening.pass(30_000);
    await dan.open();
    await evening.pass(10_000);
    expect(dan.text).toContain('This game has begun without you');
  },
);

test('a player who returns on a slow line reads that her page is catching up, and not that the others are awaited', async () => {
  const { evening, pages } = await inBreak(FOUR);
  const dan = pages.pop();
  dan.close();
  for (const page of pages) await page.tap(/^Play again$/);
  await evening.until(() => pages[0].status.state === 'playing');
  dan.device.lateMs = { in: 1_500, out: 1_500 };
  await dan.open();
  await dan.reads(/This page is catching up/);
  expect(dan.text).not.toContain('Waiting for');
  await dan.reads(/This game has begun without you/);
});

test('a player who leaves during a game has left, and then is back', async () => {
  const evening = new Pages();
  const pages = await evening.start([...FOUR, 'Eva']);
  const eva = pages.pop();
  await eva.tap(/^Leave$/);
  await eva.tap(/^Yes, leave$/);
  await pages[0].reads(/Eva has left/);
  expect(pages[0].status.state).toBe('playing');
  await evening.finishGame(pages);
  await eva.reads(/You have left/);
  await evening.page('Eva').open('Eva');
  for (const page of pages.slice(1)) await page.tap(/^Same digits/);
  await pages[0].reads(/Eva is back/);
  expect(pages[0].text).not.toContain('changed devices');
});

test('a latecomer who corrects her name gets new digits, and nobody is alarmed', async () => {
  const { evening, pages } = await inBreak(['Anna', 'Ben']);
  const cleo = await evening.page('Cleo').open('Cloe');
  await cleo.reads(/Read \d{3} \d{3}/);
  await cleo.tap(/^Use another name/);
  await cleo.type('#name', 'Cleo');
  await evening.pass(15_000);
  const [digits] = /\d{3} \d{3}/.exec(cleo.text);
  expect(pages[0].cards.map(textOf)).toEqual([expect.stringMatching(`Cleo asks.*${digits}`)]);
});

test('a long code can be typed on a Japanese keyboard, and one vote takes the singular', async () => {
  const { evening, pages } = await inBreak(['Anna', 'Ben']);
  const cleo = await evening.page('Cleo').open('Cleo');
  await pages[0].reads(/Cleo asks/);
  const wide = cleo.status.code.replace(/\w/g, (one) => String.fromCharCode(one.charCodeAt(0) + 0xfee0));
  for (const separator of ['\u3000', '\uff0d', '\u30fc', '\u2212'])
    expect(await evening.wait(pages[0].seat.approve(wide.replaceAll('-', separator)))).toBe(true);
  await pages[0].reads(/1 of the 2 players needed has agreed/);
});

const figuresAt = ({ element }) => [...element.querySelectorAll('.unit, #standings b')].map(textOf);

test('the standings label their scores, and show no minus zero', async () => {
  const evening = new Pages();
  const { play } = evening;
  evening.play = async (group, game) => {
    await play(group, game);
    return { scores: new Map(game.players.map((one, at) => [one, [0.3 - 0.1 - 0.2, -0.01][at]])) };
  };
  const { pages } = await inBreak(['Anna', 'Ben'], evening);
  expect(figuresAt(pages[0])).toEqual(['Score', '0', '-0.01']);
});

test('with `carryLabel` they show the chips of all, also after a game that has returned nothing', async () => {
  const evening = new Pages();
  const { play } = evening;
  evening.play = async (group, game) => {
    await play(group, game);
    return game.carried ? {} : { carry: { members: new Map(game.players.map((one, at) => [one, 9 + at])) } };
  };
  const { pages } = await inBreak(['Anna', 'Ben', 'Cleo'], evening);
  pages[0].options = { carryLabel: 'Chips' };
  pages[0].close();
  await pages[0].open();
  await pages[2].tap(/^Sit out/);
  await evening.finishGame(pages.slice(0, 2));
  expect(figuresAt(pages[0])).toEqual(['Chips', '9', '10', '11']);
});

test.each(['stalls', 'fails'])('a page whose download %s takes no seat, and says so', async (how) => {
  const evening = new Pages();
  const [anna, ben] = [evening.page('Anna'), evening.page('Ben')];
  const download = deferred();
  ben.options = { download: () => download.promise };
  await evening.openTable(anna);
  for (const page of [anna, ben]) await page.open(page.name);
  expect(ben.text).toContain(ENGLISH.loading);
  if (how === 'fails') download.reject(new Error('404'));
  await ben.reads(/A part of this page has not loaded.*Try again/);
  await evening.pass(5_000);
  expect(anna.status.seats).toHaveLength(1);
  if (how === 'fails') return;
  download.resolve();
  await evening.until(() => anna.status.seats.length === 2);
  expect(ben.text).not.toContain('has not loaded');
});
