// What the transport and faulty members can do to the links of a group, in virtual time.
import { describe, expect, test } from 'vitest';
import { Prng } from '../../src/base/prng.ts';
import { decodeHandshake, PACKET_KIND } from '../../src/group/links/packet.ts';
import { VirtualDisk } from '../../src/lab/virtual/disk.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { collect, troubleOf } from '../kit/groups.ts';
import { variants } from '../kit/runs.ts';

const MEMORY = { disk: 'memory' };

/** Passes packets after `delayMs` unless `isLost`, and keeps them all. */
function record(world, isLost = (_sent) => false, delayMs = 5) {
  const packets = [];
  world.relay = (sent) => {
    packets.push(sent);
    if (!isLost(sent)) world.deliver(sent.to, sent.packet, delayMs);
  };
  return packets;
}

const stateOf = ({ group }, name) => group.status().peers.find((peer) => peer.name === name).state;
const sendDelivered = (world, { group }, text = 'x') =>
  world.wait(group.broadcast(text, { waitFor: 'delivered' }));

describe('a hostile relay', () => {
  test('cannot read, and its copies, reflections and alterations end no link and accuse nobody', async () => {
    const world = new GroupWorld(4, 1);
    const packets = record(world);
    const all = await world.startAll();
    await sendDelivered(world, all[0], 'a recognisable text');
    all[1].kill();
    all[1] = await world.start(1);
    await sendDelivered(world, all[1]);
    await world.pass(1_000);
    expect(packets.filter(({ packet }) => Buffer.from(packet).includes('recognisable'))).toEqual([]);

    const trouble = all.map(({ group }) => troubleOf(group));
    const old = packets.splice(0);
    for (const [at, { from, to, packet }] of old.entries()) {
      const flipped = packet.slice();
      flipped[at % packet.length] ^= 1;
      for (const copy of [packet, flipped, packet.subarray(0, at % packet.length)])
        for (const name of [from, to]) world.deliver(name, copy, at);
    }
    await world.pass(30_000);
    await sendDelivered(world, all[2]);
    expect(trouble.flat()).toEqual([]);
    expect(all[0].parts.node.status().refusals['invalid-packet']).toBeGreaterThan(0);
  });

  test('cannot make a log look rolled back by delaying packets across a restart', async () => {
    const world = new GroupWorld(4, 2);
    const all = await world.startAll();
    const delayed = record(world, ({ from }) => from === 'p01');
    await world.wait(all[1].group.broadcast('delayed'));
    await world.pass(100);
    all[1].kill();
    record(world);
    all[1] = await world.start(1);
    await sendDelivered(world, all[1]);
    for (const { to, packet } of delayed) world.deliver(to, packet);
    await world.pass(5_000);
    expect(all.map(({ group }) => group.status().state)).toEqual(['ready', 'ready', 'ready', 'ready']);
  });

  test('cannot make a log look rolled back by mixing an old session into the start of a new one', async () => {
    const world = new GroupWorld(4, 2);
    const all = await world.startAll();
    const sent = record(world, ({ from }) => from === 'p01');
    for (let i = 0; i < 20; i += 1) {
      await world.wait(all[1].group.broadcast(`delayed ${i}`));
      await world.pass(20);
    }
    const delayed = sent.filter(({ from, to }) => from === 'p01' && to === 'p02');
    const trouble = troubleOf(all[2].group);
    all[1].kill();
    world.relay = ({ from, to, packet }) => {
      world.deliver(to, packet, 5);
      if (from === 'p01' && to === 'p02' && delayed.length > 0) world.deliver(to, delayed.shift().packet, 6);
    };
    all[1] = await world.start(1);
    await sendDelivered(world, all[1]);
    await world.pass(5_000);
    expect(trouble).toMatchObject([{ kind: 'peer:disconnect', reason: 'replaced' }]);
    expect(stateOf(all[2], 'p01')).toBe('connected');
  });

  test.each(
    variants(
      [
        [4, 300],
        [4, 60_000],
        [5, 15_000],
        [6, 15_000],
        [7, 15_000],
        [10, 15_000],
      ],
      2,
    ),
  )('only delays: of %i members one is cut off for %i ms, and then gets everything', async (n, outageMs) => {
    const world = new GroupWorld(n, n);
    const all = await world.startAll(MEMORY);
    const readers = all.map(({ group }) => collect(group.ordered()));
    record(world, ({ to }) => to === 'p03' && world.nowMs < endMs, 25);
    const endMs = world.nowMs + outageMs;
    for (let step = 0; step < 30; step += 1) {
      for (let i = 0; i < 20; i += 1) void all[step % 4].group.broadcast(`${step} ${i} `.padEnd(2_000));
      await world.pass(outageMs / 20);
    }
    expect(await world.until(() => readers.every(({ texts }) => texts.length === 600), 5_000)).toBe(true);
    for (const { texts } of readers) expect(texts).toEqual(readers[0].texts);
  });

  test('cannot keep members apart with forged and repeated handshakes, nor make them sign much', async () => {
    const world = new GroupWorld(4, 3);
    const packets = record(world);
    const all = await world.startAll();
    const requests = packets.filter(({ to, packet }) => to === 'p01' && packet[1] === PACKET_KIND.request);
    all[1].kill();
    const prng = new Prng(1);
    world.relay = ({ to, packet }) => {
      for (let i = 0; i < 10 && decodeHandshake(packet) !== undefined; i += 1) {
        const forged = packet.slice();
        forged.set(prng.bytes(8), packet.length - 80);
        world.deliver(to, forged, 1);
        for (const old of requests) world.deliver(old.to, old.packet, i);
      }
      world.deliver(to, packet, 5);
    };
    let signatures = 0;
    const sign = (bytes) => {
      signatures += 1;
      return world.keys[1].sign(bytes);
    };
    const again = await world.start(1, { key: { ...world.keys[1], sign } });
    expect(await world.until(() => again.parts.node.state === 'ready', 1_000)).toBe(true);
    expect(requests).not.toEqual([]);
    expect(signatures).toBeLessThanOrEqual(12);
  });
});

