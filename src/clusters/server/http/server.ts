// The operator's HTTP server, and the connection handling that the public listener reuses.
//
// Invariants: without a given token the operator's server listens only on loopback; the requests of one connection are handled one
// at a time; and closing the server does not close the node.
//
// `limits.ts` has the bounds on connections, memory and time. The server speaks plain HTTP; TLS is left to a proxy.

import {
  createServer,
  type IncomingMessage,
  type Server,
  type ServerResponse,
  STATUS_CODES,
} from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { clearInterval, clearTimeout, setInterval, setTimeout } from 'node:timers';
import { getRequestListener } from '@hono/node-server';
import { isLoopback } from '../../../base/loopback.ts';
import { isError } from '../../../base/realm.ts';
import { reasonOf } from '../../../base/reason.ts';
import { isToken } from '../../../host/access/token.ts';
import { monotonicMs } from '../../../host/platform/clock.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { Logger, QuorumcastNode } from '../../host/options/api.ts';
import { type Address, formatAddress, listenHost, parseAddress } from '../../host/platform/address.ts';
import type { NodeMetrics } from '../metrics/metrics.ts';
import { SAMPLE_MS } from '../metrics/samples.ts';
import { makeOwnToken, OwnTokenFile } from '../own-token.ts';
import { createApp, problemResponse } from './app.ts';
import { BodyBudget } from './body-budget.ts';
import { descriptorsOf } from './descriptors.ts';
import { EventHub } from './event-hub.ts';
import { type GuardOptions, guard, TokenCheck } from './guard.ts';
import { HardenedResponse, SECURITY_HEADERS } from './hardened-response.ts';
import { HTTP_LIMITS_DEFAULT, type HttpLimits } from './limits.ts';
import { HttpProblem, logRefusal, problemOf, problemParts } from './problem.ts';
import { Connections } from './public/connections.ts';
import { rareWarnings } from './rare-warnings.ts';
import { ResponseBudget } from './response-budget.ts';
import type { Api } from './route.ts';
import { ROUTES } from './routes/all.ts';
import { namedUserRoutes } from './routes/named-users.ts';
import { Slots } from './slots.ts';

/** The limit on the number of headers in a request. */
const HEADERS_MAX = 100;

/** Options of `startHttp`. */
export interface HttpOptions {
  readonly node: QuorumcastNode;
  /** `host:port`. Port 0 takes a free one. */
  readonly listen: string;
  /**
   * At least 16 printable characters without spaces. Without it the server makes its own, and listens only on loopback.
   */
  readonly token?: string | undefined;
  /** The data directory in which commands find the server's own token. */
  readonly dataDir?: string | undefined;
  /** For `dev`: needs no token unless one is given. */
  readonly withoutToken?: boolean | undefined;
  readonly logger: Logger;
  readonly metrics: NodeMetrics;
  /** Additional host names that requests may use, without port; IPv6 addresses in brackets. */
  readonly allowedHosts?: readonly string[];
  readonly limits?: Partial<HttpLimits>;
  /** Adds the routes with which `dev` acts for named users. It is the file with the members' addresses. */
  readonly namedUsers?: string | undefined;
  /** Whether the node's state machines are yet to be opened. A joining member serves HTTP before that. */
  readonly isOpeningMachines?: (() => boolean) | undefined;
}

/** A running server. */
export interface HttpServer {
  /** `host:port` it listens on. */
  readonly address: string;
  /** The token with which it has started: the given one, or else its own. Send it as `Authorization: Bearer TOKEN`. */
  readonly token: string;
  /**
   * Replaces the required token; responses in progress continue.
   * @throws QuorumcastError ERR_CONFIG if the token is invalid, or if the server was started without a given one: nothing
   * changes then.
   */
  setToken(token: string): void;
  /** Ends streams, completes responses in progress, and closes all connections. Idempotent. Settles by its deadline. */
  close(): Promise<void>;
}

