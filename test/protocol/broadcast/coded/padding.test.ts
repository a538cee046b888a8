import { expect, test } from 'vitest';
import { portableSha256 } from '../../../../src/base/crypto/digest.ts';
import { ErasureCode } from '../../../../src/base/crypto/erasure/code.ts';
import { codingOf } from '../../../../src/protocol/broadcast/code-word.ts';
import { PayloadHasher } from '../../../../src/protocols.ts';

// A member that is given the payload encodes it with zeros, and would find another digest than one that decodes these shards.
test.each([
  { padding: 0, payload: Uint8Array.of(1, 2, 3, 4, 5) },
  { padding: 9, payload: undefined },
])('shards whose padding is $padding decode to $payload', ({ padding, payload }) => {
  const hasher = new PayloadHasher(portableSha256, new Uint8Array(32));
  const [code, padded] = [new ErasureCode(3, 7), new ErasureCode(3, 7)];
  padded.encode = (bytes) => code.encode(Uint8Array.of(...bytes, padding));
  const word = codingOf(hasher, padded, 0, 1).encode(Uint8Array.of(1, 2, 3, 4, 5));
  const coding = codingOf(hasher, code, 0, 1);
  const shards = new Map([1, 4, 6].map((member) => [member, word.shardOf(member)]));
  expect([...shards].every(([member, shard]) => coding.holds(shard, member))).toBe(true);
  expect(coding.decode(shards)).toEqual({ payload });
});
