// A seat's check of a list and its handling of rules that fail, through a real relay.
import { expect, onTestFinished, test, vi } from 'vitest';
import { createInvitation, joinLobby } from '../../dist/lobby.js';
import { startRelay } from '../../dist/relay.js';
import { boardOf } from '../../dist/screens/table/board.js';
import { objectionTo } from '../../src/screens/table/objections.ts';
import { accept, seatAll, sitDown, start } from '../kit/seats.ts';
import { until } from '../kit/until.ts';

const GAME = { version: 'test 1', play: async () => ({}) };

async function newPlace() {
  const relay = await startRelay();
  onTestFinished(relay.close);
  return { relay: relay.url, storage: 'memory' };
}

test("a player can decline the list of an older page's lobby, but not accept it", async () => {
  const place = await newPlace();
  const invitation = await createInvitation({
    storage: 'memory',
    profile: 'old',
    seatsMax: 12,
    data: 'dice 3',
  });
  const host = await joinLobby({
    ...place,
    profile: 'old',
    invitation,
    name: 'Anna',
    unanimousUpTo: 3,
    confirm: () => true,
    group: { payloadBytes: 3_000 },
  });
  onTestFinished(host.close);
  const guest = await sitDown(GAME, place, invitation, 'Ben', () => {});
  // The first wish came before the host's list, and so was dropped.
  expect(guest.status().state).toBe('unnamed');
  await guest.setName('Ben');
  await start(host, 2);
  await until(() => guest.state.check !== undefined);
  expect(objectionTo(guest.status(), guest.terms)).toBe('otherRules');
  expect(guest.state.isDoubtful).toBe(true);
  guest.state.check.answer(true);
  expect(guest.state.check).toBeDefined();
  guest.state.check.answer(false);
  expect(guest.state.check).toBeUndefined();
});

test('no board has the standings of an unknown list before its person has accepted it', async () => {
  const offered = [];
  const [anna, ben] = await seatAll(GAME, await newPlace(), ['Anna', 'Ben'], (seat) => {
    if (seat.status().state === 'confirming') offered.push(...boardOf(seat).standings);
    accept(seat);
  });
  await start(anna, 2);
  await until(() => anna.state.hasSat && ben.state.hasSat);
  expect(offered).toEqual([]);
  expect(boardOf(ben).standings).toHaveLength(2);
});

test.each([
  ['return a Map', async () => new Map(), /play/],
  ['throw a text', () => Promise.reject('no luck'), /^no luck$/],
])('rules that %s give the page an error', async (_, play, message) => {
  const warned = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warned.mockRestore());
  const [anna] = await seatAll({ ...GAME, play }, await newPlace(), ['Anna', 'Ben'], accept);
  await start(anna, 2);
  await until(() => anna.state.error !== undefined);
  expect(anna.state.error.message).toMatch(message);
});
