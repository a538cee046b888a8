import { bytesEqual } from '../../../../base/bytes.ts';
import { isWeakKey, isWeakSignature } from '../../../../base/crypto/ed25519.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { verifyBytes } from '../../../../host/signatures/signature.ts';
import { checkSignatures, type SignatureReport, signedBytes } from '../../../../proof/definition.ts';
import { aboutKey, type Identity } from '../identity/identity.ts';
import type { ClusterDefinition, ClusterMember } from './definition.ts';

/**
 * A copy that is also signed by this member.
 * @throws QuorumcastError ERR_NOT_A_MEMBER if the cluster does not name this identity with this key and its record key;
 * ERR_CLUSTER_INVALID for a weak record key.
 */
export function signCluster(definition: ClusterDefinition, identity: Identity): ClusterDefinition {
  const member = requireMember(definition, identity);
  const recordKey = definition.record?.keys[member.id];
  if (recordKey !== undefined && !bytesEqual(recordKey, identity.recordKey)) {
    throw new QuorumcastError(
      'ERR_NOT_A_MEMBER',
      `cluster "${definition.name}" names another record key for "${identity.name}" than its key file yields`,
      { hint: 'whoever has that key could cosign in your name: make the definition again, from your card' },
    );
  }
  refuseWeakRecordKeys(definition);
  return definition.withSignature(member.name, identity.sign(signedBytes(definition)));
}

/**
 * Rejects a definition with a weak Ed25519 key for cosigning the record.
 * @throws QuorumcastError ERR_CLUSTER_INVALID
 */
function refuseWeakRecordKeys({ name, members, record }: ClusterDefinition): void {
  const weak = (record?.keys ?? []).flatMap((key, id) => (isWeakKey(key) ? [members[id]?.name] : []));
  if (weak.length === 0) return;
  throw new QuorumcastError(
    'ERR_CLUSTER_INVALID',
    `cluster "${name}" has a weak or damaged record key for ${weak.join(', ')}`,
    {
      hint: 'no cosignature counts for such a key: make the definition again, from cards of `quorumcast keygen`',
    },
  );
}

/** The member with this identity. @throws QuorumcastError ERR_NOT_A_MEMBER that explains the difference. */
export function requireMember(definition: ClusterDefinition, identity: Identity): ClusterMember {
  const byName = definition.memberNamed(identity.name);
  if (byName !== undefined && bytesEqual(byName.publicKey, identity.publicKey)) return byName;
  throw notAMember(definition, identity);
}

/** Explains how an identity differs from the members of a definition. */
export function notAMember(definition: ClusterDefinition, identity: Identity): QuorumcastError {
  const byName = definition.memberNamed(identity.name);
  const byKey = definition.memberWithKey(identity.publicKey);
  let message = `"${identity.name}" is not a member of cluster "${definition.name}"`;
  if (byName !== undefined) message = `cluster "${definition.name}" names another key for "${identity.name}"`;
  else if (byKey !== undefined) {
    message = `cluster "${definition.name}" calls the owner of this key "${byKey.name}", not "${identity.name}"`;
  }
  return new QuorumcastError('ERR_NOT_A_MEMBER', aboutKey(identity, message), {
    hint: 'use the key file whose card went into this cluster; `quorumcast cluster show` lists the members',
  });
}

/** Verifies every signature of a cluster definition. */
export function verifySignatures(definition: ClusterDefinition): SignatureReport {
  return checkSignatures(definition, verifyBytes);
}

/**
 * Checks that all members have signed that must: no node runs an incompletely signed definition.
 * @throws QuorumcastError ERR_CLUSTER_UNSIGNED with the missing ones, ERR_CLUSTER_INVALID for a weak record key.
 */
export function requireSignatures(definition: ClusterDefinition): void {
  const { signed, missing, invalid } = verifySignatures(definition);
  if (missing.length === 0 && invalid.length === 0) {
    refuseWeakRecordKeys(definition);
    return;
  }
  refuseWeak(definition);
  const parts = [`cluster "${definition.name}" is signed ${signed.length}/${definition.members.length}`];
  if (missing.length > 0) parts.push(`missing: ${missing.join(', ')}`);
  if (invalid.length > 0) parts.push(`not valid: ${invalid.join(', ')}`);
  throw new QuorumcastError('ERR_CLUSTER_UNSIGNED', parts.join('; '), {
    hint:
      invalid.length > 0
        ? 'the file was changed after it was signed, or signed with another key: sign it again'
        : definition.previous === undefined || definition.recovered !== undefined
          ? 'each of them runs `quorumcast cluster sign cluster.json --key NAME.key` on the same file'
          : 'each of them runs `quorumcast cluster sign FILE --key NAME.key --previous cluster.json` on this file',
  });
}

/**
 * Rejects weak keys and signatures. Earlier releases accepted them on some versions of Node, so a definition in force
 * may contain them.
 */
function refuseWeak({ name: cluster, epoch, members, signatures }: ClusterDefinition): void {
  const about = `epoch ${epoch} of cluster "${cluster}"`;
  const keys = members.filter(({ publicKey }) => isWeakKey(publicKey)).map(({ name }) => name);
  if (keys.length > 0) {
    throw new QuorumcastError(
      'ERR_CLUSTER_UNSIGNED',
      `${about} has a weak or damaged key for ${keys.join(', ')}`,
      {
        hint: 'no signature counts for such a key: use the file as it was signed, or make a definition with a card from `quorumcast keygen`',
      },
    );
  }
  const signers = weakSigners(signatures).join(', ');
  if (signers === '') return;
  throw new QuorumcastError(
    'ERR_CLUSTER_UNSIGNED',
    `${about} has a weak or damaged signature of ${signers}`,
    {
      hint:
        `only some versions of Node accept such a signature: let ${signers} run \`quorumcast cluster sign\` on the file of epoch ${epoch} ` +
        'again, and start with that file, which also replaces the copy in the data directory',
    },
  );
}

/** The names of the members whose signature or approval is malformed in a way that `isWeakSignature` detects. */
function weakSigners(signatures: ReadonlyMap<string, Uint8Array>): readonly string[] {
  return [...signatures].filter(([, signature]) => isWeakSignature(signature)).map(([name]) => name);
}

/**
 * Repairs a stored definition that has weak signatures or approvals (see `isWeakSignature`), using those of `given`,
 * another copy of the same definition. Returns undefined if there is nothing to replace. The caller has checked the
 * signatures of `given`.
 */
export function withoutWeakSignatures(
  stored: ClusterDefinition,
  given: ClusterDefinition,
): ClusterDefinition | undefined {
  if (!bytesEqual(stored.digest, given.digest)) return undefined;
  const weakApprovers = weakSigners(stored.approvals);
  if (weakApprovers.length === 0 && weakSigners(stored.signatures).length === 0) return undefined;
  let corrected = given;
  for (const [name, approval] of stored.approvals)
    if (!weakApprovers.includes(name) || !given.approvals.has(name))
      corrected = corrected.withApproval(name, approval);
  return corrected;
}
