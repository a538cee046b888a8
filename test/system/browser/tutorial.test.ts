import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
// biome-ignore lint/correctness/noUnresolvedImports: Biome does not follow this package's exports
import type { Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts, isPortFree } from '../../../src/cli/member/ports.ts';
import { MAIN, until } from '../../kit/cli.ts';
import { startRegistry } from '../../kit/registry.ts';
import { isInstalled, startPostgres } from '../../kit/servers.mjs';
import { ROOT } from '../../kit/tree.ts';
import { folderForTest } from '../../kit/workshop.ts';
import { expectNoSidewaysScrolling, seriousFindings, useBrowser } from './harness.ts';

// Does what the tutorial says, in its order. Only the ports, the database and the registry are the test's own.

const sections = readFileSync(join(ROOT, 'docs/clusters/guides/tutorial.md'), 'utf8').split(/^## \d\. /m);
const open = useBrowser();
const PATIENCE_MS = 180_000;

function blocksOf(section: number, language: string): string {
  const blocks = sections[section].matchAll(new RegExp(`^\`\`\`${language}\n([^]*?)^\`\`\``, 'gm'));
  const text = Array.from(blocks, ([, block]) => block).join('');
  expect(text).not.toBe('');
  return text;
}

/** The terminals of a reader who has installed the command. */
class Reader {
  cwd = join(folderForTest(), 'bin');
  /** What the reader types in place of some words of the page. */
  readonly words = new Map<string, string>();
  dev: ReturnType<Reader['start']>;
  readonly #env: NodeJS.ProcessEnv;

  constructor(registry: string, http: number) {
    mkdirSync(this.cwd);
    symlinkSync(MAIN, join(this.cwd, 'quorumcast'));
    this.#env = {
      PATH: this.cwd + delimiter + process.env['PATH'],
      HOME: this.cwd,
      NO_COLOR: '1',
      QUORUMCAST_HTTP: String(http),
      npm_config_registry: registry,
      npm_config_audit: 'false',
      npm_config_update_notifier: 'false',
    };
  }

  start(line: string) {
    const typed = line.replace(new RegExp([...this.words.keys()].join('|'), 'g'), (word) =>
      this.words.get(word),
    );
    const child = spawn(typed, { cwd: this.cwd, env: this.#env, shell: true, detached: true });
    const closed = once(child, 'close');
    const interrupt = async () => {
      if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid, 'SIGINT');
      await closed;
    };
    const running = { screen: '', closed, interrupt };
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk) => {
        running.screen += chunk;
      });
    onTestFinished(interrupt);
    return running;
  }

  async type(line: string, code = 0): Promise<string> {
    const running = this.start(line);
    expect.soft((await running.closed)[0], `${line}\n${running.screen}`).toBe(code);
    return running.screen;
  }

  /** Types the commands of a section, and expects the lines that it shows. */
  async follow(section: number): Promise<void> {
    for (const step of blocksOf(section, 'console').split(/^\$ /m).slice(1)) {
      const [line, ...shown] = step.trimEnd().split('\n');
      if (line.startsWith('cd ')) this.cwd = resolve(this.cwd, line.slice(3));
      else if (line === 'npm run dev') {
        this.dev = this.start(line);
        await this.devShows(shown.join('\n'));
      } else {
        const screen = await this.type(line);
        for (const text of shown) expect.soft(screen).toContain(text);
        if (line.includes('propose')) this.words.set('PROPOSAL', /whole digest: (\w+)/.exec(screen)[1]);
      }
    }
  }

  async devShows(lines: string): Promise<void> {
    for (const line of lines.trimEnd().split('\n'))
      await expect.poll(() => this.dev.screen, { timeout: PATIENCE_MS }).toContain(line);
  }

  edit(name: string, change: (text: string) => string): void {
    writeFileSync(join(this.cwd, name), change(readFileSync(join(this.cwd, name), 'utf8')));
  }
}

async function openAccount(url: string, name: string): Promise<Page> {
  const { page } = await open(url, { viewport: { width: 360, height: 740 } });
  page.setDefaultTimeout(PATIENCE_MS);
  await page.getByLabel('Your name').fill(name);
  await page.getByRole('button', { name: 'Open account' }).click();
  await page.getByText('100 credits').waitFor();
  return page;
}

async function pay(page: Page, amount: number, to: string, answer: string): Promise<void> {
  await page.getByLabel('To').fill(to);
  await page.getByLabel('Amount').fill(String(amount));
  await page.getByRole('button', { name: 'Pay' }).click();
  await expect.poll(() => page.locator('body').innerText(), { timeout: PATIENCE_MS }).toContain(answer);
}

