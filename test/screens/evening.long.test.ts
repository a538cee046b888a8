// Seats of the dice game without their page, through a real relay.
import { expect, onTestFinished, test } from 'vitest';
import { startRelay } from '../../dist/relay.js';
import * as rules from '../../template-group/game.ts';
import { temporaryFolder } from '../kit/folder.ts';
import { accept, acceptAndAnswer, diceOf, invite, NAMES, seatAll, sitDown, start } from '../kit/seats.ts';
import { until } from '../kit/until.ts';

const DICE = diceOf(rules);
const hold = acceptAndAnswer('hold');
const winsAt = (table) =>
  Object.fromEntries(table.status().result.rows.map(({ name, wins }) => [name, wins]));

async function newSettings() {
  const relay = await startRelay();
  onTestFinished(relay.close);
  return { relay: relay.url, storage: 'memory' };
}

test('whoever leaves a duel gives it up, although the other never moves', async () => {
  const tables = await seatAll(DICE, await newSettings(), NAMES.slice(0, 2), accept);
  await start(tables[0], 2);
  await until(() => tables.some(({ state }) => state.move?.answer));
  const [stayer, leaver] = tables[0].state.move?.answer ? tables : tables.toReversed();
  const name = stayer.nameOf(stayer.status().member);
  await leaver.leave();
  await until(() => stayer.status().seats.length === 1 && stayer.status().state === 'break');
  expect(winsAt(stayer)[name]).toBe(1);
});

test('among four, a leaver holds at once, and the others go on only after checking the weaker list', async () => {
  const idle = new Set(['Dan']);
  const act = (table) => (idle.has(table.nameOf(table.status().member)) ? accept(table) : hold(table));
  const tables = await seatAll(DICE, await newSettings(), NAMES.slice(0, 4), act);
  const [anna, , , dan] = tables;
  await start(anna, 4);
  await until(() => dan.state.move?.answer !== undefined);
  await dan.leave();
  await until(() => anna.status().unanimous && anna.status().state === 'break');
  expect(anna.status().games).toBe(1);
  expect(anna.status().seats.map(({ plays }) => plays)).toEqual([undefined, undefined, undefined]);
});

test('a player sits out, and a new table goes on from the standings', async () => {
  const settings = await newSettings();
  const tables = await seatAll(DICE, settings, NAMES.slice(0, 3), hold);
  const [anna] = tables;
  await start(anna, 3);
  await until(() => tables.every((table) => table.status().games === 1));
  for (const table of tables) await table.ready(table !== anna);
  await until(() => anna.status().games === 2);
  expect(winsAt(anna)).toEqual({ Anna: 1, Ben: 2, Cleo: 2 });

  const link = await invite(DICE, { ...settings, profile: 'Anna' }, anna.status().result.rows);
  const host = await sitDown(DICE, settings, link, 'Anna', hold);
  await sitDown(DICE, settings, link, 'Ben', hold);
  await start(host, 2);
  await until(() => host.status().games === 1);
  expect(winsAt(host)).toEqual({ Anna: 2, Ben: 3, Cleo: 2 });
});

test('a duel goes on after a reload, and a latecomer who is let in during the game gets the wins with the seat', async () => {
  const settings = { ...(await newSettings()), storage: temporaryFolder() };
  const holdOnce = (seat) => (seat.state.view?.turn?.lap > 1 ? accept(seat) : hold(seat));
  const [anna, first] = await seatAll(DICE, settings, NAMES.slice(0, 2), holdOnce);
  await start(anna, 2);
  await until(() => first.state.view?.turn?.lap === 2);
  await first.close();
  const ben = await sitDown(DICE, settings, anna.invitation, 'Ben', hold);
  const cleo = await sitDown(DICE, settings, anna.invitation, 'Cleo', hold);
  await until(() => [anna, ben].every((seat) => seat.status().knocks.length === 1));
  for (const seat of [anna, ben]) await seat.approve(cleo.status().code);
  expect(anna.status().state).toBe('playing');
  await until(() => {
    hold(anna);
    return cleo.status().state === 'break';
  });
  expect(ben.state.view).toEqual(anna.state.view);
  expect(ben.state.isDisputed).toBe(false);
  expect(winsAt(cleo)).toEqual({ Anna: 1, Ben: 1 });
});
