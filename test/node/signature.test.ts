import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ed25519 } from '@noble/curves/ed25519.js';
import { bytesToNumberLE, hexToBytes, numberToBytesLE } from '@noble/curves/utils.js';
import { describe, expect, test } from 'vitest';
import { toHex } from '../../src/base/bytes.ts';
import { isWeakKey, isWeakSignature, portableCrypto } from '../../src/base/crypto/ed25519.ts';
import {
  parseClusterDefinition,
  serializeClusterDefinition,
} from '../../src/clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../src/clusters/host/membership/definition/init.ts';
import {
  requireSignatures,
  signCluster,
  verifySignatures,
  withoutWeakSignatures,
} from '../../src/clusters/host/membership/definition/signatures.ts';
import { makeCard, parseCard, serializeCard } from '../../src/clusters/host/membership/identity/card.ts';
import { Identity } from '../../src/clusters/host/membership/identity/identity.ts';
import { hasPrimeOrder } from '../../src/host/signatures/prime-order.ts';
import { nativeCrypto } from '../../src/host/signatures/signature.ts';
import { createNode } from '../../src/index.ts';
import { temporaryFolder } from '../kit/cli.ts';
import {
  cancelling,
  KEY,
  L,
  MESSAGE,
  NONCE,
  NONCE_POINT,
  Point,
  SEED,
  SMALL,
  signed,
  TORSION,
} from '../kit/ed25519-vectors.ts';

const NEUTRAL = Point.ZERO.toBytes();

describe.each([
  ['every version of Node', nativeCrypto],
  ['browsers', portableCrypto],
])('one rule in %s', (_, { verify: verifyBytes, keyPair }) => {
  test('accepts what RFC 8032 signs, with any nonce, for that message alone', () => {
    for (const signature of [ed25519.sign(MESSAGE, SEED), signed(NONCE_POINT.toBytes(), NONCE)]) {
      expect(verifyBytes(KEY.toBytes(), MESSAGE, signature)).toBe(true);
      expect(verifyBytes(KEY.toBytes(), Buffer.from('pay 20'), signature)).toBe(false);
    }
  });

  test('derives the key and the signature of RFC 8032', () => {
    const { publicKey, sign } = keyPair(SEED);
    expect([publicKey, sign(MESSAGE)]).toEqual([KEY.toBytes(), ed25519.sign(MESSAGE, SEED)]);
  });

  test.each(SMALL.map(toHex))('refuses %s as a key and as R', (hex) => {
    const point = hexToBytes(hex);
    const r = NONCE_POINT.toBytes();
    const message = cancelling(r, point);
    expect(verifyBytes(point, message, signed(r, NONCE, point, message, 0n))).toBe(false);
    expect(verifyBytes(KEY.toBytes(), MESSAGE, signed(point, 0n))).toBe(false);
    expect([isWeakKey(point), isWeakSignature(signed(point, 0n))]).toEqual([true, true]);
  });

  test.each(TORSION.filter((point) => !point.is0()).map((point) => point.toHex()))(
    'refuses a key and an R of mixed order with %s, which a verifier with cofactor accepts',
    (hex) => {
      const key = KEY.add(Point.fromHex(hex)).toBytes();
      const message = cancelling(NONCE_POINT.toBytes(), key);
      const mixedR = signed(NONCE_POINT.add(Point.fromHex(hex)).toBytes(), NONCE);
      for (const [publicKey, text, signature] of [
        [key, message, signed(NONCE_POINT.toBytes(), NONCE, key, message)],
        [KEY.toBytes(), MESSAGE, mixedR],
      ]) {
        expect(ed25519.verify(signature, text, publicKey)).toBe(true);
        expect(verifyBytes(publicKey, text, signature)).toBe(false);
      }
    },
  );

  test('refuses an S that is not reduced, a key that is no point, and wrong lengths', () => {
    const good = ed25519.sign(MESSAGE, SEED);
    const large = Buffer.concat([
      good.subarray(0, 32),
      numberToBytesLE(bytesToNumberLE(good.subarray(32)) + L, 32),
    ]);
    expect(isWeakSignature(large)).toBe(true);
    for (const signature of [large, good.subarray(1), new Uint8Array(0)])
      expect(verifyBytes(KEY.toBytes(), MESSAGE, signature)).toBe(false);
    for (const key of [numberToBytesLE(2n, 32), KEY.toBytes().subarray(1), new Uint8Array(0)])
      expect(verifyBytes(key, MESSAGE, good)).toBe(false);
  });
});

