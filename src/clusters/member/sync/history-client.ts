import type { NodeId } from '../../../base/committee/committee.ts';
import type { Cancel, NodeClock } from '../../../node/clock.ts';
import type { Logger } from '../../host/options/api.ts';
import {
  ANSWER_BYTES_MAX,
  answerIn,
  type HistoryRequest,
  PART_BYTES,
  QUESTIONS_MAX,
  questionFrame,
  REFUSED,
} from './history-messages.ts';

/** The timeout of a request. After a timeout the peer gets no requests for the same time again. */
export const PATIENCE_MS = 10_000;

/**
 * The result of a request: the response, a refusal, or `silent` for no response. A peer that sends inconsistent parts
 * of a response is distrusted, and counts as `silent`.
 */
export type Answered = Uint8Array | 'refused' | 'silent';

interface Open<Peer> {
  readonly peer: Peer;
  readonly bytesMax: number;
  readonly resolve: (answered: Answered) => void;
  readonly patienceMs: number;
  readonly isQueued: boolean;
  cancel: Cancel | undefined;
  bytes: Uint8Array | undefined;
  filled: number;
}

/** Options of `HistoryClient`. */
export interface HistoryClientOptions<Peer> {
  readonly clock: NodeClock;
  readonly logger: Logger | undefined;
  readonly send: (peer: Peer, frame: Uint8Array) => void;
  readonly nameOf: (peer: Peer) => string;
  /** How long a peer that has sent wrong data is not asked. */
  readonly distrustMs: number;
  readonly patienceMs?: number;
}

/**
 * Sends requests for past epochs and for the record, and tracks which peers can be asked.
 *
 * The owner reports links with `linkUp` and `linkDown`, and passes received frames to `receive`. Callers `choose` a
 * peer, `ask` it, verify the response, and `blame` the peer if the response is invalid; only the framing is checked
 * here. A peer that does not respond costs one timeout, and is then not asked for the same time again.
 */
export class HistoryClient<Peer = NodeId> {
  readonly #options: HistoryClientOptions<Peer>;
  readonly #clock: NodeClock;
  readonly #open = new Map<number, Open<Peer>>();
  readonly #up = new Set<Peer>();
  readonly #restingUntilMs = new Map<Peer, number>();
  readonly #distrustedUntilMs = new Map<Peer, number>();
  /** By peer: the id of the last request that it left unanswered. A new link does not clear it. */
  readonly #lastUnanswered = new Map<Peer, number>();
  #lastId = 0;

  constructor(options: HistoryClientOptions<Peer>) {
    this.#options = options;
    this.#clock = options.clock;
  }

  /** Whether this peer is connected. */
  answers(peer: Peer): boolean {
    return this.#up.has(peer);
  }

