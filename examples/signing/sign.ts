// One attempt at a FROST(Ed25519) signature. It has had no audit.
// It must never resume: a co-signer who gets several parts for one nonce can compute this signer's share.
import { ed25519_FROST as frost } from '@noble/curves/ed25519.js';
import { bytesToHex, concatBytes, copyBytes, equalBytes } from '@noble/curves/utils.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { type GroupOptions, joinGroup } from 'quorumcast/group';
import { exchange } from './exchange.ts';
import { frostKeyOf, identifierOf, type Share } from './share.ts';

/** `members` and `key` are those of the key generation. All signers pass the same `message`, `signers` and `attempt`. */
export interface SignOptions extends Pick<GroupOptions, 'members' | 'key' | 'transport'> {
  readonly share: Share;
  /** What this signer consents to. Nothing that another signer sends can replace it. */
  readonly message: Uint8Array;
  /** The names of at least a threshold of holders. All of them must be online. */
  readonly signers: readonly string[];
  /** A new name of up to 248 bytes, such as `crypto.randomUUID()`. A repeated one leaks nothing, but the attempt may stall. */
  readonly attempt: string;
  readonly signal: AbortSignal;
}

/** How long a signer that has the signature goes on helping the others, if they are slow or their connection is interrupted. */
const HELP_MS = 30_000;

/** Returns a room for an attempt. A relay allows only short names of letters, digits and a few signs. */
export function roomOf(attempt: string): string {
  return `sign-${bytesToHex(sha256(new TextEncoder().encode(attempt)).subarray(0, 16))}`;
}

/** Resolves to a verified Ed25519 signature of 64 bytes. After a failure or a restart, all signers begin a new attempt. */
export async function sign(options: SignOptions): Promise<Uint8Array> {
  checkOptions(options);
  const { share, signers, attempt, members, key, transport, signal } = options;
  const message = copyBytes(options.message);
  const frostKey = frostKeyOf(share);
  const idOf = (name: string) => identifierOf(share.digest, name);
  const group = await joinGroup({
    // A liar may have chosen `attempt`. As the whole name, it could put this key into another of its groups a second time.
    name: `signing ${attempt}`,
    members: Object.fromEntries(signers.map((name) => [name, members[name]])),
    key,
    transport,
    storage: 'memory',
    unanimous: true,
    quotaBytes: 2 ** 20,
    payloadBytes: 2 ** 20,
  });
  try {
    const terms = sha256(concatBytes(...frostKey.public.commitments, sha256(message)));
    const { nonces, commitments } = frost.commit(frostKey.secret);
    const toAll = concatBytes(terms, commitments.hiding, commitments.binding);
    const offers = await exchange(group, 'offer', { toAll, signal });
    const list = Array.from(offers.all, ([name, bytes]) => {
      if (!equalBytes(bytes.slice(0, 32), terms)) throw new Error(`${name} has another message or key`);
      return { identifier: idOf(name), hiding: bytes.slice(32, 64), binding: bytes.slice(64) };
    });

    const part = frost.signShare(frostKey.secret, frostKey.public, nonces, list, message);
    const { all } = await exchange(group, 'part', { toAll: part, signal });
    const parts = Object.fromEntries(Array.from(all, ([name, bytes]) => [idOf(name), bytes]));
    const signature = frost.aggregate(frostKey.public, list, message, parts);
    await group.close({ timeoutMs: HELP_MS, waitForAbsent: true });
    return signature;
  } finally {
    await group.close();
  }
}

function checkOptions(options: SignOptions): void {
  const known = ['share', 'message', 'signers', 'attempt', 'members', 'key', 'transport', 'signal'] as const;
  for (const name of known) if (options[name] === undefined) throw new TypeError(`sign needs \`${name}\``);
  for (const name of Object.keys(options))
    if (!known.some((option) => option === name))
      throw new TypeError(
        `sign has no option \`${name}\`. It takes no storage or seed: a repeated nonce reveals the share`,
      );

  const { share, signers, attempt, members, key } = options;
  if (typeof attempt !== 'string' || attempt === '') throw new TypeError('`attempt` must be a name');
  const holders = Object.keys(share.verifyingShares);
  const threshold = share.commitments.length + 1;
  const areHolders = Array.isArray(signers) && signers.every((name) => holders.includes(name));
  if (!areHolders || new Set(signers).size < threshold || !signers.includes(share.holder))
    throw new RangeError(
      `\`signers\` must be at least ${threshold} of ${holders.join(', ')}, and include ${share.holder}`,
    );
  if (members[share.holder] !== key.publicKey)
    throw new RangeError(`\`key\` is not that of ${share.holder}, who holds this share`);
}
