// A relay for `webSocketTransport`. The path of a URL is a room, and a packet goes to every connection of that room that has claimed
// the recipient's name. The relay checks no identity: groups authenticate and encrypt their own packets.
// docs/guides/transports.md specifies the envelope, and explains the limits.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { WebSocketServer } from 'ws';

export const LIMITS = Object.freeze({
  rooms: 256,
  connections: 1_024,
  connectionsPerRoom: 64,
  connectionsPerAddress: 256,
  packetBytes: 64 * 1_024,
  bytesPerSecond: 16 * 2 ** 20,
  backlogBytes: 4 * 2 ** 20,
  allBacklogBytes: 256 * 2 ** 20,
  joinMs: 10_000,
  idleMs: 150_000,
});

const VERSION = 1;
const HEADER_BYTES = 2;
const NAME_BYTES_MAX = 32;
const ROOM = /^\/[\w./-]{0,128}$/;
/** Every message counts as this much more than its length, so that tiny ones are limited too. */
const OVERHEAD_BYTES = 256;
const CLOSE = { protocolError: 1002, tryAgainLater: 1013 };

/**
 * @param {{ host?: string, port?: number, limits?: Partial<typeof LIMITS>, onRequest?: import('node:http').RequestListener }} [options]
 *   Port 0 takes a free port. `onRequest` answers plain HTTP requests.
 */
export async function startRelay({ host = '127.0.0.1', port = 0, limits: chosen = {}, onRequest } = {}) {
  for (const [name, value] of Object.entries(chosen)) {
    if (!Object.hasOwn(LIMITS, name)) throw new RangeError(`there is no limit named ${name}`);
    if (!Number.isSafeInteger(value) || value < 1) throw new RangeError(`${name} must be a positive integer`);
  }
  const limits = { ...LIMITS, ...chosen };
  /** @type {Map<string, Set<{ name?: string, backlogBytes: number, socket: import('ws').WebSocket }>>} */
  const rooms = new Map();
  const counts = { forwarded: 0, dropped: 0, pauses: 0, backlogBytes: 0 };

  /** Sends a message unless the reader is slow. Once the relay as a whole is full, only readers without a backlog get one. */
  function forward(message, reader) {
    const isFull = counts.backlogBytes > limits.allBacklogBytes;
    if (reader.backlogBytes > (isFull ? 0 : limits.backlogBytes)) {
      counts.dropped += 1;
      return;
    }
    const cost = message.length + OVERHEAD_BYTES;
    counts.forwarded += 1;
    counts.backlogBytes += cost;
    reader.backlogBytes += cost;
    // A message that has to wait is copied, or it would keep alive the whole buffer in which it arrived.
    reader.socket.send(reader.socket.bufferedAmount > 0 ? new Uint8Array(message) : message, () => {
      counts.backlogBytes -= cost;
      reader.backlogBytes -= cost;
    });
  }

  function serve(socket, path) {
    // An error closes the socket.
    socket.on('error', () => {});
    const room = rooms.get(path) ?? new Set();
    if (room.size >= limits.connectionsPerRoom) return socket.close(CLOSE.tryAgainLater, 'the room is full');
    if (room.size === 0 && rooms.size >= limits.rooms)
      return socket.close(CLOSE.tryAgainLater, 'too many rooms');
    const self = { name: undefined, backlogBytes: 0, socket };
    rooms.set(path, room.add(self));
    const charge = rateLimit(socket, limits.bytesPerSecond, counts);
    let deadline = setTimeout(() => socket.terminate(), limits.joinMs);

    socket.on('message', (message, isBinary) => {
      charge(message.length + OVERHEAD_BYTES);
      const nameEnd = HEADER_BYTES + message[1];
      if (
        !isBinary ||
        message[0] !== VERSION ||
        !(message[1] <= NAME_BYTES_MAX && nameEnd <= message.length)
      ) {
        return socket.close(CLOSE.protocolError, `expected an envelope of version ${VERSION}`);
      }
      const name = message.toString('latin1', HEADER_BYTES, nameEnd);
      if (self.name === undefined) {
        self.name = name;
        clearTimeout(deadline);
        deadline = setTimeout(() => socket.terminate(), limits.idleMs);
      } else if (name === '') {
        deadline.refresh();
        forward(message, self);
      } else {
        let copies = 0;
        for (const reader of room) {
          if (reader.name !== name) continue;
          forward(message, reader);
          copies += 1;
        }
        if (copies > 1) charge((copies - 1) * (message.length + OVERHEAD_BYTES));
      }
    });
    for (const event of ['ping', 'pong']) socket.on(event, () => charge(OVERHEAD_BYTES));
    socket.on('close', () => {
      clearTimeout(deadline);
      room.delete(self);
      if (room.size === 0) rooms.delete(path);
    });
  }

  const upgrader = new WebSocketServer({
    noServer: true,
    maxPayload: HEADER_BYTES + NAME_BYTES_MAX + limits.packetBytes,
    maxFragments: 64,
    closeTimeout: 1_000,
  });
  const server = createServer(
    { headersTimeout: limits.joinMs, requestTimeout: limits.joinMs, connectionsCheckingInterval: 1_000 },
    onRequest ?? ((_, response) => response.writeHead(426).end('This is a WebSocket relay.\n')),
  );
  server.maxConnections = limits.connections;
  limitAddresses(server, limits.connectionsPerAddress);
  server.on('upgrade', (request, stream, head) => {
    const [path] = request.url.split('?');
    upgrader.handleUpgrade(request, stream, head, (socket) => {
      if (ROOM.test(path)) return serve(socket, path);
      socket
        .on('error', () => {})
        .close(CLOSE.protocolError, 'a room has up to 128 letters, digits and _ . / -');
    });
  });
  await once(server.listen(port, host), 'listening');

  return {
    url: `ws://${host.includes(':') ? `[${host}]` : host}:${server.address().port}`,
    stats: () => ({ rooms: rooms.size, connections: upgrader.clients.size, ...counts }),
    async close() {
      const closed = new Promise((resolve) => server.close(resolve));
      server.closeAllConnections();
      for (const socket of upgrader.clients) socket.terminate();
      await closed;
    },
  };
}

/** Returns a function that charges bytes to a token bucket. A sender in debt is not read, so it loses nothing and costs nothing. */
function rateLimit(socket, bytesPerSecond, counts) {
  let credit = bytesPerSecond;
  let updatedMs = performance.now();
  let pause;
  function charge(bytes) {
    const nowMs = performance.now();
    credit = Math.min(bytesPerSecond, credit + ((nowMs - updatedMs) / 1_000) * bytesPerSecond) - bytes;
    updatedMs = nowMs;
    if (credit >= 0 || pause !== undefined) return;
    counts.pauses += 1;
    socket.pause();
    const resume = () => {
      pause = undefined;
      // Messages that had been read before the pause may have added to the debt.
      charge(0);
      if (pause === undefined) socket.resume();
    };
    pause = setTimeout(resume, Math.min(1_000, (-credit / bytesPerSecond) * 1_000));
  }
  socket.on('close', () => clearTimeout(pause));
  return charge;
}

/** Counts TCP connections, so that those which never send a request count too. */
function limitAddresses(server, connectionsMax) {
  const counts = new Map();
  server.on('connection', (stream) => {
    const address = stream.remoteAddress;
    const count = counts.get(address) ?? 0;
    if (count >= connectionsMax) return stream.destroy();
    counts.set(address, count + 1);
    stream.on('close', () => {
      if (counts.get(address) === 1) counts.delete(address);
      else counts.set(address, counts.get(address) - 1);
    });
  });
}