test('the check of keys by X25519 gives the same verdicts, for any bytes', () => {
  const random = Array.from({ length: 64 }, (_, at) => createHash('sha256').update(`key ${at}`).digest());
  const keys = [
    ...SMALL,
    ...TORSION.map((point) => KEY.add(point).toBytes()),
    KEY.negate().toBytes(),
    ...random,
  ];
  expect(keys.map(hasPrimeOrder)).toEqual(keys.map((key) => !isWeakKey(key)));
});

describe('cards and definitions', () => {
  const identity = new Identity('acme', SEED);
  const card = makeCard(identity, ['127.0.0.1:7400']);
  const good = signCluster(initCluster([card], { name: 'weak' }), identity);
  const statement = Buffer.concat([Buffer.from('quorumcast/cluster-signature/1\0'), good.digest]);
  const weakSignature = signed(NEUTRAL, 0n, KEY.toBytes(), statement);
  const weak = good.withSignature('acme', weakSignature);

  test('a card for which anybody can sign is refused', () => {
    const open = { ...card, publicKey: toHex(NEUTRAL), signature: toHex(NEUTRAL) + '00'.repeat(32) };
    expect(() => initCluster([open], { name: 'weak' })).toThrow('the key of card "acme" is weak');
    expect(() => parseCard(serializeCard(open), 'acme.card.json')).toThrow(
      'acme.card.json: the key of card "acme" is weak',
    );
  });

  test('a weak signature or key in a definition is named', () => {
    expect(verifySignatures(weak).invalid).toEqual(['acme']);
    expect(() => requireSignatures(weak)).toThrow('weak or damaged signature of acme');
    const text = serializeClusterDefinition(good).replace(card.publicKey, toHex(NEUTRAL));
    expect(() => requireSignatures(parseClusterDefinition(text, 'cluster.json'))).toThrow(
      'weak or damaged key for acme',
    );
  });

  test('a correction replaces weak approvals, keeps the others, and leaves other definitions alone', () => {
    const [one, two] = [identity.sign(MESSAGE), identity.sign(statement)];
    const stored = good.withApproval('a', weakSignature).withApproval('b', one);
    const corrected = withoutWeakSignatures(stored, good.withApproval('a', two));
    expect(Object.fromEntries(corrected.approvals)).toEqual({ a: two, b: one });
    expect(withoutWeakSignatures(good, good)).toBeUndefined();
    expect(withoutWeakSignatures(weak, initCluster([card], { name: 'other' }))).toBeUndefined();
  });

  test('a correctly signed file replaces a stored definition with a weak signature, and the log stays', async () => {
    const dataDir = temporaryFolder();
    const start = (cluster) => createNode({ cluster, identity, dataDir, listen: '127.0.0.1:0' });
    const first = await start(good);
    await first.broadcast('before');
    await first.close();
    const path = join(dataDir, 'epoch-1.json');
    const original = readFileSync(path, 'utf8');
    // The releases that accepted such a signature wrote neither of these fields.
    const { checksum: _, member: __, ...released } = JSON.parse(original);
    writeFileSync(
      path,
      JSON.stringify(released).replace(toHex(good.signatures.get('acme')), toHex(weakSignature)),
    );

    await expect(start(weak)).rejects.toMatchObject({
      code: 'ERR_CLUSTER_UNSIGNED',
      message: expect.stringContaining('signature of acme'),
    });
    const second = await start(signCluster(weak, identity));
    const { seq } = await second.broadcast('after');
    await second.close();
    expect(seq).toBe(2);
    expect(JSON.parse(readFileSync(path, 'utf8'))).toEqual({ ...released, checksum: expect.any(String) });
    await (await start(good)).close();
  });
});
