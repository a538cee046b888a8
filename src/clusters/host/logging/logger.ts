import { destination as fileDestination, pino } from 'pino';
import { isBytes, isError } from '../../../base/realm.ts';
import { visible } from '../../../base/visible.ts';
import type { Logger } from '../options/api.ts';
import { stderrPipe } from './log-pipe.ts';
import { Repeats } from './repeats.ts';

/**
 * Receives log lines. `pino`'s own type is not used, because its declarations fail under some TypeScript settings and
 * every user would inherit them.
 */
interface LineDestination {
  write(line: string): void;
}

/** Options of `createLogger`. */
export interface LoggerOptions {
  /** Default `info`. */
  readonly level?: LogLevel;
  /** Default `auto`. */
  readonly format?: LogFormat;
  /** Fields of every line, such as node and epoch. */
  readonly fields?: Readonly<Record<string, unknown>>;
  /** Where lines are written. Default: standard error, at once unless it is a full pipe, so that the last line before a crash is not lost. */
  readonly destination?: LineDestination & { readonly isTTY?: boolean };
  /** Equal events within this time become one line, unless they are changes of state. Default 60,000; 0: never. */
  readonly repeatsWindowMs?: number;
  /** Whether to colour the lines. Default: on a terminal, unless NO_COLOR is set. */
  readonly colour?: boolean;
}

/** A `Logger` that must be closed, because it may be holding back repeated events. */
export interface ClosableLogger extends Logger {
  /** Writes the events that are held back. Later lines are written immediately. */
  close(): void;
  /** Sets the fields of all following lines; repeats of earlier lines keep theirs. */
  setFields(fields: Readonly<Record<string, unknown>>): void;
}

/**
 * Events that report a state change. Readers take the latest such line as the current state, so these are not collapsed
 * like other repeats.
 */
const CHANGES: ReadonlySet<string> = new Set([
  'node.joining',
  'node.ready',
  'node.degraded',
  'node.draining',
  'node.failed',
  'node.closed',
  'peer.connected',
  'peer.disconnected',
  'stream.skipped',
  'order.skipped',
  'epoch.joining',
  'epoch.ending',
  'epoch.drained',
  'epoch.begun',
  'epoch.left',
  'history.complete',
  'config.reloaded',
  'config.not-reloaded',
]);

/**
 * The rate limit for log lines about state changes. A faulty peer could otherwise flood the log by opening and closing
 * its link.
 */
const FLAPPING = { windowMs: 10_000, linesMax: 30 };

function isChange(event: string, fields: Readonly<Record<string, unknown>>): boolean {
  return CHANGES.has(event) || (event === 'node.warning' && fields['code'] === 'quorum-lost');
}

/** Creates a logger that writes JSON lines, or lines for people. Never collapses `debug` lines. */
export function createLogger(options: LoggerOptions = {}): ClosableLogger {
  const { level = 'info', repeatsWindowMs = 60_000 } = options;
  const out = target(options, (count): void => lines.error(line(shared, 'log.dropped', { lines: count })));
  const lines = pino(
    {
      level,
      base: null,
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    out,
  );
  let shared = plainFields(options.fields ?? {});
  // Each field name appears only once in a line, because some JSON parsers reject duplicate keys.
  const line = (
    fields: Readonly<Record<string, unknown>>,
    event: string,
    own: Readonly<Record<string, unknown>>,
  ): object => ({ ...fields, event, ...plainFields({ ...own, event }) });
  const repeats = new Repeats({ windowMs: repeatsWindowMs, linesMax: 1 });
  const changes = new Repeats(FLAPPING, { keepsOrder: true });
  let collapses = repeatsWindowMs > 0;
  const at = (name: 'info' | 'warn' | 'error') => {
    return (event: string, fields: Record<string, unknown>): void => {
      if (!lines.isLevelEnabled(name)) return;
      const now = shared;
      const write = (last: Readonly<Record<string, unknown>>): void => lines[name](line(now, event, last));
      // Lines logged by rules are never collapsed: they all differ, and the state machine already limits their rate.
      if (!collapses || event === 'machine.log') write(fields);
      else if (!isChange(event, fields)) repeats.pass(name, event, fields, write);
      else
        changes.pass(name, event, fields, (last) => {
          // Flush first: held repeats describe the previous state, and would appear to describe the new one if written
          // later.
          repeats.flush();
          write(last);
        });
    };
  };
  return {
    debug: (event, fields) => {
      if (lines.isLevelEnabled('debug')) lines.debug(line(shared, event, fields));
    },
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    close: () => {
      collapses = false;
      changes.flush();
      repeats.flush();
    },
    setFields: (fields) => {
      shared = plainFields(fields);
    },
  };
}

function standardError(onDropped: (lines: number) => void): LineDestination {
  const pipe = stderrPipe();
  return pipe === undefined
    ? fileDestination({ fd: 2, sync: true })
    : { write: (line) => pipe.write(line, onDropped) };
}

function target(
  { format = 'auto', destination, colour }: LoggerOptions,
  onDropped: (lines: number) => void,
): LineDestination {
  const isTerminal = destination === undefined ? process.stderr.isTTY : destination.isTTY === true;
  const out = destination ?? standardError(onDropped);
  if (format === 'json' || (format === 'auto' && !isTerminal))
    return { write: (line) => out.write(`${visible(line.trimEnd())}\n`) };
  const paints = colour ?? (isTerminal && (process.env['NO_COLOR'] ?? '') === '');
  return { write: (line) => out.write(prettyLine(line, paints)) };
}

/** Names of fields that are never written, whatever they hold. */
const SECRET = /token|secret|password|authorization|private|seed|keyfile/i;

const TEXT_CHARS_MAX = 2_048;
const DEPTH_MAX = 4;

/** Converts fields to plain JSON: errors become code and message, bytes their length, and secrets are masked. */
export function plainFields(fields: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [name, SECRET.test(name) ? '[hidden]' : plain(value, 0)]),
  );
}

