/**
 * Rewrites the WebAssembly of QuickJS so that nothing it does depends on the host: src/clusters/machine/deployment/README.md, "The meter". The
 * output is part of engine 1, and must never change.
 */
import { helpersAmong } from './helpers.mjs';
import { coveredStores, NEAR, OVERHANG } from './marks.mjs';
import {
  bodyOf,
  COPY,
  constant,
  extended,
  F32,
  F64,
  FILL,
  get,
  getGlobal,
  I32,
  I64,
  isStore,
  OP,
  Reader,
  SECTION,
  set,
  setGlobal,
  sized,
  tee,
  unsigned,
  VOID,
} from './wasm.mjs';

/** A store marks its block of 2^8 bytes. `src/clusters/machine/sandbox/heap.ts` has the same number. */
const BLOCK_BITS = 8;
/** Copying or filling 2^4 bytes costs one unit of fuel. */
const BULK_BITS = 4;
/** The stack in linear memory must stay above this address. The engine's static data lies below. */
const STACK_LOW = 131_072;
/** The module imports this many functions, which have the first numbers. */
const IMPORTS = 19;
/** The number of QuickJS's `js_poll_interrupts`. Fuel replaces it, so its calls are removed. */
const POLL_INTERRUPTS = 127;

/** The type of the value of each store instruction, from 0x36 on. */
const STORED = [I32, I64, F32, F64, I32, I32, I64, I64, I64];

/** The module has one global, its stack pointer. The others are added, and all are exported under these names. */
const GLOBALS = ['stack', 'fuel', 'depth', 'pages', 'marks'];
const [STACK, FUEL, DEPTH, PAGES, MARKS] = [0, 1, 2, 3, 4];
/** The locals that each function gains: an address, a length, a counter, and a value of each type. */
const SPARE = [I32, I32, I32, I32, I64, F32, F64];

/** Traps if the number on the stack is negative. */
const CHECK_SIGN = [constant(0), OP.lessThan, OP.if, VOID, OP.unreachable, OP.end];

/** Checks the new value of the stack pointer. An overflow shows as a negative depth. */
const CHECK_STACK = [
  [constant(STACK_LOW), OP.lessThan],
  [OP.if, VOID, constant(-1), setGlobal(DEPTH), OP.unreachable, OP.end],
];
/** Turns the address on the stack into the number of its block. */
const TO_BLOCK = [constant(BLOCK_BITS), OP.shiftRight];

/** The type of the result if this instruction may give a NaN whose bits the processor chooses. @param {number} op */
function nanTypeOf(op) {
  if ((op >= 0x8d && op <= 0x97) || op === 0xb6) return F32;
  return (op >= 0x9b && op <= 0xa5) || op === 0xbb ? F64 : undefined;
}

/** @param {import('./wasm.mjs').Instruction} instruction */
const isPoll = ({ op, detail }) => op === OP.call && detail === POLL_INTERRUPTS;

/** @param {Uint8Array} body @param {{ params: number[], results: number[] }} type */
function readFunction(body, type) {
  const reader = new Reader(body);
  const groups = reader.list(() => [reader.number(), reader.byte()]);
  const instructions = [];
  while (!reader.isDone) instructions.push(reader.instruction());
  const calls = instructions.filter(
    (one) => (one.op === OP.call || one.op === OP.callIndirect) && !isPoll(one),
  );
  return { type, groups, instructions, calls, callees: [] };
}

