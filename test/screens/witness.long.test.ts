// A carry counts only if the person has witnessed it, or has seen and accepted it.
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { PLATFORM } from '../../src/group/platforms/node.ts';
import { dataOf, handoverOf, readStandings } from '../../src/screens/table/standings.ts';
import { Pages, TERMS, textOf } from './pages.ts';

const ITEM = 'quorumcast/carry/1 race 1 Anna';
const lastTable = () => localStorage.getItem(ITEM).split('\n')[0];
const ELSEWHERE = /has since played at another table/;

/** All begin with 100 chips, and in each game the last player pays 40 to the first. The view is what the game has got. */
function eveningWithChips() {
  const evening = new Pages();
  const { play } = evening;
  evening.play = async (group, game) => {
    const chips = new Map(game.players.map((one) => [one, game.carried?.members.get(one) ?? 100]));
    game.show(new Map(chips));
    await play(group, game);
    const [winner, loser] = [game.players[0], game.players.at(-1)];
    chips.set(winner, chips.get(winner) + 40).set(loser, chips.get(loser) - 40);
    return { carry: { members: chips } };
  };
  return evening;
}

/** Anna has 140 chips, and Ben 60. */
async function afterDuel() {
  const evening = eveningWithChips();
  const [anna, ben] = await evening.start(['Anna', 'Ben']);
  await evening.finishGame([anna, ben]);
  const handover = handoverOf(readStandings(TERMS.version, '', anna.status.result));
  return { evening, anna, ben, handover };
}

/** The chips with which the next game begins. */
async function chipsAt(evening, page) {
  const { state, nameOf } = page.seat;
  await evening.until(() => state.about?.number === page.status.games + 1 && state.view);
  return Object.fromEntries([...state.view].map(([member, chips]) => [nameOf(member), chips]));
}

async function leave(page) {
  await page.tap(/^Leave$/);
  await page.tap(/^Yes, leave$/);
  await page.reads(/You have left the table/);
}

/** The first page opens a table with this `data`, and all sit down. */
async function moveTo(evening, pages, data) {
  for (const page of pages) page.close();
  await evening.invite(pages[0].device, { profile: pages[0].name, seatsMax: 12, data });
  for (const page of pages) await page.open(page.name);
}

/** Asks for a seat as a changed page would, which does not correct the spelling. */
async function askAs(evening, name) {
  const { table } = await evening.device('changed page').open({ name });
  return table;
}

test('the friend of one who has played alone sees his chips, and the main button begins anew', async () => {
  const { evening, anna, ben } = await afterDuel();
  await leave(ben);
  const cleo = await evening.page('Cleo').open('Cleo');
  await anna.reads(/This name begins anew, and takes over nothing from Ben/);
  await anna.tap(/^Same digits/);
  await cleo.reads(/Yes to both/);
  expect(cleo.text).not.toContain('140 ');
  await cleo.tap(/^Yes to both/);
  await cleo.reads(
    /One player alone could have made them up.* Anna 140 Cleo begins anew Ben ?has no seat 60/,
  );
  await evening.pass(30_000);
  expect(cleo.status.state).toBe('confirming');
  expect(cleo.element.querySelector('.digits')).toBeNull();
  expect(textOf(cleo.element.querySelector('button.main'))).toBe('Begin anew at another table');
  await cleo.tap(/^I know that these values are right/);
  await anna.tap(/^Play again/);
  expect(await chipsAt(evening, cleo)).toEqual({ Anna: 140, Cleo: 100 });
});

test('a loser who leaves and returns has the loss, and needs no further tap', async () => {
  const { evening, anna, ben } = await afterDuel();
  await leave(ben);
  const back = await evening.page('Ben').open('ben');
  await anna.tap(/^Same digits/);
  await back.reads(/match the last ones on this device: Anna 140 Ben 60/);
  await back.tap(/^Yes to both: play/);
  await anna.tap(/^Play again/);
  expect(await chipsAt(evening, anna)).toEqual({ Anna: 140, Ben: 60 });
});

test('a new table goes on with the chips', async () => {
  const { evening, anna, ben } = await afterDuel();
  await anna.tap(/^Rules, code and link/);
  const [real, button] = [{ ...PLATFORM }, anna.control(/^Open a new table/)];
  anna.device.kill();
  // The host's key must reach this device's simulated disk.
  Object.assign(PLATFORM, anna.device.boot().platform);
  button.click();
  await evening.until(() => anna.entered).finally(() => Object.assign(PLATFORM, real));
  evening.invitation = anna.entered;
  for (const page of [anna, ben]) page.close();
  for (const page of [anna, ben]) await page.open(page.name);
  await anna.tap(/^Start/);
  for (const page of [anna, ben]) await page.tap(/^Yes to both: play/);
  expect(await chipsAt(evening, ben)).toEqual({ Anna: 140, Ben: 60 });
});

