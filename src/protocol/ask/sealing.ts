/**
 * Sealed answers. The *dealer* encrypts its answer with the secret of a polynomial, and puts each *holder's* point into a *box*,
 * encrypted to that holder's key for the round. Any n-2f of the holders' secret keys open it. `docs/design/ask.md` has the argument.
 *
 * Invariants:
 * - A box follows from its polynomial alone, and `unseal` builds it again. So it opens alike with all sets of keys, or with none.
 * - f points tell nothing about the secret.
 * - Two different answers, or one answer in two rounds, share neither salt nor polynomial.
 */

import { at } from '../../base/assert.ts';
import { bytesEqual, concatBytes, copyBytes } from '../../base/bytes.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';
import type { Sha256 } from '../../base/crypto/digest.ts';
import { shamirDeal, shamirRecover } from '../../base/crypto/shamir.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { type Entries, FIELD_BYTES } from '../rounds/codec.ts';

const TAGS = {
  key: encodeUtf8('quorumcast/group-ask-key/1\0'),
  salt: encodeUtf8('quorumcast/group-ask-salt/1\0'),
  seed: encodeUtf8('quorumcast/group-ask-seed/1\0'),
  box: encodeUtf8('quorumcast/group-ask-box/1\0'),
  pad: encodeUtf8('quorumcast/group-ask-pad/1\0'),
  text: encodeUtf8('quorumcast/group-ask-text/1\0'),
};

/** A text is padded with spaces to a multiple of this. */
export const BLOCK_BYTES = 256;
const SPACE = 0x20;
/** The exchange of a secret key with this point is its public key. [RFC 7748, section 6.1] */
const BASE_POINT = Uint8Array.from({ length: FIELD_BYTES }, (_, i) => (i === 0 ? 9 : 0));

/** A request for the X25519 results of one secret key with several public keys. A key of small order must give zeros. */
export interface Exchange {
  readonly secret: Uint8Array;
  readonly keys: readonly Uint8Array[];
}

/**
 * A function that yields its key exchanges and is resumed with their results. Its caller can thus compute them asynchronously,
 * as a browser's native code requires.
 */
export type Computation<Result> = Generator<readonly Exchange[], Result, readonly (readonly Uint8Array[])[]>;

/** What all members know of an open round. */
export interface SealScope {
  readonly committee: Committee;
  readonly sha256: Sha256;
  /** Binds every hash to the group and the topic. */
  readonly id: Uint8Array;
  /** The n-f holders with their public keys. */
  readonly holders: Entries<Uint8Array>;
}

export interface Sealed {
  /** Lets the dealer derive its polynomial again. Nobody else uses it. */
  readonly salt: Uint8Array;
  /** A public key, and an encrypted point for each holder. */
  readonly box: Uint8Array;
  /** The padded and encrypted answer. */
  readonly text: Uint8Array;
}

type Polynomial = ReturnType<typeof shamirRecover>;

/** How many keys open a box. That many holders will publish theirs, and the liars have fewer. */
export function keysNeeded(committee: Committee): number {
  return thresholdsOf(committee).keysToUnseal;
}

export function paddedBytes(textBytes: number): number {
  return BLOCK_BYTES * Math.ceil(textBytes / BLOCK_BYTES);
}

/** Appends spaces, which JSON ignores. */
export function padded(text: Uint8Array, bytes: number): Uint8Array {
  const longer = new Uint8Array(bytes).fill(SPACE);
  longer.set(text);
  return longer;
}

/** Whether a public key is below 2^255 - 19. Implementations of X25519 disagree on some of the others. */
export function isCanonicalKey(key: Uint8Array): boolean {
  const top = key[FIELD_BYTES - 1] ?? 0xff;
  if (top !== 0x7f) return top < 0x7f;
  return (key[0] as number) < 0xed || key.subarray(1, -1).some((byte) => byte !== 0xff);
}

/** A member's secret key for one round. `stored` is its lasting secret, of which the key reveals nothing. */
export function roundKeyOf({ sha256, id }: Pick<SealScope, 'sha256' | 'id'>, stored: Uint8Array): Uint8Array {
  return copyBytes(sha256(TAGS.key, id, stored));
}

export function* publicKeysOf(secrets: readonly Uint8Array[]): Computation<Uint8Array[]> {
  const results = yield secrets.map((secret) => ({ secret, keys: [BASE_POINT] }));
  return results.map((result) => at(result, 0));
}

export function* seal(
  scope: SealScope,
  dealer: NodeId,
  stored: Uint8Array,
  text: Uint8Array,
): Computation<Sealed> {
  const { sha256, id, holders } = scope;
  const salt = copyBytes(sha256(TAGS.salt, id, stored, text));
  const polynomial = polynomialOf(scope, stored, salt);
  const keys = [BASE_POINT, ...holders.map(([, key]) => key)];
  const [key, ...shared] = at(yield [{ secret: boxSecretOf(scope, dealer, polynomial), keys }], 0);
  return {
    salt,
    box: boxOf(scope, dealer, polynomial, key as Uint8Array, shared),
    text: maskText(scope, dealer, polynomial, padded(text, paddedBytes(text.length))),
  };
}

