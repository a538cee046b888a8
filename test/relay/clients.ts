// Bare clients of a relay, which end with their test.
import { once } from 'node:events';
import { onTestFinished } from 'vitest';
import { WebSocket } from 'ws';

export const TOKEN = 'a-token+of-some-length';
export const envelope = (name, bytes = 0) =>
  Buffer.concat([Buffer.of(1, name.length), Buffer.from(name), Buffer.alloc(bytes)]);

export const bundle = (...parts: Buffer[]) =>
  Buffer.concat([Buffer.of(2), ...parts.flatMap((part) => [Buffer.of(part.length >> 8, part.length), part])]);
export const BUNDLE_REQUEST = Buffer.from('\x01\x00quorumcast/bundles/1');

export function clientsOf(url: string) {
  /** Opens a connection. `probe` resolves once the relay has handled all that was sent before it, or to the code of its closing. */
  async function open(path = '/room', socketOptions = {}) {
    const socket = new WebSocket(url + path, socketOptions).on('error', () => {});
    onTestFinished(() => socket.terminate());
    const closed = new Promise((resolve) => socket.on('close', resolve));
    const packets = [];
    let onResponse: (limit: string) => void;
    socket.on('message', (message) =>
      message[1] === 0 ? onResponse(message.subarray(2).toString() || 'open') : packets.push(message),
    );
    await once(socket, 'open');
    function probe() {
      socket.send(envelope(''));
      return Promise.race([
        closed,
        new Promise((resolve) => {
          onResponse = resolve;
        }),
      ]);
    }
    return { socket, packets, closed, probe };
  }

  /** Also claims a name. `outcome` is 'open', or the code with which the relay has closed the connection. */
  async function join(name, ...where) {
    const client = await open(...where);
    client.socket.send(envelope(name));
    return { ...client, outcome: await client.probe() };
  }

  /** Also asks for bundles. `grant` is the relay's response. */
  async function joinWithBundles(name, ...where) {
    const client = await join(name, ...where);
    client.socket.send(BUNDLE_REQUEST);
    const [grant] = await once(client.socket, 'message');
    return { ...client, grant };
  }

  return { url, open, join, joinWithBundles };
}
