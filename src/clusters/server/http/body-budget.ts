import type { Signal } from '../../../base/signal.ts';

/** Limits the memory of all request bodies together. */
export class BodyBudget {
  readonly #bytesMax: number;
  readonly #timeoutMs: number;
  #bytes = 0;

  /** `timeoutMs`: how long receiving a body may take. */
  constructor(bytesMax: number, timeoutMs: number) {
    this.#bytesMax = bytesMax;
    this.#timeoutMs = timeoutMs;
  }

  /** Opens a share for one request. Call `release` afterwards. */
  open(): BodyShare {
    let held = 0;
    return {
      timeoutMs: this.#timeoutMs,
      reserve: (bytes) => {
        if (this.#bytes > held && this.#bytes + bytes > this.#bytesMax) return false;
        this.#bytes += bytes;
        held += bytes;
        return true;
      },
      release: () => {
        this.#bytes -= held;
        held = 0;
      },
    };
  }
}

/** The limits under which one body is read. */
export interface BodyLimits {
  readonly timeoutMs: number;
  /** The maximum number of chunks. Default: unlimited. */
  readonly chunksMax?: number;
  /** Fires if the reserved memory is reclaimed for another request. */
  readonly revoked?: Signal;
  /** False if there is no room for this many more bytes. */
  reserve(bytes: number): boolean;
}

/** The part of a `BodyBudget` that one request uses. A single request always gets room. */
export interface BodyShare extends BodyLimits {
  release(): void;
}
