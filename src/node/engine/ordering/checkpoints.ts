import { toHex } from '../../../base/bytes.ts';
import { FRAME_KIND } from '../../../base/codec/frame.ts';
import { frameBytesMax, textFrame } from '../../../base/codec/message-codec.ts';
import { agreedItems } from '../../../base/committee/agreed-answers.ts';
import type { Committee, NodeId } from '../../../base/committee/committee.ts';
import type { Limits } from '../../../base/committee/limits.ts';
import type { Sha256 } from '../../../base/crypto/digest.ts';
import { decodeUtf8, encodeUtf8 } from '../../../base/utf8.ts';
import type { OrderCheckpoint } from '../../../protocol/order/total-order.ts';
import type { OrderVersion } from '../../../protocol/order/versions.ts';
import type { RecordEdge } from './order-log.ts';

/**
 * The state of the order right after a cut, and the number of messages
 * ordered by then. It is the same at every correct member.
 */
export interface OrderedCheckpoint {
  readonly ordered: number;
  readonly checkpoint: OrderCheckpoint;
  /**
   * The right edge of the record's Merkle tree. Peers include it if epoch changes need only a quorum, because every
   * member must then be able to compute the record's root for the handover.
   */
  readonly record?: RecordEdge;
}

/** The part of the cluster definition that ordering needs. */
export interface OrderedCluster {
  readonly committee: Committee;
  readonly epoch: number;
  readonly limits: Limits;
  /** The version of the ordering protocol. */
  readonly orderVersion: OrderVersion;
  /**
   * Which members an epoch change needs. With `quorum`, an epoch ends after an agreed round of the total order, and a
   * message is delivered only once it is ordered. Default: `all`.
   */
  readonly changes?: 'quorum' | 'all' | undefined;
  member(id: NodeId): { readonly name: string };
}

const REMEMBERED = 3;
/** Ticks between two rounds of checkpoint requests. A peer is answered at most twice in that time. */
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
  /**
   * For each peer, the digests of the checkpoints in its last response. The checkpoints themselves may be
   * large, and are not kept.
   */
  readonly #said = new Map<NodeId, readonly string[]>();
  readonly #send: (peer: NodeId, frame: Uint8Array) => void;

  readonly #edgeAt: ((ordered: number) => Promise<RecordEdge | undefined>) | undefined;

  /**
   * `edgeAt` returns the right edge of the record's Merkle tree after that many ordered messages, and must not reject.
   * If it is given, a checkpoint is offered to peers only together with its edge.
   */
  constructor(
    cluster: OrderedCluster,
    sha256: Sha256,
    send: (peer: NodeId, frame: Uint8Array) => void,
    edgeAt?: (ordered: number) => Promise<RecordEdge | undefined>,
  ) {
    this.#edgeAt = edgeAt;
    this.#send = send;
    this.#cluster = cluster;
    this.#sha256 = sha256;
  }

  /**
   * Remembers one of the periodic checkpoints, which all members take after the same rounds. Under load, members are
   * rarely at the same round, so the last few periodic checkpoints are offered along with the current one.
   */
  remember(checkpoint: OrderedCheckpoint): void {
    this.#remembered.push(checkpoint);
    if (this.#remembered.length > REMEMBERED) this.#remembered.shift();
  }

  /** Whether this checkpoint may be too long to offer. Half of a frame is left for the rest of its line. */
  isLong(checkpoint: OrderCheckpoint): boolean {
    const { committee, limits } = this.#cluster;
    // If its proposal came in time, a checkpoint has marks of one round only, and more rounds would not shorten it.
    if (checkpoint.marks.length <= committee.n) return false;
    return JSON.stringify(checkpoint).length > frameBytesMax(limits) / 2;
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

  /**
   * Handles a peer's checkpoint request or response. For a response, returns those of its checkpoints that
   * f+1 peers have reported.
   */
  receive(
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
      if (this.#edgeAt === undefined) this.#offer(from, known);
      else void this.#withEdges(known).then((whole) => this.#offer(from, whole));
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
    // Each line is one checkpoint. A line that f+1 peers have sent came from a correct member too, so it is valid JSON.
    return lines.flatMap(({ line, digest }) =>
      agreed.includes(digest) ? [JSON.parse(line) as OrderedCheckpoint] : [],
    );
  }

  async #withEdges(known: readonly OrderedCheckpoint[]): Promise<readonly OrderedCheckpoint[]> {
    const whole = known.map(async (one) => {
      const record = await this.#edgeAt?.(one.ordered);
      return record === undefined ? [] : [{ ...one, record }];
    });
    return (await Promise.all(whole)).flat();
  }

  /**
   * Sends as many of these checkpoints as fit into a frame. A faulty leader can make one very long, by proposing after it has seen the
   * marks of many later rounds. The latest have priority: if the order waits for the asker, all peers have the same latest one.
   */
  #offer(peer: NodeId, known: readonly OrderedCheckpoint[]): void {
    let lines: readonly string[] = [];
    let frame: Uint8Array | undefined;
    for (const checkpoint of [...known].reverse()) {
      const more = [JSON.stringify(checkpoint), ...lines];
      const longer = this.#frame(more.join('\n'));
      if (longer !== undefined) [lines, frame] = [more, longer];
    }
    if (frame !== undefined) this.#send(peer, frame);
  }

  #frame(text: string): Uint8Array | undefined {
    return textFrame(FRAME_KIND.order, text, this.#cluster.limits);
  }
}
