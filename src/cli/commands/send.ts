import { isUtf8 } from 'node:buffer';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { pause } from '../../clusters/client/requests/pause.ts';
import { NodeClient } from '../http/http-client.ts';
import { LineKeys, randomKey } from '../http/line-keys.ts';
import { pathFrom } from '../input/files.ts';
import { openLines, type TextLines } from '../input/lines.ts';
import { type PayloadOptions, readPayload } from '../input/payload.ts';
import { checkForFileName, isBinary, isBlank } from '../input/slips.ts';
import { fetchReceipt } from '../record/receipt.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { CommandError, describeError, usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal } from '../shell/interrupt.ts';
import { count, formatBytes, formatDuration } from '../shell/terminal.ts';

/** Options of `send`. */
export interface SendOptions extends ReachOptions, PayloadOptions {
  readonly file?: string;
  readonly lines?: boolean;
  readonly key?: string;
  readonly wait: 'accepted' | 'delivered' | 'ordered' | 'certified';
  readonly timeout?: number;
}

/** Longest wait per request. */
const REQUEST_WAIT_MS = 60_000;
/** After this time without delivery, the progress is printed, and the request is repeated. */
const FIRST_WAIT_MS = 1_000;
const POLL_MIN_MS = 20;
const POLL_MAX_MS = 500;
/** The maximum number of lines, and below of bytes, that `--lines` sends in one request. */
const GROUP_LINES = 1_000;
const GROUP_BYTES = 262_144;
/** Longest message that any cluster allows. The node checks its own limit. */
const LINE_BYTES_MAX = 67_108_864;

interface Accepted {
  readonly sender: number;
  readonly senderName: string;
  readonly seq: number;
  readonly digest: string;
  readonly duplicate: boolean;
  readonly delivered: boolean;
  readonly cursor?: string;
  /** Its index in the total order, if that was requested. */
  readonly index?: number;
}

interface AcceptedList extends Pick<Accepted, 'sender' | 'senderName' | 'delivered'> {
  readonly messages: readonly Pick<Accepted, 'seq' | 'digest' | 'duplicate'>[];
}

/** Broadcasts one message, or each line of a text. */
export async function run(cli: Cli, args: readonly string[], options: SendOptions): Promise<ExitCode> {
  const source = sourceOf(cli, args[0], options);
  if (/\p{Cc}/u.test(options.key ?? ''))
    throw usage('--key has a control character', 'was it read from a file with Windows line endings?');
  if ('text' in source) await checkForFileName(cli, source.text, options);
  const parts = { cli, options, signal: interruptSignal(), timeoutMs: options.timeout ?? 30_000 };
  if (options.lines === true) {
    const lines = await linesOf(cli, source);
    try {
      return await sendLines({ ...parts, client: await NodeClient.of(cli, options) }, lines);
    } finally {
      await lines.close();
    }
  }
  const payload =
    'text' in source ? Buffer.from(source.text, 'utf8') : await readPayload(cli, source.file, options);
  return sendOne({ ...parts, client: await NodeClient.of(cli, options) }, payload);
}

/** Shared by all requests of one command. */
interface Sending {
  readonly cli: Cli;
  readonly client: NodeClient;
  readonly options: SendOptions;
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
}

type Source = { readonly text: string } | { readonly file: string };

/**
 * Reads standard input only for an explicit `-`. In a shell loop, standard input may hold the loop's own list, which an
 * unset variable would otherwise broadcast.
 * @throws CommandError ERR_USAGE if there is no message
 */
function sourceOf(cli: Cli, text: string | undefined, { file, lines }: SendOptions): Source {
  if (text !== undefined && file !== undefined) throw usage('give either TEXT or --file, not both');
  if (file !== undefined) return { file };
  if (text === '-' && !cli.literal.includes(text)) return { file: '-' };
  if (text !== undefined && text !== '') return { text };
  const what = lines === true ? '`send --lines -`' : '`send -`';
  throw usage(
    text === undefined ? 'nothing to send: there is no text' : 'nothing to send: the text is empty',
    `is a variable not set? ${what} reads standard input; a text that begins with "-" comes after \`--\``,
  );
}

