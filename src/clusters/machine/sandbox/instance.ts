import { toByteString } from '../../../base/bytes.ts';
import type { CommandFacts } from '../../../node/loaded-rules.ts';
import { KEY_BYTES_MAX } from '../../../proof/trie/key.ts';
import { Heap, STACK_TOP } from './heap.ts';
import { HOST_FUNCTIONS, type HostFunction, PRELUDE, QUERY_RESULT_MAX } from './prelude.ts';
import {
  COLLECTION_THRESHOLD_AT,
  CONTENT_AT,
  type CompiledEngine,
  DENSE_ARRAY,
  EVALUATE_STRICTLY,
  type Exports,
  FLOAT_BIAS,
  HEAP_END_AT,
  instantiate,
  isTrap,
  LENGTH_AT,
  OBJECT,
  type Pointer,
  TAG,
  VALUE_BYTES,
} from './quickjs.ts';

declare const TextEncoder: new () => { encode(text: string): Uint8Array };

/** The name under which the code of the rules appears in the engine's stack traces. */
export const SCRIPT_NAME = 'agreed-rules.js';

/** The limit on the host stack that a call may use, in bytes as estimated by the meter. Node has 984 KiB. */
const DEPTH = 393_216;
/** The fuel for each call to the host, plus one unit for each character passed in either direction. */
const HOST_CALL_FUEL = 400;
/** Fuel for host work is deducted in batches of this size, because accessing the engine's counter is slow. */
const OWED_MAX = 8_192;
/**
 * Longer strings are truncated when they leave the engine. A string of this length is never a valid key, value or
 * result.
 */
const TEXT_MAX = QUERY_RESULT_MAX + 1;
/**
 * The maximum total length of the arguments of one host call. The memory limit does not bound it, because rules can
 * pass the same string many times.
 */
const ARGUMENTS_LENGTH_MAX = 16_777_216;
/** QuickJS rebalances a rope (a string stored as a tree of concatenations) before it reaches this depth. */
const ROPE_DEPTH_MAX = 100;
/** Stands for any value of the engine that is not null, undefined, a boolean, a number, a string or a dense array. */
const OPAQUE = Object.freeze({});

/**
 * The argument buffer begins with this many bytes of addresses. Short values follow in place, and need no allocation.
 */
const ADDRESSES_BYTES = 64;
const ROOM_BYTES = 2_048;
/** `fillGaps` fills free gaps in the engine's heap below this size, with at most `GAPS_MAX` allocations of 16 bytes. */
const GAP_BYTES = 16_384;
const GAPS_MAX = 16_384;
/** Longer texts are copied faster by a `TextEncoder`. */
const SHORT_TEXT_MAX = 255;

/**
 * Why the engine was stopped during a call. `fault` is a bug in the engine, which occurs identically at all members.
 */
export type Halt = 'fuel' | 'memory' | 'stack' | 'fault';

/** Thrown to end the call immediately. The rules cannot catch it. */
export class Halted {
  readonly halt: Halt;

  constructor(halt: Halt) {
    this.halt = halt;
  }
}

/**
 * Returned by a host function to throw an error inside the engine. `call` is the JSON from which the prelude (the
 * script in the sandbox that calls the rules) builds the error.
 */
export interface Thrown {
  readonly call: string;
}

/**
 * Handles the calls that code in the sandbox makes to the host, such as reads and writes of the state. An exception
 * propagates through the engine to the caller of `run`.
 */
export type Host = (name: HostFunction, args: unknown[]) => string | number | Thrown | undefined;

/** The memory of an engine that has loaded rules, and the addresses that are needed to call it. */
export interface Image {
  readonly memoryMiB: number;
  readonly bytes: Uint8Array;
  readonly context: Pointer;
  readonly entry: Pointer;
  readonly args: Pointer;
}

/** How a call has ended. */
export interface Ran {
  readonly halt: Halt | undefined;
  readonly fuel: number;
}

