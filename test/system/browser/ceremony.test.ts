import { execSync } from 'node:child_process';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startSite } from '../../../examples/ceremony/site.mjs';
import { isSignature } from '../../../examples/ceremony/terminal.mjs';
import { missingEngines, openIn } from '../../kit/engines.ts';
import { startHostileRelay } from '../../kit/hostile-relay.ts';
import EARLIER from './ceremony-0.6.0.json' with { type: 'json' };
import { expectDefused, expectNoSidewaysScrolling, HOSTILE, seriousFindings, useBrowser } from './harness.ts';

const open = useBrowser();
let relay: Awaited<ReturnType<typeof startHostileRelay>>;
let site: Awaited<ReturnType<typeof startSite>>;

beforeAll(async () => {
  relay = await startHostileRelay();
  site = await startSite({ relayUrl: relay.url });
});
afterAll(() => Promise.all([site.close(), relay.close()]));

const PHONE = { viewport: { width: 360, height: 640 } };

async function enter(url, name, size?) {
  const tab = await open(url, PHONE);
  tab.page.setDefaultTimeout(120_000);
  await tab.page.getByLabel('Your name').fill(name);
  if (size !== undefined) {
    await tab.page.getByLabel('Participants').fill(String(size));
    await tab.page.getByLabel('Needed to sign').fill(String(size - 1));
  }
  await tab.page.locator('#enter-button').click();
  // After a refusal, the hidden list may have the name too.
  await tab.page.locator('#people:visible, #error').getByText(name).waitFor();
  return tab;
}

const confirm = (page) => page.getByRole('button', { name: 'All have the same' }).click();
const textsOf = (pages, selector) => Promise.all(pages.map((page) => page.locator(selector).textContent()));

/** What the participant of a page has stored. */
const STATE = `new Promise((resolve) => {
  indexedDB.open('quorumcast-ceremony').onsuccess = ({ target }) => {
    target.result.transaction('texts').objectStore('texts').getAll().onsuccess = ({ target }) =>
      resolve(target.result.filter((text) => text.includes('"state"')).map((text) => JSON.parse(text).state)[0]);
  };
})`;

/** Makes the page reload once in each round: as soon as it has stored its statement, which it may or may not have sent. */
const RELOAD_IN_EACH_ROUND = `{
  const { put } = IDBObjectStore.prototype;
  IDBObjectStore.prototype.put = function (value, key) {
    const signed = this.name === 'texts' && key.endsWith(' state') ? (JSON.parse(value).state?.signed ?? []) : [];
    const done = JSON.parse(sessionStorage.reloads ?? '[]');
    const round = signed.map((slot) => slot.split(' ')[0]).find((round) => !done.includes(round));
    if (round !== undefined) {
      this.transaction.addEventListener('complete', () => {
        sessionStorage.reloads = JSON.stringify([...done, round]);
        location.reload();
      });
    }
    return put.call(this, value, key);
  };
}`;

