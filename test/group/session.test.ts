// The invariants of a session, and of the wait for arriving payloads.
import { describe, expect, test } from 'vitest';
import { TAG } from '../../src/base/codec/frame.ts';
import { Prng } from '../../src/base/prng.ts';
import { Arrival } from '../../src/group/links/arrival.ts';
import { WINDOW_SEGMENTS } from '../../src/group/links/packet.ts';
import { NONE_HELD } from '../../src/group/links/sealed.ts';
import { Session } from '../../src/group/links/session.ts';
import { Uplink } from '../../src/group/links/uplink.ts';
import { PLATFORM } from '../../src/group/platforms/node.ts';

/** Two active sessions under the same keys. Each has `sent`, the packets that it has given to the transport. */
function pair({ uplink = undefined, packetBytes = 512 } = {}) {
  const prng = new Prng(1);
  const [hash, ...keys] = [prng.bytes(32), prng.bytes(32), prng.bytes(32)];
  return [0, 1].map((side) => {
    const sent = [];
    const context = {
      cipher: PLATFORM.cipher(),
      packetBytes,
      uplink: uplink ?? new Uplink({ n: 2, f: 0 }),
      random: (length) => prng.bytes(length),
      position: () => 0,
      transmit: (packet) => sent.push(packet.slice()),
    };
    const result = {
      hash,
      sendKey: keys[side],
      receiveKey: keys[1 - side],
      payload: Uint8Array.of(15),
    };
    const session = new Session(context, result, side === 0, 0, 0);
    session.state = 'active';
    return Object.assign(session, { sent });
  });
}

const receive = (session, packet, nowMs) => session.accept(session.open(packet, nowMs), nowMs);

/** An opened packet that a liar has made up. */
const forged = (fields) => ({
  isNewest: true,
  unread: 0,
  newest: 0,
  held: NONE_HELD,
  data: new Uint8Array(0),
  ...fields,
});

function readAll(session) {
  const bytes = [];
  for (let data = session.read(); data !== undefined; data = session.read()) bytes.push(...data);
  return bytes;
}

