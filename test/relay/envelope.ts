// What every relay must do: that of this package, and examples/relay-worker.
import { once } from 'node:events';
import { describe, expect, test } from 'vitest';
import { BUNDLE_REQUEST, bundle, envelope, TOKEN } from './clients.ts';
import { hex, type Start, testLanes } from './lanes.ts';

export function testEnvelope(start: Start): void {
  describe('bundles', () => testBundles(start));
  describe('lanes', () => testLanes(start));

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

function testBundles(start: Start): void {
  const FOR_BEN = envelope('ben', 9);

  test('the vector of the specification is granted, and reaches clients without bundles as single envelopes', async () => {
    const { join, joinWithBundles } = await start();
    const [anna, ben] = [await joinWithBundles('anna'), await join('ben')];
    expect(anna.grant).toEqual(hex('0100 71756f72756d636173742f62756e646c65732f31 4000'));
    anna.socket.send(hex('02 0007 010362656e0708 0007 0104636c656f09 0002 0100'));
    expect((await once(anna.socket, 'message'))[0]).toEqual(envelope(''));
    await ben.probe();
    expect(ben.packets).toEqual([hex('010362656e0708')]);
  });

  test.each([
    ['64 envelopes', Array.from({ length: 64 }, (_, bytes) => envelope('ben', bytes))],
    ['16,384 bytes', [envelope('ben', 16_384 - 8)]],
  ])('one of %s arrives in order', async (_, envelopes) => {
    const { join, joinWithBundles } = await start();
    const [anna, ben] = [await joinWithBundles('anna'), await join('ben')];
    anna.socket.send(bundle(...envelopes));
    expect([await anna.probe(), await ben.probe(), ben.packets]).toEqual(['open', 'open', envelopes]);
  });

  test('an invalid one closes only its own connection, and nothing of it is forwarded', async () => {
    const { join, joinWithBundles } = await start();
    const ben = await join('ben');
    const invalid = {
      empty: bundle(),
      'with an empty part': bundle(FOR_BEN, Buffer.of()),
      'with half a length': Buffer.concat([bundle(FOR_BEN), Buffer.of(0)]),
      'cut short': bundle(FOR_BEN, FOR_BEN).subarray(0, -1),
      'with a name that reaches into the next part': bundle(FOR_BEN, Buffer.of(1, 3, 98), FOR_BEN),
      nested: bundle(FOR_BEN, bundle(FOR_BEN)),
      'of 65 envelopes': bundle(...Array(65).fill(FOR_BEN)),
      'of 16,385 bytes': bundle(envelope('ben', 16_385 - 8)),
      'of another version': Buffer.concat([Buffer.of(3), bundle(FOR_BEN).subarray(1)]),
      'as a text': bundle(FOR_BEN).toString(),
    };
    for (const [name, message] of Object.entries(invalid)) {
      const anna = await joinWithBundles('anna');
      anna.socket.send(message);
      expect(await anna.probe(), name).toBe(1002);
    }
    expect([await ben.probe(), ben.packets]).toEqual(['open', []]);
  });

  test('nothing that follows an invalid one is forwarded', async () => {
    const { join, joinWithBundles } = await start();
    const [anna, ben] = [await joinWithBundles('anna'), await join('ben')];
    for (const message of [bundle(FOR_BEN), bundle(), bundle(FOR_BEN), FOR_BEN]) anna.socket.send(message);
    expect([await anna.closed, await ben.probe(), ben.packets]).toEqual([1002, 'open', [FOR_BEN]]);
  });

  test('one can neither claim a name nor ask for bundles', async () => {
    const { open, join } = await start();
    const [nameless, anna] = [await open(), await join('anna')];
    nameless.socket.send(bundle(envelope('ben')));
    anna.socket.send(bundle(BUNDLE_REQUEST));
    expect([await nameless.probe(), await anna.probe()]).toEqual([1002, 1002]);
  });

  test('a connection that has not asked cannot send one', async () => {
    const { join, joinWithBundles } = await start();
    const [, ben] = [await joinWithBundles('anna'), await join('ben')];
    ben.socket.send(bundle(envelope('anna', 1)));
    expect(await ben.probe()).toBe(1002);
  });

  test('one cannot carry a packet past `packetBytes`', async () => {
    const anna = await (await start({ limits: { packetBytes: 1_000 } })).joinWithBundles('anna');
    expect(anna.grant.readUInt16BE(BUNDLE_REQUEST.length)).toBe(1_034);
    anna.socket.send(bundle(envelope('ben', 1_034 - 8)));
    expect(await anna.probe()).toBe('open');
    anna.socket.send(bundle(envelope('ben', 1_035 - 8)));
    expect(await anna.probe()).toBe(1009);
  });

  test('a probe that only resembles the request comes back unchanged', async () => {
    const { socket } = await (await start()).join('anna');
    for (const packet of ['\x02', 'quorumcast/bundles/', 'quorumcast/bundles/2', 'quorumcast/bundles/1@\0']) {
      const probe = Buffer.from(`\x01\x00${packet}`);
      socket.send(probe);
      expect((await once(socket, 'message'))[0]).toEqual(probe);
    }
  });
}
