import { ed25519_FROST as frost } from '@noble/curves/ed25519.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { exchange } from '../../../../examples/signing/exchange.ts';
import { frostKeyOf, identifierOf } from '../../../../examples/signing/share.ts';

/** The rounds of `sign`, but on any group and with any randomness. Resolves to all that a signer sees. */
export async function cosign(group, share, message: Uint8Array, random?: () => Uint8Array) {
  const key = frostKeyOf(share);
  const { nonces, commitments: own } = frost.commit(key.secret, random);
  const terms = sha256(Buffer.concat([...key.public.commitments, sha256(message)]));
  const { all } = await exchange(group, 'offer', { toAll: Buffer.concat([terms, own.hiding, own.binding]) });
  const offers = Array.from(all, ([name, offer]) => ({
    identifier: identifierOf(share.digest, name),
    hiding: offer.slice(32, 64),
    binding: offer.slice(64),
  }));
  const toAll = frost.signShare(key.secret, key.public, nonces, offers, message);
  return { message, offers, parts: (await exchange(group, 'part', { toAll })).all };
}
