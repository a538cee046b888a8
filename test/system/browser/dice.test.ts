// The project of `quorumcast new --template group`, installed from its packed package: its own tests, and games on its page.
// With SCREENSHOTS=FOLDER it saves a picture of each screen.

import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../../dist/cli/member/ports.js';
import { ask } from '../../../dist/group.js';
import { startRelay } from '../../../dist/relay.js';
import { temporaryFolder } from '../../kit/cli.ts';
import { createDice, npm, serve } from '../../kit/dice.ts';
import { missingEngines, openIn } from '../../kit/engines.ts';
import { FULL_SIZE, variants } from '../../kit/runs.ts';
import { finish, PATIENT, playOn, sit } from './dice-players.ts';

const NAMES = ['Zoë', '<img src=x>', 'Maximiliane von Hohenzollern-Sig', '李明'];
const project = join(temporaryFolder(), 'dice');

/** The exports of the project's game.ts, seat.ts and table.ts. */
const dice = {};

beforeAll(async () => {
  await createDice(project);
  await npm(project, ['run', 'build']);
  for (const name of ['game', 'seat', 'table'])
    Object.assign(dice, await import(join(project, `${name}.ts`)));
}, 300_000);

test('its tests pass', { timeout: 600_000 }, async () => {
  const { stdout } = await promisify(execFile)(process.execPath, ['node_modules/vitest/vitest.mjs', 'run'], {
    cwd: project,
    env: { PATH: process.env.PATH, NO_COLOR: '1' },
  });
  expect(stdout).toMatch(/Tests +10 passed/);
});

const until = (condition) => expect.poll(condition, PATIENT).toBeTruthy();
const settingsFor = (relay: string) => ({ relay, storage: 'memory', turnMs: 600_000 });
const open = (engine, url) =>
  openIn(missingEngines().includes(engine) ? 'chromium' : engine, url, { width: 360 });

async function startSite() {
  const { url } = await serve(project, ['node', 'server/start.js'], { HOST: '127.0.0.1', PORT: '0' });
  return { url, settings: settingsFor(`${url.replace('http', 'ws')}relay/`) };
}

function holdAtOnce({ state }): void {
  state.accept?.();
  void state.move?.answer?.('hold');
}

/** Seats players in this process, the host first. `act` is called after each change. */
async function seatInNode(names: string[], settings, act = holdAtOnce) {
  const invitation = await dice.invite({ ...settings, profile: names[0] }, dice.TERMS);
  const tables = [];
  for (const [at, profile] of names.entries()) {
    tables[at] = await dice.openTable(
      { ...settings, profile },
      invitation,
      () => tables[at] && act(tables[at]),
    );
    onTestFinished(tables[at].lobby.close);
    await tables[at].lobby.setName(profile);
  }
  return tables;
}

async function start({ lobby }, seats: number, options = {}): Promise<void> {
  await until(() => lobby.status().seats.length === seats);
  await lobby.start(options);
}

/** Checks that a screen fits a phone, and that no name has become HTML. */
async function look(tab, name: string): Promise<void> {
  if (process.env.SCREENSHOTS) await tab.screenshot(join(process.env.SCREENSHOTS, `${name}.png`));
  expect(await tab.evaluate('[document.images.length, document.documentElement.scrollWidth <= 360]')).toEqual(
    [0, true],
  );
}

/** Seats a browser of each engine, and starts the game once all have read `safety`. */
async function seatBrowsers(url: string, engines: string[], safety: string) {
  const host = await open(engines[0], url);
  await host.click('button', 'Open a table');
  await sit(host, NAMES[0]);
  await host.see('.note', 'Come back to this page');
  const link = await host.evaluate("document.querySelector('#link').value");
  const tabs = [host];
  for (const [at, engine] of engines.slice(1).entries()) {
    tabs.push(await open(engine, `${link}.`));
    await sit(tabs.at(-1), NAMES[at + 1]);
    await host.see('li', NAMES[at + 1]);
  }
  await look(host, `lobby-${tabs.length}`);
  await host.click('button', 'Start');
  for (const tab of tabs) await tab.see('.note', safety);
  expect(new Set(await Promise.all(tabs.map((tab) => tab.text('code')))).size).toBe(1);
  await look(host, `check-${tabs.length}`);
  for (const tab of tabs) await tab.click('button', 'Yes to both');
  for (const tab of tabs) await tab.see('#scores');
  return tabs;
}

