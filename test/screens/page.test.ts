// What the screens say and offer in each state of a table, around the dice game. Each is also drawn on a translated page, which must read alike.
import * as v from 'valibot';
import { expect, test } from 'vitest';
import { needsScreen } from '../../src/screens/page/wake-lock.ts';
import { boardOf, publicBoardOf } from '../../src/screens/table/board.ts';
import { dataOf } from '../../src/screens/table/standings.ts';
import { VERSION } from '../../template-group/game.ts';
import { Stage } from '../../template-group/page/board.tsx';
import { SCENE, sceneOf } from '../../template-group/page/scene.ts';
import { openPage } from '../kit/screens.ts';

const FOUR = ['Anna', 'Ben', 'Cleo', 'Dan'];
const AWAY = { isPresent: false };
const CHECKING = { ...AWAY, isConfirming: true };
const PLAYING = { state: 'playing' };
const CODE = 'AAAA-BBBB-CCCC-DDDD';
const DIGITS = { digits: '482913', missing: [] };
const WITH_DIGITS = { checks: { knocks: { [CODE]: DIGITS, 'EEEE-FFFF-GGGG-HHHH': DIGITS } } };
const RESULT = {
  standings: 1,
  version: VERSION,
  hasWinners: true,
  rows: [
    { name: 'Zoë', wins: 3 },
    { name: 'Ben', wins: 2, last: { hasWon: true, score: 21 } },
    { name: 'Anna', wins: 0, last: { hasWon: false, score: 7 } },
  ],
};

const open = (names?: string[]) => openPage({ version: VERSION, Board: Stage }, names);
const SCORES = new Map([
  ['id-Anna', 7],
  ['id-Ben', 21],
]);
const turnOf = (name: string, pot = 0, last = undefined) => ({
  players: [...SCORES.keys()],
  scores: SCORES,
  last,
  turn: { lap: 1, player: `id-${name}`, pot },
});
const watched = ({ seat }) => v.parse(SCENE, sceneOf(publicBoardOf(seat)));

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
    expect(await show(PLAYING, { view: turnOf('Ben', news.length, last), move })).toContain(news);
    expect(translatable()).not.toContain('Ben');
    await after(1);
  }
  expect(await after(0)).toContain('5 s left');
});

test('a translated page follows a person from the name to a seat', async () => {
  const { show, seat } = open();
  const outside = { hasSat: false };
  expect(await show({ state: 'unnamed' }, outside)).toContain('Your name');
  expect(await show({ state: 'joining' }, outside)).toContain('Asking the host');
  seat.isHost = true;
  expect(await show({ state: 'seated' }, outside)).toContain('Keep this page open');
  const checks = { own: DIGITS, arrivals: [{ name: 'Ben', ...DIGITS }] };
  expect(await show({ state: 'knocking', code: CODE, checks }, outside)).toMatch(
    /Read 482\s913 to the table/,
  );
  const check = { isFirst: true, roster: seat.status() };
  expect(await show({ state: 'confirming', checks }, { ...outside, check })).toMatch(
    /482\s913.*Is the other player/,
  );
  const checking = { games: 0, seats: { Ben: CHECKING }, checks };
  expect(await show(checking, { isListNew: true })).toMatch(
    /Before the first game.*Ben is checking.*these digits:482/,
  );
  expect(await show({ games: 0 }, { isListNew: true })).not.toContain('checking');
});

test('nobody reads "Your turn" together with "Waiting for"', async () => {
  const { show, after } = open();
  const status = { ...PLAYING, waitingFor: ['Ben'] };
  const view = turnOf('Anna', 7);
  expect(await show(status, { view })).toContain('Your turn');
  expect(await after(1)).not.toContain('Waiting for');
  expect(await after(9)).toMatch(/One moment.*7 at stake.*Waiting for Ben/);
  expect(await after(0)).not.toContain('Your turn');
  expect(await show(status, { view, move: { answer() {} } })).toContain('Your turn');
  expect(await after(0)).not.toContain('Waiting for');
});

test('a unanimous table shows no time limit, and lets a player give up', async () => {
  const { show, button, tap } = open();
  const state = { view: turnOf('Ben'), move: {} };
  let count = 0;
  expect(await show(PLAYING, { ...state, giveUp: () => (count += 1) })).not.toContain('s left');
  await tap('Give up');
  expect(count).toBe(0);
  await tap('Yes, give up');
  expect(count).toBeGreaterThan(0);
  await show(PLAYING, state);
  expect(button('Give up')).toBeUndefined();
});