function plain(value: unknown, depth: number): unknown {
  if (typeof value === 'string') return shortened(value);
  if (typeof value === 'bigint' || typeof value === 'symbol') return String(value);
  if (typeof value === 'function') return '[function]';
  if (typeof value !== 'object' || value === null) return value;
  if (isError(value)) return errorText(value);
  if (isBytes(value)) return `[${value.length} bytes]`;
  if (isDate(value)) return value.toISOString();
  if (depth >= DEPTH_MAX) return '[...]';
  if (Array.isArray(value)) return value.slice(0, 64).map((item) => plain(item, depth + 1));
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => [
      name,
      SECRET.test(name) ? '[hidden]' : plain(item, depth + 1),
    ]),
  );
}

/** An error and its causes in one line: "CODE: message < CODE: message". */
function errorText(error: Error): string {
  const texts: string[] = [];
  let current: unknown = error;
  while (isError(current) && texts.length < 4) {
    const code = 'code' in current && typeof current.code === 'string' ? `${current.code}: ` : '';
    texts.push(current.message.startsWith(code) ? current.message : `${code}${current.message}`);
    current = current.cause;
  }
  return shortened(texts.join(' < '));
}

function isDate(value: object): value is Date {
  return Object.prototype.toString.call(value) === '[object Date]';
}

function shortened(text: string): string {
  return text.length <= TEXT_CHARS_MAX ? text : `${text.slice(0, TEXT_CHARS_MAX)}…`;
}

/** Levels, lowest first. Lines below the chosen one are not written. */
export const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const;

/** One of `LOG_LEVELS`. */
export type LogLevel = (typeof LOG_LEVELS)[number];

/** `auto`: `pretty` on a terminal, else `json`. */
export const LOG_FORMATS = ['auto', 'json', 'pretty'] as const;

/** One of `LOG_FORMATS`. */
export type LogFormat = (typeof LOG_FORMATS)[number];

const LABELS: Readonly<Record<string, { text: string; colour: string }>> = {
  debug: { text: 'debug', colour: '\u001b[2m' },
  info: { text: 'info ', colour: '\u001b[32m' },
  warn: { text: 'WARN ', colour: '\u001b[33m' },
  error: { text: 'ERROR', colour: '\u001b[31m' },
};

const DIM = '\u001b[2m';
const PLAIN = '\u001b[0m';

/** Converts a JSON line into one for people: time of day, level, event, then `name=value`. */
function prettyLine(line: string, colour: boolean): string {
  const { time, level, event, repeated, within_s: within, ...fields } = parse(line);
  const label = LABELS[String(level)] ?? { text: String(level), colour: '' };
  const paint = (code: string, text: string): string => (colour ? `${code}${text}${PLAIN}` : text);
  const parts = [
    paint(DIM, String(time).slice(11, 23)),
    paint(label.colour, label.text),
    shown(event),
    ...Object.entries(fields).map(([name, value]) => `${paint(DIM, `${shown(name)}=`)}${shown(value)}`),
  ];
  if (repeated !== undefined) parts.push(`(×${shown(repeated)} in ${shown(within)} s)`);
  return `${parts.join(' ')}\n`;
}

function parse(line: string): Record<string, unknown> {
  const value: unknown = JSON.parse(line);
  return typeof value === 'object' && value !== null ? { ...value } : {};
}

const BARE = /^[\p{L}\p{N}\p{P}\p{S}]+$/u;

/** Quotes a value that could be taken for several fields. */
function shown(value: unknown): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  if (text === undefined) return '';
  return typeof value !== 'string' || (BARE.test(text) && !/["=]/.test(text))
    ? visible(text)
    : visible(JSON.stringify(text));
}
