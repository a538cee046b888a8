// The address and the screens agree in pages that refuse a reload, or take it over by the Navigation API.
import { expect, test } from 'vitest';
import { useBrowser } from './harness.ts';
import { begin, finish, host, linkForWatching, see, sit, startSite, TABLE, tap } from './screens-site.ts';

const ASKS_FIRST = "<script>addEventListener('beforeunload', (event) => event.preventDefault())</script>";
/** It takes over all but anchors, also reloads. Each of its navigations lasts until `loading` has resolved. */
const NAVIGATION_ROUTER = `<script>
  loading = undefined;
  failures = [];
  navigation.addEventListener('navigate', (event) => {
    if (event.canIntercept && !event.hashChange) event.intercept({ handler: async () => loading });
  });
  navigation.addEventListener('navigateerror', ({ error }) => failures.push(error.name));
</script>`;
const PAGES = [
  ['asks before it is left', ASKS_FIRST],
  ['has a router of the Navigation API', NAVIGATION_ROUTER],
];
const BEGIN_LOADING = 'void (loading = new Promise((resolve) => (endLoading = resolve)))';

const openTab = useBrowser();
const addressOf = (page) => page.evaluate('location.href');
const untilAt = (page, address: string) => expect.poll(() => addressOf(page)).toBe(address);

/** Whenever the page asks, this person chooses to stay. */
async function open(address: string) {
  const { page } = await openTab(address);
  return page.on('dialog', (dialog) => dialog.dismiss());
}

async function openWithClock(address: string) {
  const page = await open(new URL('/library.js', address).href);
  await page.clock.install();
  await page.goto(address);
  return page;
}

test.each(PAGES)('in a page that %s, Back and Forward leave a game and find it again', async (_, html) => {
  const anna = await open(await startSite({ html: html + TABLE }));
  const link = await host(anna);
  const ben = await open(link);
  await begin(anna, ben);
  await anna.evaluate('history.back()');
  await see(anna, 'Open a table');
  await anna.evaluate('history.forward()');
  await finish(anna, ben);
  expect(await addressOf(anna)).toBe(link);
});

test.each(PAGES)('in a page that %s, links lead to other tables and to watching', async (_, html) => {
  const site = await startSite({ html: html + TABLE });
  const [anna, ben] = [await open(site), await open(site)];
  const [link, own] = [await host(anna), await host(ben)];
  await ben.evaluate(`location.href = '${link}'`);
  await begin(anna, ben);
  await ben.evaluate(`location.href = '${await linkForWatching(anna)}'`);
  await see(ben, 'You are watching');
  await ben.evaluate(`location.href = '${own}'`);
  await see(ben, 'Waiting for at least');
  expect(await ben.locator('#link').inputValue()).toBe(own);
});

test.each(PAGES)('in a page that %s, "Begin a new game" and "Open a new table" lead on', async (_, html) => {
  const site = await startSite({ html: html + TABLE });
  const anna = await open(site);
  const link = await host(anna);
  const cleo = await open(link.slice(0, -10));
  await tap(cleo, 'Begin a new game');
  await see(cleo, 'Open a table');
  expect(await addressOf(cleo)).toBe(site);

  await begin(anna, await open(link));
  await anna.getByText('Rules, code and link').click();
  await tap(anna, 'Open a new table');
  await sit(anna, 'Anna');
  const next = await anna.locator('#link').inputValue();
  expect([next === link, await addressOf(anna)]).toEqual([false, next]);
});

test('"Try again" opens the table although the router takes the reload over', async () => {
  const first = await open(await startSite({ html: NAVIGATION_ROUTER + TABLE }));
  const link = await host(first);
  const second = await first.context().newPage();
  await second.goto(link);
  await see(second, 'open in another tab');
  await first.close();
  await second.waitForFunction(async () => (await navigator.locks.query()).held.length === 0);
  await tap(second, 'Try again');
  await see(second, 'Waiting for at least');
});

test('putting the table back after an anchor moves neither the page nor the focus', async () => {
  const below = '<div style="height: 3000px"></div><input id="rules"><div style="height: 1000px"></div>';
  const page = await open(await startSite({ html: NAVIGATION_ROUTER + TABLE + below }));
  const link = await host(page);
  await page.evaluate("location.hash = 'rules'");
  await untilAt(page, link);
  await page.waitForFunction('navigation.transition === null');
  expect(await page.evaluate('[scrollY > 2000, document.activeElement.id, failures]')).toEqual([
    true,
    'rules',
    [],
  ]);
});

test("the router's navigation ends, and keeps its state and the table", async () => {
  const site = await startSite({ html: NAVIGATION_ROUTER + TABLE });
  const page = await openWithClock(site);
  const link = await host(page);
  await page.evaluate(
    `${BEGIN_LOADING}; void navigation.navigate('?panel=chat', { state: { draft: 'hi' } })`,
  );
  await page.clock.runFor(2_500);
  expect(await addressOf(page)).toBe(`${site}?panel=chat`);
  await page.evaluate('endLoading()');
  await untilAt(page, link.replace('#', '?panel=chat#'));
  expect(await page.evaluate('[navigation.currentEntry.getState(), failures]')).toEqual([
    { draft: 'hi' },
    [],
  ]);
  expect(await page.evaluate('sessionStorage.length')).toBe(0);
});

test('a table that opens during a navigation enters the history after it, and has a way back until then', async () => {
  const site = await startSite({ html: NAVIGATION_ROUTER + TABLE });
  const page = await open(site);
  await page.evaluate(`${BEGIN_LOADING}; void navigation.navigate('?panel=chat')`);
  const link = await host(page);
  expect(await page.evaluate('Object.values(sessionStorage)')).toEqual([link.split('#')[1]]);
  await page.evaluate('endLoading()');
  await untilAt(page, link);
  expect(await page.evaluate('failures')).toEqual([]);
  await page.evaluate('history.back()');
  await see(page, 'Open a table');
  expect(await addressOf(page)).toBe(`${site}?panel=chat`);
});
