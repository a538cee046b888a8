import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { visible } from '../../base/visible.ts';
import { type DescribedError, describeError } from './command-error.ts';

/** A stream that may be a terminal. */
export type Output = Writable & { readonly isTTY?: boolean; readonly columns?: number };

/** A stream that may be a terminal. */
export type Input = Readable & { readonly isTTY?: boolean };

/** The format of the output. */
export interface TerminalOptions {
  /** Without an input stream there are no prompts. */
  readonly stdin?: Input | undefined;
  readonly stdout: Output;
  readonly stderr: Output;
  /** One JSON object per line on stdout, and no messages. */
  readonly json: boolean;
  /** Errors only. */
  readonly quiet: boolean;
  /** Allow colours if the stream is a terminal. */
  readonly color: boolean;
}

/** An entry of `warnings` in a command's JSON. */
interface Warning {
  readonly message: string;
  readonly hint: string;
}

const STYLES = { bold: '1', dim: '2', red: '31', green: '32', yellow: '33' } as const;

/** A text style. */
export type Style = keyof typeof STYLES;

/** The sequences that `Terminal.style` writes. */
const OWN_STYLE = new RegExp(`(\u001b\\[(?:0|${Object.values(STYLES).join('|')})m)`);

/**
 * Data goes to stdout, messages for people to stderr. Except for `raw` and `writeAndFlush`, no control character gets out but line ends
 * and styles. Since a peer could write those too, callers pass any text that others chose through `visible`.
 *
 * `runCli` creates one and hands it to the command, which prints results with `emit` or `table`, and remarks with
 * `talk` or `warn`. `runCli` passes what the command throws to `error`.
 *
 * With `json`, warnings become the `warnings` of the first result or error, so that a script still reads one object. Those that
 * come later, or before `raw` output, are lines of their own on stderr.
 */
export class Terminal {
  readonly json: boolean;
  readonly quiet: boolean;
  readonly #options: TerminalOptions;
  /** The warnings that wait for the first object. Undefined once the output has begun. */
  #warnings: Warning[] | undefined = [];
  /** The result that waits for further warnings. */
  #conclusion: object | undefined;

  constructor(options: TerminalOptions) {
    this.#options = options;
    this.json = options.json;
    this.quiet = options.quiet;
  }

  /** Whether stderr is a terminal. */
  get watched(): boolean {
    return this.#options.stderr.isTTY === true && !this.json && !this.quiet;
  }

  /** Whether stdout is a terminal for text output. */
  get screen(): boolean {
    return this.#options.stdout.isTTY === true && !this.json;
  }

  /** Prints a result: as a JSON object, or as text. */
  emit(value: object, text: string): void {
    this.raw(`${this.json ? jsonLine(this.#withWarnings(value)) : this.#harmless('stdout', text)}\n`);
  }

  /** Like `emit`, for a command's only result if warnings may follow it. The JSON waits for those until `flush`. */
  conclude(value: object, text: string): void {
    if (this.json) this.#conclusion = value;
    else this.emit(value, text);
  }

  /** Prints what `json` has held back. Later warnings are printed at once. */
  flush(): void {
    const conclusion = this.#conclusion;
    this.#conclusion = undefined;
    if (conclusion !== undefined) this.emit(conclusion, '');
    for (const { message, hint } of this.takeWarnings()) this.warn(message, hint);
  }

  /** Hands the warnings that `json` has held back to a caller that prints them itself. */
  takeWarnings(): readonly Warning[] {
    const warnings = this.#warnings ?? [];
    this.#warnings = undefined;
    return warnings;
  }

