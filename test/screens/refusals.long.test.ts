// Whole pages in virtual time: players say no to a knock or to a list, and the others learn of it.
import { expect, test } from 'vitest';
import { listIdOf } from '../../src/group/lobby/table/sitting.ts';
import { keyNamed } from '../../src/keys/key.ts';
import { Pages, textOf } from './pages.ts';

const NAMES = ['Anna', 'Ben', 'Cleo', 'Dan', 'Eve', 'Gus', 'Hal'];
const REFUSED = /The players seem to have said no, so you get no seat/;

async function inBreak(count) {
  const evening = new Pages();
  const pages = await evening.start(NAMES.slice(0, count));
  await evening.finishGame(pages);
  return { evening, pages, fred: await evening.page('Fred').open('Fred') };
}

async function reload(page) {
  page.close();
  await page.open();
}

test.each([
  [2, 1],
  [4, 2],
  [7, 3],
])('at a table of %i, a latecomer reads of its refusal once %i have said no', async (count, needed) => {
  const { evening, pages, fred } = await inBreak(count);
  for (const page of pages.slice(0, needed)) {
    await evening.pass(5_000);
    expect(fred.text).not.toMatch(REFUSED);
    await page.tap(/^No: refuse Fred/);
    await evening.until(() => page.cards.length === 0);
  }
  await fred.reads(REFUSED);
  expect(fred.status).toMatchObject({ state: 'knocking', isRefused: true });
  expect(fred.text).not.toMatch(/Waiting for a seat|Read \d{3}/);
  await pages.at(-1).tap(/^People whom others seem to have refused/);
  await pages.at(-1).reads(/said no. If so, too few are left to agree/);
  await evening.finishGame(pages);
  await reload(fred);
  await fred.reads(REFUSED);
  expect(pages[0].cards).toEqual([]);
  await fred.tap(/^Leave$/);
  await fred.reads(/You have left/);
});

test('one No keeps nobody out whom enough others let in, and that page still has the digits', async () => {
  const { evening, pages, fred } = await inBreak(4);
  const [anna, ...others] = pages;
  await anna.tap(/^No: refuse Fred/);
  await fred.reads(/You need 3 of the 4 players to let you in, and 1 seems to have said no/);
  const [digits] = /\d{3} \d{3}/.exec(fred.text);
  for (const page of others) await page.tap(/^Same digits: let Fred in/);
  await anna.reads(new RegExp(`Fred is checking.*${digits}`));
  await fred.tap(/^Yes to both/);
  await evening.until(() => fred.status.state === 'break');
});

test('a No takes back a vote, outlasts a reload, and can be taken back', async () => {
  const { evening, pages, fred } = await inBreak(2);
  const [anna, ben] = pages;
  await anna.tap(/^Same digits/);
  await evening.until(() => ben.status.knocks[0].approvedBy.length === 1);
  await anna.tap(/^No: refuse Fred/);
  await evening.until(() => ben.status.knocks[0].approvedBy.length === 0);
  await ben.tap(/^People whom others seem to have refused/);
  await ben.tap(/^Same digits/);
  await fred.reads(REFUSED);
  await reload(anna);
  await evening.pass(15_000);
  expect(anna.cards).toEqual([]);
  expect(fred.text).toMatch(REFUSED);
  await anna.tap(/^People you have refused/);
  await anna.tap(/^Take back the No to Fred/);
  await anna.reads(/Fred asks to join/);
  await reload(anna);
  await fred.reads(/Once the players have let you in/);
  await anna.tap(/^Same digits/);
  await fred.tap(/^Yes to both/);
});

