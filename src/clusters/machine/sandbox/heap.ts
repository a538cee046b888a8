import type { Exports, Memory } from './quickjs.ts';
import { newMemory } from './quickjs.ts';

const PAGE = 65_536;
const MIB = 1_048_576;
/** The instrumented engine sets a dirty mark for each block of this size that it writes to. */
const BLOCK = 256;
/**
 * The engine's stack grows down from this address, and its heap grows up. The stack is smaller than the 5 MiB of the
 * original build, because every `reset` reads the stack's dirty marks.
 */
export const STACK_TOP = 1_179_648;
/** The engine's static data lies below this address, and its stack above. */
const STACK_LOW = 131_072;
/** The module demands a memory of at least this size. */
const BYTES_MIN = 16 * MIB;
/** The heap grows in steps of this size. */
const STEP = 4 * PAGE;

/**
 * The WebAssembly memory of one engine. `reset` restores it to a snapshot, called the image, in time proportional to
 * what was written since.
 *
 * The memory has three regions: the engine's working memory, the image, and one dirty mark for each block that the
 * engine may currently write. The marks end where the memory ends, so a write to any other address traps when it sets
 * its mark. A mark also covers the 64 bytes after its block, so a spare page separates the regions. Even a bug in the
 * engine therefore cannot leave a change that `reset` does not undo.
 *
 * Create a heap, instantiate the engine on `memory`, and call `attach`. If there is an image, run `fill` to completion.
 */
export class Heap {
  readonly memory: Memory;
  readonly bytes: Uint8Array;
  readonly words: Int32Array;
  /** The engine may use the addresses below this one. */
  readonly #limit: number;
  readonly #imageAt: number;
  readonly #image: Uint8Array;
  #exports: Exports | undefined;
  /** The engine may write below this address without calling `grow`. */
  #size = 0;
  #marksAt = 0;

  constructor(memoryMiB: number, image: Uint8Array = new Uint8Array(0)) {
    this.#limit = roundUp(STACK_TOP, STEP) + memoryMiB * MIB;
    this.#imageAt = this.#limit + PAGE;
    this.#image = image;
    const bytes = this.#imageAt + image.length + PAGE + this.#limit / BLOCK;
    this.memory = newMemory(roundUp(Math.max(bytes, BYTES_MIN), PAGE) / PAGE);
    this.bytes = new Uint8Array(this.memory.buffer);
    this.words = new Int32Array(this.memory.buffer);
  }

  attach(exports: Exports): void {
    this.#exports = exports;
    this.#resize(this.#firstSize);
  }

  /** Copies the image into the memory, and yields after each few milliseconds. */
  *fill(): Generator<void> {
    for (const [from, to] of piecesOf(this.#image.length)) {
      for (const at of [0, this.#imageAt]) this.bytes.set(this.#image.subarray(from, to), at + from);
      yield;
    }
  }

  get #firstSize(): number {
    return roundUp(Math.max(this.#image.length, STACK_TOP), STEP);
  }

  /** Lets the engine use the addresses below `end`. Returns false if that is beyond the limit. */
  grow(end: number): boolean {
    if (end > this.#limit) return false;
    const from = this.#marksAt;
    this.#resize(Math.max(this.#size, roundUp(end, STEP)));
    this.bytes.copyWithin(this.#marksAt, from).fill(0, this.#marksAt + this.bytes.length - from);
    return true;
  }

  /**
   * Marks bytes as dirty before the host writes them. Returns false if they are outside the engine's writable memory.
   */
  mark(at: number, length: number): boolean {
    if (at <= 0 || at + length > this.#size) return false;
    const last = this.#marksAt + Math.floor((at + length - 1) / BLOCK);
    for (let mark = this.#marksAt + Math.floor(at / BLOCK); mark <= last; mark += 1) this.bytes[mark] = 1;
    return true;
  }

  /** Undoes every write since the image was taken. */
  reset(): void {
    (this.#exports as Exports).restore(this.#imageAt, this.#image.length, this.bytes.length);
    if (this.#size !== this.#firstSize) this.#resize(this.#firstSize);
  }

  /**
   * Creates an image: a copy of the engine's working memory, without its stack. `allocate` must return zeroed bytes.
   */
  takeImage(allocate: (length: number) => Uint8Array): Uint8Array {
    const image = allocate(this.#size);
    for (const [from, to] of piecesOf(this.#size)) image.set(this.bytes.subarray(from, to), from);
    return image;
  }

  #resize(size: number): void {
    const { pages, marks } = this.#exports as Exports;
    this.#size = size;
    this.#marksAt = this.bytes.length - size / BLOCK;
    pages.value = size / PAGE;
    marks.value = this.#marksAt;
  }
}

/** Splits an image into ranges to copy. The ranges omit the stack, so that its pages need no physical memory. */
function* piecesOf(length: number): Generator<[from: number, to: number]> {
  yield [0, STACK_LOW];
  for (let at = STACK_TOP; at < length; at += MIB) yield [at, Math.min(length, at + MIB)];
}

function roundUp(n: number, step: number): number {
  return Math.ceil(n / step) * step;
}