/** Lets a dealer read its own answer, without a key exchange. */
export function ownText(scope: SealScope, dealer: NodeId, stored: Uint8Array, sealed: Sealed): Uint8Array {
  return unpadded(maskText(scope, dealer, polynomialOf(scope, stored, sealed.salt), sealed.text));
}

/**
 * Returns the texts of the answers that are not void. `secretKeys` are those of `keysNeeded` holders, and must match their public
 * keys.
 */
export function* unseal(
  scope: SealScope,
  answers: Entries<Sealed>,
  secretKeys: Entries<Uint8Array>,
): Computation<Entries<Uint8Array>> {
  const { committee, holders } = scope;
  const members = holders.map(([member]) => member);
  const keyIn = ({ box }: Sealed): Uint8Array => box.subarray(0, FIELD_BYTES);
  const pointIn = ({ box }: Sealed, holder: NodeId): Uint8Array =>
    box.subarray(FIELD_BYTES * (1 + members.indexOf(holder))).subarray(0, FIELD_BYTES);
  const candidates = answers.filter(([, sealed]) => isCanonicalKey(keyIn(sealed)));
  const boxKeys = candidates.map(([, sealed]) => keyIn(sealed));
  const byHolder = yield secretKeys.map(([, secret]) => ({ secret, keys: boxKeys }));
  const opened = candidates.map(([dealer, sealed], answer) => {
    const shared = new Map(secretKeys.map(([holder], row) => [holder, at(at(byHolder, row), answer)]));
    const shares = Array.from(shared, ([member, secret]) => ({
      member,
      share: maskPoint(scope, dealer, member, secret, pointIn(sealed, member)),
    }));
    return { dealer, sealed, shared, polynomial: shamirRecover(committee.n, shares) };
  });
  // If the box's key turns out right, the exchanges above are also the dealer's. Only those with the other holders are missing.
  const others = holders.filter(([member]) => !secretKeys.some(([holder]) => holder === member));
  const keys = [BASE_POINT, ...others.map(([, key]) => key)];
  const byDealer = yield opened.map(({ dealer, polynomial }) => ({
    secret: boxSecretOf(scope, dealer, polynomial),
    keys,
  }));
  return opened.flatMap(({ dealer, sealed, shared, polynomial }, answer) => {
    const results = at(byDealer, answer);
    for (const [row, [holder]] of others.entries()) shared.set(holder, at(results, 1 + row));
    const secrets = members.map((holder) => shared.get(holder) as Uint8Array);
    const isWhole = bytesEqual(boxOf(scope, dealer, polynomial, at(results, 0), secrets), sealed.box);
    return isWhole ? [[dealer, unpadded(maskText(scope, dealer, polynomial, sealed.text))] as const] : [];
  });
}

function polynomialOf(
  { committee, sha256, id }: SealScope,
  stored: Uint8Array,
  salt: Uint8Array,
): Polynomial {
  let count = 0;
  const block = (): Uint8Array => sha256(TAGS.seed, id, stored, salt, Uint8Array.of(count++));
  const needed = keysNeeded(committee);
  const points = shamirDeal(committee.n, needed, (bytes) => concatBytes(block(), block()).subarray(0, bytes));
  return shamirRecover(
    committee.n,
    points.slice(0, needed).map((share, member) => ({ member, share })),
  );
}

function boxSecretOf({ sha256, id }: SealScope, dealer: NodeId, { secret }: Polynomial): Uint8Array {
  return sha256(TAGS.box, id, Uint8Array.of(dealer), secret);
}

/** `shared` has the result of the box's key exchange with each holder. */
function boxOf(
  scope: SealScope,
  dealer: NodeId,
  { all }: Polynomial,
  key: Uint8Array,
  shared: readonly Uint8Array[],
): Uint8Array {
  const points = scope.holders.map(([holder], row) =>
    maskPoint(scope, dealer, holder, at(shared, row), at(all, holder)),
  );
  return concatBytes(key, ...points);
}

/** Encrypts or decrypts a point. */
function maskPoint(
  { sha256, id }: SealScope,
  dealer: NodeId,
  holder: NodeId,
  shared: Uint8Array,
  point: Uint8Array,
): Uint8Array {
  return xor(point, sha256(TAGS.pad, id, Uint8Array.of(dealer, holder), shared));
}

/** Encrypts or decrypts a padded text. */
function maskText(
  { sha256, id }: SealScope,
  dealer: NodeId,
  { secret }: Polynomial,
  text: Uint8Array,
): Uint8Array {
  const blocks = Array.from({ length: text.length / FIELD_BYTES }, (_, count) =>
    sha256(TAGS.text, id, Uint8Array.of(dealer, count), secret),
  );
  return xor(text, concatBytes(...blocks));
}

function xor(bytes: Uint8Array, pad: Uint8Array): Uint8Array {
  return bytes.map((byte, i) => byte ^ (pad[i] as number));
}

function unpadded(text: Uint8Array): Uint8Array {
  return text.slice(0, 1 + text.findLastIndex((byte) => byte !== SPACE));
}
