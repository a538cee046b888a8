import { WIRE_VERSION_HISTORY } from '../../base/codec/frame.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { CLOCK } from '../../host/platform/clock.ts';
import type { Cancel, NodeClock } from '../../node/clock.ts';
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

/** The result of a request. `wrong`: the peer sent invalid data. */
export type Answered = Uint8Array | 'refused' | 'silent' | 'wrong';

interface Open<Peer> {
  readonly peer: Peer;
  readonly bytesMax: number;
  readonly resolve: (answered: Answered) => void;
  readonly patienceMs: number;
  cancel: Cancel | undefined;
  bytes: Uint8Array | undefined;
  filled: number;
}

/**
 * Sends requests about past epochs and the record, and reassembles the answers from their parts. Its owner reports
 * links with `linkUp` and `linkDown`, and passes received frames to `take`. Only the framing is checked here: callers
 * verify the contents.
 */
export class HistoryClient<Peer = NodeId> {
  readonly #send: (peer: Peer, frame: Uint8Array) => void;
  readonly #clock: NodeClock;
  readonly #patienceMs: number;
  readonly #open = new Map<number, Open<Peer>>();
  readonly #up = new Map<Peer, number>();
  readonly #restingUntilMs = new Map<Peer, number>();
  #lastId = 0;

  constructor(
    send: (peer: Peer, frame: Uint8Array) => void,
    { patienceMs = PATIENCE_MS, clock = CLOCK } = {},
  ) {
    this.#clock = clock;
    this.#send = send;
    this.#patienceMs = patienceMs;
  }

  /** Whether this peer is connected and supports such requests. */
  answers(peer: Peer): boolean {
    return (this.#up.get(peer) ?? 0) >= WIRE_VERSION_HISTORY;
  }

  /** Whether this peer runs an earlier version without such requests. */
  isEarlier(peer: Peer): boolean {
    return this.#up.has(peer) && !this.answers(peer);
  }

  /** Whether this peer can be sent another request now. */
  isFree(peer: Peer): boolean {
    return (
      this.answers(peer) &&
      this.load(peer) < QUESTIONS_MAX / 2 &&
      this.#clock.nowMs() >= (this.#restingUntilMs.get(peer) ?? 0)
    );
  }

  /** Number of open requests to this peer. */
  load(peer: Peer): number {
    let load = 0;
    for (const open of this.#open.values()) if (open.peer === peer) load += 1;
    return load;
  }

  linkUp(peer: Peer, wireVersion: number): void {
    this.linkDown(peer);
    this.#up.set(peer, wireVersion);
    this.#restingUntilMs.delete(peer);
  }

  linkDown(peer: Peer): void {
    this.#up.delete(peer);
    for (const [id, open] of [...this.#open]) if (open.peer === peer) this.#end(id, 'silent');
  }

  /**
   * Sends a request. Never rejects. `bytesMax` limits the size of the answer, and `patienceMs` the wait for each of its
   * parts.
   */
  ask(
    peer: Peer,
    epoch: string,
    request: HistoryRequest,
    { bytesMax = ANSWER_BYTES_MAX, patienceMs = this.#patienceMs } = {},
  ): Promise<Answered> {
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise((resolve) => {
      const open: Open<Peer> = {
        peer,
        bytesMax,
        resolve,
        patienceMs,
        cancel: undefined,
        bytes: undefined,
        filled: 0,
      };
      this.#open.set(id, open);
      this.#wait(id, open);
      this.#send(peer, questionFrame({ id, epoch, request }));
    });
  }

  /** Handles a frame with a part of an answer. Returns whether it was the next part of one that is awaited. */
  take(peer: Peer, body: Uint8Array): boolean {
    const answer = answerIn(body);
    const open = answer && this.#open.get(answer.id);
    if (answer === undefined || open === undefined || open.peer !== peer) return false;
    const { id, total, at, bytes } = answer;
    const isNext = at === open.filled && total <= open.bytesMax && (bytes.length > 0 || total === 0);
    const whole = open.bytes ?? new Uint8Array(isNext ? total : 0);
    if (total === REFUSED) this.#end(id, 'refused');
    else if (!isNext || whole.length !== total) this.#end(id, 'wrong');
    else {
      whole.set(bytes, at);
      open.bytes = whole;
      open.filled += bytes.length;
      if (open.filled === total) this.#end(id, whole);
      // Only a full part restarts the timeout, so a peer cannot keep a request open by sending single bytes.
      else if (bytes.length >= PART_BYTES) this.#wait(id, open);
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
    open?.resolve(answered);
  }
}
