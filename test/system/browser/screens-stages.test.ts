// Pages that load in stages, from a server that loses or delays a part.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ENGLISH } from '../../../src/screens/texts/english.ts';
import { BUNDLER_NAMES, buildPage, SMALL_GAME, scriptsOf, servePage } from '../../kit/built-page.mjs';
import { ENGINES, missingEngines, openIn } from '../../kit/engines.ts';
import { FULL_SIZE } from '../../kit/runs.ts';
import { ROOT } from '../../kit/tree.ts';
import { useBrowser } from './harness.ts';
import { begin, finish, GAME, host, linkForWatching, see, sit, TABLE, tap } from './screens-site.ts';

const open = useBrowser();
const STAGES = ['rest', 'engine'];
const build = (bundler: string) => buildPage(bundler, `${GAME} mount(table);`, { body: TABLE });
const PAGE = await build('vite');

/** The scripts in `lost` are not found, those in `cut` lose their connection, and those in `held` get no response until `release`. */
async function startSite(page = PAGE) {
  const site = { lost: [], cut: [], held: [], asked: [], waiting: [] };
  const { url, close } = await servePage(page, (name, response, send) => {
    if (response.req.method === 'GET') site.asked.push(name);
    if (site.lost.includes(name)) response.writeHead(404).end();
    else if (site.cut.includes(name)) response.destroy();
    else if (site.held.includes(name)) site.waiting.push(send);
    else send();
  });
  function release(): void {
    site.held = [];
    for (const send of site.waiting.splice(0)) send();
  }
  onTestFinished(() => {
    release();
    return close();
  });
  return Object.assign(site, { url: url.href, release });
}

test.each(BUNDLER_NAMES)(
  'with %s, seated players need no file that a deployment could remove',
  async (bundler) => {
    const page = bundler === 'vite' ? PAGE : await build(bundler);
    const site = await startSite(page);
    const anna = await open(site.url);
    const ben = await open(await host(anna.page));
    await sit(ben.page, 'Ben');
    site.lost = [...page.scripts.keys()];
    await tap(anna.page, 'Start');
    for (const { page } of [anna, ben]) await tap(page, 'Yes to both');
    await finish(anna.page, ben.page);
    expect([page.warnings, anna.complaints, ben.complaints]).toEqual([[], [], []]);
  },
);

test.each(ENGINES.filter((engine) => !missingEngines().includes(engine)))(
  'in %s, a stage that is not found, breaks off or stalls has its text, and Try again mends it',
  async (engine) => {
    const site = await startSite();
    const [rest, last] = STAGES.map((stage) => scriptsOf(PAGE, stage));
    site.lost = rest;
    const tab = await openIn(engine, site.url);
    // Only at full size does it wait for the text of a stall.
    for (const next of [{ lost: last }, { cut: last }, ...(FULL_SIZE ? [{ held: last }] : []), {}]) {
      await tab.see('[role=alert]', ENGLISH.notLoaded);
      Object.assign(site, { lost: [], cut: [], held: [], asked: [], ...next });
      await tab.evaluate('void (globalThis.isOld = true)');
      await tab.click('button', 'Try again');
      await tab.waitFor('!globalThis.isOld');
      await expect.poll(() => site.asked).toEqual(expect.arrayContaining(last));
    }
    await tab.click('button', 'Open a table');
    await tab.fill('#name', 'Anna');
    await tab.click('button', 'Sit down');
    await tab.see('.seats small', 'you');
  },
);

test.each(STAGES)(
  'a guest whose %s stalls reads so, and goes on by itself once it has come',
  async (stage) => {
    const site = await startSite();
    const { page: anna } = await open(site.url);
    const link = await host(anna);
    site.held = scriptsOf(PAGE, stage);
    const { page: ben } = await open('about:blank');
    await ben.clock.install();
    await ben.goto(link, { waitUntil: 'commit' });
    if (stage === 'rest') await see(ben, ENGLISH.opening);
    else {
      await ben.getByLabel('Your name').fill('Ben');
      await ben.getByText('Sit down').click();
      await see(ben, ENGLISH.loading);
    }
    await expect
      .poll(async () => {
        await ben.clock.fastForward(20_000);
        return ben.getByText(ENGLISH.notLoaded).count();
      })
      .toBe(1);
    expect(await anna.locator('.seats li').count()).toBe(1);
    site.release();
    if (stage === 'rest') await sit(ben, 'Ben');
    await anna.locator('.seats li:has-text("Ben")').waitFor();
    expect(await ben.getByText(ENGLISH.notLoaded).count()).toBe(0);
  },
);

test('a player who reloads in a game, and gets no engine, plays on after Try again', async () => {
  const site = await startSite();
  const { page: anna } = await open(site.url);
  const { page: ben } = await open(await host(anna));
  await begin(anna, ben);
  site.lost = scriptsOf(PAGE, 'engine');
  await ben.reload();
  await see(ben, ENGLISH.notLoaded);
  site.lost = [];
  await tap(ben, 'Try again');
  await finish(anna, ben);
});

test('a watcher asks for no engine', async () => {
  const site = await startSite();
  const { page: anna } = await open(site.url);
  const { page: ben } = await open(await host(anna));
  await begin(anna, ben);
  const link = await linkForWatching(anna);
  site.asked = [];
  await see((await open(link)).page, 'A scene');
  expect(STAGES.map((stage) => site.asked.includes(scriptsOf(PAGE, stage)[0]))).toEqual([true, false]);
});

test('with an import map, the files of the package seat a player as they are', async () => {
  const packages = ['@exodus/bytes', '@noble/ciphers', '@noble/curves', '@noble/hashes', 'leven'];
  const folders = [
    'dist/base',
    'dist/bundled',
    'dist/keys',
    'dist/protocol/broadcaster',
    ...packages.map((name) => `node_modules/${name}`),
  ];
  const paths = folders
    .flatMap((folder) =>
      readdirSync(join(ROOT, folder), { recursive: true }).map((name) => `${folder}/${name}`),
    )
    .filter((path) => /\.m?js$/.test(path));
  const imports = {
    ...Object.fromEntries(packages.map((name) => [`${name}/`, `/node_modules/${name}/`])),
    leven: '/node_modules/leven/index.js',
    '#runtime-crypto': '/dist/keys/portable-crypto.js',
    'quorumcast/group': '/dist/bundled/group.mjs',
    'quorumcast/screens': '/dist/bundled/screens.mjs',
  };
  const site = await startSite({
    html: `<script type="importmap">${JSON.stringify({ imports })}</script>${TABLE}<script type="module">${SMALL_GAME}</script>`,
    scripts: new Map(paths.map((path) => [path, readFileSync(join(ROOT, path))])),
  });
  const anna = await open(site.url);
  await host(anna.page);
  expect(anna.complaints).toEqual([]);
});
