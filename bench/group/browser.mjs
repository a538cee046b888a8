// Measurements in Chromium.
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
  return withPages(1, outputFiles[0].text, ([page]) => page.evaluate(measure, trial));
}

/** Calls `work` with `count` empty pages in a new profile, whose site serves `script` as /script.js. */
export async function withPages(count, script, work) {
  const server = createServer(({ url }, response) => {
    const [type, body] = url === '/script.js' ? ['javascript', script] : ['html', '<!doctype html>'];
    response.writeHead(200, { 'Content-Type': `text/${type}; charset=utf-8` }).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  // The usual context of Playwright is a private window, which keeps IndexedDB in memory.
  const context = await chromium.launchPersistentContext('', { executablePath: findBrowser() });
  try {
    const pages = await Promise.all(Array.from({ length: count }, () => context.newPage()));
    for (const page of pages) await page.goto(`http://127.0.0.1:${server.address().port}/`);
    return await work(pages);
  } finally {
    await context.close();
    server.close();
  }
}
