import { decodeUtf8, encodeUtf8, toHex } from '../../base/index.ts';
import { FRAME_KIND, textFrame } from '../../codec/index.ts';
import type { NodeId } from '../../committee/index.ts';
import type { Sha256 } from '../../crypto/index.ts';
import type { OrderedCluster } from './checkpoints.ts';

/** A report begins with this word and the version of its format. */
const PREFIX = 'round 1 ';
const REPORT_BYTES_MAX = 40;
/** A member reports its round again after this many rounds. It must be fewer than a mark may be ahead. */
const REPORT_ROUNDS = 4;
/** Ticks between two reports. */
const REPORT_TICKS = 20;

/**
 * Tracks which round the other members are in, for version 3. A member whose own order stands still must go on voting for
 * the marks of correct members, and needs this to tell them from marks of far rounds.
 */
export class PeerRounds {
  readonly #cluster: OrderedCluster;
  readonly #sha256: Sha256;
  readonly #send: (peer: NodeId, frame: Uint8Array) => void;
  /** By member: the highest round that it has marked or reported. */
  readonly #claimed: number[];
  /** By connected peer: the last round that this member reported over the present link. */
  readonly #reported = new Map<NodeId, number>();
  #reached = 0;

  constructor(cluster: OrderedCluster, sha256: Sha256, send: (peer: NodeId, frame: Uint8Array) => void) {
    this.#cluster = cluster;
    this.#sha256 = sha256;
    this.#send = send;
    this.#claimed = cluster.committee.ids.map(() => 0);
  }

  /** The highest round that f+1 members claim, and that a correct one has therefore reached. */
  get reached(): number {
    return this.#reached;
  }

  claim(member: NodeId, round: number): void {
    if (round <= (this.#claimed[member] ?? 0)) return;
    this.#claimed[member] = round;
    if (round > this.#reached)
      this.#reached = [...this.#claimed].sort((a, b) => b - a)[this.#cluster.committee.f] ?? 0;
  }

  /** Takes a frame of the order. Returns false if it is no report. A damaged report is ignored. */
  take(from: NodeId, body: Uint8Array): boolean {
    const text = body.length > REPORT_BYTES_MAX ? '' : decodeUtf8(body);
    if (!text.startsWith(PREFIX)) return false;
    const round = Number.parseInt(text.slice(PREFIX.length), 10);
    if (Number.isSafeInteger(round) && text === this.#report(round)) this.claim(from, round);
    return true;
  }

  linkUp(peer: NodeId): void {
    this.#reported.set(peer, 0);
  }

  linkDown(peer: NodeId): void {
    this.#reported.delete(peer);
  }

  /** Reports this member's round once a second, to the peers whose knowledge of it is old. */
  tick(tick: number, round: number): void {
    if (tick % REPORT_TICKS !== 0) return;
    for (const [peer, reported] of this.#reported) {
      if (round < reported + REPORT_ROUNDS) continue;
      this.#reported.set(peer, round);
      const frame = textFrame(FRAME_KIND.order, this.#report(round), this.#cluster.limits);
      if (frame !== undefined) this.#send(peer, frame);
    }
  }

  #report(round: number): string {
    const text = `${PREFIX}${round}`;
    return `${text} ${toHex(this.#sha256(encodeUtf8(text)).subarray(0, 4))}`;
  }
}
