// Whichever SHA-256 a broadcaster takes, its packets and callbacks are those of 0.12.0.
import { describe, expect, test } from 'vitest';
import { Committee } from '../../../src/base/committee/committee.ts';
import { HASHING } from '../../../src/host/platform/node-crypto.ts';
import { PORTABLE_HASHING } from '../../../src/protocol/broadcaster/hashing.ts';
import { MemberDriver } from '../../../src/protocol/broadcaster/member-driver.ts';
import { transcriptOf } from './transcript.mjs';

describe.each([
  ['portable', PORTABLE_HASHING],
  ['native', HASHING],
])('with the %s hash', (_, hashing) => {
  // These hashes were computed with 0.12.0.
  test.each([
    [2, 0, '64ba1040207cc287'],
    [4, 1, 'afb7a25ef521b4fe'],
    [5, 1, 'b7327b2dc78823b3'],
    [9, 2, 'f3e5ccb03bc6cbb1'],
  ])('%i members, of which %i may lie, send and deliver what they always did', (n, f, hash) => {
    const makeMember = (options) => new MemberDriver(options, undefined, hashing);
    expect(transcriptOf(new Committee(n, f), makeMember, n)).toEqual({ deliveries: 89 * n, hash });
  });
});