describe('a session', () => {
  test('keeps a segment that must wait, although the cipher reuses its buffer', () => {
    const [anna, ben] = pair();
    anna.flush(0);
    anna.outgoing.push(Uint8Array.from({ length: 900 }, (_, at) => at / 4));
    anna.flush(0);
    const read = anna.sent.toReversed().flatMap((packet) => {
      ben.accept(ben.open(packet, 1), 1, true);
      return readAll(ben);
    });
    expect(read.length).toBeGreaterThan(512);
    expect(read).toEqual(read.map((_, at) => at >> 2));
  });

  test('takes a repeated packet for no sign of life, and does not respond to it', () => {
    const [anna, ben] = pair();
    anna.outgoing.push(Uint8Array.of(7));
    anna.flush(0);
    const [probe] = anna.sent.slice(-1);
    for (const packet of anna.sent) receive(ben, packet, 10);
    ben.flush(10);
    ben.sent.length = 0;
    for (const packet of anna.sent) receive(ben, packet, 500);
    ben.flush(1_000);
    expect([ben.heardMs, ben.sent]).toEqual([10, []]);
    for (let nowMs = 1_000; nowMs <= 12_000; nowMs += 250) {
      receive(ben, probe, nowMs);
      ben.flush(nowMs);
    }
    expect(ben.isDead(12_000)).toBe(true);
  });

  /** Each lie gives the time at which a packet is acknowledged, which has left the member's line at `leftMs`. */
  test.each([
    ['acknowledges what has not left yet', ({ sentMs, leftMs }) => (sentMs === 0 ? leftMs : sentMs + 10)],
    ['hides the queue behind a long round trip', ({ sentMs, leftMs }) => Math.max(leftMs, sentMs + 9_000)],
  ])('does not fill a line of 128 kbit/s if the only peer %s', (_, backMsOf) => {
    const uplink = new Uplink({ n: 4, f: 1 });
    const [anna, liar] = pair({ uplink, packetBytes: 16_384 });
    anna.outgoing.push(new Uint8Array(2 ** 22));
    const packets = [];
    let [freeMs, queueMsMax, acknowledged, isUp] = [0, 0, 0, true];
    for (let nowMs = 0; isUp && nowMs < 90_000; nowMs += 50) {
      uplink.update([anna.outgoing], nowMs);
      anna.flush(nowMs);
      for (const packet of anna.sent.splice(0)) {
        freeMs = Math.max(freeMs, nowMs) + packet.length / 16;
        packets.push({ ...liar.open(packet, nowMs), sentMs: nowMs, leftMs: freeMs });
      }
      queueMsMax = Math.max(queueMsMax, freeMs - nowMs);
      for (; isUp && packets[acknowledged] && backMsOf(packets[acknowledged]) <= nowMs; acknowledged += 1) {
        const { data, segment } = packets[acknowledged];
        if (data.length === 0) continue;
        // The liar can predict everything that is not random.
        const seen = packets.findLastIndex(({ leftMs }, at) => at <= acknowledged && leftMs <= nowMs);
        const lie = forged({ newest: packets[seen].counter + acknowledged - seen, unread: segment + 1 });
        isUp = anna.accept(lie, nowMs) !== false;
      }
    }
    expect(acknowledged).toBeGreaterThan(1);
    expect(queueMsMax).toBeLessThan(4_000);
  });

  test('notices a segment that is acknowledged without the counter of its packet', () => {
    const [anna] = pair();
    anna.outgoing.push(new Uint8Array(1_000));
    anna.flush(0);
    expect(anna.accept(forged({ unread: 1 }), 1)).toBe(false);
  });

  test('responds to a flood of packets with under 30 kbit/s', () => {
    const [, ben] = pair();
    for (let nowMs = 1; nowMs <= 4_000; nowMs += 1) {
      // A segment out of order is acknowledged at once.
      ben.accept(forged({ counter: nowMs, segment: 1_000, data: new Uint8Array(1) }), nowMs);
      ben.flush(nowMs);
      if (nowMs === 2_000) ben.sent.length = 0;
    }
    expect(ben.sent.length).toBeGreaterThan(40);
    expect((8 * ben.sent.reduce((bytes, { length }) => bytes + length, 0)) / 2_000).toBeLessThan(30);
  });

  test('charges the uplink about the true length of its packets', () => {
    const uplink = new Uplink({ n: 2, f: 0 });
    const [anna] = pair({ uplink });
    anna.outgoing.push(new Uint8Array(10));
    anna.flush(0);
    expect(Math.abs(uplink.sentBytes - anna.sent[0].length)).toBeLessThan(8);
  });

  test('holds no segment beyond its window', () => {
    const [, ben] = pair();
    for (let number = 1_000; number >= 0; number -= 1) {
      ben.accept(forged({ counter: 1_001 - number, segment: number, data: new Uint8Array(1) }), 0);
    }
    expect(readAll(ben)).toHaveLength(WINDOW_SEGMENTS);
  });

  test('sends no segment beyond the window of a receiver that does not read', () => {
    const [anna, ben] = pair();
    anna.outgoing.push(new Uint8Array(200 * 440));
    for (let nowMs = 0; nowMs < 100; nowMs += 10) {
      anna.flush(nowMs);
      for (const packet of anna.sent.splice(0)) {
        expect(ben.open(packet, nowMs).segment).toBeLessThan(WINDOW_SEGMENTS);
        receive(ben, packet, nowMs);
      }
      ben.flush(nowMs);
      for (const packet of ben.sent.splice(0)) receive(anna, packet, nowMs);
    }
    expect(anna.outgoing.queuedBytes).toBe((200 - WINDOW_SEGMENTS) * 440);
  });

  test('sends one packet for each timeout into silence', () => {
    const [anna] = pair();
    anna.outgoing.push(new Uint8Array(20_000));
    anna.flush(0);
    anna.sent.length = 0;
    for (let nowMs = 0; nowMs < 10_000; nowMs += 10) anna.flush(nowMs);
    expect(anna.sent.filter(({ length }) => length > 440)).toHaveLength(6);
  });

  test('uses no counter twice, and reads each byte once and in order, whatever is lost, repeated or overtaken', () => {
    const [anna, ben] = pair();
    const [, observer] = pair();
    const prng = new Prng(2);
    const stream = prng.bytes(20_000);
    const [read, counters] = [[], []];
    anna.outgoing.push(stream);
    for (let nowMs = 0; anna.outgoing.queuedBytes > 0; nowMs += 50) {
      anna.flush(nowMs);
      counters.push(...anna.sent.slice(counters.length).map((packet) => observer.open(packet, 0).counter));
      for (let i = 0; i < 5; i += 1) receive(ben, prng.pick(anna.sent.slice(-60)), nowMs);
      read.push(...readAll(ben));
      ben.flush(nowMs);
      for (const packet of ben.sent.splice(0)) receive(anna, packet, nowMs);
    }
    expect(read).toEqual([...stream]);
    expect(new Set(counters).size).toBe(counters.length);
  });
});

describe('the wait for an arriving payload', () => {
  const headOf = (tag, sender) => Uint8Array.of(0, 0, 0, 1, 0, 1, tag, 0, sender, 0, 0, 0, 0, 0, 0, 0, 5);

  test('concerns only that instance and later ones of its sender, and ends when the frame stops growing', () => {
    const arrival = new Arrival(1);
    arrival.onRead(headOf(TAG.echo, 3), 0);
    expect(arrival.awaits(3, 5, 0)).toBe(false);
    arrival.onRead(headOf(TAG.shard, 3), 0);
    expect([4, 5, 6].map((instance) => arrival.awaits(3, instance, 0))).toEqual([false, true, true]);
    expect([arrival.awaits(2, 5, 0), arrival.awaits(3, 5, 4_000)]).toEqual([false, false]);
  });

  test.each([
    ['initial', [false, true, false]],
    ['payload', [false, false, false]],
  ])("lasts across a packet's end only for what follows a sender's own copy: %s", (tag, expected) => {
    const arrival = new Arrival(1);
    arrival.onRead(headOf(TAG[tag], 3), 0);
    arrival.onRead(new Uint8Array(0), 60);
    expect([arrival.awaits(3, 5, 60), arrival.awaits(3, 6, 120), arrival.awaits(3, 6, 200)]).toEqual(
      expected,
    );
  });

  test.each([1, 2, 3])(
    'lets each of %i peers that send slowly for ever take only its share of the time',
    (f) => {
      const arrival = new Arrival(f);
      const waits = Array.from({ length: 3_000 }, (_, retry) => {
        arrival.onRead(headOf(TAG.initial, 3), 200 * retry);
        return arrival.awaits(3, 5, 200 * retry);
      });
      expect(200 * waits.indexOf(false)).toBeGreaterThanOrEqual(15_000);
      expect(200 * waits.indexOf(false)).toBeLessThan(25_000);
      expect(waits.slice(1_000).filter(Boolean).length / 2_000).toBeLessThanOrEqual(1 / (3 * f));
    },
  );
});