test.each([
  [0, 2],
  [5, 2.5],
])('with %i percent loss the median delivery takes at most %d one-way delays', async (percent, delays) => {
  const world = new GroupWorld(4, 4);
  const all = await world.startAll(MEMORY);
  record(world, () => world.prng.chance(percent, 100), 25);
  const readers = all.map(({ group }) => collect(group.deliveries()));
  const times = [];
  for (let count = 1; count <= 21; count += 1) {
    await world.pass(500);
    const startedMs = world.nowMs;
    void all[0].group.broadcast('x');
    await world.until(() => readers.every(({ texts }) => texts.length === count));
    times.push(world.nowMs - startedMs);
  }
  expect(times.toSorted((a, b) => a - b)[10]).toBeLessThanOrEqual(25 * delays);
});

test('a long message crosses a slow link with a short buffer in about the time that its bytes need', async () => {
  const world = new GroupWorld(2, 5);
  const all = await world.startAll({ ...MEMORY, f: 0, packetBytes: 1_200 });
  const bytesPerMs = 250;
  const freeMs = { p00: 0, p01: 0 };
  world.relay = ({ to, packet }) => {
    expect(packet.length).toBeLessThanOrEqual(1_200);
    const waitMs = Math.max(0, freeMs[to] - world.nowMs) + packet.length / bytesPerMs;
    if (waitMs > 400) return;
    freeMs[to] = world.nowMs + waitMs;
    world.deliver(to, packet, waitMs + 25);
  };
  const { texts } = collect(all[1].group.deliveries());
  void all[0].group.broadcast('x'.repeat(1_000_000));
  expect(await world.until(() => texts.length === 1, (1.5 * 1_000_000) / bytesPerMs)).toBe(true);
});

describe('a hidden tab, whose timers run once a minute', () => {
  test.each([2_000, 20_000])('catches up within seconds after an outage of %i ms', async (outageMs) => {
    const world = new GroupWorld(4, 6);
    const all = await world.startAll();
    all[3].timerStepMs = 60_000;
    const { texts } = collect(all[3].group.ordered());
    await world.pass(1_000);
    record(world, ({ from, to }) => [from, to].includes('p03'));
    void all[3].group.broadcast('from the hidden tab');
    await sendDelivered(world, all[0]);
    await world.pass(outageMs);
    record(world);
    expect(await world.until(() => texts.length === 2, 5_000)).toBe(true);
  });

  test('runs timers that are due when packets arrive', async () => {
    const world = new GroupWorld(4, 6);
    const all = await world.startAll(MEMORY);
    all[3].timerStepMs = 60_000;
    await world.pass(1_000);
    let hasRun = false;
    all[3].parts.node.ports.clock.after(2_000, () => {
      hasRun = true;
    });
    expect(await world.until(() => hasRun, 5_000)).toBe(true);
  });

  test('keeps its links, also if all tabs are hidden', async () => {
    const world = new GroupWorld(4, 7);
    const all = await world.startAll(MEMORY);
    const trouble = all.map(({ group }) => troubleOf(group));
    for (const life of all) life.timerStepMs = 60_000;
    await world.pass(200_000);
    await world.wait(all[0].group.broadcast('x', { waitFor: 'ordered' }), 1_000);
    expect(trouble.flat()).toEqual([]);
  });
});