function linesOf(cli: Cli, source: Source): Promise<TextLines> | TextLines {
  if ('file' in source)
    return openLines(source.file === '-' ? '-' : pathFrom(cli.cwd, source.file), LINE_BYTES_MAX);
  const lines = source.text.split(/\r?\n/).map((line) => Buffer.from(line, 'utf8'));
  return { [Symbol.asyncIterator]: () => yieldAll(lines), close: () => Promise.resolve() };
}

async function* yieldAll(lines: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* lines;
}

/** Sends a payload to the node. `waitMs`: how long to wait for the state named by `wait`. */
function broadcast(
  { client, signal }: Sending,
  payload: Uint8Array,
  { wait, waitMs, key }: { readonly wait: string; readonly waitMs: number; readonly key: string | undefined },
): Promise<Accepted> {
  const timeout = Math.max(1, Math.min(Math.ceil(waitMs), REQUEST_WAIT_MS));
  return client.json<Accepted>(`/v1/broadcasts?wait=${wait}&timeout=${timeout}ms`, {
    method: 'POST',
    // The node treats an empty body as a likely mistake, but accepts an empty `text` field.
    body: payload.length === 0 ? Buffer.from('{"text":""}') : payload,
    headers: {
      'content-type': payload.length === 0 ? 'application/json' : 'application/octet-stream',
      // Node writes headers in Latin-1, and the node reads their bytes as UTF-8.
      ...(key === undefined ? {} : { 'idempotency-key': Buffer.from(key).toString('latin1') }),
    },
    signal,
    timeoutMs: timeout + 10_000,
  });
}

function tellAccepted({ cli }: Sending, accepted: Accepted, bytes: number, more: object = {}): void {
  const { sender, senderName, seq, digest, duplicate } = accepted;
  const duplicateNote = duplicate ? '  this key was used before, with the same bytes' : '';
  cli.terminal.emit(
    { event: 'accepted', sender, senderName, seq, digest, bytes, duplicate, ...more },
    `${senderName}#${seq} accepted   digest ${digest.slice(0, 8)}  ${formatBytes(bytes)}${duplicateNote}`,
  );
}

/**
 * Submits a message. With `--wait delivered`, returns after one second at most, or as soon after that as the message has a
 * sequence number.
 */
async function handOver(sending: Sending, payload: Uint8Array): Promise<Accepted> {
  const { cli, options, timeoutMs } = sending;
  const { wait } = options;
  if (wait !== 'delivered' || timeoutMs <= FIRST_WAIT_MS)
    return broadcast(sending, payload, { wait, waitMs: timeoutMs, key: options.key });
  const endMs = performance.now() + timeoutMs;
  // Always use an idempotency key: the first request may time out while a slow disk stores the message, and is then
  // retried.
  const key = options.key ?? randomKey();
  try {
    return await broadcast(sending, payload, { wait, waitMs: FIRST_WAIT_MS, key });
  } catch (error) {
    const { code, definite } = describeError(error);
    if (code !== 'ERR_TIMEOUT') throw error;
    cli.terminal.talk(definite ? 'waiting for the next epoch' : 'waiting for the node');
    const accepted = await broadcast(sending, payload, {
      wait: 'accepted',
      waitMs: endMs - performance.now(),
      key,
    }).catch((second: unknown) => {
      // If the retry is refused, the first request may still have been accepted.
      throw !definite && describeError(second).definite ? error : second;
    });
    return definite ? accepted : { ...accepted, duplicate: false };
  }
}

