// What the screens ask people to compare, and when they offer a Yes.
import { expect, test } from 'vitest';
import { openPage } from '../kit/screens.ts';

const FOUR = ['Anna', 'Ben', 'Cleo', 'Dan'];
const CODE = 'CCCC-DDDD';
const DIGITS = { digits: '482913', isComing: false, missing: [] };
const COMING = { isComing: true, missing: ['Dan'] };
const NONE = { isComing: false, missing: [] };
const YES = 'Yes to both: play';

/** A page whose person is asked about the list of these names. */
function open(names = FOUR, isFirst = true) {
  const page = openPage({ version: 'test 1' }, names);
  const answer = (isAccepted) => page.seat.calls.push(['answer', isAccepted]);
  const check = { isFirst, roster: page.seat.status(), answer };
  const ask = async (checks, status = {}) =>
    (await page.show({ state: 'confirming', games: 0, checks, ...status }, { check })).replaceAll(
      '\u00a0',
      ' ',
    );
  return { ...page, ask };
}

test('the start has no Yes before its digits, nor in the moment in which they appear', async () => {
  const { ask, after, tap } = open();
  expect(await ask({ isStart: true, own: COMING })).toContain('Making six digits');
  expect(await after(9)).not.toMatch(/Yes to|long code|AAAA|held up/);
  const text = await ask({ isStart: true, own: DIGITS });
  expect(text).toMatch(
    /everybody listed has said “same” to 482 913.*other digits, tap No.*none, all compare/,
  );
  expect(text).not.toContain('AAAA');
  expect(await tap(YES)).toEqual([]);
  await after(1);
  expect(await tap(YES)).toEqual([['answer', true]]);
});

test('overdue digits name who holds them up, and a tap brings the long code', async () => {
  const { ask, after, tap, button } = open();
  await ask({ isStart: true, own: COMING });
  expect(await after(10)).toMatch(/unusual.*held up by Dan.*I have none/);
  expect(button(YES)).toBeUndefined();
  await tap('Compare the long code');
  expect(await tap(YES)).toEqual([]);
  await after(1);
  const text = await ask({ isStart: true, own: DIGITS });
  expect([text.includes('AAAA BBBB'), text.includes('482')]).toEqual([true, false]);
  expect(await tap(YES)).toEqual([['answer', true]]);
});

test('whoever has digits can change to the long code, and back', async () => {
  const { ask, after, tap } = open();
  await ask({ isStart: true, own: DIGITS });
  await tap('Somebody has no digits');
  expect(await after(0)).toMatch(/do they all read this long code\?AAAA BBBB/);
  await tap('Back to the digits');
  expect(await after(0)).not.toContain('AAAA');
});

test('a newcomer must hear every seat, by the digits or by the long code', async () => {
  const { ask } = open();
  const text = await ask({ own: DIGITS });
  expect(text).toContain(
    'Tap Yes only if Ben, Cleo, and Dan each said “same” to 482 913. If unsure, ask again.',
  );
  expect(text).not.toContain('AAAA');
  expect(await ask({ own: DIGITS, isRenewed: true })).toContain('the earlier ones does not count');
  expect(await ask({ own: { ...DIGITS, missing: ['Dan'] } })).toContain(
    'Ben and Cleo each said “same” to 482 913, and Dan, who cannot have these digits, reads this long code:AAAA BBBB',
  );
});

test.each([
  [3, {}, 'gone for good, you need a new table'],
  [4, { isStart: true }, 'gone for good, you need a new table'],
  [4, { unheardMax: 1 }, 'you can leave out one player who has gone'],
  [7, { unheardMax: 2 }, 'you can leave out up to 2 players who have gone'],
  [11, { unheardMax: 3 }, 'you can leave out up to 3 players who have gone'],
])('a list of %i says what to do if somebody cannot be asked: %j', async (count, checks, advice) => {
  const names = ['Anna', ...'BCDEFGHJKL'].slice(0, count);
  const { ask, seat } = open(names);
  seat.status().unanimous = count < 4;
  expect(await ask({ own: DIGITS, ...checks })).toContain(advice);
});

test('a false table cannot show a knocker digits in the name of a seat', async () => {
  const { show, after } = open();
  const own = { isComing: true, missing: ['482 913'] };
  await show({ state: 'knocking', code: CODE, checks: { own } }, { hasSat: false });
  expect(await after(10)).toMatch(/no digits from ••• •••.*held up by ••• •••/);
});

test.each([{ own: DIGITS }, { consent: { gone: [], come: [] } }])(
  'what the status says of a later list does not show beside the open question: %j',
  async (checks) => {
    expect(await open().ask(checks, { fingerprint: 'EEEE-FFFF' })).not.toMatch(/482|Yes to|Yes:/);
  },
);

test.each([
  [3, { gone: ['Dan'], liarsBefore: 1 }, 'Dan has left.Now everybody is needed. Go on with Ben and Cleo?'],
  [
    4,
    { come: ['Dan'], wasUnanimous: true },
    'Dan has joined.Now not everybody is needed, so the others can outvote you.',
  ],
  [
    4,
    { gone: ['Eva', 'Ben'], come: ['Ben'], liarsBefore: 2 },
    'Eva has left. Ben has changed devices.Now fewer cheats',
  ],
  [4, { gone: ['Eva'], come: ['Dan'], liarsBefore: 1 }, 'Dan has joined.Go on with'],
])('a certified list of %i needs consent, and no code: %j', async (count, fields, sentence) => {
  const { ask, after, tap, main } = open(FOUR.slice(0, count), false);
  expect(await ask({ consent: { gone: [], come: [], ...fields } })).toContain(sentence);
  expect(main.querySelector('code:not(details code)')).toBeNull();
  await after(1);
  expect(await tap('Yes: go on')).toEqual([['answer', true]]);
});

