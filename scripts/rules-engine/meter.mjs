/**
 * Rewrites the WebAssembly of QuickJS so that nothing it does depends on the host: docs/design/rules.md, "The meter". The
 * output is part of engine 1, and must never change. Only the instructions that this one build uses are known.
 */

/** A store marks its block of 2^9 bytes. `src/machine/sandbox/heap.ts` has the same number. */
const BLOCK_BITS = 9;
/** Copying or filling 2^4 bytes costs one unit of fuel. */
const BULK_BITS = 4;
/** The stack in linear memory must stay above this address. The engine's static data lies below. */
const STACK_LOW = 262_144;

const [I32, I64, F32, F64, VOID] = [0x7f, 0x7e, 0x7d, 0x7c, 0x40];
const SECTION = { type: 1, function: 3, global: 6, export: 7, start: 8, code: 10 };
const OP = {
  unreachable: 0x00,
  block: 0x02,
  loop: 0x03,
  if: 0x04,
  end: 0x0b,
  branchTable: 0x0e,
  return: 0x0f,
  call: 0x10,
  callIndirect: 0x11,
  select: 0x1b,
  globalSet: 0x24,
  store8: 0x3a,
  memorySize: 0x3f,
  f32: 0x43,
  f64: 0x44,
  lessThan: 0x48,
  f32Equal: 0x5b,
  f64Equal: 0x61,
  add: 0x6a,
  subtract: 0x6b,
  shiftRight: 0x76,
  prefixed: 0xfc,
};
const [COPY, FILL] = [10, 11];
/** The type of the value of each store instruction, from 0x36 on. */
const STORED = [I32, I64, F32, F64, I32, I32, I64, I64, I64];

/** The module has one global, its stack pointer. The others are added, and all are exported under these names. */
const GLOBALS = ['stack', 'fuel', 'depth', 'pages', 'marks'];
const [STACK, FUEL, DEPTH, PAGES, MARKS] = [0, 1, 2, 3, 4];
/** The locals that each function gains: an address, a length, and a value of each type. */
const SPARE = [I32, I32, I32, I64, F32, F64];

/** @param {number} n @returns {number[]} */
const unsigned = (n) => (n < 128 ? [n] : [(n & 127) | 128, ...unsigned(n >>> 7)]);
/** @param {number} n @returns {number[]} */
const signed = (n) => (n >= -64 && n < 64 ? [n & 127] : [(n & 127) | 128, ...signed(n >> 7)]);
/** @param {number} op @returns {(index: number) => number[]} */
const indexed = (op) => (index) => [op, ...unsigned(index)];
const [get, set, tee, getGlobal, setGlobal] = [0x20, 0x21, 0x22, 0x23, 0x24].map(indexed);
/** @param {number} n */
const constant = (n) => [0x41, ...signed(n)];
/** @param {Uint8Array} bytes */
const sized = (bytes) => Buffer.concat([Buffer.from(unsigned(bytes.length)), bytes]);

class Reader {
  at = 0;

  /** @param {Uint8Array} bytes */
  constructor(bytes) {
    this.bytes = bytes;
  }

  get isDone() {
    return this.at === this.bytes.length;
  }

  byte() {
    return this.bytes[this.at++];
  }

  number() {
    for (let n = 0, shift = 0; ; shift += 7) {
      const byte = this.byte();
      n += (byte & 127) * 2 ** shift;
      if (byte < 128) return n;
    }
  }

  sized() {
    const length = this.number();
    this.at += length;
    return this.bytes.subarray(this.at - length, this.at);
  }

  /** @template Item @param {() => Item} item */
  list(item) {
    return Array.from({ length: this.number() }, item);
  }

  /** Reads an instruction. `detail` is the offset of a load or store, or else its first number. */
  instruction() {
    const from = this.at;
    const op = this.byte();
    let detail = 0;
    if (op === OP.prefixed) {
      detail = this.number();
      if (detail === COPY || detail === FILL) this.at += detail === COPY ? 2 : 1;
      else if (detail > 7) throw new Error(`unknown instruction 0xfc ${detail}`);
    } else if (op === OP.branchTable) {
      this.list(() => this.number());
      this.number();
    } else if (op === OP.callIndirect || (op >= 0x28 && op <= 0x3e)) {
      this.number();
      detail = this.number();
    } else if ([2, 3, 4, 0x0c, 0x0d, 0x10, 0x3f, 0x41, 0x42].includes(op) || (op >= 0x20 && op <= 0x24))
      detail = this.number();
    else if (op === OP.f32 || op === OP.f64) this.at += op === OP.f32 ? 4 : 8;
    else if (!([0, 1, 5, 0x0b, 0x0f, 0x1a, 0x1b].includes(op) || (op >= 0x45 && op <= 0xc4)))
      throw new Error(`unknown instruction ${op}`);
    return { op, detail, bytes: this.bytes.subarray(from, this.at) };
  }
}

/** Subtracts from a global, and traps if that is negative then. @param {number} global @param {number[]} amount */
function spend(global, amount) {
  const isNegative = [getGlobal(global), constant(0), OP.lessThan];
  return [
    getGlobal(global),
    amount,
    OP.subtract,
    setGlobal(global),
    isNegative,
    OP.if,
    VOID,
    OP.unreachable,
    OP.end,
  ];
}