async function sendOne(sending: Sending, payload: Uint8Array): Promise<ExitCode> {
  const { cli, client, options, signal, timeoutMs } = sending;
  const { terminal } = cli;
  const began = performance.now();
  const elapsedMs = (): number => performance.now() - began;
  const accepted = await handOver(sending, payload);
  tellAccepted(sending, accepted, payload.length);
  if (options.wait === 'accepted') return EXIT.ok;

  const { sender, senderName, seq, digest } = accepted;
  const name = `${senderName}#${seq}`;
  if (isForgotten(accepted)) {
    terminal.emit({ event: 'delivered', sender, senderName, seq, digest }, `${name} was delivered long ago`);
    return EXIT.ok;
  }
  if (options.wait === 'certified')
    return tellCertified(sending, accepted, { began, endMs: began + timeoutMs });
  if (options.wait === 'ordered') {
    const { index } = accepted;
    if (index === undefined) return tellUndelivered(sending, name, 'ordered');
    terminal.emit(
      { event: 'ordered', sender, senderName, seq, digest, index, ms: Math.round(elapsedMs()) },
      `${name} ordered   ${formatDuration(elapsedMs())}  index ${index}`,
    );
    return EXIT.ok;
  }
  const cursor = accepted.delivered
    ? accepted.cursor
    : await cursorOf(client, accepted, timeoutMs - elapsedMs(), signal);
  if (cursor !== undefined) {
    terminal.emit(
      { event: 'delivered', sender, senderName, seq, digest, cursor, ms: Math.round(elapsedMs()) },
      `${name} delivered  ${formatDuration(elapsedMs())}`,
    );
    return EXIT.ok;
  }
  return tellUndelivered(sending, name);
}

/** Waits for the receipt of a message. `messages`: the number of lines, of which it is the last. */
async function tellCertified(
  sending: Sending,
  accepted: Accepted,
  { began, endMs }: { readonly began: number; readonly endMs: number },
  messages?: number,
): Promise<ExitCode> {
  const { cli, client, signal } = sending;
  const { sender, senderName, seq, digest, index } = accepted;
  const name = `${senderName}#${seq}`;
  if (index === undefined) return tellUndelivered(sending, name, 'certified');
  const leftMs = endMs - performance.now();
  const receipt = await fetchReceipt(client, index, leftMs, signal).catch((error: unknown) => {
    if (!signal.aborted && describeError(error).code !== 'ERR_TIMEOUT') throw error;
    cli.terminal.talk(`${name} has index ${index}: \`quorumcast record receipt ${index}\` asks again`);
    return undefined;
  });
  if (receipt === undefined) return tellUndelivered(sending, name, 'certified');
  const ms = performance.now() - began;
  const what =
    messages === undefined ? `${name} certified` : `${count(messages, 'message')} certified, up to ${name}`;
  cli.terminal.emit(
    { event: 'certified', sender, senderName, seq, digest, index, ms: Math.round(ms), messages, receipt },
    `${what}  ${formatDuration(ms)}  index ${index}`,
  );
  cli.terminal.talk(`  -> \`quorumcast record receipt ${index}\` prints its receipt`);
  return EXIT.ok;
}

/** Whether the node recognised the idempotency key of a delivered message that its log no longer retains. */
function isForgotten({ delivered, cursor }: Accepted): boolean {
  return delivered && cursor === undefined;
}

function tellUndelivered(
  { cli: { terminal }, options, signal, timeoutMs }: Sending,
  name: string,
  what = 'delivered',
): ExitCode {
  const why = signal.aborted ? 'interrupted' : `not ${what} within ${formatDuration(timeoutMs)}`;
  terminal.talk(`${name} ${why}: it stays accepted and is ${what} once enough members are up`);
  const again =
    options.key === undefined
      ? 'do not send it again: that would be another message'
      : 'sent again with its --key, it remains one message';
  terminal.talk(`  -> ask where it is with \`quorumcast trace ${name}\`; ${again}`);
  return signal.aborted ? EXIT.interrupted : EXIT.unknown;
}

/**
 * Broadcasts all non-blank lines in order. After the node has accepted some, those that were read in the meantime are sent
 * together.
 */
