import { createHash } from 'node:crypto';
import { closeSync, openSync, readSync, writeFileSync } from 'node:fs';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { reasonOf } from '../../base/reason.ts';
import type { TraceEvent } from '../../lab/simulator/event.ts';
import type { Trace } from '../../lab/simulator/trace/check.ts';
import { parseTraceEvent, parseTraceHeader, type TraceHeader } from '../../lab/simulator/trace/parse.ts';
import { pathFrom } from '../input/files.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';

/** The text of a trace: one JSON object per line. */
export function traceText({ header, events }: Trace): string {
  return [header, ...events].map((line) => `${JSON.stringify(line)}\n`).join('');
}

/** Writes the text of a trace. @throws CommandError ERR_CONFIG if the file cannot be written */
export function writeTrace(cli: Cli, path: string, text: string): void {
  try {
    writeFileSync(pathFrom(cli.cwd, path), text);
  } catch (error) {
    throw new CommandError('ERR_CONFIG', `cannot write the trace to ${path}: ${reasonOf(error)}`, {
      hint: 'give --trace a file in an existing, writable folder',
    });
  }
}

/** A hash for comparing runs: SHA-256 of all lines, hexadecimal. */
export function traceHash(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

/** Reads a whole trace, to repeat its run. @throws CommandError ERR_CONFIG with the invalid line */
export function readTrace(cli: Cli, path: string): Trace {
  const [trace] = openTraces(cli, path);
  if (trace === undefined) throw wrongLine(path, 1, 'it is empty');
  return { header: trace.header, events: [...trace.events] };
}

/** The part of a trace file for one epoch: its header line, and the byte offsets at which its events begin and end. */
interface Section {
  readonly header: TraceHeader;
  /** The number of its first line, from 1. */
  readonly line: number;
  readonly from: number;
  to: number;
}

/**
 * Opens a trace file of any length. The file holds one trace or, if a node wrote it, one trace for each epoch. Events
 * are read on demand.
 * @throws as `readTrace`, also while events are read
 */
export function openTraces(cli: Cli, path: string): readonly Trace[] {
  const file = pathFrom(cli.cwd, path);
  const sections: Section[] = [];
  let number = 0;
  for (const { bytes, at, isWhole } of linesOf(file, path, 0, Number.POSITIVE_INFINITY)) {
    number += 1;
    if (isBlank(bytes)) continue;
    const before = sections.at(-1);
    if (before !== undefined && !(isWhole && before.header.source === 'node' && isHeader(bytes))) continue;
    const header = parseTraceHeader(bytes.toString());
    if (typeof header === 'string') throw wrongLine(path, number, header);
    if (before !== undefined) before.to = at;
    const from = at + bytes.length + 1;
    sections.push({ header, line: number, from, to: Number.POSITIVE_INFINITY });
  }
  if (sections.length === 0) throw wrongLine(path, 1, 'it is empty');
  return sections.map((section) => ({
    header: section.header,
    events: { [Symbol.iterator]: () => eventsOf(file, path, section) },
  }));
}

function* eventsOf(file: string, path: string, { header, line, from, to }: Section): Generator<TraceEvent> {
  let number = line;
  for (const { bytes, isWhole } of linesOf(file, path, from, to)) {
    number += 1;
    // A killed node may leave an incomplete last line.
    if (!isWhole && header.source === 'node') return;
    if (isBlank(bytes)) continue;
    const event = parseTraceEvent(bytes.toString());
    if (typeof event === 'string') throw wrongLine(path, number, event);
    yield event;
  }
}

const CHUNK_BYTES = 1_048_576;
/** The longest allowed line, in bytes. It is large because the header line lists all scheduling decisions of a run. */
const LINE_BYTES_MAX = 256 * CHUNK_BYTES;
const NEWLINE = 0x0a;
const BLANK_BYTES_MAX = 256;
const HEADER_BEGINS = Buffer.from('{"v":');

function isHeader(line: Buffer): boolean {
  return line.subarray(0, HEADER_BEGINS.length).equals(HEADER_BEGINS);
}

/** Whether a line is blank. Such lines are skipped, because editors and people add them, often at the end. */
function isBlank(line: Buffer): boolean {
  return line.length < BLANK_BYTES_MAX && line.toString().trim() === '';
}

interface Line {
  readonly bytes: Buffer;
  /** Its offset in the file. */
  readonly at: number;
  /** Whether the line ends with a line feed. */
  readonly isWhole: boolean;
}

/** The lines between two offsets of a file, each at the beginning of a line or beyond the end. */
function* linesOf(file: string, path: string, from: number, to: number): Generator<Line> {
  const open = opened(file, path);
  try {
    const chunk = Buffer.alloc(CHUNK_BYTES);
    let rest: Buffer[] = [];
    let [restBytes, position] = [0, Math.max(from, from === 0 ? markBytes(open, path) : 0)];
    for (;;) {
      const length = readSync(open, chunk, 0, Math.min(CHUNK_BYTES, to - position), position);
      if (length === 0) break;
      let begins = 0;
      for (let at = chunk.indexOf(NEWLINE); at >= 0 && at < length; at = chunk.indexOf(NEWLINE, begins)) {
        const bytes = Buffer.concat([...rest, chunk.subarray(begins, at)]);
        yield { bytes, at: position + begins - restBytes, isWhole: true };
        [rest, restBytes, begins] = [[], 0, at + 1];
      }
      rest.push(Buffer.from(chunk.subarray(begins, length)));
      restBytes += length - begins;
      position += length;
      if (restBytes > LINE_BYTES_MAX) throw wrongLine(path, 1, 'it has a line of more than 256 MiB');
    }
    if (restBytes > 0) yield { bytes: Buffer.concat(rest), at: position - restBytes, isWhole: false };
  } finally {
    closeSync(open);
  }
}

/** Length of a byte order mark. @throws CommandError for that of UTF-16 */
function markBytes(open: number, path: string): number {
  const start = Buffer.alloc(3);
  const encoding = getBOMEncoding(start.subarray(0, readSync(open, start, 0, start.length, 0)));
  if (encoding === null) return 0;
  if (encoding === 'utf-8') return start.length;
  throw wrongLine(path, 1, 'it is in UTF-16: save it as UTF-8');
}

function opened(file: string, path: string): number {
  try {
    const open = openSync(file, 'r');
    // Read one byte to detect a folder, which can be opened but not read.
    readSync(open, Buffer.alloc(1), 0, 1, 0);
    return open;
  } catch (cause) {
    throw unreadable(path, cause);
  }
}

function wrongLine(path: string, line: number, error: string): CommandError {
  return new CommandError('ERR_CONFIG', `${path}:${line}: ${error}`, {
    hint: 'docs/reference/formats/trace.md describes what a trace looks like',
  });
}

function unreadable(path: string, cause: unknown): CommandError {
  return new CommandError('ERR_CONFIG', `${path} cannot be read: ${reasonOf(cause)}`, { cause });
}
