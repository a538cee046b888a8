// anna signs three times under one name. ben has a new nonce each time, and tries to compute her share from her parts.
import { cpSync } from 'node:fs';
import { ed25519 } from '@noble/curves/ed25519.js';
import { bytesToHex, bytesToNumberLE, concatBytes, hexToBytes } from '@noble/curves/utils.js';
import { sha512 } from '@noble/hashes/sha2.js';
import { shake256 } from '@noble/hashes/sha3.js';
import { expect, test } from 'vitest';
import { keygenSeed } from '../../../../examples/signing/exchange.ts';
import { sign } from '../../../../examples/signing/sign.ts';
import { temporaryFolder } from '../../../kit/folder.ts';
import { cosign } from './cosigner.ts';
import { attemptOf, bytes, dealtShares, identities } from './parties.ts';

const { Point } = ed25519;
const { Fn } = Point;
const shares = dealtShares();
const people = identities();
const sameAttempt = () => attemptOf(shares, ['anna', 'ben'], people, 'one name');

const scalarOf = (data: Uint8Array) => Fn.create(bytesToNumberLE(data));
const hash = (tag: string, ...parts: Uint8Array[]) =>
  sha512(concatBytes(bytes(`FROST-ED25519-SHA512-v1${tag}`), ...parts));

/** anna's part is hidingNonce + bindingNonce · rho + share · factor. */
function equationOf({ message, offers, parts }) {
  const key = hexToBytes(shares.ben.publicKey);
  const xOf = ({ identifier }) => scalarOf(hexToBytes(identifier));
  const sorted = offers.toSorted((a, b) => (xOf(a) < xOf(b) ? -1 : 1));
  const listHash = hash(
    'com',
    ...sorted.flatMap(({ identifier, hiding, binding }) => [hexToBytes(identifier), hiding, binding]),
  );
  const rhoOf = ({ identifier }) =>
    scalarOf(hash('rho', key, hash('msg', message), listHash, hexToBytes(identifier)));
  const pointOf = (offer) =>
    Point.fromBytes(offer.binding).multiply(rhoOf(offer)).add(Point.fromBytes(offer.hiding));
  const [anna, ben] = offers;
  const challenge = scalarOf(sha512(concatBytes(pointOf(anna).add(pointOf(ben)).toBytes(), key, message)));
  const lagrange = Fn.div(xOf(ben), Fn.sub(xOf(ben), xOf(anna)));
  return { rho: rhoOf(anna), factor: Fn.mul(challenge, lagrange), part: scalarOf(parts.get('anna')) };
}

/** Solves three equations as if they had the same nonces. */
async function rob(victim, texts: string[]) {
  const seen = [];
  for (const message of texts.map(bytes)) {
    const attempt = sameAttempt();
    const group = await attempt.join('ben');
    const [transcript] = await Promise.all([cosign(group, shares.ben, message), victim(attempt, message)]);
    seen.push(transcript);
    await group.close();
  }
  const [first, ...later] = seen.map(equationOf);
  const [a, b] = later.map(({ rho, factor, part }) => ({
    rho: rho - first.rho,
    factor: factor - first.factor,
    part: part - first.part,
  }));
  const guess = Fn.div(
    Fn.create(a.part * b.rho - b.part * a.rho),
    Fn.create(a.factor * b.rho - b.factor * a.rho),
  );
  return {
    isStolen: bytesToHex(Fn.toBytes(guess)) === shares.anna.secret,
    nonces: new Set(seen.map(({ offers }) => bytesToHex(offers[0].hiding))).size,
  };
}

async function signSeeded(group, message: Uint8Array, seed: Uint8Array) {
  const stream = shake256.create().update(concatBytes(seed, bytes(group.digest), message));
  await cosign(group, shares.anna, message, () => stream.xof(32));
  await group.close();
}

const SAME = ['pay 1', 'pay 1', 'pay 1'];

test('control: a seed gives the share away, although it is hashed with group and message', async () => {
  const seed = crypto.getRandomValues(new Uint8Array(32));
  const victim = async ({ join }, message) => signSeeded(await join('anna'), message, seed);
  expect(await rob(victim, SAME)).toEqual({ isStolen: true, nonces: 1 });
});

test('control: keygenSeed gives the share away if the storage is restored', async () => {
  const backup = temporaryFolder();
  const first = await sameAttempt().join('anna', { storage: backup });
  await keygenSeed(first);
  await first.close({ timeoutMs: 0 });
  async function victim({ join }, message) {
    const storage = temporaryFolder();
    cpSync(backup, storage, { recursive: true });
    const group = await join('anna', { storage });
    await signSeeded(group, message, await keygenSeed(group));
  }
  expect(await rob(victim, SAME)).toEqual({ isStolen: true, nonces: 1 });
});

test.each([[SAME], [['pay 1', 'pay 2', 'pay 3']]])(
  'sign keeps the share, for the messages %j',
  async (texts) => {
    const victim = ({ optionsOf }, message) => sign({ ...optionsOf('anna'), message });
    expect(await rob(victim, texts)).toEqual({ isStolen: false, nonces: 3 });
  },
);
