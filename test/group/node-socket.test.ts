import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocketServer } from 'ws';
import { openSocket } from '../../src/group/platforms/node-socket.ts';

test('long and short messages arrive in order and unchanged, also those that wait in a full socket', async () => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  await once(server, 'listening');
  const [connection, opening] = [once(server, 'connection'), new EventTarget()];
  const events = { open: () => opening.dispatchEvent(new Event('open')), message() {}, close() {} };
  const socket = openSocket(`ws://127.0.0.1:${server.address().port}`, 2 ** 20, events);
  onTestFinished(() => {
    socket.close();
    server.close();
  });
  await once(opening, 'open');
  const [peer] = await connection;
  const [bytes, sent, heard] = [new Uint8Array(60_000), [], []];
  while (socket.backlogBytes() < 4 * bytes.length) {
    const [length, fill] = [[60_000, 100, 4_096][sent.length % 3], sent.length % 251];
    socket.send(bytes.fill(fill).subarray(0, length));
    sent.push([length, true]);
  }
  await new Promise((resolve) =>
    peer.on('message', (message) => {
      heard.push([message.length, message.equals(Buffer.alloc(message.length, heard.length % 251))]);
      if (heard.length === sent.length) resolve();
    }),
  );
  expect(heard).toEqual(sent);
});
