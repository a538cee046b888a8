import { createReadStream } from 'node:fs';
import { reasonOf } from '../../base/index.ts';
import { Endpoint, HttpError } from '../../http/index.ts';
import { CONTENTS_PATH, type FetchPath, fileBytesMax, ProofError } from '../../proof/index.ts';
import { CommandError, usage } from '../command-error.ts';
import { interrupted, type NodeClient } from '../http-client.ts';

/** Where a node serves what an exported folder holds. */
export const RECORD_ROUTE = '/v1/record/';

/** Time for one file, which may have 64 MiB. */
const FILE_MS = 120_000;

/** Reads a stream to its end. @throws ProofError as soon as it is too long */
export async function readAtMost(
  chunks: AsyncIterable<Uint8Array>,
  bytesMax: number,
  name: string,
): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of chunks) {
    length += chunk.length;
    if (length > bytesMax) throw tooLarge(name, bytesMax);
    parts.push(chunk);
  }
  return Buffer.concat(parts);
}

function tooLarge(name: string, bytesMax: number): ProofError {
  return new ProofError(
    'too-large',
    `${name} is longer than ${bytesMax} bytes, which no file of its kind is`,
  );
}

/** Reads a file that the command line names. @throws CommandError, ProofError */
export function readInput(path: string, bytesMax: number, hint = 'check the path'): Promise<Buffer> {
  return readAtMost(createReadStream(path), bytesMax, path).catch((cause: unknown) => {
    if (cause instanceof ProofError) throw cause;
    throw new CommandError('ERR_USAGE', `${path} cannot be read: ${reasonOf(cause)}`, { hint, cause });
  });
}

/** The record of the node that a command talks to. */
export function nodeSource(client: NodeClient, signal: AbortSignal): FetchPath {
  return (path) => client.bytesIfFound(RECORD_ROUTE + path, { signal, timeoutMs: FILE_MS });
}

/** The files of a web server. A URL without a path may also be that of a member. @throws CommandError */
export async function webSource(
  text: string,
  token: string | undefined,
  signal: AbortSignal,
): Promise<FetchPath> {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || url.search !== '' || url.username !== '' || url.password !== '')
    throw usage(
      'this is no URL of a folder',
      'write it without a query and a password; --token-file gives a token',
    );
  const folder = new URL(url.pathname.replace(/\/?$/, '/'), url);
  const plain: FetchPath = (path) => download(new URL(path, folder), fileBytesMax(path), token, signal);
  if (folder.pathname !== '/' || (await plain(CONTENTS_PATH)) !== undefined) return plain;
  return (path) => download(new URL(RECORD_ROUTE + path, url), fileBytesMax(path), token, signal);
}

async function download(
  url: URL,
  bytesMax: number,
  token: string | undefined,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  try {
    const request = { signal, bytesMax, deadlineMs: FILE_MS, accept: [404, 410] };
    const { status, bytes } = await new Endpoint(url.href, { token }).bytes('', request);
    if (status === 200) return bytes;
    if (status === 404 || status === 410) return undefined;
    throw refusal(url, status, null);
  } catch (error) {
    if (!(error instanceof HttpError)) throw error;
    const { failure, response, cause } = error;
    if (failure === 'aborted') throw interrupted();
    if (failure === 'too-long') throw tooLarge(url.href, bytesMax);
    if (response !== undefined) throw refusal(url, response.status, response.headers.get('location'));
    throw new CommandError('ERR_UNREACHABLE', `${url.href} cannot be fetched: ${reasonOf(cause ?? error)}`, {
      hint: 'check the URL',
      retryable: true,
      cause: error,
    });
  }
}

function refusal(url: URL, status: number, location: string | null): CommandError {
  const hints: Partial<Record<number, string>> = {
    400: 'a member answers so if its cluster has no record',
    401: 'name the token with --token-file',
    403: 'the server must allow reading, and answer 404 for files that it lacks',
  };
  return new CommandError(
    status === 401 || status === 403 ? 'ERR_FORBIDDEN' : 'ERR_UNREACHABLE',
    `${url.href} answers with status ${status}`,
    {
      hint:
        location === null
          ? (hints[status] ?? '')
          : `it points to ${location}: name that folder if you want it`,
      retryable: status === 429 || status >= 500,
    },
  );
}
