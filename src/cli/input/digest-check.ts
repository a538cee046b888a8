import { namesDigest, plainDigest } from '../../clusters/host/membership/definition/ballot.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { CommandError } from '../shell/command-error.ts';

/** Whether a digest has fewer than the 64 digits of a whole one. @throws QuorumcastError ERR_USAGE for an invalid digest */
export function isShort(digest: string): boolean {
  return plainDigest(digest).length < 64;
}

/**
 * Compares a cluster's digest with one that was read out: the short or the full form, in any case, with or without dashes.
 * @throws CommandError ERR_CLUSTER_MISMATCH; QuorumcastError ERR_USAGE for an invalid digest
 */
export function requireDigest(definition: ClusterDefinition, expected: string | undefined): void {
  if (expected === undefined || namesDigest(expected, definition.digest)) return;
  throw new CommandError(
    'ERR_CLUSTER_MISMATCH',
    `this cluster definition has digest ${definition.shortDigest}, not ${expected}`,
    {
      hint: 'this is a different cluster: fetch the file again and compare with `quorumcast cluster diff`',
    },
  );
}
