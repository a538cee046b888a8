import { readdir, readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { extname } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
// biome-ignore lint/correctness/noUnresolvedImports: Biome does not follow this package's exports
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { fingerprintOf } from '../../../web/studio/engine/fingerprint.ts';
import { presetNamed } from '../../../web/studio/engine/presets.ts';
import { runOf } from '../../../web/studio/engine/run.ts';
import { sceneOfRun } from '../../../web/studio/engine/scene.ts';
import { SETUP } from '../../../web/studio/engine/setup.ts';
import { quorumcast, temporaryFolder } from '../../kit/cli.ts';
import { expectDefused, expectNoSidewaysScrolling, HOSTILE, seriousFindings, useBrowser } from './harness.ts';

const WEB = new URL('../../../dist/web/', import.meta.url);
const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.css': 'text/css',
};

/** Any web server will do. */
const server = createServer(async ({ url = '/' }, response) => {
  const path = url === '/' ? 'index.html' : url.slice(1);
  const body = await readFile(new URL(path, WEB)).catch(() => undefined);
  response.writeHead(body === undefined ? 404 : 200, {
    'Content-Type': TYPES[extname(path)] ?? 'image/svg+xml',
  });
  response.end(body);
});

let url = '';
beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  url = `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}/`;
});
afterAll(() => {
  server.close();
  server.closeAllConnections();
});

/** All that the page shows of a step: its sentence, its promises, its members and the picture. */
const said = (page: Page): Promise<string> =>
  page.evaluate(
    "document.querySelector('.sentence').innerText + document.querySelector('.board').innerText + document.querySelector('.diagram').outerHTML",
  );

