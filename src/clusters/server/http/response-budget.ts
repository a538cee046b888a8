import { clearTimeout, setImmediate, setTimeout } from 'node:timers';
import { monotonicMs } from '../../../host/platform/clock.ts';
import { TaskQueue } from '../../../node/promises/task-queue.ts';

/** Responses of at least this size are slow enough to build that other work gets a turn first. */
const LONG_BYTES = 65_536;

/** The part of the memory for responses that one response uses. */
export interface ResponseShare {
  /**
   * Reserves more bytes. Returns undefined if they are available at once; otherwise a promise that waits for them, or until
   * the response is abandoned.
   */
  reserve(bytes: number): Promise<void> | undefined;
  /**
   * Call this once the data for a response of about this length has been read; it waits until the response may be built.
   * Slow reads often finish for many responses in the same turn of the event loop.
   */
  turn(bytes: number): Promise<void> | undefined;
  /** The response is complete, or its client has read some of it: this many bytes remain reserved. */
  left(bytes: number): void;
  /** This many bytes are kept as the source for the rest of the response. */
  kept(bytes: number): void;
  /** The response was sent, or its client has disconnected. */
  release(): void;
}

/** Describes a client that blocked others: the bytes that it left unread, and for how long. */
export interface Stuck {
  readonly bytes: number;
  readonly ms: number;
}

interface WaitingResponse {
  readonly bytes: number;
  readonly resolve: () => void;
}

class ResponseMemory {
  /** Bytes of the response, and of the data that it is made from. */
  answer = 0;
  source = 0;
  sinceMs = monotonicMs();
  waiting: WaitingResponse | undefined;
  /** Undefined once the response is released, so that nothing here keeps its request in memory. */
  cut: ((stuck: Stuck) => void) | undefined;

  constructor(cut: (stuck: Stuck) => void) {
    this.cut = cut;
  }

  get released(): boolean {
    return this.cut === undefined;
  }

  get bytes(): number {
    return this.answer + this.source;
  }
}

/**
 * Limits the total memory of responses that clients have not read yet. Long responses are built one at a time, with other
 * work in between. When the budget is exhausted, the client that has read nothing for longest is disconnected, provided it
 * has stalled long enough; other responses wait.
 */
export class ResponseBudget {
  readonly #bytesMax: number;
  readonly #patienceMs: number;
  readonly #shares = new Set<ResponseMemory>();
  /** Waiting responses, oldest first. */
  #queue: ResponseMemory[] = [];
  #bytes = 0;
  #timer: NodeJS.Timeout | undefined;
  #scheduled = false;
  /** Long responses are built one at a time. */
  readonly #creating = new TaskQueue();

  constructor({ answersBytes, stuckTimeoutMs }: { answersBytes: number; stuckTimeoutMs: number }) {
    this.#bytesMax = answersBytes;
    this.#patienceMs = stuckTimeoutMs;
  }

  /** Memory of all responses. */
  get bytes(): number {
    return this.#bytes;
  }

  /** `cut`: disconnects a client that reads nothing while others wait. */
  open(cut: (stuck: Stuck) => void): ResponseShare {
    const share = new ResponseMemory(cut);
    return {
      reserve: (bytes) => this.#reserve(share, bytes),
      turn: (bytes) => (bytes < LONG_BYTES ? undefined : this.#turn()),
      left: (bytes) => this.#set(share, bytes, share.source),
      kept: (bytes) => this.#set(share, share.answer, bytes),
      release: () => this.#release(share),
    };
  }

  #reserve(share: ResponseMemory, bytes: number): Promise<void> | undefined {
    if (share.released) return undefined;
    this.#shares.add(share);
    if (bytes < LONG_BYTES && this.#fits(share, bytes)) {
      this.#set(share, share.answer + bytes, share.source);
      return undefined;
    }
    return new Promise((resolve) => {
      share.waiting = { bytes, resolve };
      this.#queue.push(share);
      this.#schedule();
    });
  }

  #turn(): Promise<void> {
    return this.#creating.run(() => new Promise<void>((resolve) => setImmediate(resolve)));
  }

  #set(share: ResponseMemory, answer: number, source: number): void {
    if (share.released) return;
    if (answer + source > 0) this.#shares.add(share);
    this.#bytes += answer + source - share.bytes;
    share.answer = answer;
    share.source = source;
    share.sinceMs = monotonicMs();
    if (this.#queue.length > 0) this.#schedule();
  }

  #release(share: ResponseMemory): void {
    this.#set(share, 0, 0);
    share.cut = undefined;
    this.#shares.delete(share);
    if (share.waiting === undefined) return;
    share.waiting.resolve();
    share.waiting = undefined;
    this.#queue = this.#queue.filter((other) => other !== share);
  }

  /** Whether the budget has room for these bytes. A response that is the only one using memory always fits. */
  #fits(share: ResponseMemory, bytes: number): boolean {
    return this.#bytes === share.bytes || this.#bytes + bytes <= this.#bytesMax;
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.#next();
    });
  }

  /** Admits the first waiting response, if there is room, or if no client could free any by reading. */
  #next(): void {
    clearTimeout(this.#timer);
    const [first] = this.#queue;
    const waiting = first?.waiting;
    if (first === undefined || waiting === undefined) return;
    const stuck = this.#fits(first, waiting.bytes) ? undefined : this.#longestStuck();
    if (stuck === undefined) {
      this.#queue.shift();
      first.waiting = undefined;
      this.#set(first, first.answer + waiting.bytes, first.source);
      waiting.resolve();
      if (this.#queue.length > 0) this.#schedule();
      return;
    }
    const ms = monotonicMs() - stuck.sinceMs;
    if (ms < this.#patienceMs) {
      this.#timer = setTimeout(() => this.#schedule(), this.#patienceMs - ms).unref();
      return;
    }
    const { bytes, cut } = stuck;
    this.#release(stuck);
    cut?.({ bytes, ms });
  }

  #longestStuck(): ResponseMemory | undefined {
    let longest: ResponseMemory | undefined;
    for (const share of this.#shares) {
      if (share.bytes === 0 || share.waiting !== undefined) continue;
      if (longest === undefined || share.sinceMs < longest.sinceMs) longest = share;
    }
    return longest;
  }
}
