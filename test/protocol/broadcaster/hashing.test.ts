// The bytes of packets, and that a runtime's own arithmetic changes none.
import { createHash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { Committee } from '../../../src/base/committee/committee.ts';
import { HASHING } from '../../../src/host/platform/node-crypto.ts';
import { PORTABLE_HASHING } from '../../../src/protocol/broadcaster/hashing.ts';
import { MemberDriver } from '../../../src/protocol/broadcaster/member-driver.ts';
import { transcriptOf } from './transcript.mjs';
import { wireOf } from './wire.ts';

const hex = (bytes) => Buffer.from(bytes).toString('hex');
const sha256 = (bytes) => createHash('sha256').update(bytes).digest();

describe.each([
  ['portable', PORTABLE_HASHING],
  ['native', HASHING],
])('with %s arithmetic', (_, hashing) => {
  test('a packet with one vote has under 64 bytes', () => {
    const wire = wireOf({}, hashing);
    const messages = [{ sender: 2, instance: 5, body: { kind: 'echo', digest: new Uint8Array(32).fill(7) } }];
    const [packet] = wire.encode({ tick: 3, echoedTick: 2 ** 32 + 4, messages });
    const tags = ['quorumcast/broadcaster-name/3 test', 'quorumcast/broadcaster/3 4 1 65536 16777216 test'];
    expect(tags.map((text) => hex(sha256(text).subarray(0, 4)))).toEqual(['1a078a11', '290fe725']);
    expect(hex(packet)).toBe(
      `03 1a078a11 290fe725 01 02 000000000005 ${'07'.repeat(32)} 0000000003 0100000004 d747b674`.replaceAll(
        ' ',
        '',
      ),
    );
    expect([packet.length, Buffer.from(packet).readUInt32BE(59)]).toEqual([
      63,
      crc32(packet.subarray(0, 59)),
    ]);
    expect(wire.decode(packet)).toEqual({ tick: 3, echoedTick: 2 ** 32 + 4, messages });
  });
});

const filled = (length, byte) => new Uint8Array(length).fill(byte);

test.each([
  ['00', { kind: 'initial', payload: filled(2, 9) }, '00000002 0909'],
  ['02', { kind: 'ready', digest: filled(32, 7) }, '07'.repeat(32)],
  ['03', { kind: 'done', digest: filled(32, 7) }, '07'.repeat(32)],
  ['04', { kind: 'pull', digest: filled(32, 7) }, '07'.repeat(32)],
  ['05', { kind: 'payload', payload: filled(0, 0) }, '00000000'],
  [
    '06',
    { kind: 'shard', digest: filled(32, 7), length: 4, proof: filled(96, 8), shard: filled(2, 9) },
    `${'07'.repeat(32)} 00000004 ${'08'.repeat(96)} 0909`,
  ],
  ['07', { kind: 'status', horizon: 258, yours: 3, asks: true }, '000000000102 000000000003 01'],
  ['08', { kind: 'fetch', count: 3, wantsBytes: true }, '0003 01'],
  ['09', { kind: 'piece', count: 3, bytes: filled(2, 9) }, '0003 00000002 0909'],
  ['0a', { kind: 'hash', count: 3, hash: filled(32, 7) }, `0003 ${'07'.repeat(32)}`],
  ['0b', { kind: 'gone', count: 3 }, '0003'],
  ['0c', { kind: 'ping' }, ''],
  ['0d', { kind: 'pong' }, ''],
])('the bytes of a message with the tag %s', (tag, body, fields) => {
  const wire = wireOf({ committee: new Committee(7, 2), payloadBytes: 70_000 });
  const messages = [{ sender: 6, instance: 2 ** 40 + 5, body }];
  const [packet] = wire.encode({ messages });
  expect(hex(packet.subarray(9, -14))).toBe(`${tag} 06 010000000005 ${fields}`.replaceAll(' ', ''));
  expect(wire.decode(packet).messages).toEqual(messages);
});

test.each([
  [2, 0],
  [4, 1],
  [5, 1],
  [9, 2],
])('%i members, of which %i may lie, send and deliver the same with either arithmetic', (n, f) => {
  const [portable, native] = [PORTABLE_HASHING, HASHING].map((hashing) =>
    transcriptOf(new Committee(n, f), (options) => new MemberDriver(options, hashing), n),
  );
  expect([portable.deliveries, portable.hash]).toEqual([89 * n, native.hash]);
});
