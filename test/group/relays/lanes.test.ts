// The page's side of a relay's lanes, with the real relay on loopback.
import { expect, onTestFinished, test } from 'vitest';
import { fromHex } from '../../../src/base/bytes.ts';
import { decodeCard } from '../../../src/base/codec/lanes.ts';
import { portableCrypto } from '../../../src/base/crypto/ed25519.ts';
import { cardMaker } from '../../../src/group/transports/card.ts';
import { networkOf } from '../../../src/group/transports/combine.ts';
import { Pieces } from '../../../src/group/transports/pieces.ts';
import { joinGroup, webSocketTransport } from '../../../src/group.ts';
import { keyNamed } from '../../../src/keys/key.ts';
import { createInvitation, joinLobby } from '../../../src/lobby.ts';
import { startRelay } from '../../../src/relay.ts';
import { temporaryFolder } from '../../kit/folder.ts';
import { until } from '../../kit/until.ts';
import { clientsOf } from '../../relay/clients.ts';
import { CARD_VECTOR, cardOf, hex } from '../../relay/lanes.ts';

/** A relay whose rooms have one seat. */
async function tinyRelay() {
  const relay = await startRelay({ limits: { connectionsPerRoom: 1 } });
  onTestFinished(relay.close);
  return { ...relay, fill: (room = 'room') => clientsOf(relay.url).join('junk', `/${room}`) };
}

test('a card is that of the specification, whatever the token', async () => {
  const pair = portableCrypto.keyPair(new Uint8Array(32).fill(1));
  const key = { publicKey: Buffer.from(pair.publicKey).toString('hex'), sign: pair.sign };
  const card = await cardMaker([pair.publicKey], key)('wss://relay.example/room?token=1');
  expect(Buffer.from(card)).toEqual(CARD_VECTOR);
});

test('a card that is longer than the packets of its group names nobody', async () => {
  const keys = Array.from({ length: 24 }, (_, at) => fromHex(keyNamed(`${at}`).publicKey));
  const cards = [keys.slice(0, 23), keys].map((some) => cardMaker(some, keyNamed('0'), 512)('ws://a/b'));
  expect((await Promise.all(cards)).map((card) => decodeCard(card).roster.length)).toEqual([23 * 16, 0]);
});

test('pieces are joined by lane, and a relay cannot make a page keep more than an envelope in each', () => {
  const pieces = new Pieces();
  const add = (lane, flags, bytes) =>
    pieces.add(Buffer.concat([Buffer.of(4, lane, flags), Buffer.alloc(bytes)]))?.length;
  expect([add(7, 1, 3_000), add(8, 1, 4_000), add(8, 1, 5_000), add(8, 2, 1)].at(-1)).toBe(5_001);
  expect([...pieces.add(hex('04 07 02 0809')).subarray(2_999)]).toEqual([0, 8, 9]);
  const invalid = [add(7, 2, 1), add(1, 1, 65_570), add(1, 2, 1), add(2, 1, 2_729), add(2, 2, 1)];
  expect(invalid.filter((bytes) => bytes !== undefined)).toEqual([]);
});

const wrapped = (inner) => ({ send: inner.send, listen: (onPacket, self) => inner.listen(onPacket, self) });

test.each([
  ['their transport', (transport) => ({ transport })],
  ['a wrapper that passes on two arguments', (transport) => ({ transport: wrapped(transport) })],
  [
    'a second transport',
    (one) => ({ transport: { send() {}, listen: () => () => {} }, moreTransports: [one] }),
  ],
])('members meet in a full room through %s', async (_, optionsOf) => {
  const { url, fill } = await tinyRelay();
  await fill();
  const members = Object.fromEntries(['anna', 'ben'].map((name) => [name, keyNamed(name).publicKey]));
  const common = {
    name: 'table',
    members,
    storage: 'memory',
    unanimous: true,
    payloadBytes: 3_000,
    quotaBytes: 2 ** 20,
  };
  const groups = await Promise.all(
    ['anna', 'ben'].map((name) =>
      joinGroup({ ...common, key: keyNamed(name), ...optionsOf(webSocketTransport(`${url}/room`)) }),
    ),
  );
  onTestFinished(() => Promise.all(groups.map((group) => group.close())));
  await until(() => groups.every((group) => group.status().state === 'ready'));
});

test('a slow key signs once, and gets into a full room at a later attempt', async () => {
  const { url, fill } = await tinyRelay();
  await fill();
  const transport = webSocketTransport(`${url}/room`);
  let calls = 0;
  async function cardFor() {
    calls += 1;
    await until(() => transport.status().reason.includes('1013'));
    return cardOf('anna');
  }
  onTestFinished(transport.listen(() => {}, 'anna', cardFor));
  await until(() => transport.status().connected);
  expect([calls, transport.status()]).toEqual([1, { connected: true, reason: '' }]);
});

test('the host returns to its full lobby, and a guest learns why it cannot enter', async () => {
  const { url, fill } = await tinyRelay();
  const storage = temporaryFolder();
  const invitation = await createInvitation({ storage });
  const rooms = [];
  const common = { invitation, confirm: () => true, group: { payloadBytes: 3_000 } };
  const nowhere = (room) => rooms.push(room) && { send() {}, listen: () => () => {} };
  await (await joinLobby({ ...common, storage, name: 'Anna', transport: nowhere })).close();
  await fill(rooms[0]);
  const transports = [];
  const transport = (room) => transports[transports.push(webSocketTransport(`${url}/${room}`)) - 1];
  const host = await joinLobby({ ...common, storage, transport });
  const guest = await joinLobby({ ...common, storage: 'memory', name: 'Ben', transport });
  onTestFinished(() => Promise.all([host.close(), guest.close()]));
  await until(() => transports[0].status().connected && guest.status().isRoomFull);
  expect(guest.status().reason).toContain('new invitation');
});

test.each([
  [['full'], true],
  [['full', 'down'], true],
  [['full', 'up'], undefined],
  [['down', 'down'], undefined],
])('with relays that are %j, `isRoomFull` is %s', (states, expected) => {
  const [transport, ...moreTransports] = states.map((state) => ({
    send() {},
    listen: () => () => {},
    status: () => ({
      connected: state !== 'down',
      reason: '',
      ...(state === 'full' && { limit: 'connectionsPerRoom' }),
    }),
  }));
  expect(networkOf({ transport, moreTransports }).status().isRoomFull).toBe(expected);
});