test('an opener who changes the chips is noticed', async () => {
  const { evening, anna, ben, handover } = await afterDuel();
  await moveTo(evening, [ben, anna], handover.replace('60', '600'));
  await ben.tap(/^Start/);
  await anna.tap(/^Yes to both/);
  await anna.reads(/They differ from the last ones on this device.* Ben 600 Anna 140/);
  expect(anna.status.state).toBe('confirming');
});

test('an opener who omits the chips is noticed, and the next table says nothing of them', async () => {
  const { evening, anna, ben } = await afterDuel();
  await moveTo(evening, [ben, anna], dataOf(TERMS.version));
  await ben.tap(/^Start/);
  await anna.reads(/Here everybody begins anew/);
  for (const page of [anna, ben]) await page.tap(/^Yes to both: begin anew/);
  expect(await chipsAt(evening, anna)).toEqual({ Anna: 100, Ben: 100 });
  await moveTo(evening, [ben, anna], dataOf(TERMS.version));
  await ben.tap(/^Start/);
  await anna.reads(/Yes to both: play/);
});

test('the item has this text, and a table that was stored without it writes it', async () => {
  const { evening, anna } = await afterDuel();
  anna.close();
  localStorage.clear();
  await anna.open();
  const hashOf = (text) => createHash('sha256').update(text).digest('hex');
  expect(localStorage.getItem(ITEM)).toBe(
    `${hashOf('[{"hasMembers":true},[["Anna",140],["Ben",60]]]')} ${hashOf(evening.invitation)} ${hashOf('ben').slice(0, 6)}`,
  );
});

test('a knock under a name that only resembles a former one gets no vote', async () => {
  const { evening, anna, ben } = await afterDuel();
  await leave(ben);
  await askAs(evening, 'B\u0435n');
  await anna.reads(/only resembles that of Ben/);
  await evening.pass(15_000);
  expect(anna.control(/^Same/)).toBeUndefined();
});

test('a first list with such a name can be neither started nor accepted', async () => {
  const { evening, anna, ben, handover } = await afterDuel();
  ben.close();
  await moveTo(evening, [anna], handover);
  await askAs(evening, 'ben');
  await anna.reads(/only resembles that of Ben/);
  expect(anna.control(/^Start/)).toBeUndefined();
  await evening.wait(anna.seat.start());
  await anna.reads(/only resembles that of Ben.* Refuse this list/);
  expect(anna.text).not.toContain('Yes');
});

/** The two have moved on from their first table, and Ben has lost two more games at the second. */
async function afterSecondTable() {
  const duel = await afterDuel();
  const { evening, anna, ben, handover } = duel;
  const abandoned = evening.invitation;
  await moveTo(evening, [anna, ben], handover);
  await anna.tap(/^Start/);
  for (const page of [anna, ben]) await page.tap(/^Yes to both: play/);
  await evening.until(() => [anna, ben].every(({ status }) => status.state === 'playing'));
  await evening.finishGame([anna, ben]);
  await evening.finishGame([anna, ben]);
  expect(anna.text).not.toMatch(ELSEWHERE);
  for (const page of [anna, ben]) page.close();
  evening.invitation = abandoned;
  for (const page of [anna, ben]) await page.open();
  return duel;
}

test('a look at an abandoned table does not make its chips match again', async () => {
  const { evening, anna, ben, handover } = await afterSecondTable();
  expect(anna.status.result.rows[0].carry).toBe(140);
  await moveTo(evening, [ben, anna], handover);
  await ben.tap(/^Start/);
  await anna.tap(/^Yes to both/);
  await anna.reads(/They differ from the last ones/);
});

test('a loser who sends the link of an abandoned table is noticed, also after a game there', async () => {
  const { evening, anna, ben } = await afterSecondTable();
  const last = lastTable();
  const before = anna.text;
  await evening.finishGame([anna, ben]);
  expect(lastTable()).toBe(last);
  for (const text of [before, anna.text]) expect(text).toMatch(ELSEWHERE);
});

