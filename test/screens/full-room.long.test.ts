// Whole pages in virtual time, at a relay whose room for the lobby somebody has filled.
import { expect, test } from 'vitest';
import { until } from '../kit/until.ts';
import { Pages } from './pages.ts';

/** Opens a page whose transport to the lobby reports this status. */
async function openIn(page, status, name) {
  const boot = page.device.boot.bind(page.device);
  page.device.boot = () => {
    const life = boot();
    const { transport } = life.options;
    page.place.transport = (room) => ({
      ...transport(room),
      ...(room.endsWith('-lobby') && { status: () => status }),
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