test('after Hold the focus is back on Roll', async () => {
  const { show, button, main } = open();
  await show(PLAYING, { view: turnOf('Anna', 4), move: { answer() {} } });
  button('Hold').focus();
  await show(PLAYING, { view: turnOf('Ben') });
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
  ['a page asks another question', {}, { isStopped: true }, 'The pages disagree'],
  ['the rules have failed', {}, { error: new Error('no luck') }, 'No luck.'],
])('a game looks stopped, also to watchers, if %s', async (_, status, state, why) => {
  const page = open(FOUR);
  const running = { view: turnOf('Ben'), move: { dueAt: Date.now() } };
  await page.show({ ...PLAYING, ...status }, { ...running, ...state });
  const text = await page.after(30);
  expect(text).toMatch(new RegExp(`The game has stopped.*${why}`));
  expect(text).not.toMatch(/is playing|s left|seconds left|Waiting for/);
  expect(page.button('Open a new table')).toBeDefined();
  expect(page.main.querySelector('.stopped:not(:has(svg, [role=timer]))')).not.toBeNull();
  expect(watched(page)).toMatchObject({ headline: 'The game has stopped', isStopped: true });
  expect(await page.show(PLAYING, running)).toContain('Ben is playing');
  expect(page.button('Open a new table')).toBeUndefined();
});

test('neither a player who thinks, one absence among four, nor a reload stops a game', async () => {
  const { show, after } = open(FOUR);
  const view = turnOf('Ben');
  for (const [status, seconds] of [
    [{ unanimous: true }, 600],
    [{ seats: { Dan: AWAY }, waitingFor: ['Dan'] }, 600],
    [{ seats: { Cleo: AWAY, Dan: AWAY } }, 10],
  ]) {
    await show({ ...PLAYING, ...status }, { view });
    expect(await after(seconds)).toContain('Ben is playing');
  }
});

test('a loser who withholds the result does not hide the winner', async () => {
  const { show, after, button } = open();
  const view = { ...turnOf('Ben'), turn: undefined };
  expect(await show(PLAYING, { view })).toContain('Comparing the scores');
  expect(await after(3)).toMatch(/Ben wins.*Not all pages have confirmed/);
  const state = { view, standings: RESULT };
  await show(PLAYING, state);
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
  const stale = { view: turnOf('Anna'), about: { number: 1, seats: [] } };
  const text = await page.show({ result: RESULT, seats: { Ben: { plays: true } } }, stale);
  expect(text).toMatch(/Ben wins.*Waiting for you\..*Zoëhas left3 winsBenready2 wins21Annayou7/);
  expect(watched(page).players.map(({ wins }) => wins)).toEqual([3, 2, 0]);
  expect(await page.show({ ...PLAYING, result: RESULT }, stale)).toContain('Drawing who begins');
});

