// The template's page as it is built for production, with Chromium's virtual authenticator. The test of the tutorial opens
// accounts as a developer does.
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
// biome-ignore lint/correctness/noUnresolvedImports: Biome does not follow this package's exports
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePorts } from '../../../src/cli/member/ports.ts';
import { formatMemory } from '../../../src/clusters/client/memory.ts';
import { begin, until } from '../../kit/cli.ts';
import { ROOT } from '../../kit/tree.ts';
import { expectNoSidewaysScrolling, seriousFindings, useBrowser } from './harness.ts';

const UNUSED_CODE = '053K-XE0J-V6YE-XGG0-C3R7-YV2Y-4SBN-01YA';
const open = useBrowser();
let cwd: string;
let url: string;
let dev: ReturnType<typeof begin>;

beforeAll(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'quorumcast-passkeys-'));
  cpSync(join(ROOT, 'template'), cwd, { recursive: true });
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(ROOT, join(cwd, 'node_modules/quorumcast'));
  for (const name of ['valibot', 'vite', 'vitest'])
    symlinkSync(join(ROOT, 'node_modules', name), join(cwd, 'node_modules', name));
  const [peer, http, clients, site] = await freePorts(4);
  const vite = `"${process.execPath}" node_modules/vite/bin/vite.js`;
  const exec = `${vite} build && ${vite} preview --host 127.0.0.1 --port ${site}`;
  const flags = `-m 1 --port ${peer} --http ${http} --public ${clients}`.split(' ');
  dev = begin(['dev', 'rules.ts', ...flags, '--exec', exec], {
    cwd,
    env: { NODE_ENV: 'production', NO_COLOR: '1' },
  });
  url = `http://localhost:${site}`;
  await until(
    'the page is served',
    () => dev.output.stdout.includes(`:${site}`) || dev.child.exitCode !== null,
  );
  expect(dev.child.exitCode, dev.output.stderr).toBeNull();
}, 300_000);

afterAll(async () => {
  dev?.child.kill('SIGINT');
  await dev?.result;
  rmSync(cwd, { recursive: true, force: true });
});

/** A phone with an authenticator. */
async function device(options = {}, at = url) {
  const { page, complaints } = await open(at, { viewport: { width: 360, height: 740 } });
  page.setDefaultTimeout(120_000);
  const session = await page.context().newCDPSession(page);
  await session.send('WebAuthn.enable');
  const { authenticatorId } = await session.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2',
      ctap2Version: 'ctap2_1',
      transport: 'internal',
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
      hasPrf: true,
      ...options,
    },
  });
  return {
    page,
    complaints,
    passkeys: async () => (await session.send('WebAuthn.getCredentials', { authenticatorId })).credentials,
    verifies: (isUserVerified: boolean) =>
      session.send('WebAuthn.setUserVerified', { authenticatorId, isUserVerified }),
    async wipe() {
      await session.send('Storage.clearDataForOrigin', { origin: at, storageTypes: 'all' });
      await page.reload();
      await shows(page, 'Already have one?');
    },
  };
}

const click = (page: Page, name: string) => page.getByRole('button', { name }).click();
const shows = (page: Page, text: string) => page.getByText(text).waitFor();
const codeOf = (page: Page) => page.locator('#code:visible').innerText();

async function openAccount(page: Page, name: string): Promise<void> {
  await page.getByLabel('Your name').fill(name);
  await click(page, 'Open account');
}

async function recover(page: Page, code: string): Promise<void> {
  await page.getByLabel('Recovery code').fill(code);
  await click(page, 'Use the code');
}

async function expectGoodLooks(page: Page): Promise<void> {
  await expectNoSidewaysScrolling(page);
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme });
    expect(await seriousFindings(page)).toEqual([]);
  }
}

/** Returns the stored record, after merging `change` into it. */
function record(page: Page, change = {}) {
  return page.evaluate(async (fields) => {
    const done = (request) =>
      new Promise((resolve) => request.addEventListener('success', () => resolve(request.result)));
    const database = await done(indexedDB.open('quorumcast-user-key'));
    const store = database.transaction('keys', 'readwrite').objectStore('keys');
    const stored = { ...(await done(store.get('user'))), ...fields };
    await done(store.put(stored, 'user'));
    database.close();
    return { ...stored, privateKey: { extractable: stored.privateKey.extractable } };
  }, change);
}

test('a passkey brings the account back after the storage is lost, and so does its code elsewhere', async () => {
  const { page, complaints, passkeys, verifies, wipe } = await device({
    defaultBackupEligibility: true,
    defaultBackupState: true,
  });
  await shows(page, 'Already have one?');
  await expectGoodLooks(page);
  await openAccount(page, 'anna');
  await shows(page, '100 credits');
  await shows(page, 'If you lose your passkey');
  const code = await codeOf(page);
  await expectGoodLooks(page);
  expect(await record(page)).toMatchObject({ passkey: 'synced', privateKey: { extractable: false } });
  expect(
    JSON.stringify([await record(page), await page.evaluate('[{ ...localStorage }, { ...sessionStorage }]')]),
  ).not.toContain(code);

  // A reload needs no prompt, which would fail now.
  await verifies(false);
  await page.reload();
  await click(page, 'Pay');
  await shows(page, '88 credits');
  await verifies(true);
  await click(page, 'Show my recovery code');
  expect(await codeOf(page)).toBe(code);

  await wipe();
  await click(page, 'Use my passkey');
  await shows(page, '88 credits');
  expect(await passkeys()).toHaveLength(1);

  await record(page, { publicKey: 'a'.repeat(64) });
  await page.reload();
  await shows(page, 'is damaged');
  await openAccount(page, 'anna-2');
  await shows(page, 'the key of another account');
  expect(await passkeys()).toHaveLength(1);
  expect(complaints).toEqual([]);

  const other = await device();
  await click(other.page, 'Use my passkey');
  await shows(other.page, 'No passkey was confirmed');
  await recover(other.page, code.slice(1));
  await shows(other.page, 'this text has 31');
  await recover(other.page, code.toLowerCase().replaceAll('-', ' '));
  await click(other.page, 'Pay');
  await shows(other.page, '76 credits');
});