async function sendLines(sending: Sending, lines: TextLines): Promise<ExitCode> {
  const { cli, client, options, signal, timeoutMs } = sending;
  const { terminal } = cli;
  const began = performance.now();
  const batch = new LineKeys(client, options.key);
  let [sent, blank] = [0, 0];
  let isText = true;
  let last: Accepted | undefined;
  let lastLine: KeyedLine | undefined;
  for await (const group of groupsOf(lines)) {
    const full: KeyedLine[] = [];
    for (const { line, number } of group)
      if (!isBlank(line)) full.push({ line, number, key: await batch.next(number) });
    if (sent === 0 && options.bytes !== true && full.some(({ line }) => isBinary(line)))
      throw usage(
        'the input is not text, so it has no lines',
        'without --lines it is one message; --bytes sends its lines anyway',
      );
    blank += group.length - full.length;
    const odd: NumberedLine | undefined = isText ? full.find(({ line }) => !isUtf8(line)) : undefined;
    if (odd !== undefined)
      terminal.warn(`line ${odd.number} is not in UTF-8: its readers get bytes instead of text`);
    isText &&= odd === undefined;
    const together = full.length > 1 ? await acceptGroup(sending, full) : undefined;
    for (const [i, numbered] of full.entries()) {
      last = together?.[i] ?? (await acceptLine(sending, numbered, { sent, batch }));
      lastLine = numbered;
      tellAccepted(sending, last, numbered.line.length, { line: numbered.number });
      sent += 1;
    }
  }
  if (blank > 0) terminal.talk(`${count(blank, 'blank line')} left out`);
  if (last === undefined || lastLine === undefined)
    throw usage('nothing to send: the text has no line that is not blank');
  if (options.wait === 'accepted') return EXIT.ok;
  // To learn the position of the last line, send it again below. Its idempotency key keeps the node from broadcasting
  // it twice.
  const isOrdered = options.wait !== 'delivered';
  // The timeout begins after the last line, since reading the input may take any time.
  const endMs = performance.now() + timeoutMs;
  if (last.duplicate || isOrdered) {
    const { key } = lastLine;
    last = await broadcast(sending, lastLine.line, {
      wait: isOrdered ? options.wait : 'accepted',
      waitMs: timeoutMs,
      key,
    });
  }
  const { sender, senderName, seq, digest } = last;
  // Messages of one member are delivered and ordered in sequence, so the last one is sufficient.
  if (options.wait === 'certified' && !isForgotten(last))
    return tellCertified(sending, last, { began, endMs }, sent);
  if (isOrdered) {
    const { index } = last;
    if (index === undefined && !isForgotten(last))
      return tellUndelivered(sending, `${senderName}#${seq}`, 'ordered');
    const ms = performance.now() - began;
    terminal.emit(
      { event: 'ordered', sender, senderName, seq, digest, index, ms: Math.round(ms), messages: sent },
      `${count(sent, 'message')} ordered, up to ${senderName}#${seq}  ${formatDuration(ms)}${index === undefined ? '' : `  index ${index}`}`,
    );
    return EXIT.ok;
  }
  const cursor = last.delivered ? last.cursor : await cursorOf(client, last, timeoutMs, signal);
  if (cursor === undefined && !last.delivered) return tellUndelivered(sending, `${senderName}#${seq}`);
  const ms = performance.now() - began;
  terminal.emit(
    { event: 'delivered', sender, senderName, seq, digest, cursor, ms: Math.round(ms), messages: sent },
    `${count(sent, 'message')} delivered, up to ${senderName}#${seq}  ${formatDuration(ms)}`,
  );
  return EXIT.ok;
}

interface NumberedLine {
  readonly line: Uint8Array;
  /** The line number, from 1. */
  readonly number: number;
}

interface KeyedLine extends NumberedLine {
  readonly key: string;
}

/** Groups lines that can be read without waiting. */
async function* groupsOf(lines: TextLines): AsyncGenerator<readonly NumberedLine[]> {
  const reading = lines[Symbol.asyncIterator]();
  const read = (): ReturnType<typeof reading.next> => {
    const next = reading.next();
    // Prevent an unhandled rejection: the error is reported later, when this promise is awaited.
    next.catch(() => undefined);
    return next;
  };
  let number = 0;
  let next = read();
  for (let first = await next; first.done !== true; first = await next) {
    const group: NumberedLine[] = [];
    let bytes = 0;
    let found: Awaited<typeof next> | undefined = first;
    while (found !== undefined && found.done !== true) {
      number += 1;
      bytes += found.value.length;
      group.push({ line: found.value, number });
      next = read();
      const isFull = group.length >= GROUP_LINES || bytes >= GROUP_BYTES;
      found = isFull ? undefined : await Promise.race([next, nextTurn(undefined)]);
    }
    yield group;
  }
}

