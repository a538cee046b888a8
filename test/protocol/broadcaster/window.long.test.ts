// The wide window: who gets it, when a sender gives it up, and what it lets a liar make a member hold.
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { Network, numbered } from './network.ts';

/** Members that have met. */
function met(options) {
  const network = new Network(options);
  network.pass(45);
  return network;
}

/** Broadcasts as many messages at once, and returns how many of them member 1 is sent before any packet returns. */
function inFlight(network, count, text = 'm') {
  let initials = 0;
  network.onSend = (from, to, bytes) => {
    if (from === 0 && to === 1)
      initials += network.codec.decode(bytes).messages.filter(({ body }) => body?.kind === 'initial').length;
  };
  for (let sent = 0; sent < count; sent += 1) network.member(0).broadcast(text);
  network.onSend = () => undefined;
  return initials;
}

test('a peer gets 64 messages at once, and 1,024 once it has shown that it has room for them', () => {
  expect([inFlight(new Network(), 2_000), inFlight(met(), 2_000)]).toEqual([64, 1_024]);
});

test('the window is narrower among many members, and for longer messages', () => {
  expect(inFlight(met({ n: 32, f: 10 }), 600)).toBe(204);
  expect(inFlight(met({ payloadBytes: 2 ** 20 }), 100, ' '.repeat(20_000))).toBe(64);
});

test('a sender slows down for a member that is away, so that it misses nothing, but not for one that has missed messages', () => {
  const network = met({ retention: { bytes: 2 ** 24, instances: 4_096, window: 64 } });
  const deliveredIn = (ticks) => {
    const before = network.delivered[0][0].length;
    network.pass(ticks);
    return network.delivered[0][0].length - before;
  };
  for (let seq = 1; seq <= 14_000; seq += 1) network.member(0).broadcast(`m${seq}`);
  network.cutOff.add(3);
  deliveredIn(30);
  network.cutOff.clear();
  network.until(() => network.delivered[3][0].length >= 4_500);
  expect(network.gaps[3]).toEqual([]);
  expect(network.delivered[3][0].slice(0, 4_500)).toEqual(numbered(1, 4_500, (seq) => `m${seq}`));

  network.cutOff.add(3);
  network.until(() => network.delivered[0][0].length > network.delivered[3][0].length + 4_200);
  expect(deliveredIn(6)).toBeGreaterThan(1_000);
});

test('liars that fill every window with votes and payloads make a member hold at most 80 MB beside the payloads', () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
  const used = () => {
    collect();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    return heapUsed + arrayBuffers;
  };
  const [n, f] = [16, 5];
  const network = met({ n, f });
  network.cutOff = new Set(network.correct);
  const before = used();
  for (let liar = 1; liar <= f; liar += 1)
    for (let sender = 0; sender < n; sender += 1) {
      const messages = Array.from({ length: 1_000 }, (_, at) => at + 1).flatMap((instance) => {
        const about = { kind: 'instance', sender, instance };
        const voteOf = (kind) => ({ ...about, body: { kind, digest: network.prng.bytes(32) } });
        const payload = Uint8Array.of(0, 1, 0, 0, 4, 0, ...new Uint8Array(1_024 + 64));
        return [
          voteOf('echo'),
          voteOf('ready'),
          ...(sender === liar ? [{ ...about, body: { kind: 'initial', payload } }] : []),
        ];
      });
      for (const packet of network.codec.encode({ tick: 1, echoedTick: 1, isCurrent: true, messages }))
        network.member(0).receive(liar, packet);
    }
  const held = used() - before;
  expect(held).toBeGreaterThan(5e6);
  expect(held).toBeLessThan(80e6 + f * 2 ** 20);
  expect(network.member(0).broadcast('still there')).toBe(1);
});

test('a sender gets at most three wide windows ahead of a member that is away, and then goes on with the narrow one', () => {
  const network = met();
  network.cutOff.add(3);
  for (let sent = 0; sent < 8_000; sent += 1) network.member(0).broadcast('m');
  network.pass(24);
  expect(network.delivered[0][0].length).toBeLessThan(3 * 1_024 + 12 * 64);
});

test('a member that is far behind is not sent the wide window of votes, which would crowd a slow line', () => {
  const network = met();
  network.cutOff.add(3);
  for (let sent = 0; sent < 1_500; sent += 1) network.member(0).broadcast('m');
  network.until(() => network.delivered[1][0].length === 1_500);
  network.cutOff.clear();
  const voted = new Set();
  network.alter = (from, to, messages) => {
    if (to !== 3) return undefined;
    for (const { body, instance } of from === 1 ? messages : [])
      if (body?.kind === 'done') voted.add(instance);
    return messages.filter(({ body }) => body?.payload === undefined);
  };
  network.pass(60);
  expect(voted.size).toBe(64);
});
