import { type FileHandle, open } from 'node:fs/promises';
import { TextDecoder } from 'node:util';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { reasonOf } from '../../base/reason.ts';
import { HAS_NUL } from '../../base/text.ts';
import { usage } from '../shell/command-error.ts';

const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;
/** The length of the longest byte order mark. */
const MARK_BYTES_MAX = 3;

/** A text to be broadcast, line by line. */
export interface TextLines extends AsyncIterable<Uint8Array> {
  close(): Promise<void>;
}

/**
 * Opens a file or standard input (`-`) before any other work begins. Returns lines as bytes without line ends; UTF-16 is
 * converted to UTF-8.
 * @throws CommandError ERR_USAGE; while reading also for a NUL, damage after a byte order mark, or a line longer than `bytesMax`
 */
export async function openLines(file: string, bytesMax: number): Promise<TextLines> {
  if (file === '-') {
    const lines = split(process.stdin, 'standard input', bytesMax);
    return { [Symbol.asyncIterator]: () => lines, close: async () => void process.stdin.destroy() };
  }
  const handle = await openText(file);
  const lines = split(handle.createReadStream({ autoClose: false }), file, bytesMax);
  return { [Symbol.asyncIterator]: () => lines, close: () => handle.close() };
}

async function openText(path: string): Promise<FileHandle> {
  const refuse = (reason: string): Error =>
    usage(`${path} cannot be read: ${reason}`, 'give a text file, or `-` for standard input');
  const handle = await open(path).catch((cause: unknown) => {
    throw refuse(reasonOf(cause));
  });
  if (!(await handle.stat()).isDirectory()) return handle;
  await handle.close();
  throw refuse('it is a folder');
}

/** Converts a text with a byte order mark to UTF-8 without one. Other bytes stay as they are. */
async function* inUtf8(chunks: AsyncIterable<Buffer>, name: string): AsyncGenerator<Buffer> {
  let start: Buffer | undefined = Buffer.alloc(0);
  let decoder: TextDecoder | undefined;
  const convert = (bytes: Buffer, stream: boolean): Buffer => {
    if (start !== undefined) {
      const encoding = getBOMEncoding(bytes);
      if (encoding !== null) decoder = new TextDecoder(encoding, { fatal: true });
      start = undefined;
    }
    let converted = bytes;
    try {
      if (decoder !== undefined) converted = Buffer.from(decoder.decode(bytes, { stream }));
    } catch {
      throw usage(
        `${name} cannot be read: it is not valid ${decoder?.encoding.toUpperCase()}`,
        'save it as UTF-8',
      );
    }
    if (converted.includes(0))
      throw usage(`${name} cannot be read: ${HAS_NUL}`, 'give a text without NUL characters');
    return converted;
  };
  for await (const chunk of chunks) {
    if (start !== undefined) start = Buffer.concat([start, chunk]);
    if (start === undefined || start.length >= MARK_BYTES_MAX) yield convert(start ?? chunk, true);
  }
  yield convert(start ?? Buffer.alloc(0), false);
}

async function* split(
  chunks: AsyncIterable<Buffer>,
  name: string,
  bytesMax: number,
): AsyncGenerator<Uint8Array> {
  let number = 1;
  let begun: Buffer[] = [];
  let bytes = 0;
  const requireAtMost = (max: number): void => {
    if (bytes <= max) return;
    throw usage(
      `line ${number} of ${name} is longer than ${bytesMax} bytes, the longest message of this cluster`,
      'give a text with shorter lines',
    );
  };
  const take = (part: Buffer): void => {
    bytes += part.length;
    requireAtMost(bytesMax + 1);
    begun.push(part);
  };
  const finish = (): Uint8Array => {
    const line = Buffer.concat(begun);
    const end = line.at(-1) === CARRIAGE_RETURN ? line.length - 1 : line.length;
    requireAtMost(bytesMax + line.length - end);
    [begun, bytes] = [[], 0];
    number += 1;
    return line.subarray(0, end);
  };
  for await (const chunk of inUtf8(chunks, name)) {
    let from = 0;
    for (let at = chunk.indexOf(LINE_FEED); at >= 0; at = chunk.indexOf(LINE_FEED, from)) {
      take(chunk.subarray(from, at));
      yield finish();
      from = at + 1;
    }
    take(chunk.subarray(from));
  }
  if (bytes === 0) return;
  const isOnly = number === 1;
  const last = finish();
  yield* isOnly ? splitAt(last, CARRIAGE_RETURN) : [last];
}

/** Splits a text without line feeds at `end`, because some Mac programs end lines with a carriage return alone. */
function splitAt(text: Uint8Array, end: number): Uint8Array[] {
  const lines: Uint8Array[] = [];
  let from = 0;
  for (let at = text.indexOf(end); at >= 0; at = text.indexOf(end, from)) {
    lines.push(text.subarray(from, at));
    from = at + 1;
  }
  return [...lines, text.subarray(from)];
}
