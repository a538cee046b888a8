import { execSync } from 'node:child_process';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startSite } from '../../../examples/ceremony/site.mjs';
import { isSignature } from '../../../examples/ceremony/terminal.mjs';
import { startHostileRelay } from '../../kit/hostile-relay.ts';
import { expectDefused, HOSTILE, seriousFindings, useBrowser } from './harness.ts';

const open = useBrowser();
let relay: Awaited<ReturnType<typeof startHostileRelay>>;
let site: Awaited<ReturnType<typeof startSite>>;

beforeAll(async () => {
  relay = await startHostileRelay();
  site = await startSite({ relayUrl: relay.url });
});
afterAll(() => Promise.all([site.close(), relay.close()]));

async function enter(url, name, size?) {
  const tab = await open(url);
  tab.page.setDefaultTimeout(120_000);
  await tab.page.getByLabel('Your name').fill(name);
  if (size !== undefined) {
    await tab.page.getByLabel('Participants').fill(String(size));
    await tab.page.getByLabel('Needed to sign').fill(String(size - 1));
  }
  await tab.page.locator('#enter-button').click();
  await tab.page.locator('#people, #error').getByText(name).waitFor();
  return tab;
}

const confirm = (page) => page.getByRole('button', { name: 'All have the same' }).click();
const textsOf = (pages, selector) => Promise.all(pages.map((page) => page.locator(selector).textContent()));

/** What the participant of a page has stored. */
const STATE = `new Promise((resolve) => {
  indexedDB.open('quorumcast-ceremony').onsuccess = ({ target }) => {
    target.result.transaction('texts').objectStore('texts').getAll().onsuccess = ({ target }) =>
      resolve(target.result.map((text) => JSON.parse(text).state).find(Boolean));
  };
})`;

/** Makes the page reload once in each round: as soon as it has stored its statement, which it may or may not have sent. */
const RELOAD_IN_EACH_ROUND = `{
  const { put } = IDBObjectStore.prototype;
  IDBObjectStore.prototype.put = function (value, key) {
    const signed = this.name === 'texts' ? (JSON.parse(value).state?.signed ?? []) : [];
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
  await dan.getByLabel('Your behaviour').selectOption('bad-part');
  for (const page of [anna, ben, cleo]) await confirm(page);
  await anna.getByText('Waiting for dan. Silence proves no fault').waitFor();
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
  expect(reloads).toEqual(['commit', 'share', 'accept', 'nonce', 'part']);
  const { board } = await anna.evaluate(STATE);
  const parts = Object.keys(board).filter((slot) => slot.startsWith('part ben'));
  const nonces = parts.map(
    (slot) => JSON.parse(board[slot].body).nonces.find(({ name }) => name === 'ben').hiding,
  );
  expect([parts.length, new Set(nonces).size]).toEqual([2, 2]);

  expect(Object.entries(relay.done).filter(([, count]) => count === 0)).toEqual([]);
  const { share } = JSON.parse(board['share ben anna'].body);
  for (const secret of [share, link.slice(-32)])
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
  await ben.getByText('Somebody else has joined as anna').waitFor();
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
  await secondTab.getByText('This participant is open in another tab').waitFor();

  anna.once('dialog', (dialog) => void dialog.accept());
  await anna.getByRole('button', { name: 'Erase my share' }).click();
  await anna.getByRole('heading', { name: 'Start a ceremony' }).waitFor();
  expect(await anna.evaluate(STATE)).toBeUndefined();
  expect(await anna.evaluate('indexedDB.databases()')).toMatchObject([{ name: 'quorumcast-ceremony' }]);
});