test('whoever means to go on at the earlier table says so once', async () => {
  const { evening, anna, ben } = await afterSecondTable();
  await anna.tap(/^Yes: go on with these values/);
  await evening.finishGame([anna, ben]);
  anna.close();
  await anna.open();
  expect(anna.text).not.toMatch(ELSEWHERE);
});

test('a table goes on without a notice if the other one has not changed the chips', async () => {
  const { evening, anna, ben, handover } = await afterDuel();
  const first = evening.invitation;
  await moveTo(evening, [anna, ben], handover);
  await anna.tap(/^Start/);
  await anna.tap(/^Yes to both: play/);
  await evening.until(() => anna.status.state === 'break');
  for (const page of [anna, ben]) page.close();
  evening.invitation = first;
  for (const page of [anna, ben]) await page.open();
  await evening.finishGame([anna, ben]);
  expect(anna.text).not.toMatch(ELSEWHERE);
});

/** Further tabs of these people sit down at another table, under these names. */
async function openBeside(evening, names, data = dataOf(TERMS.version)) {
  const tabs = names.map((name) => evening.page(`${name} 2`, {}, { profile: name }));
  const invitation = evening.invitation;
  await evening.invite(tabs[0].device, { profile: names[0], seatsMax: 12, data });
  for (const tab of tabs) await tab.open(tab.place.profile);
  evening.invitation = invitation;
  await tabs[0].tap(/^Start/);
  await evening.until(() => tabs.every((tab) => tab.control(/^Yes to both/)));
  return tabs;
}

async function accept(evening, pages) {
  for (const { seat } of pages) seat.state.check.answer(true);
  await evening.until(() => pages.every(({ seat }) => seat.state.move));
}

test.each([0, 1])(
  'a result that is released at a table that has stalled after %i games, in a tab that has stayed open, does not supersede the new one',
  async (games) => {
    const evening = eveningWithChips();
    const [anna, ben] = await evening.start(['Anna', 'Ben']);
    if (games > 0) await evening.finishGame([anna, ben]);
    const handover = handoverOf(readStandings(TERMS.version, anna.status.data, anna.status.result));
    if (games > 0) for (const page of [anna, ben]) await page.tap(/^Play again/);
    await evening.until(() => anna.status.state === 'playing');
    ben.close();
    anna.moves = true;
    const tabs = await openBeside(evening, ['Anna', 'Ben'], handover);
    await accept(evening, tabs);
    ben.moves = true;
    await ben.open();
    await evening.until(() => anna.status.games > games);
    await evening.pass(3_000);
    expect(tabs[0].text).not.toMatch(ELSEWHERE);
    expect(anna.text).toMatch(ELSEWHERE);
  },
);

test('a warning that arises in a game comes below the board, and in the break above it', async () => {
  const { evening, anna, ben, handover } = await afterDuel();
  for (const page of [anna, ben]) await page.tap(/^Play again/);
  const tabs = await openBeside(evening, ['Anna', 'Ben'], handover);
  await accept(evening, tabs);
  await evening.finishGame(tabs);
  expect(anna.text).toMatch(/^\[board\].*has since played at another table/);
  await anna.tap(ELSEWHERE);
  await anna.reads(/return to these: Anna 140 Ben 60 Yes: go on with these values/);
  await evening.finishGame([anna, ben]);
  await evening.finishGame(tabs);
  expect(anna.text).toMatch(/^This device has since played at another table.*\[board\]/);
});

test('two tables with different people go on side by side, and each can move to a new one', async () => {
  const { evening, anna, ben } = await afterDuel();
  const tabs = await openBeside(evening, ['Anna', 'Cleo']);
  await accept(evening, tabs);
  for (const pages of [tabs, [anna, ben], tabs]) {
    await evening.finishGame(pages);
    for (const page of [anna, tabs[0]]) expect(page.text).not.toMatch(ELSEWHERE);
  }
  await moveTo(evening, [ben, anna], handoverOf(readStandings(TERMS.version, '', anna.status.result)));
  await ben.tap(/^Start/);
  await anna.reads(/match the last ones on this device: Ben 20 Anna 180/);
});

test('an opener who omits the chips is noticed, although the last table had none', async () => {
  const { evening, anna, ben } = await afterDuel();
  await accept(evening, await openBeside(evening, ['Anna', 'Cleo']));
  await moveTo(evening, [ben, anna], dataOf(TERMS.version));
  await ben.tap(/^Start/);
  await anna.reads(/Here everybody begins anew/);
});

