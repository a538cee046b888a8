// What the dice page says and offers in each state of a table. Every screen is also drawn on a translated page, which must read alike.
import { createElement } from 'react';
import * as v from 'valibot';
import { expect, test } from 'vitest';
import { rehearse } from '../../../src/rehearse.ts';
import { playDice, TERMS } from '../../../template-group/game.ts';
import { AtTable } from '../../../template-group/page/app.tsx';
import { Board, Rules } from '../../../template-group/page/board.tsx';
import { Felt } from '../../../template-group/page/felt.tsx';
import { SCENE, sceneOf } from '../../../template-group/page/scene.ts';
import { needsScreen } from '../../../template-group/page/wake-lock.ts';
import { dataOf } from '../../../template-group/standings.ts';
import { openPage, openScreen } from '../../kit/screens.ts';

const FOUR = ['Anna', 'Ben', 'Cleo', 'Dan'];
const AWAY = { isPresent: false };
const PLAYING = { state: 'playing' };
const CODE = 'AAAA-BBBB-CCCC-DDDD';
const RESULT = {
  rules: TERMS.rules,
  rows: [
    { name: 'Zoë', wins: 3 },
    { name: 'Ben', wins: 2, last: { hasWon: true, score: 21 } },
    { name: 'Anna', wins: 0, last: { hasWon: false, score: 7 } },
  ],
};

const open = (names?: string[]) =>
  openPage(AtTable, { terms: TERMS, Board, Rules, phonesCommand: 'phones' }, names);
const SCORES = new Map([
  ['id-Anna', 7],
  ['id-Ben', 21],
]);
const turnOf = (name: string, pot = 0, last = undefined) => ({
  match: 2,
  scores: SCORES,
  last,
  turn: { lap: 1, player: `id-${name}`, pot },
});
const watched = ({ table }) => v.parse(SCENE, sceneOf(table));

test('a translated page shows each move, and translates no name', async () => {
  const { show, after, translatable } = open(FOUR);
  const move = { dueAt: Date.now() + 12_000 };
  const lastOf = (fields) => ({ player: 'id-Ben', pot: 2, ...fields });
  for (const [last, news] of [
    [undefined, 'Nobody has rolled yet.'],
    [lastOf({ move: 'hold' }), 'Ben held 2.'],
    [lastOf({ move: 'roll', die: 4 }), 'Ben rolled a 4.'],
    [lastOf({ move: 'roll', die: 1 }), 'Ben rolled a 1, and lost 2.'],
    [lastOf({ move: 'roll', die: 1, pot: 0 }), 'Ben rolled a 1.'],
    [lastOf({}), 'Ben ran out of time, and keeps 2.'],
    [lastOf({ hasGivenUp: true }), 'Ben gave up.'],
  ]) {
    expect(await show(PLAYING, { game: turnOf('Ben', news.length, last), move })).toContain(news);
    expect(translatable()).not.toContain('Ben');
    await after(1);
  }
  expect(await after(0)).toContain('5 s left');
});

test('a translated page follows a person from the name to a seat', async () => {
  const { show, table } = open();
  const outside = { hasSat: false };
  expect(await show({ state: 'unnamed' }, outside)).toContain('Your name');
  expect(await show({ state: 'joining' }, outside)).toContain('Asking the host');
  table.isHost = true;
  expect(await show({ state: 'seated' }, outside)).toContain('Keep this page open');
  expect(await show({ state: 'knocking', code: CODE }, outside)).toContain('AAAA BBBB CCCC DDDD');
  const check = { isFirst: true, roster: { ...table.status(), fingerprint: 'EEEE-FFFF' } };
  expect(await show({ state: 'confirming' }, { ...outside, check })).toMatch(
    /Is the other player.*EEEE FFFF/,
  );
  expect(await show({ games: 0 }, { isListNew: true })).toMatch(
    /Before the first game.*must read this code:AAAA/,
  );
});

test('nobody reads "Your turn" together with "Waiting for"', async () => {
  const { show, after } = open();
  const status = { ...PLAYING, waitingFor: ['Ben'] };
  const game = turnOf('Anna', 7);
  expect(await show(status, { game })).toContain('Your turn');
  expect(await after(1)).not.toContain('Waiting for');
  expect(await after(9)).toMatch(/One moment.*7 at stake.*Waiting for Ben/);
  expect(await after(0)).not.toContain('Your turn');
  expect(await show(status, { game, move: { answer() {} } })).toContain('Your turn');
  expect(await after(0)).not.toContain('Waiting for');
});

