import { toByteString } from '../../base/bytes.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { LossyLink } from './lossy-link.ts';
import type { SpanAnswer } from './messages.ts';
import type { Ranking } from './ranking.ts';
import type { Turn } from './turn.ts';

/** The longest pause before a lost request for a hash is repeated. */
const PAUSE_TICKS_MAX = 40;

/** The stream of which a span is a part. */
export interface SpanSource {
  readonly turn: Turn;
  readonly sender: NodeId;
  readonly bases: Ranking;
  /** The peers that have sent a false piece. They are asked for none again. */
  readonly liars: Set<NodeId>;
}

/** The answer of one peer with the span's bytes. */
interface Piece {
  readonly author: NodeId;
  readonly bytes: Uint8Array;
  readonly hash: string;
}

/**
 * Consecutive delivered instances that this member fetches: their bytes from one peer, and the hash of those from all others.
 *
 * Invariants:
 * - The bytes count only once f+1 peers, and so a correct one, have given the same hash.
 * - A request stays open until it is answered, or the peer has echoed a later tick. So a slow link never carries a request twice.
 * - Bytes that are late are also requested from further peers, so each peer that ignores the request costs about two round trips.
 */
export class Span {
  readonly from: number;
  readonly count: number;
  /** The end of the span. It falls if the piece has fewer messages than were requested. */
  until: number;
  /** The peers that no longer keep it. */
  readonly gone = new Set<NodeId>();
  /** The hash that f+1 peers have given, and those peers. */
  confirmed: { readonly hash: string; readonly witnesses: readonly NodeId[] } | undefined;
  piece: Piece | undefined;
  readonly #source: SpanSource;
  /** By peer: the tick of the last request, until the hash that it has given replaces that. */
  readonly #asked: (number | string | undefined)[] = [];
  /** The peers that were asked for the bytes, in the order of their last requests. */
  readonly #pulled = new Set<LossyLink>();
  readonly #name: string;
  /** The tick of the first request, and until then that at which the span was made. */
  #sinceTick: number;

  constructor(source: SpanSource, from: number, count: number) {
    this.#source = source;
    this.from = from;
    this.count = count;
    this.until = from + count;
    this.#sinceTick = source.turn.now;
    this.#name = nameOf(source.sender, from, count);
  }

  get ageTicks(): number {
    return this.#source.turn.now - this.#sinceTick;
  }

  get isComplete(): boolean {
    return this.confirmed !== undefined && this.piece !== undefined;
  }

  /** Sends the requests that are due. Returns false, and sends nothing, if the span is new and no peer has room for it. */
  request(): boolean {
    const { links, now } = this.#source.turn;
    const chosen = this.piece === undefined ? this.#choose() : undefined;
    if (chosen !== undefined) {
      if (this.#asked.length === 0) this.#sinceTick = now;
      this.#pulled.delete(chosen);
      this.#pulled.add(chosen);
      chosen.requests.open(this.#name, now);
      this.#ask(chosen, true);
    }
    if (this.#pulled.size === 0) return false;
    for (const link of this.confirmed === undefined ? links : []) {
      const asked = this.#asked[link.peer] ?? Number.NEGATIVE_INFINITY;
      if (typeof asked !== 'number' || link.echoedTick <= asked || !this.#isAt(link)) continue;
      // A liar can echo each tick at once, so the pauses grow.
      if (now - asked >= Math.min(this.ageTicks / 2, PAUSE_TICKS_MAX)) this.#ask(link, false);
    }
    return true;
  }

  /**
   * The peer to ask for the bytes now, if any. With k requests open, a peer is asked once the span is k times as old as that peer
   * would need. Faulty peers keep at most f open, so they cannot keep a correct one from being asked.
   */
  #choose(): LossyLink | undefined {
    const { turn, liars } = this.#source;
    const pulled = [...this.#pulled];
    const open = pulled.filter(({ requests }) => requests.has(this.#name)).length;
    const mayAsk = (link: LossyLink): boolean => {
      const { requests, peer } = link;
      const isFree = requests.hasRoom && !requests.has(this.#name);
      return isFree && !liars.has(peer) && this.#isAt(link) && this.ageTicks >= open * requests.patienceTicks;
    };
    const [leastBusy] = turn.links
      .filter((link) => mayAsk(link) && !this.#pulled.has(link))
      .sort((a, b) => a.requests.size - b.requests.size);
    // Peers that have failed to send these bytes come last, and take turns.
    return leastBusy ?? pulled.find(mayAsk);
  }

  #isAt({ peer }: LossyLink): boolean {
    return this.#source.bases.of(peer) >= this.from + this.count && !this.gone.has(peer);
  }

  #ask(link: LossyLink, wantsBytes: boolean): void {
    const { turn, sender } = this.#source;
    if (typeof this.#asked[link.peer] !== 'string') this.#asked[link.peer] = turn.now;
    turn.uplink.post(link, {
      sender,
      instance: this.from,
      body: { kind: 'fetch', count: this.count, wantsBytes },
    });
  }

  /** Ignores what it has not requested. `hasRoom`: whether a piece may be stored. */
  answered(link: LossyLink, answer: SpanAnswer, hasRoom: boolean): void {
    const { peer } = link;
    if (this.#asked[peer] === undefined || this.isComplete) return;
    if (answer.kind === 'gone') this.gone.add(peer);
    else if (answer.kind === 'hash') this.#count(peer, toByteString(answer.hash));
    else if (this.#pulled.has(link)) {
      const hash = toByteString(this.#source.turn.settings.hashing.sha256(answer.bytes));
      this.#count(peer, hash);
      this.#checkPiece();
      if (hasRoom) this.piece ??= { author: peer, bytes: answer.bytes, hash };
    }
    this.#checkPiece();
  }

  #count(peer: NodeId, hash: string): void {
    if (typeof this.#asked[peer] === 'string' || this.confirmed !== undefined) return;
    this.#asked[peer] = hash;
    const { ids, quorums } = this.#source.turn.settings.committee;
    const witnesses = ids.filter((id) => this.#asked[id] === hash);
    if (witnesses.length >= quorums.adopt) this.confirmed = { hash, witnesses };
  }

  #checkPiece(): void {
    const { piece, confirmed } = this;
    if (piece === undefined || confirmed === undefined || piece.hash === confirmed.hash) return;
    this.piece = undefined;
    this.#source.liars.add(piece.author);
    this.#source.turn.accuse(piece.author, 'wrong-payload');
  }
}

/** Names a request in `OpenRequests`. */
export function nameOf(sender: NodeId, from: number, count: number): string {
  return `${sender} ${from} ${count}`;
}