test('refusals of strangers count for nothing, and replayed ones end no knock', async () => {
  const { evening, pages, fred } = await inBreak(4);
  await evening.until(() => fred.status.code);
  const refusal = { kind: 'refusal', subject: fred.status.code };
  let keys = ['one', 'two', 'three'].map((name) => keyNamed(name));
  const own = await Promise.all(pages.map(({ device }) => evening.keyOf(device)));
  keys.push(...own.map(({ publicKey }) => ({ ...keys[0], publicKey })));
  (function repeat() {
    for (const key of keys) void evening.door.greet(key, refusal);
    evening.world.after(2_000, repeat);
  })();
  await evening.pass(10_000);
  expect(fred.text).not.toContain('said no');
  keys = own;
  await fred.reads(REFUSED);
  await fred.tap(/^If the players want you after all/);
  expect(fred.text).toMatch(/Read \d{3} \d{3} to the table/);
  for (const page of pages.slice(1)) {
    await page.tap(/^People whom others seem to have refused/);
    await page.tap(/^Same digits: let Fred in/);
  }
  await fred.tap(/^Yes to both/);
  await evening.until(() => fred.status.state === 'break');
});

test('refused knocks leave their places to others', async () => {
  const evening = new Pages();
  const [anna] = await evening.start(['Anna', 'Ben']);
  const keys = Array.from({ length: 16 }, (_, at) => keyNamed(`stranger ${at}`));
  (function knock() {
    for (const key of keys) void evening.door.greet(key, { kind: 'knock', name: 'Nobody' });
    evening.world.after(1_000, knock);
  })();
  await evening.until(() => anna.status.knocks.length === 16);
  const fred = await evening.page('Fred').open('Fred');
  await fred.reads(/If they are here, compare the long code/);
  for (const { code } of anna.status.knocks) await evening.wait(anna.seat.refuse(code));
  await evening.pass(3_000);
  expect(anna.status.knocks.map(({ name }) => name)).toEqual(['Fred']);
  await evening.wait(anna.seat.refuse(fred.status.code));
  await fred.reads(REFUSED);
  await expect(evening.wait(anna.seat.refuse('short'))).rejects.toMatchObject({ code: 'ERR_USAGE' });
  await expect(evening.wait(fred.seat.refuse(fred.status.code))).rejects.toMatchObject({ code: 'ERR_USAGE' });
});

test('a fifth knock is led to the long code, and is not told that the players are away', async () => {
  const { evening, pages, fred } = await inBreak(2);
  let last = fred;
  for (const name of ['Gus', 'Hal', 'Ida', 'Jo']) {
    await last.reads(/Read \d{3} \d{3}/);
    last.close();
    last = await evening.page(name).open(name);
  }
  await last.tap(/^Compare the long code/);
  expect(last.text).not.toContain('no answer from');
  for (const page of pages) {
    expect(page.cards.map(textOf)).toEqual([expect.stringContaining('Jo asks to join')]);
    await page.tap(/^Compare the long code/);
    await page.tap(/^Same code: let Jo in/);
  }
  await last.reads(/Check before you play/);
});

test('the others learn that a player has said no to a weaker table, until that player says yes', async () => {
  const { evening, pages, fred } = await inBreak(4);
  const [anna, ben, cleo, dan] = pages;
  fred.close();
  await evening.wait(anna.seat.leave());
  await ben.tap(/^No$/);
  await ben.reads(/You have said no to these players.*Try again/);
  for (const page of [cleo, dan]) await page.tap(/^Yes: go on/);
  for (const page of [cleo, dan])
    await page.reads(/Ben seems to have said no to this list of players.*Open a new table/);
  expect(cleo.text).not.toContain('Waiting for');
  await reload(ben);
  await ben.tap(/^Yes: go on/);
  await ben.reads(/Play again/);
  await evening.finishGame([ben, cleo, dan]);
  expect(cleo.text).not.toContain('said no');
});

test('the others learn that a newcomer has said no to the list, and an ordinary table goes on', async () => {
  const { evening, pages, fred } = await inBreak(4);
  for (const page of pages.slice(1)) await page.tap(/^Same digits: let Fred in/);
  await fred.tap(/^No$/);
  await pages[0].reads(/Play again without Fred.*Fred ?seems to have said no/);
  expect(pages[0].control(/^Open a new table/)).toBeUndefined();
  await evening.finishGame(pages);
});

/** Anybody with the link repeats what these pages have once said. */
async function replay(evening, pages, subject) {
  const keys = await Promise.all(pages.map(({ device }) => evening.keyOf(device)));
  (function repeat() {
    for (const key of keys) void evening.door.greet(key, { kind: 'refusal', subject });
    evening.world.after(2_000, repeat);
  })();
  await evening.pass(5_000);
}

