// The screens in a frame of another origin, as on a portal for games, and what players read when the browser refuses something.
import { expect, test } from 'vitest';
import { read } from '../../kit/tree.ts';
import { useBrowser } from './harness.ts';
import {
  begin,
  finish,
  host,
  linkForWatching,
  see,
  sit,
  startPortal,
  startSite,
  TABLE,
  tap,
} from './screens-site.ts';

const openTab = useBrowser(['--host-resolver-rules=MAP portal.test 127.0.0.1']);
const open = async (address: string) => (await openTab(address)).page;

async function openFramed(address: string, attributes?: string) {
  const page = await open(await startPortal(address, attributes));
  return { page, frame: page.frameLocator('iframe') };
}

async function pasted(page): Promise<string> {
  await page.locator('#chat').press('ControlOrMeta+v');
  return page.inputValue('#chat');
}

test("with the guide's attributes a duel is played, also after a reload of the portal", async () => {
  const [, attributes] = /<iframe\s+src="[^"]*"([^>]*)>/.exec(read('docs/guides/embedding.md'));
  const { page, frame } = await openFramed(await startSite(), attributes);
  const ben = await open(await host(frame));
  await see(frame, 'Keep this tab open');
  await begin(frame, ben);
  await page.reload();
  await tap(frame, 'Return to your table');
  await finish(frame, ben);
  await frame.getByText('Leave', { exact: true }).click();
  await tap(frame, 'Yes, leave');
  await see(frame, 'You have left the table');
  expect(await frame.getByText('Return to your table').count()).toBe(0);
});

test('after "Begin a new game", a frame does not offer the table that has turned its player away', async () => {
  const site = await startSite();
  const anna = await open(site);
  const { frame } = await openFramed(await host(anna));
  await sit(frame, 'Ben');
  await anna.getByText('Remove somebody').click();
  await tap(anna, 'Remove');
  await see(frame, 'The host has removed you');
  await frame.getByText('Begin a new game').click();
  await see(frame, 'Open a table');
  expect(await frame.getByText('Return to your table').count()).toBe(0);
});

test('games that a portal frames from one path each lead back to their own table', async () => {
  const site = await startSite({ script: 'mount(table, location.search)' });
  const { page, frame } = await openFramed(`${site}?chess`);
  const show = (game: string) => page.evaluate(`document.querySelector('iframe').src = '${site}?${game}'`);
  const chess = await host(frame);
  await show('dice');
  await see(frame, 'Open a table');
  expect(await frame.getByText('Return to your table').count()).toBe(0);
  await host(frame);
  await show('chess');
  await tap(frame, 'Return to your table');
  expect(await frame.locator('#link').inputValue()).toBe(chess);
});

test('a frame in a portal without HTTPS leads to a tab of its own', async () => {
  const site = await startSite();
  const link = await host(await open(site));
  const page = await open((await startPortal(link)).replace('127.0.0.1', 'portal.test'));
  const frame = page.frameLocator('iframe');
  expect(await frame.getByRole('alert').innerText()).toContain('The site around this game');
  expect(await frame.getByRole('link').getAttribute('href')).toBe(link);
});

test('Copy works without the permission for the clipboard', async () => {
  const { page, frame } = await openFramed(await startSite());
  const link = await host(frame);
  await tap(frame, 'Copy');
  await frame.locator('button:focus:has-text("Copied")').waitFor();
  expect(await pasted(page)).toBe(link);
});

test('where nothing may copy, the link is selected, and the page says so', async () => {
  const html = `<script>document.execCommand = () => false</script>${TABLE}`;
  const { page, frame } = await openFramed(await startSite({ html }));
  const link = await host(frame);
  await tap(frame, 'Copy');
  await see(frame, 'Copy the link by hand');
  await page.keyboard.press('ControlOrMeta+c');
  expect(await pasted(page)).toBe(link);
});

test('in a sandbox without forms, a click or Enter sits down, and an empty name does not', async () => {
  const sandbox = 'sandbox="allow-scripts allow-same-origin"';
  const anna = await openFramed(await startSite(), sandbox);
  const { frame } = await openFramed(await host(anna.frame), sandbox);
  await frame.getByText('Sit down').click();
  await frame.locator('#name:focus:invalid').fill('Ben');
  await frame.locator('#name').press('Enter');
  await see(anna.frame, 'Ben');
});

test("a new screen does not take the focus from the portal's chat", async () => {
  const { page, frame } = await openFramed(await startSite());
  const ben = await open(await host(frame));
  await begin(frame, ben);
  await frame.locator('button[value="2"]').click();
  await page.click('#chat');
  await ben.locator('button[value="1"]').click();
  await see(frame, 'You win!');
  expect(await page.evaluate('document.activeElement.id')).toBe('chat');
});

test('a frame of another site that may store nothing leads to a tab of its own', async () => {
  const site = await startSite();
  // A new context of Chromium is a private window.
  const page = await open((await startPortal(site)).replace('127.0.0.1', 'localhost'));
  const frame = page.frameLocator('iframe');
  await tap(frame, 'Open a table');
  await see(frame, 'the browser blocks the storage');
  const [tab] = await Promise.all([
    page.context().waitForEvent('page'),
    frame.getByText('its own tab').click(),
  ]);
  expect(await host(tab)).toContain(site);
});

test('in a sandbox without storage, a guest gets the link to copy, and a watcher watches', async () => {
  const anna = await open(await startSite());
  const link = await host(anna);
  const { frame } = await openFramed(link, 'sandbox="allow-scripts"');
  expect(await frame.locator('#own-tab').inputValue()).toBe(link);
  await begin(anna, await open(link));
  await see((await openFramed(await linkForWatching(anna), 'sandbox="allow-scripts"')).frame, 'A scene');
});

test('without localStorage, a link for watching is refused in plain words', async () => {
  const html = `<script>Object.defineProperty(window, 'localStorage', { value: null })</script>${TABLE}`;
  const anna = await open(await startSite({ html }));
  await begin(anna, await open(await host(anna)));
  await anna.getByText('Let others watch').click();
  await tap(anna, 'Create a link for watching');
  await see(anna, 'cannot store a link');
});

test.each([
  ['IDBFactory.prototype.open', 'SecurityError', 'blocks the storage'],
  ['IDBFactory.prototype.open', 'VersionError', 'A later version'],
  ['IDBObjectStore.prototype.put', 'QuotaExceededError', 'no room'],
  ['History.prototype.pushState', 'SecurityError', 'has refused that'],
])('if %s fails with a %s, the player reads "%s"', async (method, name, advice) => {
  const html = `<script>${method} = () => { throw new DOMException('raw text', '${name}') }</script>${TABLE}`;
  const page = await open(await startSite({ html }));
  await tap(page, 'Open a table');
  const text = await page.getByRole('alert').innerText();
  expect(text).toContain(advice);
  expect(text).not.toMatch(/raw text/i);
});
