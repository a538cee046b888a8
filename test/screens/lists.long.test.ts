// Whole pages in virtual time: nobody is told to leave out a player whom a liar has invented.
import { expect, test } from 'vitest';
import { successorOf } from '../../src/group/lobby/table/seating.ts';
import { firstSitting } from '../../src/group/lobby/table/sitting.ts';
import { Tally } from '../../src/group/lobby/table/tally.ts';
import { keyNamed } from '../../src/keys/key.ts';
import { dataOf } from '../../src/screens/table/standings.ts';
import { Pages } from './pages.ts';

const [MAL, DAN, EVE] = ['Mal', 'Dan', 'Eve'].map((name) => ({ name, publicKey: keyNamed(name).publicKey }));
const EVERYBODY = /Everybody listed must answer. Compare nothing while anybody has gone, or does not answer/;

/** Anna and Ben have typed their names, and the host's lobby is silent. */
async function withoutHost() {
  const evening = new Pages();
  const [host, ...pages] = ['Host', 'Anna', 'Ben'].map((name) => evening.page(name));
  await evening.openTable(host);
  await host.open('Host');
  for (const page of pages) await page.open(page.name);
  host.close();
  await evening.pass(15_000);
  const holderOf = async ({ name, device }) => ({ name, publicKey: (await evening.keyOf(device)).publicKey });
  const [ofHost, ofAnna, ofBen] = await Promise.all([host, ...pages].map(holderOf));
  const listOf = (...seats) =>
    firstSitting({ seats, data: dataOf(host.terms.version) }, 12, { unanimousUpTo: 3, payloadBytes: 3_000 });
  async function show(sitting, ...signed) {
    await evening.forge(sitting, ...signed);
    await evening.pass(3_000);
  }
  return { evening, pages, ofHost, ofAnna, ofBen, listOf, show };
}

const awaiting = (list, ...names) => ({
  ...list,
  number: 2,
  seats: list.seats.map((seat) => ({ ...seat, isAwaited: names.includes(seat.name) })),
});

test("a first list is offered only with the host's key on the first seat, and then without an exception", async () => {
  const { pages, ofHost, ofAnna, ofBen, listOf, show } = await withoutHost();
  await show(listOf(MAL, DAN, ofAnna, ofBen));
  await show(listOf(DAN, ofHost, ofAnna, ofBen));
  expect(pages.map(({ status }) => status.state)).toEqual(['knocking', 'knocking']);
  await show(listOf(ofHost, DAN, ofAnna, ofBen));
  for (const page of pages) {
    await page.tap(/^Compare the long code/);
    expect(page.text).toMatch(EVERYBODY);
    expect(page.text).not.toContain('leave out');
  }
});

test('a list with an invented past is offered to one of four, so the other has no code to vouch with', async () => {
  const { pages, ofAnna, ofBen, listOf, show } = await withoutHost();
  const list = listOf(MAL, DAN, ofAnna, ofBen);
  await show(awaiting(list, 'Anna', 'Ben'));
  await show(awaiting(list, 'Anna'));
  expect(pages.map(({ status }) => status.state)).toEqual(['confirming', 'knocking']);
  await pages[0].reads(/you can leave out one player who has gone, or does not answer/);
});

test('a page that holds a list which it has never accepted allows no exception, also after a reload', async () => {
  const { evening, pages, ofAnna, ofBen, listOf, show } = await withoutHost();
  const [anna] = pages;
  // Anna's table of seven shrinks to her and three of its keys, which can then sign any list.
  const others = ['Gus', 'Hal', 'Ida'].map((name) => ({ name, publicKey: keyNamed(name).publicKey }));
  const keys = ['Mal', 'Dan', 'Eve', 'Gus', 'Hal'].map((name) => keyNamed(name));
  const after = (last, ...seats) => successorOf(evening.parsed, last, new Tally(last), { seats });
  const seven = awaiting(listOf(MAL, DAN, EVE, ...others, ofAnna), 'Anna');
  await show(seven);
  await anna.tap(/^Compare the long code/);
  await anna.tap(/^Yes to both/);
  const four = after(seven, MAL, DAN, EVE, ofAnna);
  await show(four, seven, keys);
  await show(after(four, MAL, DAN, ofAnna, ofBen), four, keys.slice(0, 3));
  for (const isReloaded of [false, true]) {
    if (isReloaded) {
      anna.close();
      await anna.open();
    }
    await anna.reads(EVERYBODY);
    await anna.tap(/^Compare the long code/);
    expect(anna.text).toMatch(/Mal.*Dan.*Anna.*Ben/);
    expect(anna.text).not.toContain('leave out');
  }
});