test('without PRF the page asks for the code to be saved until it is, and the code brings the account back', async () => {
  const { page, wipe } = await device({ hasPrf: false });
  await openAccount(page, 'ben');
  await shows(page, '100 credits');
  await page.reload();
  await shows(page, 'You have no passkey');
  const code = await codeOf(page);
  const download = page.waitForEvent('download');
  await page.getByRole('link', { name: 'Download' }).click();
  const saved = readFileSync(await (await download).path(), 'utf8');
  expect(saved).toBe(code);

  const question = page
    .waitForEvent('dialog')
    .then(async (dialog) => [dialog.message(), await dialog.dismiss()]);
  await click(page, 'Sign out');
  expect((await question)[0]).toContain('lose the account');
  await click(page, 'I have saved it');
  await page.locator('#backup').waitFor({ state: 'hidden' });
  expect((await record(page)).code).toBeUndefined();

  await wipe();
  await recover(page, saved);
  await shows(page, '100 credits');
  const tab = await page.context().newPage();
  await tab.goto(url);
  await shows(tab, '100 credits');
  await click(page, 'Sign out');
  for (const one of [page, tab]) await shows(one, 'Already have one?');

  // A tab that was opened before another one got a key must not replace that key.
  await recover(page, saved);
  await shows(page, '100 credits');
  await recover(tab, UNUSED_CODE);
  await shows(tab, 'the key of another account');
  await page.reload();
  await shows(page, '100 credits');
});

test('a code that is not saved survives damage to its key, and a sign-out in an older tab', async () => {
  const { page } = await device({ hasPrf: false });
  const tab = await page.context().newPage();
  await tab.goto(url);
  await shows(tab, 'Already have one?');
  await page.bringToFront();
  await openAccount(page, 'emil');
  await shows(page, '100 credits');
  const code = await codeOf(page);

  await recover(tab, UNUSED_CODE);
  await shows(tab, 'the key of another account');
  const outcome = Promise.race([
    tab.waitForEvent('dialog').then((dialog) => dialog.dismiss().then(() => dialog.message())),
    tab.waitForEvent('load').then(() => 'signed out'),
  ]);
  await click(tab, 'Sign out');
  expect.soft(await outcome).toContain('lose the account');

  await record(page, { privateKey: {} });
  await page.reload();
  await page.getByText(/100 credits|is damaged/).waitFor();
  expect(await page.locator('#code').textContent()).toBe(code);
});

test('a memory that no longer fits does not lock the user out', async () => {
  const { page } = await device({ hasPrf: false });
  await openAccount(page, 'finn');
  await shows(page, '100 credits');
  const { memory } = JSON.parse(await page.evaluate('localStorage.memory'));
  const reloadWith = async (text: string) => {
    await page.evaluate((value) => localStorage.setItem('memory', value), text);
    await page.reload();
  };
  await reloadWith('of another program');
  await page.getByText(/100 credits|the option memory/).waitFor();
  expect.soft(await page.locator('#balance').textContent()).toBe('100');

  await reloadWith(formatMemory({ ...memory, beginning: memory.beginning - 1 }));
  await shows(page, 'begun anew');
  await page.reload();
  await page.getByText(/100 credits|begun anew/).waitFor();
  expect(await page.locator('#balance').textContent()).toBe('100');
});

test('a security key that gives its secret only at a second prompt works, even with blocked storage', async () => {
  const { page, passkeys } = await device({ transport: 'usb', hasPrf: false, hasHmacSecret: true });
  await page.addInitScript(() => {
    for (const name of ['indexedDB', 'localStorage', 'sessionStorage'])
      Object.defineProperty(globalThis, name, {
        get() {
          throw new DOMException('blocked', 'SecurityError');
        },
      });
  });
  await page.reload();
  await openAccount(page, 'cleo');
  await shows(page, '100 credits');
  await shows(page, 'only on this device');
  await shows(page, 'does not store your key');
  expect((await passkeys()).map(({ signCount }) => signCount)).toEqual([2]);
  await page.reload();
  await click(page, 'Use my passkey');
  await shows(page, '100 credits');

  // Without storage the prompt offers every passkey of the domain. The code of another one is not this user's.
  await page.evaluate(() => {
    PublicKeyCredential.prototype.getClientExtensionResults = () => ({
      prf: { results: { first: new ArrayBuffer(32) } },
    });
  });
  await click(page, 'Show my recovery code');
  await page.locator('#status.bad, #code:visible').waitFor();
  expect(await page.locator('#status').innerText()).toContain('another account');
});

test('at an IP address the page says why passkeys do not work, and a key without an account is pointed out', async () => {
  const { page } = await device({}, url.replace('localhost', '127.0.0.1'));
  await click(page, 'Use my passkey');
  await shows(page, 'not an IP address');
  await recover(page, UNUSED_CODE);
  await shows(page, 'has no account here');
  await click(page, 'Sign out');
  await shows(page, 'Already have one?');
  await openAccount(page, 'dora');
  await shows(page, 'You have no passkey');
  await shows(page, '100 credits');
});
