// The dice page on a small phone, by keyboard, and for those who watch. With SCREENSHOTS=FOLDER it saves a picture of each screen.
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { publish } from '../../../dist/screens/watch/channel.js';
import { createLink } from '../../../dist/screens/watch/link.js';
import * as rules from '../../../template-group/game.ts';
import { SCENE } from '../../../template-group/page/scene.ts';
import { temporaryFolder } from '../../kit/cli.ts';
import { createDice, npm, serve } from '../../kit/dice.ts';
import { FULL_SIZE, variants } from '../../kit/runs.ts';
import { accept, diceOf, sitDown } from '../../kit/seats.ts';
import { finish, PATIENT, playUntil } from './dice-players.ts';
import { expectInView, expectNoSidewaysScrolling, seriousFindings, useBrowser } from './harness.ts';

const NAMES = [
  'Anna',
  'Ben',
  'Cleo',
  'Dan',
  'Eve',
  'Fay',
  'Gustav',
  'Hana',
  'Ivo',
  'Jasmin',
  'שרה',
  'W'.repeat(32),
];
const PHONE = { viewport: { width: 360, height: 640 }, deviceScaleFactor: process.env.SCREENSHOTS ? 2 : 1 };
const TELEVISION = { viewport: { width: 1_280, height: 720 } };
const SLOW = { timeout: 1_200_000 };
const project = join(temporaryFolder(), 'dice');
const openTab = useBrowser();

beforeAll(async () => {
  await createDice(project);
  await npm(project, ['run', 'build']);
}, 300_000);

async function startSite() {
  const { url } = await serve(project, ['node', 'server/start.js'], { HOST: '127.0.0.1', PORT: '0' });
  return { url, relay: `${url.replace('http', 'ws')}relay/` };
}

async function open(url: string, device = PHONE) {
  const { page } = await openTab(url, { ...device, reducedMotion: 'reduce' });
  page.setDefaultTimeout(PATIENT.timeout);
  return page;
}

const focusOf = (page) =>
  page.evaluate('(document.activeElement.shadowRoot?.activeElement ?? document.activeElement).textContent');
const scoresOn = async (page) => (await page.locator('#scores b').allTextContents()).join();

/** Waits for an enabled control, reaches it by Tab, and presses Enter. */
async function press(page, name: string, tabsMax = 30): Promise<void> {
  await page
    .locator('button[aria-disabled=false], summary')
    .getByText(name, { exact: true })
    .or(page.locator(`#game button[aria-disabled=false]:text-is("${name}")`))
    .waitFor();
  for (let tabs = 0; (await focusOf(page)) !== name; tabs += 1) {
    expect(tabs, `presses of Tab to reach ${name}`).toBeLessThan(tabsMax);
    await page.keyboard.press('Tab');
  }
  await page.keyboard.press('Enter');
}

async function typeName(page, name: string): Promise<void> {
  await page.waitForSelector('#name:focus');
  await expectInView(page, 'button.main');
  await page.keyboard.type(`${name}\n`);
  await page.waitForSelector('.seats small:has-text("you")');
}