/**
 * Serves the HTTP API of a node. Does not close the node.
 * @throws QuorumcastError ERR_CONFIG, ERR_ADDRESS_IN_USE, ERR_LISTEN
 */
export async function startHttp(options: HttpOptions): Promise<HttpServer> {
  const listen = parseListen(options.listen);
  requireToken(options.token, listen);
  const closing = new AbortController();
  const more = options.namedUsers === undefined ? [] : namedUserRoutes(options.namedUsers);
  const api = apiOf(options, [...ROUTES, ...more], closing.signal);
  const isOpen = options.token === undefined && options.withoutToken === true;
  const check = isOpen ? undefined : new TokenCheck(options.token);
  const guardOptions = guardOf(listen, options.allowedHosts ?? []);
  const connections = connectionLimit(api);
  const server = serverOf(api, check, {
    connect: connections.connect,
    // Discard the body of a request without the token, since no route will read it. Node would otherwise buffer its
    // chunks while a pipelined request waits.
    arrive: (incoming, outgoing) => {
      connections.arrive(incoming, outgoing);
      if (check?.accepts(incoming) === false) incoming.resume();
    },
    admit: (incoming, outgoing) => {
      api.metrics.traffic.follow('operator', incoming, outgoing);
      guard(incoming, guardOptions);
      return true;
    },
  });
  const { dataDir, logger } = options;
  const file = check?.isOwn && dataDir !== undefined ? await OwnTokenFile.claim(dataDir) : undefined;
  const bound = await bind(server, listen).catch(async (error: unknown) => {
    await file?.release();
    throw error;
  });
  if (options.token === undefined && !isLoopback(bound.host)) {
    server.close();
    await file?.release();
    throw tokenMissing(listen);
  }
  const address = formatAddress(bound);
  const token = options.token ?? makeOwnToken(address);
  check?.replace(token);
  file?.write(token);
  logger.info('http.listening', { address, ...(file && { path: file.path }) });
  if (file?.failure !== undefined) {
    const hint = 'commands cannot reach this listener: remove the cause and restart, or set http.tokenFile';
    logger.error('http.token-unsaved', { path: file.path, reason: reasonOf(file.failure), hint });
  }
  takeSamples(api);
  let closed: Promise<void> | undefined;
  return {
    address,
    token,
    setToken: (token) => {
      requireToken(token, listen);
      if (check === undefined || check.isOwn)
        throw new QuorumcastError(
          'ERR_CONFIG',
          'cannot replace the token: this server was started without a given one',
        );
      check.replace(token);
    },
    close: () => {
      closed ??= Promise.all([file?.release(), shut(server, closing, api.limits.closeTimeoutMs)]).then(
        () => undefined,
      );
      return closed;
    },
  };
}

/** Makes the context of the handlers of one server. */
export function apiOf(options: HttpOptions, routes: Api['routes'], closing: AbortSignal): Api {
  const limits = limitsOf(options);
  return {
    node: options.node,
    metrics: options.metrics,
    limits,
    logger: options.logger,
    bodies: new BodyBudget(limits.bodiesBytes, limits.requestTimeoutMs),
    answers: new ResponseBudget(limits),
    streams: new Slots(limits.streams),
    events: new EventHub(options.node),
    closing,
    routes,
    isOpeningMachines: options.isOpeningMachines,
  };
}

/** Samples the node until the server closes. */
function takeSamples({ node, metrics, closing }: Api): void {
  const take = (): void => metrics.samples.record(node.status(), metrics.traffic.totals, monotonicMs());
  take();
  const timer = setInterval(take, SAMPLE_MS).unref();
  closing.addEventListener('abort', () => clearInterval(timer));
}

/**
 * Closes connections that exceed the limit, fairly, so that one address cannot lock out probes and other hosts. An idle
 * connection makes room before a new one is refused.
 */