/** Runs in a page. Holds up all writes to IndexedDB, as a busy disk does, until `isStalled` is set to false. */
async function stallStorage() {
  globalThis.isStalled = true;
  for (const { name } of await indexedDB.databases()) {
    const request = indexedDB.open(name);
    await new Promise((resolve) => request.addEventListener('success', resolve));
    const stores = [...request.result.objectStoreNames];
    const store = request.result.transaction(stores, 'readwrite').objectStore(stores[0]);
    const hold = () => globalThis.isStalled && store.count().addEventListener('success', hold);
    hold();
    request.result.close();
  }
}

test('a guest reads the rules, keeps the code within reach, reloads, finishes, and opens a new table', {
  timeout: 600_000,
}, async () => {
  const { url, settings } = await startSite();
  const [host] = await seatInNode(NAMES.slice(1), settings);
  const tab = await open('chromium', `${url}#${host.lobby.invitation}`);
  await tab.see('.rules', 'Roll as often as you dare');
  await sit(tab, NAMES[0]);
  await start(host, 4);
  await tab.see('.note', 'withstands 1 player who cheats or leaves, but 2 together');
  const code = host.lobby.status().fingerprint.replaceAll('-', ' ');
  await tab.see('code', code);
  await tab.see('li', `${NAMES[0]}you`);
  await tab.click('button', 'Yes to both');
  await tab.click('button', 'Roll');
  await tab.reload();
  await tab.click('summary');
  await tab.see('details[open] code', code);
  const scores = await finish([tab]);
  await tab.see('h2', 'win');
  // The page may move last, and have the result before the host.
  await until(() => host.state.offer);
  expect(scores).toBe([...host.state.game.scores.values()].join());
  await tab.see('#ending small', 's left');
  await look(tab, 'ending');

  await tab.click('button', 'Open a new table');
  await tab.see('#name');
  const next = await tab.evaluate('location.hash.slice(1)');
  await expect.poll(() => [...(host.state.farewells?.values() ?? [])], PATIENT).toEqual([next]);
  await expect.poll(() => host.state.offer.awaited.length, PATIENT).toBe(3);
});

test.each(
  variants([
    ['chromium', 'chromium'],
    ['chromium', 'firefox', 'webkit'],
  ]).map((engines) => [engines]),
)(
  'the browsers %j play with reloads, and get a new link once one has left',
  { timeout: 900_000 },
  async (engines) => {
    const { url } = await startSite();
    const tabs = await seatBrowsers(url, engines, 'any one player can stop the game');
    const [host, guest] = tabs;
    for (const reloading of tabs) {
      for (const tab of tabs) await tab.evaluate(playOn);
      await reloading.reload();
    }
    const scores = await finish(tabs);
    await Promise.all(tabs.map((tab) => tab.reload()));
    expect(await finish(tabs)).toBe(scores);

    await host.see('#ending small', 'you'); // the offer is open
    await host.evaluate(stallStorage);
    await host.click('button', 'Play again');
    await host.see('#ending', 'Sending your choice');
    await host.evaluate('isStalled = false');
    await host.see('#ending', 'You want another game');
    await host.reload();
    await host.see('#ending', 'You want another game');
    for (const tab of tabs.slice(1)) await tab.click('button', 'Play again');
    for (const tab of tabs) await tab.see('small', 'Turn 1 of');
    for (const tab of tabs) expect(await tab.text('#notices')).toBe('');
    const link = await guest.evaluate('location.href');
    await guest.goto(`${url}livez`);
    await host.see('#notices', 'No connection to');
    await look(host, 'paused');
    await guest.goto(link);
    for (const tab of tabs)
      await tab.waitFor("document.querySelector('#scores')?.textContent.includes('away') === false");

    await guest.evaluate('void (globalThis.confirm = () => true)');
    await guest.click('button', 'Leave');
    await host.see('#notices', 'has left. Too few players remain to finish this game');
    await host.reload();
    await host.see('#notices', 'has left');
    await host.see('#scores', 'has left');
    await host.see('.turn .row');
    await look(host, 'deserted');
    await host.click('button', 'Open a new table');
    await sit(host, NAMES[0]);
    expect(await host.waitFor("document.querySelector('#link')?.value")).not.toBe(link);
  },
);

