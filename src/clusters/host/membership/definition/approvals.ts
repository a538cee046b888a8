import { toHex } from '../../../../base/bytes.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { verifyBytes } from '../../../../host/signatures/signature.ts';
import {
  type ApprovalReport,
  approvedBytes,
  checkApprovals,
  follows,
  whyNotNext,
} from '../../../../proof/definition.ts';
import type { Identity } from '../identity/identity.ts';
import { type ClusterDefinition, parseClusterDefinition } from './definition.ts';
import { whyNotTheseRules } from './machines.ts';
import { whyNotWithout } from './next.ts';
import { requireMember, requireSignatures } from './signatures.ts';

/**
 * Returns a copy of the definition with the approval of this member of the previous epoch. The caller must ensure that
 * a member approves only one successor of an epoch, or later ones that evict strictly more lost members (`supersedes`).
 * @throws QuorumcastError ERR_NOT_A_MEMBER if `before` does not name this identity with this key; ERR_CLUSTER_MISMATCH
 * if `next` does not follow `before`.
 */
export function approveCluster(
  before: ClusterDefinition,
  next: ClusterDefinition,
  identity: Identity,
): ClusterDefinition {
  requireFollows(before, next);
  const { name } = requireMember(before, identity);
  return next.withApproval(name, identity.sign(approvedBytes(next)));
}

/** Verifies every approval of `next` by the keys of `before`. */
export function verifyApprovals(before: ClusterDefinition, next: ClusterDefinition): ApprovalReport {
  return checkApprovals(before, next, verifyBytes);
}

/** A copy of `next` without invalid approvals, which anybody can add because the digest does not cover them. */
export function withValidApprovals(before: ClusterDefinition, next: ClusterDefinition): ClusterDefinition {
  const { approved } = verifyApprovals(before, next);
  if (approved.length === next.approvals.size) return next;
  const valid = [...next.approvals].filter(([name]) => approved.includes(name));
  const approvals = Object.fromEntries(valid.map(([name, approval]) => [name, toHex(approval)]));
  return parseClusterDefinition(JSON.stringify({ ...next.toJSON(), approvals }), 'cluster');
}

/**
 * Reads the successor of `before` that a peer has sent, and keeps only what is verified.
 * @throws QuorumcastError as `parseClusterDefinition` and `requireSuccessor`
 */
export function parseSuccessor(before: ClusterDefinition, text: string, source: string): ClusterDefinition {
  const next = parseClusterDefinition(text, source).withoutRulesFiles();
  requireSuccessor(before, next);
  return withValidApprovals(before, next);
}

/**
 * Checks that a node may switch from epoch `before` to `next`: `next` must name `before` as its predecessor, be signed
 * by all its own members or by its `newKeys`, and be approved by a quorum of the members of `before`.
 * @throws QuorumcastError ERR_CLUSTER_MISMATCH, ERR_CLUSTER_UNSIGNED, with the reason and the missing members.
 */
export function requireSuccessor(before: ClusterDefinition, next: ClusterDefinition): void {
  requireFollows(before, next);
  requireSignatures(next);
  const { approved, missing, invalid, need } = verifyApprovals(before, next);
  if (approved.length >= need) return;
  const parts = [`epoch ${next.epoch} is approved by ${approved.length} of the ${need} members required`];
  if (missing.length > 0) parts.push(`missing: ${missing.join(', ')}`);
  if (invalid.length > 0) parts.push(`not valid: ${invalid.join(', ')}`);
  throw new QuorumcastError('ERR_CLUSTER_UNSIGNED', parts.join('; '), {
    hint: 'members of the present epoch run `quorumcast cluster sign FILE --key NAME.key --previous cluster.json`',
  });
}

/**
 * Checks that `next` is a valid successor of `before`, ignoring signatures and approvals.
 * @throws QuorumcastError ERR_CLUSTER_MISMATCH
 */
export function requireFollows(before: ClusterDefinition, next: ClusterDefinition): void {
  const wrong = whyNot(before, next);
  if (wrong !== undefined)
    throw new QuorumcastError('ERR_CLUSTER_MISMATCH', wrong, {
      hint: 'make the next definition with `quorumcast cluster next` from the one that is in force',
    });
  const { f } = before.committee;
  const staying = before.members.filter(({ name }) => !isRemovedBy(next, name)).length;
  // One correct member must stay, so that it can give the record and the states to the new ones.
  if (before.changes !== 'quorum' || staying > f) return;
  throw new QuorumcastError(
    'ERR_CLUSTER_MISMATCH',
    `the definition of epoch ${next.epoch} (${next.shortDigest}) keeps ${staying} of the present members, and must keep ${f + 1}`,
    { hint: 'keep more of the present members, and remove them in a later change' },
  );
}

/**
 * Refuses a change that new members could never join. With `changes: 'all'` they learn where the streams begin from f+1 members
 * of the next epoch that were in the present one. Earlier releases have stored such definitions, so `requireFollows` allows them.
 * @throws QuorumcastError ERR_CLUSTER_MISMATCH
 */
export function requireEnoughStaying(before: ClusterDefinition, next: ClusterDefinition): void {
  const staying = before.members.filter(({ name }) => !isRemovedBy(next, name)).length;
  const need = next.committee.quorums.adopt;
  if (before.changes === 'quorum' || staying >= need) return;
  const first =
    staying === 0
      ? 'first add the new members, or as many as is allowed, and remove the present ones'
      : `keep more of the present members, or first change to at most ${3 * staying} members with an f of at most ${staying - 1}, and do the rest`;
  throw new QuorumcastError(
    'ERR_CLUSTER_MISMATCH',
    `${next.shortDigest} keeps ${staying} of the present members, and its new members need ${need} to join: the cluster would stop`,
    { hint: `${first} in a later change` },
  );
}

/** Whether the present member of this name is not part of the next epoch: it leaves, or is evicted (`givenUp`). */
export function isRemovedBy(next: ClusterDefinition, name: string): boolean {
  return next.memberNamed(name) === undefined || next.givenUp.includes(name);
}

function whyNot(before: ClusterDefinition, next: ClusterDefinition): string | undefined {
  const about = `the definition of epoch ${next.epoch} (${next.shortDigest})`;
  if (next.previous === undefined) return `${about} has no predecessor: running members cannot switch to it`;
  if (next.recovered !== undefined)
    return `${about} is a recovered one: no member approves it or switches to it, since anybody can write one`;
  if (!follows(before, next)) {
    return `${about} does not follow the one of epoch ${before.epoch} (${before.shortDigest})`;
  }
  const without = whyNotWithout(before, next);
  if (without !== undefined) return `${about} is invalid: ${without.why}`;
  if (before.ordered && !next.ordered)
    return `${about} removes the order of all messages, which needs a pause: docs/clusters/guides/every-member.md`;
  const broken = whyNotNext(before, next) ?? whyNotTheseRules(before, next);
  return broken && `${about} ${broken}`;
}