test('a unanimous table shows no time limit, and lets a player give up', async () => {
  const { show, button } = open();
  const state = { game: turnOf('Ben'), move: { dueAt: Date.now() } };
  expect(await show(PLAYING, { ...state, giveUp: { answer() {} } })).not.toContain('s left');
  expect(button('Give up')).toBeDefined();
  await show(PLAYING, state);
  expect(button('Give up')).toBeUndefined();
});

test('after Hold the focus is back on Roll', async () => {
  const { show, button, main } = open();
  await show(PLAYING, { game: turnOf('Anna', 4), move: { answer() {} } });
  button('Hold').focus();
  await show(PLAYING, { game: turnOf('Ben') });
  expect(main.ownerDocument.activeElement).toBe(button('Roll'));
});

test.each([
  ['too many are away', { seats: { Ben: AWAY, Cleo: AWAY } }, {}, 'No connection to Ben and Cleo'],
  [
    'a connected page withholds its part',
    { unanimous: true, waitingFor: ['Ben'] },
    {},
    'although they are connected',
  ],
  ['the rules have failed', {}, { error: new Error('no luck') }, 'No luck.'],
])('a game looks stopped, also to watchers, if %s', async (_, status, state, why) => {
  const page = open(FOUR);
  const running = { game: turnOf('Ben'), move: { dueAt: Date.now() } };
  await page.show({ ...PLAYING, ...status }, { ...running, ...state });
  const text = await page.after(30);
  expect(text).toMatch(new RegExp(`The game has stopped.*${why}`));
  expect(text).not.toMatch(/is playing|s left|seconds left|Waiting for/);
  expect(page.button('Open a new table')).toBeDefined();
  expect(watched(page)).toMatchObject({ headline: 'The game has stopped', isStopped: true });
  expect(await page.show(PLAYING, running)).toContain('Ben is playing');
  expect(page.button('Open a new table')).toBeUndefined();
});

test('a stopped scene has neither a clock nor a die', async () => {
  const { draw, main } = openScreen();
  const turn = { lap: 1, pot: 0, seconds: 0 };
  await draw(createElement(Felt, { scene: { headline: '', news: '', turn, isStopped: true } }));
  expect(main.querySelector('.stopped:not(:has(svg, [role=timer]))')).not.toBeNull();
});

test('neither a player who thinks, one absence among four, nor a reload stops a game', async () => {
  const { show, after } = open(FOUR);
  const game = turnOf('Ben');
  for (const [status, seconds] of [
    [{ unanimous: true }, 600],
    [{ seats: { Dan: AWAY }, waitingFor: ['Dan'] }, 600],
    [{ seats: { Cleo: AWAY, Dan: AWAY } }, 10],
  ]) {
    await show({ ...PLAYING, ...status }, { game });
    expect(await after(seconds)).toContain('Ben is playing');
  }
});

test('the questions for giving up make a group wait for nobody while a player thinks', async () => {
  const awaited = [];
  async function rules(group, player) {
    void player.after(5_000).then(() => awaited.push(group.status().waitingFor));
    const onGiveUp = ({ answer }) => group.name === 'ben' && player.after(6_000).then(() => answer?.(true));
    await playDice(group, 1, group.members, { isUntimed: true, show() {}, onMove() {}, onGiveUp });
  }
  await rehearse(rules, { members: ['anna', 'ben'], group: { unanimous: true } });
  expect(awaited).toEqual([[], []]);
});

test('a loser who withholds the result does not hide the winner', async () => {
  const { show, after, button } = open();
  const state = { game: { match: 2, scores: SCORES }, isFinished: true };
  expect(await show(PLAYING, state)).toContain('Comparing the scores');
  expect(await after(30)).toMatch(/Ben wins.*Not all pages have confirmed/);
  expect(button('Open a new table')).toBeDefined();
  const error = Object.assign(new Error('Ben has asked another question'), {
    code: 'ERR_IDEMPOTENCY_CONFLICT',
  });
  expect(await show({ ...PLAYING, error }, state)).toMatch(/Ben wins.*The pages disagree/);
  expect(await after(0)).not.toContain('another question');
});