test('a page names the winner although its opponent stalls the last check, fails it, and fails the next question', {
  timeout: 600_000,
}, async () => {
  const {
    url,
    settings: { turnMs, ...place },
  } = await startSite();
  const invitation = await dice.invite(place, dice.TERMS);
  const liar = await dice.takeSeat(place, dice.TERMS, invitation, () => {});
  onTestFinished(liar.lobby.close);
  await liar.lobby.setName('Mallory');
  const tab = await open('chromium', `${url}#${invitation}`);
  await tab.evaluate('void (globalThis.warnings = [], console.warn = (text) => warnings.push(String(text)))');
  await sit(tab, NAMES[0]);
  await start(liar, 2);
  await tab.click('button', 'Yes to both');
  await until(() => liar.state.accept);
  liar.state.accept();
  const group = await liar.lobby.group;
  const answering =
    (value) =>
    ({ answer }) =>
      answer?.(value);
  await ask(group, 'ready', { timeoutMs: turnMs, onChange: answering(true) });

  const lastCheck = `quorumcast/same 1 ${2 * dice.TURNS + 1}`;
  const gather = async (topic, hash) =>
    topic === lastCheck ? { contributions: [] } : group.gather(topic, hash);
  const view = { turnMs, show() {}, onMove: answering('hold') };
  const [scores, shown] = await Promise.all([
    dice.playDice({ ...group, gather }, 1, group.members, view),
    finish([tab]),
  ]);
  expect(shown).toBe([...scores.values()].join());
  await tab.see('#ending', 'Not all pages have confirmed');
  expect(await tab.text('#notices')).toBe('');
  const winner = await tab.text('#ending h2');
  await look(tab, 'stalled');

  await group.gather(lastCheck, 'another state');
  await tab.see('#notices', 'The pages disagree');
  await ask(group, 'present 1', { timeoutMs: turnMs, onChange: answering('not true') });
  await tab.waitFor("warnings.some((text) => text.startsWith('answer-refused: '))");
  await Promise.allSettled([ask(group, 'again 1', { sealed: true, timeoutMs: turnMs })]);
  await tab.see('#ending', 'no further game');
  expect(await tab.text('#ending h2')).toBe(winner);
  expect(await tab.text('#notices')).not.toContain('Mallory');
  await look(tab, 'disputed');
});

// Below full size, the tests above play the game in Chromium.
test('four players in three engines play, go on without a lost device, and move to a new table', {
  skip: !FULL_SIZE,
  timeout: 1_200_000,
}, async () => {
  const [port] = await freePorts(1);
  const { url } = await serve(project, [
    'npm',
    'run',
    'dev',
    '--',
    '--host',
    '127.0.0.1',
    '--port',
    `${port}`,
  ]);
  const tabs = await seatBrowsers(url, ['chromium', 'firefox', 'webkit', 'chromium'], 'withstands 1 player');
  const [host] = tabs;
  for (const tab of tabs) await tab.evaluate(playOn);
  for (const tab of tabs.slice(1, 3)) await tab.reload();
  await finish(tabs);

  for (const tab of tabs) await tab.click('button', 'Play again');
  for (const tab of tabs) await tab.see('small', 'Turn 1 of');
  const lost = tabs.pop();
  await lost.goto(`${url}?player=2`);
  await finish(tabs);

  await host.click('button', 'Open a new table');
  await sit(host, NAMES[0]);
  for (const tab of tabs.slice(1)) await tab.click('button', 'Follow');
  await lost.evaluate((hash) => void location.assign(hash), await host.evaluate('location.hash'));
  for (const [at, tab] of [...tabs.slice(1), lost].entries()) await sit(tab, NAMES[at + 1]);
  await host.see('button', 'Start');
});

