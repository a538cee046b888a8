// A proposer can craft two definitions with the same short digest in about 2³⁰ tries, and show each to other members. A
// node cannot know which one its operator has read or was told of, so a vote needs the whole digest.
import type { ProposalView } from '../../../api/index.ts';
import { fromHex } from '../../../base/index.ts';
import { isShortDigest, namesDigest } from '../../membership/cluster/index.ts';
import { QuorumcastError } from '../../platform/errors.ts';

/**
 * Finds the proposal that an operator means; undefined if there is none. A withdrawal may use a short digest, because
 * withdrawing the wrong vote does no harm.
 * @throws QuorumcastError ERR_USAGE for a short digest in a vote, or one that two proposals have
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
  if (action === 'withdraw' && twin === undefined) return named;
  throw new QuorumcastError(
    'ERR_USAGE',
    `proposal ${named.shortDigest} must be named by its whole digest: another one may have the same short digest`,
    {
      hint: 'read it with `quorumcast cluster proposals`, copy its 64 digits, and compare them with the owner of each new key',
    },
  );
}
