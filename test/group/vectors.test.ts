// What groups derive, sign and encrypt, as 0.6.0 computes it. Peers and storage depend on these bytes: never change them.
import { describe, expect, test } from 'vitest';
import { toHex } from '../../src/base/bytes.ts';
import { portableCrypto } from '../../src/base/crypto/ed25519.ts';
import { portableCipher } from '../../src/group/links/cipher.ts';
import { Handshakes } from '../../src/group/links/handshakes.ts';
import { exchangeKeyOf } from '../../src/group/links/noise.ts';
import { decodeHandshake, encodeIntroduction } from '../../src/group/links/packet.ts';
import { Session } from '../../src/group/links/session.ts';
import { Uplink } from '../../src/group/links/uplink.ts';
import { planOf } from '../../src/group/member/definition.ts';
import { MessageKeys } from '../../src/group/member/message-keys.ts';
import { PrivateMessages } from '../../src/group/member/private-messages.ts';
import { fastestCipher } from '../../src/group/platforms/node-ciphers.ts';

const filled = (byte: number, length = 32) => new Uint8Array(length).fill(byte);
const TEXT = new TextEncoder().encode('between us');
const SIGNERS = [1, 2, 3, 4].map((byte) => portableCrypto.keyPair(filled(byte)));
const MESSAGE_KEYS = [0x10, 0x11].map((byte) => exchangeKeyOf(filled(byte)));

/** The members are not in the order of their names, and the group's name is not ASCII. */
function groupWith(options = {}) {
  const members = Object.fromEntries(
    ['dan', 'anna', 'cleo', 'ben'].map((name, i) => [name, toHex(SIGNERS[i].publicKey)]),
  );
  const key = { publicKey: members.dan, sign: SIGNERS[0].sign };
  return planOf('joinGroup', { name: 'café', members, key, ...options }).cluster;
}

const { digest } = groupWith();

test('the digest of a group, with the defaults and without, and the part that names its storage', () => {
  expect(toHex(digest)).toBe('493be0f536be815f20ce024308026dfe2c657ef08466d24ec12597851893ebb2');
  expect(groupWith().shortDigest).toBe('493be0f536be815f');
  expect(toHex(groupWith({ f: 0, payloadBytes: 2_000 }).digest)).toBe(
    '01e23840fa7d22665efc8d3681a993d0fdeb1d8d32c3daccef8162047d3c1573',
  );
});

test('the digest of a unanimous group, as 0.9.0 computes it', () => {
  for (const more of [{}, { f: 0 }])
    expect(toHex(groupWith({ unanimous: true, ...more }).digest)).toBe(
      '2a845970d1479f2c11914ff4bf856797c5c562078f46a1bd833bfc41c48c598e',
    );
  expect(groupWith({ unanimous: false }).digest).toEqual(digest);
});

test('the file message-keys', async () => {
  const stored = new Map();
  const files = {
    read: async (name) => stored.get(name),
    write: async (name, text) => stored.set(name, text),
  };
  const keys = await MessageKeys.open({ files, digest, self: 0, isNew: true, random: () => filled(0x10) });
  keys.learn(2, MESSAGE_KEYS[1].publicKey);
  await keys.idle();
  expect(stored.get('message-keys').split('\n')).toEqual([
    'quorumcast message-keys 1',
    '1010101010101010101010101010101010101010101010101010101010101010',
    '',
    '7b4e909bbe7ffe44c465a220037d608ee35897d31ef972f07f74892cb0f73f13',
    '8f5b8b01e72c9e5d7f71469ccfb138ff787b6e4c444ac50056f3700551fceb83',
    '',
  ]);
});