test('a weaker list that is not certified has a Yes only beside the long code', async () => {
  const { ask, after, tap } = open(FOUR, false);
  expect(await ask({ own: NONE })).not.toContain('go on');
  await tap('Compare the long code');
  expect(await after(1)).toMatch(/AAAA BBBB.*Yes to both: go on/);
});

test('members show the digits of a newcomer who checks the list, also while they are asked themselves', async () => {
  const { ask, show } = open(FOUR, false);
  const seats = { Dan: { isPresent: false, isConfirming: true } };
  const [arrivals, consent] = [[{ name: 'Dan', digits: '482913' }], { gone: [], come: ['Dan'] }];
  expect(await ask({ arrivals, consent }, { seats })).toMatch(/Dan is checking.*these digits:482 913/);
  expect(await show({ seats, checks: { arrivals: [{ name: 'Dan' }] } })).toMatch(/I have none.*AAAA BBBB/);
});

test('a member can let somebody in only beside digits, or beside the long code', async () => {
  const { show, after, tap } = open();
  const knock = (code) =>
    show({ knocks: [{ name: 'Fay', code: CODE, approvedBy: [] }], checks: { knocks: { [CODE]: code } } });
  expect(await knock(COMING)).not.toMatch(/let Fay in|CCCC/);
  await knock(DIGITS);
  await after(1);
  await knock({ ...DIGITS, digits: '000111' });
  expect(await tap('Same digits: let Fay in')).toEqual([]);
  expect(await knock(NONE)).not.toMatch(/let Fay in|CCCC/);
  await tap('Compare the long code');
  expect(await after(1)).toContain('Does Fay read this long code?CCCC DDDD');
  expect(await tap('Same code: let Fay in')).toEqual([['approve', CODE]]);
});

test('a knocker makes new digits only by a tap', async () => {
  const { show, after, tap, button, seat } = open();
  const knock = (checks) => show({ state: 'knocking', code: CODE, checks }, { hasSat: false });
  await knock({ own: DIGITS });
  expect(button('Make new digits')).toBeUndefined();
  await knock({ own: DIGITS, canRenew: true });
  await after(60);
  expect(seat.calls).toEqual([]);
  expect(await tap('Make new digits')).toEqual([['renew']]);
  await tap('Somebody has no digits');
  expect(await after(0)).toContain('CCCC DDDD');
});

test('a list of one that is not certified has no Yes, since nobody could confirm it', async () => {
  const { ask, after, tap } = open(['Anna'], false);
  await ask({ own: NONE });
  const text = await after(10);
  expect(text).toContain('nobody can confirm it');
  expect(text).not.toMatch(/Yes to|long code/);
  expect(await tap('Refuse this list')).toEqual([['answer', false]]);
  expect(await ask({ own: DIGITS })).toMatch(
    /only if your other device has shown 482 913(?!.*has no digits)/,
  );
});

test.each([
  ['has read them out', [], false],
  ['has read the long code instead', ['Somebody has no digits', 'Back to the digits'], true],
])('a newcomer who %s is told whether a "same" counts for its digits', async (_, taps, isWarned) => {
  const { show, tap, seat } = open();
  await show({ state: 'knocking', code: CODE, checks: { own: DIGITS } }, { hasSat: false });
  for (const text of taps) await tap(text);
  const state = { ...seat.state, check: { isFirst: true, roster: seat.status() } };
  const textWith = (own) => show({ state: 'confirming', checks: { own } }, state);
  expect((await textWith(DIGITS)).includes('another code does not count')).toBe(isWarned);
  expect(await textWith({ ...DIGITS, digits: '000111' })).toContain('another code does not count');
});

test('the owner of a seat is not told to say "same" to a stranger who asks for it', async () => {
  const knocks = [{ name: 'anna', code: CODE, replaces: 'id-Anna', approvedBy: [] }];
  const text = await open().show({ knocks, checks: { knocks: { [CODE]: DIGITS } } });
  expect(text).toMatch(
    /asks for your seat.*not your own new device, say so, and do not read these digits aloud/,
  );
});

test('a button that another knock has pushed along ignores the next tap', async () => {
  const { show, after, tap, windows } = open();
  // jsdom has no layout, so a character above an element counts as a pixel.
  for (const { Element } of windows)
    Element.prototype.getBoundingClientRect = function () {
      const above = this.ownerDocument.createRange();
      above.setStart(this.ownerDocument.body, 0);
      above.setEndBefore(this);
      return { top: `${above}`.length, height: this.textContent.length };
    };
  const knocks = ['Eva', 'Fay'].map((name) => ({ name, code: name, approvedBy: [] }));
  await show({ knocks, checks: { knocks: { Eva: COMING, Fay: DIGITS } } });
  await after(9);
  await after(1);
  expect(await tap('Same digits: let Fay in')).toEqual([]);
  await after(1);
  expect(await tap('Same digits: let Fay in')).toEqual([['approve', 'Fay']]);
});
