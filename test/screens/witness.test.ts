// What a device notes of a carry, and what it then offers, at a seat whose status is made up.
import { expect, test } from 'vitest';
import { openPage } from '../kit/screens.ts';

const VERSION = 'test 1';
const OWN = { digits: '482913', isComing: false, missing: [] };

/** The `data` of a table at which Ben begins with these chips. */
const dataWith = (chips: number) =>
  JSON.stringify({
    standings: 3,
    version: VERSION,
    rows: [{ name: 'Ben', wins: 0, carry: chips }],
    carry: { hasMembers: true },
  });

function check(page, status = {}) {
  const checks = { isStart: true, own: OWN };
  page.seat.set({ state: 'confirming', games: 0, checks, ...status });
  const roster = page.seat.status();
  return page.show(
    { state: 'confirming', games: 0, checks, ...status },
    { check: { isFirst: true, roster } },
  );
}

test('a first list of four warns of values that the device has not counted', async () => {
  const page = openPage({ version: VERSION }, ['Anna', 'Ben', 'Cleo', 'Dan']);
  await check(page, { data: dataWith(900) });
  await page.after(2);
  await page.tap('Yes to both: go on');
  expect(await page.after(0)).toContain('One player alone could have made them up');
});

test('a leaver does not note the values of a list that it has never accepted', async () => {
  const page = openPage({ version: VERSION });
  await page.show({ games: 0, data: dataWith(60) });
  await page.show({ state: 'leaving', games: 0, data: dataWith(900) }, { isLeaving: true, isDoubtful: true });
  expect(await check(page, { data: dataWith(60) })).toContain('match the last ones on this device');
});

test('an opener who omits the chips is noticed under another name too', async () => {
  const names = ['Anna', 'Ben'];
  const page = openPage({ version: VERSION }, names);
  await page.show({ games: 0, data: dataWith(60) });
  names[1] = 'Mal';
  page.seat.invitation = 'another link';
  expect(await check(page)).toContain('Here everybody begins anew');
});
