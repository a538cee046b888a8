/** The bytes that `assertSame` hashes. They are a format: see `docs/reference/formats/rounds.md`. */

import { ByteWriter } from '../../base/codec/byte-writer.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { isBytes } from '../../base/realm.ts';
import { visible } from '../../base/visible.ts';

const TAG = {
  undefined: 0,
  null: 1,
  false: 2,
  true: 3,
  NaN: 4,
  number: 5,
  bigint: 6,
  string: 7,
  Uint8Array: 8,
  Array: 9,
  Object: 10,
  Map: 11,
  Set: 12,
  Date: 13,
  TypedArray: 14,
  Inheriting: 15,
  WithProperties: 16,
} as const;

const INDEX = /^(?:0|[1-9]\d*)$/;
/** A hole takes no memory, but is encoded like an item. One assignment to a far index makes billions. */
const HOLES_MAX = 1_000_000;

/** A value that holds other values. In objects and maps, keys and values alternate. */
interface Container {
  readonly tag: number;
  readonly items: readonly unknown[];
}

/** A container that is being written. */
interface Level extends Container {
  readonly value: unknown;
  next: number;
}

/**
 * Gives equal bytes exactly for equal plain data. A liar's JSON can be part of a state, and engines differ in the size of their
 * stacks, so this does not recurse.
 * @throws QuorumcastError ERR_USAGE for anything else and for too many holes, but for no result of `JSON.parse`
 */
export function encodeState(state: unknown): Uint8Array {
  const writer = new ByteWriter();
  const levels: Level[] = [];
  const ancestors = new Set<unknown>();
  let holes = 0;

  function countHoles(array: readonly unknown[]): void {
    for (let at = 0; at < array.length && holes <= HOLES_MAX; at += 1) if (!(at in array)) holes += 1;
    if (holes <= HOLES_MAX) return;
    throw notData(
      levels,
      `is a sparse array of length ${array.length}`,
      `a state can have ${HOLES_MAX} holes in all: check an index before you assign to it, or use a Map`,
    );
  }

  function begin(value: unknown): void {
    if (writeLeaf(writer, value)) return;
    if (ancestors.has(value)) throw notData(levels, 'is part of a cycle');
    if (Array.isArray(value)) countHoles(value);
    const container = containerOf(value as object);
    if (container === undefined) throw notData(levels, `is ${describe(value)}`);
    writer.u8(container.tag).u32(container.items.length);
    levels.push({ tag: container.tag, items: container.items, value, next: 0 });
    ancestors.add(value);
  }

  begin(state);
  for (let level = levels.at(-1); level !== undefined; level = levels.at(-1)) {
    level.next += 1;
    if (level.next <= level.items.length) begin(level.items[level.next - 1]);
    else ancestors.delete(levels.pop()?.value);
  }
  return writer.take();
}

/** Writes a value that holds no others. Returns false if it is none. */
function writeLeaf(writer: ByteWriter, value: unknown): boolean {
  if (value === undefined) writer.u8(TAG.undefined);
  else if (value === null) writer.u8(TAG.null);
  else if (typeof value === 'boolean') writer.u8(value ? TAG.true : TAG.false);
  // Engines differ in the bits of NaN.
  else if (Number.isNaN(value)) writer.u8(TAG.NaN);
  else if (typeof value === 'number') writeNumber(writer.u8(TAG.number), value);
  else if (typeof value === 'bigint') writeText(writer.u8(TAG.bigint), value.toString(16));
  else if (typeof value === 'string') writeText(writer.u8(TAG.string), value);
  else if (isBytes(value)) writer.u8(TAG.Uint8Array).u32(value.length).raw(value);
  else return false;
  return true;
}

const FLOAT = new DataView(new ArrayBuffer(8));

function writeNumber(writer: ByteWriter, value: number): void {
  FLOAT.setFloat64(0, value === 0 ? 0 : value);
  writer.u32(FLOAT.getUint32(0)).u32(FLOAT.getUint32(4));
}

/** UTF-8 would confuse lone surrogates. */
function writeText(writer: ByteWriter, text: string): void {
  writer.u32(text.length);
  for (let at = 0; at < text.length; at += 1) writer.u16(text.charCodeAt(at));
}

/** Uses no `instanceof`, which fails for values of another realm. */
function containerOf(value: object): Container | undefined {
  const kind = Object.prototype.toString.call(value).slice('[object '.length, -1);
  if (ArrayBuffer.isView(value) && kind !== 'DataView')
    return { tag: TAG.TypedArray, items: [kind, ...(value as Int32Array)] };
  const prototype: object | null = Object.getPrototypeOf(value);
  const maker: unknown = prototype && Object.getOwnPropertyDescriptor(prototype, 'constructor')?.value;
  // An instance of a class can have private fields, in which a difference would go unnoticed.
  if (typeof maker === 'function' && maker.name !== kind) return undefined;
  switch (kind) {
    case 'Array':
      return collection(TAG.Array, value as unknown[], value);
    case 'Map':
      return collection(TAG.Map, [...(value as Map<unknown, unknown>)].flat(), value);
    case 'Set':
      return collection(TAG.Set, [...(value as Set<unknown>)], value);
    case 'Date':
      return collection(TAG.Date, [Number(value)], value);
    case 'Object': {
      const items = propertiesOf(value, Object.keys(value));
      // `Object.assign(state, answer)` lets a liar's "__proto__" choose the prototype. That must not make the call fail.
      if (prototype === null || typeof maker === 'function') return { tag: TAG.Object, items };
      return { tag: TAG.Inheriting, items: [...items, '__proto__', prototype] };
    }
    default:
      return undefined;
  }
}

/** Includes what `scores[name] = 1` or `board[-1] = 1` has put beside the items. */
function collection(tag: number, items: readonly unknown[], value: object): Container {
  const isIndex = (key: string): boolean =>
    tag === TAG.Array && INDEX.test(key) && Number(key) < items.length;
  const keys = Object.keys(value);
  // Indexes come first.
  let named = keys.length;
  while (named > 0 && !isIndex(keys[named - 1] as string)) named -= 1;
  if (named === keys.length) return { tag, items };
  return {
    tag: TAG.WithProperties,
    items: [...propertiesOf(value, keys.slice(named)), tag, Array.from(items)],
  };
}

/** Keys and values alternate, sorted by key. */
function propertiesOf(value: object, keys: string[]): unknown[] {
  return keys.sort().flatMap((key) => [key, (value as Record<string, unknown>)[key]]);
}

function describe(value: unknown): string {
  if (typeof value !== 'object') return `a ${typeof value}`;
  return `an instance of ${Object.getPrototypeOf(value)?.constructor?.name || 'a class'}`;
}

function notData(
  levels: readonly Level[],
  problem: string,
  hint = 'pass only primitive values, plain objects, arrays, typed arrays, Maps, Sets and Dates',
): QuorumcastError {
  const steps = levels.map(({ tag, items, next }) => {
    if (tag === TAG.WithProperties && next === items.length) return '';
    if (tag === TAG.Object || tag === TAG.Inheriting || tag === TAG.WithProperties)
      return `.${items[next - 2]}`;
    return tag === TAG.Map ? `[entry ${Math.floor((next - 1) / 2)}]` : `[${next - 1}]`;
  });
  return new QuorumcastError(
    'ERR_USAGE',
    `the state must be plain data, but "state${visible(steps.join(''))}" ${problem}`,
    { hint },
  );
}