describe('the studio', () => {
  const open = useBrowser();

  test('steps forward and back by keyboard, and shows the same state again', async () => {
    const { page, complaints, strangers } = await open(url);
    await page.locator('.diagram').waitFor();
    const seen = [await said(page)];
    for (let step = 1; step <= 12; step += 1) {
      await page.keyboard.press('ArrowRight');
      await page.getByText(`${step}/`, { exact: false }).first().waitFor();
      seen.push(await said(page));
    }
    expect(new Set(seen).size).toBe(seen.length);
    for (const expected of seen.slice(0, -1).reverse()) {
      await page.keyboard.press('ArrowLeft');
      expect(await said(page)).toBe(expected);
    }
    await page.keyboard.press('End');
    await page.getByText('agreement holds', { exact: false }).waitFor();
    const here = fingerprintOf(sceneOfRun(runOf(presetNamed('split')?.setup ?? SETUP)));
    await page.getByText(here).waitFor();
    await page.keyboard.press('?');
    await page.getByText('one step back or forward').waitFor();
    expect(await seriousFindings(page)).toEqual([]);
    expect(complaints).toEqual([]);
    expect(strangers).toEqual([]);
  });

  test('lets the reader break the protocol at the end of the tour', async () => {
    const { page } = await open(url);
    await page.getByRole('button', { name: 'Take the tour' }).click();
    for (let lesson = 1; lesson < 8; lesson += 1)
      await page.getByRole('button', { name: 'Next', exact: true }).click();
    await page.getByText('8/8').waitFor();
    await page.getByLabel('ECHOs before READY').fill('3');
    await page.keyboard.press('Tab');
    await page.getByRole('button', { name: 'Play' }).focus();
    await page.keyboard.press('End');
    await page.getByText('You broke it.').waitFor();
  });

  test('lets the reader predict a step of the tour, and says why', async () => {
    const { page } = await open(url);
    await page.getByRole('button', { name: 'Take the tour' }).click();
    await page.getByText('is about to reach p3. What does p3 do?').waitFor();
    await page.getByRole('button', { name: 'says ECHO' }).press('Enter');
    await page.getByText('Right: p3 says ECHO.').waitFor();
    await page.getByRole('button', { name: 'delivers', exact: true }).press('Enter');
    await page.getByText('No: p1 says ECHO.').waitFor();
    await page.keyboard.press('ArrowRight');
    await page.getByText('No: p1 says ECHO.').waitFor({ state: 'detached' });
  });

  test('exports what it shows, as a picture and as a diagram', async () => {
    const { page, complaints } = await open(`${url}#n=4&seed=1&step=2`);
    const coming = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Save as SVG' }).click();
    const picture = await readFile(await (await coming).path(), 'utf8');
    expect(picture).toMatch(/^<svg xmlns="http:\/\/www.w3.org\/2000\/svg"/);
    expect(picture).toContain('<title>p1 gets INITIAL A from p0, and says ECHO A.</title>');
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await page.getByRole('button', { name: 'Copy as Mermaid' }).click();
    await page.getByText('Copied.').waitFor();
    const text = await page.evaluate<string>('navigator.clipboard.readText()');
    expect(text).toContain('  p0->>p1: INITIAL A\n');
    expect(complaints).toEqual([]);
  });

  test('delivers the message that is clicked, and runs many in a worker', async () => {
    const { page } = await open(`${url}#n=4&changed=1&amplify=1&lies=0.-AB-.-AB-.-AB-&seed=1&step=0`);
    await page.getByRole('button', { name: 'Deliver INITIAL B from p0 to p2' }).click();
    await page.getByText('p2 gets INITIAL B from p0, and says ECHO B.').first().waitFor();
    await page.getByRole('button', { name: 'Run them' }).click();
    await page.getByText('5,000 runs:').waitFor();
    await page.getByText('totality broken', { exact: false }).waitFor();
  });

  test('leads from the tour to the total order and its ledgers, by keyboard', async () => {
    const { page, complaints } = await open(url);
    await page.getByRole('button', { name: 'Take the tour' }).click();
    for (let lesson = 1; lesson < 8; lesson += 1)
      await page.getByRole('button', { name: 'Next', exact: true }).click();
    await page.getByRole('link', { name: 'one order of all messages' }).press('Enter');
    await page.getByText('Nothing has arrived yet.').waitFor();
    await page.getByRole('button', { name: 'p2: let its next message arrive at p1' }).press('Enter');
    await page.getByText('p1 receives p2#1').waitFor();
    await page.keyboard.press('d');
    await page.getByText('decides a cut', { exact: false }).waitFor();
    await page.keyboard.press('End');
    await page.getByText('equal balances').waitFor();
    const [, , first, second] = await page.locator('.comparison dl').allInnerTexts();
    expect(first).toBe(second);
    expect(complaints).toEqual([]);
  });

  test('is one small file that opens the link printed by the simulator and repeats the run', async () => {
    const { stdout } = await quorumcast(['sim', 'run', '--seed', '7', '-m', '4', '--explain'], {
      cwd: temporaryFolder(),
    });
    const files = await readdir(new URL('assets/', WEB));
    const sizes = files.map(async (file) => gzipSync(await readFile(new URL(`assets/${file}`, WEB))).length);
    expect((await Promise.all(sizes)).reduce((sum, size) => sum + size, 0)).toBeLessThan(250_000);
    const [, hash = ''] = /^trace ([0-9a-f]{16}),/m.exec(stdout) ?? [];
    const [, link = ''] = /^picture (file:\S+)$/m.exec(stdout) ?? [];
    const { page } = await open(link);
    await page.getByText(hash).waitFor();
  });

  test('defuses the texts of a trace', async () => {
    const { page } = await open(url, { viewport: { width: 360, height: 740 } });
    const choose = (lines) => {
      const buffer = Buffer.from(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
      return page
        .getByLabel('Open traces')
        .setInputFiles({ name: 'a.trace', mimeType: 'text/plain', buffer });
    };
    const header = {
      v: 1,
      source: 'node',
      node: 0,
      n: 4,
      f: 1,
      window: 256,
      bytesMax: 1_024,
      cluster: HOSTILE,
    };
    const about = { t: 1, node: 0, sender: 1, instance: 1, digest: '\u202eabcdefg' };
    await choose([
      header,
      { e: 'fault', t: 0, node: 0, accused: 1, code: HOSTILE },
      { e: 'recv', ...about, peer: 1, id: '1', kind: HOSTILE },
      { e: 'broken', t: 2, node: 0, note: HOSTILE },
    ]);
    await page.getByText('All steps in words').click();
    await expectDefused(page, ['.sentence', '.events', '.diagram', '.verdicts']);
    await choose([header, { e: HOSTILE, t: 0 }]);
    await expectDefused(page, ['[role=alert]']);
  });

  test.each([
    { width: 360, height: 640 },
    { width: 1_440, height: 900 },
  ])('opens with a legend, and shows the picture beside every lesson, at $width pixels', async (viewport) => {
    const { page } = await open(url, { viewport });
    const legend = await page.getByRole('list', { name: 'Legend' }).boundingBox();
    expect(legend.y + legend.height).toBeLessThan(viewport.height);
    await page.getByRole('button', { name: 'Take the tour' }).click();
    for (let lesson = 1; lesson <= 8; lesson += 1) {
      await page.getByText(`${lesson}/8`, { exact: true }).waitFor();
      const [picture, tour] = [
        await page.locator('.picture').boundingBox(),
        await page.locator('.tour').boundingBox(),
      ];
      const end = tour.y > picture.y ? tour.y : viewport.height;
      expect(Math.min(picture.y + picture.height, end) - Math.max(picture.y, 0)).toBeGreaterThan(180);
      await expectNoSidewaysScrolling(page);
      await page.getByRole('button', { name: lesson < 8 ? 'Next' : 'Finish', exact: true }).click();
    }
  });

  test('opens from a file, without any server', async () => {
    const { page } = await open(
      `${pathToFileURL(fileURLToPath(new URL('index.html', WEB)))}#n=4&seed=1&step=1`,
    );
    await page.getByText('gets INITIAL A from p0', { exact: false }).first().waitFor();
  });

  test.each([
    { width: 1_280, colorScheme: 'light', forcedColors: 'none' },
    { width: 360, colorScheme: 'dark', forcedColors: 'none' },
    { width: 800, colorScheme: 'light', forcedColors: 'active' },
  ] as const)('is accessible at $width pixels, $colorScheme, forced colours $forcedColors', async (look) => {
    const { width, colorScheme, forcedColors } = look;
    const options = { viewport: { width, height: 740 }, colorScheme, forcedColors };
    for (const hash of ['#n=4&lies=0.-ABC.-ABC.-ABC&seed=1&step=9', '#order=3&step=30']) {
      const { page } = await open(`${url}${hash}`, options);
      await page.locator('.diagram').first().waitFor();
      expect(await seriousFindings(page)).toEqual([]);
      await expectNoSidewaysScrolling(page);
    }
  });

  test('shows any step of a run with thirty-one members without delay', async () => {
    const { page } = await open(`${url}#n=31&seed=1&step=900`);
    await page.locator('.diagram').waitFor();
    // The processor time of the page's thread, which other processes on the machine do not change.
    const session = await page.context().newCDPSession(page);
    await session.send('Performance.enable', { timeDomain: 'threadTicks' });
    const busyMs = async (): Promise<number> => {
      const { metrics } = await session.send('Performance.getMetrics');
      return 1_000 * (metrics.find(({ name }) => name === 'TaskDuration')?.value ?? Number.NaN);
    };
    const beforeMs = await busyMs();
    await page.evaluate(async () => {
      const slider = (
        globalThis as unknown as { document: { querySelector(of: string): HTMLInputElementLike } }
      ).document.querySelector('input[type=range]');
      for (let step = 100; step < 1_900; step += 90) {
        slider.value = String(step);
        slider.dispatchEvent(new Event('input', { bubbles: true }));
        await new Promise((resolve) => setTimeout(resolve, 0));
      }
    });
    const stepMs = ((await busyMs()) - beforeMs) / 20;
    expect(stepMs).toBeGreaterThan(0);
    expect(stepMs).toBeLessThan(250);
  });
});

interface HTMLInputElementLike {
  value: string;
  dispatchEvent(event: Event): boolean;
}
