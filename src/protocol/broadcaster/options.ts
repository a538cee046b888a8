// The public types of `createBroadcaster`.

import type { Committee } from '../../base/committee/committee.ts';
import type { FaultCode } from '../protocol.ts';

/** Options of `createBroadcaster`. All members must have the same `name`, `committee`, `payloadBytes` and `keepBytes`. */
export interface BroadcasterOptions {
  /**
   * Names this run. Packets with another name are dropped, so runs may share links. Take a new name whenever the members start anew,
   * since numbers begin at 1 again.
   */
  readonly name: string;
  /** The number of members and the number of faulty ones to tolerate, such as `new Committee(4, 1)`. */
  readonly committee: Committee;
  /** This member's number, from 0 to n-1. */
  readonly self: number;
  /**
   * Sends one packet to another member. The transport may lose, duplicate, delay and reorder packets, but must not split or join
   * them. If the link is down or congested, drop the packet: the broadcaster repeats what the peer still needs. If it throws, or
   * returns a promise that is rejected, the packet counts as lost too.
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
   * Reports a link that does not work, although nobody need have lied. Each code comes once for each peer, and the member goes on.
   * Default: `console.warn`.
   *
   * - `send-failed`: `send` has thrown `cause`.
   * - `other-name`: for two seconds, the peer has sent only packets with another `name`.
   * - `other-version`: the peer runs a release with other packets.
   */
  readonly onLinkError?: (error: {
    readonly peer: number;
    readonly code: 'send-failed' | 'other-name' | 'other-version';
    readonly message: string;
    readonly cause?: unknown;
  }) => void;
  /**
   * This member has fallen behind by more than `keepBytes`. It will never deliver the messages of `sender` from `fromSeq`
   * up to before `nextSeq`, and continues with `nextSeq`. A faulty sender can cause a gap in its own messages, so do not throw here.
   */
  readonly onGap: (gap: {
    readonly sender: number;
    readonly fromSeq: number;
    readonly nextSeq: number;
  }) => void;
  /** The length of the longest message, from 1 byte to 1 MiB. Default: 64 KiB. */
  readonly payloadBytes?: number;
  /**
   * How many bytes of each sender's messages a member keeps for a peer that lags. A message counts 4 bytes more than its length, or 36
   * where shards exist. At least 4 KiB and 8 times `payloadBytes`. Default: 16 MiB, or 64 times `payloadBytes` if that is more.
   */
  readonly keepBytes?: number;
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
   * Handles a packet. `from` must come from the authentication of the link, never from the packet. A packet of another name or version is dropped.
   * Anything else that is no valid packet is reported as the fault `malformed-message` of that member.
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
