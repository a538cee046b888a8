import { resolve } from 'node:path';
import { codeOf } from '../../base/realm.ts';
import { visible } from '../../base/visible.ts';
import {
  type Answer,
  HttpError,
  type HttpRequest,
  StreamingEndpoint,
} from '../../clusters/client/requests/endpoint.ts';
import type { Config } from '../../clusters/server/config/load.ts';
import type { QuorumcastErrorCode } from '../../host/platform/errors.ts';
import { exists, pathFrom, readText } from '../input/files.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import {
  addressed,
  fetchWithToken,
  originOf,
  ownTokenNear,
  reachableFrom,
  type TokenSource,
} from './token-source.ts';

/** The default address of a node. */
export const DEFAULT_URL = 'http://127.0.0.1:7480';
/** Timeout for responses that need no waiting. */
const ANSWER_MS = 10_000;

const TOKEN_HINT =
  "run this as the member's user, in its folder or with its QUORUMCAST_CONFIG or QUORUMCAST_DATA_DIR. Under the systemd unit, `sudo -u quorumcast env -C /srv/quorumcast QUORUMCAST_CONFIG=/etc/quorumcast/quorumcast.json bash` opens that shell. Or name its http.tokenFile with --token-file. A member without that setting is reached only at the address on which it listens";

/** One request. */
export type Ask = HttpRequest;

/** A request has timed out. That does not show that the node is down. */
export class SilentNode extends CommandError {}

/** Accesses a node through its HTTP API, and converts failures into command-line errors with hints. */
export class NodeClient {
  /** Without a trailing slash. */
  readonly url: string;
  readonly #token: TokenSource;
  readonly #endpoint: StreamingEndpoint;

  constructor(url: string, token: TokenSource = async () => undefined) {
    this.url = url;
    this.#token = token;
    this.#endpoint = new StreamingEndpoint(url, { fetch: fetchWithToken(token) });
  }

  /**
   * Creates a client for the node given by the flags, or else by the environment, or else by the config file.
   * @throws CommandError
   */
  static async of(cli: Cli, options: ReachOptions): Promise<NodeClient> {
    const { env } = cli;
    let url = options.http ?? (env['QUORUMCAST_HTTP'] || undefined);
    let tokenFile = options.tokenFile ?? (env['QUORUMCAST_TOKEN_FILE'] || undefined);
    if (url === undefined && (await hasConfigFile(cli))) {
      const { http } = await settingsOf(cli);
      // For port 0 the system has chosen the port, which only the member's own token names.
      if (http.listen !== false && !http.listen.endsWith(':0')) url = reachableFrom(http.listen);
      tokenFile ??= http.tokenFile;
    }
    const token = await tokenHere(cli, tokenFile);
    return new NodeClient(parseUrl(url ?? originOf(await token()) ?? DEFAULT_URL), token);
  }

  /** The listener at an address in a node's settings. With those settings, it is sent the node's token. @throws CommandError */
  static async at(
    listen: string,
    config?: Pick<Config, 'http' | 'dataDir' | 'serviceDir'>,
  ): Promise<NodeClient> {
    const token = config && (await tokenSource(config.http.tokenFile, config.serviceDir ?? config.dataDir));
    return new NodeClient(parseUrl(reachableFrom(listen)), token);
  }

