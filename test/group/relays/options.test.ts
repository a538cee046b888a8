// src/group/lobby/relays.ts and src/group/transports/combine.ts
import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { QuorumcastError } from '../../../src/base/quorumcast-error.ts';
import { invitationOf } from '../../../src/group/lobby/invitation.ts';
import { checkRelays, transportsFor } from '../../../src/group/lobby/relays.ts';
import { combineTransports } from '../../../src/group/transports/combine.ts';
import { createMemoryRelay, generateKey, joinGroup } from '../../../src/group.ts';
import { joinLobby } from '../../../src/lobby.ts';

const invitation = invitationOf(new Uint8Array(16).fill(7), new Uint8Array(32).fill(8));
const transport = createMemoryRelay;
const named = (count) => Array.from({ length: count }, (_, at) => ({ name: `r${at}`, transport }));
const idle = (more) => ({ send() {}, listen: () => () => {}, ...more });
const fail = () => {
  throw new Error('broken');
};

test('no relay can compute the rooms at another: version 1 derives them from the secret and the name', () => {
  const rooms = [];
  const noting = (room) => rooms.push(room) && idle();
  const relays = ['a.example/pool', 'zoë'].map((name) => ({ name, transport: noting }));
  transportsFor({ transport: noting, relays }, invitation, '');
  const bySpecification = ({ name }) =>
    createHash('sha256')
      .update('quorumcast/lobby/1/relay-room\0')
      .update(invitation.packetKey)
      .update(name)
      .digest('hex')
      .slice(0, 32);
  expect(rooms).toEqual([invitation.room, ...relays.map(bySpecification)]);
  expect(rooms.slice(1)).toMatchInlineSnapshot(`
    [
      "40552596474e253fa52a469c021a393e",
      "02873ac61a91df31341380023710fe1c",
    ]
  `);
});

test('two relays that differ only in their port have different names', () => {
  expect(() => checkRelays({ relays: ['ws://127.0.0.1:1/', 'ws://127.0.0.1:2/'] })).not.toThrow();
});

test.each([
  ['an empty list', { relays: [] }, 'at least one'],
  ['an empty list beside a transport', { transport, relays: [] }, 'at least one'],
  ['a text', { relays: 'ws://127.0.0.1/' }, 'must be a list'],
  ['nine', { relays: named(9) }, 'at most 8 relays, not 9'],
  ['eight beside a transport', { transport, relays: named(8) }, 'at most 8 relays, not 9'],
  ['one name twice', { relays: [...named(2), ...named(1)] }, '`relays[2]` has the same name'],
  [
    'one host and path twice',
    { relays: ['ws://127.0.0.1:80/a/?token=SECRET', 'ws://127.0.0.1/a'] },
    'same name',
  ],
  ['HTTP', { relays: ['ws://127.0.0.1/', 'http://127.0.0.1/?token=SECRET'] }, '`relays[1]`: the address'],
  [
    'no scheme',
    { transport, relays: ['relay.example'] },
    '`relays[0]`: the address of a relay must be a ws: or wss:',
  ],
  ['a fragment', { relays: ['ws://127.0.0.1/?token=SECRET#'] }, 'without a fragment'],
  ['a hole', { relays: new Array(1) }, '`relays[0]`: each of `relays`'],
  ['`renew`', { relays: [{ href: 'ws://127.0.0.1/', renew: String }] }, 'each of `relays`'],
  ['no name', { relays: [...named(2), { name: '', transport }] }, '`relays[2]`: each of `relays`'],
  ['no function', { relays: [{ name: 'b', transport: transport() }] }, 'each of `relays`'],
  [
    'a function that returns no transport',
    { transport, relays: [...named(1), { name: 'b', transport: String }] },
    '`relays[1].transport` must return',
  ],
])('joinLobby refuses as relays: %s', async (_, options, words) => {
  const error = await joinLobby({ invitation: invitation.text, storage: 'memory', ...options }).catch(
    (error) => error,
  );
  expect(error).toMatchObject({ code: 'ERR_CONFIG', message: expect.stringContaining(words) });
  expect(error.message).not.toContain('SECRET');
});

describe('joinGroup', () => {
  const key = generateKey();
  const join = (more) =>
    joinGroup({
      name: 'one',
      members: { a: key.publicKey },
      key,
      unanimous: true,
      transport: idle(),
      storage: 'memory',
      quotaBytes: Number.POSITIVE_INFINITY,
      payloadBytes: 2 ** 20,
      ...more,
    });
  const down = (reason) => idle({ status: () => ({ connected: false, reason }) });
  async function statusWith(more) {
    const group = await join(more);
    const status = group.status();
    await group.close();
    return status;
  }

  test.each([
    [idle()],
    [[null]],
    [[idle({ listen: async () => () => {} })]],
    [Array.from({ length: 8 }, idle)],
  ])('refuses invalid moreTransports %#', (moreTransports) =>
    expect(join({ moreTransports })).rejects.toMatchObject({ code: 'ERR_CONFIG' }),
  );

  test('shows each transport, and blames the network only if all are down', async () => {
    expect(await statusWith({})).not.toHaveProperty('transports');
    expect(await statusWith({ moreTransports: [down('gone')] })).toMatchObject({
      reasons: [],
      transports: [
        { connected: true, reason: '' },
        { connected: false, reason: 'gone' },
      ],
    });
    const { reasons } = await statusWith({ transport: down('full'), moreTransports: [down('gone')] });
    expect(reasons).toEqual(['the transport is not connected: full; gone']);
  });
});

describe('of several transports', () => {
  test('one that throws, rejects or takes the buffer does not affect the others', async () => {
    const sent = [];
    const transfer = (_, packet) => void structuredClone(packet, { transfer: [packet.buffer] });
    const sends = [fail, async () => fail(), transfer, (_, packet) => sent.push(...packet)];
    const network = combineTransports(sends.map((send) => idle({ send })));
    await network.send('b', Uint8Array.of(1, 2));
    expect(sent).toEqual([1, 2]);
    expect(network.status().transports.map(({ reason }) => reason)).toEqual([
      'it cannot send: broken',
      'it cannot send: broken',
      '',
      '',
    ]);
  });

  test('none can choose the number under which its packets arrive', () => {
    const numbers = [];
    const pushy = idle({ listen: (onPacket) => onPacket(Uint8Array.of(1), 0) ?? (() => {}) });
    combineTransports([pushy, pushy]).listen((_, via) => void numbers.push(via), 'a');
    expect(numbers).toEqual([0, 1]);
  });

  test('all stop, although one fails to start or to stop', () => {
    const stops = [];
    const counted = idle({ listen: () => () => stops.push(1) });
    expect(() => combineTransports([counted, idle({ listen: fail })]).listen(fail, 'a')).toThrow('broken');
    expect(combineTransports([counted, idle({ listen: () => fail }), counted]).listen(fail, 'a')).toThrow(
      'broken',
    );
    expect(stops).toHaveLength(3);
  });

  test.each([0, 1])(
    'number %i counts as down if the browser forbids it, and only all together fail',
    (at) => {
      const forbidden = idle({
        listen() {
          throw new QuorumcastError('ERR_CONFIG', 'forbidden');
        },
      });
      const network = combineTransports([idle(), idle()].with(at, forbidden));
      network.listen(fail, 'a');
      expect(network.status().connected).toBe(true);
      expect(network.status().transports[at]).toEqual({ connected: false, reason: 'forbidden' });
      expect(() => combineTransports([forbidden, forbidden]).listen(fail, 'a')).toThrow('forbidden');
    },
  );
});
