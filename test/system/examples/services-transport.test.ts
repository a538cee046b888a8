import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { tcpTransport } from '../../../examples/services/tcp-transport.mjs';

test('the transport of services closes a silent connection, and keeps one that brings packets', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  let onPacket: (packet) => void;
  const port = await new Promise<number>((onListening) => {
    const transport = tcpTransport({ own: { host: '127.0.0.1', port: 0 }, onListening });
    onTestFinished(transport.listen((packet) => onPacket(packet)));
  });
  const [silent, busy] = [connect(port, '127.0.0.1').resume(), connect(port, '127.0.0.1').resume()];
  const send = (socket, byte) =>
    new Promise((resolve) => {
      onPacket = (packet) => resolve(packet[0]);
      socket.write(Uint8Array.of(0, 1, byte));
    });

  await send(silent, 1);
  for (const byte of [2, 3]) {
    await send(busy, byte);
    vi.advanceTimersByTime(15_000);
  }

  await once(silent, 'close');
  expect(await send(busy, 4)).toBe(4);
});
