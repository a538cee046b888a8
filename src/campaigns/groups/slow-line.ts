import type { GroupWorld } from '../../lab/virtual/group-world.ts';

/** The shortest time between two parts of a frame that is sent slowly. */
const STEP_MS = 50;
/** A slow frame begins with this many bytes at once, so that its header tells the peer what is coming. */
const HEAD_BYTES = 40;

/** A frame, or the part of it that is not sent yet. */
interface Waiting {
  bytes: Uint8Array;
  /** Infinite for a frame that is sent at once. */
  readonly bytesPerSecond: number;
  /** Whether its first bytes were sent. */
  hasBegun: boolean;
}

/** A liar's link to one peer, on which it can send a frame slowly. Later frames wait behind that one, so all stay well-formed. */
export class SlowLine {
  readonly #world: GroupWorld;
  readonly #transmit: (bytes: Uint8Array) => void;
  readonly #queue: Waiting[] = [];
  /** Cancels the next part of the first frame. Undefined while no frame is unfinished. */
  #cancel: (() => void) | undefined;

  constructor(world: GroupWorld, transmit: (bytes: Uint8Array) => void) {
    this.#world = world;
    this.#transmit = transmit;
  }

  /** Whether a frame is unfinished. */
  get isBusy(): boolean {
    return this.#queue.length > 0;
  }

  send(frame: Uint8Array, bytesPerSecond = Number.POSITIVE_INFINITY): void {
    this.#queue.push({ bytes: frame, bytesPerSecond, hasBegun: false });
    if (this.#cancel === undefined) this.#advance();
  }

  /** Sends all that waits at once. */
  finish(): void {
    for (const { bytes } of this.clear()) this.#transmit(bytes);
  }

  /** Removes and returns all that waits. Call it when the link ends: the next one must begin with a whole frame. */
  clear(): readonly Waiting[] {
    this.#cancel?.();
    this.#cancel = undefined;
    return this.#queue.splice(0);
  }

  #advance(): void {
    this.#cancel = undefined;
    for (let first = this.#queue[0]; first !== undefined; first = this.#queue[0]) {
      const { bytes, bytesPerSecond, hasBegun } = first;
      const stepBytes = Math.ceil((bytesPerSecond * STEP_MS) / 1_000);
      const length = hasBegun || stepBytes === Number.POSITIVE_INFINITY ? stepBytes : HEAD_BYTES;
      this.#transmit(bytes.subarray(0, length));
      if (length < bytes.length) {
        Object.assign(first, { bytes: bytes.subarray(length), hasBegun: true });
        this.#cancel = this.#world.after((1_000 * stepBytes) / bytesPerSecond, () => this.#advance());
        return;
      }
      this.#queue.shift();
    }
  }
}
