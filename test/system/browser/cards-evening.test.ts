// An evening of cards on one link, from the packed package, in Chromium, Firefox and WebKit. With SCREENSHOTS=FOLDER it saves pictures.
import { execFileSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../kit/cli.ts';
import { serve } from '../../kit/dice.ts';
import { missingEngines, openIn } from '../../kit/engines.ts';
import { ROOT } from '../../kit/tree.ts';
import { PATIENT } from './dice-players.ts';
import { see, sit, tap, textOf } from './evening.ts';
import { seriousFindings, useBrowser } from './harness.ts';

const PHONE = { viewport: { width: 360, height: 640 }, reducedMotion: 'reduce' };
const folder = temporaryFolder();
const openTab = useBrowser();

function unpackPackage(): string {
  const args = ['pack', '--ignore-scripts', '--silent', '--pack-destination', folder];
  const archive = execFileSync('npm', args, { cwd: ROOT, encoding: 'utf8' }).trim().split('\n').at(-1);
  execFileSync('tar', ['-xzf', archive], { cwd: folder });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  return join(folder, 'package');
}

/** Runs in a page. Whoever is on turn knocks, or else passes. Returns whether the hand is over. */
function playOn() {
  globalThis.queryAll('#moves button[aria-disabled=false]').at(-1)?.click();
  return globalThis.queryAll('#break').length > 0;
}

const cardsIn = ([selector]) =>
  globalThis
    .queryAll(`${selector} svg`)
    .map((card) => card.getAttribute('aria-label'))
    .sort();

test('of three, one reloads and one leaves; then one comes late, and one changes phones', {
  timeout: 3_000_000,
}, async () => {
  const command = ['node', 'examples/cards/main.mjs', '--serve'];
  const { url } = await serve(unpackPackage(), command, { PORT: '0', TMPDIR: folder });
  const { page: anna, complaints } = await openTab(url, PHONE);
  await tap(anna, 'Open a table');
  await anna.waitForSelector('#name');
  await sit(anna, 'Anna');
  const link = anna.url();
  const inEngine = (engine) =>
    openIn(missingEngines().includes(engine) ? 'chromium' : engine, link, { width: 360 });
  const [firefox, webkit] = [await inEngine('firefox'), await inEngine('webkit')];
  let seated = [anna, firefox, webkit];
  const all = (work) => Promise.all(seated.map(work));

  async function playHand(): Promise<void> {
    await all((tab) => see(tab, '#game', 'points'));
    const middle = await anna.evaluate(cardsIn, ['#middle']);
    await expect.poll(() => screen.evaluate(cardsIn, ['#screen']), PATIENT).toEqual(middle);
    await expect.poll(() => all((tab) => tab.evaluate(playOn)), PATIENT).toEqual(seated.map(() => true));
    const shown = await anna.evaluate(cardsIn, ['#showdown']);
    expect(new Set(shown).size).toBe(3 * seated.length);
    for (const tab of [...seated, screen])
      await expect.poll(() => tab.evaluate(cardsIn, ['#showdown']), PATIENT).toEqual(shown);
  }
  async function letIn(name: string, tab, effectAt = (_voter) => `let ${name} in`): Promise<void> {
    await sit(tab, name);
    await see(tab, '#knocking', 'to the table');
    const digits = await textOf(tab, '#knocking .digits');
    await all((other) => see(other, '.knock .digits', digits));
    await all((other) => tap(other, `Same digits: ${effectAt(other)}`));
    await see(tab, '#check .digits', digits);
    await tap(tab, 'Yes to both: go on');
    await see(tab, '#values', 'Anna');
    await tap(tab, 'Yes: go on with these values');
    await see(tab, '#break .main', 'You are ready');
  }
  const playAgain = () =>
    all(async (tab) => (await textOf(tab, '#break .main')) === 'You are ready' || tap(tab, 'Play again'));

  await sit(firefox, 'Ben');
  await sit(webkit, 'Cleo');
  await expect.poll(() => anna.locator('.seats li').count(), PATIENT).toBe(3);
  await tap(anna, 'Start');
  await all((tab) => see(tab, '#check', 'reads this aloud'));
  await all((tab) => tap(tab, 'Yes to both: play'));
  await tap(anna, 'Let others watch');
  await tap(anna, 'Create a link for watching');
  const { page: screen } = await openTab(await anna.inputValue('#watch-link'), PHONE);
  await see(firefox, '#game', 'points');
  const hand = await firefox.evaluate(cardsIn, ['#hand']);
  await firefox.reload();
  await expect.poll(() => firefox.evaluate(cardsIn, ['#hand']), PATIENT).toEqual(hand);
  await playHand();
  if (process.env.SCREENSHOTS)
    await screen.screenshot({ path: join(process.env.SCREENSHOTS, 'cards-watcher.png') });
  expect(await seriousFindings(screen)).toEqual([]);

  await tap(webkit, 'Leave');
  await tap(webkit, 'Yes, leave');
  await see(webkit, 'h2', 'You have left the table');
  seated = [anna, firefox];
  await all((tab) => see(tab, '#result', 'Cleo has left'));

  await webkit.goto(`${url}?player=dan${new URL(link).hash}`);
  await letIn('Dan', webkit);
  seated = [anna, firefox, webkit];
  await playAgain();
  await playHand();

  const winsOf = (tab) => textOf(tab, '#standings :is(bdi, .wins)');
  const wins = await winsOf(anna);
  const { page: phone } = await openTab(link, PHONE);
  await letIn('Ben', phone, (voter) => `give it ${voter === firefox ? 'your seat' : 'the seat of Ben'}`);
  seated = [anna, phone, webkit];
  expect(await winsOf(phone)).toBe(wins);
  await playAgain();
  await playHand();
  expect(complaints).toEqual([]);
});
