import { bytesEqual } from '../../../base/bytes.ts';
import { WIRE_VERSION_MAX, WIRE_VERSION_MIN } from '../../../base/codec/frame.ts';
import type { Hello, RejectReason } from '../../../base/codec/handshake.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import type { Admission } from '../../../node/engine/peer-logs.ts';
import { type ClusterDefinition, shortDigest } from '../membership/definition/definition.ts';
import type { LogPosition } from './options.ts';

/** Why a hello is not accepted. */
export interface HelloRefusal {
  readonly reason: RejectReason;
  readonly detail: string;
}

/** Builds this member's hello, the handshake message that states its cluster, epoch, id and log position. */
export function makeHello(cluster: ClusterDefinition, self: NodeId, claim: LogPosition): Hello {
  return {
    kind: 'hello',
    versionMin: WIRE_VERSION_MIN,
    versionMax: WIRE_VERSION_MAX,
    clusterDigest: cluster.digest,
    epoch: cluster.epoch,
    member: self,
    logId: claim.logId,
    position: claim.position,
  };
}

/**
 * Checks the hello (handshake message) of `peer`, the member whose key has authenticated the connection. Returns the
 * reason to refuse it, or undefined if it is valid. The epoch is checked before the definition's digest: different
 * epochs also have different digests, and the epoch is the better explanation.
 */
export function judgeHello(
  hello: Hello,
  cluster: ClusterDefinition,
  self: NodeId,
  peer: NodeId,
  admit: (peer: NodeId, logId: Uint8Array, position: number) => Admission,
): HelloRefusal | undefined {
  const mine = cluster.member(self).name;
  const theirs = cluster.member(peer).name;
  if (hello.versionMax < WIRE_VERSION_MIN) {
    return {
      reason: 'wrong-version',
      detail: `${theirs} speaks wire version ${hello.versionMax}, and ${mine} needs ${WIRE_VERSION_MIN}: upgrade quorumcast at ${theirs}`,
    };
  }
  if (hello.versionMin > WIRE_VERSION_MAX) {
    return {
      reason: 'wrong-version',
      detail: `${mine} speaks wire version ${WIRE_VERSION_MAX}, and ${theirs} needs ${hello.versionMin}: upgrade quorumcast at ${mine}`,
    };
  }
  if (hello.epoch !== cluster.epoch) {
    return {
      reason: 'wrong-epoch',
      detail: `${theirs} is in epoch ${hello.epoch}, ${mine} in ${cluster.epoch}`,
    };
  }
  if (!bytesEqual(hello.clusterDigest, cluster.digest)) {
    const other = shortDigest(hello.clusterDigest);
    return {
      reason: 'wrong-cluster',
      detail: `${theirs} has cluster ${other}, ${mine} ${cluster.shortDigest}`,
    };
  }
  // Members have other numbers in other definitions, so this check comes after those two.
  if (hello.member !== peer) {
    const claimed = cluster.committee.node(hello.member);
    const name = claimed === undefined ? `member ${hello.member}` : cluster.member(claimed).name;
    return { reason: 'wrong-member', detail: `the key belongs to ${theirs}, but the hello names ${name}` };
  }
  return judgeClaim(cluster, self, peer, admit(peer, hello.logId, hello.position));
}

/** Why the reported log position of the peer is refused; undefined if it is valid. */
export function judgeClaim(
  cluster: ClusterDefinition,
  self: NodeId,
  peer: NodeId,
  admission: Admission,
): HelloRefusal | undefined {
  if (admission === 'ok') return undefined;
  const mine = cluster.member(self).name;
  const theirs = cluster.member(peer).name;
  const detail =
    admission === 'state-lost'
      ? `${mine} knows ${theirs} by another log in epoch ${cluster.epoch}`
      : `${mine} has seen a newer state of ${theirs} in epoch ${cluster.epoch}`;
  return { reason: admission, detail };
}