const float = new DataView(new ArrayBuffer(8));

/**
 * One instance of the QuickJS JavaScript engine, compiled to WebAssembly and metered, with its memory.
 *
 * To load rules, create a `blank` instance, and call `boot`, `call` as often as needed, and `takeImage`. To execute
 * rules, create an instance `of` that image and call `run`.
 *
 * Every `run` starts from the same memory bytes, so its outcome and its fuel depend only on the image, the arguments
 * and the host's responses. Fuel, memory and stack depth are limited; exceeding a limit halts the call at the same
 * instruction at every member.
 */
export class Instance {
  readonly #memoryMiB: number;
  readonly #heap: Heap;
  readonly #engine: Exports;
  readonly #undefined: Pointer;
  #runtime: Pointer = 0;
  #context: Pointer;
  #entry: Pointer;
  /** The address of the buffer for the arguments of a call. */
  #args: Pointer;
  /** The first free address in the argument buffer. */
  #free: Pointer = 0;
  #host: Host | undefined;
  /** Fuel that host work has used, and that is not yet deducted from the engine's counter. */
  #owed = 0;
  /** The total length of the arguments read so far in the current host call. */
  #argumentsLength = 0;

  /** An instance without rules. */
  static blank(engine: CompiledEngine, memoryMiB: number): Instance {
    return new Instance(engine, { memoryMiB });
  }