test('a break shows the agreed standings, and not a game that this page has left unfinished', async () => {
  const page = open();
  const stale = { game: { ...turnOf('Anna'), match: 1 } };
  const text = await page.show({ result: RESULT, seats: { Ben: { plays: true } } }, stale);
  expect(text).toMatch(/Ben wins.*Waiting for you\..*Zoëhas left3Benready221Annayou7/);
  expect(watched(page).players.map(({ wins }) => wins)).toEqual([3, 2, 0]);
  expect(await page.show({ ...PLAYING, result: RESULT }, stale)).toContain('Drawing who begins');
});

test('one tap sits out, one plays, and the page says "ready" only once the table has it', async () => {
  const { show, tap } = open();
  await show();
  expect(await tap('Sit out')).toEqual([['ready', false]]);
  expect(await show({ seats: { Anna: { plays: false } } })).toMatch(
    /A game needs 2 players. Keep this page open/,
  );
  expect(await tap('Play again')).toEqual([['ready']]);
  expect(await show({}, { choice: { games: 1, plays: true } })).toContain('Sending your choice');
  expect(await show({ games: 2 }, { choice: { games: 1, plays: true } })).toContain(
    'Waiting for you and Ben',
  );
  expect(await show({ seats: { Anna: { plays: true } } })).toMatch(/You are ready.*Waiting for Ben\./);
});

test('one tap plays again without an absent player, but not after a short absence', async () => {
  const { show, after, tap, button } = open(FOUR);
  await show({ seats: { Dan: AWAY } });
  expect(await after(2)).not.toContain('without Dan');
  await after(3);
  expect(await tap('Play again without Dan')).toEqual([]);
  await after(1);
  expect(await tap('Play again without Dan')).toEqual([['remove', 'id-Dan'], ['ready']]);
  await show({ seats: { Dan: { ...AWAY, against: ['id-Anna'] } } });
  expect(button('Go on without Dan')).toBeUndefined();
});

test('a player who is checking the code is not called away, and gets no button against it', async () => {
  const checking = { ...AWAY, isConfirming: true };
  const { show, after, button } = open(FOUR);
  await show({ seats: { Dan: checking } });
  const text = await after(5);
  expect(text).toContain('checking the code');
  expect(text).not.toMatch(/No connection|away/);
  expect(button('Play again without Dan')).toBeUndefined();
  await show({ seats: { Cleo: checking, Dan: checking } });
  expect(await after(600)).toContain('Waiting for Cleo and Dan to check the code.');
});

test('players and leavers can vote out a connected player, but not in a game', async () => {
  const { show, after, tap, button, main } = open(FOUR);
  const unfold = () =>
    [...main.querySelectorAll('summary')].find((one) => /Vote/.test(one.textContent)).click();
  await show({});
  expect(button('Vote out Dan')).toBeUndefined();
  unfold();
  expect(button('Vote out Anna')).toBeUndefined();
  await after(1);
  expect(await tap('Vote out Dan')).toEqual([['remove', 'id-Dan']]);
  expect(await show(PLAYING)).not.toContain('Vote');
  await show({ state: 'leaving' }, { isLeaving: true });
  await after(4);
  unfold();
  await after(1);
  expect(await tap('Vote out Ben')).toEqual([['remove', 'id-Ben']]);
});

test('a tap casts no vote if a seat has just gone, and the buttons have moved', async () => {
  const page = open(['Anna', 'Ben', 'Cleo', 'Dan', 'Eve']);
  await page.show({});
  [...page.main.querySelectorAll('summary')].find((one) => /Vote/.test(one.textContent)).click();
  await page.after(1);
  page.table.status().seats.splice(3, 1);
  await page.after(0);
  expect(await page.tap('Vote out Cleo')).toEqual([]);
  await page.after(1);
  expect(await page.tap('Vote out Cleo')).toEqual([['remove', 'id-Cleo']]);
});

test('a unanimous list offers no vote', async () => {
  expect(await open(['Anna', 'Ben', 'Cleo']).show({})).not.toContain('Vote');
});

test('a table without a quorum offers a new one, and no vote', async () => {
  const page = open(['Anna', 'Ben', 'Cleo']);
  await page.show({ result: RESULT, seats: { Cleo: AWAY } });
  expect(await page.after(5)).not.toContain('without Cleo');
  expect(needsScreen(page.table)).toBe(true);
  expect(await page.after(15)).toMatch(/Ben wins.*The table has stopped.*No connection to Cleo/);
  // A device that has missed too many changes of seats looks the same to itself.
  expect(await page.after(0)).toMatch(/Either too few .* or the seats have changed .* without you, leave/);
  expect([page.button('Play again'), needsScreen(page.table)]).toEqual([undefined, false]);
  expect(page.button('Open a new table')).toBeDefined();
  // A liar could return once this phone has locked.
  await page.show({ ...PLAYING, seats: { Cleo: AWAY } });
  expect(needsScreen(page.table)).toBe(true);
});

