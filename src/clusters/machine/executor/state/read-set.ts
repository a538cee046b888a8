import type { ByteString } from '../../../../proof/trie/byte-string.ts';
import type { StoreReader } from './pending.ts';

/**
 * A read set lists individual reads until their estimated memory reaches this many bytes. All later reads are recorded
 * as one span: their longest common key prefix.
 */
export const READ_SET_BYTES = 8_192;
const READ_BYTES = 64;
/** Greater than every key, because the first byte of a key is 0 (internal keys) or 1 (the application's keys). */
const ABOVE_KEYS = '\xff';

/** The keys with one prefix from `low` up to and including `high`. */
interface Span {
  readonly low: ByteString;
  readonly high: ByteString;
}

/** Records what a query reads, in bounded memory. A write to a key that the set does not cover cannot change the result. */
export class ReadSet {
  /** The spans by their prefix. A single key is its own prefix. */
  readonly spans = new Map<ByteString, Span>();
  #bytes = 0;
  #rest: ByteString | undefined;

  /** Returns a reader that adds all its reads to this set. */
  recording(reader: StoreReader): StoreReader {
    return {
      get: (key) => {
        this.#add(key, key, key);
        return reader.get(key);
      },
      range: (range) => {
        const { prefix = '', after = '', before = ABOVE_KEYS, reverse = false, limit } = range;
        const found = reader.range(range);
        // A full page does not depend on the keys beyond its end.
        const end = found.length >= limit ? found.at(-1)?.[0] : undefined;
        this.#add(prefix, reverse ? (end ?? after) : after, reverse ? before : (end ?? before));
        return found;
      },
    };
  }

  /** Whether the span with this prefix, which must be a prefix of the key, contains the key. */
  spansKey(prefix: ByteString, key: ByteString): boolean {
    const span = this.spans.get(prefix);
    return span !== undefined && span.low <= key && key <= span.high;
  }

  covers(key: ByteString): boolean {
    for (const prefix of this.spans.keys())
      if (key.startsWith(prefix) && this.spansKey(prefix, key)) return true;
    return false;
  }

  #add(prefix: ByteString, low: ByteString, high: ByteString): void {
    const known = this.spans.get(prefix);
    if (known === undefined)
      this.#bytes += READ_BYTES + prefix.length + (low === high ? 0 : low.length + high.length);
    if (known !== undefined)
      this.spans.set(prefix, {
        low: low < known.low ? low : known.low,
        high: high > known.high ? high : known.high,
      });
    else if (this.#bytes <= READ_SET_BYTES) this.spans.set(prefix, { low, high });
    else {
      let rest = this.#rest ?? prefix;
      this.spans.delete(rest);
      while (!prefix.startsWith(rest)) rest = rest.slice(0, -1);
      this.#rest = rest;
      this.spans.set(rest, { low: '', high: ABOVE_KEYS });
    }
  }
}
