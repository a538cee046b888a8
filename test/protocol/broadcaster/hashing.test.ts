// The bytes of packets, and that a runtime's own arithmetic changes none.
import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { Committee } from '../../../src/base/committee/committee.ts';
import { HASHING } from '../../../src/host/platform/node-crypto.ts';
import { PORTABLE_HASHING } from '../../../src/protocol/broadcaster/hashing.ts';
import { MemberDriver } from '../../../src/protocol/broadcaster/member-driver.ts';
import { PacketCodec } from '../../../src/protocol/broadcaster/packet.ts';
import { settingsOf } from '../../../src/protocol/broadcaster/settings.ts';
import { transcriptOf } from './transcript.mjs';

const hex = (bytes) => Buffer.from(bytes).toString('hex');
const sha256 = (bytes) => createHash('sha256').update(bytes).digest();

describe.each([
  ['portable', PORTABLE_HASHING],
  ['native', HASHING],
])('with %s arithmetic', (_, hashing) => {
  const committee = new Committee(4, 1);
  const { limits, digest } = settingsOf({ committee, self: 0, send() {}, onDeliver() {}, onGap() {} });
  const codec = new PacketCodec({ committee, limits, epoch: 1 }, digest, hashing);
  const body = { kind: 'echo', digest: new Uint8Array(32).fill(7) };
  const messages = [{ kind: 'instance', sender: 2, instance: 5, body }];
  const BODY = `00000001 0001 02 0002 0000000000000005 01 ${'07'.repeat(32)}`;
  const covered = (packet) =>
    Buffer.concat([sha256('quorumcast/broadcaster/1 4 1 65536'), packet.subarray(0, -4)]);

  test('a packet of version 1 offers version 2', () => {
    const [packet] = codec.encode({ tick: 3, echoedTick: 4, messages, isCurrent: false, takesShards: true });
    expect(hex(packet)).toBe(`01 0001000000000003 0000000000000004 ${BODY} 1f2aa2c5`.replaceAll(' ', ''));
    expect(hex(packet.subarray(-4))).toBe(hex(sha256(covered(packet)).subarray(0, 4)));
    expect(codec.decode(packet)).toEqual({
      tick: 3,
      echoedTick: 4,
      messages,
      isCurrent: true,
      takesShards: false,
    });
  });

  test('a packet of version 2 with one vote has 64 bytes', () => {
    const given = { tick: 3, echoedTick: 4, messages, isCurrent: true, takesShards: true };
    const [packet] = codec.encode(given);
    expect(hex(packet)).toBe(`02 ${BODY} 01 00000003 00000004 01c80f55`.replaceAll(' ', ''));
    expect([packet.length, Buffer.from(packet).readUInt32BE(60)]).toEqual([64, crc32(covered(packet))]);
    expect(codec.decode(packet)).toEqual(given);
  });

  test('ticks that outgrow version 2 go in version 1', () => {
    const [packet] = codec.encode({ tick: 2 ** 32, echoedTick: 4, messages, isCurrent: true });
    expect([packet[0], codec.decode(packet).tick]).toEqual([1, 2 ** 32]);
  });
});

test.each([
  [2, 0],
  [4, 1],
  [5, 1],
  [9, 2],
])('%i members, of which %i may lie, send and deliver the same with either arithmetic', (n, f) => {
  const [portable, native] = [PORTABLE_HASHING, HASHING].map((hashing) =>
    transcriptOf(new Committee(n, f), (options) => new MemberDriver(options, undefined, hashing), n),
  );
  expect([portable.deliveries, portable.hash]).toEqual([89 * n, native.hash]);
});
