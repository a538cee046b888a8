import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { armor, Decrypter } from 'age-encryption';
// biome-ignore lint/correctness/noUnresolvedImports: Biome does not follow this package's exports
import type { Page } from 'playwright-core';
import { describe, expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { quorumcast, temporaryFolder } from '../../kit/cli.ts';
import { ROOT } from '../../kit/tree.ts';
import { expectNoSidewaysScrolling, seriousFindings, useBrowser } from './harness.ts';

const PATIENCE_MS = 300_000;
const SKIP_MS = 61 * 60_000;
const POLL = { timeout: PATIENCE_MS, interval: 200 };
/** Lets the test advance the members' time, as if their process had been paused. No deadline comes by itself. */
const MOVABLE_CLOCK = `
  let skippedMs = 0;
  for (const clock of [Date, performance]) {
    const now = clock.now.bind(clock);
    clock.now = () => now() + skippedMs;
  }
  process.once('message', (ms) => { skippedMs = ms; });`;
const TITLE = 'Steel for the <b>north</b> bridge';
const GLOBEX = { price: '48200731', contact: 'Grace Okafor', proposal: '<img src=x> Grade S355, by May' };
const INITECH = { price: '51900377', contact: 'Ivan Petrov', proposal: 'Grade S275, by June' };

async function startExample() {
  const [port] = await freePorts(14);
  const preload = `--import=data:text/javascript,${encodeURIComponent(MOVABLE_CLOCK)}`;
  const child = spawn(process.execPath, [preload, join(ROOT, 'examples/tenders/main.mjs'), String(port)], {
    stdio: ['pipe', 'pipe', 'pipe', 'ipc'],
  });
  const closed = once(child, 'close');
  onTestFinished(async () => {
    child.kill('SIGINT');
    await closed;
  });
  let output = '';
  await new Promise<void>((resolve, reject) => {
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk) => {
        output += chunk;
        if (output.includes('Replay it all')) resolve();
      });
    void closed.then(() => reject(new Error(`the example has ended: ${output}`)));
  });
  const printed = (pattern: RegExp): string => pattern.exec(output)?.[1] ?? '';
  const audit = printed(/(record audit .*)/).split(' ');
  return { child, origin: `http://127.0.0.1:${port}`, documents: printed(/The documents +(.*)/), audit };
}

const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const shows = (page: Page, text: string) => page.getByText(text).first().waitFor();
async function signIn(page: Page, name: string) {
  await page.getByRole('button', { name: /^Sign in at/ }).click();
  await page.getByRole('link', { name }).click();
}
const identityOf = async (page: Page): Promise<string> =>
  /AGE-SECRET-KEY-\w+/.exec(await page.evaluate('JSON.stringify(localStorage)'))?.[0] ?? '';