test('replayed refusals of a list that all have accepted since keep no game from beginning', async () => {
  const { evening, pages, fred } = await inBreak(4);
  const [anna, ...rest] = pages;
  fred.close();
  await evening.wait(anna.seat.leave());
  for (const page of rest) await page.tap(/^Yes: go on/);
  await replay(evening, rest, listIdOf(evening.parsed, rest[0].device.storedSitting));
  await evening.finishGame(rest);
});

test('no page states a refusal as a fact, since it may be replayed', async () => {
  const { evening, pages, fred } = await inBreak(4);
  const [anna, ben, cleo, dan] = pages;
  await evening.until(() => fred.status.code);
  await replay(evening, [cleo, dan], fred.status.code);
  await ben.tap(/^People whom others seem to have refused/);
  expect(ben.text).toContain('Cleo and Dan seem to have said no');
  fred.close();
  await evening.wait(anna.seat.leave());
  for (const page of [ben, cleo, dan]) await page.tap(/^Yes: go on/);
  await replay(evening, [cleo], listIdOf(evening.parsed, cleo.device.storedSitting));
  expect(ben.text).toContain('Cleo seems to have said no to this list');
  expect(ben.text).not.toMatch(/Cleo ?has said no/);
});

test('a latecomer is told to wait for an absent player only if the rest would be too few', async () => {
  const { pages, fred } = await inBreak(7);
  await pages[0].tap(/^No: refuse Fred/);
  await fred.reads(/1 seems to have said no/);
  expect(fred.text).not.toContain('you must wait');
  await pages[1].tap(/^No: refuse Fred/);
  await fred.reads(/2 seem to have said no. If another is away, you must wait/);
});

test('whoever has found a knock by its code, and refused it, is not told that nobody asks', async () => {
  const { evening, pages, fred } = await inBreak(2);
  const [anna] = pages;
  const keys = Array.from({ length: 8 }, (_, at) => keyNamed(`stranger ${at}`));
  (function knock() {
    for (const key of keys) void evening.door.greet(key, { kind: 'knock', name: 'Nobody' });
    evening.world.after(1_000, knock);
  })();
  await anna.reads(/Is a friend missing/);
  await anna.type('#code', fred.status.code);
  await anna.tap(/^No: refuse Fred/);
  await evening.pass(2_000);
  expect(anna.text).not.toMatch(/Fred asks|Nobody with this code/);
  await anna.type('#code', fred.status.code);
  await anna.reads(/Fred asks to join/);
});

test('a replay of a knock under an earlier name keeps nobody out, and a No to it takes no vote back', async () => {
  const evening = new Pages();
  const pages = await evening.start(['Anna', 'Ben', 'Cleo', 'Dan']);
  await evening.finishGame(pages);
  const fred = await evening.page('Fred').open('Fred');
  await evening.until(() => fred.status.code);
  const key = await evening.keyOf(fred.device);
  const names = () => pages[1].status.knocks.map(({ name }) => name).sort();
  const replay = () => evening.door.greet(key, { kind: 'knock', name: 'Old' });

  await replay();
  await evening.until(() => names().includes('Old'));
  await evening.pass(4_000);
  expect(names()).toEqual(['Fred']);

  const repeat = () => evening.world.after(300, () => replay().then(repeat));
  repeat();
  await evening.pass(6_000);
  expect(names()).toEqual(['Fred', 'Old']);
  await pages[1].tap(/^Same digits: let Fred/);
  await evening.until(() => pages[2].status.knocks.some(({ approvedBy }) => approvedBy.length === 1));
  void pages[1].seat.refuse(pages[1].status.knocks.find(({ name }) => name === 'Old').code);
  for (const page of pages.slice(2)) await page.tap(/^Same digits: let Fred/);
  await fred.tap(/^Yes to both/);
  await evening.until(() => fred.status.member !== undefined);
  expect(fred.status.seats.map(({ name }) => name)).toContain('Fred');
});
