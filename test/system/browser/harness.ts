import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
// biome-ignore lint/correctness/noUnresolvedImports: Biome does not follow this package's exports
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished } from 'vitest';
import { findBrowser } from '../../kit/find-browser.mjs';
import { QUERY_ALL } from '../../kit/query-all.ts';

/** Nothing but pages on this machine: no updates, no accounts. */
const ARGS = [
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--no-first-run',
];

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

/** A tab, and what went wrong in it. */
export interface Tab {
  readonly page: Page;
  /** Errors and warnings of the page, violations of its policy among them. */
  readonly complaints: readonly string[];
  /** Requests to anywhere but `origin`. */
  readonly strangers: readonly string[];
}

/** One browser for the tests of a file. A tab ends with its test, because an open page goes on polling and drawing. */
export function useBrowser(
  flags: readonly string[] = [],
): (url: string, options?: BrowserContextOptions) => Promise<Tab> {
  let browser: Browser | undefined;
  beforeAll(async () => {
    const executablePath = findBrowser();
    if (executablePath === undefined) throw new Error('there is no browser');
    browser = await chromium.launch({ executablePath, args: [...ARGS, ...flags] });
  });
  afterAll(() => browser?.close());
  return async (url, options = {}) => {
    if (browser === undefined) throw new Error('the browser is started before the tests');
    const context = await browser.newContext({ viewport: { width: 1_280, height: 800 }, ...options });
    onTestFinished(() => context.close());
    await context.addInitScript(QUERY_ALL);
    const page = await context.newPage();
    const complaints: string[] = [];
    const strangers: string[] = [];
    page.on('pageerror', (error) => complaints.push(error.message));
    page.on('console', (message) => {
      if (message.type() === 'error' || message.type() === 'warning') complaints.push(message.text());
    });
    const { origin } = new URL(url);
    page.on('request', (request) => {
      if (!request.url().startsWith(origin) && !/^(?:data|blob):/.test(request.url())) {
        strangers.push(request.url());
      }
    });
    await page.goto(url);
    return { page, complaints, strangers };
  };
}

/** What axe finds wrong and calls serious or critical. */
export async function seriousFindings(page: Page): Promise<readonly string[]> {
  // By the debugger: the page's policy lets it run nothing but its own scripts.
  await page.evaluate(AXE);
  return await page.evaluate(async () => {
    const { axe } = globalThis as unknown as {
      readonly axe: {
        run(): Promise<{
          readonly violations: readonly {
            readonly id: string;
            readonly impact: string;
            readonly nodes: readonly { readonly html: string; readonly failureSummary: string }[];
          }[];
        }>;
      };
    };
    const { violations } = await axe.run();
    return violations
      .filter(({ impact }) => impact === 'serious' || impact === 'critical')
      .flatMap(({ id, nodes }) =>
        nodes.map(({ html, failureSummary }) => `${id}: ${html} ${failureSummary}`),
      );
  });
}

/** A text with a direction override, a pile of accents, control characters and invisible ones. */
export const HOSTILE = `pay \u202e0001\u202c EUR e${'\u0301'.repeat(240)} \u001b[2J\u200b\u3164`;

/** Checks that `HOSTILE` is shown in each of these parts of the page, and that the page nowhere has its characters. */
export async function expectDefused(page: Page, selectors: readonly string[]): Promise<void> {
  for (const selector of selectors)
    await page
      .locator(selector, { hasText: /pay \\u202e0001\\u202c EUR/i })
      .first()
      .waitFor();
  const all = `${await page.title()}${await page.locator('body').textContent()}`;
  expect(all).not.toMatch(/[\u202e\u202c\u200b\u3164]|\p{M}{9}/u);
  expect(all).not.toContain('\u001b');
  await expectNoSidewaysScrolling(page);
}

/** Whether the page is wider than its window. */
export async function expectNoSidewaysScrolling(page: Page): Promise<void> {
  const [content = 0, window = 0] = await page.evaluate<number[]>(
    '[document.documentElement.scrollWidth, document.documentElement.clientWidth]',
  );
  expect(content).toBeLessThanOrEqual(window);
}

/** Checks that all such elements are wholly in the window, without scrolling. */
export async function expectInView(page: Page, selector: string): Promise<void> {
  const outside = await page.$$eval(selector, (elements) => {
    scrollTo(0, 0);
    return elements
      .filter((element) => element.getBoundingClientRect().bottom > innerHeight)
      .map((element) => element.textContent);
  });
  expect(outside).toEqual([]);
}