/** Runs after the stack pointer has moved. An overflow shows as a negative depth. */
const CHECK_STACK = [
  [getGlobal(STACK), constant(STACK_LOW), OP.lessThan],
  [OP.if, VOID, constant(-1), setGlobal(DEPTH), OP.unreachable, OP.end],
];
/** Turns the address on the stack into the number of its block. */
const TO_BLOCK = [constant(BLOCK_BITS), OP.shiftRight];

/** The type of the result if this instruction may give a NaN whose bits the processor chooses. @param {number} op */
function nanTypeOf(op) {
  if ((op >= 0x8d && op <= 0x97) || op === 0xb6) return F32;
  return (op >= 0x9b && op <= 0xa5) || op === 0xbb ? F64 : undefined;
}

/** @param {Uint8Array} body @param {{ params: number[], results: number[] }} type */
function meterFunction(body, { params, results }) {
  const reader = new Reader(body);
  const groups = reader.list(() => [reader.number(), reader.byte()]);
  const locals = groups.reduce((sum, [count]) => sum + count, params.length);
  const [address, length] = [locals, locals + 1];
  /** @param {number} type */
  const spareOf = (type) => locals + SPARE.lastIndexOf(type);
  const instructions = [];
  while (!reader.isDone) instructions.push(reader.instruction());

  // A function that calls no other adds at most one frame, and its caller has paid for the call.
  const calls = instructions.some(({ op }) => op === OP.call || op === OP.callIndirect);
  const frame = constant(192 + 8 * locals);
  const enter = calls ? [spend(FUEL, constant(1)), spend(DEPTH, frame)] : [];
  const leave = calls ? [getGlobal(DEPTH), frame, OP.add, setGlobal(DEPTH)] : [];

  const code = instructions.map(({ op, detail, bytes }) => {
    const own = [...bytes];
    if (op === OP.loop) return [own, spend(FUEL, constant(1))];
    if (op === OP.return) return [leave, own];
    if (op === OP.memorySize) return getGlobal(PAGES);
    if (op === OP.globalSet) return [own, CHECK_STACK];
    if (op >= 0x36 && op <= 0x3e) {
      const value = spareOf(STORED[op - 0x36]);
      const target = [tee(address), get(address), detail === 0 ? [] : [constant(detail), OP.add]];
      const mark = [TO_BLOCK, getGlobal(MARKS), OP.add, constant(1), OP.store8, 0, 0];
      return [set(value), target, mark, get(value), own];
    }
    if (op === OP.prefixed && (detail === COPY || detail === FILL)) {
      const first = [get(address), TO_BLOCK];
      const count = [get(address), get(length), OP.add, TO_BLOCK, first, OP.subtract, constant(1), OP.add];
      return [
        [set(length), set(spareOf(I32)), tee(address)],
        spend(FUEL, [get(length), constant(BULK_BITS), OP.shiftRight].flat()),
        [first, getGlobal(MARKS), OP.add, constant(1), count, OP.prefixed, FILL, 0],
        [get(spareOf(I32)), get(length), own],
      ];
    }
    const type = nanTypeOf(op);
    if (type === undefined) return own;
    const value = spareOf(type);
    const nan = type === F32 ? [OP.f32, 0, 0, 0xc0, 0x7f] : [OP.f64, 0, 0, 0, 0, 0, 0, 0xf8, 0x7f];
    return [
      own,
      tee(value),
      nan,
      get(value),
      get(value),
      type === F32 ? OP.f32Equal : OP.f64Equal,
      OP.select,
    ];
  });

  const declared = [...groups, ...SPARE.map((type) => [1, type])];
  const head = [unsigned(declared.length), declared.map(([count, type]) => [unsigned(count), type])];
  // The function's own `end` closes the added block, so that every branch out of the body passes `leave`.
  const all = [head, enter, OP.block, results[0] ?? VOID, code, leave, OP.end];
  return sized(Buffer.from(all.flat(Number.POSITIVE_INFINITY)));
}

/** Appends items to the list that is a section. @param {Uint8Array} section @param {number[][]} items */
function extended(section, items) {
  const reader = new Reader(section);
  const count = Buffer.from(unsigned(reader.number() + items.length));
  return Buffer.concat([count, section.subarray(reader.at), Buffer.from(items.flat())]);
}

/** @param {Uint8Array} wasm */
export function meter(wasm) {
  const module = new Reader(wasm.subarray(8));
  const parts = [wasm.subarray(0, 8)];
  let types = [];
  let functions = [];
  while (!module.isDone) {
    const id = module.byte();
    let section = module.sized();
    // The start function only clears memory that is new anyway, and would run before the host has set the globals.
    if (id === SECTION.start) continue;
    const reader = new Reader(section);
    if (id === SECTION.type)
      types = reader.list(() => {
        reader.byte();
        return { params: [...reader.sized()], results: [...reader.sized()] };
      });
    else if (id === SECTION.function) functions = reader.list(() => types[reader.number()]);
    else if (id === SECTION.global)
      section = extended(
        section,
        GLOBALS.slice(1).map(() => [I32, 1, ...constant(0), OP.end]),
      );
    else if (id === SECTION.export)
      section = extended(
        section,
        GLOBALS.map((name, index) => [...sized(Buffer.from(name)), 3, index]),
      );
    else if (id === SECTION.code) {
      const bodies = reader.list(() => reader.sized()).map((body, i) => meterFunction(body, functions[i]));
      section = Buffer.concat([Buffer.from(unsigned(bodies.length)), ...bodies]);
    }
    parts.push(Buffer.from([id]), sized(section));
  }
  return Buffer.concat(parts);
}