async function look(page, name: string, selector = 'button.main, h2, #stake, [role=timer]'): Promise<void> {
  if (process.env.SCREENSHOTS) await page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}.png`) });
  await expectInView(page, selector);
  await expectNoSidewaysScrolling(page);
  expect(await seriousFindings(page)).toEqual([]);
}

/** Seats pages, each with a storage of its own, and starts their game. */
async function seatPages(url: string, count: number) {
  const pages = [];
  for (const name of NAMES.slice(0, count)) {
    const page = await open(pages[0]?.url() ?? url);
    if (pages.push(page) === 1) await press(page, 'Open a table');
    await typeName(page, name);
  }
  await look(pages[0], `lobby-of-${count}`);
  await press(pages[0], 'Start');
  for (const page of pages) await expect.poll(() => focusOf(page), PATIENT).toBe('Check before you play');
  await Promise.all(pages.map((page) => press(page, 'Yes to both: play')));
  return pages;
}

async function linkForWatching(page): Promise<string> {
  await page.click('text=Let others watch');
  await page.click('text=Create a link for watching');
  return page.inputValue('#watch-link');
}

test(
  'a turn is announced, the focus stays on Roll, and a deserted duel looks stopped and can be left',
  SLOW,
  async () => {
    const pages = await seatPages((await startSite()).url, 2);
    const player = await Promise.any(pages.map((page) => page.waitForSelector('.own-turn').then(() => page)));
    const other = pages.find((page) => page !== player);
    await press(player, 'Roll', 1);
    const news = /rolled a (1\. Your turn\. 0|(\d)\. .* is playing\. \2) at stake/;
    await other.getByRole('status').filter({ hasText: news }).waitFor();
    await player.getByText('rolled a').waitFor();
    expect(await focusOf(player)).toBe('Roll');
    expect(await player.getByRole('timer').count()).toBe(0);
    await look(player, 'roll');

    await finish(pages);
    await look(player, 'ending-of-2');
    await press(player, 'Play again');
    await expect.poll(() => focusOf(player), PATIENT).toBe('You are ready');
    await press(other, 'Play again');
    await player.waitForSelector('#stake');
    await player.waitForSelector('#board:focus');

    const screen = await open(await linkForWatching(player), TELEVISION);
    await other.close();
    await screen.getByRole('heading', { name: 'The game has stopped' }).waitFor();
    await look(player, 'stopped');
    await look(screen, 'watching-stopped', 'main');
    await press(player, 'Leave');
    await press(player, 'Yes, leave');
    await player.locator('#leaving').getByText('No connection to').waitFor();
    await look(player, 'leaving', 'button.main');
    await press(player, 'Leave anyway');
    await press(player, 'Yes, leave anyway');
    await player.getByText('Open a table').waitFor();
  },
);

test.each(variants([2, 6]))(
  '%i browsers play with reloads, and a watcher comes late and reloads',
  SLOW,
  async (count) => {
    const pages = await seatPages((await startSite()).url, count);
    const [host, guest] = pages;
    await playUntil(2, pages);
    const screen = await open(`${await linkForWatching(host)}.`, TELEVISION);
    await screen.waitForSelector('#stake');
    expect(await screen.evaluate('indexedDB.databases()')).toEqual([]);
    await look(screen, `watching-${count}`, 'main');
    for (const page of [host, guest]) {
      await page.reload();
      await page.waitForSelector('#scores');
    }
    await look(guest, `turn-of-${count}`);
    const scores = await finish(pages);
    await screen.waitForSelector('.wins');
    expect(await scoresOn(screen)).toBe(scores);
    await screen.reload();
    await expect.poll(() => scoresOn(screen), PATIENT).toBe(scores);

    await press(host, 'Let others watch');
    await press(host, 'Turn this link off');
    await screen.getByRole('heading', { name: 'No signal' }).waitFor();
    await press(host, 'Create a link for watching');
    expect(screen.url()).not.toContain(await host.inputValue('#watch-link'));
    await look(host, 'link-for-watching');
    await press(host, 'Leave');
    await press(host, 'Yes, leave');
    await host.getByText('Open a table').waitFor();
    await look(host, 'farewell');
    expect(await host.evaluate('Object.keys(localStorage).sort()')).toEqual(
      ['carry', 'standings'].map((kind) => expect.stringContaining(kind)),
    );
  },
);

test('a screen shows the scene of a liar as text, and names a damaged link', SLOW, async () => {
  const { url, relay } = await startSite();
  const link = await createLink();
  const { code } = link;
  const sending = new AbortController();
  onTestFinished(() => sending.abort());
  const text = '<img src=x>';
  const player = { name: text, note: text, isMarked: true };
  (await publish([relay], link, SCENE, sending.signal)).show(() => ({
    headline: text,
    news: text,
    players: [player, player],
  }));
  const screen = await open(`${url}#watch-${code}`);
  expect(await screen.textContent('#screen h2')).toBe(text);
  expect(await screen.locator('img').count()).toBe(0);
  const cut = await open(`${url}#watch-${code.slice(0, -1)}`);
  expect(await cut.textContent('[role=alert]')).toContain('damaged');
});

test('among twelve, each screen shows its main button without scrolling', SLOW, async () => {
  const { url, relay } = await startSite();
  const page = await open(url, { ...PHONE, colorScheme: 'dark' });
  await page.waitForSelector('button.main');
  await look(page, 'welcome');
  await press(page, 'Open a table');
  await typeName(page, NAMES[0]);
  const others = [];
  let [isChecking, isPlaying] = [false, false];
  function act(table) {
    if (isChecking) accept(table);
    if (isPlaying) table.state.move?.answer?.('hold').catch(() => {});
  }
  const settings = { relay, storage: 'memory' };
  for (const name of NAMES.slice(1))
    others.push(await sitDown(diceOf(rules), settings, page.url(), name, act));
  await page.waitForSelector('.seats li:nth-child(12)');
  await look(page, 'lobby-of-12');
  await press(page, 'Start', 1);
  await page.waitForSelector('#check .digits');
  await look(page, 'check-of-12');
  // The Yes covers nothing of what it is for.
  const [list, yes] = await Promise.all(
    ['#check', 'button.main'].map((one) => page.locator(one).boundingBox()),
  );
  expect(yes.y).toBeGreaterThan(list.y + list.height);
  await press(page, 'Yes to both: play');
  await page.getByText('Waiting for 11 players to check the code').waitFor();
  await look(page, 'break-of-12');
  isChecking = true;
  others.forEach(act);
  await page.waitForSelector('[role=timer]');
  await look(page, 'turn-of-12');
  // Below full size, the tests above look at the ending.
  if (!FULL_SIZE && !process.env.SCREENSHOTS) return;
  isPlaying = true;
  others.forEach(act);
  await finish([page]);
  await look(page, 'ending-of-12');
});
