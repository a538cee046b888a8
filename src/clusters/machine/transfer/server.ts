import type { Channel } from '../../../node/channels.ts';
import type { Cancel, NodeClock } from '../../../node/clock.ts';
import type { HashBytes } from '../../../proof/trie/byte-string.ts';
import type { Path } from '../../../proof/trie/nodes.ts';
import { type Ask, type Done, encodeMessage, partsOf, QUESTIONS_MAX, questionId } from './messages.ts';
import type { OfferedViews } from './offered.ts';

/** The rate limit for all peers together, in bytes a millisecond. */
const PEAK_BYTES_PER_MS = 4_096;
/** The rate limit for a peer that has used up its allowance by downloading the state several times. */
const SUSTAINED_BYTES_PER_MS = 256;
/** A peer's allowance is this many bytes plus twice the size of the state. */
const ALLOWANCE_BYTES_LEAST = 16 * 2 ** 20;
/** The fixed cost of a request in bytes, in addition to the cost of its answer. */
const QUESTION_BYTES = 1_024;
/** An answer costs at least this many bytes for each millisecond of work: answers then take at most a quarter of the time. */
const WORK_BYTES_PER_MS = 4 * PEAK_BYTES_PER_MS;
/** Timers fire late, so the server may use up to this much past time in one burst. */
const CATCH_UP_MS = 20;
/** Answers wait while more bytes than this are queued on the link, so that they do not delay consensus votes. */
const QUEUED_BYTES_MAX = 256 * 1_024;
const BUSY_LINK_MS = 10;
/** The most entries of `longPaths` for each peer. A client asks for those subtrees soon, so few are needed. */
const LONG_PATHS_MAX = 256;

interface Asker {
  readonly questions: Ask[];
  /**
   * The paths of subtrees that probably do not fit into one answer, oldest first. For these only the branch node is
   * sent, and the peer then asks for its children.
   */
  readonly longPaths: Set<Path>;
  /** The time at which everything sent to this peer would have been sent at the sustained rate. */
  paidMs: number;
}

/** Options of `TransferServer`. */
export interface TransferServerOptions {
  readonly hash: HashBytes;
  /** Estimates the size of the state. */
  readonly stateBytes: () => number;
  readonly views: OfferedViews;
  readonly channel: Channel;
  readonly clock: NodeClock;
  /** Called when reading one of the offered state snapshots (`views`) fails. */
  readonly onError: (error: unknown) => void;
}

/**
 * Answers peers' requests for pieces of the offered states. `StateTransfer` passes it each request through `receive`.
 *
 * Peers are served in turn, within one rate limit for each peer and one for all, so that a faulty peer can starve
 * neither the others nor the member's own work.
 */
export class TransferServer {
  readonly #options: TransferServerOptions;
  /** The peers that have sent requests, the least recently served first. */
  readonly #askers = new Map<string, Asker>();
  /** The time at which everything sent so far would have been sent at the peak rate. */
  #paidMs = -Infinity;
  #cancel: Cancel | undefined;

  constructor(options: TransferServerOptions) {
    this.#options = options;
  }

  receive(from: string, message: Ask | Done): void {
    const asker: Asker = this.#askers.get(from) ?? { questions: [], longPaths: new Set(), paidMs: -Infinity };
    this.#askers.set(from, asker);
    const { questions } = asker;
    if (message.kind === 'done') {
      this.#options.views.endLease(from, message.root);
      questions.splice(0, questions.length, ...questions.filter(({ root }) => root !== message.root));
      return;
    }
    this.#options.views.lease(from, message.root);
    // Drop the oldest request if the queue is full. A correct client that has sent this many has abandoned its oldest
    // ones.
    if (questions.push(message) > 2 * QUESTIONS_MAX) questions.shift();
    if (questions.length === 1) this.#serve();
  }

  close(): void {
    this.#cancel?.();
    this.#askers.clear();
  }

  #serve(): void {
    const { clock } = this.#options;
    this.#cancel?.();
    for (;;) {
      const nowMs = clock.nowMs();
      const waiting = [...this.#askers].filter(([, { questions }]) => questions.length > 0);
      if (waiting.length === 0) return;
      const waitsMs = waiting.map(([peer, asker]) => this.#waitMs(peer, asker, nowMs));
      const next = waiting[waitsMs.findIndex((ms) => ms <= 0)];
      if (next === undefined) {
        this.#cancel = clock.after(Math.ceil(Math.min(...waitsMs)), () => this.#serve(), false);
        return;
      }
      const [peer, asker] = next;
      const readBytes = this.#answer(peer, asker);
      // Time is charged too, because a short piece can be expensive if it lies deep in the trie or is not in memory.
      const bytes = QUESTION_BYTES + Math.max(readBytes, (clock.nowMs() - nowMs) * WORK_BYTES_PER_MS);
      this.#paidMs = Math.max(this.#paidMs, nowMs - CATCH_UP_MS) + bytes / PEAK_BYTES_PER_MS;
      asker.paidMs = Math.max(asker.paidMs, nowMs) + bytes / SUSTAINED_BYTES_PER_MS;
      this.#askers.delete(peer);
      this.#askers.set(peer, asker);
    }
  }

  #waitMs(peer: string, asker: Asker, nowMs: number): number {
    const { stateBytes, channel } = this.#options;
    const allowance = ALLOWANCE_BYTES_LEAST + 2 * stateBytes();
    return Math.max(
      this.#paidMs - nowMs,
      asker.paidMs - allowance / SUSTAINED_BYTES_PER_MS - nowMs,
      channel.queuedBytes(peer) > QUEUED_BYTES_MAX ? BUSY_LINK_MS : 0,
    );
  }

  /** Answers the oldest request, and returns the number of bytes that it has read. */
  #answer(peer: string, { questions, longPaths }: Asker): number {
    const ask = questions.shift() as Ask;
    const { hash, views, channel, onError } = this.#options;
    const id = questionId(hash, ask);
    try {
      const piece = views.piece(ask.root, ask.path, longPaths.delete(ask.path));
      if (piece !== undefined) {
        const { bytes, readBytes, longChild } = piece;
        if (longChild !== undefined && longPaths.add(longChild).size > LONG_PATHS_MAX)
          longPaths.delete(longPaths.values().next().value as Path);
        for (const part of partsOf(id, bytes, channel.bodyBytesMax)) channel.send(peer, encodeMessage(part));
        return readBytes;
      }
    } catch (error) {
      onError(error);
    }
    channel.send(peer, encodeMessage({ kind: 'gone', id }));
    return 0;
  }
}
