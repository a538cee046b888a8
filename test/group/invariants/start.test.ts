// How src/group/start.ts connects randomness, clock and storage to the parts of a member, and src/group/member/clock.ts.
import { describe, expect, onTestFinished, test } from 'vitest';
import { toHex } from '../../../src/base/bytes.ts';
import { QuorumcastError } from '../../../src/base/quorumcast-error.ts';
import { decodeHandshake } from '../../../src/group/links/packet.ts';
import { GroupClock } from '../../../src/group/member/clock.ts';
import { PLATFORM as BROWSER } from '../../../src/group/platforms/browser.ts';
import { PLATFORM } from '../../../src/group/platforms/node.ts';
import { startGroup } from '../../../src/group/start.ts';
import { VirtualDisk } from '../../../src/lab/virtual/disk.ts';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';
import { alone, gate } from './kit.ts';

const MEMORY = { disk: 'memory' };

describe('fresh randomness', () => {
  test.each([
    ['Node', PLATFORM],
    ['a browser', BROWSER],
  ])('comes from the platform of %s', (_, platform) => {
    expect(toHex(platform.random(32))).not.toBe(toHex(platform.random(32)));
  });

  test.each(['memory', 'disk'])(
    'makes the keys of Noise, the key for private messages and the id of a new log in %s',
    async (storage) => {
      const world = new GroupWorld(2, 1);
      const parts = [];
      for (const _ of [1, 2]) {
        let body: Uint8Array;
        world.relay = ({ packet }) => {
          ({ body } = decodeHandshake(packet));
        };
        const member = await world.start(0, {
          f: 0,
          disk: storage === 'memory' ? storage : new VirtualDisk(world.prng),
        });
        await world.until(() => body !== undefined);
        member.kill();
        parts.push(
          ...[
            [0, 32],
            [32, 64],
            [65, 81],
            [81, 113],
          ].map((range) => toHex(body.subarray(...range))),
        );
      }
      expect(new Set(parts).size).toBe(8);
    },
  );

  test('makes the salt of each private message', async () => {
    const { world, group, parts } = await alone({}, MEMORY);
    for (const _ of [1, 2]) await world.wait(group.sendPrivate('p00', 'the same', { waitFor: 'delivered' }));
    const reader = parts.node.deliveries();
    const next = async () => toHex((await world.wait(reader.next())).value.payload);
    expect(await next()).not.toBe(await next());
  });
});

describe('a member', () => {
  /** Member 0 of two, on storage that the test can pause. */
  async function withHeldStorage() {
    const world = new GroupWorld(2, 1);
    const held = { durable: undefined, isPaused: false, release: async () => {} };
    const clock = {
      nowMs: () => world.nowMs,
      wallMs: () => world.nowMs,
      soon: (run) => world.after(0, run),
      after: world.after.bind(world),
    };
    const wire = { sent: 0, receive: undefined, isListening: true };
    const transport = {
      send(to, packet) {
        wire.sent += 1;
        world.deliver(to, packet, 5);
      },
      listen(onPacket) {
        wire.receive = onPacket;
        return () => Object.assign(wire, { isListening: false });
      },
    };
    world.relay = ({ packet }) => world.after(5, () => wire.receive(packet));
    const options = { name: 'virtual', members: world.members, key: world.keys[0], f: 0, transport };
    const group = await world.wait(
      startGroup(options, { ...PLATFORM, clock, openStorage: async () => held }),
    );
    onTestFinished(() => world.wait(group.close()));
    return { world, held, wire, group };
  }

  test('neither sends nor receives while its memory may be older than its storage', async () => {
    const { world, held, wire, group } = await withHeldStorage();
    const peer = await world.start(1, { f: 0, ...MEMORY });
    await world.wait(group.whenReady());
    await world.pass(500);
    held.isPaused = true;
    wire.sent = 0;
    peer.parts.links.drop(0, 'a member that received this would end its link');
    void group.broadcast('move');
    await world.pass(500);
    expect([wire.sent, group.status().peers[0].state]).toEqual([0, 'connected']);
  });

  test('stops with the error of a storage that is lost, and leaves its transport', async () => {
    const { world, held, wire, group } = await withHeldStorage();
    const lost = { code: 'ERR_STORAGE_FAILED' };
    held.onLost(new QuorumcastError(lost.code, 'the storage was cleared'));
    expect([(await world.wait(group.closed)).error, wire.isListening]).toMatchObject([lost, false]);
    await expect(group.broadcast('move')).rejects.toMatchObject(lost);
  });

  test('has closed only once its storage is free', async () => {
    const { world, held, group } = await withHeldStorage();
    const release = gate();
    held.release = () => release.opened;
    await expect(world.wait(group.close(), 6_000)).rejects.toThrow('did not settle');
    release.open();
  });

  test('does not free its storage while one of its files is being written', async () => {
    const member = await alone({ quotaBytes: 2 ** 20 });
    await member.send('move');
    member.stalled = 'quota';
    member.parts.quota.save();
    await expect(member.world.wait(member.group.close(), 6_000)).rejects.toThrow('did not settle');
  });

  test('runs the timers that are due when a packet arrives in a hidden tab', async () => {
    const world = new GroupWorld(1, 1);
    const member = await world.start(0, { f: 0, ...MEMORY });
    member.timerStepMs = 60_000;
    await world.pass(1_000);
    let hasRun = false;
    member.parts.node.ports.clock.after(2_000, () => {
      hasRun = true;
    });
    world.deliver('p00', Uint8Array.of(0), 3_000);
    expect(await world.until(() => hasRun, 4_000)).toBe(true);
  });
});

test('a cancelled timer wakes nobody, and the later ones still run', async () => {
  const world = new GroupWorld(0, 1);
  const events = [];
  const after = (ms, run) => world.after(ms, () => events.push(`wakes at ${world.nowMs}`) && run());
  const clock = new GroupClock({ nowMs: () => world.nowMs, after });
  const startMs = world.nowMs;
  clock.after(50, () => events.push('runs'));
  clock.after(25, () => events.push('cancelled'))();
  await world.pass(100);
  expect(events).toEqual([`wakes at ${startMs + 50}`, 'runs']);
});

describe('the clock of a hidden tab', () => {
  /** The platform's timers never run. */
  function hidden() {
    const world = new GroupWorld(0, 1);
    const clock = new GroupClock({
      nowMs: () => world.nowMs,
      soon: (run) => world.after(0, run),
      after: () => () => {},
    });
    async function pokeAfter(ms) {
      await world.pass(ms);
      clock.poke();
      await world.pass(0);
    }
    return { clock, pokeAfter };
  }

  test('runs a timer once, not early, and not after it was cancelled or stopped', async () => {
    const { clock, pokeAfter } = hidden();
    const ran = [];
    for (const ms of [100, 200, 300]) clock.after(ms, () => ran.push(ms));
    clock.after(100, () => ran.push('cancelled'))();
    await pokeAfter(199);
    expect(ran).toEqual([100]);
    await pokeAfter(1);
    clock.stop();
    clock.after(1, () => {});
    await pokeAfter(1_000);
    expect(ran).toEqual([100, 200]);
  });

  test.each([
    [4, 1],
    [5, 6],
    [1_000, 41],
  ])('runs an interval that has missed %i periods %i times', async (missed, times) => {
    const { clock, pokeAfter } = hidden();
    let count = 0;
    clock.every(100, () => {
      count += 1;
    });
    await pokeAfter(100 + 100 * missed);
    expect(count).toBe(times);
  });
});
