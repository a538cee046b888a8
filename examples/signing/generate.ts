// The key generation of FROST(Ed25519), which resumes after a restart. It has had no audit.
import { ed25519_FROST as frost } from '@noble/curves/ed25519.js';
import { concatBytes, equalBytes } from '@noble/curves/utils.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { shake256 } from '@noble/hashes/sha3.js';
import type { Group } from 'quorumcast/group';
import { exchange, keygenSeed } from './exchange.ts';
import { identifierOf, type Share, shareOf } from './share.ts';

const POINT_BYTES = 32;
const PROOF_BYTES = 64;

export interface GenerateOptions {
  /** How many holders it takes to sign: from two to all. */
  readonly threshold: number;
  /** Must resolve only once the share is durable, and never overwrite another. After a restart it gets the same share again. */
  readonly save: (share: Share) => Promise<void>;
  /** Called before each step. */
  readonly onStep?: ((step: string) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Makes a key among all members of a group that has `storage`, and serves nothing else. Resolves only after every correct member
 * has saved its share, so publish the key no earlier. After a restart or a failed `save`, call it again.
 */
export async function generate(
  group: Group,
  { threshold, save, onStep, signal }: GenerateOptions,
): Promise<Share> {
  const { name: self, members, digest } = group;
  if (!Number.isInteger(threshold) || threshold < 2 || threshold > members.length)
    throw new RangeError(`\`threshold\` must be an integer from 2 to ${members.length}`);
  if (typeof save !== 'function') throw new TypeError('`save` must be a function');
  const idOf = (name: string) => identifierOf(digest, name);

  onStep?.('commit');
  const seed = await keygenSeed(group, { signal });
  // Seeding is safe only because this library takes the generator as an argument, and does not keep it.
  const stream = shake256.create().update(concatBytes(seed, Uint8Array.of(threshold)));
  const signers = { min: threshold, max: members.length };
  const own = frost.DKG.round1(idOf(self), signers, undefined, (length = 32) => stream.xof(length));
  const toAll = concatBytes(own.public.proofOfKnowledge, ...own.public.commitment);
  const { all } = await exchange(group, 'commit', { toAll, signal });
  all.delete(self);
  const committed = Array.from(all, ([name, bytes]) => {
    if (bytes.length !== toAll.length)
      throw new Error(`the commitment of ${name} is not for a threshold of ${threshold}`);
    const points = bytes.slice(PROOF_BYTES);
    const commitment = own.public.commitment.map((_, at) =>
      points.slice(at * POINT_BYTES, (at + 1) * POINT_BYTES),
    );
    return { identifier: idOf(name), proofOfKnowledge: bytes.slice(0, PROOF_BYTES), commitment };
  });

  onStep?.('deal');
  const dealt = frost.DKG.round2(own.secret, committed);
  const toEach = (to: string) => dealt[idOf(to)].signingShare;
  const { mine } = await exchange(group, 'deal', { toEach, receipts: false, signal });
  const received = Array.from(mine, ([name, signingShare]) => ({ identifier: idOf(name), signingShare }));
  const key = frost.DKG.round3(own.secret, committed, received);

  onStep?.('save');
  const share = shareOf(key, digest, self, members);
  await save(share);

  onStep?.('confirm');
  const hash = sha256(concatBytes(...key.public.commitments));
  const confirmed = await exchange(group, 'confirm', { toAll: hash, signal });
  for (const [name, bytes] of confirmed.all)
    if (!equalBytes(bytes, hash)) throw new Error(`${name} has not confirmed this key`);
  return share;
}
