// The derivation, the recovery code, and authenticators that Chromium cannot play. Node has no IndexedDB, like a browser whose
// storage is blocked. test/system/browser/passkeys.test.ts covers storage.
import { readFileSync } from 'node:fs';
import { afterEach, expect, test, vi } from 'vitest';
import { portableCrypto } from '../../../src/base/crypto/ed25519.ts';
import { createKey, recoverKey, storedKey, unlockKey } from '../../../src/passkeys.ts';

// Computed with Python's hashlib and OpenSSL from the page on the format. Never change these.
const PRF = '000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f';
const PUBLIC_KEY = 'b070707a1f460accb8cb405ffec480c3c7321ce1deedee37119f08e1b1937d19';
const CODE = '053K-XE0J-V6YE-XGG0-C3R7-YV2Y-4SBN-01YA';
const CODE_OF_VERSION_2 = '093K-XE0J-V6YE-XGG0-C3R7-YV2Y-4SBW-MHRJ';

const [VERIFIED, BACKED_UP] = [0x04, 0x10];
const results = { first: Uint8Array.from(Buffer.from(PRF, 'hex')).buffer };
const failure = (name: string) => new DOMException('from the browser', name);
const denied = () => {
  throw new Error('Permission denied to access object');
};

/** A browser whose prompts end with these answers, in this order. */
function browser(...answers: (Error | { prf?: object; flags?: number; unreadable?: object })[]) {
  const prompts = [];
  const discarded = [];
  const prompt = (kind: string) => async (options) => {
    prompts.push({ kind, ...options.publicKey });
    const answer = answers.shift();
    if (answer instanceof Error) throw answer;
    const data = new Uint8Array(37).fill(answer.flags ?? VERIFIED, 32, 33).buffer;
    return {
      rawId: Uint8Array.of(0xfb, 0xff).buffer,
      response: kind === 'get' ? { authenticatorData: data } : { getAuthenticatorData: () => data },
      getClientExtensionResults: () => ({ prf: answer.prf }),
      ...answer.unreadable,
    };
  };
  vi.stubGlobal('location', { hostname: 'shop.example' });
  vi.stubGlobal('navigator', { credentials: { create: prompt('create'), get: prompt('get') } });
  vi.stubGlobal('PublicKeyCredential', { signalUnknownCredential: async (one) => discarded.push(one) });
  return { prompts, discarded, kinds: () => prompts.map(({ kind }) => kind) };
}
afterEach(() => vi.unstubAllGlobals());

test('a passkey and its recovery code give the key of the test vector', async () => {
  const { prompts } = browser({ prf: { results }, flags: VERIFIED | BACKED_UP }, { prf: { results } });
  const keys = [await createKey({ name: 'anna' }), await unlockKey(), await recoverKey(CODE)];
  expect(keys.map(({ passkey }) => passkey)).toEqual(['synced', 'device', 'none']);
  for (const key of keys) {
    expect([key.publicKey, key.recoveryCode(), key.isStored]).toEqual([PUBLIC_KEY, CODE, false]);
    const message = Uint8Array.of(1);
    expect(portableCrypto.verify(Buffer.from(PUBLIC_KEY, 'hex'), message, await key.sign(message))).toBe(
      true,
    );
    expect(JSON.stringify(key)).not.toContain(CODE);
  }
  for (const prompt of prompts) {
    expect(Buffer.from(prompt.extensions.prf.eval.first).toString()).toBe('quorumcast/passkey-input/1');
    expect((prompt.authenticatorSelection ?? prompt).userVerification).toBe('required');
  }
  expect(await storedKey()).toBeUndefined();
  const page = readFileSync(new URL('../../../docs/clusters/formats/passkeys.md', import.meta.url), 'utf8');
  for (const value of [PRF, PUBLIC_KEY, CODE]) expect(page).toContain(value);
});

test('a second passkey with the same name does not overwrite the first', async () => {
  const { prompts } = browser({ prf: { results } }, { prf: { results } });
  await createKey({ name: 'anna' });
  await createKey({ name: 'anna' });
  expect(prompts[0].user.id).not.toEqual(prompts[1].user.id);
});

