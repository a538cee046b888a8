import { toHex } from '../../../base/bytes.ts';
import { FRAME_KIND } from '../../../base/codec/frame.ts';
import { textFrame } from '../../../base/codec/message-codec.ts';
import { agreedItems } from '../../../base/committee/agreed-answers.ts';
import type { Committee, NodeId } from '../../../base/committee/committee.ts';
import type { Limits } from '../../../base/committee/limits.ts';
import type { Sha256 } from '../../../base/crypto/digest.ts';
import { decodeUtf8, encodeUtf8 } from '../../../base/utf8.ts';
import type { OrderCheckpoint, OrderVersion } from '../../../protocol/order/total-order.ts';

/** The order right after a cut, and how many messages are ordered by then. Every correct member has the same. */
export interface OrderedCheckpoint {
  readonly ordered: number;
  readonly checkpoint: OrderCheckpoint;
}

/** What the order has to know of its cluster. */
export interface OrderedCluster {
  readonly committee: Committee;
  readonly epoch: number;
  readonly limits: Limits;
  /** The rules of the order. */
  readonly orderVersion: OrderVersion;
  member(id: NodeId): { readonly name: string };
}

const REMEMBERED = 3;
/** Ticks between two questions, and between two answers to one peer. */
const ASK_TICKS = 20;

/**
 * Exchanges checkpoints of the order with peers, for a member that joins, or that skipped messages and so cannot compute the order from its
 * own streams. A checkpoint that f+1 members report is right, since one of them is correct.
 */
export class Checkpoints {
  readonly #cluster: OrderedCluster;
  readonly #sha256: Sha256;
  readonly #remembered: OrderedCheckpoint[] = [];
  readonly #answeredTick = new Map<NodeId, number>();
  #askedTick = Number.NEGATIVE_INFINITY;
  /** By member: the digests of the checkpoints in its last answer. What members send may be long, so it is not kept. */
  readonly #said = new Map<NodeId, readonly string[]>();
  readonly #send: (peer: NodeId, frame: Uint8Array) => void;

  constructor(cluster: OrderedCluster, sha256: Sha256, send: (peer: NodeId, frame: Uint8Array) => void) {
    this.#send = send;
    this.#cluster = cluster;
    this.#sha256 = sha256;
  }

  /** Under load members are rarely at the same cut, so each remembers the last few that all members remember. */
  remember(checkpoint: OrderedCheckpoint): void {
    this.#remembered.push(checkpoint);
    if (this.#remembered.length > REMEMBERED) this.#remembered.shift();
  }

  ask(peers: Iterable<NodeId>, tick: number): void {
    if (tick - this.#askedTick < ASK_TICKS) return;
    this.#askedTick = tick;
    this.#said.clear();
    for (const peer of peers) this.askOne(peer);
  }

  askOne(peer: NodeId): void {
    const frame = this.#frame('?');
    if (frame !== undefined) this.#send(peer, frame);
  }

  /** A frame of a peer: a question, which is answered, or an answer. Returns what enough members have said by now. */
  take(
    from: NodeId,
    body: Uint8Array,
    tick: number,
    now: () => OrderedCheckpoint | undefined,
  ): readonly OrderedCheckpoint[] {
    const text = decodeUtf8(body);
    if (text === '?') {
      if (tick - (this.#answeredTick.get(from) ?? Number.NEGATIVE_INFINITY) < ASK_TICKS / 2) return [];
      this.#answeredTick.set(from, tick);
      const last = now();
      const known = last === undefined ? this.#remembered : [...this.#remembered, last];
      const frame = this.#frame(known.map((one) => JSON.stringify(one)).join('\n'));
      if (frame !== undefined && known.length > 0) this.#send(from, frame);
      return [];
    }
    const lines = text
      .split('\n', REMEMBERED + 1)
      .map((line) => ({ line, digest: toHex(this.#sha256(encodeUtf8(line))) }));
    this.#said.set(
      from,
      lines.map(({ digest }) => digest),
    );
    const agreed = agreedItems(this.#cluster.committee, this.#said.values());
    // One of them is a correct member's, so it can be parsed.
    return lines.flatMap(({ line, digest }) =>
      agreed.includes(digest) ? [JSON.parse(line) as OrderedCheckpoint] : [],
    );
  }

  #frame(text: string): Uint8Array | undefined {
    return textFrame(FRAME_KIND.order, text, this.#cluster.limits);
  }
}