  static of(engine: CompiledEngine, image: Image): Instance {
    const instance = new Instance(engine, image);
    Array.from(instance.#heap.fill());
    return instance;
  }

  /** Like `of`, but awaits `pause` repeatedly while copying the image, so that the event loop is not blocked. */
  static async slowlyOf(engine: CompiledEngine, image: Image, pause: () => Promise<void>): Promise<Instance> {
    const instance = new Instance(engine, image);
    for (const _ of instance.#heap.fill()) await pause();
    return instance;
  }

  private constructor(engine: CompiledEngine, from: Image | { readonly memoryMiB: number }) {
    const image = 'bytes' in from ? from : undefined;
    const heap = new Heap(from.memoryMiB, image?.bytes);
    this.#memoryMiB = from.memoryMiB;
    this.#heap = heap;
    this.#engine = instantiate(engine, {
      memory: heap.memory,
      grow: (end) => heap.grow(end) || halt('memory'),
      clear: (at, bytes) => this.#claim(at, bytes).fill(0, at, at + bytes),
      call: (id, count, args) => this.#answer(id, count, args),
      abort: () => halt('fault'),
    });
    heap.attach(this.#engine);
    this.#undefined = this.#engine.getUndefined();
    this.#context = image?.context ?? 0;
    this.#entry = image?.entry ?? 0;
    this.#args = image?.args ?? 0;
  }

  /**
   * Starts the engine, and evaluates the prelude (the script that connects the rules to the host) and then `code`. If
   * `code` throws, the host function `fail` is called.
   */
  boot(code: string, fuel: number, host: Host): Ran {
    const engine = this.#engine;
    return this.#metered(fuel, host, () => {
      this.#heap.words[HEAP_END_AT >> 2] = STACK_TOP;
      engine.start();
      this.#runtime = engine.newRuntime();
      // Disable QuickJS's own stack limit, whose exception rules could catch. The metering code limits the stack
      // instead.
      engine.setMaxStackSize(this.#runtime, 0);
      this.#context = engine.newContext(this.#runtime, 0);
      this.#args = engine.malloc(ROOM_BYTES);
      const functions = HOST_FUNCTIONS.map((name, id) =>
        engine.newFunction(this.#context, this.#write(name), 0, 0, id),
      );
      this.#entry = this.#invoke(this.#evaluate(PRELUDE, 'engine.js'), functions);
      const thrown = engine.thrownBy(this.#context, this.#evaluate(code, SCRIPT_NAME));
      if (thrown !== 0) this.#invoke(this.#entry, [this.#undefined, thrown]);
    });
  }

  /**
   * Calls the sandbox's entry function with the JSON `text`, and keeps the resulting changes to the engine's memory.
   */
  call(text: string, fuel: number, host: Host): Ran {
    return this.#metered(fuel, host, () => this.#invoke(this.#entry, [this.#string(text)]));
  }

  /**
   * Evaluates a script, and returns its value if that is a string. The changes to the memory stay, so call this only
   * after `takeImage`, on an instance that is then discarded.
   */
  inspect(script: string, fuel: number): string | undefined {
    let value: unknown;
    const read = (): void => {
      value = this.#read(this.#evaluate(script, 'inspect.js'));
    };
    const { halt } = this.#metered(fuel, () => undefined, read);
    return halt === undefined && typeof value === 'string' ? value : undefined;
  }

  /**
   * Calls the sandbox's entry function, and then restores the engine's memory to the image (the snapshot taken after
   * the rules were loaded). `script` runs first, and may replace the rules for this call.
   */
  run(text: string, facts: CommandFacts | undefined, fuel: number, host: Host, script?: string): Ran {
    try {
      return this.#metered(fuel, host, () => {
        if (script !== undefined) {
          this.#evaluate(script, 'engine.js');
          this.#invoke(this.#entry, [this.#string('["settings"]')]);
        }
        this.#free = this.#args + ADDRESSES_BYTES;
        const args = [this.#argument(text)];
        if (facts !== undefined) for (const fact of facts) args.push(this.#argument(fact));
        this.#invoke(this.#entry, args);
      });
    } finally {
      this.#heap.reset();
    }
  }

  /**
   * Makes the next `call` collect garbage. Otherwise an image taken just before a collection would repeat that
   * collection in every `run`.
   */
  collectSoon(): void {
    this.#heap.words[(this.#runtime + COLLECTION_THRESHOLD_AT) >> 2] = 0;
  }

  /**
   * Fills the small free gaps of the heap. Later allocations are then contiguous, so `reset` has few blocks to restore.
   */
  fillGaps(fuel: number, host: Host): Ran {
    const { malloc, free } = this.#engine;
    return this.#metered(fuel, host, () => {
      const large = malloc(GAP_BYTES);
      free(large);
      // Allocate single bytes until one lands in the large block. The allocator takes the smallest gap that fits, so
      // all smaller gaps are full by then.
      for (let i = 0; i < GAPS_MAX && malloc(1) !== large; i += 1);
    });
  }

  takeImage(allocate: (length: number) => Uint8Array): Image {
    const bytes = this.#heap.takeImage(allocate);
    return {
      memoryMiB: this.#memoryMiB,
      bytes,
      context: this.#context,
      entry: this.#entry,
      args: this.#args,
    };
  }

