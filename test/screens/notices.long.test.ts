// Whole pages in virtual time: what the screens say is true, and their advice can be followed.
import { expect, test } from 'vitest';
import { readWins } from '../../src/screens/table/standings.ts';
import { Pages, textOf } from './pages.ts';

const FIVE = ['Anna', 'Ben', 'Cleo', 'Dan', 'Eve'];
const winsAt = ({ status }) => readWins(status.data, status.result);
const closeAll = (pages) => pages.map((page) => page.close());

test('a lost phone at a unanimous table of five leads to a new table with the wins, and to no code', async () => {
  const [evening, place] = [new Pages(), { unanimousUpTo: 12 }];
  const pages = await evening.start(FIVE.toReversed(), {}, place);
  const [eve, dan, cleo] = pages;
  await evening.finishGame(pages);
  eve.close();
  const phone = await evening.page('phone', {}, place).open('Eve');
  const finn = await evening.page('Finn', {}, place).open('Finn');
  await evening.pass(15_000);
  expect(phone.text).toMatch(
    /your old device must let this one in.*If it is lost, ask a player to tap “Open a new table”/,
  );
  expect(finn.text).toMatch(/no digits from Eve.*nobody gets in until they return.*Open a new table/);
  expect(dan.cards.map(textOf)).toEqual([
    expect.stringMatching(/the seat of Eve.*old device must come back.*open a new table/),
    'Finn asks to join. Nobody can be let in while Eve is away. No: refuse Finn',
  ]);
  for (const page of [phone, finn, dan]) expect(page.control(/^(Same|Compare)/)).toBeUndefined();
  expect(dan.control(/^Open a new table/)).toBeDefined();
  expect(dan.text).not.toMatch(/while you were away|without you|two or three/);

  await cleo.tap(/^Leave$/);
  expect(cleo.text).toContain('your seat becomes free only if it goes on');
  await cleo.tap(/^Yes, leave/);
  await cleo.reads(/choose “Leave anyway”.*No connection to Eve.*Open a new table.*Leave anyway/);

  const wins = winsAt(dan);
  closeAll([...pages, phone, finn]);
  await evening.openTable(dan, wins);
  await dan.open('Dan');
  expect((await phone.open()).text).toMatch(/^\[welcome\] Your name.*The same name keeps your wins: Eve 1/);
  await phone.type('#name', ' eve');
  await evening.until(() => dan.status.seats.length === 2);
  expect(dan.status.seats.map(({ name }) => name)).toEqual(['Dan', 'Eve']);
});

test('a unanimous table still lets a new phone in if the old one comes back', async () => {
  const evening = new Pages();
  const pages = await evening.start(['Anna', 'Ben']);
  const [anna, ben] = pages;
  await evening.finishGame(pages);
  ben.close();
  const phone = await evening.page('phone').open('Ben');
  await phone.reads(/Open the link there too/);
  await ben.open();
  await anna.tap(/^Same digits: give it the seat of Ben/);
  await ben.tap(/^Same digits: give it your seat/);
  await phone.tap(/^Yes to both/);
  await evening.until(() => phone.status.state === 'break');
});

test('a newcomer can join an ordinary table of which a player has gone for good', async () => {
  const evening = new Pages();
  const pages = await evening.start(FIVE.slice(0, 4));
  await evening.finishGame(pages);
  pages.pop().close();
  const finn = await evening.page('Finn').open('Finn');
  for (const page of pages) await page.tap(/^Same digits: let Finn in/);
  await finn.reads(/Dan, who cannot have these digits.*you can leave out one player who has gone/);
  await pages[0].reads(/Waiting for Finn to check the code/);
  await finn.tap(/^Yes to both/);
  await pages[0].reads(/Play again without Dan That votes to free the seat/);
});

test("a knocker's page stays true after the votes", async () => {
  const evening = new Pages();
  const pages = await evening.start(['Anna', 'Ben']);
  const finn = await evening.page('Finn').open('Finn');
  for (const page of pages) {
    await page.tap(/^Finn would like to join/);
    await page.tap(/^Same digits/);
  }
  await pages[0].reads(/Finn gets the seat after this game/);
  expect(finn.text).toMatch(/^Waiting for a seat.*Once the players have let you in.*keep it open/);
  expect(finn.text).not.toContain('Ask the players');
});

