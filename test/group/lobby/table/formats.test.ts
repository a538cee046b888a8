import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { fromHex, toHex } from '../../../../src/base/bytes.ts';
import { Prng } from '../../../../src/base/prng.ts';
import { invitationOf } from '../../../../src/group/lobby/invitation.ts';
import { openSeatStore, seatPlace } from '../../../../src/group/lobby/seat-store.ts';
import {
  decodeCertificate,
  encodeCertificate,
  statementOf,
} from '../../../../src/group/lobby/table/certificate.ts';
import { Door } from '../../../../src/group/lobby/table/door.ts';
import { codeOf, decodeHello, signHello } from '../../../../src/group/lobby/table/hello.ts';
import { decodeTableMessage, encodeTableMessage } from '../../../../src/group/lobby/table/messages.ts';
import { hashOfResult } from '../../../../src/group/lobby/table/result.ts';
import { groupRosterOf, listOf, NOBODY, roomsFor } from '../../../../src/group/lobby/table/sitting.ts';
import { storageIdOf } from '../../../../src/group/lobby/table/sitting-group.ts';
import { TableStore } from '../../../../src/group/lobby/table/table-store.ts';
import { PLATFORM } from '../../../../src/group/platforms/node.ts';
import { keyNamed } from '../../../../src/keys/key.ts';

const key = keyNamed('host');
const invitation = invitationOf(new Uint8Array(16).fill(7), fromHex(key.publicKey));
const zoe = { publicKey: key.publicKey, name: 'Zoë' };
const sitting = {
  number: 3,
  games: 1,
  isChange: true,
  origin: 'ab'.repeat(20),
  seatsMax: 12,
  unanimousUpTo: 3,
  payloadBytes: 3_000,
  seats: [{ ...zoe, isAwaited: false, isLeaving: true }],
  data: 'd',
  result: '[1]',
};
const certificate = { sitting, signatures: [{ at: 2, signature: new Uint8Array(64).fill(5) }] };
const MESSAGES = [
  { kind: 'votes', votes: [zoe, { publicKey: NOBODY, name: 'B' }] },
  { kind: 'farewell' },
  { kind: 'answer', rollCall: 2 },
  { kind: 'choice', plays: true },
  { kind: 'begin' },
  { kind: 'returned', hash: 'cd'.repeat(32) },
  { kind: 'signed', signature: new Uint8Array(64).fill(5) },
];
const LONGEST_NAME = '𝒜'.repeat(32);
const sha256 = (...parts) =>
  createHash('sha256')
    .update(Buffer.concat(parts.map((part) => Buffer.from(part))))
    .digest();

/** Returns an open door, with the packets that it sends and the certificates that it receives. */
function openDoor() {
  const seen = { packets: [], certificates: [], rooms: [] };
  const transport = (room) => ({
    send: (_, packet) => seen.packets.push(packet),
    listen(onPacket) {
      Object.assign(seen, { onPacket, rooms: [room] });
      return () => {};
    },
  });
  const door = new Door({ transport }, invitation, {
    ...PLATFORM,
    random: (length) => new Uint8Array(length).fill(9),
  });
  const onCertificate = async (one) => void seen.certificates.push(one);
  door.open({ isPaused: () => false, onHello: async () => {}, onCertificate });
  return { door, seen };
}

