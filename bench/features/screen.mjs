// What the games of the guides load and compute until their first button shows. The page is served from memory, and has no relay.
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { chromium } from 'playwright-core';
import { findBrowser } from '../../test/kit/find-browser.mjs';
import { ROOT } from '../kit/checkout.mjs';
import { SOURCES } from './guides.mjs';

const HTML = '<!doctype html><main id="table"></main><script type="module" src="stdin.js"></script>';
const MOUNT = `import { mountTable } from 'quorumcast/screens';
mountTable(document.getElementById('table'), { version: VERSION, play, onChange() {} });`;

/** By path. */
async function filesOf(rules) {
  const stdin = { contents: `${rules}\n${MOUNT}`, loader: 'ts', resolveDir: ROOT };
  const form = {
    bundle: true,
    splitting: true,
    minify: true,
    format: 'esm',
    target: 'es2022',
    tsconfigRaw: '{}',
  };
  const { outputFiles } = await build({ ...form, stdin, outdir: '/', write: false });
  return new Map(outputFiles.map(({ path, text }) => [path, text]));
}

export async function measure(row) {
  const browser = await chromium.launch({ executablePath: findBrowser() });
  for (const name of ['race', 'moles']) {
    const [files, page] = [await filesOf(SOURCES[name]), await browser.newPage()];
    const isLater = (path) => path.startsWith('/libsodium');
    await page.route('**/*', (route) => {
      const { pathname } = new URL(route.request().url());
      // It never arrives, so the button shows without it.
      if (isLater(pathname)) return undefined;
      const script = files.get(pathname);
      return route.fulfill({ contentType: script ? 'text/javascript' : 'text/html', body: script ?? HTML });
    });
    const session = await page.context().newCDPSession(page);
    await session.send('Performance.enable', { timeDomain: 'threadTicks' });
    await page.goto('http://localhost/', { waitUntil: 'commit' });
    await page.getByRole('button').first().waitFor({ timeout: 90_000 });
    const { metrics } = await session.send('Performance.getMetrics');
    const kilobytesOf = (later) =>
      [...files].reduce(
        (sum, [path, text]) => sum + (isLater(path) === later ? gzipSync(text).length / 1e3 : 0),
        0,
      );
    row('the first screen', `the ${name}`, {
      'kB gzipped': kilobytesOf(false),
      'more afterwards': kilobytesOf(true),
      'processor ms of the main thread': 1_000 * metrics.find((one) => one.name === 'TaskDuration').value,
    });
    await page.close();
  }
  await browser.close();
}
