// src/group/links/handshakes.ts, noise.ts, packet.ts, signature-queue.ts and the ciphers.
import { randomBytes } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { concatBytes, toHex } from '../../../src/base/bytes.ts';
import { portableCipher, TAG_BYTES } from '../../../src/group/links/cipher.ts';
import { Handshakes } from '../../../src/group/links/handshakes.ts';
import { conclude, exchangeKeyOf, initiate, respond } from '../../../src/group/links/noise.ts';
import { decodeHandshake, encodeHandshake, PACKET_KIND } from '../../../src/group/links/packet.ts';
import { PeerLink } from '../../../src/group/links/peer-link.ts';
import { SignatureQueue } from '../../../src/group/links/signature-queue.ts';
import { Uplink } from '../../../src/group/links/uplink.ts';
import { fastestCipher, nativeCipher } from '../../../src/group/platforms/node-ciphers.ts';
import { DIGEST, settle } from './kit.ts';

const filled = (byte, length = 32) => new Uint8Array(length).fill(byte);
const [OWN_STATIC, STATIC, EPHEMERAL] = [1, 2, 3].map((byte) => exchangeKeyOf(filled(byte)));
const SIDE = {
  cipher: portableCipher,
  prologue: filled(0),
  staticKey: STATIC,
  ephemeralKey: EPHEMERAL,
  payload: filled(0, 49).with(0, 15),
};
/** Signatures are checked before `Handshakes` gets a packet, so these have none. */
const CONTEXT = {
  cipher: portableCipher,
  digest: DIGEST,
  settings: filled(0),
  publicKey: filled(1),
  staticKey: OWN_STATIC,
  introduction: SIDE.payload,
  sign: async () => filled(0, 64),
  random: randomBytes,
  wallMs: () => 1_000,
};

const packetOf = (fields) =>
  decodeHandshake(
    concatBytes(
      encodeHandshake({ from: filled(2), to: filled(1), digest: DIGEST, stamp: 1, ...fields }),
      filled(0, 64),
    ),
  );
const requestOf = (stamp, more = {}) =>
  packetOf({ kind: PACKET_KIND.request, stamp, body: initiate(SIDE), ...more });

function member() {
  const own = { sent: [], origins: [] };
  const handshakes = new Handshakes(CONTEXT, {
    peerKey: filled(2),
    isLeader: false,
    transmit: (packet) => own.sent.push(decodeHandshake(packet)),
    onKeys: (origin) => own.origins.push(origin),
    wake() {},
  });
  function offer(handshake, nowMs, isLinked = false) {
    const isWanted = handshakes.wants(handshake, isLinked, nowMs);
    if (isWanted) handshakes.receive(handshake, nowMs);
    return isWanted;
  }
  async function flush(nowMs, needsLink = false) {
    handshakes.flush(needsLink, nowMs);
    await settle();
    handshakes.flush(needsLink, nowMs);
  }
  return Object.assign(own, { offer, flush });
}

describe('handshakes', () => {
  test('each have a new ephemeral key, and each new request a higher stamp although the clock stands still', async () => {
    const { offer, flush, sent } = member();
    for (const nowMs of [0, 30_000]) await flush(nowMs, true);
    for (const stamp of [1, 2]) {
      offer(requestOf(stamp), 40_000);
      await flush(40_000 * stamp);
    }
    const keys = sent.map(({ kind, body }) =>
      toHex(kind === PACKET_KIND.request ? body.subarray(0, 32) : body.subarray(32, 64)),
    );
    expect([new Set(keys).size, sent[1].stamp > sent[0].stamp]).toEqual([4, true]);
  });

  test('let no request displace the one with the highest stamp', async () => {
    const { offer, flush, sent, origins } = member();
    for (const [at, stamp] of [9, 5, 9, 6].entries())
      offer(requestOf(stamp, { from: filled(at) }), 1_000 * at);
    await flush(5_000);
    expect(origins).toEqual(['stale 0', 'stale 0', 'stale 0', 'fresh']);
    expect(sent.map(({ stamp }) => stamp)).toEqual([6, 9]);
  });

  test('ignore an old stamp, and other settings, while the link is healthy', () => {
    const { offer } = member();
    const requests = [
      requestOf(9),
      requestOf(9),
      requestOf(8),
      requestOf(10, { digest: filled(0) }),
      requestOf(10),
    ];
    expect(requests.map((request) => offer(request, 0, true))).toEqual([true, false, false, false, true]);
  });

  test.each([
    ['new stamps', 4, (count) => requestOf(2_000 + count)],
    ['old stamps', 1, (count) => requestOf(count)],
    ['other settings', 1, (count) => requestOf(2_000 + count, { digest: filled(0) })],
    ['copies of one request', 10, () => requestOf(1_999)],
  ])('respond to %s %i times a second', async (_, times, next) => {
    const { offer, flush, sent } = member();
    offer(requestOf(1_999), 0);
    await flush(0);
    sent.length = 0;
    for (let count = 0; count < 40; count += 1) {
      offer(next(count), 1_000 + 25 * count);
      await flush(1_000 + 25 * count);
    }
    expect(sent).toHaveLength(times);
  });

  test('take one response for each request, and only one that names it', async () => {
    const { offer, flush, sent } = member();
    await flush(0, true);
    const responseTo = (key) =>
      packetOf({ kind: PACKET_KIND.response, body: concatBytes(key, filled(7, 145)) });
    const own = sent[0].body.subarray(0, 32);
    expect([filled(0), own, own].map((key) => offer(responseTo(key), 0))).toEqual([false, true, false]);
  });

  test('leave a link one candidate for each origin', () => {
    let nowMs = 0;
    const context = {
      ...CONTEXT,
      self: 1,
      f: 1,
      packetBytes: 512,
      uplink: new Uplink({ n: 4, f: 1 }),
      routes: new Map(),
      nowMs: () => nowMs,
      position: () => 0,
      events: () => ({}),
      transmit() {},
      wake() {},
      cluster: { committee: { n: 2 } },
    };
    const link = new PeerLink(context, { id: 0, name: 'peer' }, filled(2));
    for (const stamp of [10, 1, 11, 2, 12]) {
      nowMs += 1_000;
      link.onHandshake(requestOf(stamp));
      link.flush(nowMs);
    }
    expect(context.routes.size).toBe(2);
  });

  test('are decoded only at the length of their kind', () => {
    const { packet } = requestOf(1);
    const changed = [
      packet.subarray(0, -1),
      concatBytes(packet, filled(0, 1)),
      packet.with(1, PACKET_KIND.response),
    ];
    expect(changed.map(decodeHandshake)).toEqual([undefined, undefined, undefined]);
  });
});

