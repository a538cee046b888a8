// Measurements on one page in Chromium.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild-wasm';
import { chromium } from 'playwright-core';
import { findBrowser } from '../../test/kit/find-browser.mjs';

/** Returns messages per second of elapsed time, under the load of `load.mjs` with all members on the page. */
export const rateInChromium = (trial) =>
  onPage('load.mjs', trial, async (given) => {
    const { rateOf, startGroups } = await import('/script.js');
    return rateOf(await startGroups(given), { ...given, seconds: () => performance.now() / 1_000 });
  });

export const sealingInChromium = (trial) =>
  onPage('sealing.mjs', trial, async (given) => (await import('/script.js')).timeSealing(given));

/** Calls `measure` with `trial` in a new profile, on a page that can import `file` as /script.js. */
async function onPage(file, trial, measure) {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL(file, import.meta.url))],
    bundle: true,
    format: 'esm',
    write: false,
  });
  const server = createServer(({ url }, response) => {
    const [type, body] =
      url === '/script.js' ? ['javascript', outputFiles[0].text] : ['html', '<!doctype html>'];
    response.writeHead(200, { 'Content-Type': `text/${type}` }).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  // The usual context of Playwright is a private window, which keeps IndexedDB in memory.
  const context = await chromium.launchPersistentContext('', { executablePath: findBrowser() });
  try {
    const page = await context.newPage();
    await page.goto(`http://127.0.0.1:${server.address().port}/`);
    return await page.evaluate(measure, trial);
  } finally {
    await context.close();
    server.close();
  }
}
