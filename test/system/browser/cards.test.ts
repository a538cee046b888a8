// The page of examples/cards at 360 × 640 pixels, played by keyboard. With SCREENSHOTS=FOLDER the tests save a picture of each scene.
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { PLAYERS_MAX, play, VERSION } from '../../../examples/cards/game.ts';
import { withChangedCard } from '../../../examples/cards/terminal/liar.ts';
import { temporaryFolder } from '../../kit/cli.ts';
import { serve } from '../../kit/dice.ts';
import { missingEngines, openIn } from '../../kit/engines.ts';
import { FULL_SIZE } from '../../kit/runs.ts';
import { acceptAndAnswer, seatAll, start as startTable } from '../../kit/seats.ts';
import { translate } from '../../kit/translator.ts';
import { ROOT } from '../../kit/tree.ts';
import { expectInView, expectNoSidewaysScrolling, seriousFindings, useBrowser } from './harness.ts';

const PATIENT = { timeout: 600_000, interval: 200 };
const SLOW = { timeout: 900_000 };
const TMPDIR = temporaryFolder();
const openTab = useBrowser();

/** Players in Node let the others think for ten minutes, since test machines can be slow. */
const patient = (game) => ({
  ...game,
  askMove: (topic, player, options) => game.askMove(topic, player, { ...options, timeoutMs: 600_000 }),
});

/**
 * Serves the page, and seats a player in Chromium, which translates the page, beside players in Node, which pass whenever they may.
 * `groupOf` resolves to the group with which those play.
 */
async function openWith(names: string[], { groupOf = (group) => group, colorScheme = 'light' } = {}) {
  const { url } = await serve(ROOT, ['node', 'examples/cards/main.mjs', '--serve'], { PORT: '0', TMPDIR });
  const game = {
    version: VERSION,
    seatsMax: PLAYERS_MAX,
    play: async (group, given) => play(await groupOf(group), patient(given)),
  };
  const place = { relay: `${url.replace('http', 'ws')}relay/`, storage: 'memory' };
  // Whoever accepts a list at once leaves the others no time to make digits.
  let hasCompared = false;
  const act = (seat) => hasCompared && acceptAndAnswer('pass')(seat);
  const others = await seatAll(game, place, names, act);
  const viewport = { width: 360, height: 640 };
  const { page, complaints, strangers } = await openTab(url, {
    viewport,
    colorScheme,
    reducedMotion: 'reduce',
    deviceScaleFactor: 2,
  });
  page.setDefaultTimeout(PATIENT.timeout);
  // The table logs what the rules throw.
  onTestFinished(() =>
    expect([...complaints.filter((text) => !text.includes('the game cannot go on')), ...strangers]).toEqual(
      [],
    ),
  );
  await page.addInitScript(`setInterval(() => document.body && (${translate})(document), 100)`);
  const press = (name) => page.getByRole('button', { name, exact: true, disabled: false }).press('Enter');
  await page.getByText('Cards without a dealer').waitFor();
  await inspect(page, 'welcome');
  const link = `${url}?player=1#${others[0].invitation}`;
  await page.goto(link);
  await page.fill('#name', 'Zoë');
  await press('Sit down');

  async function start(count = names.length + 1) {
    await startTable(others[0], count);
    await press('Yes to both: play');
    hasCompared = true;
    for (const seat of others) act(seat);
  }
  return { page, press, link, others, start };
}

/** Runs in the page. */
const cardsIn = (selector: string) =>
  [...document.querySelectorAll(`${selector} svg`)].map((card) => card.getAttribute('aria-label'));

async function inspect(page, scene: string) {
  if (process.env.SCREENSHOTS)
    await page.screenshot({ path: join(process.env.SCREENSHOTS, `${scene}.png`), fullPage: true });
  await expectNoSidewaysScrolling(page);
  await expectInView(page, 'button.main');
  expect(await seriousFindings(page)).toEqual([]);
}