test.each([
  ['promises PRF', { prf: { enabled: true } }],
  ['says nothing of PRF', {}],
  ['has not verified the user', { prf: { results: { first: new ArrayBuffer(32) } }, flags: 0 }],
  ['hides its data', { prf: { results }, unreadable: { response: { getAuthenticatorData: denied } } }],
  ['hides its extensions', { unreadable: { getClientExtensionResults: denied } }],
])('an authenticator that %s at the creation is asked again', async (_, first) => {
  const { prompts } = browser(first, { prf: { results: { first: [...Buffer.from(PRF, 'hex')] } } });
  expect((await createKey({ name: 'anna' })).publicKey).toBe(PUBLIC_KEY);
  expect(prompts[1]).toMatchObject({ kind: 'get', allowCredentials: [{ id: Uint8Array.of(0xfb, 0xff) }] });
});

test('a cancelled prompt makes no key, and the next click finishes the same passkey', async () => {
  const cancelled = failure('NotAllowedError');
  const { kinds } = browser(cancelled, { prf: { enabled: true } }, cancelled, { prf: { results } });
  for (const _ of [1, 2])
    await expect(createKey({ name: 'anna' })).rejects.toMatchObject({ reason: 'cancelled', retryable: true });
  expect((await createKey({ name: 'anna' })).publicKey).toBe(PUBLIC_KEY);
  expect(kinds()).toEqual(['create', 'create', 'get', 'get']);
});

test.each([
  ['an authenticator without PRF', [{ prf: { enabled: false } }], 1],
  ['an authenticator that never gives the promised PRF', [{ prf: { enabled: true } }, { prf: {} }], 1],
  ['an IP address', [failure('SecurityError')], 0],
])('%s gives a key with a recovery code, and leaves no useless passkey', async (_, answers, count) => {
  const { discarded } = browser(...answers);
  const key = await createKey({ name: 'anna' });
  expect(key.passkey).toBe('none');
  expect((await recoverKey(key.recoveryCode())).publicKey).toBe(key.publicKey);
  expect(discarded).toEqual(Array(count).fill({ rpId: 'shop.example', credentialId: '-_8' }));
});

test('unlocking never makes another key', async () => {
  await expect(unlockKey()).rejects.toMatchObject({ reason: 'unsupported' });
  browser(
    { prf: {} },
    { prf: { results }, flags: 0 },
    { prf: { results: { first: 'text' } } },
    failure('SecurityError'),
  );
  for (const _ of [1, 2, 3]) await expect(unlockKey()).rejects.toMatchObject({ reason: 'unsupported' });
  await expect(unlockKey()).rejects.toThrow('not an IP address');
});

test("a programmer's mistake is not taken for an authenticator without PRF", async () => {
  browser(failure('SecurityError'));
  for (const options of [
    { name: 'anna', domain: 'other.example' },
    {},
    { name: 'anna', passkeys: false },
    { name: 'anna', passkey: 'no' },
  ])
    await expect(createKey(options)).rejects.toMatchObject({ code: 'ERR_USAGE' });
});

test.each([
  CODE.toLowerCase().replaceAll('-', ''),
  `\ufeff ${CODE.replaceAll('-', '\r\n')}\u200b\n`,
  `“${CODE.replaceAll('-', '\u00a0–')}”.`,
  CODE.replaceAll('0', 'o').replaceAll('1', 'l'),
  CODE.replace(/\w/g, (character) => String.fromCharCode(character.charCodeAt(0) + 0xfee0)),
  `Your recovery code for Ledger: ${CODE} (keep it!) ${CODE}`,
])('the code is read from %j', async (text) => {
  expect((await recoverKey(text)).publicKey).toBe(PUBLIC_KEY);
});

test('every wrong character and every swap is noticed, and no error quotes the code', async () => {
  const plain = CODE.replaceAll('-', '');
  const slips = [...plain].flatMap((_, at) => [
    ...[...'0123456789ABCDEFGHJKMNPQRSTUVWXYZ'].map(
      (other) => plain.slice(0, at) + other + plain.slice(at + 1),
    ),
    plain.slice(0, at) + (plain[at + 1] ?? '') + plain[at] + plain.slice(at + 2),
  ]);
  for (const slip of slips.filter((text) => text !== plain))
    await expect(recoverKey(slip)).rejects.toThrow(/^this recovery code has a typing mistake$/);
  const other = (await createKey({ name: 'ben', passkey: false })).recoveryCode();
  for (const [text, complaint] of [
    ['', 'this text has 0'],
    [CODE.slice(0, -1), 'this text has 31'],
    [CODE_OF_VERSION_2, 'newer version'],
    [`${CODE} ${other}`, 'several'],
    [CODE.repeat(100), 'too long'],
  ])
    await expect(recoverKey(text)).rejects.toMatchObject({
      reason: 'invalid-code',
      message: expect.stringContaining(complaint),
    });
});
