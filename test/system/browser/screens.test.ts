import { join } from 'node:path';
import { build } from 'esbuild';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { startRelay } from '../../../dist/relay.js';
import { temporaryFolder } from '../../kit/cli.ts';
import { createDice } from '../../kit/dice.ts';
import { ROOT } from '../../kit/tree.ts';
import { expectInView, expectNoSidewaysScrolling, seriousFindings, useBrowser } from './harness.ts';

const PHONE = { viewport: { width: 360, height: 640 } };
const SLOW = { timeout: 600_000 };
const POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'";

const RULES = `
  import { mountTable } from 'quorumcast/screens';
  import * as v from 'valibot';
  async function play(_, game) {
    const { moves } = await game.askMoves('hand', game.players, { schema: v.picklist([1, 2]), timeoutMs: 60_000 });
    return { winners: game.players.filter((player) => moves.get(player) === 2), scores: moves };
  }`;
const PLAIN = `${RULES}
  function onChange({ move }) {
    globalThis.onBoard?.();
    for (const button of document.querySelectorAll('button'))
      Object.assign(button, { hidden: !move?.answer, onclick: () => move.answer(Number(button.value)) });
  }
  globalThis.mount = (element) => mountTable(element, { version: 'hands 1', play, onChange });
  globalThis.unmount = mount(document.querySelector('#table'));`;
const PLAIN_BODY = `<div id="table">
  <p slot="rules" id="rules">Two wins. <a href="#rules">Rules</a></p>
  <button value="1">One</button> <button value="2">Two</button> <div class="tall"></div>
</div>`;
const REACT = `${RULES}
  import { StrictMode, useEffect, useRef, useState } from 'react';
  import { createRoot } from 'react-dom/client';
  function Page() {
    const [board, setBoard] = useState();
    const element = useRef(null);
    useEffect(() => mountTable(element.current, { version: 'hands 1', play, onChange: setBoard }), []);
    const answer = board?.move?.answer;
    return <div ref={element}>{answer && <button onClick={() => answer(1)}>One</button>}</div>;
  }
  createRoot(document.querySelector('main')).render(<StrictMode><Page /></StrictMode>);`;
/** A page's own rules must not reach the screens. */
const STYLE = 'section, code, h2, .note, #check { display: none !important } .tall { height: 200vh }';

const project = join(temporaryFolder(), 'dice');
const pages = new Map();
const openTab = useBrowser();

async function bundle(contents: string): Promise<string> {
  const { outputFiles } = await build({
    stdin: { contents, loader: 'jsx', resolveDir: project },
    bundle: true,
    format: 'esm',
    jsx: 'automatic',
    define: { 'import.meta.env': '{}' },
    nodePaths: [join(ROOT, 'node_modules')],
    write: false,
  });
  return outputFiles[0].text;
}

beforeAll(async () => {
  await createDice(project);
  pages.set('plain', [await bundle(PLAIN), PLAIN_BODY]);
  pages.set('react', [await bundle(REACT), '']);
}, 300_000);

/** Serves each page at `/NAME`, with a relay. Returns a function that opens a phone. */
async function startSite() {
  const relay = await startRelay({
    onRequest({ url }, response) {
      const [, name, extension] = /^\/(\w*)(?:\.(\w+))?/.exec(url);
      const [script, body] = pages.get(name) ?? [];
      const html = `<!doctype html><html lang="en"><title>Hands</title><link rel="stylesheet" href="${name}.css">
        <main>${body}</main><script type="module" src="${name}.js"></script>`;
      const [type, content] = { js: ['javascript', script], css: ['css', STYLE] }[extension] ?? [
        'html',
        html,
      ];
      response.writeHead(200, {
        'content-type': `text/${type}; charset=utf-8`,
        'content-security-policy': POLICY,
      });
      response.end(content);
    },
  });
  onTestFinished(relay.close);
  return async (name: string, fragment = '') => {
    const tab = await openTab(new URL(`/${name}${fragment}`, relay.url.replace('ws', 'http')).href, PHONE);
    tab.page.setDefaultTimeout(120_000);
    return tab;
  };
}

const fragmentOf = (page): string => new URL(page.url()).hash;

async function sit(page, name: string): Promise<void> {
  await page.fill('#name', name);
  await page.click('text=Sit down');
  await page.waitForSelector('.seats small:has-text("you")');
}