function connectionLimit({ limits, logger }: Api): Required<Pick<Admission, 'connect' | 'arrive'>> {
  const descriptors = descriptorsOf('operator');
  const connections = new Connections(limits.connections, Number.POSITIVE_INFINITY, descriptors, false);
  const warn = rareWarnings(logger);
  return {
    connect: (socket) => {
      if (connections.add(socket.remoteAddress ?? '', socket)) return;
      warn('http.full', { connections: Math.min(limits.connections, descriptors.max) });
      socket.destroy();
    },
    arrive: ({ socket }, outgoing) => void connections.countRequest(socket, outgoing),
  };
}

/** Hooks that admit or refuse connections and requests before routing. */
export interface Admission {
  /** Sees each new connection, and may destroy it. */
  connect(socket: Socket): void;
  /** Sees each request when its headers are read. */
  arrive?(incoming: IncomingMessage, outgoing: ServerResponse): void;
  /**
   * Sees each request when its turn comes. Throws an `HttpProblem` to refuse it, or returns false if the hook has responded
   * itself.
   */
  admit(incoming: IncomingMessage, outgoing: ServerResponse): boolean;
}

export function serverOf(api: Api, check: TokenCheck | undefined, admission: Admission): Server {
  const { limits, logger } = api;
  const app = createApp(api, check);
  const listener = getRequestListener(app.fetch, {
    overrideGlobalObjects: false,
    // For requests without a host, which the guard accepts only in HTTP/1.0.
    hostname: 'localhost',
    errorHandler: (error) => {
      const problem = isError(error) && error.name === 'RequestError' ? badTarget(error) : problemOf(error);
      if (problem.status === 500) logger.error('http.failed', { cause: error });
      return problemResponse(problem);
    },
  });
  const turns = new SocketTurns(limits.pipelined);
  const stuck = new StuckReaders(limits.idleTimeoutMs);
  const onRequest = (incoming: IncomingMessage, outgoing: ServerResponse): void => {
    try {
      if (!admission.admit(incoming, outgoing)) return;
      // Refuse a request that reaches the header limit: Node silently drops further headers, and one of them may be a
      // proxy's X-Forwarded-For.
      if (incoming.rawHeaders.length >= 2 * HEADERS_MAX)
        throw new HttpProblem(431, 'there are too many headers');
    } catch (error) {
      const problem = problemOf(error);
      logRefusal(logger, problem);
      writeProblem(outgoing, problem);
      return;
    }
    if (incoming.url === '*') {
      outgoing.writeHead(204, { Allow: 'GET, HEAD, POST, DELETE, OPTIONS' }).end();
      return;
    }
    listener(incoming, outgoing).catch((cause: unknown) => logger.error('http.failed', { cause }));
  };
  const onArrival = (incoming: IncomingMessage, outgoing: ServerResponse): void => {
    admission.arrive?.(incoming, outgoing);
    turns.enter(incoming.socket, outgoing, () => onRequest(incoming, outgoing));
  };
  const server = createServer(
    {
      headersTimeout: limits.headersTimeoutMs,
      // Reading a body has its own timeout, with an error response. This timeout only disconnects.
      requestTimeout: limits.requestTimeoutMs + 2 * limits.checkIntervalMs,
      keepAliveTimeout: limits.keepAliveTimeoutMs,
      connectionsCheckingInterval: limits.checkIntervalMs,
      requireHostHeader: false,
      ServerResponse: HardenedResponse,
    },
    onArrival,
  );
  // Node would answer an unknown `Expect` header itself, and no limit would see that request. HTTP allows ignoring the header.
  server.on('checkExpectation', onArrival);
  server.timeout = limits.idleTimeoutMs;
  server.maxHeadersCount = HEADERS_MAX;
  server.on('connection', (socket) => {
    stuck.watch(socket);
    admission.connect(socket);
  });
  answerBadSockets(server, turns);
  server.once('listening', () => {
    const timer = setInterval(() => stuck.check(monotonicMs()), limits.checkIntervalMs).unref();
    server.once('close', () => clearInterval(timer));
  });
  return server;
}

