// The limits in the reference, each also at the largest committee for which it is stated.
import { expect, test } from 'vitest';
import { HASHING } from '../../../src/host/platform/node-crypto.ts';
import { MemberDriver } from '../../../src/protocol/broadcaster/member-driver.ts';
import { Committee, faultyMax } from '../../../src/protocols.ts';
import { variants } from '../../kit/runs.ts';
import { heldBytes } from './heap.ts';
import { Network, numbered } from './network.ts';
import { BASE, statusOf, wireOf } from './wire.ts';

const MIB = 2 ** 20;
const range = (length, from = 0) => Array.from({ length }, (_, at) => from + at);

/** Member 0 alone, for whose peers the test speaks. The last f of them lie, and the f+1 before those are `witnesses`. */
function alone(n, { f = faultyMax(n), ...limits } = {}, hashing = HASHING) {
  const options = { committee: new Committee(n, f), ...limits };
  const wire = wireOf(options);
  const scene = {
    wire,
    f,
    ...wire.settings,
    liars: range(f, n - f),
    witnesses: range(f + 1, 1),
    delivered: 0,
  };
  scene.onSend = () => undefined;
  scene.member = new MemberDriver(
    {
      ...BASE,
      ...options,
      send: (to, bytes) => scene.onSend(to, bytes),
      onDeliver: () => (scene.delivered += 1),
    },
    hashing,
  );
  scene.tell = (from, messages) => {
    for (const packet of wire.encode({ messages, echoedTick: scene.member.now }))
      scene.member.receive(from, packet);
  };
  /** The member delivers these messages of member 1, and 2f+1 members report their horizons. */
  scene.spread = (count, payload) => {
    for (const end = scene.delivered + count; scene.delivered < end; ) {
      const instances = range(
        Math.min(end - scene.delivered, payload.length > 100 ? 4 : 64),
        scene.delivered + 1,
      );
      const about = instances.map((instance) => ({ sender: 1, instance }));
      const votes = about.map((each) => ({
        ...each,
        body: { kind: 'done', digest: wire.digestOf(1, each.instance, payload) },
      }));
      scene.tell(
        1,
        about.map((each) => ({ ...each, body: { kind: 'initial', payload } })),
      );
      for (const witness of scene.witnesses) scene.tell(witness, votes);
      if (scene.delivered < instances.at(-1)) return;
    }
  };
  return scene;
}

/** The bytes that become reachable during `work`. */
function growthIn(work) {
  const before = heldBytes();
  work();
  return heldBytes() - before;
}

test.each([100, 60_000])(
  'a transport that carries 1 KiB more than payloadBytes = %i is enough',
  (payloadBytes) => {
    const network = new Network({ payloadBytes, packetBytesMax: payloadBytes + 1_024 });
    const textOf = (seq) => `m${seq}`.padEnd(Math.min(payloadBytes, 2_000));
    // The repetition sends all messages at once, and the last member fetches them.
    network.cutOff = new Set([0, 3]);
    for (let seq = 1; seq <= 40; seq += 1) network.member(0).broadcast(textOf(seq));
    network.cutOff.delete(0);
    network.member(1).broadcast(new Uint8Array(payloadBytes));
    network.pass(100);
    network.cutOff.clear();
    network.pass(100);
    expect(network.delivered[3].map(({ length }) => length)).toEqual([40, 1, 0, 0]);
    expect(network.delivered[3][0]).toEqual(numbered(1, 40, (seq) => `m${seq}`));
  },
);

test('an idle member of 256 sends each peer 21 bytes for each member twice a second, in packets that fit', () => {
  const scene = alone(256, { payloadBytes: 1 });
  const lengths = [];
  scene.onSend = (_, { length }) => lengths.push(length);
  for (let tick = 0; tick < 80; tick += 1) scene.member.tick();
  expect(Math.max(...lengths)).toBeLessThanOrEqual(1 + 1_024);
  expect(lengths.reduce((sum, length) => sum + length) / (255 * 4 * 256)).toBeCloseTo(22, -0.6);
});

