import { parseJson } from '../../../../base/parse-json.ts';
import { isExact, readExact } from './exact-rows.ts';
import { classOf, isHeir, partsOfHeir } from './json-losses.ts';

// A text format for values that JSON would damage: Map, Set, Date, BigInt, NaN, Infinity, undefined in a list, data as
// a prototype, and very deep nesting. The text is a list of rows, one for each list or object, so no code recurses. In
// all other respects the format behaves like JSON. That is deliberate: whether a member's object is shared or has an
// undefined field depends on when it was last loaded, and must not affect the state root.

/** A literal JSON value, a reference to a row by its number, or a special value as its kind and text. */
type Cell = string | number | boolean | null | [row: number] | [kind: string, text: string];
type Row = [kind: string, ...cells: Cell[]];

/** The first character of this format. No JSON text begins with it. */
const MARK = '~';

/** Encodes a value. The value must contain no cycle, no function and no instance of another class with methods. */
export function writeFlat(value: unknown): string {
  const containers: object[] = [[value]];
  const cellOf = (part: unknown): Cell => {
    if (part === undefined) return ['undefined', ''];
    if (typeof part === 'bigint') return ['BigInt', part.toString(16)];
    if (typeof part === 'number' && !Number.isFinite(part)) return ['Number', String(part)];
    if (typeof part !== 'object' || part === null) return part as Cell;
    return classOf(part) === 'Date'
      ? ['Date', String((part as Date).getTime())]
      : [containers.push(part) - 1];
  };
  const rows: Row[] = [];
  for (const container of containers) {
    if (isHeir(container)) {
      rows.push(['Heir', ...partsOfHeir(container).map(cellOf)]);
      continue;
    }
    const found = classOf(container);
    const kind = found === undefined || found === 'other' ? 'Object' : found;
    const parts =
      kind === 'Object'
        ? Object.entries(container).flatMap((field) => (field[1] === undefined ? [] : field))
        : [...(container as Iterable<unknown>)];
    rows.push([kind, ...(kind === 'Map' ? parts.flat() : parts).map(cellOf)]);
  }
  return MARK + JSON.stringify(rows);
}

/** Decodes JSON, or the output of `writeFlat` or `writeExact`. The empty text decodes to undefined. */
export function readText(text: string): unknown {
  if (isExact(text)) return readExact(text);
  if (!isFlat(text)) return text === '' ? undefined : parseJson(text);
  const rows: Row[] = JSON.parse(text.slice(MARK.length));
  const built = new Array<unknown>(rows.length);
  const partOf = (cell: Cell): unknown => {
    if (!Array.isArray(cell)) return cell;
    if (cell.length === 1) return built[cell[0]];
    const [kind, digits] = cell;
    if (kind === 'BigInt')
      return digits.startsWith('-') ? -BigInt(`0x${digits.slice(1)}`) : BigInt(`0x${digits}`);
    if (kind === 'Date') return new Date(Number(digits));
    return kind === 'Number' ? Number(digits) : undefined;
  };
  // Build the rows from last to first, because a row refers only to later ones.
  for (let i = rows.length - 1; i >= 0; i -= 1) {
    const [kind, ...cells] = rows[i] as Row;
    const parts = cells.map(partOf);
    if (kind === 'Array') built[i] = parts;
    else if (kind === 'Heir') built[i] = Object.setPrototypeOf(parts[1], parts[0] as object);
    else if (kind === 'Set') built[i] = new Set(parts);
    else built[i] = kind === 'Map' ? new Map(pairsOf(parts)) : Object.fromEntries(pairsOf(parts));
  }
  return (built[0] as unknown[])[0];
}

export function isFlat(text: string): boolean {
  return text.startsWith(MARK);
}

function pairsOf(parts: readonly unknown[]): [unknown, unknown][] {
  return Array.from({ length: parts.length / 2 }, (_, i) => [parts[2 * i], parts[2 * i + 1]]);
}
