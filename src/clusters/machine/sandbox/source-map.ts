import { SCRIPT_NAME } from './instance.ts';

const BASE64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
/**
 * Each mapping has five zero-based numbers: generated line and column, source file number, and source line and column.
 */
const ROW = 5;
const FRAME = new RegExp(`${SCRIPT_NAME}:(\\d+):(\\d+)`, 'g');
const SOURCES_MAX = 10_000;
const SOURCE_LENGTH_MAX = 200;

/** A decoded source map. It only adds locations to messages, so an invalid map is treated as empty. */
export interface Places {
  readonly sources: readonly string[];
  /** The mappings, sorted by their position in the generated code. */
  readonly rows: Int32Array;
}

/** Decodes a source map of version 3. [ECMA-426] */
export function placesOf(sourceMap: string): Places {
  try {
    const { sources, mappings } = JSON.parse(sourceMap);
    const names = sources
      .slice(0, SOURCES_MAX)
      .map((name: unknown) => String(name).slice(-SOURCE_LENGTH_MAX));
    return { sources: names, rows: Int32Array.from(rowsOf(mappings)) };
  } catch {
    return { sources: [], rows: new Int32Array(0) };
  }
}

function* rowsOf(mappings: string): Generator<number> {
  const fields = [0, 0, 0, 0];
  for (const [line, segments] of mappings.split(';').entries()) {
    fields[0] = 0;
    for (const segment of segments.split(',')) {
      const steps = numbersIn(segment).slice(0, fields.length);
      for (const [i, step] of steps.entries()) fields[i] = (fields[i] as number) + step;
      if (steps.length === fields.length) yield* [line, ...fields];
    }
  }
}

/**
 * Decodes base64 VLQ: each digit holds five bits, lowest first, and a continuation bit. The lowest bit of a number is
 * its sign.
 */
function numbersIn(segment: string): number[] {
  const numbers: number[] = [];
  let value = 0;
  let shift = 0;
  for (const character of segment) {
    const digit = BASE64.indexOf(character);
    value |= (digit & 31) << shift;
    shift += 5;
    if (digit >= 32) continue;
    numbers.push(value & 1 ? -(value >>> 1) : value >>> 1);
    value = 0;
    shift = 0;
  }
  return numbers;
}

/**
 * Appends a source location to a message: the innermost stack frame outside `node_modules`, or else the innermost
 * frame.
 */
export function withPlace(message: string, stack: string, places: Places): string {
  let innermost: string | undefined;
  for (const [frame, line, column] of stack.matchAll(FRAME)) {
    const place = placeAt(places, Number(line) - 1, Number(column) - 1);
    if (place !== undefined && !place.includes('node_modules/')) return `${message} (${place})`;
    innermost ??= place ?? frame;
  }
  return innermost === undefined ? message : `${message} (${innermost})`;
}

function placeAt({ sources, rows }: Places, line: number, column: number): string | undefined {
  const cell = (row: number, field: number): number => rows[row * ROW + field] ?? -1;
  let after = 0;
  for (let high = rows.length / ROW; after < high; ) {
    const middle = (after + high) >>> 1;
    if (cell(middle, 0) < line || (cell(middle, 0) === line && cell(middle, 1) <= column)) after = middle + 1;
    else high = middle;
  }
  // A line may begin with indentation, which has no mapping.
  const row = cell(after - 1, 0) === line ? after - 1 : after;
  const source = cell(row, 0) === line ? sources[cell(row, 2)] : undefined;
  return source && `${source}:${cell(row, 3) + 1}:${cell(row, 4) + 1}`;
}
