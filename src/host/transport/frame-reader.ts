import { readU32 } from '../../base/codec/byte-reader.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND, isOfMember, versionOf } from '../../base/codec/frame.ts';
import { HANDSHAKE_FRAME_BYTES_MAX } from '../../base/codec/handshake.ts';

/** Errors in the frames of a peer that this member detects itself. */
export const FRAME_FAULTS = [
  'empty-frame',
  'frame-too-large',
  'unknown-version',
  'unknown-kind',
  'malformed-frame',
  'out-of-order',
  'frame-timeout',
] as const;

/** One of `FRAME_FAULTS`. */
export type FrameFault = (typeof FRAME_FAULTS)[number];

/** Length of the length field. It counts the bytes after it, including version and kind. */
const LENGTH_BYTES = 4;
const VERSION_AT = LENGTH_BYTES;
const KIND_AT = VERSION_AT + 1;
/** Lowest valid value of the length field: version and kind without a body. */
const LENGTH_MIN = FRAME_HEADER_BYTES - LENGTH_BYTES;

const EMPTY = new Uint8Array(0);

/**
 * Splits a stream of bytes into frames. Checks every length before it allocates memory. Every body is a separate array of
 * exactly its length, so a small body never keeps a large chunk in memory.
 */
export class FrameReader {
  /** Longest `messages` or `agreement` frame, by its length field. Frames of other kinds stay under the handshake's bound. */
  frameBytesMax: number = HANDSHAKE_FRAME_BYTES_MAX;
  /** Longest frame of shorthand. Only a link that reads those raises it. */
  shorthandBytesMax: number = HANDSHAKE_FRAME_BYTES_MAX;
  /** Frames completed so far. */
  frames = 0;
  readonly #header = new Uint8Array(FRAME_HEADER_BYTES);
  #headerFilled = 0;
  #body: Uint8Array = EMPTY;
  #bodyFilled = 0;

  /** Whether a frame is incomplete. */
  get partial(): boolean {
    return this.#headerFilled > 0;
  }

  /** Length field of the incomplete frame; 0 as long as it is unknown. */
  get partialBytes(): number {
    return this.#headerFilled < LENGTH_BYTES ? 0 : this.#length();
  }

  /** What has arrived of the body of an incomplete frame of messages; otherwise empty. */
  get partialMessages(): Uint8Array {
    const isMessages = this.#body !== EMPTY && this.#header[KIND_AT] === FRAME_KIND.messages;
    return isMessages ? this.#body.subarray(0, this.#bodyFilled) : EMPTY;
  }

  /**
   * Handles the next bytes of the stream, without keeping a reference. `onFrame` owns the body, and returns whether to
   * continue. Returns the error in the stream, after which nothing can be read.
   */
  push(chunk: Uint8Array, onFrame: (kind: number, body: Uint8Array) => boolean): FrameFault | undefined {
    let at = 0;
    while (at < chunk.length) {
      if (this.#headerFilled < FRAME_HEADER_BYTES) {
        at += this.#fillHeader(chunk, at);
        const fault = this.#checkHeader();
        if (fault !== undefined) return fault;
        if (this.#headerFilled < FRAME_HEADER_BYTES) return undefined;
        this.#body = unfilled(this.#length() - LENGTH_MIN);
        this.#bodyFilled = 0;
      }
      const missing = this.#body.length - this.#bodyFilled;
      const taken = Math.min(missing, chunk.length - at);
      this.#body.set(chunk.subarray(at, at + taken), this.#bodyFilled);
      this.#bodyFilled += taken;
      at += taken;
      if (taken === missing && !this.#complete(onFrame)) return undefined;
    }
    return undefined;
  }

  #fillHeader(chunk: Uint8Array, at: number): number {
    const taken = Math.min(FRAME_HEADER_BYTES - this.#headerFilled, chunk.length - at);
    for (let i = 0; i < taken; i += 1) this.#header[this.#headerFilled + i] = chunk[at + i] ?? 0;
    this.#headerFilled += taken;
    return taken;
  }

  /** Checks the received part of the header, so that an invalid length is refused immediately. */
  #checkHeader(): FrameFault | undefined {
    if (this.#headerFilled < LENGTH_BYTES) return undefined;
    const length = this.#length();
    if (length < LENGTH_MIN) return 'empty-frame';
    if (length > Math.max(this.frameBytesMax, HANDSHAKE_FRAME_BYTES_MAX)) return 'frame-too-large';
    if (this.#headerFilled < FRAME_HEADER_BYTES) return undefined;
    const kind = this.#header[KIND_AT] as number;
    if (this.#header[VERSION_AT] !== versionOf(kind)) return 'unknown-version';
    const otherMax = kind === FRAME_KIND.shorthand ? this.shorthandBytesMax : HANDSHAKE_FRAME_BYTES_MAX;
    const max = isOfMember(kind) ? this.frameBytesMax : otherMax;
    return length > max ? 'frame-too-large' : undefined;
  }

  #complete(onFrame: (kind: number, body: Uint8Array) => boolean): boolean {
    const body = this.#body;
    this.#body = EMPTY;
    this.#headerFilled = 0;
    this.frames += 1;
    return onFrame(this.#header[KIND_AT] as number, body);
  }

  #length(): number {
    return readU32(this.#header, 0);
  }
}

/** Allocates a body. Long ones are not filled with zeros, since they are only used when complete. */
function unfilled(length: number): Uint8Array {
  // Groups also read frames in browsers, which have no `Buffer`.
  const buffer =
    length < UNFILLED_BYTES_MIN ? undefined : globalThis.Buffer?.allocUnsafeSlow?.(length).buffer;
  return buffer === undefined ? new Uint8Array(length) : new Uint8Array(buffer);
}

const UNFILLED_BYTES_MIN = 4_096;
