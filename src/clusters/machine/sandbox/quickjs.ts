// The binary interface of the exact QuickJS build that runs rules files with `engine: 1`. That build has minified all
// import and export names.

/** An address in the engine's memory. */
export type Pointer = number;

export interface Memory {
  readonly buffer: ArrayBuffer;
}

/** The compiled engine. It can be sent to another thread. */
export type CompiledEngine = object;

interface Global {
  value: number;
}

/** The part of the standard interface that is used here. The core is compiled without the types of any platform. */
declare const WebAssembly: {
  readonly Memory: new (limits: { initial: number; maximum: number }) => Memory;
  readonly Module: new (bytes: Uint8Array) => CompiledEngine;
  readonly Instance: new (
    module: CompiledEngine,
    imports: object,
  ) => { readonly exports: Record<string, unknown> };
  readonly RuntimeError: new () => Error;
};

/**
 * The functions that the engine exports. A function that yields a JavaScript value returns the address of a newly
 * allocated copy.
 */
export interface Exports {
  readonly fuel: Global;
  readonly depth: Global;
  readonly pages: Global;
  readonly marks: Global;
  /** Prepares a call: sets the counters that limit its computation (`fuel`) and nesting, and the stack pointer. */
  readonly begin: (fuel: number, depth: number, stack: Pointer) => void;
  readonly fuelLeft: () => number;
  /**
   * Copies each memory block that is marked as written (dirty) back from the image, a saved copy of the engine's
   * memory, and clears the marks. The image must be followed by zeros in memory.
   */
  readonly restore: (imageAt: Pointer, imageLength: number, marksEnd: Pointer) => void;
  readonly start: () => void;
  readonly malloc: (bytes: number) => Pointer;
  readonly free: (at: Pointer) => void;
  readonly newRuntime: () => Pointer;
  readonly setMaxStackSize: (runtime: Pointer, bytes: number) => void;
  readonly newContext: (runtime: Pointer, intrinsics: number) => Pointer;
  readonly newString: (context: Pointer, utf8: Pointer) => Pointer;
  readonly newNumber: (context: Pointer, value: number) => Pointer;
  readonly newFunction: (context: Pointer, name: Pointer, length: number, isClass: 0, id: number) => Pointer;
  readonly getUndefined: () => Pointer;
  readonly call: (context: Pointer, callee: Pointer, self: Pointer, count: number, args: Pointer) => Pointer;
  readonly evaluate: (
    context: Pointer,
    code: Pointer,
    bytes: number,
    file: Pointer,
    detectsModule: 0,
    flags: number,
  ) => Pointer;
  readonly throw: (context: Pointer, error: Pointer) => Pointer;
  /** Returns the thrown value if `value` represents an exception, and otherwise 0. */
  readonly thrownBy: (context: Pointer, value: Pointer) => Pointer;
}

const EXPORTED: Readonly<Record<keyof Exports, string>> = {
  fuel: 'fuel',
  depth: 'depth',
  pages: 'pages',
  marks: 'marks',
  begin: 'begin',
  fuelLeft: 'fuelLeft',
  restore: 'restore',
  start: 'u',
  malloc: 'v',
  free: 'M',
  newRuntime: 'K',
  setMaxStackSize: 'D',
  newContext: 'N',
  newString: '_',
  newNumber: 'Y',
  newFunction: 'Da',
  getUndefined: 'E',
  call: 'ma',
  evaluate: 'pa',
  throw: 'w',
  thrownBy: 'na',
};

/** The only functions through which the engine can reach its host. */
export interface Imports {
  readonly memory: Memory;
  /** Requests that the memory below this address become writable. */
  readonly grow: (end: number) => void;
  readonly clear: (at: Pointer, bytes: number) => void;
  /** Calls a function that was made by `newFunction`. Returns its result, or 0 for undefined. */
  readonly call: (id: number, count: number, args: Pointer) => Pointer;
  /** Called when the engine aborts, or tries to use files, timers or modules. */
  readonly abort: () => never;
}

/** The size of the fields of C's `struct tm` up to its offset from UTC, which is all that QuickJS reads. */
const LOCAL_TIME_BYTES = 40;

export function compileEngine(wasm: Uint8Array): CompiledEngine {
  return new WebAssembly.Module(wasm);
}

export function newMemory(pages: number): Memory {
  return new WebAssembly.Memory({ initial: pages, maximum: pages });
}

/** Whether the exception is a WebAssembly trap in the engine. An overflow of the host's stack is not a trap. */
export function isTrap(thrown: unknown): boolean {
  return thrown instanceof WebAssembly.RuntimeError;
}

export function instantiate(engine: CompiledEngine, { memory, grow, clear, call, abort }: Imports): Exports {
  const zero = (): number => 0;
  const imports = {
    ...Object.fromEntries([...'bcdghijloqr'].map((name) => [name, abort])),
    a: memory,
    // These stubs give the engine no environment variables, an unnamed time zone, a clock fixed at zero, and no host
    // references.
    e: zero,
    f: zero,
    n: zero,
    p: zero,
    t: zero,
    k: (end: number) => {
      grow(end >>> 0);
      return 1;
    },
    m: (_seconds: bigint, time: Pointer) => clear(time, LOCAL_TIME_BYTES),
    s: (_context: Pointer, _self: Pointer, count: number, args: Pointer, id: number) => call(id, count, args),
  };
  const { exports } = new WebAssembly.Instance(engine, { a: imports });
  const named = Object.entries(EXPORTED).map(([name, short]) => [name, exports[short]]);
  return Object.fromEntries(named) as Exports;
}

/** A value takes eight bytes. The upper four are one of these tags, or else belong to a floating-point number. */
export const TAG = {
  first: -9,
  string: -7,
  rope: -6,
  object: -1,
  integer: 0,
  boolean: 1,
  null: 2,
  undefined: 3,
  last: 7,
};
export const VALUE_BYTES = 8;
/** Adding this to the upper half of a floating-point value gives its IEEE 754 bits. */
export const FLOAT_BIAS = 0x7ff8_0000 - TAG.first + 1;
/** Strings and ropes have their length at this offset. In a string its highest bit says that a character takes two bytes. */
export const LENGTH_AT = 4;
/** The characters of a string begin at this offset, as do the two halves of a rope. */
export const CONTENT_AT = 16;
/** The offsets of an object's fields. The first property of an array is its length. */
export const OBJECT = { kindAt: 4, propertiesAt: 24, itemsAt: 36, countAt: 40 };
/** The bits of an object's kind that hold its class and its dense-storage flag, and their value for a dense array. */
export const DENSE_ARRAY = { mask: 0xffff_0800, kind: 0x0002_0800 };
/** The offset, in a QuickJS runtime, of the allocation threshold that triggers the cycle collector. */
export const COLLECTION_THRESHOLD_AT = 108;
/** The address of the variable that holds the end of the heap, as `sbrk` knows it. */
export const HEAP_END_AT = 86_864;
export const EVALUATE_STRICTLY = 8;
