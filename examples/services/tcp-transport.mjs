// A transport over plain TCP. The group authenticates, encrypts and retransmits, so this only frames packets, and may drop them.
import { connect, createServer } from 'node:net';

const QUEUED_BYTES_MAX = 4 * 2 ** 20;
const CONNECTIONS_MAX = 256;
const CONNECT_MS = 5_000;
/** A connection that brings nothing from one check to the next is closed. Members send each other packets far more often. */
const CHECK_MS = 15_000;

/** `addressOf(name)` returns `{ host, port }`. This member listens at `own`, and `onListening` gets the port. */
export function tcpTransport({ own, addressOf, onListening = () => {} }) {
  const outgoing = new Map();
  /** Each connection, with the bytes that it had brought at the last check. */
  const incoming = new Map();

  function dial(name) {
    const socket = connect({ ...addressOf(name), noDelay: true });
    const giveUp = setTimeout(() => socket.connecting && socket.destroy(), CONNECT_MS).unref();
    socket.on('error', () => {}).resume();
    socket.on('close', () => {
      clearTimeout(giveUp);
      outgoing.delete(name);
    });
    outgoing.set(name, socket);
    return socket;
  }

  function read(socket, onPacket) {
    let rest = Buffer.alloc(0);
    incoming.set(socket, undefined);
    socket.on('error', () => {}).on('close', () => incoming.delete(socket));
    socket.on('data', (data) => {
      rest = rest.length === 0 ? data : Buffer.concat([rest, data]);
      while (rest.length >= 2 && rest.length >= 2 + rest.readUInt16BE()) {
        const end = 2 + rest.readUInt16BE();
        onPacket(rest.subarray(2, end));
        rest = rest.subarray(end);
      }
    });
  }

  /** Cheaper than `socket.setTimeout`, which restarts a timer for each packet. */
  function closeSilent() {
    for (const [socket, bytes] of incoming)
      if (socket.bytesRead === bytes) socket.destroy();
      else incoming.set(socket, socket.bytesRead);
  }

  return {
    send(to, packet) {
      const socket = outgoing.get(to) ?? dial(to);
      if (socket.writableLength > QUEUED_BYTES_MAX) return void socket.destroy();
      const frame = Buffer.allocUnsafe(2 + packet.length);
      frame.writeUInt16BE(packet.length);
      frame.set(packet, 2);
      socket.write(frame);
    },
    listen(onPacket) {
      const server = createServer((socket) => read(socket, onPacket));
      server.maxConnections = CONNECTIONS_MAX;
      server.listen(own, () => onListening(server.address().port));
      const checks = setInterval(closeSilent, CHECK_MS);
      return () => {
        clearInterval(checks);
        server.close();
        for (const socket of incoming.keys()) socket.destroy();
        for (const socket of outgoing.values()) socket.unref().end();
      };
    },
  };
}
