import { once } from 'node:events';
import { WebSocketServer } from 'ws';

/**
 * A relay that loses, alters, repeats, delays, reflects and invents packets, and sometimes cuts a connection. It is written from the
 * envelope's specification.
 */
export async function startHostileRelay() {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  await once(server, 'listening');
  const seen: Buffer[] = [];
  const done = { lost: 0, altered: 0, repeated: 0, delayed: 0, reflected: 0, invented: 0, cut: 0 };
  const peers = new Map();
  let state = 1;
  const below = (limit: number): number => {
    state = (state * 48_271) % 2_147_483_647;
    return state % limit;
  };
  const relay = {
    url: `ws://127.0.0.1:${server.address().port}`,
    seen,
    done,
    async close() {
      for (const socket of server.clients) socket.terminate();
      await new Promise((resolve) => server.close(resolve));
    },
  };

  server.on('connection', (socket, { url: room }) => {
    let held: (() => void) | undefined;
    socket.on('error', () => {}).on('close', () => peers.delete(socket));
    socket.on('message', (message: Buffer) => {
      const name = message.toString('latin1', 2, 2 + message[1]);
      if (!peers.has(socket)) return peers.set(socket, { room, name });
      if (name === '') return socket.send(message);
      seen.push(message);
      const pass = (bytes: Buffer) => {
        for (const [other, peer] of peers) if (peer.room === room && peer.name === name) other.send(bytes);
      };
      const attacks = {
        lost: () => {},
        altered: () => {
          const at = below(message.length);
          pass(Buffer.from(message.with(at, message[at] ^ (1 << below(8)))));
        },
        repeated: () => [message, seen[below(seen.length)], message].forEach(pass),
        delayed: () => {
          held?.();
          held = () => pass(message);
        },
        reflected: () => [socket.send(message), pass(message)],
        invented: () => [message.subarray(0, below(message.length)), message].forEach(pass),
      };
      const attack = Object.keys(attacks)[below(30)];
      if (seen.length % 200 === 0) {
        done.cut += 1;
        socket.terminate();
      } else if (attack === undefined) pass(message);
      else {
        done[attack] += 1;
        attacks[attack]();
      }
    });
  });
  return relay;
}
