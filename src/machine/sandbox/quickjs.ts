// The binary interface of the one build of QuickJS that engine 1 uses. The build has shortened all its names.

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

/** A function that returns a value returns the address of a newly allocated copy. */
export interface Exports {
  readonly fuel: Global;
  readonly depth: Global;
  readonly pages: Global;
  readonly marks: Global;
  /** Sets the counters and the stack pointer for a call. */
  readonly begin: (fuel: number, depth: number, stack: Pointer) => void;
  readonly fuelLeft: () => number;
  /** Copies the marked blocks back from the image, which zeros must follow, and clears the marks. */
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
  /** Returns what was thrown if this value stands for an exception, and otherwise 0. */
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

/** All that the engine can ask of its host. */
export interface Imports {
  readonly memory: Memory;
  /** Asks for the memory below this address. */
  readonly grow: (end: number) => void;
  readonly clear: (at: Pointer, bytes: number) => void;
  /** Calls a function that was made by `newFunction`. Returns its result, or 0 for undefined. */
  readonly call: (id: number, count: number, args: Pointer) => Pointer;
  /** The engine has given up, or has asked for files, timers or modules. */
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

/** Whether the engine's own code has trapped. An overflow of the host's stack is no trap. */
export function isTrap(thrown: unknown): boolean {
  return thrown instanceof WebAssembly.RuntimeError;
}

export function instantiate(engine: CompiledEngine, { memory, grow, clear, call, abort }: Imports): Exports {
  const zero = (): number => 0;
  const imports = {
    ...Object.fromEntries([...'bcdghijloqr'].map((name) => [name, abort])),
    a: memory,
    // The environment is empty, the zone has no name, the clock stands at zero, and the host keeps no references.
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
/** The bits of the kind that hold the class and say whether the items lie side by side, and their value in such an array. */
export const DENSE_ARRAY = { mask: 0xffff_0800, kind: 0x0002_0800 };
/** The offset, in a runtime, of the amount of allocation at which cycles are collected. */
export const COLLECTION_THRESHOLD_AT = 108;
/** The address of the variable that holds the end of the heap, as `sbrk` knows it. */
export const HEAP_END_AT = 86_864;
export const EVALUATE_STRICTLY = 8;
