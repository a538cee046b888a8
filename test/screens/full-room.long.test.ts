// Whole pages in virtual time, at a relay whose rooms somebody has filled.
import { expect, test } from 'vitest';
import { parseInvitation } from '../../src/group/lobby/invitation.ts';
import { roomsFor } from '../../src/group/lobby/table/sitting.ts';
import { until } from '../kit/until.ts';
import { Pages } from './pages.ts';

/** Opens a page whose transport to one room reports this status. */
async function openIn(page, status, name, roomEnd = '-lobby') {
  const boot = page.device.boot.bind(page.device);
  page.device.boot = () => {
    const life = boot();
    const { transport } = life.options;
    page.place.transport = (room) => ({
      ...transport(room),
      ...(room.endsWith(roomEnd) && { status: () => status }),
    });
    return life;
  };
  await page.open(name);
}

test('host and guest read that the lobby is full, and the host goes on with a new link', async () => {
  const evening = new Pages();
  const [anna, ben] = [evening.page('Anna'), evening.page('Ben')];
  const inside = { connected: true, reason: '', limit: 'connectionsPerRoom' };
  await evening.openTable(anna);
  await openIn(anna, inside, 'Anna');
  ben.device.isOffline = true;
  await openIn(ben, { ...inside, connected: false, reason: 'closed' });
  await anna.reads(/nobody else can join\. Open a new table/);
  await ben.reads(/nobody else can join\. Ask the host for a new link/);
  await evening.pass(10_000);
  expect(ben.text).not.toContain('No relay answers');
  expect([anna, ben].map((page) => page.control(/^Open a new table/) !== undefined)).toEqual([true, false]);
  // The button stores the new key on the real platform.
  anna.seat.place.storage = 'memory';
  await anna.tap(/^Open a new table/);
  await until(() => anna.entered !== undefined);
  expect([anna.entered.length, anna.entered === evening.invitation]).toEqual([88, false]);
});

test('a full door does not make a player who reloads seem cut off, and a latecomer is told', async () => {
  const evening = new Pages();
  const [, ben] = await evening.start(['Anna', 'Ben']);
  const door = roomsFor(parseInvitation(evening.invitation), 'door').room;
  const turnedAway = { connected: false, reason: 'closed', limit: 'connectionsPerRoom' };
  const late = evening.page('Cleo');
  ben.close();
  await openIn(ben, turnedAway, undefined, door);
  await openIn(late, turnedAway, undefined, door);
  await evening.pass(10_000);
  expect([ben.status.waitingFor, ben.status.isRoomFull]).toEqual([undefined, undefined]);
  expect(late.text).toContain('Ask the host for a new link');
});