test('version 1 derives these values', async () => {
  const { door, seen } = openDoor();
  door.show(certificate);
  const { fingerprint } = groupRosterOf(invitation, { ...sitting, isChange: false });
  expect({
    certificate: toHex(encodeCertificate(certificate)),
    statement: toHex(sha256(statementOf(invitation, sitting))),
    list: listOf(invitation, sitting),
    group: fingerprint,
    rooms: [...seen.rooms, roomsFor(invitation, fingerprint).room],
    storage: storageIdOf({ options: { storage: 'disk' }, invitation, store: { seat: { key } } }, sitting),
    code: codeOf(invitation, zoe),
    result: hashOfResult('[1]'),
    hello: toHex(await signHello(invitation, key, { kind: 'knock', name: 'Zoë' })),
    packet: toHex(sha256(seen.packets[0])),
    messages: MESSAGES.map((message) => toHex(encodeTableMessage(message))),
  }).toMatchInlineSnapshot(`
    {
      "certificate": "01000000030000000101abababababababababababababababababababab0c0300000bb8014ba6cc83733ea7335e89a0c2c4b6c6afa09091c4d481d55039d94e90919da2ea00045a6fc3ab0200016400035b315d010205050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505",
      "code": "SR0Q-GJ5A-J67R-TDRY",
      "group": "K64V-G619-S5WQ-2SS7-7G4H-XK6T-8R5D-WRZP",
      "hello": "01000000004ba6cc83733ea7335e89a0c2c4b6c6afa09091c4d481d55039d94e90919da2ea00045a6fc3ab3e8cc164e5d07102b302b98bcc389c0b5be5146a3d2033be32670c1becdb119d6715b19bdec504f9ef377c90fd22b0e6f38083d60189d79aa9a6000cd922de0a",
      "list": {
        "data": "d",
        "fingerprint": "CS8E-QWZ9-RQYC-RPA6-KNQS-89W6-7QF0-7CH1",
        "seats": [
          {
            "member": "nhedb5hfhgfck1a4",
            "name": "Zoë",
            "publicKey": "4ba6cc83733ea7335e89a0c2c4b6c6afa09091c4d481d55039d94e90919da2ea",
          },
        ],
        "unanimous": true,
      },
      "messages": [
        "ff71756f72756dfe850101024ba6cc83733ea7335e89a0c2c4b6c6afa09091c4d481d55039d94e90919da2ea00045a6fc3ab0000000000000000000000000000000000000000000000000000000000000000000142",
        "ff71756f72756dfe850102",
        "ff71756f72756dfe85010302",
        "ff71756f72756dfe85010401",
        "ff71756f72756dfe850105",
        "ff71756f72756dfe850106cdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcd",
        "ff71756f72756dfe85010705050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505",
      ],
      "packet": "390f45b9e09416935542600af9e4f24d6d2ea8c3504aaaf77238626d20a22e26",
      "result": "814b1c5b244a2d20e184aa7f83c99774bfedd4955a287d2f112bf31cff376349",
      "rooms": [
        "49df603ee186604f62e4f640afd1884f",
        "e303a156410504a023b44698099e09c0",
      ],
      "statement": "fb998eb37981cb1ce398e1d3dff984c4ba1f1230e0cecc83801691154013e857",
      "storage": "nhedb5hfhgfck1a4-a31d5a0ecdb82976",
    }
  `);
});

test('the seat of a table has version 3', async () => {
  let file = '';
  const files = { read: async () => undefined, write: async (_, written) => (file = written) };
  const record = { key: { publicKey: '11'.repeat(32), seed: '22'.repeat(32) }, names: [] };
  const platform = { openStorage: async () => ({ durable: { files } }) };
  const store = new TableStore(
    await openSeatStore(platform, seatPlace(invitation, 'disk', 'tab'), record),
    () => {},
  );
  const votes = [{ ...zoe, isForAbsence: false, atMs: 5 }];
  await store.save({
    kept: [certificate],
    isConfirmed: true,
    votes,
    choice: { games: 1, plays: true },
    stale: ['old'],
  });
  expect(file).toMatchInlineSnapshot(`
    "quorumcast seat 3
    {"key":{"publicKey":"1111111111111111111111111111111111111111111111111111111111111111","seed":"2222222222222222222222222222222222222222222222222222222222222222"},"names":[],"table":{"kept":["01000000030000000101abababababababababababababababababababab0c0300000bb8014ba6cc83733ea7335e89a0c2c4b6c6afa09091c4d481d55039d94e90919da2ea00045a6fc3ab0200016400035b315d010205050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505050505"],"isConfirmed":true,"isLeaving":false,"votes":[{"publicKey":"4ba6cc83733ea7335e89a0c2c4b6c6afa09091c4d481d55039d94e90919da2ea","name":"Zoë","isForAbsence":false,"atMs":5}],"stale":["old"],"choice":{"games":1,"plays":true}}}
    2946ea828bb030467fb65f4b84ce6e590fe9155f0903bad1edf632c15993077a
    "
  `);
});

