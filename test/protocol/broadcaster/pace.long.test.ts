// How fast a sender goes: its window, distant members, short queues, and the brake.
import { expect, test } from 'vitest';
import { membersOn } from './members-on-lines.ts';
import { Network } from './network.ts';
import { statusOf } from './wire.ts';

/** Broadcasts as many messages at once, and returns how many of them member 1 is sent before any packet returns. */
function inFlight(network, count, text = 'm') {
  let initials = 0;
  network.onSend = (from, to, bytes) => {
    if (from === 0 && to === 1)
      initials += network.wire.decode(bytes).messages.filter(({ body }) => body.kind === 'initial').length;
  };
  for (let sent = 0; sent < count; sent += 1) network.member(0).broadcast(text);
  return initials;
}

test('1,024 short messages are in flight, and fewer among many members or if they are long', () => {
  expect(inFlight(new Network(), 2_000)).toBe(1_024);
  expect(inFlight(new Network({ n: 32, f: 10 }), 600)).toBe(196);
  expect(inFlight(new Network({ n: 256, f: 85, payloadBytes: 1 }), 70)).toBe(64);
  expect(inFlight(new Network(), 100, ' '.repeat(20_000))).toBe(52);
  expect(inFlight(new Network({ keepBytes: 2 ** 20 }), 100, ' '.repeat(20_000))).toBe(13);
});

test('a member 150 ms away keeps up with 6,000 messages a second among near ones', () => {
  const { lines, members, counts, reports } = membersOn({ distancesMs: [2, 2, 2, 150] });
  lines.every(10, () => {
    for (let count = 0; count < 60; count += 1) members[0].broadcast(new Uint8Array(32));
  });
  lines.pass(8_000);
  expect(counts[0]).toBeGreaterThan(47_000);
  expect(counts[0] - counts[3]).toBeLessThan(6_000);
  expect(reports).toEqual([]);
});

test.each([10, 3])('22 members whose links share a queue of %i packets deliver', (places) => {
  const queue = { isShared: true, places, bytesPerMs: 1_000 };
  const { lines, members, counts } = membersOn({ distancesMs: new Array(22).fill(10), queue });
  lines.pass(1_200);
  members[0].broadcast('hello');
  expect(lines.pass(5_000, () => counts.every((count) => count === 1))).toBe(true);
});

test('a member on a narrow line catches up at nearly its speed', () => {
  const queue = { isShared: false, places: 30, bytesPerMs: 125 };
  const outages = [{ fromMs: 0, untilMs: 40_000, cut: [3] }];
  const { lines, members, counts, reports } = membersOn({ distancesMs: [20, 20, 20, 20], queue, outages });
  lines.every(10, () => lines.nowMs < 39_000 && members[0].broadcast(new Uint8Array(996)));
  lines.pass(40_000);
  // Three links carry 375 messages a second.
  expect(lines.pass((1.4 * 1_000 * counts[0]) / 375, () => counts[3] === counts[0])).toBe(true);
  expect(reports).toEqual([]);
});

test.each([
  ['of mixed lengths', (seq) => (seq % 100 === 0 ? 60_000 : 32), 12_000],
  ['that grow long', (seq) => (seq > 12_000 ? 60_000 : 32), 12_120],
])('a distant member catches up on messages %s in a few round trips', (_, lengthOf, count) => {
  const outages = [{ fromMs: 0, untilMs: 2_000, cut: [3] }];
  const { lines, members, counts, reports } = membersOn({ distancesMs: [2, 2, 2, 150], outages });
  for (let seq = 1; seq <= count; seq += 1) members[0].broadcast(new Uint8Array(lengthOf(seq)));
  expect(lines.pass(2_000 + 20 * 300, () => counts[3] === count)).toBe(true);
  expect(reports).toEqual([]);
});

/** With these, an unbraked sender fills `keepBytes` in about twelve ticks. */
const BRAKED = { payloadBytes: 1_000, keepBytes: 16_000 };

/** Member 0 sends as fast as it may. Returns how many messages it delivers. */
function deliveredIn(network, ticks) {
  const [delivered, before] = [network.delivered[0][0], network.delivered[0][0].length];
  for (let tick = 0; tick < ticks; tick += 1) {
    while ((network.offered ?? 0) < delivered.length + 8)
      network.offered = network.member(0).broadcast(' '.repeat(996));
    network.pass(1);
  }
  return delivered.length - before;
}

test.each([
  { f: 1, turnTicks: 2_400 },
  { f: 2, turnTicks: 2_400 },
  { f: 2, turnTicks: 200 },
])(
  '$f liars that pose as slow in turns of $turnTicks ticks leave a sender two thirds in a minute',
  ({ f, turnTicks }) => {
    const options = { n: 3 * f + 1, f, ...BRAKED };
    const free = 12 * deliveredIn(new Network(options), 200);
    const network = new Network(options);
    const lagging = (message) =>
      message.body.kind === 'status' ? { ...message, instance: Math.max(1, message.instance - 9) } : message;
    network.alter = (from, to, messages) => {
      const isPosing =
        turnTicks === 2_400
          ? from >= 1 && from <= f
          : from === 1 + (Math.floor(network.tick / turnTicks) % f);
      return to === 0 && isPosing ? messages.map(lagging) : undefined;
    };
    const share = deliveredIn(network, 2_400) / free;
    expect(share).toBeGreaterThan(0.65);
    expect(share).toBeLessThan(0.95);
  },
);

test('a liar that keeps calling for flushes leaves a sender nine tenths', () => {
  const free = deliveredIn(new Network(BRAKED), 1_200);
  const network = new Network(BRAKED);
  const flushes = new Set();
  network.alter = (from, _to, messages) => {
    for (const { body, instance } of messages) if (from === 0 && body.kind === 'ping') flushes.add(instance);
    if (from !== 3) return undefined;
    // It says of the three idle streams that they stand still, and lets each recover in turn.
    const claims = [1, 2, 3].map((sender) => {
      const { body, ...about } = statusOf(sender, 1);
      return { ...about, body: { ...body, asks: (network.tick + 30 * sender) % 90 > 2 } };
    });
    return [...messages.filter(({ sender, body }) => sender === 0 || body.kind !== 'status'), ...claims];
  };
  expect(deliveredIn(network, 1_200) / free).toBeGreaterThan(0.9);
  expect(flushes.size).toBeGreaterThan(15);
});

test('a sender slows down for a member that is away for seconds, although a liar has spent its own budget', () => {
  const network = new Network({ n: 7, f: 2, ...BRAKED });
  const lagging = (message) =>
    message.body.kind === 'status' ? { ...message, instance: Math.max(1, message.instance - 9) } : message;
  network.alter = (from, to, messages) => (from === 1 && to === 0 ? messages.map(lagging) : undefined);
  deliveredIn(network, 600);
  network.cutOff.add(6);
  deliveredIn(network, 120);
  network.cutOff.clear();
  deliveredIn(network, 100);
  expect(network.gaps[6]).toEqual([]);
  expect(network.delivered[0][0].length - network.delivered[6][0].length).toBeLessThan(12);
});

test('a member that has crashed slows a sender down only for a while', () => {
  const free = deliveredIn(new Network(BRAKED), 200);
  const network = new Network(BRAKED);
  network.cutOff.add(3);
  deliveredIn(network, 600);
  expect(deliveredIn(network, 200)).toBeGreaterThan(0.95 * free);
});
