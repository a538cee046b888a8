// The portable cipher joins ChaCha20 and Poly1305 itself, so it is compared with OpenSSL.
import { expect, test } from 'vitest';
import { bytesEqual } from '../../src/base/bytes.ts';
import { Prng } from '../../src/base/prng.ts';
import { portableCipher, TAG_BYTES } from '../../src/group/links/cipher.ts';
import { nativeCipher } from '../../src/group/platforms/node-ciphers.ts';

const KEY = new Prng(1).bytes(32);

test('gives the bytes of OpenSSL at every padding, also after longer texts, and in arrays of their own', () => {
  const prng = new Prng(2);
  const results = [70_000, 65_950, 65_535, ...Array(131).keys()].map((length) => {
    const [counter, associated] = [length * 2 ** 30, prng.bytes(prng.below(70))];
    const text = prng.bytes(1 + length + TAG_BYTES).subarray(1);
    const [plain, expected] = [text.slice(0, length), text.slice()];
    nativeCipher.seal(KEY, counter, associated, expected);
    portableCipher.seal(KEY, counter, associated, text);
    expect(bytesEqual(text, expected), `${length} bytes`).toBe(true);
    return [portableCipher.open(KEY, counter, associated, text), plain];
  });
  for (const [opened, plain] of results) expect(bytesEqual(opened, plain)).toBe(true);
});

test('refuses every changed byte, every shorter text, and another counter', () => {
  const packet = new Uint8Array(50);
  portableCipher.seal(KEY, 1, packet.subarray(0, 10), packet.subarray(10));
  const open = (bytes, counter = 1) =>
    portableCipher.open(KEY, counter, bytes.subarray(0, 10), bytes.subarray(10));
  expect([open(packet), open(packet, 2)]).toEqual([new Uint8Array(24), undefined]);
  for (const [at, byte] of packet.entries())
    expect([open(packet.with(at, byte ^ 1)), open(packet.subarray(0, at))]).toEqual([undefined, undefined]);
});
