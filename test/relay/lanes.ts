// What lanes promise at every relay: that of this package, and examples/relay-worker.
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { fromHex } from '../../src/base/bytes.ts';
import { cardMaker } from '../../src/group/transports/card.ts';
import { Pieces } from '../../src/group/transports/pieces.ts';
import { webSocketTransport } from '../../src/group/transports/web-socket.ts';
import { keyNamed } from '../../src/keys/key.ts';
import type { RelayOptions } from '../../src/relay.ts';
import { until } from '../kit/until.ts';
import { BUNDLE_REQUEST, type clientsOf, envelope } from './clients.ts';

export type Start = (options?: RelayOptions) => Promise<ReturnType<typeof clientsOf>>;

export const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex');
export const EMPTY_CARD = hex('0100 71756f72756d636173742f6c616e65732f3100 00');
export const CARD_VECTOR = hex(
  '0100 71756f72756d636173742f6c616e65732f3100 01 8a88e3dd7409f195fd52db2d3cba5d72' +
    '8a88e3dd7409f195fd52db2d3cba5d72ca6709bf1d94121bf3748801b40f6f5c 9548f6eda81df500d5daa2ca105c845e' +
    '5b06e6606245f0bbed29df64885d9eaca4077a2239e6fc1ff165f4d47198603a' +
    '0ef729ae2e3d2c56e87ec16c08b10de878322cdc8322a8c2f14fa62c1393800e',
);
const GROUP = ['anna', 'ben', 'mal'];
const RATE = { bytesPerSecond: 2 ** 40 };
const JUNK_BYTES = 20_000;

const makerOf = (name, group = GROUP) =>
  cardMaker(
    group.map((one) => fromHex(keyNamed(one).publicKey)),
    keyNamed(name),
  );
export const cardOf = (name, url = 'wss://relay.example/room', group = GROUP) => makerOf(name, group)(url);

/** A connection that sends a card after its name. It returns no marker before `read`, as if its line stood still. */
export async function withCard({ open }, name, card) {
  const client = await open();
  const { socket } = client;
  const self = {
    socket,
    closed: client.closed,
    got: [],
    notices: 0,
    isReading: false,
    markers: [],
    responses: [],
  };
  const pieces = new Pieces();
  const returnMarkers = () => {
    for (const marker of self.markers.splice(0)) socket.send(Buffer.concat([envelope(''), marker]));
  };
  socket.removeAllListeners('message').on('message', (message) => {
    const whole = message[0] === 4 ? pieces.add(message) : message;
    if (whole?.[0] === 1) (whole[1] === 0 ? self.responses : self.got).push(Buffer.from(whole));
    if (message[0] === 5) self.notices += 1;
    if (message[0] === 3) self.markers.push(message);
    if (self.isReading) returnMarkers();
  });
  async function probe() {
    const before = self.responses.length;
    const response = () => self.responses.slice(before).find((one) => !one.includes('/'));
    socket.send(envelope(''));
    await until(() => response() !== undefined || socket.readyState === socket.CLOSED);
    return response() === undefined ? client.closed : response().subarray(2).toString() || 'open';
  }
  function read() {
    self.isReading = true;
    returnMarkers();
  }
  socket.send(envelope(name));
  socket.send(await card);
  return Object.assign(self, { probe, read, outcome: await probe() });
}

