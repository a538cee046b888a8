// The public types of `createBroadcaster`.

import type { Committee } from '../../base/committee/committee.ts';
import type { FaultCode } from '../protocol.ts';

/** Options of `createBroadcaster`. All members must have the same `committee` and `payloadBytes`. */
export interface BroadcasterOptions {
  /** The number of members and the number of faulty ones to tolerate, such as `new Committee(4, 1)`. */
  readonly committee: Committee;
  /** This member's number, from 0 to n-1. */
  readonly self: number;
  /**
   * Sends one packet to another member. The transport may lose, duplicate, delay and reorder packets, but must not split or join
   * them. If the link is down or congested, drop the packet: the broadcaster repeats what the peer still needs.
   */
  readonly send: (to: number, bytes: Uint8Array & { readonly buffer: ArrayBuffer }) => void;
  /** Receives the messages of all members, including this one. The messages of each sender arrive in the order of `seq`. */
  readonly onDeliver: (message: {
    readonly sender: number;
    /** The sender's messages are numbered 1, 2, 3 and so on. */
    readonly seq: number;
    readonly payload: Uint8Array;
  }) => void;
  /**
   * Reports a protocol violation. No correct member is ever accused, unless the transport corrupts its packets or the settings
   * differ. If `accused` is this member, it has `restarted` and is stopped, or it cannot read the packets of f+1 peers
   * (`malformed-message`). Without this callback, `receive` throws in the first case.
   */
  readonly onFault?: (fault: { readonly accused: number; readonly code: FaultCode }) => void;
  /**
   * This member has fallen behind by more than the others retain. It will never deliver the messages of `sender` from `fromSeq`
   * up to before `nextSeq`, and continues with `nextSeq`. A faulty sender can cause a gap in its own messages, so do not throw here.
   */
  readonly onGap: (gap: {
    readonly sender: number;
    readonly fromSeq: number;
    readonly nextSeq: number;
  }) => void;
  /** The length of the longest message, from 1 byte to 1 MiB. Default: 64 KiB. */
  readonly payloadBytes?: number;
}

/** One member of a reliable broadcast over a transport of your own. */
export interface Broadcaster {
  /**
   * Broadcasts a copy of the payload, or a string as UTF-8. Returns its `seq`. If it throws, the message was not accepted.
   * @throws UsageError if the payload is too long, or after `close`
   * @throws QuorumcastError ERR_BACKLOG_FULL if 16,384 own messages or 16 MiB are still waiting to be sent
   * @throws QuorumcastError ERR_STATE_LOST if this member has restarted
   */
  broadcast(payload: Uint8Array | string): number;
  /**
   * Handles a packet. `from` must come from the authentication of the link, never from the packet. Anything but a valid packet is
   * reported as the fault `malformed-message` of that member.
   * @throws RangeError if `from` is not the number of a member
   * @throws UsageError if `bytes` is not binary for f+1 peers, and no valid packet has ever arrived
   * @throws QuorumcastError ERR_STATE_LOST, once and only without `onFault`, if f+1 peers show that this member has restarted
   */
  receive(from: number, bytes: Uint8Array | ArrayBuffer): void;
  /**
   * Stops the timer and all callbacks. To the others, a closed member is a faulty one. Throws an exception of a callback that has
   * not reached a caller yet.
   */
  close(): void;
}
