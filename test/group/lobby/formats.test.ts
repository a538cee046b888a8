import { createDecipheriv, createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { fromHex, toHex } from '../../../src/base/bytes.ts';
import { portableCipher } from '../../../src/group/links/cipher.ts';
import { invitationOf, parseInvitation } from '../../../src/group/lobby/invitation.ts';
import {
  decodeMessage,
  encodeMessage,
  openPacket,
  sealPacket,
  signMessage,
} from '../../../src/group/lobby/messages.ts';
import { checkedName, lookalikeOf } from '../../../src/group/lobby/names.ts';
import { checkLobbyOptions, groupOptionsOf } from '../../../src/group/lobby/options.ts';
import { flawOf, rosterOf } from '../../../src/group/lobby/roster.ts';
import { openSeatStore, seatPlace } from '../../../src/group/lobby/seat-store.ts';
import { keyNamed } from '../../../src/keys/key.ts';

const key = keyNamed('host');
const invitation = invitationOf(new Uint8Array(16).fill(7), fromHex(key.publicKey));
const { text } = invitation;
const seats = [{ publicKey: key.publicKey, name: 'Zoë' }];
const list = {
  kind: 'list',
  number: 2,
  phase: 'final',
  seatsMax: 12,
  seats,
  removed: ['ab'.repeat(8)],
  data: '{}',
};
const request = { kind: 'request', ...seats[0], wish: 'sit', stamp: 2 ** 21 + 3, listNumber: 2, tries: 1 };
const beat = { kind: 'beat', stamp: 2 ** 21 + 3, present: [true, false] };
const seal = (signed) =>
  sealPacket(invitation, portableCipher, (length) => new Uint8Array(length).fill(9), signed);
const reasonOf = (call) => {
  try {
    call();
  } catch (error) {
    return error.reason;
  }
};

test('version 1 derives these values', async () => {
  const place = seatPlace(invitation, 'disk', 'tab');
  let file = '';
  const files = { read: async () => undefined, write: async (_, written) => (file = written) };
  const record = { key: { publicKey: '11'.repeat(32), seed: '22'.repeat(32) }, names: ['Zoë'] };
  await openSeatStore({ openStorage: async () => ({ durable: { files } }) }, place, record);
  expect({
    text,
    room: invitation.room,
    place: place.id,
    file,
    roster: rosterOf(invitation, list),
    messages: [request, list, beat].map((message) => toHex(encodeMessage(message))),
    packet: createHash('sha256')
      .update(seal(await signMessage(invitation, key, list)))
      .digest('hex'),
  }).toMatchInlineSnapshot(`
    {
      "file": "quorumcast seat 1
    {"key":{"publicKey":"1111111111111111111111111111111111111111111111111111111111111111","seed":"2222222222222222222222222222222222222222222222222222222222222222"},"names":["Zoë"]}
    7ad25b02f2c881a764ba9a9a0101a4f2b28f22b4d95648d1798d45d31baf6458
    ",
      "messages": [
        "014ba6cc83733ea7335e89a0c2c4b6c6afa09091c4d481d55039d94e90919da2ea010000000000200003000000020100045a6fc3ab",
        "0200000002010c014ba6cc83733ea7335e89a0c2c4b6c6afa09091c4d481d55039d94e90919da2ea00045a6fc3ab01abababababababab00027b7d",
        "030000000000200003020100",
      ],
      "packet": "8dc51e879ce2652486326d3dfea0b5afbe8b1fac62428c80118232fcdb2e44f0",
      "place": "lobby-83c9006a5dafd6205067772313a457fd",
      "room": "39f5d1ac8f4b0ace515714f825655407",
      "roster": {
        "data": "{}",
        "fingerprint": "YMFM-1PPH-70MF-08TN-FRME-XJCX-T2PV-93JM",
        "seats": [
          {
            "member": "19tkfzkwmp0w23he",
            "name": "Zoë",
            "publicKey": "4ba6cc83733ea7335e89a0c2c4b6c6afa09091c4d481d55039d94e90919da2ea",
          },
        ],
      },
      "text": "043ge1r70w3ge1r70w3ge1r70w3mq9pcgdskx9skbt4t1gp4pv3az84gj72d90ena0wxjkmgj6et5tp6a5rsqk4j",
    }
  `);
});

test('a unanimous group has its own fingerprint, and version 2 of the seat', async () => {
  expect(rosterOf(invitation, list, true).fingerprint).toBe('W1XK-JHMX-BVVH-ZPDK-3K9A-XHYQ-7M3F-11W4');
  let file = '';
  const files = { read: async () => undefined, write: async (_, written) => (file = written) };
  const platform = { openStorage: async () => ({ durable: { files } }) };
  const record = { key: { publicKey: '11'.repeat(32), seed: '22'.repeat(32) }, names: [] };
  const store = await openSeatStore(platform, seatPlace(invitation, 'disk', 'tab'), record);
  await store.save({ isConfirmedUnanimous: true });
  expect(file.split('\n')).toEqual([
    'quorumcast seat 2',
    JSON.stringify({ ...record, isConfirmedUnanimous: true }),
    '7e6cd8d9b184a6973dc7955d458539cee1897be315ae1ce4f0da795349360dd5',
    '',
  ]);
});

test("Node's own hash and cipher open a packet as the format page says", async () => {
  const hash = (label, ...parts) =>
    createHash('sha256').update(`quorumcast/lobby/1/${label}\0`).update(Buffer.concat(parts)).digest();
  const signed = await signMessage(invitation, key, beat);
  const packet = seal(signed);
  const head = packet.subarray(0, 17);
  const packetKey = hash('packets', Buffer.from(`01${'07'.repeat(16)}${key.publicKey}`, 'hex'));
  const cipher = createDecipheriv('chacha20-poly1305', hash('packet', packetKey, head), Buffer.alloc(12), {
    authTagLength: 16,
  });
  cipher.setAAD(head, { plaintextLength: 256 }).setAuthTag(packet.subarray(-16));
  const plain = Buffer.concat([cipher.update(packet.subarray(17, -16)), cipher.final()]);
  expect(toHex(plain)).toBe(`004c${toHex(signed)}`.padEnd(512, '0'));
});

test('the group of a list has the highest f, shards and a quota', () => {
  const optionsFor = (count, group) =>
    groupOptionsOf({ storage: 'disk', group }, { seats: Array(count).fill(seats[0]), fingerprint: 'F' }, key);
  expect(optionsFor(3)).toMatchObject({ name: 'lobby F', f: 0, shards: true, quotaBytes: 2 ** 24 });
  expect(optionsFor(9, { quotaBytes: undefined })).toMatchObject({ f: 2, quotaBytes: 2 ** 25 });
  expect(optionsFor(64, { quotaBytes: 2 ** 30 })).toMatchObject({ f: 21, quotaBytes: 2 ** 30 });
});

test('the longest list fits into a packet, and a message that is cut or extended is refused', async () => {
  const longest = {
    ...list,
    seats: Array(64).fill({ publicKey: key.publicKey, name: '🎲'.repeat(32) }),
    removed: Array(64).fill(list.removed[0]),
    data: 'x'.repeat(4_096),
  };
  const packet = seal(await signMessage(invitation, key, longest));
  expect(packet.length).toBe(15_137);
  expect(decodeMessage(openPacket(invitation, portableCipher, packet))).toEqual(longest);
  for (const message of [request, list, beat]) {
    const signed = await signMessage(invitation, key, message);
    expect(decodeMessage(signed)).toEqual(message);
    expect(decodeMessage(Uint8Array.of(...signed, 0))).toBeUndefined();
    for (const end of signed.keys()) expect(decodeMessage(signed.subarray(0, end))).toBeUndefined();
  }
});

test('a list with invalid UTF-8, or with more removed keys than a host keeps, is refused', async () => {
  const signed = await signMessage(invitation, key, list);
  const lastOfData = encodeMessage(list).length - 1;
  expect(decodeMessage(signed.with(lastOfData, 0xff))).toBeUndefined();
  const flawWith = (count) => flawOf(invitation, { ...list, removed: Array(count).fill(list.removed[0]) });
  expect([64, 65].map(flawWith)).toEqual([undefined, 'it is too long']);
});

test('a link survives messengers and mail', () => {
  const [start, end] = [text.slice(0, 40), text.slice(40)];
  const changed = [
    ...['.', ',', ')', '/', ' ', '\u200b', '%E2%80%8B', '?utm_source=mail', '&fbclid=1', '#'].map(
      (tail) => text + tail,
    ),
    ...['\r\n', '\n> ', '=\r\n', '%0A', '%2520', '\u00ad'].map((wrap) => start + wrap + end),
    text.toUpperCase(),
    `%${text.charCodeAt(0).toString(16)}${text.slice(1)}`,
  ];
  for (const fragment of changed)
    expect(parseInvitation(`https://dice.example/play?from=7#${fragment}`).text).toBe(text);
  expect(parseInvitation(text)).toEqual(invitation);
  expect(text).toMatch(/^[0-9a-z]{88}$/);
});

test('an invitation may follow a route or a name in the fragment, but not in the path or the query', () => {
  for (const before of ['/', '/join/', '!/table/7/', 'room=', 'tab=dice&room=', 'join%2F', '/join#'])
    expect(parseInvitation(`https://dice.example/#${before}${text}?from=mail`).text).toBe(text);
  for (const link of [
    `https://dice.example/join/${text}`,
    `/?room=${text}#top`,
    `#/join/${text.slice(0, -1)}`,
  ])
    expect(reasonOf(() => parseInvitation(link))).toBe('damaged-link');
});

test('a link with any wrong, missing or swapped character is refused as damaged', () => {
  const damaged = [...text].flatMap((character, at) => [
    ...[...'0oz'].map((other) => text.slice(0, at) + other + text.slice(at + 1)),
    text.slice(0, at),
    text.slice(0, at) + text.slice(at + 1),
    text.slice(0, at) + (text[at + 1] ?? '') + character + text.slice(at + 2),
  ]);
  // With %23 the secret has gone to the server.
  damaged.push(
    'https://dice.example/#',
    'https://dice.example/',
    `https://dice.example/%23${text}`,
    undefined,
  );
  const reasons = damaged.filter((one) => one !== text).map((one) => reasonOf(() => parseInvitation(one)));
  expect(new Set(reasons)).toEqual(new Set(['damaged-link']));
});

test('hints lead on from a link that has shown its secret, and from `renew` in the wrong option', () => {
  const hinting = (part) => expect.objectContaining({ hint: expect.stringContaining(part) });
  expect(() => parseInvitation(`https://dice.example/%23${text}`)).toThrow(hinting('a new invitation'));
  expect(() => parseInvitation(text.slice(1))).toThrow(hinting('the whole link'));
  const relay = { href: 'ws://127.0.0.1/', renew: (href) => href };
  expect(() => checkLobbyOptions({ invitation: text, storage: 'memory', relay })).toThrow(
    hinting('`transport`'),
  );
});

test('a name is any short text that can be seen', () => {
  for (const name of [
    'Zoë',
    '李明',
    'محمد',
    'می\u200cخواهم',
    '👩\u200d👩\u200d👧',
    '<b>',
    '__proto__',
    'x'.repeat(32),
  ])
    expect(checkedName(name)).toBe(name);
  expect(checkedName(' Zoe\u0308 \t B\u200e')).toBe('Zoë B');
  for (const pasted of ['\u202aAnna\u202c', '\u2068Anna\u2069', 'An\u00adna', '\u061cAnna'])
    expect(checkedName(pasted)).toBe('Anna');
  for (const name of [
    '',
    '  ',
    '\u2800',
    '\u3164',
    '\u0301',
    'a\u202eb',
    'a\u0007',
    '\ud800',
    'x'.repeat(33),
    7,
  ])
    expect(reasonOf(() => checkedName(name))).toBe('invalid-name');
});

test('names that read alike are found', () => {
  const isAlike = ([one, other]) => lookalikeOf(one, 'a', [{ publicKey: 'b', name: other }]) !== undefined;
  const alike = [
    'Anna anna',
    'Anna Аnnа',
    'Zoë Zoe',
    'Ian lan',
    'B0B Bob',
    'Arnie Amie',
    'Ｂｅｎ Ben',
    'ΝΙΚ NIK',
    'Нина нина',
    "O'Brien O’Brien",
    'Ann-Marie Ann\u2011Marie',
    'Ann-Marie Ann–Marie',
    'Cleo \u03f9leo',
    'Alice Ali\u03f2e',
    "O'Brien O´Brien",
    "O'Brien OʻBrien",
    'José Jose´',
    'Νίκος Νίκο\u03f2',
    'Strauß STRAUSS',
    'Łukasz Lukasz',
    'Søren Soren',
    'Đana Dana',
    'Νίκος Νίκοσ',
    'Νίκος ΝΙΚΟΣ',
    'Пётр \u03a0ётр',
    'Гена \u0393ена',
    'Max \u03faax',
    'Fay \u03dcay',
    'Ben Ben\u{1d159}',
    'Ben Ben\ufffc',
    'كريم کریم',
  ];
  const distinct = [
    'Anna Anne',
    'Ben Ben2',
    '李明 李朋',
    'राम रमा',
    'Нина Nina',
    'Σ. Ο.',
    'Σ. O.',
    'ΓΙΑ RIA',
    'Гена Rena',
  ];
  expect([...alike, ...distinct].filter((pair) => isAlike(pair.split(' ')))).toEqual(alike);
});

test.each([
  ['Tom', 'T\u1d0fm'],
  ['TOM', 't\u1d0f\u0301m'],
  ['Rosa', 'Ro\ua731a'],
  ['Eva', 'E\u1d20a'],
  ['Owen', 'O\u1d21en'],
  ['Greta', '\u050creta'],
  ['Carl', 'Ca\u0433l'],
  ['Amie', 'A\u0433nie'],
  ['Caesar', 'C\u00e6sar'],
  ['Olaf', 'Ola\u017f'],
])('%s and %s get no two seats, but may keep those that a host of 0.7.0 has given them', (name, other) => {
  const both = [
    { publicKey: key.publicKey, name },
    { publicKey: keyNamed('guest').publicKey, name: other },
  ];
  for (const [seat, next] of [both, both.toReversed()]) {
    expect(lookalikeOf(next.name, next.publicKey, [seat])).toBe(seat.name);
    expect(lookalikeOf(next.name, next.publicKey, both)).toBeUndefined();
  }
  expect(flawOf(invitation, { ...list, seatsMax: 2, seats: both })).toBeUndefined();
});