describe('Noise', () => {
  const RESPONDER = { ...SIDE, staticKey: OWN_STATIC, ephemeralKey: exchangeKeyOf(filled(4)) };

  test('gives no keys for a responder that lacks the secret of its static key, or for a changed payload', () => {
    const impostor = { ...RESPONDER, staticKey: { ...OWN_STATIC, secret: filled(5) } };
    const [honest, false_] = [RESPONDER, impostor].map((side) => respond(side, initiate(SIDE)).message);
    const messages = [honest, false_, honest.with(-1, honest.at(-1) ^ 1)];
    expect(messages.map((message) => conclude(SIDE, message) !== undefined)).toEqual([true, false, false]);
  });

  test.each(['ephemeralKey', 'staticKey'])('gives no keys for a %s of small order', (name) => {
    expect(respond(RESPONDER, initiate({ ...SIDE, [name]: { publicKey: filled(0) } }))).toBeUndefined();
  });
});

test('the signature queue keeps 256 packets of a sender, and a later one takes a random place', async () => {
  const seen = [];
  const claimant = { wants: (handshake) => seen.push(handshake) && false };
  const queue = new SignatureQueue(
    () => 0,
    (length) => filled(7, length),
    expect.unreachable,
  );
  for (let count = 0; count < 300; count += 1) queue.add(claimant, count);
  queue.run();
  await settle();
  expect(seen).toEqual([...Array(256).keys()].with(7, 299));
});

test('a flood of handshakes through one transport displaces none from another', async () => {
  const seen = [];
  const claimant = { wants: (handshake) => seen.push(handshake) && false };
  const queue = new SignatureQueue(() => 0, randomBytes, expect.unreachable);
  for (let count = 0; count < 300; count += 1) queue.add(claimant, 'forged', 0);
  queue.add(claimant, 'true', 1);
  queue.run();
  await settle();
  expect([seen.indexOf('true'), seen.length]).toEqual([1, 257]);
});

describe.each([
  ['portable', portableCipher],
  ['native', nativeCipher],
  ['fastest', fastestCipher()],
])('the %s cipher', (_, cipher) => {
  const [KEY, HEAD] = [filled(1), filled(2, 14)];
  function sealed(counter, byte = 0, by = cipher) {
    const text = filled(byte, 100 + TAG_BYTES);
    by.seal(KEY, counter, HEAD, text);
    return text;
  }

  test('has another nonce for every counter, and the same as the other ciphers', () => {
    const counters = [2 ** 48 - 1, 2 ** 40, 2 ** 32, 2 ** 24, 65_536, 256, 1, 0];
    const texts = counters.map((counter) => toHex(sealed(counter)));
    expect(new Set(texts).size).toBe(counters.length);
    expect(texts).toEqual(counters.map((counter) => toHex(sealed(counter, 0, portableCipher))));
  });

  test('opens nothing under another key, counter or head, and nothing that was changed', () => {
    const text = sealed(5);
    expect([
      cipher.open(filled(3), 5, HEAD, text),
      cipher.open(KEY, 6, HEAD, text),
      cipher.open(KEY, 5, filled(3, 14), text),
      cipher.open(KEY, 5, HEAD, text.with(0, text[0] ^ 1)),
      cipher.open(KEY, 5, HEAD, text.subarray(0, TAG_BYTES - 1)),
    ]).toEqual(Array(5).fill(undefined));
  });

  test('returns plaintexts that later ones do not overwrite', () => {
    const bytes = [...Array(200).keys()];
    const opened = bytes.map((byte) => cipher.open(KEY, byte, HEAD, sealed(byte, byte)));
    expect(opened.map(toHex)).toEqual(bytes.map((byte) => toHex(filled(byte, 100))));
  });
});
