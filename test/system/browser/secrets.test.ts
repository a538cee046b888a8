// The game of spies of docs/guides/cards-and-roles.md, from the packed package, in browsers of three engines.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../kit/cli.ts';
import { npm, serve } from '../../kit/dice.ts';
import { ENGINES, missingEngines, openIn } from '../../kit/engines.ts';
import { createMoles } from '../../kit/moles.ts';
import { blockOf, save } from '../../kit/race.ts';

const ALLOWANCE = "; script-src 'self' 'wasm-unsafe-eval'";
const POLICY = `<meta http-equiv="Content-Security-Policy" content="default-src 'self'${ALLOWANCE}" />`;
const NAMES = ['Anna', 'Ben', 'Cleo', 'Dan'];

/** Notes what the screens say, and every error. It runs in a page. */
function listen() {
  Object.assign(globalThis, { said: new Set(), errors: [], heights: [] });
  setInterval(() => said.add(queryAll('#ticker')[0]?.textContent), 50);
  for (const kind of ['error', 'unhandledrejection'])
    addEventListener(kind, ({ message, reason }) => errors.push(`${message ?? reason}`));
}

/** Tries to sabotage each mission, and takes the mole along, or as the mole anybody but the leaver. It runs in a page. */
function playOn(mole, leaver) {
  setInterval(() => {
    const buttons = [...document.querySelectorAll('#choices button')];
    heights.push(...buttons.map(({ offsetHeight }) => offsetHeight).filter(Boolean));
    const wanted = buttons.find(({ textContent }) => ['sabotage', mole].includes(textContent));
    (wanted ?? buttons.find(({ textContent }) => textContent !== leaver))?.click();
  }, 200);
}

test('three engines play it, with a reload and a page that closes for good', {
  timeout: 1_200_000,
}, async () => {
  const project = join(temporaryFolder(), 'moles');
  await createMoles(project);
  const html = blockOf('<!doctype html>', 'docs/guides/cards-and-roles.md');
  save(project, { 'page/index.html': html.replace('<title>', `${POLICY}<title>`) });
  await npm(project, ['run', 'build']);
  const built = readFileSync(join(project, 'dist/index.html'), 'utf8');
  const sodium = readdirSync(join(project, 'dist/hashed')).find((name) => name.startsWith('libsodium'));
  expect(built, 'the first screen does not wait for it').not.toContain(sodium ?? '');
  save(project, { 'dist/strict.html': built.replace(ALLOWANCE, '') });
  const { url } = await serve(project, ['node', 'server/start.js'], { HOST: '127.0.0.1', PORT: '0' });
  const engines = ENGINES.filter((engine) => !missingEngines().includes(engine));

  const tabs = [];
  for (const [at, name] of NAMES.entries()) {
    const tab = await openIn(
      engines[at % engines.length],
      at === 0 ? url : await tabs[0].evaluate('location.href'),
      { width: 360 },
    );
    if (at === 0) await tab.click('button', 'Open a table');
    await tab.fill('#name', name);
    await tab.click('button', 'Sit down');
    await tab.see('.seats small', 'you');
    await tab.evaluate(listen);
    tabs.push({ ...tab, name });
  }
  const all = (some, work) => Promise.all(some.map(work));
  const eventually = (read) => expect.poll(read, { timeout: 400_000, interval: 1_000 });
  await tabs[0].see('.seats li:nth-child(4)');
  for (const engine of engines) {
    const strict = await openIn(
      engine,
      new URL(`strict.html${await tabs[0].evaluate('location.hash')}`, url).href,
    );
    await strict.see('[role=alert]', 'This game needs WebAssembly');
  }
  await tabs[0].click('button', 'Start');
  await all(tabs, (tab) => tab.click('button.main', 'Yes'));

  await eventually(() => all(tabs, (tab) => tab.text('#role'))).not.toContain('');
  const roles = await all(tabs, (tab) => tab.text('#role'));
  expect(roles.toSorted()).toEqual([...Array(3).fill('Your role: agent'), 'Your role: mole']);
  const said = (await all(tabs, (tab) => tab.evaluate('[...said]'))).join();
  for (const words of ['Preparing the game…', 'Shuffling…']) expect(said).toContain(words);
  const mole = tabs[roles.indexOf('Your role: mole')];
  // Every engine stays in the game: the first and the last page have the same.
  const leaver = mole === tabs[0] ? tabs[3] : tabs[0];
  const staying = tabs.filter((tab) => tab !== leaver);
  await eventually(() => mole.text('#clock')).toMatch(/^\(\d+ s\)$/);
  if (process.env.SCREENSHOTS) await mole.screenshot(join(process.env.SCREENSHOTS, 'moles.png'));

  for (const tab of staying) {
    await tab.reload();
    await tab.evaluate(listen);
    await tab.see('#role', roles[tabs.indexOf(tab)]);
  }
  await leaver.evaluate("void setTimeout(() => location.replace('about:blank'))");
  await all(staying, (tab) => tab.evaluate(playOn, mole.name, leaver.name));

  // The leaver can lead two missions, and the mole is on all others.
  for (const tab of staying) {
    await eventually(() => tab.text('#result')).toMatch(
      tab === mole ? 'You win!' : new RegExp(`${mole.name}\\W* wins`),
    );
    await eventually(() => tab.text('#standings')).toContain('1 win');
    expect(await tab.text('#role')).toBe(`Moles: ${mole.name}`);
    expect(await tab.text('#missions')).toMatch(new RegExp(`${mole.name}.*: sabotaged`));
    await eventually(() => tab.text('#away')).toContain(leaver.name);
    // The roles are random, so an agent may neither lead nor be taken along, and then gets no buttons.
    if (tab === mole) expect(await tab.evaluate('heights.length')).toBeGreaterThan(0);
    expect(await tab.evaluate('heights.filter((height) => height < 44)')).toEqual([]);
    expect(await tab.evaluate('errors')).toEqual([]);
  }
  if (process.env.SCREENSHOTS) await mole.screenshot(join(process.env.SCREENSHOTS, 'moles-end.png'));
});
