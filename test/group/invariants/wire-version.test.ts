// src/group/links/peer-link.ts: a whole member, and a peer that only makes handshakes, with a wire version of its choice.
import { expect, test } from 'vitest';
import { fromHex } from '../../../src/base/bytes.ts';
import { Handshakes } from '../../../src/group/links/handshakes.ts';
import { exchangeKeyOf } from '../../../src/group/links/noise.ts';
import { decodeHandshake, encodeIntroduction } from '../../../src/group/links/packet.ts';
import { PLATFORM } from '../../../src/group/platforms/node.ts';
import { signWith } from '../../../src/keys/sign.ts';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';

const REFUSAL = 'p01 runs a release before 0.8.0, and is refused: upgrade quorumcast in its program or page';

/** Lets p01 offer this version to p00 for ten seconds. If it does not `respond`, p00 gets only its requests. */
async function offer(wireVersion: number, { responds = true } = {}) {
  const world = new GroupWorld(4, 1);
  const { group, parts } = await world.start(0, { disk: 'memory' });
  const { digest, settings } = parts.plan.cluster;
  const random = (length) => world.prng.bytes(length);
  const seen = { handshakes: 0, sealed: 0 };
  const peer = new Handshakes(
    {
      cipher: PLATFORM.cipher(),
      digest,
      settings,
      publicKey: fromHex(world.keys[1].publicKey),
      staticKey: exchangeKeyOf(random(32)),
      introduction: encodeIntroduction({ wireVersion, logId: random(16), messageKey: random(32) }),
      sign: async (statement) => fromHex(await signWith(world.keys[1], statement)),
      random,
      wallMs: () => world.nowMs,
    },
    {
      peerKey: fromHex(world.keys[0].publicKey),
      isLeader: false,
      transmit: (packet) => world.deliver('p00', packet, 5),
      onKeys: () => (seen.handshakes += 1),
      wake() {},
    },
  );
  const { relay } = world;
  world.relay = ({ to, packet }) => {
    if (to !== 'p01' || !responds) return;
    const handshake = decodeHandshake(packet);
    if (handshake === undefined) seen.sealed += 1;
    else if (peer.wants(handshake, false, world.nowMs)) peer.receive(handshake, world.nowMs);
  };
  for (let step = 0; step < 500; step += 1) {
    peer.flush(!responds, world.nowMs);
    await world.pass(20);
  }
  world.relay = relay;
  return { world, group, seen };
}

test.each([13, 14])(
  'a peer that offers wire version %i is refused, and the status names the step',
  async (version) => {
    const { group, seen } = await offer(version);
    expect([group.status().reasons, seen.sealed]).toEqual([expect.arrayContaining([REFUSAL]), 0]);
    // The member tries again, but at a slow pace.
    expect(seen.handshakes).toBeGreaterThan(1);
    expect(seen.handshakes).toBeLessThanOrEqual(6);
  },
);

test('a refused peer connects once it is upgraded', async () => {
  const { world, group } = await offer(14);
  await world.start(1, { disk: 'memory' });
  await world.pass(3_000);
  expect(group.status().peers[0]).toMatchObject({ name: 'p01', state: 'connected' });
  expect(group.status().reasons).not.toContain(REFUSAL);
});

test('a request, which anybody can replay after the upgrade, accuses nobody', async () => {
  const { group } = await offer(14, { responds: false });
  expect(group.status().reasons).not.toContain(REFUSAL);
});

test.each([15, 16])('a peer that offers wire version %i gets a session', async (version) => {
  const { group, seen } = await offer(version);
  expect(seen.sealed).toBeGreaterThan(0);
  expect(group.status().reasons).not.toContain(REFUSAL);
});