/** Sends lines in one request. Undefined if the node refuses them: sent one by one, they show which line is wrong. */
async function acceptGroup(
  { client, signal, timeoutMs }: Sending,
  lines: readonly KeyedLine[],
): Promise<readonly Accepted[] | undefined> {
  const messages = lines.map(({ line, key }) => ({
    base64: Buffer.from(line).toString('base64'),
    key,
  }));
  const timeout = Math.max(1, Math.min(Math.ceil(timeoutMs), REQUEST_WAIT_MS));
  try {
    const { messages: accepted, ...by } = await client.json<AcceptedList>(
      `/v1/broadcasts/list?timeout=${timeout}ms`,
      {
        method: 'POST',
        body: Buffer.from(JSON.stringify({ messages })),
        headers: { 'content-type': 'application/json' },
        signal,
        timeoutMs: timeout + 10_000,
      },
    );
    return accepted.map((message) => ({ ...by, ...message }));
  } catch (error) {
    if (signal.aborted || !(error instanceof CommandError)) throw error;
    return undefined;
  }
}

/** Retries a line that the node cannot accept yet. The idempotency key makes this safe. */
async function acceptLine(
  sending: Sending,
  { line, number, key }: KeyedLine,
  { sent, batch }: { readonly sent: number; readonly batch: LineKeys },
): Promise<Accepted> {
  const { signal, timeoutMs } = sending;
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const waitMs = Math.max(1, deadline - performance.now());
    try {
      return await broadcast(sending, line, { wait: 'accepted', waitMs, key });
    } catch (error) {
      const { code, message, retryable, definite, hint } = describeError(error);
      const again = retryable && performance.now() < deadline;
      // Do not retry an unreachable node before it has accepted any line, because then it is probably not running at
      // all.
      if (again && !signal.aborted && (sent > 0 || code !== 'ERR_UNREACHABLE')) {
        await pause(POLL_MAX_MS, signal);
        continue;
      }
      if (!(error instanceof CommandError)) throw error;
      const doubt = definite ? 'was not accepted' : 'may or may not have been accepted';
      const resume = `resume from line ${number}: \`tail -n +${number} FILE | quorumcast send --lines -\``;
      const flag = batch.isNamed ? 'under this --key' : `with \`--key=${batch.key}\``;
      throw new CommandError(
        error.code,
        `line ${number} ${doubt}: ${message}; before it ${sent} were accepted`,
        {
          hint:
            code === 'ERR_IDEMPOTENCY_CONFLICT'
              ? 'this --key was used for other lines: a text may only grow at its end, and another text needs another key'
              : definite && !batch.isNamed
                ? `${hint === '' ? '' : `${hint}; `}${resume}`
                : `run the same command again ${flag}: what was accepted is not sent twice`,
          definite,
          retryable,
          cause: error,
        },
      );
    }
  }
}

/** The cursor of a message once it is delivered; undefined after a timeout or Ctrl-C. */
async function cursorOf(
  client: NodeClient,
  { senderName, seq }: Accepted,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  const deadline = performance.now() + timeoutMs;
  let pauseMs = POLL_MIN_MS;
  while (!signal.aborted) {
    const answer = await client
      .json<{ delivered: boolean; message?: { cursor: string } }>(`/v1/broadcasts/${senderName}/${seq}`)
      .catch((error: unknown) => {
        if (!(error instanceof CommandError && error.code === 'ERR_UNREACHABLE')) throw error;
        // Only the status query failed: the message itself was accepted.
        throw new CommandError(error.code, error.message, {
          hint: `${senderName}#${seq} stays accepted; ask where it is with \`quorumcast trace ${senderName}#${seq}\``,
          definite: false,
          cause: error,
        });
      });
    if (answer.delivered) return answer.message?.cursor;
    const leftMs = deadline - performance.now();
    if (leftMs <= 0) return undefined;
    await pause(Math.min(pauseMs, leftMs), signal);
    pauseMs = Math.min(2 * pauseMs, POLL_MAX_MS);
  }
  return undefined;
}
