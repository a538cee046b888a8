// The screens share the page's address with routers, anchors and other programs.
import { expect, test } from 'vitest';
import { ENGINES, missingEngines, openIn } from '../../kit/engines.ts';
import { useBrowser } from './harness.ts';
import {
  begin,
  finish,
  host,
  linkForWatching,
  ROUTER,
  see,
  sit,
  startSite,
  TABLE,
  tap,
} from './screens-site.ts';

const TOKEN = `access_token=${'madeUp42'.repeat(6)}&token_type=bearer`;
const LINKS = '<a id="anchor" href="#rules">Rules</a> <a id="other">Other</a> <a id="home" href="/">Home</a>';
const OLDER = '<script>delete window.navigation</script>';
const ROUTERS = [
  ['without a router', LINKS],
  ['under a router', ROUTER + LINKS],
  ['under a router, without the Navigation API', OLDER + ROUTER + LINKS],
];

const openTab = useBrowser();
const open = async (address: string) => (await openTab(address)).page;
const addressOf = (page) => page.evaluate('location.href');
const untilAt = (page, address: string) => expect.poll(() => addressOf(page)).toBe(address);
/** A reload removes the mark. */
const mark = (page) => page.evaluate('isSameDocument = true');
const isMarked = (page) => page.evaluate('globalThis.isSameDocument === true');

/** Lets the screens check the address twice. */
async function passTicks(page): Promise<void> {
  await page.clock.runFor(2_500);
}
async function openWithClock(address: string) {
  const page = await open(new URL('/library.js', address).href);
  await page.clock.install();
  await page.goto(address);
  return page;
}

