// Shorthand on real links, without an engine.
import { describe, expect, test } from 'vitest';
import { toHex } from '../../../src/base/bytes.ts';
import { decodeMessages } from '../../../src/base/codec/frame-cursor.ts';
import { planOf } from '../../../src/group/definition.ts';
import { PacketLinks } from '../../../src/group/links/links.ts';
import { PACKET_KIND } from '../../../src/group/links/packet.ts';
import { CODE } from '../../../src/group/links/shorthand/records.ts';
import { PLATFORM } from '../../../src/group/platforms/node.ts';
import { GroupWorld } from '../../../src/lab/campaigns/groups/world.ts';
import { about, countingHasher, frameOf, markOf, shorthandFrame, statusOf, voteOn } from './kit.ts';

const MARK = markOf(4, 1, 1);
const ROUND = [MARK, voteOn(MARK), voteOn(MARK, 'ready'), statusOf([1, 2, 1, 1])];
/** A mark, and 300 votes that each demand a hash. */
const HASHES = [CODE.mark, 1, 2, ...Array(300).fill(3)];
/** Among four: what a reader saves up, one frame beyond that, and the refill of two seconds. */
const UNITS_IN_TWO_SECONDS = 64 + 372 + 64;

/** The first members of a group of four, which offer these wire versions. */
async function linked(versions = [15, 15]) {
  const world = new GroupWorld(4, 1);
  const [nowMs, after] = [() => world.nowMs, world.after.bind(world)];
  const all = versions.map((wireVersion, id) => {
    const key = world.keys[id];
    const { cluster, self } = planOf('joinGroup', { name: 'links', members: world.members, key });
    const own = { hasher: countingHasher(), deliveries: 0, got: [[], [], []], downs: [], sent: [] };
    const options = {
      cluster,
      self,
      key,
      wireVersion,
      clock: { nowMs, wallMs: nowMs, after, soon: (run) => after(0, run) },
      messageKey: new Uint8Array(32),
      cipher: PLATFORM.cipher(),
      hasher: own.hasher,
      deliveries: () => own.deliveries,
      packetBytes: 16_384,
      random: (length) => world.prng.bytes(length),
      send: (to, packet) => own.sent.push({ to, packet }) && world.relay({ to, packet }),
      onMessageKey() {},
      onError: (error) => expect.unreachable(error),
    };
    own.links = new PacketLinks(options, {
      claim: () => ({ logId: new Uint8Array(16), position: 0 }),
      admit: () => 'ok',
      onUp() {},
      onDown: (peer, _, detail) => own.downs.push([peer, detail]),
      receiver: { frame: (from, body) => own.got[from].push(...decodeMessages(body, cluster).value) },
    });
    return own;
  });
  world.arrive = (to, packet) => all[world.names.indexOf(to)]?.links.receive(packet);
  await world.pass(500);
  for (const { sent } of all) sent.length = 0;
  return [world, ...all];
}

describe('a liar gets no more work than its ration', () => {
  test.each([
    ['votes that demand hashes', HASHES, 1],
    ['marks', Array(100).fill([CODE.mark, 1, 2]).flat(), 1],
    ['STATUS', Array(300).fill([CODE.status, 2]).flat(), 1],
    [
      'votes on a known mark',
      [
        CODE.mark,
        1,
        2,
        ...Array(300)
          .fill([CODE.vote + 8, 1, 1])
          .flat(),
      ],
      4,
    ],
  ])('from a flood of %s, and delays no other link', async (_, records, messagesPerUnit) => {
    const [world, anna, ben, liar] = await linked([15, 15, 15]);
    for (let i = 0; i < 30; i += 1) liar.links.send(0, shorthandFrame(records));
    await world.pass(2_000);
    expect(anna.got[2].length).toBeGreaterThan(0);
    expect(anna.got[2].length / messagesPerUnit).toBeLessThan(UNITS_IN_TWO_SECONDS);
    expect(anna.hasher.hashes).toBeLessThan(UNITS_IN_TWO_SECONDS);
    ben.links.send(0, frameOf(ROUND));
    await world.pass(5);
    expect([anna.got[1], anna.downs]).toEqual([ROUND, []]);
  });

  test('from new sessions and malformed frames', async () => {
    const [world, anna, liar] = await linked();
    for (let i = 0; i < 3; i += 1) {
      expect(liar.links.send(0, shorthandFrame([...HASHES, 255]))).toBe(true);
      await world.pass(20);
      liar.links.drop(0, '');
      await world.pass(600);
    }
    expect(anna.hasher.hashes).toBe(301);
  });

  test('and what it sends meanwhile stays in its own queue', async () => {
    const [world, , liar] = await linked();
    const frame = shorthandFrame(HASHES);
    for (let i = 0; i < 10_000; i += 1) liar.links.send(0, frame);
    await world.pass(1_000);
    expect(liar.links.queuedBytes(0)).toBeGreaterThan(10_000 * frame.length - 130 * 16_384);
  });
});