test('one tap sits out, one plays, and the page says "ready" only once the table has it', async () => {
  const { show, tap } = open();
  await show();
  expect(await tap('Sit out')).toEqual([['ready', false]]);
  expect(await show({ seats: { Anna: { plays: false } } })).toMatch(
    /A game needs 2 players. Whoever sits out can still choose to play. Keep this page open/,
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
  const { show, after, button } = open(FOUR);
  await show({ seats: { Dan: CHECKING } });
  const text = await after(5);
  expect(text).toContain('checking the code');
  expect(text).not.toMatch(/No connection|away/);
  expect(button('Play again without Dan')).toBeUndefined();
  await show({ seats: { Cleo: CHECKING, Dan: CHECKING } });
  expect(await after(600)).toContain('Waiting for Cleo and Dan to check the code.');
});

test('players and leavers can vote out a connected player, but not in a game', async () => {
  const { show, after, tap, button } = open(FOUR);
  await show({});
  expect(button('Vote out Dan')).toBeUndefined();
  await tap('Vote somebody out');
  expect(button('Vote out Anna')).toBeUndefined();
  await after(1);
  expect(await tap('Vote out Dan')).toEqual([['remove', 'id-Dan']]);
  expect(await show(PLAYING)).not.toContain('Vote');
  await show({ state: 'leaving' }, { isLeaving: true });
  await after(4);
  await tap('Vote somebody out');
  await after(1);
  expect(await tap('Vote out Ben')).toEqual([['remove', 'id-Ben']]);
});

test('a tap casts no vote if a seat has just gone, and the buttons have moved', async () => {
  const page = open(['Anna', 'Ben', 'Cleo', 'Dan', 'Eve']);
  await page.show({});
  await page.tap('Vote somebody out');
  await page.after(1);
  page.seat.status().seats.splice(3, 1);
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
  expect(needsScreen(page.seat)).toBe(true);
  expect(await page.after(15)).toMatch(/Ben wins.*No connection to Cleo/);
  expect([page.button('Play again'), needsScreen(page.seat)]).toEqual([undefined, false]);
  expect(page.button('Open a new table')).toBeDefined();
  // A liar could return once this phone has locked.
  await page.show({ ...PLAYING, seats: { Cleo: AWAY } });
  expect(needsScreen(page.seat)).toBe(true);
});

test.each([
  [
    'a unanimous one',
    { unanimous: true, checks: { isLeftBehind: true } },
    /needs everybody.*open a new table/,
  ],
  ['an ordinary one', {}, /Too few players are here.*open a new table/],
  [
    'one that has left this page behind',
    { checks: { isLeftBehind: true } },
    /while you were away.*Leave anyway/,
  ],
])('a stopped table gives only the advice that fits %s', async (_, status, advice) => {
  const { show, after, main } = open([...FOUR, 'Eve']);
  await show({ ...status, seats: { Dan: AWAY, Eve: AWAY } });
  await after(20);
  const text = main.querySelector('#notices small').textContent;
  expect(text).toMatch(advice);
  expect(text.match(/needs everybody|Too few|were away/g)).toHaveLength(1);
});

test('a break waits for the newcomer who can end the wait, and not for a player who has gone', async () => {
  const { show, after } = open([...FOUR, 'Eve']);
  await show({ seats: { Dan: AWAY, Eve: CHECKING } });
  expect(await after(5)).toContain('Waiting for Eve to check the code.');
});

test('a card starts anew if its knock comes to ask for a seat, although the code is the same', async () => {
  const { show, after, tap } = open(FOUR);
  const knock = { name: 'Fay', code: CODE, approvedBy: [] };
  await show({ knocks: [knock], ...WITH_DIGITS });
  await after(1);
  await show({ knocks: [{ ...knock, name: 'Ben', replaces: 'id-Ben' }], ...WITH_DIGITS });
  expect(await tap('Same digits: give it the seat of Ben')).toEqual([]);
});

test('a card says if a name takes over the wins of a former player', async () => {
  const knocks = [{ name: 'Zoë', code: CODE, approvedBy: [] }];
  expect(await open().show({ result: RESULT, knocks })).toContain('takes over 3 wins of a former player');
});

test.each([
  ['break', ['Eva 026 897']],
  ['playing', ['Eva 026 897']],
  ['playing', ['026', '897']],
])('in the state %s, no knock shows digits in its name: %j', async (state, names) => {
  const knocks = names.map((name) => ({ name, code: name, approvedBy: [] }));
  const text = await open().show({ state, knocks });
  expect(text).toContain('••• asks to join');
  expect(text).not.toMatch(/026|897/);
});

test('people get time to check a new list', async () => {
  const { show, after } = open();
  await show({ games: 0 }, { isListNew: true });
  await after(5);
  await show({ games: 0, seats: { Ben: AWAY } }, { isListNew: true });
  expect(await after(80)).toContain('Waiting for Ben to connect');
  expect(await after(10)).toContain('No connection to Ben.This table needs everybody');
});

test('one tap lets somebody in, unless another knock has just moved under the finger', async () => {
  const { show, after, tap } = open(FOUR);
  const fay = { name: 'Fay', code: CODE, approvedBy: [] };
  const ben = { name: 'Ben', code: 'EEEE-FFFF-GGGG-HHHH', replaces: 'id-Ben', approvedBy: [] };
  expect(await show({ knocks: [fay, ben], ...WITH_DIGITS })).toMatch(
    /Fay asks to join.*482\s913.*the seat of Ben.*still connected/,
  );
  await after(1);
  expect(await tap('Same digits: let Fay in')).toEqual([['approve', CODE]]);
  await show({ knocks: [ben], ...WITH_DIGITS });
  expect(await tap('Same digits: give it the seat of Ben')).toEqual([]);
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

test('a stranger who joins and leaves the crowd cannot keep the button for a friend from settling', async () => {
  const { show, after, tap, main } = open();
  const strangers = Array.from({ length: 7 }, (_, at) => ({ name: `S${at}`, code: `${at}`, approvedBy: [] }));
  const knocks = [{ name: 'Fay', code: CODE, approvedBy: [] }, ...strangers];
  for (const count of [8, 7, 8, 7]) {
    await show({ knocks: knocks.slice(0, count), ...WITH_DIGITS });
    expect(main.querySelector('#code')).not.toBeNull();
    await after(0.4);
  }
  expect(await tap('Same digits: let Fay in')).toEqual([['approve', CODE]]);
  await show({ knocks: [] });
  expect(main.querySelector('#code')).toBeNull();
});

test.each([
  [
    'whose own page has failed, at an ordinary table',
    {},
    /until your seat is free.*when this game has ended/,
  ],
  ['whose own page has failed, at a unanimous table', { unanimous: true }, /The table has stopped/],
])('a leaver %s is told the truth', async (_, status, text) => {
  const { show, seat } = open(FOUR);
  const about = { number: 2, seats: seat.status().seats };
  const state = { isLeaving: true, about, error: new Error('other rules') };
  expect(await show({ state: 'leaving', ...status }, state)).toMatch(text);
});

test('a knocker who leaves is not told that it has a seat', async () => {
  const text = await open([]).show(
    { state: 'leaving', member: undefined },
    { isLeaving: true, hasSat: false },
  );
  expect(text).toMatch(
    /^Leaving the table…Keep this page open for a few seconds, until it is sure that you get no seat/,
  );
});

test.each([
  [['Ben'], 'Compare the long code'],
  [['Ben', 'Cleo'], 'If everybody is here, compare a code'],
])('a knocker at a table of four that has no answer from %j is offered "%s"', async (missing, offer) => {
  const { show, after, button } = open(FOUR);
  const checks = {
    own: { isComing: true, missing },
    door: { list: { spare: 1, replaces: 'Ben', seatsMax: 12, latest: dataOf(VERSION) } },
  };
  await show({ state: 'knocking', code: CODE, checks }, { hasSat: false });
  expect((await after(10)).includes('Open a new table')).toBe(missing.length > 1);
  expect(button(offer)).toBeDefined();
});

test('a leaver who waits learns why, can free an absent seat, and can leave anyway', async () => {
  const { show, after, tap, button } = open(FOUR);
  const leaving = { state: 'leaving', reason: 'a farewell waits until these answer or are removed: Dan' };
  await show({ ...leaving, seats: { Dan: AWAY } }, { isLeaving: true });
  expect(button('Leave anyway')).toBeUndefined();
  expect(await after(4)).toContain('No connection to Dan.');
  expect(await after(1)).not.toContain('farewell');
  expect(await tap('Leave, and free the seat of Dan')).toEqual([['remove', 'id-Dan']]);
  expect(await tap('Leave anyway')).toEqual([]);
  expect(await tap('Yes, leave anyway')).toEqual([['leave', { force: true }]]);
});

test('a leaver sees the game to its end, and then its result', async () => {
  const { show, seat } = open(FOUR);
  const about = { number: 2, seats: seat.status().seats };
  expect(await show({ state: 'leaving' }, { isLeaving: true, about, view: turnOf('Ben') })).toMatch(
    /free when this game has ended.*Ben is playing/,
  );
  expect(await show({ state: 'ended', games: 2, result: RESULT }, { isLeaving: true })).toMatch(
    /Ben wins.*You have left the table.*Zoë 3 and Ben 2.*Open a table/,
  );
});

test('a change of seats keeps the winner, and says who has left, come, or changed devices', async () => {
  const { show, seat } = open(['Anna', 'Ben', 'Dan']);
  const [anna, ben] = seat.status().seats;
  const check = { isFirst: false, roster: seat.status() };
  const seatsBefore = [...seat.status().seats, { name: 'Cleo', publicKey: 'old' }];
  expect(await show({ state: 'confirming', result: RESULT }, { check, seatsBefore })).toMatch(
    /^Ben winsCleo has left\./,
  );
  expect(await show({ result: RESULT }, { seatsBefore: [anna, { ...ben, publicKey: 'old' }] })).toContain(
    'Ben winsDan has joined. Ben has changed devices.',
  );
  const afterReload = {
    ...RESULT,
    rows: [...RESULT.rows, { name: 'Cleo', wins: 0, last: { hasWon: false } }],
  };
  expect(await show({ result: afterReload })).toContain('Ben winsCleo has left.');
});

test.each([
  [{ hasWinners: undefined }, 'Game 1 is over'],
  [{}, 'Nobody wins'],
])('a game without a winner is announced as its rules say: %j', async (fields, headline) => {
  const rows = [{ name: 'Anna', wins: 0, last: { hasWon: false, score: 11 / 3 } }];
  const result = JSON.parse(JSON.stringify({ ...RESULT, rows, ...fields }));
  expect(await open().show({ result })).toMatch(new RegExp(`^${headline}.*Annayou3\\.67`));
});

test('people can be let in during a game', async () => {
  const { show, after, tap } = open(FOUR);
  const fay = { name: 'Fay', code: CODE, approvedBy: [] };
  await show({ ...PLAYING, knocks: [fay], ...WITH_DIGITS }, { view: turnOf('Ben') });
  await tap('Fay would like to join');
  await after(1);
  expect(await tap('Same digits: let Fay in')).toEqual([['approve', CODE]]);
  const approvedBy = FOUR.slice(0, 3).map((name) => `id-${name}`);
  expect(await show({ ...PLAYING, knocks: [{ ...fay, approvedBy }] })).toContain('the seat after this game');
});

test('a player whose new phone knocks is not offered for removal, but a knock does not prevent a vote', async () => {
  const { show, after, tap, button } = open(FOUR);
  const knock = { name: 'ben', code: CODE, replaces: 'id-Ben', approvedBy: [] };
  await show({ seats: { Ben: AWAY }, knocks: [knock], ...WITH_DIGITS });
  await after(5);
  await after(1);
  expect([button('Play again without Ben'), button('Same digits: give it the seat of Ben')]).toEqual([
    undefined,
    expect.anything(),
  ]);
  await tap('Vote somebody out');
  expect(await tap('Vote out Ben')).toEqual([['remove', 'id-Ben']]);
});

test('the punctuation after a name stays with it, and screen readers get none twice', async () => {
  const { show, after, main } = open(FOUR);
  await show({ seats: { Ben: AWAY } });
  await after(5);
  expect([...main.querySelectorAll('#break small .whole')].at(-1).textContent).toBe('\u2068Ben\u2069.');
  await show(PLAYING, { view: turnOf('Anna') });
  expect(await after(3)).toMatch(/One moment… 0 at stake/);
});

test('the board for watchers has no move of its player, which may be sealed', async () => {
  const { show, seat } = open();
  await show(PLAYING, { view: turnOf('Anna'), move: { awaited: ['id-Ben'], own: 'roll', answer() {} } });
  const { member, move } = publicBoardOf(seat);
  expect({ member, move }).toEqual({ move: { awaited: ['id-Ben'] } });
});

test('a seat at a table of other rules says so, and offers a new table', async () => {
  const { show, button } = open();
  expect(await show({ result: { rules: 'dice 4', rows: RESULT.rows } })).toContain('other rules');
  expect([button('Play again'), button('Open a new table')]).toEqual([undefined, expect.anything()]);
});

test('a leaver whom a game needs can check its list, or leave anyway', async () => {
  const { show, after, seat, tap } = open(FOUR);
  await show({ state: 'leaving' }, { isLeaving: true, check: { roster: seat.status() } });
  await tap('Compare the long code');
  expect(await after(4)).toMatch(/Yes to both: go on.*Leave anyway/);
});

test('the lobby of an older page is refused before a name is typed', async () => {
  const text = await open().show({ state: 'unnamed', data: 'dice 3' }, { hasSat: false });
  expect(text).toContain('other rules');
  expect(text).not.toContain('Your name');
});

test('the wins that a new table takes over are compared with the last on this device', async () => {
  const { show, seat } = open();
  const check = { isFirst: true, roster: seat.status() };
  async function expectVerdict(rows, verdict: string) {
    const data = dataOf(VERSION, rows);
    expect(await show({ state: 'confirming', games: 0, data }, { check })).toContain(verdict);
  }
  await expectVerdict(RESULT.rows, 'has not counted');
  await show({ result: RESULT });
  expect(Object.keys(localStorage).filter((item) => item.includes('standings'))).toHaveLength(1);
  await expectVerdict([{ name: 'Ben', wins: 5 }], 'differ from');
  await expectVerdict(RESULT.rows, 'match');
});

test('a first list that claims earlier games shows them, since a lying host can invent them', async () => {
  const { show, seat } = open();
  const check = { isFirst: true, roster: seat.status() };
  const status = { state: 'confirming', games: 5 };
  expect(await show({ ...status, result: RESULT }, { check })).toMatch(/5 games.*Zoë 3 and Ben 2.*tap No/);
  expect(await show(status, { check })).toContain('5 games');
  expect(await show(status, { check: { ...check, isFirst: false } })).not.toContain('5 games');
});

test.each(['break', 'playing'])(
  'a page that has lost its only relay says so, and blames nobody: %s',
  async (state) => {
    const { show, after, seat, button } = open(FOUR);
    await show({ state, seats: { Ben: AWAY, Cleo: AWAY, Dan: AWAY } }, { view: turnOf('Ben') });
    seat.status().waitingFor = 'relay';
    await after(0);
    for (const seconds of [5, 30]) {
      const text = await after(seconds);
      expect(text).toContain('No relay answers');
      expect(text).not.toMatch(/No connection to|Waiting for (Ben|3)|leave, and ask/);
    }
    expect(button('Open a new table')).toBeUndefined();
  },
);

test('everybody learns who has given up, during the game and after it', async () => {
  const { show } = open();
  expect(await show(PLAYING, { view: turnOf('Ben'), gaveUp: ['id-Anna'] })).toContain('You have given up.');
  expect(await show({ result: RESULT }, { gaveUp: ['id-Anna'] })).toContain('You have given up.');
  // It came after the last move, and so did not count.
  expect(await show({ result: RESULT }, { gaveUp: ['id-Ben'] })).not.toContain('given up');
  expect(
    await show({ result: RESULT }, { gaveUp: ['id-Anna'], about: { number: 0, seats: [] } }),
  ).not.toContain('given up');
});

test('a board that has failed gets a notice', async () => {
  expect(await open().show(PLAYING, { boardError: new Error('x is undefined') })).toContain(
    'The board may be out of date, since drawing it has failed.Details for the maker of this gamex is undefined',
  );
});

test('a second tab is told in plain words to close the first', async () => {
  const error = Object.assign(new Error('this member is running'), { code: 'ERR_DATA_DIR_LOCKED' });
  expect(await open().show({ state: 'ended', error })).toMatch(/^This table is open in another tab/);
});

test('knocks cannot move the buttons of a vote, since they are hidden meanwhile', async () => {
  const { show, after, tap } = open(FOUR);
  expect(await show({ knocks: [{ name: 'Fay', code: CODE, approvedBy: [] }] })).toContain('Fay asks');
  await tap('Vote somebody out');
  expect(await after(1)).not.toContain('Fay asks');
  await tap('Vote somebody out');
  expect(await after(1)).toContain('Fay asks');
});

test('a host removes nobody by a tap on a button that has just come, and a removed guest can ask again', async () => {
  const { show, after, tap, seat } = open();
  seat.isHost = true;
  await show({ state: 'seated' }, { hasSat: false });
  await tap('Remove somebody');
  expect(await tap('Remove Ben')).toEqual([]);
  await after(1);
  expect(await tap('Remove Ben')).toEqual([['remove', 'id-Ben']]);
  await show(
    { state: 'ended', error: Object.assign(new Error('turned away'), { reason: 'removed' }) },
    { hasSat: false },
  );
  expect(await tap('Ask for a seat again')).toEqual([['leave'], ['reload']]);
});

test('the result of a list that is neither certified nor confirmed is not shown', async () => {
  const { show, seat } = open();
  const check = { isFirst: false, roster: seat.status() };
  expect(await show({ state: 'confirming', result: RESULT }, { check, isDoubtful: true })).not.toContain(
    'Ben wins',
  );
  expect(boardOf(seat).standings).toEqual([]);
  const text = await show({ state: 'ended', result: RESULT }, { isLeaving: true, isDoubtful: true });
  expect(text).toMatch(/^You have left the table(?!.*Zoë)/);
});

test('a seated player is asked before leaving, also after a reload at a check', async () => {
  const { show, tap, seat } = open();
  await show({ state: 'confirming' }, { hasSat: false, check: { isFirst: false, roster: seat.status() } });
  expect(await tap('Leave')).toEqual([]);
});

test.each([
  ['stays if the table closes', {}, 1],
  ['is deleted once the player has left', { isLeaving: true }, 0],
])('the key of a link for watching %s', async (_, state, count) => {
  const { show, seat } = open();
  const item = 'quorumcast/watch/2 id-Anna';
  localStorage.setItem(item, JSON.stringify({ code: 'code', publicKey: '01', privateKey: '02' }));
  seat.watchers = { schema: SCENE, sceneOf };
  // A page that has not taken part yet sends no scene, and so needs no relay.
  await show({}, { hasSat: false });
  await show({ state: 'ended', member: undefined }, state);
  expect(Object.keys(localStorage).filter((name) => name === item)).toHaveLength(count);
});