test.each([TOKEN, `tgWebAppData=hash%3D${'9c3e'.repeat(16)}&tgWebAppPlatform=android`])(
  'the fragment %s is no damaged link, and stays cleared',
  async (fragment) => {
    const site = await startSite();
    const page = await openWithClock(`${site}#${fragment}`);
    await see(page, 'Open a table');
    await passTicks(page);
    expect(await addressOf(page)).toBe(`${site}#${fragment}`);
    await page.evaluate("location.hash = ''");
    await passTicks(page);
    expect(await addressOf(page)).toBe(`${site}#`);
    expect(await host(page)).toMatch(/\/#[0-9a-z]{88}$/);
    expect(await page.evaluate('[localStorage.length, sessionStorage.length]')).toEqual([0, 0]);
  },
);

test("at a table, another program's parameters stay until it clears them", async () => {
  const site = await startSite();
  const page = await openWithClock(site);
  const link = await host(page);
  await mark(page);
  for (const clear of ["location.hash = ''", "history.pushState(null, '', location.pathname)"]) {
    await page.evaluate(`location.hash = '${TOKEN}'`);
    await passTicks(page);
    expect(await addressOf(page)).toBe(`${site}#${TOKEN}`);
    expect(await page.evaluate('JSON.stringify([localStorage, sessionStorage])')).not.toContain('madeUp42');
    await page.evaluate(clear);
    await untilAt(page, link);
  }
  expect([await isMarked(page), await page.evaluate('sessionStorage.length')]).toEqual([true, 0]);

  await page.evaluate("location.hash = 'slide=2'");
  await passTicks(page);
  await page.reload();
  await tap(page, 'Return to your table');
  await see(page, 'Waiting for at least');
  expect(await addressOf(page)).toBe(link);
});

test.each(ROUTERS)('%s, anchors keep the table, and other links change it', async (_, html) => {
  const site = await startSite({ html: html + TABLE });
  const [anna, other] = [await open(site), await open(site)];
  const [link, otherLink] = [await host(anna), await host(other)];
  await mark(anna);
  for (const change of ['anchor.click()', "location.hash = 'watch-2-players'"]) {
    await anna.evaluate(change);
    await untilAt(anna, link);
  }
  await anna.evaluate("history.replaceState(history.state, '', '?sound=off')");
  await untilAt(anna, link.replace('#', '?sound=off#'));
  await anna.evaluate("history.replaceState(history.state, '', '/')");
  await untilAt(anna, link);
  expect(await isMarked(anna)).toBe(true);
  await anna.reload();
  await see(anna, 'Waiting for at least');

  await anna.evaluate(`other.href = '${otherLink}'; other.click()`);
  await sit(anna, 'Ben');
  expect([await addressOf(anna), await anna.locator('.seats li').count()]).toEqual([otherLink, 2]);
  await anna.click('#home');
  await see(anna, 'Open a table');
});

test.each(ENGINES.filter((engine) => engine !== 'chromium' && !missingEngines().includes(engine)))(
  "in %s a table opens in place, and a router's anchor keeps it",
  async (engine) => {
    const tab = await openIn(engine, await startSite({ html: ROUTER + LINKS + TABLE }));
    await mark(tab);
    await tab.click('button', 'Open a table');
    await tab.fill('#name', 'Anna');
    await tab.click('button', 'Sit down');
    await tab.see('#link');
    const link = await addressOf(tab);
    await tab.click('#anchor');
    await untilAt(tab, link);
    expect(await isMarked(tab)).toBe(true);
    await tab.reload();
    await tab.see('p', 'Waiting for at least');
  },
);

test("a router's next page keeps its address", async () => {
  const site = await startSite();
  const page = await openWithClock(site);
  await host(page);
  await page.evaluate("history.pushState(null, '', '/about#team')");
  await passTicks(page);
  expect(await addressOf(page)).toBe(`${site}about#team`);
});

test('under a router, a damaged link is named, and "Begin a new game" leads on', async () => {
  const site = await startSite({ html: `<base target="_blank">${ROUTER}${TABLE}` });
  const link = await host(await open(site));
  for (const damaged of [link.slice(0, -30), link.replace('#0', '#x')]) {
    const page = await open(damaged);
    await see(page, 'This link is damaged or incomplete');
    await page.getByText('Begin a new game').click();
    await see(page, 'Open a table');
  }
});

test('"Open a table" keeps the menu of a page, also after leaving and after Back', async () => {
  const html = `${ROUTER}<base href="/elsewhere/"><button id="online">Play online</button>${TABLE}`;
  const site = await startSite({ html, script: 'online.onclick = () => mount(table)' });
  const page = await open(site);
  await page.click('#online');
  await mark(page);
  const first = await host(page);
  expect(await page.evaluate('[location.href, history.state]')).toEqual([first, { router: true }]);
  await page.getByText('Leave', { exact: true }).click();
  await tap(page, 'Yes, leave');
  await untilAt(page, site);
  expect(await host(page)).not.toBe(first);
  expect(await isMarked(page)).toBe(true);
  await page.evaluate("history.replaceState(history.state, '', '/?sound=off')");
  await expect.poll(() => addressOf(page)).toContain('?sound=off#');
  await page.evaluate('history.back()');
  await see(page, 'Open a table');
  expect([await addressOf(page), await isMarked(page)]).toEqual([site, true]);
});

test.each(ROUTERS)('%s, Back and Forward leave the table and find it again', async (_, html) => {
  const page = await open(await startSite({ html: html + TABLE }));
  const link = await host(page);
  await page.evaluate('history.back()');
  await see(page, 'Open a table');
  await page.evaluate('history.forward()');
  await see(page, 'Waiting for at least');
  expect(await addressOf(page)).toBe(link);
});

test.each(ROUTERS.slice(1))('%s, an entry in the history for a dialog keeps the table', async (_, html) => {
  // SvelteKit's `pushState('', state)` drops the fragment like this.
  const opener = `<button id="help" onclick="history.pushState({ dialog: true }, '', location.pathname)">Help</button>`;
  const page = await open(await startSite({ html: html + opener + TABLE }));
  const link = await host(page);
  await mark(page);
  await page.click('#help');
  await page.waitForFunction('!globalThis.isSameDocument || location.hash');
  expect(await isMarked(page)).toBe(true);
  expect(await page.evaluate('[location.href, history.state]')).toEqual([link, { dialog: true }]);
});

test('leaving takes a link out of the address to which a messenger has added parameters', async () => {
  const site = await startSite();
  const page = await open(`${await host(await open(site))}&from=chat`);
  await sit(page, 'Ben');
  await tap(page, 'Leave');
  await see(page, 'You have left the table');
  expect(await addressOf(page)).toBe(site);
});

test('an address with a password opens a table, and its link has none', async () => {
  const site = await startSite({ html: LINKS + TABLE });
  const { page, complaints } = await openTab(site.replace('//', '//guest:made-up@'));
  const link = await host(page);
  expect(link).toContain(`${site}#`);
  await page.click('#anchor');
  await untilAt(page, link);
  await page.getByText('Leave', { exact: true }).click();
  await tap(page, 'Yes, leave');
  await untilAt(page, site);
  expect(complaints).toEqual([]);
});

test('under a router, a duel and its watcher survive an anchor and a reload', async () => {
  const site = await startSite({ html: ROUTER + LINKS + TABLE });
  const anna = await open(site);
  const ben = await open(await host(anna));
  await begin(anna, ben);
  const watcher = await open(await linkForWatching(anna));
  for (const page of [ben, watcher]) {
    const before = await addressOf(page);
    await page.click('#anchor');
    await untilAt(page, before);
    // A router that believes itself at the anchor ignores the next click on it.
    expect(await page.evaluate('[routed, history.state]')).toEqual([before, { router: true }]);
    await page.reload();
  }
  await see(watcher, 'A scene');
  await finish(anna, ben);
});
