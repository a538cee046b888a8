import { statesLengths, WIRE_VERSION } from '../../base/codec/frame.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';

/** The state of a peer, and what was sent to it over the present link. */
export class PeerState {
  readonly id: NodeId;
  /** Whether the link is up. */
  up = false;
  /** The highest version that both ends of the link support. */
  wireVersion = WIRE_VERSION;
  /**
   * Whether the peer's STATUS has arrived on the current link. Until then it is sent nothing but this
   * member's STATUS.
   */
  synced = false;
  /**
   * For each sender, the peer's lowest undelivered instance: the highest value reported since the peer's last resync
   * request. The peer has durably delivered everything below.
   */
  readonly bases: number[];
  /**
   * The highest progress (lowest undelivered instance) that the peer has ever reported for this member's own stream.
   */
  reached = 1;
  /** Whether the peer has sent a STATUS on any link so far. */
  hasReported = false;
  /**
   * For each sender, the instance below which the peer has been sent everything that it needs on the current
   * link.
   */
  readonly horizon: number[];
  /** The tick of the last full retransmission to this peer. */
  resyncedTick = Number.NEGATIVE_INFINITY;
  /**
   * Set if the peer requested a retransmission too soon after the last one: for each sender, the instance from which to
   * retransmit at a later tick.
   */
  repeatFrom: readonly number[] | undefined;

  constructor(id: NodeId, committee: Committee) {
    this.id = id;
    this.bases = new Array<number>(committee.n).fill(1);
    this.horizon = new Array<number>(committee.n).fill(1);
  }

  /** Whether the peer answers requests for ranges of delivered instances and for running hashes. That takes a log. */
  get answersRanges(): boolean {
    return this.wireVersion > WIRE_VERSION;
  }

  /** Whether both ends of the link state the length of a long payload before they vote for it. */
  get statesLengths(): boolean {
    return statesLengths(this.wireVersion);
  }

  /**
   * Whether to send the peer a vote or proposal for this instance now: the instance is in its window and not
   * delivered there.
   */
  takes(sender: NodeId, instance: number): boolean {
    return this.synced && instance < (this.horizon[sender] ?? 0) && instance >= (this.bases[sender] ?? 0);
  }
}