test(
  'Chromium, Firefox and Node play a hand, and one sits out the next; a reload brings the cards back, and the chips last',
  SLOW,
  async () => {
    let release: () => void;
    const released = new Promise((resolve) => {
      release = resolve;
    });
    const groupOf = (group) => released.then(() => group);
    const { page, press, link, others, start } = await openWith(['Ben'], { groupOf });
    const second = await openIn(missingEngines().includes('firefox') ? 'chromium' : 'firefox', link, {
      width: 360,
    });
    await second.fill('#name', 'Cleo');
    await second.click('button', 'Sit down');
    await start(3);
    await second.click('button', 'Yes to both');
    await second.evaluate(() => {
      setInterval(
        () =>
          [...document.querySelectorAll('button')]
            .find((button) => button.textContent === 'Swap all')
            ?.click(),
        200,
      );
    });
    await page.locator('#shuffling').waitFor();
    await inspect(page, 'shuffling');
    release();

    await page.locator('.own-turn').waitFor();
    await second.see('#hand');
    const hand = await page.evaluate(cardsIn, '#hand');
    const middle = await page.evaluate(cardsIn, '#middle');
    const cardsSeen = async () => new Set([...hand, ...(await second.evaluate(cardsIn, '#game'))]).size;
    await expect.poll(cardsSeen).toBe(9);
    await page.reload();
    await page.locator('.own-turn').waitFor();
    expect(await page.evaluate(cardsIn, '#hand')).toEqual(hand);
    expect(await page.textContent('#stakes')).toBe('9 chips · 3 in the pot');

    expect(await page.textContent('.news')).toContain(`The middle has ${middle.join(', ')}. Your turn.`);
    expect(await page.textContent('main')).not.toContain('s left');
    await press(hand[0]);
    await press(middle[2]);
    await inspect(page, 'turn');
    if (process.env.SCREENSHOTS)
      await second.screenshot(join(process.env.SCREENSHOTS, `${second.engine}.png`));
    await press(/^Swap, for/);
    await expect.poll(() => page.evaluate(cardsIn, '#hand'), PATIENT).toEqual(hand.with(0, middle[2]));
    expect(await page.evaluate('document.activeElement.className')).toBe('main');
    await press('Knock');
    await page.locator('#break').waitFor();
    await inspect(page, 'showdown');
    await second.see('#break');
    expect(await second.evaluate(cardsIn, '#showdown')).toEqual(await page.evaluate(cardsIn, '#showdown'));
    await second.reload();
    await second.see('#showdown');
    expect(await second.evaluate(cardsIn, '#showdown')).toEqual(await page.evaluate(cardsIn, '#showdown'));
    await expect.poll(() => others[0].status().result, PATIENT).toBeDefined();
    const [{ carry: chips }] = others[0].status().result.rows.filter(({ name }) => name === 'Zoë');
    await second.click('button', 'Sit out');
    await others[0].ready();
    await press('Play again');
    await second.see('small', 'You are out of this hand');
    await page.locator('#stakes', { hasText: `${chips - 1} chips` }).waitFor();
    await page.locator('summary', { hasText: 'Give up' }).press('Enter');
    await press('Yes, give up');
    await page.locator('#result', { hasText: /Ben.? wins/ }).waitFor();
    await page.locator('#showdown', { hasText: /Ben.*Zoë.*gave up/ }).waitFor();
    await page.locator('#break').waitFor();
    await inspect(page, 'end');
  },
);

test('a cheat is named by its typed name, and nothing is dealt again', SLOW, async () => {
  const { page, start } = await openWith(['<img src=x>'], { groupOf: withChangedCard });
  await start();
  await page
    .getByText(/<img src=x>.* tried to cheat/)
    .first()
    .waitFor();
  await page.getByRole('button', { name: 'Open a new table' }).waitFor();
  expect(await page.getByRole('button', { name: 'Try again' }).count()).toBe(0);
  expect(await page.locator('#hand').count()).toBe(0);
  await inspect(page, 'cheat');
});

test.each([
  ['de-DE', 'Karten ohne Geber'],
  ['ja-JP', 'ディーラーのいないカードゲーム'],
])(
  'a browser with the locale %s gets its language alone, on the board and the screens',
  async (locale, welcome) => {
    const { url } = await serve(ROOT, ['node', 'examples/cards/main.mjs', '--serve'], { PORT: '0', TMPDIR });
    const { page, complaints } = await openTab(url, { locale, viewport: { width: 320, height: 640 } });
    await page.getByText(welcome).waitFor();
    await page.locator('button.main').waitFor();
    const tag = locale.slice(0, 2);
    expect(await page.evaluate("[document.documentElement.lang, queryAll('.frame')[0].lang]")).toEqual([
      tag,
      tag,
    ]);
    const loaded = await page.evaluate(
      "performance.getEntriesByType('resource').map(({ name }) => name).join()",
    );
    expect(loaded.match(/(?<=assets\/)(de|es|fr|ja)(?=-)/g)).toEqual([tag]);
    await inspect(page, `welcome-${tag}`);
    expect(complaints).toEqual([]);
  },
);

// CI runs the table of three in its place.
test('six players fit the page, have a time limit, and go on without a leaver', {
  ...SLOW,
  skip: !FULL_SIZE,
}, async () => {
  const names = ['Maximiliane von Hohenzollern-Sig', 'Ben', 'Cleo', 'שרה', 'Dan'];
  const { page, press, others, start } = await openWith(names, { colorScheme: 'dark' });
  await start();
  await page.locator('.own-turn').waitFor();
  await page.locator('[role=timer]').waitFor();
  await inspect(page, 'six');
  await press('Knock');
  await page.locator('#break').waitFor();
  await inspect(page, 'six-showdown');
  await others[1].leave();
  await expect.poll(() => others[0].status().seats, PATIENT).toHaveLength(5);
  await inspect(page, 'left');
});
