// The pages of docs/guides/game.md, of the README, and the hook of docs/guides/table.md, each played to its end in Chromium.
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { temporaryFolder } from '../../kit/cli.ts';
import { npm, serve } from '../../kit/dice.ts';
import { blockOf, createRace, REACT_PAGE, save, WATCHED_PAGE } from '../../kit/race.ts';
import { seriousFindings, useBrowser } from './harness.ts';

const SLOW = { timeout: 600_000 };
const POLICY = `<meta http-equiv="Content-Security-Policy" content="default-src 'self'" />`;
const TABLE_GUIDE = 'docs/guides/table.md';

/** Whoever opens it first creates the table. It taps whatever the hook offers. */
const HOOK_PAGE = `import { createInvitation, joinTable } from 'quorumcast/lobby';
import { StrictMode, useEffect, useState } from 'react';
import { createRoot } from 'react-dom/client';
${blockOf('export async function play', TABLE_GUIDE)}
${blockOf('function useTable', TABLE_GUIDE)}
const storage = 'indexeddb';
if (!location.hash) location.hash = await createInvitation({ storage });
const relay = 'ws://' + location.host + '/relay/';
const options = { invitation: location.href, relay, storage, group: { payloadBytes: 3_000 }, name: location.search.slice(1) };
function Page() {
  const { table, status, accept, question, error } = useTable(options);
  return <>
    {table?.isHost && status.state === 'seated' && status.seats.length === 2 && <button onClick={() => table.start()}>Start</button>}
    {accept && <button onClick={() => accept(true)}>Yes</button>}
    {status?.state === 'break' && <button onClick={() => table.ready()}>Play</button>}
    {question?.answer && <button onClick={() => question.answer(6)}>Guess</button>}
    <output>{error?.message ?? status?.state + ' ' + JSON.stringify(status?.result)}</output>
  </>;
}
createRoot(document.body.appendChild(document.createElement('main'))).render(<StrictMode><Page /></StrictMode>);`;

const project = join(temporaryFolder(), 'race');
const openTab = useBrowser();

beforeAll(() => createRace(project), 180_000);

/** Builds and serves a page with this script, and returns its address. */
async function site(
  name: string,
  script: string,
  html = `<!doctype html><script type="module" src="./${name}"></script>`,
) {
  save(project, { [`page/${name}`]: script, 'page/index.html': html });
  // Otherwise React's strict mode does nothing.
  await npm(project, ['run', 'build'], { NODE_ENV: 'development' });
  return (await serve(project, ['node', 'server/start.js'], { HOST: '127.0.0.1', PORT: '0' })).url;
}

async function phone(url: string) {
  const tab = await openTab(url, { viewport: { width: 360, height: 640 } });
  tab.page.setDefaultTimeout(120_000);
  const tap = (name: string | RegExp) =>
    tab.page.getByRole('button', { name, exact: true, disabled: false }).click();
  return { ...tab, tap };
}

/** Anna and Ben sit down, and begin a game. */
async function duel(url: string) {
  async function sit(one, name: string) {
    await one.page.fill('#name', name);
    await one.tap('Sit down');
    return one;
  }
  const anna = await phone(url);
  await anna.tap('Open a table');
  await sit(anna, 'Anna');
  const ben = await sit(await phone(anna.page.url()), '<b>Ben</b>');
  await anna.tap('Start');
  for (const { tap } of [anna, ben]) await tap(/^Yes/);
  return [anna, ben];
}

/** Both tap this button whenever they may. Checks that one has won, and that nothing has gone wrong. */
async function finish(players, button: string): Promise<void> {
  for (const { page } of players)
    await page.evaluate((text) => {
      const tap = () =>
        [...document.querySelectorAll('button')]
          .find((one) => !one.hidden && one.textContent === text)
          ?.click();
      setInterval(tap, 100);
    }, button);
  const results = await Promise.all(
    players.map(({ page }) => page.locator('#result', { hasText: 'win' }).textContent()),
  );
  expect(results.filter((text) => text.includes('You win'))).toHaveLength(1);
  expect(players.flatMap(({ complaints }) => complaints).filter((text) => !text.includes('404'))).toEqual([]);
}

test("the guide's race works under its policy, with a watcher and a reload", SLOW, async () => {
  const html = blockOf('<!doctype html>').replace('<title>', `${POLICY}<title>`);
  const players = await duel(await site('main.ts', WATCHED_PAGE, html));
  const [anna, ben] = players;
  await anna.page.getByText('<b>Ben</b>: 0').waitFor();
  expect(await seriousFindings(anna.page)).toEqual([]);
  await anna.page.getByText('Let others watch').click();
  await anna.tap('Create a link for watching');
  const watcher = await phone(await anna.page.inputValue('#watch-link'));
  await watcher.page.getByText('Anna: 0').waitFor();
  await ben.page.reload();
  await finish(players, 'Walk');
  await watcher.page.locator('#scores', { hasText: ': 12' }).waitFor();
  expect(await watcher.page.isVisible('#moves')).toBe(false);
});

test("the guide's component works in React's strict mode", SLOW, async () => {
  await finish(await duel(await site('react.tsx', REACT_PAGE)), 'Leap');
});

test("the README's game works", SLOW, async () => {
  const [script, html] = ['mountTable(', '<!doctype html>'].map((text) => blockOf(text, 'README.md'));
  const players = await duel(await site('matches.js', script, html));
  await players[0].page.getByText('7 matches').waitFor();
  await finish(players, 'Take 2');
});

test('the hook of the guide to tables plays a game', SLOW, async () => {
  const anna = await phone(`${await site('hook.jsx', HOOK_PAGE)}?Anna`);
  await anna.page.getByText('seated').waitFor();
  const ben = await phone(anna.page.url().replace('?Anna', '?Ben'));
  await anna.tap('Start');
  for (const button of ['Yes', 'Play', 'Guess']) await Promise.all([anna, ben].map(({ tap }) => tap(button)));
  await ben.page.getByText(/break \[\["Anna",[01]\],\["Ben",[01]\]\]/).waitFor();
});