test('four browsers make a key and sign through a hostile relay, with a reload in each round', {
  timeout: 600_000,
}, async () => {
  const tabs = [await enter(site.url, 'anna', 4)];
  const link = await tabs[0].page.getByLabel('Invitation').inputValue();
  tabs.push(await enter(link, 'ben'));
  const [anna, ben] = tabs.map(({ page }) => page);
  await ben.addInitScript(RELOAD_IN_EACH_ROUND);
  await Promise.all([anna.reload(), ben.reload()]);
  tabs.push(await enter(link, 'cleo'), await enter(link, 'dan'));
  const pages = tabs.map(({ page }) => page);
  const [, , cleo, dan] = pages;

  for (const page of pages) await page.locator('#confirm').waitFor();
  expect(new Set(await textsOf(pages, '#fingerprint')).size).toBe(1);
  expect(await seriousFindings(anna)).toEqual([]);
  const topOf = async (page, selector) => (await page.locator(selector).boundingBox()).y;
  expect(await topOf(anna, '#people')).toBeLessThan(await topOf(anna, '#confirm button'));
  await dan.getByLabel('Your behaviour').selectOption('bad-part');
  for (const page of [anna, ben, cleo]) await confirm(page);
  await anna.getByText('Waiting for dan. Silence proves no fault').waitFor();
  expect(await anna.locator('#fingerprint').isVisible()).toBe(true);
  await confirm(dan);
  const [publicKey, ...otherKeys] = await textsOf(pages, '#key:not(:empty)');
  expect(otherKeys).toEqual([publicKey, publicKey, publicKey]);

  const text = `<b>${HOSTILE}</b> '$(false)'`;
  await dan.getByLabel('A text to sign').fill(text);
  await dan.getByRole('button', { name: 'Propose' }).click();
  for (const page of [ben, anna]) await page.getByRole('button', { name: 'Agree to sign' }).click();
  await cleo.locator('#faults', { hasText: 'dan is at fault' }).waitFor();
  await cleo.getByRole('button', { name: 'Agree to sign' }).click();
  const [signature, ...otherSignatures] = await textsOf([anna, ben, cleo], '.signature');
  expect(otherSignatures).toEqual([signature, signature]);
  expect(isSignature(publicKey, text, signature)).toBe(true);
  expect(execSync(await anna.locator('#texts pre').textContent(), { encoding: 'utf8' })).toContain('true');
  expect(await textsOf([anna, ben, cleo], '#faults b')).toEqual(Array(3).fill('dan is at fault'));

  const reloads = JSON.parse(await ben.evaluate('sessionStorage.reloads'));
  expect(reloads).toEqual(['commit', 'share', 'accept', 'offer', 'part']);
  const { board } = await anna.evaluate(STATE);
  const parts = Object.values(board).filter(({ body }) => JSON.parse(body).type === 'part');
  const nonces = parts.map(
    ({ from, body }) => JSON.parse(body).nonces.find(({ name }) => name === from).hiding,
  );
  expect(parts.length).toBeGreaterThan(3);
  expect(new Set(nonces).size).toBe(parts.length);

  expect(Object.entries(relay.done).filter(([, count]) => count === 0)).toEqual([]);
  const { share } = JSON.parse(board[Object.keys(board).find((slot) => slot.startsWith('share'))].body);
  for (const secret of [share, link.slice(-32), '$(false)'])
    expect(Buffer.concat(relay.seen).includes(secret)).toBe(false);
  await expectDefused(anna, ['#texts']);
  expect(await seriousFindings(anna)).toEqual([]);
  expect(await textsOf(pages, '#error')).toEqual(['', '', '', '']);
  expect(tabs.flatMap(({ complaints }) => complaints)).toEqual([]);
});

test('a name, a seat and a tab are taken once, an equivocation stops the ceremony, and a share can be erased', async () => {
  const { page: anna } = await enter(site.url, 'anna', 3);
  const link = await anna.getByLabel('Invitation').inputValue();
  const { page: ben } = await enter(link, 'anna');
  await ben.getByText('somebody has joined as "anna" already').waitFor();
  await ben.getByLabel('Your name').fill('ben');
  await ben.getByRole('button', { name: 'Join' }).click();
  const { page: cleo } = await enter(link, 'cleo');
  await cleo.getByLabel('Your behaviour').selectOption('equivocate');
  const secondTab = await anna.context().newPage();
  await secondTab.goto(anna.url());

  for (const page of [anna, ben, cleo]) await confirm(page);
  for (const page of [anna, ben]) {
    await page.getByText('cleo is at fault, and signed two messages that contradict each other').waitFor();
    await page.getByText('The ceremony has stopped without a key').waitFor();
  }
  await secondTab.getByText(/another (process or )?tab/).waitFor();

  anna.once('dialog', (dialog) => void dialog.accept());
  await anna.getByRole('button', { name: 'Erase my share' }).click();
  await anna.getByRole('heading', { name: 'Start a ceremony' }).waitFor();
  expect(await anna.evaluate(STATE)).toBeUndefined();
  const databases = await anna.evaluate('indexedDB.databases()');
  expect(databases.filter(({ name }) => /^quorumcast-group\/(?!settings-)/.test(name))).toEqual([]);
});

/** Puts into a page's storage what the page of 0.6.0 has stored for this participant. */
const storeEarlier = (name, stored = EARLIER.stored[name]) => `new Promise((resolve) => {
  const opening = indexedDB.open('quorumcast-ceremony', 1);
  opening.onupgradeneeded = () => opening.result.createObjectStore('texts');
  opening.onsuccess = () => {
    const transaction = opening.result.transaction('texts', 'readwrite');
    for (const [key, text] of Object.entries(${JSON.stringify(stored)})) transaction.objectStore('texts').put(text, key);
    transaction.oncomplete = () => resolve(opening.result.close());
  };
})`;
const earlierAddress = (name) => `${site.url}?earlier#join=${EARLIER.invitation}&as=${name}`;

