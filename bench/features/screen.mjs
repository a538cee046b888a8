// What the games of the guides load and compute until their first button shows. The page is served from memory, and has no relay.
import { transformSync } from 'esbuild';
import { chromium } from 'playwright-core';
import { buildPage, bytesOf } from '../../test/kit/built-page.mjs';
import { findBrowser } from '../../test/kit/find-browser.mjs';
import { SOURCES } from './guides.mjs';

const MOUNT = `import { mountTable } from 'quorumcast/screens';
mountTable(document.getElementById('table'), { version: VERSION, play, onChange() {} });`;

export async function measure(row) {
  const browser = await chromium.launch({ executablePath: findBrowser() });
  for (const name of ['race', 'moles']) {
    const { code } = transformSync(`${SOURCES[name]}\n${MOUNT}`, { loader: 'ts' });
    const [built, page] = [await buildPage('vite', code), await browser.newPage()];
    await page.route('**/*', (route) => {
      const file = new URL(route.request().url()).pathname.slice(1);
      if (file === '') return route.fulfill({ contentType: 'text/html', body: built.html });
      // The later stages never arrive, so the button shows without them.
      if (!built.first.has(file)) return undefined;
      return route.fulfill({ contentType: 'text/javascript', body: built.scripts.get(file) });
    });
    const session = await page.context().newCDPSession(page);
    await session.send('Performance.enable', { timeDomain: 'threadTicks' });
    await page.goto('http://localhost/', { waitUntil: 'commit' });
    await page.getByRole('button').first().waitFor({ timeout: 90_000 });
    const { metrics } = await session.send('Performance.getMetrics');
    const firstBytes = bytesOf(built, built.first);
    row('the first screen', `the ${name}`, {
      'kB gzipped': firstBytes / 1e3,
      'more afterwards': (bytesOf(built) - firstBytes) / 1e3,
      'processor ms of the main thread': 1_000 * metrics.find((one) => one.name === 'TaskDuration').value,
    });
    await page.close();
  }
  await browser.close();
}
