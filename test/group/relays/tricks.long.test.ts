// Whole members between an honest relay and a faster, dishonest one. In virtual time.
import { describe, expect, test } from 'vitest';
import { relayTable } from '../../../src/campaigns/groups/relay-table.ts';
import { forged, TRICKS } from '../../../src/campaigns/groups/second-relay.ts';
import { PACKET_KIND } from '../../../src/group/links/packet.ts';
import { ask } from '../../../src/group.ts';
import { NODE_CODE } from '../../../src/lab/virtual/group-world.ts';

const group = { disk: 'memory' };
const isRequest = ({ packet }) => packet[1] === PACKET_KIND.request;
const brokenLinks = (lives) =>
  lives
    .flatMap(({ parts }) => parts.links.peers())
    .filter(({ reconnects, connected }) => reconnects > 0 || !connected);
const areLinked = (lives) =>
  lives.every(({ parts }) => parts.links.peers().every(({ connected }) => connected));

/** Resolves to the number of sealed bids that count. */
async function auction(world, lives) {
  const question = { sealed: true, timeoutMs: 10_000, onChange: ({ answer }) => void answer?.(1) };
  const [{ answers }] = await world.wait(Promise.all(lives.map(({ group }) => ask(group, 'lot', question))));
  return answers.size;
}

function every(world, ms, act) {
  act();
  world.after(ms, () => every(world, ms, act));
}

describe.each([2, 4])('among %i', (n) => {
  let usualMs = 0;

  test.each(Object.keys(TRICKS))('a relay that %s costs no turn, link or last message', async (name) => {
    usualMs ||= Math.max(...(await (await relayTable({ n, delaysMs: [50], group })).play(2)));
    const { world, second, lives, play } = await relayTable({ n, delaysMs: [50, 10], group });
    second.trick = TRICKS[name];
    expect(Math.max(...(await play(2)))).toBeLessThan(1.5 * usualMs);
    expect(brokenLinks(lives)).toEqual([]);
    const leaving = lives.at(-1).group;
    void leaving.broadcast('goodbye');
    await world.wait(
      leaving.drain().then(() => leaving.close()),
      5_000,
    );
    expect((await world.wait(lives[0].group.deliveries().next(), 5_000)).value.text()).toBe('goodbye');
  });

  test.each(['is silent', 'censors', 'rushes short ones', 'rushes one in five'])(
    'a bid behind 50 kB counts, although a much faster relay suddenly %s',
    async (name) => {
      const { world, second, lives, play } = await relayTable({
        n,
        delaysMs: [150, 10],
        kbits: 20_000,
        group: { ...group, payloadBytes: 50_000 },
      });
      await play(1);
      second.trick = TRICKS[name];
      void lives.at(-1).group.broadcast(new Uint8Array(50_000));
      await world.pass(500);
      expect(await auction(world, lives)).toBe(n);
      expect(brokenLinks(lives)).toEqual([]);
    },
  );

  test('a request that overtakes the last packets from before a reload leaves nobody waiting', async () => {
    const { world, second, lives, start, play } = await relayTable({ n, delaysMs: [100, 2] });
    second.trick = (sent) => sent.packet[1] !== PACKET_KIND.short && second.pass(sent);
    // The second member reloads in the middle of its handshake with the first.
    for (const id of [0, 1]) {
      lives[id].kill();
      await start(id);
      await world.pass(150);
    }
    expect(await world.until(() => areLinked(lives), 2_000)).toBe(true);
    await play(1);
  });

  test.each([
    [0, 1_000],
    [-60_000, 15_000],
  ])(
    'old handshakes keep out no member that reloads with its clock off by %i ms',
    async (clockOffsetMs, withinMs) => {
      const { world, second, lives, start, play } = await relayTable({
        n,
        delaysMs: [50, 5],
        kbits: Infinity,
      });
      second.trick = TRICKS['is silent'];
      for (const id of [...lives.keys(), ...lives.keys()]) {
        await world.wait(lives[id].group.close());
        await start(id);
        await world.pass(1_500);
      }
      const old = second.kept.filter(isRequest);
      const replay = (wanted) => every(world, 20, () => old.filter(wanted).map((sent) => second.pass(sent)));
      lives[0].kill();
      await start(0, { clockOffsetMs });
      replay(({ to }) => to !== 'p00');
      // The member itself gets replays only once it has put off the true request of a peer.
      second.trick = (sent) => {
        if (!isRequest(sent) || sent.to !== 'p00') return;
        second.trick = TRICKS['is silent'];
        world.after(100, () => replay(({ to }) => to === 'p00'));
      };
      expect(await world.until(() => lives[0].parts.node.state === 'ready', withinMs)).toBe(true);
      await play(1);
    },
  );
});