test.each([
  [{ kind: 'request' }, `0100000000${key.publicKey}0000`],
  [{ kind: 'progress', number: 7 }, `0100000007${key.publicKey}0000`],
  [{ kind: 'farewell' }, `03${key.publicKey}`],
  [
    { kind: 'receipt', listNumber: 7, leaver: 'ab'.repeat(32), isFinal: true },
    `04${key.publicKey}00000007${'ab'.repeat(32)}01`,
  ],
  [{ kind: 'confirming', listNumber: 7 }, `05${key.publicKey}00000007`],
  [{ kind: 'refusal', subject: 'SR0Q' }, `0701${key.publicKey}000453523051`],
])(
  'the hello %o has these bytes and their signature, and no other bytes read as it',
  async (greeting, hex) => {
    const signed = await signHello(invitation, key, greeting);
    const statement = Buffer.concat([Buffer.from('quorumcast/table-hello/1\0'), invitation.id, fromHex(hex)]);
    expect(toHex(signed)).toBe(hex + toHex(await key.sign(statement)));
    const hello = { ...greeting, publicKey: key.publicKey };
    expect([decodeHello(signed), decodeHello(Uint8Array.of(...signed, 0))]).toEqual([hello, undefined]);
    for (const at of fromHex(hex).keys()) {
      expect(decodeHello(signed.subarray(0, at))).toBeUndefined();
      expect(decodeHello(signed.with(at, signed[at] ^ 2))).not.toEqual(hello);
    }
  },
);

test('news has these bytes', () => {
  const [message, prefix] = [
    { kind: 'news', text: '{}' },
    toHex(encodeTableMessage({ kind: 'begin' })).slice(0, -2),
  ];
  expect(toHex(encodeTableMessage(message))).toBe(`${prefix}0800027b7d`);
  expect(decodeTableMessage(fromHex(`${prefix}0800027b7d`))).toEqual(message);
});

test("Node's own hash gives the fingerprint as the format page says", () => {
  const encoded = encodeCertificate({ sitting, signatures: [] }).subarray(0, -1);
  const hash = sha256('quorumcast/lobby/1/table-sitting\0', invitation.id, encoded).subarray(0, 20);
  const next = { ...sitting, isChange: false, origin: toHex(hash) };
  expect(listOf(invitation, next).fingerprint).toBe(listOf(invitation, sitting).fingerprint);
});

test('each encoding reads back, and a changed one is refused or reads as something else', async () => {
  const prng = new Prng(1);
  for (const [bytes, decode, value] of [
    [encodeCertificate(certificate), decodeCertificate, certificate],
    ...MESSAGES.map((message) => [encodeTableMessage(message), decodeTableMessage, message]),
  ]) {
    expect(decode(bytes)).toEqual(value);
    expect(decode(Uint8Array.of(...bytes, 0))).toBeUndefined();
    for (const at of bytes.keys()) {
      expect(decode(bytes.subarray(0, at))).toBeUndefined();
      expect(decode(bytes.with(at, bytes[at] ^ (1 + prng.below(255))))).not.toEqual(value);
    }
  }
  expect(decodeCertificate(encodeCertificate(certificate).with(0, 2))).toBeUndefined();
  expect(decodeHello(await signHello(invitation, key, { kind: 'knock', name: LONGEST_NAME }))).toEqual({
    ...zoe,
    name: LONGEST_NAME,
    kind: 'knock',
  });
  expect(
    decodeHello(await signHello(invitation, key, { kind: 'knock', name: `${LONGEST_NAME}x` })),
  ).toBeUndefined();
});

test('the longest certificate fits a packet, and the longest votes the smallest `payloadBytes`', async () => {
  const seats = Array(32).fill({ ...sitting.seats[0], name: LONGEST_NAME });
  const text = 'x'.repeat(4_096);
  const longest = {
    sitting: { ...sitting, seats, data: text, result: text },
    signatures: Array(32).fill(certificate.signatures[0]),
  };
  const { door, seen } = openDoor();
  door.show(longest);
  seen.onPacket(seen.packets[0]);
  await expect.poll(() => seen.certificates).toEqual([longest]);
  expect(encodeTableMessage({ kind: 'votes', votes: seats.slice(0, 6) }).length).toBeLessThanOrEqual(1_024);
  expect(decodeTableMessage(encodeTableMessage({ kind: 'votes', votes: seats.slice(0, 7) }))).toBeUndefined();
});