describe('a member with other storage', () => {
  test.each(variants([4, 7]))('stops if it is empty, and confirms nothing: %i members', async (n) => {
    const world = new GroupWorld(n, 8);
    const all = await world.startAll();
    await sendDelivered(world, all[1], 'first');
    all[1].kill();
    const disk = new VirtualDisk(world.prng);
    const { group } = await world.start(1, { disk });
    const reader = collect(group.deliveries());
    const calls = [
      group.broadcast('second', { waitFor: 'delivered' }),
      group.whenReady(),
      group.agree('a', 1),
    ];
    const errors = await world.wait(
      Promise.all([...calls.map((call) => call.catch((error) => error)), reader.ended]),
    );
    errors.push((await world.wait(group.closed)).error);
    for (const error of errors)
      expect(error).toMatchObject({ code: 'ERR_STATE_LOST', hint: expect.stringContaining('new name') });
    expect(reader.texts).toEqual([]);
    await expect(world.start(1, { disk })).rejects.toMatchObject({ code: 'ERR_STATE_LOST' });
  });

  test('stops if it is an old copy', async () => {
    const world = new GroupWorld(4, 9);
    const all = await world.startAll();
    await world.wait(all[1].group.close());
    // A start replaces every file, so the next process does not change these.
    const copy = new VirtualDisk(world.prng);
    for (const [path, file] of world.disks[1].names) copy.point(path, file);
    const later = await world.start(1);
    await sendDelivered(world, later);
    await world.wait(later.group.close());
    const { group } = await world.start(1, { disk: copy });
    expect((await world.wait(group.closed)).error.code).toBe('ERR_STATE_ROLLED_BACK');
    expect(
      all.filter((life) => life !== all[1] && stateOf(life, 'p01') === 'state-lost').length,
    ).toBeGreaterThan(1);
  });

  test('does not disturb the process that has the right one', async () => {
    const world = new GroupWorld(4, 10);
    const all = await world.startAll();
    const trouble = all.map(({ group }) => troubleOf(group));
    const { group } = await world.start(1, MEMORY);
    expect((await world.wait(group.closed)).error.code).toBe('ERR_STATE_LOST');
    await world.pass(15_000);
    await sendDelivered(world, all[1]);
    expect(trouble.flat()).toEqual([]);
  });
});

test('a member whose clock was set back gets its links again', async () => {
  const world = new GroupWorld(4, 11);
  const all = await world.startAll();
  all[2].kill();
  const { parts } = await world.start(2, { clockOffsetMs: -86_400_000 });
  expect(await world.until(() => parts.node.state === 'ready', 8_000)).toBe(true);
});

test('the leader, whose clock was set back, gets its links although its old requests are repeated', async () => {
  const world = new GroupWorld(4, 19);
  const packets = record(world);
  const all = await world.startAll();
  for (const _ of [1, 2]) {
    all[0].kill();
    all[0] = await world.start(0);
    await world.pass(1_000);
  }
  all[0].kill();
  const old = packets.filter(({ from, packet }) => from === 'p00' && packet[1] === PACKET_KIND.request);
  for (let ms = 0; ms < 25_000; ms += 100) for (const { to, packet } of old) world.deliver(to, packet, ms);
  await world.pass(5_000);
  const { parts } = await world.start(0, { clockOffsetMs: -3_600_000 });
  expect(await world.until(() => parts.node.state === 'ready', 15_000)).toBe(true);
});

