// One party's part of a FROST(Ed25519) key, as plain JSON.
import type { Key } from '@noble/curves/abstract/frost.js';
import { ed25519_FROST as frost } from '@noble/curves/ed25519.js';
import { bytesToHex, hexToBytes } from '@noble/curves/utils.js';

/** Bytes are hexadecimal. All holders have the same values, except for `holder` and `secret`. */
export interface Share {
  /** An ordinary Ed25519 public key. */
  readonly publicKey: string;
  /** The commitments to the other coefficients. There is one fewer than the threshold. */
  readonly commitments: readonly string[];
  /** By holder. */
  readonly verifyingShares: Readonly<Record<string, string>>;
  /** The digest of the group that made the key. */
  readonly digest: string;
  readonly holder: string;
  readonly secret: string;
}

/** A proof of knowledge covers the identifier, so this ties it to one group and one sender. It does not depend on who signs. */
export function identifierOf(digest: string, holder: string): string {
  return frost.Identifier.derive(`${digest} ${holder}`);
}

export function shareOf(key: Key, digest: string, holder: string, holders: readonly string[]): Share {
  const [publicKey, ...commitments] = key.public.commitments.map((point) => bytesToHex(point));
  const verifyingShares = Object.fromEntries(
    holders.map((name) => [name, bytesToHex(key.public.verifyingShares[identifierOf(digest, name)])]),
  );
  return {
    publicKey,
    commitments,
    verifyingShares,
    digest,
    holder,
    secret: bytesToHex(key.secret.signingShare),
  };
}

/** @throws Error if the secret does not belong to the public key */
export function frostKeyOf({ publicKey, commitments, verifyingShares, digest, holder, secret }: Share): Key {
  const holders = Object.entries(verifyingShares);
  const key: Key = {
    public: {
      signers: { min: commitments.length + 1, max: holders.length },
      commitments: [publicKey, ...commitments].map((point) => hexToBytes(point)),
      verifyingShares: Object.fromEntries(
        holders.map(([name, point]) => [identifierOf(digest, name), hexToBytes(point)]),
      ),
    },
    secret: { identifier: identifierOf(digest, holder), signingShare: hexToBytes(secret) },
  };
  frost.validateSecret(key.secret, key.public);
  return key;
}