  /** Returns those of these peers that can be asked now: the least busy first, and otherwise in the given order. */
  choose(peers: readonly Peer[]): readonly Peer[] {
    const isFree = (peer: Peer): boolean =>
      this.answers(peer) && !this.isBusy(peer) && !this.isResting(peer) && !this.isDistrusted(peer);
    return peers.filter(isFree).sort((a, b) => this.#load(a) - this.#load(b));
  }

  /**
   * Returns the peer to ask next; undefined if none is free. A peer that leaves a request unanswered goes behind those
   * that are equally busy. Otherwise faulty peers could be chosen for ever, by reconnecting or by timing out
   * alternately.
   */
  chooseOne(peers: readonly Peer[]): Peer | undefined {
    const unanswered = (peer: Peer): number => this.#lastUnanswered.get(peer) ?? 0;
    return this.choose(peers.toSorted((a, b) => unanswered(a) - unanswered(b)))[0];
  }

  /** Logs that a peer has sent wrong data, and stops choosing it. */
  blame(peer: Peer, sent: string): void {
    const { distrustMs, logger, nameOf } = this.#options;
    if (this.isDistrusted(peer)) return;
    this.#distrustedUntilMs.set(peer, this.#clock.nowMs() + distrustMs);
    logger?.warn('history.wrong', { peer: nameOf(peer), sent });
  }

  isDistrusted(peer: Peer): boolean {
    return this.#clock.nowMs() < (this.#distrustedUntilMs.get(peer) ?? 0);
  }

  /** Whether this peer has as many open requests as it may get. */
  isBusy(peer: Peer): boolean {
    return this.#load(peer) >= QUESTIONS_MAX / 2;
  }

  /** Whether a request to this peer has timed out a moment ago. */
  isResting(peer: Peer): boolean {
    return this.#clock.nowMs() < (this.#restingUntilMs.get(peer) ?? 0);
  }

  /** Number of open requests to this peer. */
  #load(peer: Peer): number {
    let load = 0;
    for (const open of this.#open.values()) if (open.peer === peer) load += 1;
    return load;
  }

  linkUp(peer: Peer): void {
    this.linkDown(peer);
    this.#up.add(peer);
    this.#restingUntilMs.delete(peer);
  }

  linkDown(peer: Peer): void {
    this.#up.delete(peer);
    for (const [id, open] of [...this.#open]) if (open.peer === peer) this.#end(id, 'silent');
  }

  /**
   * Sends a request. Never rejects. `bytesMax` limits the size of the answer, and `patienceMs` the wait for each of its
   * parts. A peer answers one request at a time: with `isQueued` the timeout restarts while it sends earlier answers.
   */
  ask(
    peer: Peer,
    epoch: string,
    request: HistoryRequest,
    {
      bytesMax = ANSWER_BYTES_MAX,
      patienceMs = this.#options.patienceMs ?? PATIENCE_MS,
      isQueued = false,
    } = {},
  ): Promise<Answered> {
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise((resolve) => {
      const open: Open<Peer> = {
        peer,
        bytesMax,
        resolve,
        patienceMs,
        isQueued,
        cancel: undefined,
        bytes: undefined,
        filled: 0,
      };
      this.#open.set(id, open);
      this.#wait(id, open);
      this.#options.send(peer, questionFrame({ id, epoch, request }));
    });
  }

  /** Handles a frame with a part of an answer. Returns whether it was the next part of one that is awaited. */
  receive(peer: Peer, body: Uint8Array): boolean {
    const answer = answerIn(body);
    const open = answer && this.#open.get(answer.id);
    if (answer === undefined || open === undefined || open.peer !== peer) return false;
    const { id, total, at, bytes } = answer;
    const isNext = at === open.filled && total <= open.bytesMax && (bytes.length > 0 || total === 0);
    const whole = open.bytes ?? new Uint8Array(isNext ? total : 0);
    if (total === REFUSED) this.#end(id, 'refused');
    else if (!isNext || whole.length !== total) {
      this.blame(peer, 'a malformed answer');
      this.#end(id, 'silent');
    } else {
      whole.set(bytes, at);
      open.bytes = whole;
      open.filled += bytes.length;
      if (open.filled === total) this.#end(id, whole);
      // Only a full part restarts the timeout, so a peer cannot keep a request open by sending single bytes.
      else if (bytes.length >= PART_BYTES) this.#wait(id, open);
      else return true;
      for (const [later, behind] of this.#open)
        if (later > id && behind.peer === peer && behind.isQueued) this.#wait(later, behind);
      return true;
    }
    return false;
  }

  /** Ends all open requests. */
  close(): void {
    for (const id of [...this.#open.keys()]) this.#end(id, 'silent');
  }

  #wait(id: number, open: Open<Peer>): void {
    open.cancel?.();
    open.cancel = this.#clock.after(open.patienceMs, () => {
      this.#restingUntilMs.set(open.peer, this.#clock.nowMs() + open.patienceMs);
      this.#end(id, 'silent');
    });
  }

  #end(id: number, answered: Answered): void {
    const open = this.#open.get(id);
    open?.cancel?.();
    this.#open.delete(id);
    if (open !== undefined && answered === 'silent') this.#lastUnanswered.set(open.peer, id);
    open?.resolve(answered);
  }
}