function badTarget(cause: Error): HttpProblem {
  return new HttpProblem(400, 'the request target is invalid', { cause });
}

export function parseListen(listen: string): Address {
  const address = parseAddress(listen);
  if (address !== undefined) return address;
  throw new QuorumcastError('ERR_CONFIG', `"${listen}" is not an address to listen on`, {
    hint: 'write HOST:PORT, for example 127.0.0.1:7480, or [::1]:7480',
  });
}

function requireToken(token: string | undefined, listen: Address): void {
  if (token === undefined && !isLoopback(listen.host)) throw tokenMissing(listen);
  if (token === undefined || isToken(token)) return;
  throw new QuorumcastError(
    'ERR_CONFIG',
    'the token for HTTP is too short, too long or has unprintable characters',
    {
      hint: 'use 16 to 512 printable characters without spaces, for example from `openssl rand -hex 32`',
    },
  );
}

function tokenMissing(listen: Address): QuorumcastError {
  return new QuorumcastError(
    'ERR_CONFIG',
    `HTTP on ${formatAddress(listen)} can be reached from other machines and needs a token`,
    { hint: 'configure a token file, or listen on 127.0.0.1' },
  );
}

function guardOf(listen: Address, allowedHosts: readonly string[]): GuardOptions {
  const bracketed = listen.host.includes(':') ? `[${listen.host}]` : listen.host;
  return {
    hosts: new Set([
      'localhost',
      '127.0.0.1',
      '[::1]',
      bracketed,
      ...allowedHosts.map((host) => host.toLowerCase()),
    ]),
    anyAddress: /^(0\.0\.0\.0|[:0]+)$/.test(listen.host),
  };
}

function limitsOf({ node, limits: given = {} }: HttpOptions): HttpLimits {
  return {
    ...HTTP_LIMITS_DEFAULT,
    ...given,
    // The server outlives epochs, and each epoch has its own payload limit.
    get payloadBytes() {
      return given.payloadBytes ?? node.cluster.payloadBytes;
    },
  };
}

export function bind(server: Server, { host, port }: Address): Promise<Address> {
  return new Promise((resolve, reject) => {
    server.once('error', (cause: NodeJS.ErrnoException) => {
      const at = formatAddress({ host, port });
      reject(
        cause.code === 'EADDRINUSE'
          ? new QuorumcastError('ERR_ADDRESS_IN_USE', `another process listens on ${at}`, {
              hint: 'stop that process, or choose another port for HTTP',
              cause,
            })
          : new QuorumcastError('ERR_LISTEN', `cannot listen on ${at}: ${cause.message}`, {
              hint: 'choose an address of this machine and a port that you may use',
              cause,
            }),
      );
    });
    server.listen({ host: listenHost(host), port }, () => {
      const bound = server.address();
      resolve(isInfo(bound) ? { host: bound.address, port: bound.port } : { host, port });
    });
  });
}

function isInfo(address: AddressInfo | string | null): address is AddressInfo {
  return typeof address === 'object' && address !== null;
}

export async function shut(server: Server, closing: AbortController, timeoutMs: number): Promise<void> {
  const ended = new Promise<void>((resolve) => server.close(() => resolve()));
  closing.abort(new DOMException('the server is closing', 'AbortError'));
  server.closeIdleConnections();
  const timer = setTimeout(() => server.closeAllConnections(), timeoutMs);
  await ended;
  clearTimeout(timer);
}

/** Sends an error response, unless a response has begun. */
export function writeProblem(outgoing: ServerResponse, problem: HttpProblem): void {
  const { headers, body } = problemParts(problem);
  outgoing.writeHead(problem.status, { ...headers, 'Content-Length': Buffer.byteLength(body) });
  outgoing.end(body);
}

/**
 * Handles the requests of one connection one after another. Clients may send many at once (pipelining), but each is handled
 * only after the previous response was sent, so a connection holds one response. A client with too many waiting requests is
 * disconnected.
 */
