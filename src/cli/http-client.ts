import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { resolve } from 'node:path';
import { visible } from '../base/index.ts';
import type { QuorumcastErrorCode } from '../node/index.ts';
import type { Cli } from './cli.ts';
import { CommandError, usage } from './command-error.ts';
import { exists, pathFrom, readText } from './files.ts';
import type { ReachOptions } from './surface/client.ts';

/** The default address of a node. */
export const DEFAULT_URL = 'http://127.0.0.1:7480';
/** Timeout for responses that need no waiting. */
const ANSWER_MS = 10_000;
/** Longest response that is read as a whole. */
const ANSWER_BYTES_MAX = 256 * 1_048_576;

const LINE_FEED = 0x0a;

/** One request. */
export interface Ask {
  readonly method?: 'GET' | 'POST' | 'DELETE';
  readonly body?: Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
  /** Time until the response begins. */
  readonly timeoutMs?: number;
  /** Status codes besides 2xx that are not errors. */
  readonly accept?: readonly number[];
}

/** Accesses a node through its HTTP API. */
export class NodeClient {
  /** Without a trailing slash. */
  readonly url: string;
  readonly #token: string | undefined;

  constructor(url: string, token?: string) {
    this.url = url;
    this.#token = token;
  }

  /** The node that flags, environment or config file name. @throws CommandError */
  static async of(cli: Cli, options: ReachOptions): Promise<NodeClient> {
    const { env, cwd } = cli;
    let url = options.http ?? (env['QUORUMCAST_HTTP'] || undefined);
    let tokenFile = options.tokenFile ?? (env['QUORUMCAST_TOKEN_FILE'] || undefined);
    if (url === undefined && (await hasConfigFile(cli))) {
      const { loadConfig } = await import('../node/index.ts');
      const { http } = (await loadConfig({ cwd, env, flags: {} })).config;
      // For port 0 the system chose the port at the last start, and it is not known here.
      if (http.listen !== false && !http.listen.endsWith(':0')) url = reachableFrom(http.listen);
      tokenFile ??= http.tokenFile;
    }
    const token = tokenFile === undefined ? undefined : await readToken(pathFrom(cwd, tokenFile));
    return new NodeClient(parseUrl(url ?? DEFAULT_URL), token);
  }

  /** The node at the address in its own settings. @throws CommandError */
  static async at(listen: string, tokenFile: string | undefined): Promise<NodeClient> {
    const token = tokenFile === undefined ? undefined : await readToken(tokenFile);
    return new NodeClient(parseUrl(reachableFrom(listen)), token);
  }

  /** Accesses another node with the same token. */
  other(url: string): NodeClient {
    return new NodeClient(parseUrl(url), this.#token);
  }

  /** Requests JSON. @throws CommandError */
  async json<Value>(path: string, ask: Ask = {}): Promise<Value> {
    const response = await this.#answer(path, ask);
    return this.#parse<Value>(await this.#text(response));
  }

  /** Requests a text. @throws CommandError */
  async text(path: string, ask: Ask = {}): Promise<string> {
    return this.#text(await this.#answer(path, ask));
  }

  /** Requests bytes; undefined if the node has none under this path. @throws CommandError */
  async bytesIfFound(path: string, ask: Ask = {}): Promise<Buffer | undefined> {
    const response = await this.#answer(path, { ...ask, accept: [404] });
    const bytes = await this.#bytes(response);
    return response.statusCode === 404 ? undefined : bytes;
  }

  /** Requests a stream of lines. @throws CommandError, also when the connection is interrupted. */
  async *lines(path: string, ask: Ask = {}): AsyncGenerator<string> {
    const response = await this.#answer(path, ask);
    // The parts of an incomplete line. They are joined only once, since a line may be as long as the longest message.
    let begun: Buffer[] = [];
    const finish = (end: Buffer): string => {
      const line = begun.length === 0 ? end : Buffer.concat([...begun, end]);
      begun = [];
      return line.toString('utf8');
    };
    try {
      for await (const chunk of response as AsyncIterable<Buffer>) {
        let from = 0;
        for (let at = chunk.indexOf(LINE_FEED); at >= 0; at = chunk.indexOf(LINE_FEED, from)) {
          yield finish(chunk.subarray(from, at));
          from = at + 1;
        }
        if (from < chunk.length) begun.push(chunk.subarray(from));
      }
    } catch (cause) {
      throw this.#unreachable(cause);
    }
    if (begun.length > 0) yield finish(Buffer.alloc(0));
  }

  async #answer(path: string, ask: Ask): Promise<IncomingMessage> {
    const response = await this.#open(path, ask);
    const status = response.statusCode ?? 0;
    if ((status >= 200 && status < 300) || ask.accept?.includes(status) === true) return response;
    const text = await this.#text(response);
    throw this.#problem(status, text);
  }