test('the values of one table are no match beside a player who has later ones from another', async () => {
  const { evening, anna, ben, handover } = await afterDuel();
  const tabs = await openBeside(evening, ['Anna', 'Cleo']);
  await accept(evening, tabs);
  await evening.finishGame(tabs);
  ben.close();
  const cleo = evening.page('Cleo');
  await moveTo(evening, [cleo, anna], handover);
  await cleo.tap(/^Start/);
  await anna.tap(/^Yes to both/);
  await anna.reads(/They differ from the last ones/);
});

test('a consent to fewer seats, which shows no values, does not return to an earlier table', async () => {
  const evening = eveningWithChips();
  const pages = await evening.start(['Anna', 'Ben', 'Cleo', 'Dan']);
  await evening.finishGame(pages);
  await accept(evening, await openBeside(evening, ['Anna', 'Ben']));
  await leave(pages.pop());
  await pages[0].tap(/^Yes: go on$/);
  await pages[0].reads(/Play again/);
  expect(pages[0].text).toMatch(ELSEWHERE);
});

test('a look-alike name does not part two tables', async () => {
  const { evening, anna } = await afterDuel();
  await accept(evening, await openBeside(evening, ['Anna', 'B\u0435n']));
  await anna.reads(ELSEWHERE);
});

test('another name does not part a table from the one whose values it has taken over', async () => {
  const evening = new Pages();
  const { play } = evening;
  evening.play = async (group, game) => {
    await play(group, game);
    return { carry: { table: (game.carried?.table ?? 0) + 1 } };
  };
  const [anna, ben] = await evening.start(['Anna', 'Ben']);
  await evening.finishGame([anna, ben]);
  const handover = handoverOf(readStandings(TERMS.version, '', anna.status.result));
  const tabs = await openBeside(evening, ['Anna', 'Mal'], handover);
  await accept(evening, tabs);
  await evening.finishGame(tabs);
  await anna.reads(ELSEWHERE);
});

/** Adds names that have a win and no chips. */
function padded(handover, names) {
  const { rows, ...rest } = JSON.parse(handover);
  return JSON.stringify({ ...rest, rows: [...names.map((name) => ({ name, wins: 1 })), ...rows] });
}

test('an opener who adds names, which would crowd out the chips of the absent, gets no match', async () => {
  const { evening, anna, ben, handover } = await afterDuel();
  ben.close();
  const dan = evening.page('Dan');
  await moveTo(evening, [dan, anna], padded(handover, [...'abcdefghjkmnopqrst']));
  await dan.tap(/^Start/);
  await anna.reads(/Yes to both/);
  expect(anna.text).not.toMatch(/values from earlier games match/);
  await anna.tap(/^Yes to both/);
  await anna.reads(/They differ from the last ones.* a ?has no seat begins anew/);
});

test('a win under a look-alike name gets that name no vote', async () => {
  const { evening, anna, ben, handover } = await afterDuel();
  ben.close();
  const dan = evening.page('Dan');
  await moveTo(evening, [dan, anna], padded(handover, ['B\u0435n']));
  await dan.tap(/^Start/);
  for (const page of [dan, anna]) await evening.until(() => page.seat.state.check);
  for (const page of [dan, anna]) page.seat.state.check.answer(true);
  await evening.until(() => [dan, anna].every(({ status }) => status.state === 'playing'));
  await evening.finishGame([dan, anna]);
  await askAs(evening, 'B\u0435n');
  await anna.reads(/asks to join/);
  expect(anna.text).toMatch(/only resembles that of Ben/);
});

test('a witness who comes late to a new table is warned of chips that another has taken for a match', async () => {
  const { evening, anna, ben, handover } = await afterDuel();
  const cleo = evening.page('Cleo');
  // She has counted the first game, and missed the second.
  localStorage.setItem('quorumcast/carry/1 race 1 Cleo', localStorage.getItem(ITEM));
  await evening.finishGame([anna, ben]);
  anna.close();
  await moveTo(evening, [ben, cleo], handover);
  // His Yes then starts no game.
  ben.seat.state.hasSat = true;
  await ben.tap(/^Start/);
  await cleo.tap(/^Yes to both: play/);
  ben.seat.state.check.answer(true);
  await anna.open('Anna');
  for (const page of [ben, cleo]) await page.tap(/^Same digits/);
  await anna.tap(/^Yes to both/);
  await anna.reads(/They differ from the last ones/);
  expect(anna.status.games).toBe(0);
  expect(anna.text).toMatch(/One player alone could have made them up/);
});