class SocketTurns {
  readonly #waitingMax: number;
  /** For each connection the request in progress, followed by those that wait. */
  readonly #queues = new WeakMap<Duplex, (() => void)[]>();

  constructor(waitingMax: number) {
    this.#waitingMax = waitingMax;
  }

  /** Whether a response is in progress on this connection. */
  has(socket: Duplex): boolean {
    return this.#queueOf(socket).length > 0;
  }

  /**
   * Calls `begin` when it is this request's turn. A request behind the last response of its connection never has one: its
   * response would get no `close` event, so nothing that is counted for it would be released.
   */
  enter(socket: Duplex, outgoing: ServerResponse, begin: () => void): void {
    if (!socket.writable) return;
    const queue = this.#queueOf(socket);
    if (queue.length > this.#waitingMax) {
      socket.destroy();
      return;
    }
    outgoing.on('close', () => {
      queue.shift();
      if (socket.writable) queue[0]?.();
      else queue.length = 0;
    });
    if (queue.push(begin) === 1) begin();
  }

  #queueOf(socket: Duplex): (() => void)[] {
    const queue = this.#queues.get(socket);
    if (queue !== undefined) return queue;
    const empty: (() => void)[] = [];
    this.#queues.set(socket, empty);
    return empty;
  }
}

interface WriteProgress {
  /** Bytes written to the socket, and how many of them are still queued. */
  readonly given: number;
  readonly left: number;
  readonly sinceMs: number;
}

/**
 * Disconnects clients that do not read their responses for too long. Node's own socket timeout restarts after a partial
 * write, and could take twice as long.
 */
export class StuckReaders {
  readonly #timeoutMs: number;
  /** The write progress of each connection; undefined while nothing is queued for it. */
  readonly #sockets = new Map<Socket, WriteProgress | undefined>();

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** Watches a connection until it closes. */
  watch(socket: Socket): void {
    this.#sockets.set(socket, undefined);
    socket.on('close', () => this.#sockets.delete(socket));
  }

  /**
   * Disconnects the clients that have read nothing for the timeout. Call it regularly, with the time of a monotonic
   * clock.
   */
  check(nowMs: number): void {
    for (const [socket, last] of this.#sockets) {
      const left = socket.writableLength;
      if (left === 0) this.#sockets.set(socket, undefined);
      else if (left !== last?.left || socket.bytesWritten !== last.given)
        this.#sockets.set(socket, { given: socket.bytesWritten, left, sinceMs: nowMs });
      else if (nowMs - last.sinceMs >= this.#timeoutMs) socket.destroy();
    }
  }
}

/**
 * Answers invalid HTTP and timeouts, and closes the connection. `busy`: knows the connections with a response in progress, to
 * which nothing more can be written.
 */
function answerBadSockets(server: Server, busy: Pick<SocketTurns, 'has'>): void {
  server.on('clientError', (error: NodeJS.ErrnoException, socket: Duplex) => {
    if (socket.writable && error.code !== 'ECONNRESET' && !busy.has(socket)) {
      socket.write(rawProblem(problemOfParser(error.code)));
    }
    socket.destroy();
  });
}

function problemOfParser(code: string | undefined): HttpProblem {
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT') return new HttpProblem(408, 'the request did not arrive in time');
  if (code === 'HPE_HEADER_OVERFLOW') return new HttpProblem(431, 'the headers are too long');
  return new HttpProblem(400, 'this is not a valid HTTP request');
}

function rawProblem(problem: HttpProblem): string {
  const { headers, body } = problemParts(problem);
  const lines = [
    `HTTP/1.1 ${problem.status} ${STATUS_CODES[problem.status]}`,
    ...Object.entries({ ...SECURITY_HEADERS, ...headers }).map(([name, value]) => `${name}: ${value}`),
    `Content-Length: ${Buffer.byteLength(body)}`,
    'Connection: close',
  ];
  return `${lines.join('\r\n')}\r\n\r\n${body}`;
}