export function testLanes(start: Start): void {
  /** Returns how much junk ben reads before the packet that `sender` has sent after all of it. */
  async function junkBefore(ben, flooders, sender, packetsEach = 5, bytes = 10_000) {
    for (const flooder of flooders) {
      for (let count = 0; count < packetsEach; count += 1) flooder.socket.send(envelope('ben', JUNK_BYTES));
      await flooder.probe();
    }
    const packet = Buffer.concat([envelope('ben'), Buffer.alloc(bytes, 'a bid')]);
    sender.socket.send(packet);
    await sender.probe();
    ben.read();
    await until(() => ben.got.some((one) => one.equals(packet)));
    return ben.got.findIndex((one) => one.equals(packet));
  }
  const many = (count, make) => Promise.all(Array.from({ length: count }, (_, at) => make(at)));

  test('the card of the specification gets bundles, a marker, and a place in a full room', async () => {
    const relay = await start({ limits: { connectionsPerRoom: 1 } });
    await relay.join('somebody');
    const anna = await withCard(relay, 'anna', CARD_VECTOR);
    expect([anna.outcome, anna.responses[0]]).toEqual(['open', Buffer.concat([BUNDLE_REQUEST, hex('4000')])]);
    expect(anna.markers.map(({ length }) => length)).toEqual([13]);
  });

  test.each([
    ['without a card', (relay) => relay.join('anna')],
    ['with one key', (relay) => withCard(relay, 'mal', cardOf('mal'))],
    [
      'with one key at many sites',
      (relay, at) => withCard(relay, 'mal', cardOf('mal', `wss://r${at}.example/room`)),
    ],
    ['with keys of their own', (relay, at) => withCard(relay, 'x', cardOf(`x${at}`, undefined, [`x${at}`]))],
    [
      "with anna's card of another relay",
      (relay) => withCard(relay, 'anna', cardOf('anna', 'wss://evil.example/room')),
    ],
    [
      "with anna's cards of other rooms",
      (relay, at) => withCard(relay, 'anna', cardOf('anna', `wss://relay.example/${at}`)),
    ],
    [
      "with anna's card of another group",
      (relay) => withCard(relay, 'anna', cardOf('anna', undefined, ['anna'])),
    ],
    [
      "with anna's key and no valid signature",
      async (relay) => withCard(relay, 'anna', (await cardOf('anna')).fill(0, -8)),
    ],
  ])('20 connections %s together get no more of a line than one member', async (_, connect) => {
    const relay = await start({ limits: { ...RATE, backlogBytes: 500_000 } });
    const [anna, ben] = [
      await withCard(relay, 'anna', cardOf('anna')),
      await withCard(relay, 'ben', cardOf('ben')),
    ];
    expect(await junkBefore(ben, await many(20, (at) => connect(relay, at)), anna, 5, 50_000)).toBeLessThan(
      8,
    );
    expect(await ben.probe()).toBe('backlogBytes');
  });

  test('a reader that lists no key gives each connection a lane', async () => {
    const relay = await start({ limits: RATE });
    const [mal, anna, ben] = [
      await relay.join('mal'),
      await relay.join('anna'),
      await withCard(relay, 'ben', EMPTY_CARD),
    ];
    expect(await junkBefore(ben, [mal], anna, 40)).toBeLessThan(8);
  });

  test('a card that follows an empty one counts', async () => {
    const relay = await start({ limits: RATE });
    const [anna, ben] = [
      await withCard(relay, 'anna', EMPTY_CARD),
      await withCard(relay, 'ben', cardOf('ben')),
    ];
    anna.socket.send(await cardOf('anna'));
    expect(await junkBefore(ben, await many(20, () => relay.join('mal')), anna, 2, 50_000)).toBeLessThan(8);
  });

  test('junk that comes between a name and its card cannot fill the line', async () => {
    const relay = await start({ limits: RATE });
    const [mal, ben] = [await relay.join('mal'), await relay.open()];
    ben.socket.send(envelope('ben'));
    await expect
      .poll(() => {
        mal.socket.send(envelope('ben', 1));
        return ben.packets.length;
      })
      .toBeGreaterThan(0);
    for (let count = 0; count < 20; count += 1) mal.socket.send(envelope('ben', 3_000));
    await mal.probe();
    expect(await ben.probe()).toBe('backlogBytes');
    expect(ben.packets.filter(({ length }) => length > 3_000)).toHaveLength(2);
  });

  test('a probe that only resembles a card comes back unchanged', async () => {
    const { socket } = await (await start()).join('anna');
    const tooMany = Buffer.concat([EMPTY_CARD.subarray(0, -1), Buffer.of(65), Buffer.alloc(65 * 16)]);
    for (const probe of [EMPTY_CARD.subarray(0, -1), CARD_VECTOR.subarray(0, -1), tooMany]) {
      socket.send(probe);
      expect((await once(socket, 'message'))[0]).toEqual(probe);
    }
  });

  test('a full room takes a member, who meets only its group until a seat is free', async () => {
    const relay = await start({ limits: { connectionsPerRoom: 2 } });
    const [ben, stranger] = [await withCard(relay, 'ben', cardOf('ben')), await relay.join('ben')];
    const anna = await withCard(relay, 'anna', cardOf('anna'));
    const foreign = await withCard(relay, 'ben', cardOf('x', undefined, ['x']));
    for (const one of [ben, stranger, foreign]) one.socket.send(envelope('anna', one === ben ? 1 : 2));
    anna.socket.send(envelope('ben', 1));
    for (const one of [anna, ben, stranger, foreign, anna]) await one.probe();
    expect([anna.got, ben.got]).toEqual([[envelope('anna', 1)], [envelope('ben', 1)]]);
    expect([stranger.packets, foreign.got]).toEqual([[], []]);
    ben.socket.close(1000);
    await expect
      .poll(() => {
        anna.socket.send(envelope('ben', 1));
        return stranger.packets.length;
      })
      .toBeGreaterThan(0);
  });

  test('a full room turns away whoever proves no key, and tells those who have sent a card', async () => {
    const relay = await start({ limits: { connectionsPerRoom: 2 } });
    const [ben, plain] = [await withCard(relay, 'ben', cardOf('ben')), await relay.join('plain')];
    const forged = (await cardOf('anna')).fill(0, -8);
    for (const card of [EMPTY_CARD, forged, cardOf('x'), cardOf('anna', 'wss://relay.example/other')])
      expect(await withCard(relay, 'anna', card)).toMatchObject({ outcome: 1013, notices: 1 });
    for (const one of [ben, ben, plain]) await one.probe();
    expect([ben.notices, plain.packets]).toEqual([1, []]);
  });

  test('an extra replaces the one of its key and site, and a key has at most eight', async () => {
    const relay = await start({ limits: { connectionsPerRoom: 1 } });
    await relay.join('somebody');
    const extras = [await withCard(relay, 'anna', cardOf('anna'))];
    for (const site of [0, 0])
      extras.push(await withCard(relay, 'anna', cardOf('anna', `wss://r${site}.example/room`)));
    for (let site = 0; site < 9; site += 1)
      extras.push(await withCard(relay, 'mal', cardOf('mal', `wss://r${site}.example/room`)));
    const outcomes = await Promise.all(extras.map((one) => one.probe()));
    expect(outcomes).toEqual(['open', 1013, 'open', 1013, ...Array(8).fill('open')]);
  });

  /** A relay whose room has these limits, and a way to reach it from the address with a number, or as a text. Number 1 is a /64. */
  async function startCrowded(connectionsPerRoom, extrasPerRoom) {
    const relay = await start({ limits: { connectionsPerRoom, extrasPerRoom }, proxies: ['127.0.0.1'] });
    let host = 0;
    return (number) => {
      host += 1;
      const numbered = number === 1 ? `2001:db8::${host}` : `192.0.2.${number}`;
      const address = typeof number === 'string' ? number : numbered;
      const headers = { 'x-forwarded-for': address, 'cf-connecting-ip': address };
      return { open: () => relay.open('/room', { headers }) };
    };
  }
  const madeUp = (from, name, roster = [name]) => withCard(from, 'x', cardOf(name, undefined, roster));
  const outcomesOf = (all) => Promise.all(all.map((one) => one.probe()));

  test('a room has at most `extrasPerRoom` admitted extras, and tells of those that it turns away', async () => {
    const from = await startCrowded(1, 2);
    const all = [await withCard(from(2), 'x', EMPTY_CARD)];
    for (const name of ['x', 'y', 'z']) all.push(await madeUp(from(2), name));
    expect(await outcomesOf(all)).toEqual(['open', 'open', 'open', 1013]);
    expect(all.map(({ notices }) => notices)).toEqual([1, 1, 1, 1]);
  });

  test('a room has as many extras that have yet to send their card, and the busiest address loses its oldest', async () => {
    const from = await startCrowded(1, 3);
    await withCard(from(2), 'x', EMPTY_CARD);
    const silent = [];
    for (const address of [2, 1, 1, 1, 1]) silent.push(await from(address).open());
    expect([await silent[1].closed, await silent[2].closed]).toEqual([1013, 1013]);
    const anna = await withCard({ open: () => silent[0] }, 'anna', cardOf('anna'));
    expect(anna.outcome).toBe('open');
  });

  test.each([
    ['2001:db8:0:1::1', '2001:0DB8::1:0:0:0:2', 'one address'],
    ['192.0.2.7', '::ffff:192.0.2.7', 'one address'],
    ['::ffff:192.0.2.7', '::ffff:192.0.2.8', 'two'],
    ['no:address', '192.0.2.8', 'two'],
  ])('a full room counts %s and %s as %s', async (first, second, count) => {
    const from = await startCrowded(1, 2);
    await withCard(from(2), 'x', EMPTY_CARD);
    const extras = [];
    for (const address of [first, second, 3]) extras.push(await madeUp(from(address), `x${extras.length}`));
    expect((await outcomesOf(extras)).indexOf(1013)).toBe(count === 'two' ? 2 : 1);
  });

  test('a seat keeps a place for its group, although a rival has all other seats and extras, at many addresses', async () => {
    const from = await startCrowded(2, 8);
    const keys = Array.from({ length: 12 }, (_, at) => `x${at}`);
    await withCard(from(2), 'ben', cardOf('ben'));
    for (const [at, key] of keys.entries()) await madeUp(from(10 + at), key, keys);
    const anna = await withCard(from(2), 'anna', cardOf('anna'));
    for (let site = 0; site < 5; site += 1)
      await withCard(from(30 + site), 'mal', cardOf('mal', `wss://r${site}.example/room`));
    for (const key of keys) await madeUp(from(2), key);
    expect(await anna.probe()).toBe('open');
  });

  test('a group without a seat gets in, although a rival with few addresses has come first', async () => {
    const from = await startCrowded(1, 8);
    const keys = Array.from({ length: 12 }, (_, at) => `x${at}`);
    for (const key of keys) await madeUp(from(1), key, keys);
    const members = [
      await withCard(from(2), 'anna', cardOf('anna')),
      await withCard(from(3), 'ben', cardOf('ben')),
    ];
    for (const key of keys) await madeUp(from(1), key);
    expect(await outcomesOf(members)).toEqual(['open', 'open']);
  });

  test('a transport gets packets of every length whole and in order, also beyond the default limit', async () => {
    const relay = await start({ limits: { ...RATE, packetBytes: 200_000 } });
    const anna = await relay.join('anna');
    const transport = webSocketTransport(`${relay.url}/room`);
    const got = [];
    onTestFinished(transport.listen((packet) => got.push(Buffer.from(packet)), 'ben', makerOf('ben')));
    await until(() => transport.status().connected);
    const packets = [65_565, 1, 65_566, 21_840, 200_000, 21_841, 7].map((bytes) =>
      Buffer.alloc(bytes, `${bytes} `),
    );
    for (const packet of packets) anna.socket.send(Buffer.concat([envelope('ben'), packet]));
    await until(() => got.at(-1)?.length === 7);
    expect(got.map((one, at) => one.equals(packets[at]))).toEqual(packets.map(() => true));
  });

  test('readers that return no marker lose what exceeds `allBacklogBytes`, and others lose nothing', async () => {
    const relay = await start({ limits: { ...RATE, backlogBytes: 2 ** 30, allBacklogBytes: 2 ** 20 } });
    const [anna, deaf] = [await relay.join('anna'), await withCard(relay, 'deaf', EMPTY_CARD)];
    const ben = await withCard(relay, 'ben', EMPTY_CARD);
    for (let count = 0; count < 100; count += 1) anna.socket.send(envelope('deaf', JUNK_BYTES));
    anna.socket.send(envelope('ben', 15_000));
    await anna.probe();
    expect([await deaf.probe(), await ben.probe(), ben.got.length]).toEqual(['allBacklogBytes', 'open', 1]);
  });

  test('what has waited for a reader that is gone no longer counts for `allBacklogBytes`', async () => {
    const relay = await start({ limits: { ...RATE, backlogBytes: 2 ** 30, allBacklogBytes: 2 ** 20 } });
    const anna = await relay.join('anna');
    for (let reader = 0; reader < 4; reader += 1) {
      const deaf = await withCard(relay, 'deaf', EMPTY_CARD);
      for (let count = 0; count < 20; count += 1) anna.socket.send(envelope('deaf', JUNK_BYTES));
      await anna.probe();
      expect(await deaf.probe()).toBe('open');
      if (reader % 2 === 0) deaf.socket.close(1000);
      else deaf.socket.terminate();
      await deaf.closed;
    }
  });
}