  /** The address and the present token of this node, as options for the PostgreSQL sink and outbox. */
  async reach(): Promise<{ readonly member: string; readonly token: string | undefined }> {
    const { url, token } = addressed(this.url, await this.#token(this.url));
    return { member: url, token };
  }

  /** Accesses another node with the same token, unless that is a member's own. */
  other(url: string): NodeClient {
    return new NodeClient(parseUrl(url), this.#token);
  }

  /** Requests JSON. @throws CommandError */
  json<Value>(path: string, ask: Ask = {}): Promise<Value> {
    return this.#endpoint.json<Value>(path, timed(ask)).catch((error: unknown) => this.#fail(error));
  }

  /** Requests a text. @throws CommandError */
  text(path: string, ask: Ask = {}): Promise<string> {
    return this.#endpoint.text(path, timed(ask)).catch((error: unknown) => this.#fail(error));
  }

  /** Requests bytes; undefined if the node has none under this path. @throws CommandError */
  async bytesIfFound(
    path: string,
    ask: Ask = {},
    onHeaders?: (headers: Answer['headers']) => void,
  ): Promise<Buffer | undefined> {
    const { status, headers, bytes } = await this.#endpoint
      .bytes(path, timed({ ...ask, accept: [404] }))
      .catch((error: unknown) => this.#fail(error));
    onHeaders?.(headers);
    return status === 404 ? undefined : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** Requests a stream of lines. @throws CommandError, also when the connection is interrupted. */
  async *lines(path: string, ask: Ask = {}): AsyncGenerator<string> {
    try {
      yield* this.#endpoint.lines(path, timed(ask));
    } catch (error) {
      this.#fail(error);
    }
  }

  /** The error for a response that cannot come from a quorumcast node. */
  notANode(cause?: unknown): CommandError {
    return new CommandError('ERR_UNREACHABLE', `the server at ${this.url} is not a quorumcast node`, {
      hint: 'another program has that port, or the path is wrong: name the node with --http URL',
      cause,
    });
  }

  #fail(error: unknown): never {
    if (!(error instanceof HttpError)) throw error;
    const { failure, problem, response } = error;
    if (failure === 'aborted') throw interrupted();
    if (failure !== 'status' && failure !== 'garbled') throw this.#unreachable(error);
    if (problem === undefined) throw this.notANode(error);
    // Escape the node's message: it may quote a topic or a key, whose line breaks would look like further lines of the
    // error.
    throw new CommandError(problem.code as QuorumcastErrorCode, visible(problem.detail), {
      ...problem,
      hint: response?.status === 401 ? TOKEN_HINT : problem.hint,
    });
  }

  #unreachable({ failure, message, cause }: HttpError): CommandError {
    if (failure === 'silent')
      return new SilentNode('ERR_UNREACHABLE', `no node answers at ${this.url}: ${message}`, {
        hint: 'it may be busy rather than down: try again, and check its log, processor and disk before you restart it. A firewall that drops packets looks the same',
        definite: false,
        retryable: true,
        cause,
      });
    const code = codeOf(cause);
    // Newer versions of Node report OpenSSL's own error code.
    const [reason, hint] = UNREACHABLE[code.startsWith('ERR_SSL_') ? 'EPROTO' : code] ?? [
      message,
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

function timed(ask: Ask): Ask {
  return { ...ask, timeoutMs: ask.timeoutMs ?? ANSWER_MS };
}

/** For each system error code: the explanation and the hint. */
const UNREACHABLE: Readonly<Record<string, readonly [reason: string, hint: string]>> = {
  ECONNREFUSED: [
    'nothing listens there',
    'start its service, or else `quorumcast run` or `quorumcast dev`; or name another with --http URL',
  ],
  ECONNRESET: [
    'the connection was closed',
    'the node has stopped, or this is its peer port: HTTP uses a different port, by default 7480',
  ],
  ENOTFOUND: ['there is no host of that name', 'check the name, or name another node with --http URL'],
  EPROTO: ['it does not speak HTTPS', 'write http://, unless an HTTPS proxy is in front of the node'],
};

/** The error after Ctrl-C. */
export function interrupted(): CommandError {
  return new CommandError('ERR_ABORTED', 'interrupted', { definite: false });
}

async function hasConfigFile({ env, cwd }: Cli): Promise<boolean> {
  return (env['QUORUMCAST_CONFIG'] ?? '') !== '' || exists(resolve(cwd, 'quorumcast.json'));
}

async function settingsOf({ cwd, env }: Cli): Promise<Config> {
  const { loadConfig } = await import('../../clusters/server/config/load.ts');
  return (await loadConfig({ cwd, env, flags: {} })).config;
}

/** The token in a named file, or else the own token of the member in whose shell the command runs. @throws CommandError */
export async function tokenHere(cli: Cli, file: string | undefined): Promise<TokenSource> {
  const { cwd, env } = cli;
  if (file !== undefined) return tokenSource(pathFrom(cwd, file), false);
  // A node that is named by a flag stays reachable beside broken settings.
  const settings = (await hasConfigFile(cli)) ? await settingsOf(cli).catch(() => undefined) : undefined;
  return tokenSource(
    undefined,
    settings?.dataDir ?? pathFrom(cwd, env['QUORUMCAST_DATA_DIR'] || '.quorumcast'),
  );
}

/** The token in a named file, or else the own token of the member in `dataDir`. @throws CommandError */
async function tokenSource(file: string | undefined, dataDir: string | false): Promise<TokenSource> {
  if (file === undefined) return dataDir === false ? async () => undefined : ownTokenNear(dataDir);
  const first = await readToken(file);
  // A pipe can be read only once, and a member removes its own file while it restarts.
  if (originOf(first) === undefined) return async () => first;
  return () => readToken(file).catch(() => first);
}

function parseUrl(text: string): string {
  // A port alone, with or without a colon, refers to this machine.
  const full = /^[a-z]+:\/\//i.test(text) ? text : `http://${text.replace(/^:?(?=\d+$)/, '127.0.0.1:')}`;
  const url = URL.canParse(full) ? new URL(full) : undefined;
  if (url === undefined || (url.protocol !== 'http:' && url.protocol !== 'https:')) {
    throw usage(
      `"${text}" is not a valid node address`,
      `write a port, HOST:PORT or a URL such as ${DEFAULT_URL}`,
    );
  }
  return url.origin + url.pathname.replace(/\/+$/, '');
}

/** Reads a token file. @throws CommandError */
async function readToken(path: string): Promise<string> {
  const token = (await readText(path, 'name the file that holds the token of that node')).trim();
  if (/^[!-~]+$/.test(token)) return token;
  throw new CommandError('ERR_CONFIG', token === '' ? `${path} is empty` : `${path} holds no token`, {
    hint: 'a token is one line of printable characters without spaces',
  });
}