test('frames that wait for the ration keep their order, and deliveries refill it', async () => {
  const [world, anna, ben] = await linked();
  const last = voteOn(MARK, 'done');
  for (const frame of [shorthandFrame(HASHES), shorthandFrame(HASHES), frameOf([last])])
    ben.links.send(0, frame);
  await world.pass(200);
  expect(anna.got[1]).toHaveLength(301);
  anna.deliveries += 150;
  await world.pass(30);
  expect(anna.got[1].slice(602)).toEqual([last]);
});

test('a correct peer does not wait for the ration, however much it sends', async () => {
  const [world, anna, ben] = await linked();
  for (let base = 1; base <= 1_000; base += 1) ben.links.send(0, frameOf([statusOf([base, 1, 1, 1])]));
  await world.pass(100);
  expect(anna.got[1]).toHaveLength(1_000);
});

test('a long frame of shorthand is sent although an equal one is queued', async () => {
  const [world, anna, ben] = await linked();
  const digest = new Uint8Array(32);
  const votes = Array.from({ length: 3 * 372 }, (_, i) => about(2, i + 1, { kind: 'echo', digest }));
  for (const vote of votes) ben.links.send(0, frameOf([vote]));
  await world.pass(100);
  expect(toHex(frameOf(anna.got[1]))).toBe(toHex(frameOf(votes)));
});

test('a malformed frame ends only its link, and the next session begins afresh at both ends', async () => {
  const [world, anna, ben] = await linked([15, 15, 15]);
  for (const frame of [frameOf(ROUND), shorthandFrame([255]), frameOf([markOf(4, 1, 2)])])
    ben.links.send(0, frame);
  await world.pass(1_000);
  ben.links.send(0, frameOf(ROUND));
  await world.pass(10);
  expect([anna.got[1], anna.downs]).toEqual([[...ROUND, ...ROUND], [[1, 'invalid-shorthand']]]);
});

test.each([
  [15, 15, 'short'],
  [16, 15, 'short'],
  [13, 15, 'sealed'],
  [15, 13, 'sealed'],
  [14, 15, 'sealed'],
])('the offers %i and %i give %s packets', async (first, second, kind) => {
  const [world, anna, ben] = await linked([first, second]);
  ben.links.send(0, frameOf(ROUND));
  await world.pass(10);
  const { packet } = ben.sent.find(({ to }) => to === 'p00');
  expect([anna.got[1], packet[1], packet.length < 60]).toEqual([ROUND, PACKET_KIND[kind], kind === 'short']);
  ben.links.send(0, shorthandFrame([CODE.status, 2]));
  await world.pass(50);
  expect(anna.downs).toEqual(kind === 'short' ? [] : [[1, 'unknown-kind']]);
});

test('a short packet with data lets the other links show life first', async () => {
  const [world, anna] = await linked([15, 15, 15]);
  const frame = frameOf([about(0, 1, { kind: 'payload', payload: new Uint8Array(8) })]);
  // Without delays, so that 100 kB leave before any timer is due.
  world.relay = ({ to, packet }) => world.deliver(to, packet);
  for (let i = 0; i < 1_500; i += 1) {
    anna.links.send(1, frame);
    await world.pass(0.5);
  }
  const packetsTo = (name) => anna.sent.filter(({ to }) => to === name).map(({ packet }) => packet.length);
  expect(Math.max(...packetsTo('p01'))).toBeLessThanOrEqual(72);
  expect(packetsTo('p02')).toHaveLength(1);
});