/** @param {ReturnType<typeof readFunction>} routine @param {boolean} pays whether a call of it takes fuel and depth */
function meterFunction({ type: { params, results }, groups, instructions }, pays) {
  const locals = groups.reduce((sum, [count]) => sum + count, params.length);
  const [address, length] = [locals, locals + 1];
  /** @param {number} type */
  const spareOf = (type) => locals + SPARE.lastIndexOf(type);
  const rest = locals + 2;
  /** Subtracts from a global, and leaves the rest on the stack. @param {number} global @param {unknown[]} amount */
  const spend = (global, amount) => [
    getGlobal(global),
    amount,
    OP.subtract,
    tee(rest),
    setGlobal(global),
    get(rest),
  ];
  const frame = constant(400 + 4 * locals);
  const enter = pays ? [spend(FUEL, constant(2)), spend(DEPTH, frame), OP.or, CHECK_SIGN] : [];
  const leave = pays ? [getGlobal(DEPTH), frame, OP.add, setGlobal(DEPTH)] : [];
  const covered = coveredStores(instructions);

  const code = instructions.map((instruction) => {
    const { op, detail, bytes } = instruction;
    const own = [...bytes];
    if (isPoll(instruction)) return [OP.drop, constant(0)];
    if (op === OP.loop) return [own, spend(FUEL, constant(1)), CHECK_SIGN];
    if (op === OP.return) return [leave, own];
    if (op === OP.memorySize) return getGlobal(PAGES);
    if (op === OP.globalSet) return [tee(rest), own, get(rest), CHECK_STACK];
    if (isStore(op) && !covered.has(instruction)) {
      const value = spareOf(STORED[op - 0x36]);
      const target = [tee(address), get(address), detail <= NEAR ? [] : [constant(detail), OP.add]];
      const mark = [TO_BLOCK, getGlobal(MARKS), OP.add, constant(1), OP.store8, 0, 0];
      return [set(value), target, mark, get(value), own];
    }
    if (op === OP.prefixed && (detail === COPY || detail === FILL)) {
      const first = [get(address), TO_BLOCK];
      const count = [get(address), get(length), OP.add, TO_BLOCK, first, OP.subtract, constant(1), OP.add];
      return [
        [set(length), set(spareOf(I32)), tee(address)],
        spend(FUEL, [get(length), constant(BULK_BITS), OP.shiftRight]),
        CHECK_SIGN,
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
  // The function's own `end` closes the added block, so that every branch out of the body passes `leave`.
  return bodyOf(declared, [enter, OP.block, results[0] ?? VOID, code, leave]);
}

/** @param {ReturnType<typeof readFunction>[]} routines @param {object[]} types @param {number[]} table */
function meterFunctions(routines, types, table) {
  const inTable = table.flatMap((number) => routines[number - IMPORTS] ?? []);
  const byType = types.map((type) => inTable.filter((routine) => routine.type === type));
  for (const routine of routines)
    routine.callees = [
      ...new Set(
        routine.calls.flatMap(({ op, detail }) =>
          op === OP.call ? (routines[detail - IMPORTS] ?? []) : byType[detail],
        ),
      ),
    ];
  // A function that calls no other adds at most one frame, and its caller has paid for the call.
  const callers = routines.filter(({ calls }) => calls.length > 0);
  // A function that moves the stack pointer is no helper, however short: bound functions and proxies recurse through such.
  const helpers = helpersAmong(
    callers.filter(({ instructions }) => instructions.every(({ op }) => op !== OP.globalSet)),
  );
  return routines.map((routine) => meterFunction(routine, routine.calls.length > 0 && !helpers.has(routine)));
}

/** Copies each marked block back from the image, and clears its mark. Blocks beyond the image get the zeros that follow it. */
function restore() {
  const [imageAt, imageLength, marksEnd, at, found] = [0, 1, 2, 3, 4];
  /** @param {number} offset */
  const eightMarks = (offset) => [get(at), OP.i64Load, 3, offset];
  const offsets = [0, 8, 16, 24, 32, 40, 48, 56];
  /** @param {number} offset */
  const restoreEight = (offset) => [
    [OP.block, VOID, OP.loop, VOID, eightMarks(offset), OP.i64IsZero, OP.branchIf, 1],
    // Find the first mark, and clear it.
    [eightMarks(offset), OP.i64TrailingZeros, OP.wrap, constant(3), OP.shiftRight],
    [get(at), OP.add, constant(offset), OP.add, tee(found), constant(0), OP.store8, 0, 0],
    // The target of the copy, its source, and its length.
    [get(found), getGlobal(MARKS), OP.subtract, constant(BLOCK_BITS), OP.shiftLeft, tee(found)],
    [get(found), get(imageLength), get(found), get(imageLength), OP.below, OP.select, get(imageAt), OP.add],
    [constant(2 ** BLOCK_BITS + OVERHANG), OP.prefixed, COPY, 0, 0],
    [OP.branch, 0, OP.end, OP.end],
  ];
  const noneIsSet = [offsets.map(eightMarks), offsets.slice(1).map(() => OP.i64Or), OP.i64IsZero];
  const code = [
    [getGlobal(MARKS), set(at), OP.loop, VOID],
    [OP.block, VOID, noneIsSet, OP.branchIf, 0, offsets.map(restoreEight), OP.end],
    [get(at), constant(64), OP.add, tee(at), get(marksEnd), OP.below, OP.branchIf, 0, OP.end],
  ];
  return bodyOf([[2, I32]], code);
}

/** Functions for the host, which reaches globals and memory slowly. The engine cannot call them. `quickjs.ts` describes them. */
const ADDED = [
  {
    name: 'begin',
    type: [3, I32, I32, I32, 0],
    body: bodyOf(
      [],
      [FUEL, DEPTH, STACK].map((global, i) => [get(i), setGlobal(global)]),
    ),
  },
  { name: 'fuelLeft', type: [0, 1, I32], body: bodyOf([], getGlobal(FUEL)) },
  { name: 'restore', type: [3, I32, I32, I32, 0], body: restore() },
];

/** @param {Uint8Array} wasm */
export function meter(wasm) {
  const module = new Reader(wasm.subarray(8));
  const parts = [wasm.subarray(0, 8)];
  let types = [];
  let functions = [];
  let table = [];
  while (!module.isDone) {
    const id = module.byte();
    let section = module.sized();
    // The start function only clears memory that is new anyway, and would run before the host has set the globals.
    if (id === SECTION.start) continue;
    const reader = new Reader(section);
    if (id === SECTION.type) {
      types = reader.list(() => {
        reader.byte();
        return { params: [...reader.sized()], results: [...reader.sized()] };
      });
      section = extended(
        section,
        ADDED.map(({ type }) => [0x60, ...type]),
      );
    } else if (id === SECTION.function) {
      functions = reader.list(() => types[reader.number()]);
      section = extended(
        section,
        ADDED.map((_, i) => unsigned(types.length + i)),
      );
    } else if (id === SECTION.element)
      table = reader
        .list(() => {
          reader.byte();
          while (reader.instruction().op !== OP.end);
          return reader.list(() => reader.number());
        })
        .flat();
    else if (id === SECTION.global)
      section = extended(
        section,
        GLOBALS.slice(1).map(() => [I32, 1, ...constant(0), OP.end]),
      );
    else if (id === SECTION.export)
      section = extended(section, [
        ...GLOBALS.map((name, index) => [...sized(Buffer.from(name)), 3, index]),
        ...ADDED.map(({ name }, i) => [
          ...sized(Buffer.from(name)),
          0,
          ...unsigned(IMPORTS + functions.length + i),
        ]),
      ]);
    else if (id === SECTION.code) {
      const routines = reader.list(() => reader.sized()).map((body, i) => readFunction(body, functions[i]));
      const bodies = [...meterFunctions(routines, types, table), ...ADDED.map(({ body }) => body)];
      section = Buffer.concat([Buffer.from(unsigned(bodies.length)), ...bodies]);
    }
    parts.push(Buffer.from([id]), sized(section));
  }
  return Buffer.concat(parts);
}