test('a full table promises no seat', async () => {
  const [evening, terms] = [new Pages(), { playersMax: 3 }];
  const pages = await evening.start(['Anna', 'Ben'], terms);
  const [anna] = pages;
  const comers = [await evening.page('Dan', terms).open('Dan'), await evening.page('Eva', terms).open('Eva')];
  await anna.tap(/^2 people would like to join/);
  await evening.until(() => pages.every(({ status }) => status.knocks.length === 2));
  for (const { seat } of pages)
    for (const { status } of comers) await evening.wait(seat.approve(status.code));
  await anna.reads(/2 people have been let in, but the table has 1 free seat/);
  expect(anna.text).not.toContain('gets the seat');
  await evening.finishGame(pages);
  await comers[0].tap(/^Yes to both/);
  await anna.reads(/Eva asks to join. All 3 seats are taken/);
  await comers[1].reads(/All 3 seats seem to be taken/);
});

test('whoever gives up is told to keep the page open, before and after', async () => {
  const [, , cleo] = await new Pages().start(['Anna', 'Ben', 'Cleo']);
  await cleo.tap(/^Give up/);
  expect(cleo.text).toMatch(/keep your seat. Keep this page open/);
  await cleo.tap(/^Yes, give up/);
  await cleo.reads(/You have given up. Keep this page open/);
});

test('after a change of the version, a page still tells true wins from false ones', async () => {
  const evening = new Pages();
  const pages = await evening.start(['Anna', 'Ben']);
  await evening.finishGame(pages);
  for (const [rows, verdict] of [
    [[{ name: 'Ben', wins: 1 }], /Ben 1. This device has not counted them/],
    [winsAt(pages[0]), /Anna 1. They match the last standings of other rules/],
  ]) {
    closeAll(pages);
    for (const page of pages) page.terms.version = 'race 2';
    await evening.seatAll(pages.toReversed(), rows);
    expect(pages[0].text).toMatch(verdict);
  }
});

test('a duel has no time limit, also if the clocks jump by a century', async () => {
  const evening = new Pages();
  const pages = await evening.start(['Anna', 'Ben']);
  const [anna, ben] = pages;
  evening.skippedMs += 26 * 86_400_000;
  await evening.pass(10_000);
  closeAll(pages);
  evening.skippedMs += 36_525 * 86_400_000;
  for (const page of pages) await page.open();
  await evening.pass(10_000);
  expect(evening.missed).toEqual([]);
  expect(anna.seat.state.move.answer).toBeDefined();
  // The standing questions have lasted too.
  await ben.tap(/^Give up/);
  await ben.tap(/^Yes, give up/);
  await anna.reads(/You win/);
});

test('`awaited` drops a player whose move is stored, although a member is absent', async () => {
  const evening = new Pages();
  const [anna, ben, cleo] = await evening.start(['Anna', 'Ben', 'Cleo']);
  const awaitedAt = ({ seat }) => seat.state.move.awaited.map(seat.nameOf);
  cleo.close();
  const beforeWrites = [];
  anna.device.beforeWrite = () => beforeWrites.push(awaitedAt(anna));
  await evening.wait(anna.seat.state.move.answer('go'));
  anna.device.beforeWrite = undefined;
  expect(new Set(beforeWrites.map(String))).toEqual(new Set(['Anna']));
  await evening.until(() => awaitedAt(anna).length === 0, 100);
  anna.close();
  await anna.open();
  await evening.until(() => anna.seat.state.move);
  expect([awaitedAt(anna), anna.seat.state.move.own, awaitedAt(ben)]).toEqual([[], 'go', ['Anna']]);
});

test('a move that waits for a flooded player says for whom, who has sent so much, and what to do', async () => {
  const evening = new Pages();
  const schema = { '~standard': { validate: (value) => ({ value }) } };
  evening.play = async (_, game) => {
    await game.askMove('turn', game.players[3], { schema, timeoutMs: 20_000 });
    return {};
  };
  const pages = await evening.start(FIVE.slice(0, 4));
  const player = pages.find(({ seat }) => seat.state.move.answer);
  const [sender, reader] = pages.filter((page) => page !== player);
  player.device.lateMs = { in: 1_500, out: 0 };
  for (let second = 0; second < 25; second += 1) {
    for (let count = 0; count < 10; count += 1)
      void sender.seat.state.group.broadcast(`${second} ${count}`.padEnd(2_900));
    await evening.pass(1_000);
  }
  const notice = (who) =>
    `waits for ${player.name} to catch up, because ${who} sent a lot of data.*Open a new table`;
  expect(reader.text).toMatch(new RegExp(notice(`${sender.name} has`)));
  expect(sender.text).toMatch(new RegExp(notice('you have')));
  player.moves = true;
  await evening.until(() => reader.status.games === 1);
  expect(reader.text).not.toContain('a lot of data');
});