describe('the example of tenders', () => {
  const open = useBrowser();

  test('signs staff in and out, keeps bids sealed, survives a lost device, erases documents, and still replays', async () => {
    const { child, origin, documents, audit } = await startExample();
    const complaints: (readonly string[])[] = [];
    const addresses: string[] = [];
    async function device(company: string) {
      const tab = await open(`${origin}/${company}/?kept=1`);
      tab.page.context().setDefaultTimeout(PATIENCE_MS);
      tab.page.on('request', (request) => addresses.push(request.url()));
      complaints.push(tab.complaints);
      return tab.page;
    }
    async function working(page: Page, name: string) {
      await signIn(page, name);
      await click(page, 'Make a new key');
      await shows(page, 'this device');
      return page;
    }
    const stored = (company = '') => readdirSync(documents).filter((name) => name.startsWith(company));
    /** Does something that gives the company a new document, and waits until the store has only that one. */
    async function storing(page: Page, company: string, button: string) {
      const before = stored(company);
      const uploaded = page.waitForResponse(
        (response) => response.status() === 204 && response.request().method() === 'PUT',
      );
      await click(page, button);
      const name = (await uploaded).url().split('/').at(-1) ?? '';
      expect(before).not.toContain(name);
      expect(stored(company)).toEqual([name]);
      return readFileSync(join(documents, name), 'utf8');
    }
    async function bid(page: Page, company: string, { price, contact, proposal }: typeof GLOBEX) {
      await page.getByLabel('Price').fill(price);
      await page.getByLabel('Contact').fill(contact);
      await page.getByLabel('Proposal').fill(proposal);
      return storing(page, company, 'Seal the bid');
    }

    const buyer = await device('acme');
    // A user who leaves the provider by the Back button can begin again.
    await click(buyer, 'Sign in at acme');
    await shows(buyer, 'Purchasing');
    await buyer.goBack();
    await signIn(buyer, 'Cancel');
    await shows(buyer, 'has not signed you in: access_denied');
    await signIn(buyer, 'Ian');
    await shows(buyer, 'this account has no role here');
    await working(buyer, 'Bea');
    expect(buyer.url()).toBe(`${origin}/acme/?kept=1`);
    const laptop = await working(await device('globex'), 'Sam');
    const rival = await working(await device('initech'), 'Sam');
    await buyer.getByLabel('Title').fill(TITLE);
    await buyer.getByLabel('Minutes to bid').fill('60');
    await buyer.getByLabel('Minutes to open').fill('600');
    await click(buyer, 'Publish');
    await shows(laptop, TITLE);
    const sealed = await bid(laptop, 'globex', GLOBEX);
    await bid(rival, 'initech', INITECH);
    await shows(buyer, '2 bids');

    // A second device is the same user, and so is told that it lacks the user's key. Its clock is an hour behind.
    const phone = await device('globex');
    await phone.addInitScript(`{ const { now } = Date; Date.now = () => now() - ${SKIP_MS}; }`);
    await signIn(phone, 'Sam');
    await shows(phone, 'Your key is not in this browser');
    expect(await identityOf(phone)).toBe('');
    await click(phone, 'Make a new key');
    await shows(phone, 'this device');
    const identities = Object.entries({
      buyer: await identityOf(buyer),
      laptop: await identityOf(laptop),
      rival: await identityOf(rival),
      phone: await identityOf(phone),
    });
    async function readersOf(file: string) {
      const trials = identities.map(([name, identity]) => {
        const decrypter = new Decrypter();
        decrypter.addIdentity(identity);
        return decrypter.decrypt(armor.decode(file)).then(
          () => [name],
          () => [],
        );
      });
      return (await Promise.all(trials)).flat();
    }
    expect(await readersOf(sealed)).toEqual(['laptop']);

    expect(await readersOf(await storing(laptop, 'globex', 'Share again'))).toEqual(['laptop', 'phone']);
    // The laptop is given away. Signing out in its second tab ends the first one too.
    await phone.locator('li', { hasText: 'yours' }).getByRole('button').click();
    await shows(laptop, 'Make a new key');
    const secondTab = await laptop.context().newPage();
    await secondTab.goto(laptop.url());
    await click(secondTab, 'Sign out Sam');
    await shows(laptop, 'You are signed out');
    await click(secondTab, 'Sign out');
    await shows(secondTab, 'Sign in at globex');
    await laptop.reload();
    await shows(laptop, 'Sign in at globex');
    await laptop.context().close();

    // The browser erases all that the rival's page has stored. The saved key brings the bid back.
    const saved = await identityOf(rival);
    await rival.evaluate("localStorage.clear(); indexedDB.deleteDatabase('quorumcast-sign-in')");
    await rival.reload();
    await signIn(rival, 'Sam');
    await shows(rival, 'Your key is not in this browser');
    await rival.getByPlaceholder('Saved key').fill(saved);
    await click(rival, 'Use the saved key');
    await shows(rival, 'Save this key');

    // The deadline passes. A page takes up a new clock only by a reload, which must keep its session.
    child.send(SKIP_MS);
    await shows(buyer, 'Open bids until');
    for (const page of [buyer, phone, rival]) {
      await page.addInitScript(`{ const { now } = Date; Date.now = () => now() + ${SKIP_MS}; }`);
      await page.reload();
    }
    expect(await readersOf(await storing(phone, 'globex', 'Open the bid'))).toEqual(['buyer', 'phone']);
    await shows(buyer, '€48,200,731');
    await click(buyer, 'Read');
    await shows(buyer, GLOBEX.proposal);
    await shows(buyer, GLOBEX.contact);
    expect(await rival.locator('body').innerText()).not.toMatch(/48,200,731/);
    await storing(rival, 'initech', 'Open the bid');
    const award = buyer.locator('li', { hasText: 'globex' }).getByRole('button', { name: 'Award' });
    await award.waitFor();
    for (const colorScheme of ['dark', 'light'] as const) {
      await buyer.emulateMedia({ colorScheme });
      expect(await seriousFindings(buyer)).toEqual([]);
    }
    await award.click();
    await shows(rival, 'Awarded to globex');
    await phone.setViewportSize({ width: 360, height: 740 });
    await expectNoSidewaysScrolling(phone);

    for (const page of [phone, rival]) await click(page, 'Erase the document');
    await expect.poll(stored, POLL).toEqual([]);
    await buyer.locator('blockquote').waitFor({ state: 'detached' });

    const cwd = temporaryFolder();
    const [, , member = '', ...replay] = audit;
    const reach = ['--http', member, ...replay.slice(0, 2)];
    const { id } = JSON.parse((await quorumcast(['users', '--json', ...reach])).stdout);
    expect((await quorumcast(['users', 'revoke', id, ...reach])).stdout).toContain('ended 1 session');
    await shows(buyer, 'You are signed out');
    await signIn(buyer, 'Bea');
    await shows(buyer, 'acme has revoked this user');
    expect(addresses.filter((address) => address.includes('eyJ'))).toEqual([]);

    // The record is all that any member has. It shows the opened prices, but no document and no person.
    const exported = await quorumcast(['record', 'export', 'record', ...reach], { cwd });
    expect(exported.code, exported.stderr).toBe(0);
    const record = readdirSync(join(cwd, 'record'), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'latin1'))
      .join('');
    expect(record.includes(`"price":${GLOBEX.price}`)).toBe(true);
    const secrets = [
      GLOBEX.contact,
      INITECH.contact,
      'Grade S',
      'AGE-SECRET-KEY',
      'AGE ENCRYPTED',
      '"Sam"',
      'eyJhbGci',
    ];
    expect(secrets.filter((secret) => record.includes(secret))).toEqual([]);
    const replayed = await quorumcast(['record', 'audit', member, ...replay], { cwd });
    expect(replayed.code, replayed.stdout + replayed.stderr).toBe(0);
    expect(replayed.stdout).toMatch(/^replayed: .*\n +equal +[1-9]\d* commands/m);
    // Browsers report every failed request, such as an upload that came before the store knew of it.
    expect(
      complaints.flat().filter((text) => !/^(Failed to load resource|Access to fetch)/.test(text)),
    ).toEqual([]);
  }, 900_000);
});
