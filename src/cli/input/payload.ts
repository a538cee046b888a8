import { readFile, stat } from 'node:fs/promises';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { reasonOf } from '../../base/reason.ts';
import { decodeText } from '../../base/text.ts';
import type { Cli } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import { pathFrom } from './files.ts';
import { isBlank } from './slips.ts';

/** How to convert the bytes of a file into a message. */
export interface PayloadOptions {
  /** Convert a text to UTF-8 without a byte order mark. */
  readonly text?: boolean;
  /** Send the bytes unchanged. */
  readonly bytes?: boolean;
}

/**
 * Reads a file, or standard input for `-`. Refuses a text with a byte order mark unless the caller chooses: unchanged,
 * readers would see an invisible character or no text; converted, its digest would differ. Refuses a pipe that gives
 * nothing: the command in front of it has probably failed. A file may be empty, with a warning.
 * @throws CommandError ERR_USAGE
 */
export async function readPayload(cli: Cli, file: string, options: PayloadOptions = {}): Promise<Uint8Array> {
  if (options.text === true && options.bytes === true) throw usage('give either --text or --bytes, not both');
  const payload = await read(cli, file, options);
  // Warn about a blank message, unless it comes from /dev/null, which is the way to send an empty one on purpose.
  if (isBlank(payload) && options.bytes !== true && file !== '/dev/null') {
    const name = file === '-' ? 'standard input' : file;
    cli.terminal.warn(
      `${name} has ${payload.length === 0 ? 'nothing' : 'only white space'} in it: did the command that wrote it fail?`,
    );
  }
  return payload;
}

async function read(cli: Cli, file: string, options: PayloadOptions): Promise<Uint8Array> {
  if (file === '-') return notEmpty(asText(await readStdin(), 'standard input', options), 'standard input');
  const path = pathFrom(cli.cwd, file);
  const bytes = await readFile(path).catch((cause: unknown) => {
    throw usage(`${path} cannot be read: ${reasonOf(cause)}`, 'check the path after --file');
  });
  const mark = options.text === true || options.bytes === true ? undefined : markOf(bytes);
  if (mark === undefined) {
    const payload = asText(bytes, path, options);
    // Refuse an empty pipe as for standard input: with `--file <(command)` it means that the command has probably
    // failed.
    const found = payload.length === 0 ? await stat(path) : undefined;
    return found?.isFIFO() || found?.isSocket() ? notEmpty(payload, path) : payload;
  }
  throw usage(
    `${path} is a text ${mark}, which its readers may not expect`,
    '--text sends it in plain UTF-8, --bytes as it is',
  );
}

/** @throws CommandError ERR_USAGE */
function notEmpty(payload: Uint8Array, name: string): Uint8Array {
  if (payload.length > 0) return payload;
  throw usage(
    `${name} is empty`,
    'did the command before it fail? `quorumcast send --file /dev/null` sends an empty message',
  );
}

async function readStdin(): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of process.stdin) chunks.push(Buffer.from(chunk as Uint8Array));
  return Buffer.concat(chunks);
}

function asText(bytes: Buffer, name: string, { text }: PayloadOptions): Buffer {
  if (text !== true) return bytes;
  try {
    return Buffer.from(decodeText(bytes));
  } catch (cause) {
    throw usage(`${name} cannot be read: ${reasonOf(cause)}`, '--bytes sends it as it is');
  }
}

/** The byte order mark of a text; undefined without one, and for binary formats that begin with the same bytes. */
function markOf(bytes: Buffer): string | undefined {
  const encoding = getBOMEncoding(bytes);
  if (encoding === null) return undefined;
  try {
    // biome-ignore lint/suspicious/noControlCharactersInRegex: no text has these characters.
    if (/[\u0000-\u0008\u000e-\u001a]/.test(decodeText(bytes))) return undefined;
  } catch {
    return undefined;
  }
  return encoding === 'utf-8' ? 'with a byte order mark' : 'in UTF-16';
}