  #open(path: string, ask: Ask): Promise<IncomingMessage> {
    const url = new URL(this.url + path);
    const request = url.protocol === 'https:' ? httpsRequest : httpRequest;
    return new Promise((resolvePromise, reject) => {
      const outgoing = request(url, {
        method: ask.method ?? 'GET',
        headers: {
          // By this a node tells this command line from earlier ones, which cannot read a cursor with a name.
          'user-agent': 'quorumcast',
          ...ask.headers,
          ...(this.#token === undefined ? {} : { authorization: `Bearer ${this.#token}` }),
          ...(ask.body === undefined ? {} : { 'content-length': String(ask.body.length) }),
        },
        ...(ask.signal === undefined ? {} : { signal: ask.signal }),
      });
      const timeoutMs = ask.timeoutMs ?? ANSWER_MS;
      const timer = setTimeout(() => outgoing.destroy(new SilenceError(timeoutMs)), timeoutMs);
      outgoing.on('response', (response) => {
        clearTimeout(timer);
        resolvePromise(response);
      });
      outgoing.on('error', (error) => {
        clearTimeout(timer);
        reject(ask.signal?.aborted === true ? interrupted() : this.#unreachable(error));
      });
      outgoing.end(ask.body);
    });
  }

  async #text(response: IncomingMessage): Promise<string> {
    return (await this.#bytes(response)).toString('utf8');
  }

  async #bytes(response: IncomingMessage): Promise<Buffer> {
    const chunks: Buffer[] = [];
    let length = 0;
    try {
      for await (const chunk of response) {
        const bytes = Buffer.from(chunk as Uint8Array);
        length += bytes.length;
        if (length > ANSWER_BYTES_MAX) throw new Error('the answer is too long');
        chunks.push(bytes);
      }
    } catch (cause) {
      throw this.#unreachable(cause);
    }
    return Buffer.concat(chunks);
  }

  #parse<Value>(text: string): Value {
    try {
      return JSON.parse(text) as Value;
    } catch (cause) {
      throw this.#stranger(cause);
    }
  }

  #problem(status: number, text: string): CommandError {
    let problem: Partial<Record<string, unknown>> = {};
    try {
      problem = JSON.parse(text) as typeof problem;
    } catch {
      return this.#stranger(new Error(`HTTP ${status}`));
    }
    if (typeof problem['code'] !== 'string') return this.#stranger(new Error(`HTTP ${status}`));
    const unauthorized = status === 401 ? 'name the token file of that node with --token-file' : undefined;
    // The node may quote a topic or a key, whose line ends would look like further lines of the error.
    const detail = visible(String(problem['detail']));
    return new CommandError(problem['code'] as QuorumcastErrorCode, detail, {
      hint: unauthorized ?? String(problem['hint'] ?? ''),
      definite: problem['definite'] !== false,
      retryable: problem['retryable'] === true,
    });
  }

  #stranger(cause: unknown): CommandError {
    return new CommandError('ERR_UNREACHABLE', `what answers at ${this.url} is no quorumcast node`, {
      hint: 'another program has that port: name the node with --http URL',
      cause,
    });
  }

  #unreachable(cause: unknown): CommandError {
    if (cause instanceof CommandError) return cause;
    const code = cause instanceof Error && 'code' in cause ? String(cause.code) : '';
    // Newer versions of Node name what OpenSSL says.
    const [reason, hint] = UNREACHABLE[code.startsWith('ERR_SSL_') ? 'EPROTO' : code] ?? [
      code || String((cause as Error).message),
      'check the address and the node, or name another with --http URL',
    ];
    return new CommandError('ERR_UNREACHABLE', `no node answers at ${this.url}: ${reason}`, {
      hint,
      definite: code === 'ECONNREFUSED',
      retryable: true,
      cause,
    });
  }
}

/** By the system's code: what it means here, and the remedy. */
const UNREACHABLE: Readonly<Record<string, readonly [reason: string, hint: string]>> = {
  ECONNREFUSED: [
    'nothing listens there',
    'start one with `quorumcast run` or `quorumcast dev`, or name another with --http URL',
  ],
  ECONNRESET: [
    'the connection was closed',
    'the node ended, or that is its port for the other members: HTTP has another one, by default 7480',
  ],
  ENOTFOUND: ['there is no host of that name', 'check the name, or name another node with --http URL'],
  EPROTO: ['it does not speak HTTPS', 'write http://, unless a proxy for HTTPS is before the node'],
};

class SilenceError extends Error {
  constructor(timeoutMs: number) {
    super(`no answer within ${timeoutMs / 1_000} s`);
  }
}

/** The error after Ctrl-C. */
export function interrupted(): CommandError {
  return new CommandError('ERR_ABORTED', 'interrupted', { definite: false });
}

async function hasConfigFile({ env, cwd }: Cli): Promise<boolean> {
  return (env['QUORUMCAST_CONFIG'] ?? '') !== '' || exists(resolve(cwd, 'quorumcast.json'));
}

/** Converts an address to listen on into one to connect to: 0.0.0.0 and [::] include loopback. */
function reachableFrom(listen: string): string {
  return `http://${listen.replace(/^(0\.0\.0\.0|\[::\]):/, '127.0.0.1:')}`;
}

function parseUrl(text: string): string {
  // A port alone, with or without a colon, refers to this machine.
  const full = /^[a-z]+:\/\//i.test(text) ? text : `http://${text.replace(/^:?(?=\d+$)/, '127.0.0.1:')}`;
  const url = URL.canParse(full) ? new URL(full) : undefined;
  if (url === undefined || (url.protocol !== 'http:' && url.protocol !== 'https:') || url.pathname !== '/') {
    throw usage(
      `"${text}" is no address of a node`,
      `write a port, HOST:PORT or a URL such as ${DEFAULT_URL}`,
    );
  }
  return url.origin;
}

/** Reads a token file. @throws CommandError */
export async function readToken(path: string): Promise<string> {
  const token = (await readText(path, 'name the file that holds the token of that node')).trim();
  if (/^[!-~]+$/.test(token)) return token;
  throw new CommandError('ERR_CONFIG', token === '' ? `${path} is empty` : `${path} holds no token`, {
    hint: 'a token is one line of printable characters without spaces',
  });
}