describe.each([
  ['portable', portableCipher],
  ['fastest', fastestCipher()],
])('with the %s cipher', (_, cipher) => {
  /** One side of a link between the first two signers. `next` resolves to the next packet that it sends. */
  function sideOf(self: number, group = groupWith()) {
    const side = { keys: undefined, wake: () => {}, sent: [] };
    const context = {
      cipher,
      digest: group.digest,
      settings: group.settings,
      publicKey: SIGNERS[self].publicKey,
      staticKey: exchangeKeyOf(filled(0x20 + self)),
      introduction: encodeIntroduction({
        wireVersion: 13,
        logId: filled(0x30 + self, 16),
        messageKey: MESSAGE_KEYS[self].publicKey,
      }),
      sign: async (statement) => SIGNERS[self].sign(statement),
      random: (length) => filled(0x40 + self, length),
      wallMs: () => 1_700_000_000_000,
    };
    const handshakes = new Handshakes(context, {
      peerKey: SIGNERS[1 - self].publicKey,
      isLeader: self === 0,
      transmit: (packet) => side.sent.push(packet),
      onKeys: (_origin, keys) => Object.assign(side, { keys }),
      wake: () => side.wake(),
    });
    const receive = (packet) => handshakes.receive(decodeHandshake(packet), 0);
    async function next() {
      await new Promise((wake) => {
        side.wake = wake;
        handshakes.flush(self === 0, 0);
      });
      handshakes.flush(self === 0, 0);
      return side.sent.pop();
    }
    return Object.assign(side, { receive, next });
  }

  async function handshake(groupOfResponder = groupWith()) {
    const [initiator, responder] = [sideOf(0), sideOf(1, groupOfResponder)];
    const request = await initiator.next();
    responder.receive(request);
    return { initiator, responder, request, response: await responder.next() };
  }

  test('the packets of a handshake, and the keys that it gives', async () => {
    const { initiator, responder, request, response } = await handshake();
    expect(toHex(request)).toBe(
      '01018a88e3dd7409f195fd52db2d3cba5d72ca6709bf1d94121bf3748801b40f6f5c8139770ea87d175f56a35466c34c7ecccb8d8a91b4ee37a25df60f5b8fc9b394493be0f536be815f20ce024308026dfe2c657ef08466d24ec12597851893ebb2018bcfe56800d7b5e81d336e578b13b8d706e82d061e3038c96bce66cdcf50d566b96ddbba1006453fcd9cef5a1f53acc4f942104c0c8e9e27d5c7b37f5507cdcd16281059630d30303030303030303030303030303030781faab908430150daccdd6f9d6c5086e34f73a93ebbaa271765e5036edfc51979f0c5c324808bc1f1491831d1662d4454c6ed3303b9e232b833a47dab2f150a38285c294d62f8150212f6e3af5f0000970f9224c056761ec47f18d0ed658707',
    );
    expect(toHex(response)).toBe(
      '01028139770ea87d175f56a35466c34c7ecccb8d8a91b4ee37a25df60f5b8fc9b3948a88e3dd7409f195fd52db2d3cba5d72ca6709bf1d94121bf3748801b40f6f5c493be0f536be815f20ce024308026dfe2c657ef08466d24ec12597851893ebb2018bcfe56800d7b5e81d336e578b13b8d706e82d061e3038c96bce66cdcf50d566b96ddbba107a1a4e709bf085ac494aba0469b9b1eda0ab1f78b16aabb79ffeda90623e8522f28ec9a0467635664660fc5ec72109e56b4eb7225f8dba9c2246313882533a370d90f10a09cc794e0ebc8c08369b08024824e1881c6ce75f23c8a07d889f87409b8e91eccd9356d5e335a0ba1f016827b32963b1a7975e889e9bdb5ef871ef4e97f82b4e5d175119e3eb71f9e7f214955fca7bee36628aeb3f9a6600740ba168448baa43d055a37a8a1eb40e2de438ab825d5e108a92c6982165a31ea58197470a5b8cc819224f1b75056ae7e2b15c6007',
    );
    initiator.receive(response);
    const { sendKey, receiveKey, hash } = initiator.keys;
    expect([sendKey, receiveKey, hash].map(toHex)).toEqual([
      'be3f507639d0e2a17e2bfd28f1d7a29e8b0f5d5c9922e08ef47d7814d9fc4e68',
      'ca7937712bc0076dc3350610199cc6d438ca1949873f6da0917bbd31870d25bc',
      '17610e9a052b03f37405824439d12b19c00137690141626661abf580f7c2feaf',
    ]);
    expect(responder.keys).toMatchObject({ sendKey: receiveKey, receiveKey: sendKey, hash });
  });

  test('the response of a member with other settings', async () => {
    const { response } = await handshake(groupWith({ f: 0 }));
    expect(toHex(response)).toBe(
      '01038139770ea87d175f56a35466c34c7ecccb8d8a91b4ee37a25df60f5b8fc9b3948a88e3dd7409f195fd52db2d3cba5d72ca6709bf1d94121bf3748801b40f6f5c03b3ef277180e34ed5a56cccabe132f71705d111920c3c6d3d6496561a57da47018bcfe56800d7b5e81d336e578b13b8d706e82d061e3038c96bce66cdcf50d566b96ddbba10850f7dc43910ff89afbb92cb71c4ce505feceb66ffc86f3850b4b069390c1d79939b1c1fd10ba6fca6c1d4736c3b04dc5e07b9e6a5e2ffd7c823dce4d9d7ad527bbfd2f3f3f6d7befdfd82fe998fe45ef50824e2bffdbe522d897701198c9a0a',
    );
  });

  test('the ids of a session', async () => {
    const { initiator, responder, response } = await handshake();
    initiator.receive(response);
    const context = { cipher, packetBytes: 1_200, uplink: new Uplink({ n: 4, f: 1 }) };
    const ids = [initiator, responder].map(({ keys }, i) => new Session(context, keys, i === 0, 0, 0).id);
    expect(ids).toEqual([0x17610e9a052b, 0x03f374058244]);
  });

  test('private messages, with a random salt and with an idempotency key', () => {
    const [sender, recipient] = MESSAGE_KEYS.map(
      (key, self) =>
        new PrivateMessages({ digest, self, key, cipher, random: (length) => filled(0x50, length) }),
    );
    const sealed = [undefined, 'once'].map((key) => sender.seal(1, MESSAGE_KEYS[1].publicKey, TEXT, key));
    expect(sealed.map(toHex)).toEqual([
      'ff71756f72756dfe810101781faab908430150daccdd6f9d6c5086e34f73a93ebbaa271765e5036edfc519505050505050505050505050505050505050505050505050a56466ef5ba1c8c0bbe5e0f9ad6df5e9a8f39f6ee350d8aa340d',
      'ff71756f72756dfe810101781faab908430150daccdd6f9d6c5086e34f73a93ebbaa271765e5036edfc51939fefc0a15c0c06fdb99c3a984bb84c13032decce12678e616676bbb92711a1a90cd550959f1b6ba29726ae9239f68364f0d',
    ]);
    for (const message of sealed) expect(toHex(recipient.open(0, message))).toBe(toHex(TEXT));
  });
});
