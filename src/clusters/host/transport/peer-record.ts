import { performance } from 'node:perf_hooks';
import type { ClusterMember } from '../membership/definition/definition.ts';
import type { Connection, Ending } from './connection.ts';
import type { DownReason } from './reasons.ts';

/** Why a peer is disconnected, or was before. */
export interface LinkFailure {
  readonly reason: DownReason;
  /** An explanation for people. */
  readonly detail: string;
  /** Whether the peer gave this reason. */
  readonly byPeer: boolean;
  readonly agoMs: number;
}

/** One peer as the links of this member see it. */
export interface LinkView {
  readonly member: ClusterMember;
  readonly connected: boolean;
  /** How long the peer has been connected or disconnected. */
  readonly sinceMs: number;
  /** The last failure, kept while connected; undefined if there was none. */
  readonly lastFailure: LinkFailure | undefined;
  /** Number of links after the first one. */
  readonly reconnects: number;
  /**
   * The round trip time: smoothed, or the waiting time of the present ping if that is longer. Undefined before the
   * first answer.
   */
  readonly rttMs: number | undefined;
  readonly queuedBytes: number;
  /** The address of the present link, or the last one tried; empty before the first attempt. */
  readonly address: string;
  readonly sentBytes: number;
  readonly sentFrames: number;
  readonly receivedBytes: number;
  readonly receivedFrames: number;
}

/** The state of one peer across its links. */
export class PeerRecord {
  readonly member: ClusterMember;
  /** The link that is up. */
  link: Connection | undefined;
  /** The newest accepted connection that has not finished its handshake. */
  joining: Connection | undefined;
  /** The last dialled address. */
  address = '';
  #sinceMs = performance.now();
  #ups = 0;
  #failure: (Ending & { readonly atMs: number }) | undefined;
  #sentBytes = 0;
  #sentFrames = 0;
  #receivedBytes = 0;
  #receivedFrames = 0;

  constructor(member: ClusterMember) {
    this.member = member;
  }

  connected(link: Connection): void {
    this.link = link;
    this.#ups += 1;
    this.#sinceMs = performance.now();
  }

  /** The link went down. Returns how long it was up, milliseconds. */
  disconnected(link: Connection): number {
    const upMs = performance.now() - this.#sinceMs;
    this.#sinceMs += upMs;
    this.link = undefined;
    this.address = link.address;
    this.#sentBytes += link.sentBytes;
    this.#sentFrames += link.sentFrames;
    this.#receivedBytes += link.receivedBytes;
    this.#receivedFrames += link.receivedFrames;
    return upMs;
  }

  failed(ending: Ending): void {
    this.#failure = { ...ending, atMs: performance.now() };
  }

  view(): LinkView {
    const now = performance.now();
    const { link } = this;
    const failure = this.#failure;
    return {
      member: this.member,
      connected: link?.up ?? false,
      sinceMs: now - this.#sinceMs,
      lastFailure:
        failure === undefined
          ? undefined
          : {
              reason: failure.reason,
              detail: failure.detail,
              byPeer: failure.byPeer,
              agoMs: now - failure.atMs,
            },
      reconnects: Math.max(0, this.#ups - 1),
      rttMs: link?.roundTripMs(now),
      queuedBytes: link?.queuedBytes ?? 0,
      address: link?.address ?? this.address,
      sentBytes: this.#sentBytes + (link?.sentBytes ?? 0),
      sentFrames: this.#sentFrames + (link?.sentFrames ?? 0),
      receivedBytes: this.#receivedBytes + (link?.receivedBytes ?? 0),
      receivedFrames: this.#receivedFrames + (link?.receivedFrames ?? 0),
    };
  }
}