test.each([4, 256].flatMap((n) => ['pull', 'bytes', 'hash'].map((kind) => ({ n, kind }))))(
  'a liar among $n that keeps asking for everything ($kind) gets its allowance, and leaves nothing behind',
  ({ n, kind }) => {
    let [worked, most] = [0, 0];
    const sha256 = (...parts) => {
      for (const { length } of parts) worked += length;
      return HASHING.sha256(...parts);
    };
    const scene = alone(n, {}, { ...HASHING, sha256 });
    scene.spread(100, new Uint8Array(60_000));
    const digest = new Uint8Array(32);
    const body =
      kind === 'pull' ? { kind, digest } : { kind: 'fetch', count: 1, wantsBytes: kind === 'bytes' };
    const requests = range(800).map((at) => ({ sender: 1, instance: 1 + (at % 100), body }));
    let pings = 0;
    scene.onSend = (to, bytes) => {
      if (to === n - 1) worked += bytes.length;
      if (to === 1 && bytes.length < 40) pings = scene.wire.decode(bytes).messages[0].instance;
    };
    worked = 0;
    const growth = growthIn(() => {
      for (let tick = 0; tick < 40; tick += 1) {
        const before = worked;
        scene.member.tick();
        scene.tell(n - 1, requests);
        const pong = { sender: 0, instance: pings, body: { kind: 'pong' } };
        for (const witness of pings > 0 ? scene.witnesses : []) scene.tell(witness, [pong]);
        most = Math.max(most, worked - before);
      }
    });
    expect(most).toBeLessThan(4 * MIB + 70_000);
    expect(worked).toBeGreaterThan(3 * 100 * 60_000);
    expect(worked).toBeLessThan(3 * 100 * 60_000 + 1.3 * 2.5 * MIB);
    expect(growth).toBeLessThan(2 * MIB);
  },
);

test.each([4, 256])('the requests of liars among %i that wait for a burst take under 10 MB', (n) => {
  const scene = alone(n);
  scene.spread(1, new Uint8Array(60_000));
  const request = { sender: 1, instance: 1, body: { kind: 'pull', digest: new Uint8Array(32) } };
  const growth = growthIn(() => {
    for (const liar of scene.liars) scene.tell(liar, new Array(Math.ceil(200_000 / n)).fill(request));
  });
  expect(growth).toBeGreaterThan(2e6);
  expect(growth).toBeLessThan(10e6);
  expect(scene.member.broadcast('still there')).toBe(1);
});

test('a liar that asks for repetitions makes a sender encode no more than it may be sent', () => {
  let hashed = 0;
  const sha256 = (...parts) => {
    for (const { length } of parts) hashed += length;
    return HASHING.sha256(...parts);
  };
  const scene = alone(7, { payloadBytes: MIB }, { ...HASHING, sha256 });
  for (let sent = 0; sent < 200; sent += 1) scene.member.broadcast(new Uint8Array(70_000));
  hashed = 0;
  for (let tick = 0; tick < 200; tick += 1) {
    scene.member.tick();
    scene.tell(6, [statusOf(0, 1)]);
  }
  // Five seconds allow 12.5 MiB, and an encoding hashes 7/3 of its payload.
  expect(hashed).toBeGreaterThan(0);
  expect(hashed).toBeLessThan((7 / 3) * 13.5 * MIB);
});

test.each(
  variants(
    [
      { n: 4, bytes: 32, keepBytes: 4 * MIB },
      { n: 256, bytes: 60_000 },
      { n: 4, bytes: 32 },
      { n: 4, bytes: 0, keepBytes: 2 * MIB },
    ],
    2,
  ),
)(
  'among $n, delivered messages of $bytes bytes take keepBytes and two flights, and go once all have them',
  ({ n, bytes, keepBytes = 16 * MIB }) => {
    const scene = alone(n, { keepBytes });
    const limit = keepBytes + 2 * scene.flightBytes;
    const growth = growthIn(() => scene.spread(Number.POSITIVE_INFINITY, new Uint8Array(bytes)));
    expect(scene.delivered).toBe(Math.floor(limit / (4 + bytes)) + 1);
    expect(growth).toBeLessThan(1.03 * limit + 1.5 * MIB);
    const freed = -growthIn(() => {
      for (const peer of range(n - 1, 1)) scene.tell(peer, [statusOf(1, scene.delivered + 1)]);
      scene.member.tick();
    });
    expect(freed).toBeGreaterThan(0.8 * limit);
  },
);

