import { classOf, isHeir, partsOfHeir } from './json-losses.ts';

// A text format for a plain object's state that keeps what the format of `writeFlat` leaves to JSON: an object that is held
// in two places, undefined fields, holes in lists, -0, objects without a prototype, and frozen ones. Each object has one row.

/** A literal JSON value, a reference to a row by its number, or a special value as its kind and text. */
type Cell = string | number | boolean | null | [row: number] | [kind: string, text: string];
type Row = [kind: string, lock: Lock, ...cells: Cell[]];
/** 0: open. 1: not extensible. 2: sealed. 3: frozen. */
type Lock = 0 | 1 | 2 | 3;

/** The first character of this format. No JSON text begins with it. */
const MARK = '^';
const HOLE: Cell = ['hole', ''];

export function isExact(text: string): boolean {
  return text.startsWith(MARK);
}

/** Encodes a value. It must contain no function and no instance of another class with methods. */
export function writeExact(value: unknown): string {
  const numbers = new Map<object, number>([[[value], 0]]);
  const cellOf = (part: unknown): Cell => {
    if (part === undefined) return ['undefined', ''];
    if (typeof part === 'bigint') return ['BigInt', part.toString(16)];
    if (Object.is(part, -0)) return ['Number', '-0'];
    if (typeof part === 'number' && !Number.isFinite(part)) return ['Number', String(part)];
    if (typeof part !== 'object' || part === null) return part as Cell;
    if (!numbers.has(part)) numbers.set(part, numbers.size);
    return [numbers.get(part) as number];
  };
  const rows: Row[] = [];
  for (const object of numbers.keys()) rows.push(rowOf(object, cellOf));
  return MARK + JSON.stringify(rows);
}

/** The first cell of an object or a list is its prototype: null for none, true for the usual one. */
function rowOf(object: object, cellOf: (part: unknown) => Cell): Row {
  const [kind, lock] = [classOf(object), lockOf(object)];
  if (kind === 'Date') return [kind, lock, cellOf((object as Date).getTime())];
  if (kind === 'Set') return [kind, lock, ...[...(object as Set<unknown>)].map(cellOf)];
  if (kind === 'Map') return [kind, lock, ...[...(object as Map<unknown, unknown>)].flat().map(cellOf)];
  const prototype = kind === undefined ? null : isHeir(object) ? cellOf(partsOfHeir(object)[0]) : true;
  if (!Array.isArray(object))
    return ['Object', lock, prototype, ...Object.entries(object).flat().map(cellOf)];
  const items = Array.from({ length: object.length }, (_, at) =>
    Object.hasOwn(object, at) ? cellOf(object[at]) : HOLE,
  );
  return ['Array', lock, prototype, ...items];
}

function lockOf(object: object): Lock {
  if (Object.isExtensible(object)) return 0;
  return Object.isFrozen(object) ? 3 : Object.isSealed(object) ? 2 : 1;
}

/** Decodes the output of `writeExact`. */
export function readExact(text: string): unknown {
  const rows: Row[] = JSON.parse(text.slice(MARK.length));
  const objects = rows.map(([kind]) => emptyOf(kind));
  const partOf = (cell: Cell | undefined): unknown => {
    if (!Array.isArray(cell)) return cell;
    if (cell.length === 1) return objects[cell[0]];
    const [kind, digits] = cell;
    if (kind === 'BigInt')
      return digits.startsWith('-') ? -BigInt(`0x${digits.slice(1)}`) : BigInt(`0x${digits}`);
    return kind === 'Number' ? Number(digits) : undefined;
  };
  for (const [at, [, lock, ...cells]] of rows.entries()) {
    const object = objects[at] as object;
    fill(object, cells, partOf);
    if (lock > 0) [Object.preventExtensions, Object.seal, Object.freeze][lock - 1]?.(object);
  }
  return (objects[0] as unknown[])[0];
}

function emptyOf(kind: string): object {
  if (kind === 'Date') return new Date(0);
  if (kind === 'Set') return new Set();
  if (kind === 'Map') return new Map();
  return kind === 'Array' ? [] : {};
}

function fill(object: object, cells: readonly Cell[], partOf: (cell: Cell | undefined) => unknown): void {
  if (object instanceof Date) object.setTime(partOf(cells[0]) as number);
  else if (object instanceof Set) for (const cell of cells) object.add(partOf(cell));
  else if (object instanceof Map)
    for (let at = 0; at < cells.length; at += 2) object.set(partOf(cells[at]), partOf(cells[at + 1]));
  else {
    const [prototype, ...parts] = cells;
    if (Array.isArray(object)) {
      for (const cell of parts)
        if (Array.isArray(cell) && cell[0] === 'hole') object.length += 1;
        else object.push(partOf(cell));
    } else
      for (let at = 0; at < parts.length; at += 2)
        // An assignment would take the name `__proto__` for the prototype.
        Object.defineProperty(object, parts[at] as string, {
          value: partOf(parts[at + 1]),
          enumerable: true,
          writable: true,
          configurable: true,
        });
    if (prototype !== true) Object.setPrototypeOf(object, partOf(prototype) as object | null);
  }
}