test('replays neither keep a dead member connected nor move a deadline', async () => {
  async function timesWith(trick) {
    const { world, second, lives, play } = await relayTable({ n: 4, delaysMs: [50, 10], group });
    second.trick = trick;
    await play(1);
    lives[3].kill();
    const sinceMs = world.nowMs;
    expect(await auction(world, lives.slice(0, 3))).toBe(3);
    await world.until(() => !lives[0].parts.links.peers().at(-1).connected);
    return world.nowMs - sinceMs;
  }
  const replaying = (sent, relay) =>
    [1, 4, 7, 10, 13, 16].map((seconds) => relay.pass(sent, 1_000 * seconds));
  expect(Math.abs((await timesWith(replaying)) - (await timesWith(TRICKS['is silent'])))).toBeLessThan(500);
});

test('forged handshakes of one relay do not keep out a slow device', async () => {
  const { world, second, lives, start } = await relayTable({ n: 4, delaysMs: [50, 1], kbits: Infinity });
  second.trick = TRICKS['is silent'];
  lives[3].kill();
  // A check takes no virtual time. So this device's clock advances whenever it reads the time twice around an `await`.
  let spentMs = 0;
  let isPending = false;
  function nowMs() {
    if (!isPending)
      queueMicrotask(() => {
        spentMs += 1;
        isPending = false;
      });
    isPending = true;
    return world.nowMs + spentMs;
  }
  const startGroup = (options, platform, internals) =>
    NODE_CODE.startGroup(options, { ...platform, clock: { ...platform.clock, nowMs } }, internals);
  const { parts } = await start(3, { code: { ...NODE_CODE, startGroup } });
  const requests = new Map(
    second.kept
      .filter((sent) => isRequest(sent) && sent.to === 'p03')
      .map(({ from, packet }) => [from, forged(packet)]),
  );
  expect(requests.size).toBe(3);
  for (const packet of requests.values()) second.pass({ to: 'p03', packet });
  every(world, 20, () => {
    for (const packet of requests.values())
      for (let count = 0; count < 500; count += 1) world.arrive('p03', packet);
  });
  expect(await world.until(() => parts.node.state === 'ready', 600)).toBe(true);
});

test.each([
  [2, 30],
  [2, 400],
  [4, 30],
])(
  'old handshakes do not part %i members, %i ms apart, whose clocks were all set back',
  async (n, delayMs) => {
    const { world, second, lives, start, play } = await relayTable({
      n,
      delaysMs: [delayMs, 1],
      kbits: Infinity,
    });
    async function reloadAll(options) {
      for (const life of lives) life.kill();
      for (const id of lives.keys()) await start(id, options);
    }
    for (let count = 0; count < 2; count += 1) {
      await reloadAll();
      await world.pass(1_500);
    }
    const old = second.kept.filter(isRequest).reverse();
    second.trick = TRICKS['is silent'];
    every(world, 7, () => old.map((sent) => second.pass(sent)));
    await reloadAll({ clockOffsetMs: -3_600_000 });
    expect(await world.until(() => areLinked(lives), 5_000)).toBe(true);
    await play(1);
  },
);