describe('a table without its page', { timeout: 600_000 }, () => {
  async function seat(count: number, more = {}, act = holdAtOnce) {
    const relay = await startRelay();
    onTestFinished(relay.close);
    return seatInNode(NAMES.slice(0, count), { ...settingsFor(relay.url), ...more }, act);
  }
  const onlyAccept = ({ state }) => state.accept?.();

  test('refuses other rules', async () => {
    const [host, guest] = await seat(2);
    await start(host, 2, { data: 'dice 0' });
    await until(() => guest.state.accept);
    expect([guest.objection(), guest.state.group]).toEqual([
      expect.stringContaining('other rules'),
      undefined,
    ]);
  });

  test('of four is deserted by two who leave, but not by false farewells', async () => {
    const tables = await seat(4, {}, onlyAccept);
    const [host, liar, ...leaving] = tables;
    await start(host, 4);
    await until(() => tables.every(({ state }) => state.game));
    for (const lie of [Uint8Array.of(0xff, 0), 'leave ', 'leave javascript:alert(1)'])
      await liar.state.group.broadcast(lie, { waitFor: 'ordered' });
    for (const [at, table] of leaving.entries()) {
      await table.leave();
      await until(() => host.missing().left.includes(table.lobby.member));
      expect(host.missing().isDeserted).toBe(at === 1);
    }
    expect([...host.state.farewells.values()]).toEqual([undefined, undefined, undefined]);
  });

  test.each([
    ['keeps its storage before', onlyAccept, undefined],
    ['deletes its storage after', holdAtOnce, true],
  ])('of two %s the last comparison', async (_, act, isCompared) => {
    const storage = temporaryFolder();
    const tables = await seat(2, { storage }, act);
    await start(tables[0], 2);
    await until(() => tables.every(({ state }) => state.game && state.game.isCompared === isCompared));
    for (const table of tables) await table.leave();
    const seats = readdirSync(storage, { recursive: true }).filter((path) => path.endsWith('seat'));
    expect(seats).toHaveLength(isCompared ? 0 : 2);
  });

  test('remembers an early wish for one more game', async () => {
    const [host, guest] = await seat(2, {}, (table) => {
      const { game, wantsAgain } = table.state;
      holdAtOnce(table);
      if (game?.match === 1 && !game.turn && wantsAgain === undefined) void table.playAgain(true);
    });
    await start(host, 2);
    await until(() => guest.state.offer?.topic === 'again 2');
    expect(guest.state.wantsAgain).toBeUndefined();
  });

  test('takes the choice of a closed offer from its result, also after a reload', async () => {
    const relay = await startRelay();
    onTestFinished(relay.close);
    const settings = { ...settingsFor(relay.url), storage: temporaryFolder() };
    const finalAtClose = new Map();
    const [host, guest] = await seatInNode(NAMES.slice(0, 2), settings, (table) => {
      holdAtOnce(table);
      if (table.state.offer?.awaited.length === 0 && !finalAtClose.has(table))
        finalAtClose.set(table, table.state.isChoiceFinal);
    });
    await start(host, 2);
    await until(() => host.state.offer && guest.state.offer);
    await host.playAgain(false);
    await until(() => guest.state.offer.awaited.length === 1);
    await guest.playAgain(true);
    await until(() => guest.state.isChoiceFinal);
    expect(finalAtClose.get(guest)).toBe(false);

    await guest.lobby.close();
    const reloaded = await dice.openTable(
      { ...settings, profile: NAMES[1] },
      host.lobby.invitation,
      () => {},
    );
    onTestFinished(reloaded.lobby.close);
    await until(() => reloaded.state.isChoiceFinal);
    expect(reloaded.state.wantsAgain).toBe(true);
  });

  test('declines another game when its quota is nearly used up', async () => {
    const group = { quotaBytes: 2 ** 21, payloadBytes: 800_000 };
    const [host, guest] = await seat(2, { group }, ({ state }) => void state.move?.answer?.('hold'));
    await start(host, 2);
    await until(() => host.state.accept && guest.state.accept);
    host.state.accept();
    for (let count = 0; count < 2; count += 1)
      await (await host.lobby.group).broadcast(new Uint8Array(800_000));
    guest.state.accept();
    await until(() => host.state.offer?.own === false && guest.state.offer?.answer);
    expect([host.state.isQuotaLow, guest.state.isQuotaLow]).toEqual([true, false]);
  });
});
