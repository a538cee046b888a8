// The screens in other languages: at one table, beside a board in the page's language, and on the narrowest phones.
import { basename, join } from 'node:path';
import { build } from 'esbuild';
import { expect, test } from 'vitest';
import { ROOT } from '../../kit/tree.ts';
import { useBrowser } from './harness.ts';
import { see, startSite, TABLE, tap } from './screens-site.ts';

const NARROW = { viewport: { width: 320, height: 640 } };
const openTab = useBrowser();

/** Runs in the page. Returns the texts that leave their box or the window, and the words of buttons and headings that break. */
function cutTexts(): string[] {
  const found = [];
  for (const { id, shadowRoot } of document.querySelectorAll('main')) {
    const texts = document.createTreeWalker(shadowRoot, NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
      const text = texts.currentNode as Text;
      if (text.data.trim() === '') continue;
      const range = new Range();
      range.selectNode(text);
      const { left, right, bottom } = range.getBoundingClientRect();
      for (let box = text.parentElement; box !== null; box = box.parentElement) {
        const outer = box.getBoundingClientRect();
        const { display, overflow } = getComputedStyle(box);
        const isClipped = overflow === 'hidden' && bottom > outer.bottom + 4;
        // A name is shortened on purpose, but its beginning must stay.
        if (box.localName === 'bdi' && outer.width >= Math.min(right - left, 48) - 1) break;
        if (box.localName !== 'bdi' && /inline$|contents/.test(display)) continue;
        if (isClipped || left < outer.left - 1 || right > outer.right + 1) found.push(`${id}: ${text.data}`);
      }
      for (const { 0: word, index } of text.data.matchAll(/\p{Script=Latin}+/gu)) {
        range.setStart(text, index);
        range.setEnd(text, index + word.length);
        if (
          range.getClientRects().length > 1 &&
          text.parentElement.closest('button, h2, li:has(.avatar) small') &&
          !text.parentElement.closest('bdi')
        )
          found.push(`${id}: ${word} breaks`);
      }
    }
  }
  return [...new Set(found)];
}

test('players of one table have different languages', async () => {
  const address = await startSite({
    script: "mount(table, 'hands 1', new URLSearchParams(location.search).get('in'))",
  });
  const { page: anna } = await openTab(`${address}?in=de`, NARROW);
  await tap(anna, 'Tisch eröffnen');
  await anna.getByLabel('Dein Name').fill('Anna');
  await anna.getByText('Platz nehmen').click();
  const { hash } = new URL(await anna.locator('#link').inputValue());
  const { page: ben } = await openTab(`${address}?in=ja${hash}`, NARROW);
  await ben.getByLabel('あなたの名前').fill('anna');
  await ben.getByText('席に着く').click();
  await see(ben, 'よく似た名前の人がすでに参加しています');
  await ben.getByLabel('あなたの名前').fill('Ben');
  await ben.getByText('席に着く').click();
  await tap(anna, 'Starten');
  await tap(anna, 'Ja zu beidem');
  await tap(ben, '両方とも');
  await anna.locator('button[value="2"]').click();
  await ben.locator('button[value="1"]').click();
  await see(anna, 'Du gewinnst!');
  await ben.getByRole('list', { name: '成績' }).getByText('1勝').waitFor();
  const languages = [anna, ben].map((page) => page.locator('.frame').getAttribute('lang'));
  expect(await Promise.all(languages)).toEqual(['de', 'ja']);
});

test("the board keeps the page's language, also when that changes", async () => {
  const heading = '<h2 slot="welcome" id="inside" style="text-transform: uppercase">iki</h2>';
  const html = `<div lang="tr" id="around">${TABLE.replace('</main>', `${heading}</main>`)}</div>`;
  const { page } = await openTab(await startSite({ html, script: "mount(table, 'hands 1', 'fr')" }));
  await see(page, 'Ouvrir une table');
  expect(await page.innerText('#inside')).toBe('İKİ');
  await page.evaluate("around.lang = 'en'");
  await page.waitForFunction("inside.innerText === 'IKI'");
});

/** The sources of these entry points are those for Node. */
const FOR_BROWSERS = {
  name: 'for browsers',
  setup(bundler) {
    bundler.onResolve({ filter: /\.\.\/(group|lobby)\.ts$/ }, ({ path, kind }) =>
      bundler.resolve(`quorumcast/${basename(path, '.ts')}`, { kind, resolveDir: ROOT }),
    );
    const staged = { path: join(ROOT, 'dist/bundled/lobby-staged.mjs') };
    bundler.onResolve({ filter: /\/lobby\/staged\.ts$/ }, () => staged);
  },
};

let gallery: ReturnType<typeof build> | undefined;

test.each(['en', 'de', 'es', 'fr', 'ja'])('nothing is cut off at 320 px in %s', async (tag) => {
  const options = { bundle: true, write: false, jsx: 'automatic', jsxImportSource: 'preact' } as const;
  gallery ??= build({
    entryPoints: [`${ROOT}/test/system/browser/screens-gallery.ts`],
    plugins: [FOR_BROWSERS],
    ...options,
  });
  const library = (await gallery).outputFiles[0].text;
  const html = '<style>body { font-family: sans-serif }</style>';
  const { page, complaints } = await openTab(
    await startSite({ html, script: '', edit: () => library }),
    NARROW,
  );
  await page.clock.install();
  await page.evaluate(`redraw = openGallery('${tag}'), undefined`);
  // Notices about absent players and overdue digits come late.
  for (const ms of [0, 1_000, 15_000, 15_000]) {
    await page.clock.fastForward(ms);
    await page.evaluate('redraw(false)');
  }
  await page.locator('#stopped #notices').waitFor();
  await page.locator('#knocks .digits').first().waitFor();
  const cut = await page.evaluate(cutTexts);
  await page.evaluate('redraw(true)');
  expect([...complaints, ...cut, ...(await page.evaluate(cutTexts))]).toEqual([]);
});