describe('the status', () => {
  test.each([
    ['name', { name: 'virtuel' }],
    ['f', { f: 0 }],
    ['payloadBytes', { payloadBytes: 2_048 }],
    ['members', undefined],
  ])('names a peer with another %s, and nobody is accused', async (setting, own) => {
    const world = new GroupWorld(4, 12);
    const first = await world.start(0, MEMORY);
    await world.start(1, MEMORY);
    const { p03, ...others } = world.members;
    await world.start(2, { ...MEMORY, ...(own ?? { members: { ...others, a: p03 } }) });
    await world.pass(3_000);
    expect(first.group.status()).toMatchObject({
      state: 'joining',
      waitingFor: ['p02', 'p03'],
      reasons: [
        'too few members are connected: 1 more must come',
        `p02 has other settings: ${setting}`,
        'p03 has not answered yet',
      ],
      peers: [{ state: 'connected' }, { state: 'other-settings' }, { state: 'absent' }],
    });
    expect(first.group.evidence()).toEqual([]);
  });

  test('does not take the repeated packets of an earlier group for other settings', async () => {
    const world = new GroupWorld(4, 13);
    const packets = record(world);
    for (const life of await world.startAll({ ...MEMORY, name: 'earlier' })) life.kill();
    const alone = await world.start(0, MEMORY);
    for (const { to, packet } of packets.splice(0)) world.deliver(to, packet, 10);
    await world.pass(3_000);
    expect(alone.group.status().peers.map(({ state }) => state)).toEqual(['absent', 'absent', 'absent']);
  });

  test('names the members for which an agreement waits', async () => {
    const world = new GroupWorld(4, 14);
    const all = await world.startAll(MEMORY);
    for (const { group } of all.slice(0, 2)) void group.agree('start', true);
    await world.pass(2_000);
    expect(all[0].group.status()).toMatchObject({ state: 'ready', waitingFor: ['p02', 'p03'] });
  });

  test("blames this member's own transport for its exceptions, which lose nothing", async () => {
    const world = new GroupWorld(4, 15);
    const all = await world.startAll(MEMORY);
    await world.pass(100);
    world.relay = () => {
      throw new Error('socket is closed');
    };
    const { delivered } = await world.wait(all[0].group.broadcast('x'));
    world.deliver('p01', 'text');
    await world.pass(1);
    expect(all[0].group.status().reasons).toEqual(['the transport cannot send: socket is closed']);
    expect(all[1].group.status().reasons).toEqual([expect.stringContaining('Uint8Array')]);
    record(world);
    await world.wait(delivered());
  });
});

describe('a faulty member', () => {
  test('that sends invalid frames loses only its own link', async () => {
    const world = new GroupWorld(4, 16);
    const all = await world.startAll(MEMORY);
    const trouble = troubleOf(all[0].group);
    for (const frame of [
      Uint8Array.of(255, 255, 255, 255),
      Uint8Array.of(0, 0, 0, 2, 1, 1),
      new Uint8Array(9),
    ]) {
      all[3].parts.links.send(0, frame);
      await world.pass(1_000);
    }
    await sendDelivered(world, all[0]);
    expect(trouble.map(({ name, reason }) => `${name} ${reason}`)).toEqual(
      ['frame-too-large', 'unknown-kind', 'empty-frame'].map((fault) => `p03 malformed-frame: ${fault}`),
    );
  });

  test('that never reads makes a bounded queue, and one that resumes gets everything', async () => {
    const world = new GroupWorld(4, 17);
    const all = await world.startAll(MEMORY);
    const { texts } = collect(all[3].group.deliveries());
    const trouble = troubleOf(all[0].group);
    all[3].parts.links.pause(0, true);
    for (let i = 0; i < 40; i += 1) all[0].parts.links.send(3, new Uint8Array(1_000_000 + i));
    expect(all[0].parts.links.queuedBytes(3)).toBeLessThanOrEqual(2 ** 25);
    await world.pass(1_000);
    expect(trouble).toMatchObject([{ name: 'p03', reason: expect.stringContaining('queue-overflow') }]);
    for (let i = 0; i < 3; i += 1) await sendDelivered(world, all[0], 'x'.repeat(1_000_000));
    all[3].parts.links.pause(0, false);
    expect(
      await world.until(() => texts.length === 3 && all[0].parts.links.queuedBytes(3) === 0, 2_000),
    ).toBe(true);
  });

  test("cannot pass off another's private message as its own, nor stop a reader with a false one", async () => {
    const world = new GroupWorld(4, 18);
    const all = await world.startAll(MEMORY);
    const secrets = all.map(({ group }) => collect(group.privateMessages()));
    await world.wait(all[0].group.sendPrivate('p01', 'secret', { waitFor: 'ordered' }));
    const { node } = all[3].parts;
    const { payload } = (await world.wait(node.deliveries().next())).value;
    expect(Buffer.from(payload).includes('secret')).toBe(false);
    const redirected = payload.map((byte, at) => (at === 10 ? 2 : byte));
    const weakKey = payload.map((byte, at) => (at > 10 && at < 43 ? 0 : byte));
    // Only the first key of a sender counts, so this member's true key must come first.
    await world.wait(all[3].group.sendPrivate('p01', 'first'));
    for (const copy of [payload.slice(), redirected, weakKey, payload.slice(0, 20)]) node.driver.submit(copy);
    await world.wait(all[3].group.sendPrivate('p01', 'true', { waitFor: 'ordered' }));
    await world.pass(100);
    expect(secrets.map(({ texts }) => texts)).toEqual([
      [],
      ['p00: secret', 'p03: first', 'p03: true'],
      [],
      [],
    ]);
  });
});
