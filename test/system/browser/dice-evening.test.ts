// An evening on one link, from the packed package, in Chromium, Firefox and WebKit. With SCREENSHOTS=FOLDER it saves pictures of it.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../kit/cli.ts';
import { createDice, npm, serve } from '../../kit/dice.ts';
import { missingEngines, openIn } from '../../kit/engines.ts';
import { FULL_SIZE } from '../../kit/runs.ts';
import { translate } from '../../kit/translator.ts';
import { finish, PATIENT } from './dice-players.ts';
import { see, sit, tap, textOf } from './evening.ts';
import { expectInView, expectNoSidewaysScrolling, seriousFindings, useBrowser } from './harness.ts';

const PHONE = { viewport: { width: 360, height: 640 }, reducedMotion: 'reduce' };
const project = join(temporaryFolder(), 'dice');
const openTab = useBrowser();

/** The wins of each name, and who has won the last game. */
const standingsIn = () =>
  globalThis
    .queryAll('#standings li, #screen li')
    .map((row) => ({
      name: row.querySelector('bdi').textContent,
      wins: Number.parseInt(row.querySelector('.wins')?.textContent ?? 0, 10),
      hasWon: row.getAttribute('aria-current') === 'true',
      isSeated: !row.textContent.includes('has left'),
    }))
    .filter(({ wins, isSeated }) => isSeated || wins > 0);

async function look(page, name: string, selector = 'h2, button.main'): Promise<void> {
  if (process.env.SCREENSHOTS) await page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}.png`) });
  await expectInView(page, selector);
  await expectNoSidewaysScrolling(page);
  expect(await seriousFindings(page)).toEqual([]);
}

/** Animations cost Firefox and WebKit more than the game does. Below full size, a game has one turn. */
async function buildPage(): Promise<void> {
  await createDice(project);
  const edit = (path: string, change) =>
    writeFileSync(join(project, path), change(readFileSync(join(project, path), 'utf8')));
  edit('page/dice.css', (text) => text.replace('prefers-reduced-motion: no-preference', 'max-width: 0'));
  if (!FULL_SIZE) edit('game.ts', (text) => text.replace('TURNS = 3', 'TURNS = 1'));
  await npm(project, ['run', 'build']);
}

test('of six, two leave, one closes the tab and one changes phones, and one comes late', {
  timeout: 3_000_000,
}, async () => {
  await buildPage();
  const { url } = await serve(project, ['node', 'server/start.js'], { HOST: '127.0.0.1', PORT: '0' });
  const { page: anna, complaints } = await openTab(url, PHONE);
  await tap(anna, 'Open a table');
  await anna.waitForSelector('#name');
  // Her browser translates the page all evening.
  await anna.evaluate(`setInterval(() => (${translate})(document), 250)`);
  await sit(anna, 'Anna');
  const link = anna.url();
  const inChromium = async (address = link) => (await openTab(address, PHONE)).page;
  const inEngine = (engine) =>
    openIn(missingEngines().includes(engine) ? 'chromium' : engine, link, { width: 360 });
  const seated = new Map([
    ['Anna', anna],
    ['Ben', await inEngine('firefox')],
    ['Cleo', await inEngine('webkit')],
    ['Dan', await inChromium()],
    ['Eve', await inChromium()],
    ['Fay', await inChromium()],
  ]);
  const all = (work) => Promise.all([...seated.values()].map(work));
  const wins = new Map();

  /** All pages show these seats, and the wins that this test has counted. */
  async function expectStandings(tabs = [...seated.values()]): Promise<void> {
    const names = [...new Set([...seated.keys(), ...wins.keys()])].sort();
    const expected = names.map((name) => `${name} ${wins.get(name) ?? 0} ${seated.has(name)}`);
    const shownOn = async (tab) =>
      (await tab.evaluate(standingsIn))
        .map(({ name, wins, isSeated }) => `${name} ${wins} ${isSeated}`)
        .sort();
    for (const tab of tabs) await expect.poll(() => shownOn(tab), PATIENT).toEqual(expected);
  }
  async function playGame(): Promise<void> {
    await all((tab) => see(tab, '#stake', 'at stake'));
    await finish([...seated.values()]);
    for (const { name, hasWon } of await anna.evaluate(standingsIn))
      if (hasWon) wins.set(name, (wins.get(name) ?? 0) + 1);
    await expectStandings();
  }
  /** A newcomer's yes to the list counts as its tap. */
  async function playAgain(text = 'Play again'): Promise<void> {
    if (text === 'Play again') await expectStandings();
    await all(async (tab) => (await textOf(tab, '#break .main')) === 'You are ready' || tap(tab, text));
    await playGame();
  }
  function takeAway(name: string) {
    const tab = seated.get(name);
    seated.delete(name);
    return tab;
  }
  async function leave(name: string) {
    const tab = takeAway(name);
    await tap(tab, 'Leave');
    await tap(tab, 'Yes, leave');
    await see(tab, 'button', 'Open a table');
    await playAgain();
    return tab;
  }
  async function letIn(name: string, tab, votes: number, effect = `let ${name} in`): Promise<void> {
    await sit(tab, name);
    await see(tab, 'h2', 'Waiting for a seat');
    await see(tab, '#knocking', 'to the table');
    const digits = await textOf(tab, '#knocking .digits');
    await all((other) => see(other, '.knock .digits', digits));
    await look(anna, `knock-${name}`, 'h2, button.main, .knock button');
    for (const voter of [...seated.values()].slice(0, votes)) await tap(voter, `Same digits: ${effect}`);
    await see(tab, 'h2', 'Check before you play');
    await see(tab, '#check .digits', digits);
    await all((other) => see(other, '.arrival .digits', digits));
    await tap(tab, 'Yes to both: play');
    await see(tab, '#break .main', 'You are ready');
    seated.set(name, tab);
  }

  for (const [name, tab] of [...seated].slice(1)) await sit(tab, name);
  await expect.poll(() => anna.locator('.seats li').count(), PATIENT).toBe(6);
  await tap(anna, 'Start');
  await all((tab) => tap(tab, 'Yes to both: play'));
  await anna.click('text=Let others watch');
  await tap(anna, 'Create a link for watching');
  const screen = await inChromium(await anna.inputValue('#watch-link'));
  await anna.click('text=Let others watch');
  await seated.get('Ben').reload();
  await playGame();
  await look(anna, 'break-of-6');

  const webkit = await leave('Cleo');

  await takeAway('Dan').close();
  await see(anna, 'button[aria-disabled=false]', 'Play again without Dan');
  await look(anna, 'without-dan');
  await playAgain('Play again without Dan');

  await webkit.goto(`${url}?player=gus${new URL(link).hash}`);
  await letIn('Gus', webkit, 3);
  await playAgain();

  const firefox = takeAway('Ben');
  await firefox.goto(`${url}?player=new-phone${new URL(link).hash}`);
  await letIn('Ben', firefox, 4, 'give it the seat of Ben');
  await playAgain();

  await leave('Eve');
  await expectStandings([screen]);
  expect(anna.url()).toBe(link);
  expect(complaints).toEqual([]);
});