  #metered(given: number, host: Host, run: () => void): Ran {
    const { begin, fuelLeft, depth } = this.#engine;
    this.#host = host;
    begin(given, DEPTH, STACK_TOP);
    this.#owed = 0;
    let why: Halt | undefined;
    try {
      run();
    } catch (thrown) {
      if (!(thrown instanceof Halted || isTrap(thrown))) throw thrown;
      why = thrown instanceof Halted ? thrown.halt : depth.value < 0 ? 'stack' : 'fault';
    } finally {
      this.#host = undefined;
    }
    const used = given - fuelLeft() + this.#owed;
    return used > given ? { halt: 'fuel', fuel: given } : { halt: why, fuel: used };
  }

  #answer(id: number, count: number, at: Pointer): Pointer {
    const name = HOST_FUNCTIONS[id] ?? halt('fault');
    this.spend(HOST_CALL_FUEL);
    this.#argumentsLength = 0;
    const answer = (this.#host as Host)(name, this.#readAll(at, count, true));
    if (answer === undefined) return 0;
    if (typeof answer === 'number') return this.#engine.newNumber(this.#context, answer);
    if (typeof answer === 'string') return this.#string(answer);
    return this.#engine.throw(this.#context, this.#invoke(this.#entry, [this.#string(answer.call)]));
  }

  /** Charges fuel for host work during a call, and halts the call if the fuel runs out. */
  spend(amount: number): void {
    this.#owed += amount;
    if (this.#owed > OWED_MAX) this.#pay();
  }

  #pay(): void {
    const { fuel } = this.#engine;
    const left = fuel.value - this.#owed;
    this.#owed = 0;
    fuel.value = Math.max(left, -1);
    if (left < 0) halt('fuel');
  }

  #evaluate(code: string, file: string): Pointer {
    const at = this.#write(code);
    const { length } = new TextEncoder().encode(code);
    const value = this.#engine.evaluate(this.#context, at, length, this.#write(file), 0, EVALUATE_STRICTLY);
    this.#engine.free(at);
    return value;
  }

  #invoke(callee: Pointer, args: readonly Pointer[]): Pointer {
    this.#claim(this.#args, 4 * args.length);
    for (let i = 0; i < args.length; i += 1) this.#heap.words[(this.#args >> 2) + i] = args[i] as Pointer;
    return this.#engine.call(this.#context, callee, this.#undefined, args.length, this.#args);
  }

  /** Writes a value into the argument buffer, where it stays until the memory is restored. */
  #argument(value: string | number | undefined): Pointer {
    if (value === undefined) return this.#undefined;
    const isText = typeof value === 'string';
    if (isText && !isShort(value)) return this.#string(value);
    if (!isText && value !== (value | 0)) return this.#engine.newNumber(this.#context, value);
    const at = this.#free;
    const content = at + VALUE_BYTES + CONTENT_AT;
    this.#free = isText ? (content + value.length + VALUE_BYTES) & -VALUE_BYTES : at + VALUE_BYTES;
    const bytes = this.#claim(at, this.#free - at);
    const { words } = this.#heap;
    const word = at >> 2;
    words[word] = isText ? at + VALUE_BYTES : value;
    words[word + 1] = isText ? TAG.string : TAG.integer;
    if (!isText) return at;
    this.spend(value.length);
    // The string gets a reference count of two, so that the engine neither frees nor extends it. Its hash is left
    // unset.
    words[word + 2] = 2;
    words[word + 3] = value.length;
    words[word + 4] = 0;
    words[word + 5] = 0;
    for (let i = 0; i < value.length; i += 1) bytes[content + i] = value.charCodeAt(i);
    bytes[content + value.length] = 0;
    return at;
  }

  #string(text: string): Pointer {
    const at = this.#write(text);
    const value = this.#engine.newString(this.#context, at);
    this.#engine.free(at);
    return value;
  }

  /** Copies a text into newly allocated memory, as UTF-8 with a final zero. */
  #write(text: string): Pointer {
    this.spend(text.length);
    const encoded = isShort(text) ? undefined : new TextEncoder().encode(text);
    const { length } = encoded ?? text;
    const at = this.#engine.malloc(length + 1);
    const bytes = this.#claim(at, length + 1);
    if (encoded !== undefined) bytes.set(encoded, at);
    else for (let i = 0; i < length; i += 1) bytes[at + i] = text.charCodeAt(i);
    bytes[at + length] = 0;
    return at;
  }

  /** Marks a range of the engine's memory as dirty before the host writes to it. */
  #claim(at: Pointer, length: number): Uint8Array {
    return this.#heap.mark(at, length) ? this.#heap.bytes : halt('fault');
  }

  #word(at: Pointer): number {
    return this.#heap.words[at >> 2] ?? halt('fault');
  }

  /** The number of characters that `#read` takes from this value. */
  #lengthOf(value: Pointer): number {
    const tag = this.#word(value + 4);
    if (tag !== TAG.string && tag !== TAG.rope) return 0;
    return Math.min(this.#word(this.#word(value) + LENGTH_AT) & 0x7fff_ffff, TEXT_MAX);
  }

  #readAll(at: Pointer, count: number, readsKeys: boolean): unknown[] {
    this.spend(count < 0 ? halt('fault') : count);
    const values = new Array<unknown>(count);
    for (let i = 0; i < count; i += 1) {
      const value = at + i * VALUE_BYTES;
      const length = this.#lengthOf(value);
      this.spend(length);
      this.#argumentsLength += length;
      if (this.#argumentsLength > ARGUMENTS_LENGTH_MAX) halt('memory');
      const isKey = readsKeys && i === 0 && this.#word(value + 4) === TAG.object;
      values[i] = isKey ? this.#readKey(this.#word(value)) : this.#read(value);
    }
    return values;
  }

  /** Reads a key: an array without holes or getters. An array that is too long to be a valid key is truncated. */
  #readKey(object: Pointer): unknown {
    if ((this.#word(object + OBJECT.kindAt) & DENSE_ARRAY.mask) !== DENSE_ARRAY.kind) return OPAQUE;
    const count = this.#word(object + OBJECT.countAt);
    const length = this.#word(object + OBJECT.propertiesAt);
    if (this.#word(length + 4) !== TAG.integer || this.#word(length) !== count) return OPAQUE;
    return this.#readAll(this.#word(object + OBJECT.itemsAt), Math.min(count, KEY_BYTES_MAX), false);
  }

  /** Reads a value straight from the memory, which is several times faster than asking the engine. */
  #read(value: Pointer): unknown {
    const low = this.#word(value);
    const tag = this.#word(value + 4);
    if (tag === TAG.integer) return low;
    if (tag === TAG.string || tag === TAG.rope) return this.#text(value, this.#lengthOf(value), 0);
    if (tag === TAG.undefined) return undefined;
    if (tag === TAG.boolean) return low !== 0;
    if (tag === TAG.null) return null;
    if (tag >= TAG.first && tag <= TAG.last) return OPAQUE;
    float.setInt32(0, tag + FLOAT_BIAS);
    float.setInt32(4, low);
    return float.getFloat64(0);
  }

  /** Reads the first `length` characters of a string or a rope. */
  #text(value: Pointer, length: number, depth: number): string {
    if (length === 0) return '';
    const content = this.#word(value) + CONTENT_AT;
    if (this.#word(value + 4) === TAG.rope) {
      if (depth === ROPE_DEPTH_MAX) halt('fault');
      const left = Math.min(length, this.#lengthOf(content));
      return (
        this.#text(content, left, depth + 1) + this.#text(content + VALUE_BYTES, length - left, depth + 1)
      );
    }
    const { bytes } = this.#heap;
    const isWide = this.#word(this.#word(value) + LENGTH_AT) < 0;
    if (!isWide && length <= SHORT_TEXT_MAX && content >= 0 && content + length <= bytes.length)
      return toByteString(bytes.subarray(content, content + length));
    let text = '';
    for (let done = 0; done < length; done += 4_096) {
      const units = new Array<number>(Math.min(4_096, length - done));
      for (let i = 0; i < units.length; i += 1) {
        const at = content + (isWide ? 2 : 1) * (done + i);
        units[i] = (bytes[at] as number) | (isWide ? (bytes[at + 1] as number) << 8 : 0);
      }
      text += String.fromCharCode.apply(undefined, units);
    }
    return text;
  }
}

export function halt(why: Halt): never {
  throw new Halted(why);
}

/** Whether a string is short and contains only ASCII. */
function isShort(text: string): boolean {
  if (text.length > SHORT_TEXT_MAX) return false;
  for (let i = 0; i < text.length; i += 1) if (text.charCodeAt(i) > 0x7f) return false;
  return true;
}