async function openEarlier(name) {
  const { page } = await open(site.url, PHONE);
  await page.evaluate(storeEarlier(name));
  await page.goto(earlierAddress(name));
  return page;
}

test('two of three sign on phones with a key that 0.6.0 has stored, and a stale page restores no nonce', async () => {
  const anna = await openEarlier('anna');
  await anna.getByText('1 of the 2 needed have agreed: anna').waitFor();
  expect(await textsOf([anna], '#fingerprint')).toEqual([EARLIER.fingerprint]);
  expect(await textsOf([anna], '.signature')).toEqual([EARLIER.signature]);
  const before = await anna.evaluate(STATE);
  const oldNonce = Object.values(EARLIER.stored.anna)
    .map((text) => JSON.parse(text).state?.signings[1].nonce)
    .find(Boolean);
  expect(JSON.stringify(before)).not.toMatch(
    new RegExp(`${oldNonce.secret.hiding}|${oldNonce.commitment.hiding}`),
  );

  const ben = await openEarlier('ben');
  const agree = ben.getByRole('button', { name: 'Agree to sign' });
  // The button is drawn anew when anna's offer arrives, so it is found and measured in one step.
  await agree.waitFor();
  const bottom = await ben.evaluate("document.querySelector('#texts button').getBoundingClientRect().bottom");
  expect(bottom).toBeLessThan(PHONE.viewport.height);
  await expectNoSidewaysScrolling(ben);
  await agree.click();
  for (const page of [anna, ben]) {
    const signature = await page
      .locator('#texts li', { hasText: 'still open' })
      .locator('.signature')
      .textContent();
    expect(isSignature(EARLIER.publicKey, 'still open', signature)).toBe(true);
  }

  // Another page writes, without any lock or event that this one could notice.
  await anna.evaluate(storeEarlier('anna'));
  await anna.getByLabel('A text to sign').fill('stale');
  await anna.getByRole('button', { name: 'Propose' }).click();
  await anna.getByText('Another page has continued this ceremony').waitFor();
  expect(JSON.stringify(await anna.evaluate(STATE))).not.toContain('stale');
});

test('whoever waited in a lobby of 0.6.0 is told to start anew, and can do so on that page', async () => {
  const [place, text] = Object.entries(EARLIER.stored.anna).find(([key]) => key.endsWith(' seat'));
  const { version, key, seats } = JSON.parse(text);
  const { page } = await open(site.url, PHONE);
  await page.evaluate(
    storeEarlier('anna', { [place]: JSON.stringify({ version, key, seats: seats.slice(0, 2) }) }),
  );
  await page.goto(earlierAddress('finn'));
  await page.getByText('Otherwise ask the host for a new link').waitFor();
  await page.getByLabel('Your name').fill('anna');
  await page.getByRole('button', { name: 'Join' }).click();
  await page.getByText('No key was made, so nothing is lost').waitFor();
  await page.getByLabel('Your name').fill('anna');
  await page.getByRole('button', { name: 'Create the link' }).click();
  await page.getByText('3 seats are free').waitFor();
});

test('a link whose # was encoded is called damaged', async () => {
  const response = await fetch(`${site.url}%23secret`);
  expect([response.status, await response.text()]).toEqual([404, expect.stringContaining('damaged')]);
});

test.skipIf(missingEngines().includes('webkit'))(
  'in WebKit, the Back button brings no used nonce back',
  async () => {
    const anna = await openIn('webkit', site.url);
    await anna.evaluate(storeEarlier('anna'));
    await anna.goto(earlierAddress('anna'));
    await anna.see('#texts', '1 of the 2');
    const [secret] = (await anna.evaluate(STATE)).signings[1].secrets;
    await anna.goto(earlierAddress('anna').replace('?earlier', '?again'));
    await (await openEarlier('ben')).getByRole('button', { name: 'Agree to sign' }).click();
    await anna.see('#texts', 'Signed by anna and ben');
    await anna.back();
    await anna.see('#texts', 'Signed by anna and ben');
    await anna.fill('#propose input', 'after Back');
    await anna.click('#propose button');
    await anna.see('#texts', 'after Back');
    expect(JSON.stringify(await anna.evaluate(STATE))).not.toContain(secret.hiding);
  },
);
