// Computed with 0.6.0. Users' ids, and pages and members of different releases, depend on these. Never change them.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { portableSha256 } from '../../../../src/base/crypto/digest.ts';
import { pseudonymOfName } from '../../../../src/clusters/machine/users/named-user.ts';
import { loadUserIds } from '../../../../src/clusters/server/sign-in/ids.ts';
import { checkSignIn } from '../../../../src/clusters/server/sign-in/settings.ts';
import { keyNamed } from '../../../../src/keys/key.ts';
import { signInBytes, signInNonce } from '../../../../src/proof/sign-in.ts';
import { temporaryFolder } from '../../../kit/folder.ts';

const SECRET = '000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f';
const ISSUER = 'https://login.acme.example';
const ANNA = {
  fingerprint: '404ec5095dd52cf80b72bb9841e8ee6c',
  pseudonym: '8c57e8768666d258d381e25703bcbdb6',
};
const ZOE = {
  fingerprint: '23266ca93781b525c7316f0b13f9005c',
  pseudonym: '129cab3ee7ef683c48c0dec99603dafc',
};
const CLIENT = '5f62e56a15c8ede281019b3d5686f29ddd79a64738d536007298d2b8f8d054bb';
const NONCE = '8c20a3e463b32ff0b488d0f357440a9ee5c03a8840b9038f6c4b7aec32534aa2';
const SIGNATURE =
  'a511d8a7ffe0ecd68bfeed4cbf1c9dde2aec39575cf9291c89533e6d83e6505e2ca1a7754e4a2c9a013deb5dc606b97824afae2fbe3804a86cf07693ca242402';

test.each([
  [{}, 'anna-17', ANNA],
  [{ issuer: 'https://moved.acme.example', firstIssuer: ISSUER }, 'anna-17', ANNA],
  [{ subjectClaim: 'oid' }, 'Zoë "Z" 李', ZOE],
])('the settings %j give %s the id and the fingerprint of the vector', async (changed, subject, expected) => {
  const secretFile = join(temporaryFolder(), 'users.secret');
  writeFileSync(secretFile, SECRET, { mode: 0o600 });
  const settings = { issuer: ISSUER, audience: 'page', secretFile, roles: { '*': [] }, ...changed };
  const { fingerprint, pseudonymOf } = await loadUserIds(checkSignIn(settings));
  expect({ fingerprint, pseudonym: pseudonymOf(subject) }).toEqual(expected);
});

test('a sign-in has the nonce and the signature of the vector', async () => {
  const binding = { log: 'example-log', member: 'acme', client: CLIENT, salt: '5'.repeat(32) };
  expect(signInNonce(portableSha256, binding)).toBe(NONCE);
  const signed = signInBytes(portableSha256, 'header.claims.signature');
  expect(toHex(await keyNamed('anna').sign(signed))).toBe(SIGNATURE);
});

test('a named user of tests and of `dev` keeps its key and its id', () => {
  expect([keyNamed('anna').publicKey, pseudonymOfName('anna')]).toEqual([
    CLIENT,
    'f247107a91c23840a00c1be157dee0c2',
  ]);
});

test('the page on the format has these vectors', () => {
  const page = readFileSync(new URL('../../../../docs/clusters/formats/users.md', import.meta.url), 'utf8');
  for (const value of [SECRET, ...Object.values(ANNA), CLIENT, NONCE, SIGNATURE])
    expect(page).toContain(value);
});
