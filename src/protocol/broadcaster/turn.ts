import type { NodeId } from '../../base/committee/committee.ts';
import type { FaultCode } from '../protocol.ts';
import type { LossyLink } from './lossy-link.ts';
import type { Settings } from './settings.ts';
import type { Uplink } from './uplink.ts';

/** What the driver offers to the streams. Packets leave, and the program's callbacks run, when the turn ends. */
export interface Turn {
  readonly settings: Settings;
  /** The present tick. */
  readonly now: number;
  /** One for each peer. */
  readonly links: readonly LossyLink[];
  linkTo(peer: NodeId): LossyLink;
  readonly uplink: Uplink;
  accuse(accused: NodeId, code: FaultCode): void;
  /** The payload then belongs to the program. */
  deliver(sender: NodeId, seq: number, payload: Uint8Array): void;
  reportGap(sender: NodeId, fromSeq: number, nextSeq: number): void;
  /** The peer knows of an own message that this run has not sent. */
  knowsEarlierRun(peer: NodeId): void;
  /** Runs `step` as a turn of its own, after the callbacks that wait. */
  later(step: () => void): void;
}
