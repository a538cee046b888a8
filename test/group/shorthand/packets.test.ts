// Short packets. The vectors were computed from docs/reference/formats/shorthand.md, with OpenSSL.
import { expect, test } from 'vitest';
import { concatBytes, toHex } from '../../../src/base/bytes.ts';
import { Prng } from '../../../src/base/prng.ts';
import { portableCipher, TAG_BYTES } from '../../../src/group/links/cipher.ts';
import { SEALED_OVERHEAD_BYTES } from '../../../src/group/links/packet.ts';
import { NONE_HELD, openPacket, sealPacket } from '../../../src/group/links/sealed.ts';
import { runs } from '../../kit/runs.ts';

const DIRECTION = {
  cipher: portableCipher,
  key: new Uint8Array(32).fill(1),
  id: 0x0a0b0c0d0e0f,
};
const BARE = {
  counter: 300,
  state: 'active',
  isProbe: false,
  position: 258,
  unread: 5,
  newest: 7,
  held: NONE_HELD,
};
const FULL = { ...BARE, isProbe: true, held: new Uint8Array(16).fill(2) };
const DATA = Uint8Array.of(97, 98, 99);

test('a sign of life does not overwrite the packet with data that it overtakes', () => {
  const packet = sealPacket(DIRECTION, FULL, { number: 9, parts: [DATA] });
  const before = packet.slice();
  sealPacket(DIRECTION, BARE);
  expect(packet).toEqual(before);
});

test('the vector of an acknowledgement', () => {
  const packet = sealPacket(DIRECTION, BARE);
  expect(toHex(packet)).toBe('01050a0b0c0d0e0fac02b3f515718eeedfe228631442a498578431d2285d33');
  expect(openPacket(DIRECTION, packet, 0)).toMatchObject({ ...BARE, data: new Uint8Array(0) });
});

test('the vector of a packet with every field', () => {
  const packet = sealPacket(DIRECTION, FULL, { number: 9, parts: [DATA] });
  expect(toHex(packet)).toBe(
    '01050a0b0c0d0e0fac02abf515718ef0ea799f41a243cb969905cf4ab63f9379a6caff5a6d86b09538eb13ab3fa85f631c3a4c',
  );
  expect(openPacket(DIRECTION, packet, 0)).toMatchObject({ ...FULL, segment: 9, data: DATA });
});

test("a packet fits into packetBytes, whatever the peer's counter is", () => {
  const own = 2 ** 35 - 1;
  const report = { ...FULL, counter: own, position: own, unread: own, newest: Number.MAX_SAFE_INTEGER };
  expect(sealPacket(DIRECTION, report, { number: own, parts: [] }).length).toBeLessThanOrEqual(
    SEALED_OVERHEAD_BYTES,
  );
});

test('any authentic plaintext is discarded, or gives safe integers and a whole bitmap', () => {
  const prng = new Prng(1);
  const head = Uint8Array.of(1, 5, 0, 0, 0, 0, 0, 0, 1);
  for (let run = 0; run < runs(10_000); run += 1) {
    const text = prng.bytes(TAG_BYTES + prng.below(40)).map((byte) => (prng.chance(1, 2) ? 255 : byte));
    portableCipher.seal(DIRECTION.key, 1, head, text);
    const opened = openPacket(DIRECTION, concatBytes(head, text), 0);
    if (opened === undefined) continue;
    const { position, unread, newest, segment, held } = opened;
    expect([[position, unread, newest, segment].every(Number.isSafeInteger), held.length]).toEqual([
      true,
      16,
    ]);
  }
});
