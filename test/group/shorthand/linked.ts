import { expect } from 'vitest';
import { decodeMessages } from '../../../src/base/codec/frame-cursor.ts';
import { PacketLinks } from '../../../src/group/links/links.ts';
import { planOf } from '../../../src/group/member/definition.ts';
import { PLATFORM } from '../../../src/group/platforms/node.ts';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';
import { countingHasher, frameOf, statusOf } from './kit.ts';

/** Each link begins with a STATUS, as under an engine. It takes the first grant along. */
export const GREETING = frameOf([statusOf([1, 1, 1, 1], true)]);

/** The first members of a group, on real links and without an engine. */
export async function linked(count = 2, delayTo = undefined, { n = 4, ...settings } = {}) {
  const world = new GroupWorld(n, 1);
  if (delayTo) world.relay = ({ to, packet }) => world.deliver(to, packet, delayTo(to));
  const [nowMs, after] = [() => world.nowMs, world.after.bind(world)];
  const all = Array.from({ length: count }, (_, id) => {
    const key = world.keys[id];
    const { cluster, self } = planOf('joinGroup', {
      name: 'links',
      members: world.members,
      key,
      ...settings,
    });
    const own = {
      hasher: countingHasher(),
      deliveries: 0,
      got: world.names.map(() => []),
      downs: [],
      sent: [],
    };
    const options = {
      cluster,
      self,
      key,
      clock: { nowMs, wallMs: nowMs, after, soon: (run) => after(0, run) },
      messageKey: new Uint8Array(32),
      cipher: PLATFORM.cipher(),
      hasher: own.hasher,
      deliveries: () => own.deliveries,
      packetBytes: 16_384,
      random: (length) => world.prng.bytes(length),
      send: (to, packet) => own.sent.push({ to, packet: packet.slice() }) && world.relay(own.sent.at(-1)),
      onMessageKey() {},
      onError: (error) => expect.unreachable(error),
    };
    own.links = new PacketLinks(options, {
      claim: () => ({ logId: new Uint8Array(16), position: 0 }),
      admit: () => 'ok',
      onUp: (peer) => own.links.send(peer, frameOf([statusOf(Array(n).fill(1), true)])),
      onDown: (peer, _, detail) => own.downs.push([peer, detail]),
      receiver: { frame: (from, body) => own.got[from].push(...decodeMessages(body, cluster).value) },
    });
    return own;
  });
  world.arrive = (to, packet) => all[world.names.indexOf(to)]?.links.receive(packet);
  await world.pass(500);
  for (const own of all) Object.assign(own, { sent: [], got: world.names.map(() => []) });
  return [world, ...all];
}