test('the tutorial leads from an empty folder to a vote', { timeout: 900_000 }, async () => {
  const [peers] = await freePorts(13);
  const [http, clients, site] = [peers + 4, peers + 8, peers + 12];
  const url = `http://localhost:${site}`;
  const reader = new Reader(await startRegistry(), http);
  reader.words
    .set('run dev', `run dev -- -p ${peers} --http ${http} --public ${clients} --exec "vite --port ${site}"`)
    .set('--http 7481', `--http ${http + 1}`)
    .set('--http 7482', `--http ${http + 2}`);
  expect(sections).toHaveLength(8);
  await reader.follow(1);

  reader.edit('rules.ts', (rules) => rules.replace(/.*no-funds.*\n/, (line) => line + blocksOf(2, 'ts')));
  await reader.devShows(blocksOf(2, 'text'));

  appendFileSync(join(reader.cwd, 'rules.test.ts'), blocksOf(3, 'ts'));
  await reader.follow(3);

  await reader.devShows(url);
  const anna = await openAccount(url, 'anna');
  await pay(anna, 12, 'bakery', '88 credits');
  const download = anna.waitForEvent('download');
  await anna.getByRole('link', { name: 'Save the receipt' }).click();
  await (await download).saveAs(join(reader.cwd, (await download).suggestedFilename()));
  await pay(anna, 60, 'bakery', 'daily-limit');
  await reader.devShows(blocksOf(4, 'text'));
  const longName = 'w'.repeat(24);
  const other = await openAccount(url, longName);
  await pay(other, 5, 'anna', '95 credits');
  await anna.getByText(`${longName} → anna`).waitFor();
  await anna.getByText('93 credits').waitFor();
  expect(await anna.getByRole('listitem').allTextContents()).toEqual([
    `${longName} → anna 5`,
    'anna → bakery 12',
  ]);
  expect(await other.getByRole('listitem').allTextContents()).toEqual([`${longName} → anna 5`]);
  const key = encodeURIComponent('["balance","anna"]');
  for (const path of [`proof?key=${key}`, 'events?topic=payments'])
    expect((await fetch(`http://127.0.0.1:${clients}/v1/machines/ledger/${path}`)).status).toBe(403);

  await reader.follow(4);
  await reader.follow(5);

  if (isInstalled('PostgreSQL')) {
    const database = await startPostgres();
    onTestFinished(database.stop);
    reader.words.set('postgres:///reports', database.url());
    await reader.follow(6);
  }

  // However long the vote takes, the page believes that it saw the earlier rules a moment ago.
  await anna.clock.setFixedTime(Date.now());
  await anna.reload();
  await anna.getByText('93 credits').waitFor();
  await pay(anna, 1000, 'bakery', 'no-funds');
  await reader.follow(7);
  await pay(anna, 60, 'bakery', '33 credits');
  await anna.clock.setSystemTime(Date.now());
  const verify = `quorumcast verify receipt.json --epochs http://127.0.0.1:${http}`;
  await reader.type(`quorumcast cluster fetch --out cluster.json && ${verify}`);
  reader.edit('receipt.json', (receipt) => receipt.replace('"amount":12', '"amount":13'));
  expect(await reader.type(verify, 1)).toContain('refused');

  // The reload tells this page of the vote. Otherwise it could sign for the earlier rules, and the route below would hide the refusal.
  await other.reload();
  await other.getByText('95 credits').waitFor();

  // The page is reloaded after its payment has taken effect, and before it has heard so.
  await other.route('**/commands*', (route) => void route.fetch().catch(() => undefined));
  await pay(other, 1, 'anna', 'Waiting');
  await anna.getByText('34 credits').waitFor();
  await other.goto('about:blank');
  await other.unrouteAll();
  await other.goto(url);
  await other.getByText('Paid 1 to anna').waitFor();
  await other.getByText('94 credits').waitFor();

  // The members are out of anna's reach while she is paid.
  await anna.route('**/v1/**', (route) => route.abort());
  await pay(other, 2, 'anna', '92 credits');
  await anna.getByText('Offline').waitFor();
  await anna.unrouteAll();
  await anna.getByText('36 credits').waitFor();
  await anna.getByText('Offline').waitFor({ state: 'hidden' });

  await pay(anna, 1, '<img src=x>', 'invalid-command');
  expect(await anna.locator('img').count()).toBe(0);
  await expectNoSidewaysScrolling(anna);
  for (const colorScheme of ['light', 'dark'] as const) {
    await anna.emulateMedia({ colorScheme });
    expect(await seriousFindings(anna)).toEqual([]);
  }
  expect(reader.dev.screen.match(/anna pays 12|refused daily-limit/g)).toHaveLength(2);
  expect(reader.dev.screen).not.toMatch(/warning|ERR_|migrates/);
  expect((await fetch(`${url}/@fs${reader.cwd}/.dev/p0/p0.key`)).status).toBe(403);

  await reader.dev.interrupt();
  await until('the members have ended', () => isPortFree(http));
  await expect(fetch(url)).rejects.toThrow();
  expect(await reader.type('npm run build', 1)).toContain('Set CLUSTER_DIGEST');
  await reader.type(`CLUSTER_DIGEST=${'0'.repeat(64)} CLUSTER_URLS=https://acme.example npm run build`);
});
