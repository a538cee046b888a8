import { WIRE_VERSION, WIRE_VERSION_RANGES } from '../../base/codec/frame.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';

/** The state of a peer, and what was sent to it over the present link. */
export class PeerState {
  readonly id: NodeId;
  /** Whether the link is up. */
  up = false;
  /** The highest version that both ends of the link support. */
  wireVersion = WIRE_VERSION;
  /** Whether its STATUS has arrived over the present link: before that, it gets only our STATUS. */
  synced = false;
  /**
   * By sender: the highest base that it reported since its last resync request. It has durably delivered everything below.
   */
  readonly bases: number[];
  /** The highest base that it ever reported for this member's own stream. */
  reached = 1;
  /** By sender: everything that it needs below this instance was sent over the present link. */
  readonly horizon: number[];
  /** The tick of the last complete repetition on its request. */
  resyncedTick = Number.NEGATIVE_INFINITY;
  /** It requested another repetition too soon: the bases from which it gets one at a later tick. */
  repeatFrom: readonly number[] | undefined;

  constructor(id: NodeId, committee: Committee) {
    this.id = id;
    this.bases = new Array<number>(committee.n).fill(1);
    this.horizon = new Array<number>(committee.n).fill(1);
  }

  /** Whether it supports requests for ranges of delivered instances. */
  get answersRanges(): boolean {
    return this.wireVersion >= WIRE_VERSION_RANGES;
  }

  /** Whether to send it a statement about this instance now: it is in its window, and not delivered there. */
  takes(sender: NodeId, instance: number): boolean {
    return this.synced && instance < (this.horizon[sender] ?? 0) && instance >= (this.bases[sender] ?? 0);
  }
}