test('a plain page and one in strict React play under a strict policy', SLOW, async () => {
  const open = await startSite();
  const { page: anna, complaints } = await open('plain');
  await anna.click('text=Open a table');
  await sit(anna, 'Anna');
  const link = anna.url();
  await anna.click('a:text-is("Rules")');
  await expect.poll(() => anna.url()).toBe(link);
  const { page: ben, complaints: others } = await open('react', fragmentOf(anna));
  await sit(ben, 'Ben');
  await anna.click('button[aria-disabled=false]:has-text("Start")');
  for (const page of [anna, ben]) await page.waitForSelector('#check code');
  expect(await seriousFindings(anna)).toEqual([]);
  for (const page of [anna, ben]) await page.click('button.main[aria-disabled=false]:has-text("Yes")');

  await anna.click('text="Two"');
  await ben.click('text="One"');
  await anna.waitForSelector('#result:has-text("You win!")');
  await ben.waitForSelector('#standings li[aria-current=true]:has-text("Anna")');
  await anna.waitForSelector('#standings');
  await expectInView(anna, '#result, #break');
  expect(await seriousFindings(anna)).toEqual([]);

  await expect(anna.evaluate('mount(document.body)')).rejects.toThrow('this page has a table already');
  await anna.evaluate('unmount()');
  await expect(anna.evaluate("mount(document.querySelector('#tabel'))")).rejects.toThrow(
    'must be an element',
  );
  await anna.evaluate("void (unmount = mount(document.querySelector('#table')))");
  await anna.waitForSelector('#result:has-text("You win!")');

  // A page may also remove the screens in its `onChange`.
  await anna.evaluate('void (onBoard = () => { unmount(); globalThis.isUnmounted = true; })');
  await ben.close();
  await expect.poll(() => anna.evaluate('globalThis.isUnmounted'), SLOW).toBe(true);
  expect(await anna.locator('.frame').count()).toBe(0);
  expect([...complaints, ...others]).toEqual([]);
});

const tap = (page, text: string) => page.click(`button[aria-disabled=false]:has-text("${text}")`);

async function look(page, name: string, selector: string): Promise<void> {
  if (process.env.SCREENSHOTS) await page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}.png`) });
  await expectInView(page, selector);
  await expectNoSidewaysScrolling(page);
  expect(await seriousFindings(page)).toEqual([]);
}

test(
  'five friends, a leaver, two latecomers and a new phone compare six digits four times',
  SLOW,
  async () => {
    const open = await startSite();
    const seated = new Map();
    const all = (work) => Promise.all([...seated.values()].map(work));
    const aloud = [];
    const longCodesOn = (page) => page.locator('code:not(.digits):visible').count();
    const digitsOn = (page, where: string) => page.textContent(`${where} .digits`);

    async function consent(sentence: string, name: string): Promise<void> {
      await all((page) => page.getByText(sentence).waitFor());
      expect(await all((page) => page.locator('#check code').count())).not.toContain(1);
      await look(anna, name, 'h2, button.main, .arrival');
      await all((page) => tap(page, 'Yes: go on'));
    }
    async function letIn(name: string, meanwhile = async () => {}): Promise<void> {
      const { page } = await open('plain', fragmentOf(anna));
      await page.fill('#name', name);
      await page.click('text=Sit down');
      const digits = await digitsOn(page, '#knocking');
      aloud.push(digits);
      expect(new Set(await all((member) => digitsOn(member, '.knock')))).toEqual(new Set([digits]));
      await look(page, 'knocking', '.digits');
      const isCut = (names) => names.some((one) => one.scrollWidth > one.clientWidth);
      expect(await anna.locator('.knock .name').evaluateAll(isCut), 'a name on the card is cut').toBe(false);
      if (process.env.SCREENSHOTS)
        await anna.locator('.knock').screenshot({ path: join(process.env.SCREENSHOTS, 'knock.png') });
      // Three votes suffice at each of these tables.
      for (const voter of [...seated.values()].slice(0, 3)) await tap(voter, 'Same digits:');
      expect(await digitsOn(page, '#check')).toBe(digits);
      expect(new Set(await all((member) => digitsOn(member, '.arrival')))).toEqual(new Set([digits]));
      expect(new Set([await longCodesOn(page), ...(await all(longCodesOn))])).toEqual(new Set([0]));
      await look(page, 'newcomer', '.digits, button.main');
      await meanwhile();
      await tap(page, 'Yes to both: play');
      seated.set(name, page);
      await all((member) => member.waitForSelector('#break'));
      await all((member) => member.waitForSelector('.arrival', { state: 'detached' }));
    }

    const { page: anna, complaints } = await open('plain');
    await tap(anna, 'Open a table');
    await sit(anna, 'Anna');
    seated.set('Anna', anna);
    const BEN = 'Benedict Christopher Lee';
    for (const name of [BEN, 'Cleo', 'Dan']) {
      seated.set(name, (await open('plain', fragmentOf(anna))).page);
      await sit(seated.get(name), name);
    }
    await anna.waitForSelector('.seats li:nth-child(4)');
    await tap(anna, 'Start');
    aloud.push(...new Set(await all((page) => digitsOn(page, '#check'))));
    expect(await all(longCodesOn)).toEqual([0, 0, 0, 0]);
    await look(anna, 'start', '.digits, button.main');
    await all((page) => tap(page, 'Yes to both: play'));
    await all((page) => page.click('text="Two"'));
    await all((page) => page.waitForSelector('#standings'));

    const cleo = seated.get('Cleo');
    seated.delete('Cleo');
    await cleo.click('summary:has-text("Leave")');
    await tap(cleo, 'Yes, leave');
    await consent('Now everybody is needed', 'consent');
    await letIn('Eva', () => consent('Now not everybody is needed', 'consent-with-newcomer'));
    await seated.get(BEN).close();
    seated.delete(BEN);
    await letIn(BEN);
    await letIn('Cleo');

    expect(aloud).toEqual(Array(4).fill(expect.stringMatching(/^\d{3}\s\d{3}$/)));
    await all((page) => page.waitForSelector('#standings li:nth-child(5)'));
    expect(complaints).toEqual([]);
  },
);
