import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { fromHex, toHex } from '../../../../../src/base/bytes.ts';
import { invitationOf } from '../../../../../src/group/lobby/invitation.ts';
import { decodeHello } from '../../../../../src/group/lobby/table/hello.ts';
import {
  commitmentOf,
  decodeCodeMessage,
  digitsOf,
  encodeCodeMessage,
  LEFT_OUT,
  signCodeMessage,
  subjectOf,
} from '../../../../../src/group/lobby/table/short-codes/messages.ts';
import { keyNamed } from '../../../../../src/keys/key.ts';

const key = keyNamed('host');
const invitation = invitationOf(new Uint8Array(16).fill(7), fromHex(key.publicKey));
const [listId, subject, nonce] = ['ab'.repeat(20), '11'.repeat(32), '22'.repeat(32)];
const MESSAGES = [
  { kind: 'commit', subject, place: 3, commitment: nonce },
  { kind: 'round', subject, commitments: [nonce, LEFT_OUT] },
  { kind: 'reveal', subject, nonces: [nonce] },
  { kind: 'request', subject, nonces: [] },
];
const bytesOf = async (message) =>
  'nonces' in message ? encodeCodeMessage(message) : signCodeMessage(invitation, key, message);
const hashOf = (label, hex) =>
  createHash('sha256').update(`quorumcast/lobby/1/${label}\0`).update(hex, 'hex').digest();

test('version 1 has these messages', async () => {
  expect((await Promise.all(MESSAGES.map(bytesOf))).map(toHex)).toMatchInlineSnapshot(`
    [
      "0601011111111111111111111111111111111111111111111111111111111111111111032222222222222222222222222222222222222222222222222222222222222222cc60a9a711eef29be0efd68f7e2b515adf9e590530cefe6c50d052f6e85756460b4db81ca348639444c7ba758b04707d70c388a17c3433c30773c5b2f0913400",
      "0601021111111111111111111111111111111111111111111111111111111111111111022222222222222222222222222222222222222222222222222222222222222222000000000000000000000000000000000000000000000000000000000000000076825b3a70a9bc5c2d1bec490eef07d597d8888fae5e5ac4832727e7b3536781438ff808b2c00b5e61b8ea58c1439dbd63f26bc5508a0fa64baa5070aaeb8206",
      "0601031111111111111111111111111111111111111111111111111111111111111111012222222222222222222222222222222222222222222222222222222222222222",
      "060104111111111111111111111111111111111111111111111111111111111111111100",
    ]
  `);
});

test('version 1 derives what the reference says', () => {
  const derived = [
    subjectOf(listId),
    subjectOf(listId, { name: 'Z', publicKey: key.publicKey }),
    commitmentOf(subject, nonce),
    digitsOf(subject, [nonce, subject]),
  ];
  expect(derived).toEqual([
    hashOf('table-code-subject', listId).toString('hex'),
    hashOf('table-code-subject', `${listId}${key.publicKey}00015a`).toString('hex'),
    hashOf('table-code-commit', subject + nonce).toString('hex'),
    `${hashOf('table-code', subject + nonce + subject).readUIntBE(0, 6) % 1e6}`.padStart(6, '0'),
  ]);
  expect(derived).toMatchInlineSnapshot(`
    [
      "0799a70de39d6d3159ee524603642aea07dcab284b89eebdbda059f4eb905b44",
      "937e4760f3cc6d92e186c184da7623e9728bc392c1f6c3f914c195e9d5759769",
      "b018392823ee1a6c99509f3288150ad6f30c25740728e9cba1a9390967bd059d",
      "564437",
    ]
  `);
});

test.each(MESSAGES)('a $kind has one encoding, and is no hello', async (message) => {
  const bytes = await bytesOf(message);
  expect([decodeCodeMessage(bytes), decodeHello(bytes)]).toEqual([message, undefined]);
  const cut = Array.from(bytes, (_, length) => bytes.subarray(0, length));
  const others = [Uint8Array.of(...bytes, 0), bytes.with(0, 7), bytes.with(1, 2), bytes.with(2, 5)];
  expect([...cut, ...others].filter(decodeCodeMessage)).toEqual([]);
});

test('a message has at most one value for each seat, and one for a newcomer', () => {
  const withNonces = (count) =>
    encodeCodeMessage({ kind: 'reveal', subject, nonces: Array(count).fill(nonce) });
  expect([33, 34].map((count) => decodeCodeMessage(withNonces(count))?.nonces.length)).toEqual([
    33,
    undefined,
  ]);
});