  #withWarnings(value: object): object {
    if (Array.isArray(value)) return value;
    const warnings = this.takeWarnings();
    return warnings.length === 0 ? value : { ...value, warnings };
  }

  /**
   * Prints rows in columns, as `table` does. On a terminal that is too narrow for all, the columns that do not fit follow in further
   * tables, which repeat the first `keys` columns.
   */
  table(rows: readonly (readonly string[])[], right: readonly number[] = [], keys = 1): void {
    const { columns = COLUMNS } = this.#options.stdout;
    const width = this.screen ? Math.max(columns, COLUMNS) : Number.POSITIVE_INFINITY;
    const cells = rows.map((row) => row.map(visible));
    const parts = columnsWithin(cells, width, keys).map((part) =>
      table(
        cells.map((row) => part.map((column) => row[column] ?? '')),
        part.flatMap((column, i) => (right.includes(column) ? [i] : [])),
      ),
    );
    this.raw(`${parts.join('\n\n')}\n`);
  }

  /** Writes bytes to stdout unchanged. */
  raw(bytes: string | Uint8Array): void {
    this.flush();
    this.#options.stdout.write(bytes);
  }

  /** Like `raw`, but resolves once the bytes are written; to false if stdout is closed. */
  writeAndFlush(bytes: string | Uint8Array): Promise<boolean> {
    const { stdout } = this.#options;
    this.flush();
    return new Promise((resolve) => {
      stdout.write(bytes, (error) => resolve(error === undefined || error === null));
    });
  }

  /** Prints a message for people. */
  talk(text: string): void {
    if (!this.json && !this.quiet) this.#options.stderr.write(`${this.#harmless('stderr', text)}\n`);
  }

  /** Asks a question and returns the answer, which may be empty; undefined without a terminal. `signal` ends it as empty. */
  async ask(question: string, signal?: AbortSignal): Promise<string | undefined> {
    const { stdin, stderr } = this.#options;
    if (!this.watched || stdin?.isTTY !== true) return undefined;
    stderr.write(question);
    // `terminal: false` leaves echo and line editing to the terminal itself.
    const lines = createInterface({ input: stdin, terminal: false, signal });
    try {
      for await (const line of lines) return line.trim();
      // Ctrl-C and Ctrl-D leave the cursor behind the question.
      stderr.write('\n');
      return '';
    } finally {
      lines.close();
    }
  }

  /** Prints a warning. */
  warn(message: string, hint = ''): void {
    const { stderr } = this.#options;
    if (!this.json) {
      const label = this.#style('stderr', 'yellow', 'warning');
      const text = hint === '' ? message : `${message}\n  -> ${hint}`;
      stderr.write(`${label}  ${this.#harmless('stderr', text)}\n`);
    } else if (this.#warnings !== undefined) this.#warnings.push({ message, hint });
    else stderr.write(`${jsonLine({ event: 'warning', message, hint })}\n`);
  }

  /** Prints an error: the problem and its cause, then the remedy. */
  error(error: unknown): DescribedError {
    const described = describeError(error);
    if (this.json) {
      this.#options.stderr.write(`${jsonLine(this.#withWarnings({ event: 'error', ...described }))}\n`);
    } else {
      const code = this.#style('stderr', 'red', described.code);
      // Escape control characters, because the text may come from a file, a node or another member.
      const message = described.message.split('\n').map(visible).join('\n  ');
      const hint = described.hint === '' ? '' : `  -> ${this.#harmless('stderr', described.hint)}\n`;
      this.#options.stderr.write(`${code}  ${message}\n${hint}`);
    }
    return described;
  }

  /** Applies a style if stdout supports it. */
  style(style: Style, text: string): string {
    return this.#style('stdout', style, text);
  }

  #style(stream: 'stdout' | 'stderr', style: Style, text: string): string {
    return this.#paints(stream) ? `\u001b[${STYLES[style]}m${text}\u001b[0m` : text;
  }

  #paints(stream: 'stdout' | 'stderr'): boolean {
    return this.#options.color && this.#options[stream].isTTY === true;
  }

  #harmless(stream: 'stdout' | 'stderr', text: string): string {
    const parts = this.#paints(stream) ? text.split(OWN_STYLE) : [text];
    // `split` puts the styles at the odd places.
    return parts.map((part, i) => (i % 2 === 1 ? part : part.split('\n').map(visible).join('\n'))).join('');
  }
}

/** A value as one line of JSON that is safe on a terminal. */
export function jsonLine(value: object): string {
  return visible(JSON.stringify(value));
}

/** The smallest supported width of a terminal. */
export const COLUMNS = 80;

/** Between two columns of a table. */
const GAP = '  ';

/** Truncates a line to the width. */
export function cut(text: string, columns: number): string {
  return text.length <= columns ? text : `${text.slice(0, columns - 4)} ...`;
}

/** Wraps a long line between words, and indents the continuation further. */
export function fold(text: string, columns: number): string {
  const indent = /^ */.exec(text)?.[0] ?? '';
  const lines: string[] = [];
  let line = '';
  for (const word of text.slice(indent.length).split(' ')) {
    const longer = line === '' ? `${indent}${word}` : `${line} ${word}`;
    if (longer.length <= columns || line.trim() === '') line = longer;
    else {
      lines.push(line);
      line = `${indent}  ${word}`;
    }
  }
  return [...lines, line].join('\n');
}

/** Rows as text in columns; the first row is the head. Columns named in `right` are aligned to the right. */
export function table(rows: readonly (readonly string[])[], right: readonly number[] = []): string {
  const widths = widthsOf(rows);
  return rows
    .map((row) =>
      row
        .map((cell, column) => {
          const width = widths[column] ?? 0;
          return right.includes(column) ? cell.padStart(width) : cell.padEnd(width);
        })
        .join(GAP)
        .trimEnd(),
    )
    .join('\n');
}

function widthsOf(rows: readonly (readonly string[])[]): readonly number[] {
  const widths: number[] = [];
  for (const row of rows) {
    for (const [column, cell] of row.entries()) {
      widths[column] = Math.max(widths[column] ?? 0, cell.length);
    }
  }
  return widths;
}

/** Divides the columns into tables that are not wider than `width`, if possible. All begin with the first `keys` columns. */
function columnsWithin(
  rows: readonly (readonly string[])[],
  width: number,
  keys: number,
): readonly (readonly number[])[] {
  const widths = widthsOf(rows).map((cells) => cells + GAP.length);
  const head = [...widths.keys()].slice(0, keys);
  const room = head.reduce((left, column) => left - (widths[column] ?? 0), width + GAP.length);
  let part = [...head];
  let left = room;
  const parts = [part];
  for (const [column, cells] of widths.entries()) {
    if (column < keys) continue;
    if (cells > left && part.length > keys) {
      part = [...head];
      left = room;
      parts.push(part);
    }
    part.push(column);
    left -= cells;
  }
  return parts;
}

/** "1 member", "4 members". */
export function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? '' : 's'}`;
}

/** "17 B", "1.5 KiB", "16 MiB". */
export function formatBytes(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit += 1;
  }
  return `${Number(value.toFixed(value < 10 ? 1 : 0))} ${units[unit]}`;
}

/** "340 ms", "1.2 s", "12 min", "3 h". */
export function formatDuration(ms: number): string {
  if (ms < 1_000) return `${ms < 10 ? Number(ms.toFixed(1)) : Math.round(ms)} ms`;
  if (ms < 120_000) return `${Number((ms / 1_000).toFixed(1))} s`;
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`;
}
