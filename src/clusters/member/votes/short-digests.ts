// A proposer can craft two definitions with the same short digest in about 2³⁰ tries. This file decides when a short
// digest is nevertheless safe to vote with.

import { fromHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { ProposalView } from '../../../node/calls/epochs.ts';
import { isShortDigest, namesDigest } from '../../host/membership/definition/ballot.ts';

/**
 * Limits memory, since a faulty member can make any number of proposals. Further proposals of the epoch must be named
 * by their whole digests.
 */
const REMEMBERED_MAX = 4_096;

/** The proposals that a node has shown to its operator in one epoch. */
export class ShownDigests {
  /** Maps a short digest to the whole one, or to null once two proposals have shared it. */
  readonly #wholes = new Map<string, string | null>();

  add({ shortDigest, digest }: Pick<ProposalView, 'shortDigest' | 'digest'>): void {
    const known = this.#wholes.get(shortDigest);
    if (known === undefined && this.#wholes.size >= REMEMBERED_MAX) return;
    this.#wholes.set(shortDigest, known === undefined || known === digest ? digest : null);
  }

  /** Whether this proposal is known to be the only one that was shown with its short digest. */
  isUnique({ shortDigest, digest }: Pick<ProposalView, 'shortDigest' | 'digest'>): boolean {
    return this.#wholes.get(shortDigest) === digest;
  }
}

/**
 * Finds the proposal that an operator means; undefined if there is none. The check is less strict for a withdrawal,
 * because withdrawing the wrong vote does no harm.
 * @throws QuorumcastError ERR_USAGE for a short digest that may stand for another proposal
 */
export function proposalNamed(
  given: string,
  proposals: readonly ProposalView[],
  action: 'vote' | 'withdraw',
): ProposalView | undefined {
  const [named, twin] = proposals.filter(({ digest }) =>
    namesDigest(given, fromHex(digest) ?? new Uint8Array(0)),
  );
  if (named === undefined || !isShortDigest(given)) return named;
  // A proposal that adds a key needs its whole digest. Voters get the digest from the key's owner, who may have been
  // shown another proposal with the same short digest, which this node never saw.
  const hasNewKeys = named.newKeys.length > 0;
  const isDoubtful = action === 'vote' && (hasNewKeys || named.isShortDigestAmbiguous === true);
  if (twin === undefined && !isDoubtful) return named;
  const why =
    hasNewKeys && twin === undefined ? 'it brings a new key' : 'another one may have the same short digest';
  throw new QuorumcastError(
    'ERR_USAGE',
    `proposal ${named.shortDigest} must be named by its whole digest: ${why}`,
    {
      hint: 'copy its 64 digits from `quorumcast cluster proposals`, and compare them with the owner of each new key',
    },
  );
}
