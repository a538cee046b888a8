import { inspect } from 'node:util';
import { expect, test } from 'vitest';
import { fromHex } from '../../src/base/bytes.ts';
import { generateKey, loadKey } from '../../src/keys/key.ts';
import { verifySignature } from '../../src/keys/platform-crypto.ts';
import { signWith } from '../../src/keys/sign.ts';

const MESSAGE = Uint8Array.of(1, 2, 3);

test('a key that was saved and loaded signs for the same public key', async () => {
  const key = generateKey();
  const signature = fromHex(await signWith(loadKey(key.save()), MESSAGE));
  expect(await verifySignature(fromHex(key.publicKey), MESSAGE, signature)).toBe(true);
  expect(await verifySignature(fromHex(key.publicKey), MESSAGE.subarray(1), signature)).toBe(false);
});

test('the secret appears neither in a log nor in JSON', () => {
  const key = generateKey();
  expect(inspect(key, { showHidden: true }) + JSON.stringify(key)).not.toContain(JSON.parse(key.save()).seed);
});

test('a key that returns no signature is refused', async () => {
  const key = { ...generateKey(), sign: () => new Uint8Array(63) };
  await expect(signWith(key, MESSAGE)).rejects.toMatchObject({ code: 'ERR_USAGE' });
});
