// What the page of the dice game does when an opponent stops playing.
import { createElement } from 'react';
import { renderToStaticMarkup } from 'react-dom/server';
import { expect, test, vi } from 'vitest';
import { ask } from '../../../src/group.ts';
import { Board } from '../../../template-group/page/board.tsx';
import { Felt } from '../../../template-group/page/felt.tsx';
import { needsScreen } from '../../../template-group/page/wake-lock.ts';
import { tableOf, watch } from '../../group/unanimous/table.ts';
import { openScreen } from '../../kit/screens.ts';

// Static markup runs no timers, so every wait counts as a long one.
vi.mock('../../../template-group/page/parts.tsx', async (original) => ({
  ...(await original()),
  useHasLasted: (condition) => condition,
}));

test('a new table is offered when a connected opponent withholds a roll, but not while it thinks', async () => {
  const { world, all, victim } = await tableOf({ n: 2 });
  const ended = { scores: new Map() };
  const running = { ...ended, turn: { lap: 1, player: 'p01', pot: 0 } };
  function offersIn(game) {
    const table = {
      lobby: { member: 'p00', nameOf: String, status: () => ({}) },
      state: { group: victim.group, game },
      missing: () => ({ away: [], left: [] }),
    };
    return renderToStaticMarkup(createElement(Board, { table })).split('Open a new table').length - 1;
  }
  for (const { group } of all) watch(ask(group, 'move', { from: ['p01'], timeoutMs: 60_000 }));
  await world.pass(59_000);
  expect(offersIn(running)).toBe(0);
  watch(victim.group.random('move'));
  await world.pass(30_000);
  expect([undefined, running, ended].map(offersIn)).toEqual([1, 1, 1]);
});

/** The text of anna's board, while the group waits for ben. */
function textOf(state, status = {}) {
  const group = {
    members: [],
    status: () => ({ peers: [{ state: 'connected' }], waitingFor: ['ben'], ...status }),
  };
  const lobby = { member: 'anna', nameOf: String, status: () => ({}) };
  const table = { lobby, state: { group, ...state }, missing: () => ({ away: [], left: [] }) };
  return renderToStaticMarkup(createElement(Board, { table })).replace(/<[^>]*>|[\u2068\u2069]/g, '');
}

test('a delay hides neither the turn, the stake nor the time limit, and a unanimous table shows no limit', () => {
  const game = { scores: new Map(), turn: { lap: 1, player: 'anna', pot: 7 } };
  const state = { game, move: { awaited: ['anna'], dueAt: 0 } };
  expect(textOf(state)).toMatch(/0 s left.*Your turn.*7 at stake.*Waiting for ben/);
  expect(textOf(state, { unanimous: true })).not.toMatch(/s left/);
});

test('the page does not wait for its own player by name', () => {
  const state = { game: { scores: new Map() }, offer: { awaited: ['ben', 'anna'] } };
  expect(textOf(state)).toContain('Waiting for ben and you.');
});

test('the offer of another game has a countdown unless it is untimed', () => {
  const textAt = (dueAt) => textOf({ game: { scores: new Map() }, offer: { awaited: ['ben'], dueAt } });
  expect(textAt(0)).toContain('0 s left');
  expect(textAt(Date.now() + 2 ** 31 - 1)).not.toContain('s left');
});

test.each([
  [{ isDeserted: true }, true],
  [{ isOver: true }, true],
  [{ isDeserted: true, isOver: true }, false],
  [{ isClosed: true }, false],
])('with %j the screen stays on: %s', ({ isClosed, isDeserted, isOver }, staysOn) => {
  expect(needsScreen({ state: { isClosed }, missing: () => ({ isDeserted }) }, isOver)).toBe(staysOn);
});

test('a page whose Roll button is ready waits for nobody', () => {
  const game = { scores: new Map(), turn: { lap: 1, player: 'anna', pot: 7 } };
  expect(textOf({ game, move: { awaited: ['anna'], answer() {} } })).not.toContain('Waiting for');
});

test('a 1 with nothing at stake loses nothing', () => {
  const last = { player: 'ben', pot: 0, move: 'roll', die: 1 };
  const game = { scores: new Map(), turn: { lap: 1, player: 'anna', pot: 0 }, last };
  expect(textOf({ game })).toContain('ben rolled a 1.');
});

test('a translated page shows each move', async () => {
  const { draw, translatable } = openScreen();
  const felt = (news, lap, seconds) =>
    createElement(Felt, { scene: { headline: 'Your turn', news, turn: { lap, pot: lap, seconds } } });
  await draw(felt('Nobody has rolled yet.', 1, 30));
  await draw(felt('\u2068Ben\u2069 held 2.', 1, 29));
  expect(await draw(felt('\u2068Ben\u2069 rolled a 4.', 2, 9))).toMatch(/Turn 2.*9 s left.*Ben rolled a 4/);
  expect(translatable()).not.toContain('Ben');
});
