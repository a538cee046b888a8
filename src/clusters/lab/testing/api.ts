import type { Delivery, QuorumcastNode } from '../../../node/calls/node.ts';

/**
 * A node of a cluster in virtual time: a `QuorumcastNode` whose calls run the cluster while they wait. A call that can no
 * longer succeed fails with ERR_TIMEOUT. Values that need sockets and files are empty or 0; times are virtual, and begin in
 * 1970.
 */
export interface TestNode extends QuorumcastNode {
  /** The deliveries of this node so far, in order. Does not run the cluster. Payloads are copies. */
  readonly delivered: readonly Delivery[];
}
