// A visitor's line, as a TCP proxy on loopback. All its connections share it in turns, and opening one costs no time.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

const SEGMENT_BYTES = 1_400;

/** Returns a function that queues bytes for a socket. */
function direction(kbits, delayMs) {
  /** By socket, in the order of their turns. */
  const waiting = new Map();
  let freeMs = 0;
  function pass() {
    while (waiting.size > 0 && freeMs <= performance.now()) {
      const [[socket, bytes]] = waiting;
      const segment = bytes.subarray(0, SEGMENT_BYTES);
      waiting.delete(socket);
      if (bytes.length > SEGMENT_BYTES) waiting.set(socket, bytes.subarray(SEGMENT_BYTES));
      freeMs += (8 * segment.length) / kbits;
      setTimeout(() => socket.write(segment), delayMs);
    }
    if (waiting.size > 0) setTimeout(pass, 1);
  }
  return (socket, bytes) => {
    const wasIdle = waiting.size === 0;
    waiting.set(socket, Buffer.concat([waiting.get(socket) ?? Buffer.alloc(0), bytes]));
    if (!wasIdle) return;
    freeMs = Math.max(freeMs, performance.now());
    pass();
  };
}

/** Resolves to a port that leads to `port`. The proxy does not keep the process alive. */
export async function startLine(port, { downKbits, upKbits, roundTripMs }) {
  const [down, up] = [downKbits, upKbits].map((kbits) => direction(kbits, roundTripMs / 2));
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port, host: '127.0.0.1', noDelay: true });
    near.on('data', (bytes) => up(far, bytes));
    far.on('data', (bytes) => down(near, bytes));
    near.on('error', () => undefined).on('close', () => far.destroy());
    far.on('error', () => undefined).on('close', () => near.destroy());
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return server.address().port;
}
