/** The server of a relay for `webSocketTransport`: it admits connections into rooms, and answers two plain routes. */

import { once } from 'node:events';
import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerResponse,
} from 'node:http';
import type { AddressInfo } from 'node:net';
import { checkCall } from '../base/call-options.ts';
import { openFilesMax } from '../host/platform/open-files.ts';
import { Admission, type AdmissionOptions } from './admission.ts';
import { connectionRoom, limitsOf, type RelayLimits } from './limits.ts';
import { noRefusals, refuse } from './refusals.ts';
import { ENVELOPE_BYTES_MAX, Rooms } from './rooms.ts';
import { createUpgrader, setSlowParsing } from './socket.ts';
import type { RelayStats } from './stats.ts';

const GOING_AWAY = 1001;

/** Options of `startRelay`. */
export interface RelayOptions extends AdmissionOptions {
  /** Default 127.0.0.1. */
  readonly host?: string | undefined;
  /** Default 0, which takes a free port. */
  readonly port?: number | undefined;
  readonly limits?: Partial<RelayLimits> | undefined;
  /** Answers all plain HTTP requests, in place of `/livez` and `/metrics`. It can serve the page. */
  readonly onRequest?: RequestListener | undefined;
}

/** A relay that listens. */
export interface Relay {
  /** Such as `ws://127.0.0.1:7480`. A path after it names a room. */
  readonly url: string;
  /** The current figures. */
  stats(): RelayStats;
  /** Tells all clients that the relay stops, and resolves within about a second. Idempotent. */
  close(): Promise<void>;
}

/**
 * Starts what `quorumcast relay` runs, within a program.
 * @throws RangeError for a limit that is unknown or not a positive integer; QuorumcastError ERR_CONFIG, ERR_USAGE for other options;
 * Node's error if it cannot listen
 */
export async function startRelay(options: RelayOptions = {}): Promise<Relay> {
  checkCall('startRelay', options, ['host', 'port', 'limits', 'origins', 'token', 'proxies', 'onRequest']);
  const { host = '127.0.0.1', port = 0, onRequest } = options;
  const filesMax = openFilesMax();
  const limits = limitsOf(options.limits ?? {}, filesMax);
  const refused = noRefusals();
  const admission = new Admission(
    options,
    limits,
    connectionRoom(filesMax, limits.connections).spare,
    refused,
  );
  const rooms = new Rooms(limits, refused);
  const upgrader = createUpgrader(ENVELOPE_BYTES_MAX + limits.packetBytes);
  const stats = (): RelayStats => ({
    rooms: rooms.size,
    connections: upgrader.clients.size,
    receivedMessages: rooms.receivedMessages,
    receivedPackets: rooms.receivedPackets,
    forwarded: rooms.forwarded,
    forwardedBytes: rooms.forwardedBytes,
    backlogBytes: rooms.backlogBytes,
    refused: { ...refused },
  });

  const timeouts = {
    headersTimeout: limits.joinMs,
    requestTimeout: limits.joinMs,
    connectionsCheckingInterval: 1_000,
  };
  const server = createServer(timeouts, (request, response) => {
    if (admission.isSpare(request.socket)) response.setHeader('connection', 'close');
    if (onRequest !== undefined) onRequest(request, response);
    else respond(request, response, admission, stats).catch(() => response.destroy());
  });
  server.on('connection', (stream) => admission.connect(stream));
  server.on('upgrade', (request, stream, head) => {
    if (request.headers.upgrade?.toLowerCase() !== 'websocket') return declineUpgrade(server, request, head);
    upgrader.handleUpgrade(request, stream, head, (socket) => {
      // An error closes the socket.
      socket.on('error', () => undefined);
      const path = pathOf(request);
      const refusal = admission.upgrade(request) ?? rooms.refusalAt(path);
      const release = admission.hold(request.socket);
      if (refusal === undefined) return rooms.enter(socket, path, admission.addressOf(request), release);
      // A refused client may go on sending until it is cut.
      setSlowParsing(socket, true);
      socket.on('close', release);
      refuse(socket, refusal, refused);
    });
  });
  await once(server.listen(port, host), 'listening');

  return {
    url: `ws://${host.includes(':') ? `[${host}]` : host}:${(server.address() as AddressInfo).port}`,
    stats,
    async close() {
      const closed = new Promise((resolve) => server.close(resolve));
      server.closeAllConnections();
      for (const socket of upgrader.clients) socket.close(GOING_AWAY, 'the relay is stopping');
      await closed;
    },
  };
}

function pathOf({ url = '' }: IncomingMessage): string {
  return url.replace(/\?.*/s, '');
}

async function respond(
  request: IncomingMessage,
  response: ServerResponse,
  admission: Admission,
  stats: () => RelayStats,
): Promise<void> {
  const path = pathOf(request);
  response.setHeader('cache-control', 'no-store').setHeader('content-type', 'text/plain; charset=utf-8');
  if (path === '/livez') response.end('ok\n');
  else if (path !== '/metrics')
    response
      .writeHead(426, { upgrade: 'websocket', connection: 'upgrade, close' })
      .end('This is a WebSocket relay. A proxy must pass on the header Upgrade.\n');
  else if (!admission.hasToken(request))
    response.writeHead(401, { 'www-authenticate': 'Bearer' }).end('The token is missing or wrong.\n');
  else {
    // A relay that nobody watches spends no memory on the library.
    const { type, text } = await (await import('./metrics.ts')).metricsOf(stats());
    response.setHeader('content-type', type).end(text);
  }
}

/** Node treats every offer of another protocol, such as HTTP/2, as an upgrade. This has it read the request again, without the offer. */
function declineUpgrade(server: Server, request: IncomingMessage, head: Buffer): void {
  const { method, url, httpVersion, rawHeaders, socket } = request;
  const headers = rawHeaders.flatMap((name, at) =>
    at % 2 === 1 || /^(upgrade|connection)$/i.test(name) ? [] : `${name}: ${rawHeaders[at + 1]}\r\n`,
  );
  const text = `${method} ${url} HTTP/${httpVersion}\r\nConnection: close\r\n${headers.join('')}\r\n`;
  socket.unshift(Buffer.concat([Buffer.from(text, 'latin1'), head]));
  server.emit('connection', socket);
}