test('people get time to check a new list', async () => {
  const { show, after } = open();
  await show({ games: 0 }, { isListNew: true });
  await after(5);
  await show({ games: 0, seats: { Ben: AWAY } }, { isListNew: true });
  expect(await after(80)).toContain('Waiting for Ben to connect');
  expect(await after(10)).toContain('stopped');
});

test('one tap lets somebody in, unless another knock has just moved under the finger', async () => {
  const { show, after, tap } = open(FOUR);
  const fay = { name: 'Fay', code: CODE, approvedBy: [] };
  const ben = { name: 'Ben', code: 'EEEE-FFFF-GGGG-HHHH', replaces: 'id-Ben', approvedBy: [] };
  expect(await show({ ...PLAYING, knocks: [fay] })).toContain('Fay would like to join');
  expect(await show({ knocks: [fay, ben] })).toMatch(
    /Fay asks to join.*AAAA BBBB CCCC DDDD.*the seat of Ben.*still connected/,
  );
  await after(1);
  expect(await tap('Same code: let Fay in')).toEqual([['approve', CODE]]);
  await show({ knocks: [ben] });
  expect(await tap('Same code: let Ben in')).toEqual([]);
  expect(await show({ knocks: [{ ...fay, approvedBy: ['id-Anna'] }] })).toContain('1 of the 3 players');
});

test('a crowd at the door brings a field for a code', async () => {
  const { show, main } = open();
  const knocks = Array.from({ length: 16 }, (_, at) => ({ name: `S${at}`, code: `${at}`, approvedBy: [] }));
  await show({ knocks: knocks.slice(0, 2) });
  expect(main.querySelector('#code')).toBeNull();
  await show({ knocks });
  expect(main.querySelector('#code')).not.toBeNull();
});

test('a leaver who waits learns why, can free an absent seat, and can leave anyway', async () => {
  const { show, after, tap, button } = open(FOUR);
  const leaving = { state: 'leaving', reason: 'the game has not ended' };
  await show(leaving, { isLeaving: true });
  expect(button('Leave anyway')).toBeUndefined();
  expect(await after(4)).toContain('The game has not ended.');
  await show({ ...leaving, seats: { Dan: AWAY } }, { isLeaving: true });
  await after(4);
  expect(await tap('Leave, and free the seat of Dan')).toEqual([['remove', 'id-Dan']]);
  expect(await tap('Leave anyway')).toEqual([['leave', { force: true }]]);
});

test('a leaver whom a game needs can check its list, or leave anyway', async () => {
  const { show, after, table } = open(FOUR);
  await show({ state: 'leaving' }, { isLeaving: true, check: { roster: table.status() } });
  expect(await after(4)).toMatch(/Yes to both: go on.*Leave anyway/);
});

test('the lobby of an older page is refused before a name is typed', async () => {
  const text = await open().show({ state: 'unnamed', data: 'dice 3' }, { hasSat: false });
  expect(text).toContain('other rules');
  expect(text).not.toContain('Your name');
});

test('the wins that a new table takes over are compared with the last on this device', async () => {
  const { show, table } = open();
  const check = { isFirst: true, roster: table.status() };
  async function expectVerdict(rows, verdict: string) {
    const data = dataOf(TERMS.rules, rows);
    expect(await show({ state: 'confirming', games: 0, data }, { check })).toContain(verdict);
  }
  await expectVerdict(RESULT.rows, 'has not counted');
  await show({ result: RESULT });
  expect(localStorage.length).toBe(1);
  await expectVerdict([{ name: 'Ben', wins: 5 }], 'differ from');
  await expectVerdict(RESULT.rows, 'match');
});

test('a first list that claims earlier games shows them, since a lying host can invent them', async () => {
  const { show, table } = open();
  const check = { isFirst: true, roster: table.status() };
  const status = { state: 'confirming', games: 5 };
  expect(await show({ ...status, result: RESULT }, { check })).toMatch(/5 games.*Zoë 3 and Ben 2.*say no/);
  expect(await show(status, { check })).toContain('5 games');
  expect(await show(status, { check: { ...check, isFirst: false } })).not.toContain('5 games');
});
