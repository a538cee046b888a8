import type { NodeId } from '../../../base/committee/committee.ts';
import type { Admission } from '../../../node/engine/peer-logs.ts';
import type { ClusterDefinition } from '../membership/definition/definition.ts';
import type { Identity } from '../membership/identity/identity.ts';
import type { Address } from '../platform/address.ts';
import type { DownReason, RefusalReason } from './reasons.ts';

/** What a member reports about its log in the handshake: the log's id, and the number of its last durable record. */
export interface LogPosition {
  /** The 16 random bytes that identify the log. */
  readonly logId: Uint8Array;
  readonly position: number;
}

/** A refused connection: by this member, or by the peer. */
export interface Refusal {
  readonly direction: 'inbound' | 'outbound';
  /** The member concerned, if it is known. */
  readonly peer?: NodeId;
  /** The address of the other end, if it is known. */
  readonly address: string;
  readonly reason: RefusalReason;
  /** An explanation for people; empty if the reason is sufficient. */
  readonly detail: string;
  /** True: the peer refused this member. */
  readonly byPeer: boolean;
}

/** Deadlines and intervals, milliseconds. */
export interface LinkTimes {
  /** The deadline for the TCP and TLS handshakes of an outgoing connection. */
  readonly connectMs: number;
  /** From the start of a handshake until the link is up. */
  readonly handshakeMs: number;
  readonly pingMs: number;
  /** A link without incoming data for this long is dropped. */
  readonly idleMs: number;
  /** The deadline from the first byte of a frame to its last. One second is added for every 128 KiB of the frame. */
  readonly frameMs: number;
  readonly backoffMinMs: number;
  readonly backoffMaxMs: number;
  /** After a link was up for this long, the reconnect delay starts at the minimum again. */
  readonly steadyMs: number;
  /** How long a refused peer may take to read the reason. */
  readonly lingerMs: number;
}

/** The default times. */
export const LINK_TIMES_DEFAULT: LinkTimes = {
  connectMs: 5_000,
  handshakeMs: 5_000,
  pingMs: 1_000,
  idleMs: 10_000,
  frameMs: 30_000,
  backoffMinMs: 100,
  backoffMaxMs: 5_000,
  steadyMs: 10_000,
  lingerMs: 500,
};

/** Limits on the memory of links. */
export interface LinkLimits {
  /** Largest length field of a `messages` frame, bytes. */
  readonly frameBytesMax: number;
  /** Most bytes queued for one peer. If there are more, the link is dropped. */
  readonly queuedBytesMax: number;
  /** `onDrain` fires when a queue falls below this after having reached it. */
  readonly drainBytes: number;
  /** Most connections that are not authenticated yet. */
  readonly pendingMax: number;
  /** Most connections from one address that are not authenticated yet. */
  readonly pendingPerAddressMax: number;
}

/** The default limits, except `frameBytesMax`, which depends on the cluster's limits. */
export const LINK_LIMITS_DEFAULT: Omit<LinkLimits, 'frameBytesMax'> = {
  queuedBytesMax: 33_554_432,
  drainBytes: 1_048_576,
  pendingMax: 32,
  pendingPerAddressMax: 16,
};

/**
 * Returns the length of a peer's send queue up to which further responses from the log may be queued for it. One more
 * response takes at most half of `queuedBytesMax`, and the rest is reserved for other messages.
 */
export function busyBytesOf(queuedBytesMax: number): number {
  return Math.floor(queuedBytesMax / 4);
}

/** Receives the frames of all peers. */
export interface FrameReceiver {
  /**
   * Receives a frame that is meant for the member, not for the link itself (see `isOfMember`). `kind` is one of
   * `FRAME_KIND`. The receiver may keep `body`. Not called after `Links.close`.
   */
  frame(from: NodeId, body: Uint8Array, kind: number): void;
}

/** Options of `Links`. No callback is called inside `send`, nor after `close`. */
export interface LinksOptions {
  readonly cluster: ClusterDefinition;
  /** One of the cluster's members. */
  readonly identity: Identity;
  /** Where to listen; it may differ from the address in the cluster definition. Port 0: any free one. */
  readonly listen: Address;
  /** If true, only visits are answered: no link is dialled or accepted. */
  readonly isVisitsOnly?: boolean;
  /** Returns this member's log id and durable position, which are sent in every hello and ping. */
  readonly claim: () => LogPosition;
  /** Checks the log id and position in a peer's hello or ping, to detect a peer whose log was lost or rolled back. */
  readonly admit: (peer: NodeId, logId: Uint8Array, position: number) => Admission;
  /** Called when a link is up. `wireVersion` is the highest version that both ends support. */
  readonly onUp: (peer: NodeId, wireVersion: number) => void;
  readonly onDown: (peer: NodeId, reason: DownReason, detail: string) => void;
  readonly receiver: FrameReceiver;
  readonly onRefused?: (refusal: Refusal) => void;
  /**
   * Answers a request from a non-member that has proved ownership of this key. `network` is described at `networkOf`.
   * Returning undefined closes the connection.
   */
  readonly onVisit?:
    | ((
        key: Uint8Array,
        question: Uint8Array,
        network: string,
      ) => Uint8Array | undefined | Promise<Uint8Array | undefined>)
    | undefined;
  readonly onDrain?: (peer: NodeId) => void;
  /** A peer floods this member with pings: reading from it pauses for a while. */
  readonly onPings?: (peer: NodeId) => void;
  /** By member name: HOST:PORT each, to dial instead of those in the definition. Read before every attempt. */
  readonly addressOverrides?: ReadonlyMap<string, readonly string[]>;
  readonly limits: Partial<LinkLimits> & Pick<LinkLimits, 'frameBytesMax'>;
  readonly times?: Partial<LinkTimes>;
}
