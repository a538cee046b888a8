/**
 * The masking of WebSocket frames (RFC 6455, section 5.3), a word at a time. The build gives it to `ws` in the place of the native
 * add-on `bufferutil`. Without one, `ws` masks byte by byte, which takes a sixth of a busy member's time.
 */

const WORD_BYTES = 4;
const STEP_WORDS = 4;
/** The key as one word. It is filled by bytes, so their order in a word does not matter. */
const WORD = new Int32Array(1);
const WORD_AS_BYTES = new Uint8Array(WORD.buffer);

function maskBytes(bytes: Uint8Array, key: Uint8Array, from: number, until: number): void {
  for (let at = from; at < until; at += 1)
    bytes[at] = (bytes[at] as number) ^ (key[at % WORD_BYTES] as number);
}

/** Applies the four bytes of `key` in place. */
export function unmask(bytes: Uint8Array, key: Uint8Array): void {
  const start = Math.min(bytes.length, -bytes.byteOffset & (WORD_BYTES - 1));
  const count = STEP_WORDS * Math.floor((bytes.length - start) / (STEP_WORDS * WORD_BYTES));
  maskBytes(bytes, key, 0, start);
  maskBytes(bytes, key, start + WORD_BYTES * count, bytes.length);
  if (count === 0) return;
  for (let at = 0; at < WORD_BYTES; at += 1) WORD_AS_BYTES[at] = key[(start + at) % WORD_BYTES] as number;
  const [words, word] = [new Int32Array(bytes.buffer, bytes.byteOffset + start, count), WORD[0] as number];
  for (let at = 0; at < count; at += STEP_WORDS) {
    words[at] = (words[at] as number) ^ word;
    words[at + 1] = (words[at + 1] as number) ^ word;
    words[at + 2] = (words[at + 2] as number) ^ word;
    words[at + 3] = (words[at + 3] as number) ^ word;
  }
}

/** Writes the first `length` bytes of `source`, masked, into `output` from `offset` on. */
export function mask(
  source: Uint8Array,
  key: Uint8Array,
  output: Uint8Array,
  offset: number,
  length: number,
): void {
  output.set(source.subarray(0, length), offset);
  unmask(output.subarray(offset, offset + length), key);
}