test.each(
  variants(
    [
      ...[
        [20, 1],
        [55, 18],
        [16, 5],
        [256, 1],
        [100, 5],
        [256, 85],
      ].flatMap(([n, f]) => [70_000, 65_536].map((payloadBytes) => ({ n, f, payloadBytes }))),
    ],
    2,
  ),
)(
  'the votes of $f liars among $n fill every window within the stated memory (payloadBytes = $payloadBytes)',
  ({ n, f, payloadBytes }) => {
    const scene = alone(n, { f, payloadBytes });
    // The streams are alike, and all of them among 256 would take minutes.
    const senders = range(f > 18 ? 8 : n);
    const digestOf = (liar, at) => new Uint8Array(32).fill(liar).with(0, at);
    const growth = growthIn(() => {
      for (const liar of scene.liars)
        for (const sender of senders) {
          const bodies = ['echo', 'ready'].map((kind, at) => ({ kind, digest: digestOf(liar, at) }));
          scene.tell(
            liar,
            range(scene.window + 1, 1).flatMap((instance) =>
              bodies.map((body) => ({ sender, instance, body })),
            ),
          );
        }
    });
    const limit = Math.max(80e6, 64_000 * n * (f + 3)) * (scene.code ? 2 : 1);
    expect(growth).toBeGreaterThan(2e6);
    expect((growth * n) / senders.length).toBeLessThan(limit);
    expect(scene.member.broadcast('still there')).toBe(1);
  },
);

test.each([7, 256])('liars among %i leave two flights of payloads in a stream, and one shard each', (n) => {
  const scene = alone(n, { payloadBytes: 70_000 });
  const [sender, payload] = [n - 1, new Uint8Array(70_000)];
  const { shardOf } = scene.wire.wordOf(sender, 1, payload);
  const growth = growthIn(() => {
    for (const instance of range(60, 1)) {
      scene.tell(sender, [{ sender, instance, body: { kind: 'initial', payload } }]);
      for (const liar of scene.liars.slice(0, -1))
        scene.tell(liar, [{ sender, instance, body: shardOf(liar) }]);
    }
  });
  expect(growth).toBeGreaterThan(1.8 * scene.flightBytes);
  expect(growth).toBeLessThan(2 * scene.flightBytes + 4 * 70_000 + MIB);
});

test.each([4, 256])(
  'pieces that are never confirmed take keepBytes among %i, and unrequested ones nothing',
  (n) => {
    const scene = alone(n, { keepBytes: 4 * MIB });
    const senders = [1, 2, 3];
    const answerOf = ({ body: { count }, ...about }) => ({
      ...about,
      body: { kind: 'piece', count, bytes: new Uint8Array(65_000).fill(count) },
    });
    let requests = [];
    scene.onSend = (to, bytes) => {
      for (const message of scene.wire.decode(bytes).messages)
        if (message.body.wantsBytes) requests.push([to, message]);
    };
    const unrequested = growthIn(() => {
      for (const instance of range(100, 1))
        scene.tell(n - 1, [answerOf({ sender: 1, instance, body: { count: 1 } })]);
    });
    const growth = growthIn(() => {
      for (const peer of [1, ...scene.liars])
        scene.tell(
          peer,
          senders.map((sender) => statusOf(sender, 1e9)),
        );
      for (let tick = 0; tick < 30; tick += 1) {
        scene.member.tick();
        for (const [to, request] of requests.splice(0)) if (to !== 1) scene.tell(to, [answerOf(request)]);
      }
      requests = [];
    });
    expect([unrequested < MIB, growth > MIB, scene.delivered]).toEqual([true, true, 0]);
    expect(growth).toBeLessThan(4 * MIB + MIB);
  },
);
