/**
 * The messages that this member knows to be valid, also from before a reload. Without this, a reload would repeat every check of the
 * game. Each is kept as a *tag*: a hash of step, sender and message under the member's seed, which nobody else can compute or read.
 */

import { bytesToHex, concatBytes } from '@noble/hashes/utils.js';
import type { Session } from './session.ts';

export const TAG_BYTES = 16;
/** A note costs a broadcast, so tags wait until they stand for this many bytes of messages. */
const NOTE_AFTER_BYTES = 4_000;
/** A shorter message counts as this long, which limits the length of a note. */
const MESSAGE_BYTES_MIN = 64;

export class Checked {
  readonly #session: Session;
  readonly #noted: ReadonlySet<string>;
  readonly #known = new Set<string>();
  #unnoted = { tags: [] as Uint8Array[], bytes: 0 };

  /** `noted` grows as this member's notes are read. */
  constructor(session: Session, noted: ReadonlySet<string>) {
    this.#noted = noted;
    this.#session = session;
  }

  tagOf(stepId: Uint8Array, sender: string, message: Uint8Array): Uint8Array {
    return this.#session.derive('valid', stepId, sender, message).subarray(0, TAG_BYTES);
  }

  has(tag: Uint8Array): boolean {
    const hex = bytesToHex(tag);
    return this.#known.has(hex) || this.#noted.has(hex);
  }

  add(tag: Uint8Array, messageBytes: number): void {
    if (this.has(tag)) return;
    this.#known.add(bytesToHex(tag));
    this.#unnoted.tags.push(tag);
    this.#unnoted.bytes += Math.max(messageBytes, MESSAGE_BYTES_MIN);
  }

  /** The note to send now, if one is due. */
  takeNote(): Uint8Array | undefined {
    const { tags, bytes } = this.#unnoted;
    if (bytes < NOTE_AFTER_BYTES) return undefined;
    this.#unnoted = { tags: [], bytes: 0 };
    return concatBytes(...tags);
  }
}
