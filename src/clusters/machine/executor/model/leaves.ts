import { DIGEST_BYTES } from '../../../../base/crypto/digest.ts';
import type { EntryDraft } from '../../../../node/record/entry-drafts.ts';
import type { Emitted } from '../../../../proof/events.ts';
import { type CallEntry, OUTCOME_KIND, OUTCOME_STATUS, SIGNER_BYTES } from '../../../../proof/outcome.ts';
import type { MachinePlatform } from './platform.ts';
import type { Signed } from './signed-list.ts';

/** The result of one call of the rules, on which all members must agree. */
export interface Verdict {
  readonly accepted: boolean;
  /** The canonical JSON of the result (empty for undefined), or the code of the refusal. */
  readonly output: string;
  /** The written keys and values in the order of writing, each prefixed with its length. */
  readonly writes: string;
  /** The digest of `writes`, if it is known already. */
  readonly writesDigest?: string | undefined;
  /** What an accepted call has emitted, if anything. */
  readonly events?: readonly Emitted[] | undefined;
  readonly repeated?: boolean;
  /** Set in the repetition of an accepted command whose result is no longer kept. */
  readonly resultGone?: true;
  /**
   * True if the determinism guard or a stack overflow contributed to this refusal, so that other members may have
   * another result. This flag is not part of the entry.
   */
  readonly mayBeLocal?: boolean;
}

/** The place in the order at which the rules were called. */
export interface Call {
  readonly kind: CallEntry['kind'];
  readonly index: number;
  readonly position: number;
  readonly from: string;
  /** Present if a client has signed the command, which `from` has relayed. */
  readonly signed?: Signed | undefined;
}

const DIGESTS_AT = 1 + 8 + 2 + 1;
const FIXED_BYTES = DIGESTS_AT + 3 * DIGEST_BYTES + 1;
/** A text longer than this is hashed immediately instead of later, so that pending log entries use little memory. */
const DRAFT_TEXT_LENGTH_MAX = 4_096;
/** Entries are views into shared buffers of this size. Allocating a buffer for each would cost more than hashing it. */
const SLAB_BYTES = 16_384;

/** Encodes entries of the outcome log as drafts, whose digests are filled in later. `decodeOutcomeEntry` reads them. */
export class LeafWriter {
  readonly #platform: MachinePlatform;
  readonly #ofNothing: string;
  #slab = new Uint8Array(0);
  #at = 0;

  constructor(platform: MachinePlatform) {
    this.#platform = platform;
    this.#ofNothing = platform.digest('');
  }

  write({ kind, index, position, from, signed }: Call, input: string, verdict: Verdict): EntryDraft {
    if (this.#at + FIXED_BYTES + from.length + SIGNER_BYTES > this.#slab.length) {
      this.#slab = new Uint8Array(SLAB_BYTES);
      this.#at = 0;
    }
    const start = this.#at;
    this.#number(OUTCOME_KIND[signed === undefined ? kind : 'signed'], 1);
    this.#number(Math.floor(index / 0x1_0000_0000), 4);
    this.#number(index, 4);
    this.#number(position, 2);
    this.#number(
      (verdict.accepted ? OUTCOME_STATUS.accepted : 0) |
        (verdict.repeated ? OUTCOME_STATUS.repeated : 0) |
        (verdict.resultGone ? OUTCOME_STATUS.resultGone : 0),
      1,
    );
    const texts = [
      this.#digest(input),
      this.#digest(verdict.output),
      this.#digest(verdict.writes, verdict.writesDigest),
    ];
    this.#number(from.length, 1);
    this.#bytes(from);
    if (signed !== undefined) {
      this.#slab.set(signed.bytes.subarray(0, SIGNER_BYTES), this.#at);
      this.#at += SIGNER_BYTES;
    }
    return { bytes: this.#slab.subarray(start, this.#at), at: DIGESTS_AT, texts };
  }

  #number(value: number, bytes: number): void {
    for (let i = 0; i < bytes; i += 1) this.#slab[this.#at + i] = value >>> (8 * (bytes - 1 - i));
    this.#at += bytes;
  }

  /** Writes the digest of a text, or reserves space for the digest and returns the text to be hashed later. */
  #digest(text: string, known?: string): string | undefined {
    if (text !== '' && text.length <= DRAFT_TEXT_LENGTH_MAX) {
      this.#at += DIGEST_BYTES;
      return text;
    }
    this.#bytes(text === '' ? this.#ofNothing : (known ?? this.#platform.digest(text)));
    return undefined;
  }

  #bytes(bytes: string): void {
    const slab = this.#slab;
    const at = this.#at;
    for (let i = 0; i < bytes.length; i += 1) slab[at + i] = bytes.charCodeAt(i);
    this.#at += bytes.length;
  }
}
