// What every relay must do: that of this package, and examples/relay-worker.
import { once } from 'node:events';
import { expect, test } from 'vitest';
import type { RelayOptions } from '../../../src/relay.ts';
import { type clientsOf, envelope, TOKEN } from './clients.ts';

export function testEnvelope(start: (options?: RelayOptions) => Promise<ReturnType<typeof clientsOf>>): void {
  test('a packet goes to every connection of its room that has claimed the name, and to no other', async () => {
    const { join } = await start();
    const clients = [
      await join('ben'),
      await join('ben', '/room?tab=2'),
      await join('cleo'),
      await join('ben', '/other'),
    ];
    const anna = await join('anna');
    anna.socket.send(envelope('ben', 10));
    for (const client of [anna, ...clients]) await client.probe();
    expect(clients.map(({ packets }) => packets.length)).toEqual([1, 1, 0, 0]);
  });

  test('only the listed origins may connect, and programs without one', async () => {
    const { join } = await start({ origins: ['https://dice.example'] });
    const origins = [
      'https://dice.example',
      undefined,
      'https://dice.example.evil.example',
      'http://dice.example',
      'null',
    ];
    const clients = await Promise.all(origins.map((origin) => join('a', '/room', { origin })));
    expect(clients.map(({ outcome }) => outcome)).toEqual(['open', 'open', 1008, 1008, 1008]);
  });

  test('a connection needs the whole token', async () => {
    const { join } = await start({ token: TOKEN });
    const clients = await Promise.all([
      join('a', '/room', { headers: { authorization: `Bearer ${TOKEN}` } }),
      ...[`?token=${TOKEN}`, `?token=${TOKEN}x`, `?token=${TOKEN.slice(0, -1)}`, ''].map((query) =>
        join('a', `/room${query}`),
      ),
    ]);
    expect(clients.map(({ outcome }) => outcome)).toEqual(['open', 'open', 1008, 1008, 1008]);
  });

  test.each([
    ['a text', '\x01\x01a', 1002],
    ['an empty message', Buffer.of(), 1002],
    ['one byte', Buffer.of(1), 1002],
    ['another version', Buffer.of(2, 1, 97), 1002],
    ['a name that is cut', Buffer.of(1, 2, 97), 1002],
    ['a name of 33 bytes', envelope('a'.repeat(33)), 1002],
    ['a packet that is too long', envelope('a'.repeat(32), 1_001), 1009],
  ])('%s closes its connection', async (_, message, code) => {
    const anna = await (await start({ limits: { packetBytes: 1_000 } })).join('anna');
    anna.socket.send(envelope('a'.repeat(32), 1_000));
    expect(await anna.probe()).toBe('open');
    anna.socket.send(message);
    expect(await anna.probe()).toBe(code);
  });

  test('a room has a short, plain name', async () => {
    const { join } = await start();
    const clients = await Promise.all(
      ['x'.repeat(128), 'x'.repeat(129), 'a%20b'].map((room) => join('a', `/${room}`)),
    );
    expect(clients.map(({ outcome }) => outcome)).toEqual(['open', 1002, 1002]);
  });

  test.each(['anna', ''])('a packet for the name "%s" comes back to anna unchanged', async (name) => {
    const { socket } = await (await start()).join('anna');
    const message = Buffer.concat([envelope(name), Buffer.alloc(65_536, '00ff80', 'hex')]);
    socket.send(message);
    expect(message.equals((await once(socket, 'message'))[0])).toBe(true);
  });

  test('a full room refuses a connection until another has left', async () => {
    const { join } = await start({ limits: { connectionsPerRoom: 1 } });
    const clients = [await join('a'), await join('b'), await join('b', '/other')];
    expect(clients.map(({ outcome }) => outcome)).toEqual(['open', 1013, 'open']);
    clients[0].socket.close(1000);
    expect(await clients[0].closed).toBe(1000);
    await expect.poll(async () => (await join('b')).outcome).toBe('open');
  });
}
