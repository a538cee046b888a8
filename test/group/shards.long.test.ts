// The option `shards`, in virtual time.
import { expect, test } from 'vitest';
import { encodeFrame } from '../../src/base/codec/message-codec.ts';
import { PayloadHasher, portableSha256 } from '../../src/base/crypto/digest.ts';
import { ErasureCode } from '../../src/base/crypto/erasure/code.ts';
import { merkleTree } from '../../src/base/crypto/merkle.ts';
import { throttle } from '../../src/campaigns/groups/lines.ts';
import { SilentMember } from '../../src/lab/simulator/world/attacker.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { collect, troubleOf } from '../kit/groups.ts';
import { variants } from '../kit/runs.ts';

const LONG = 'a photo '.repeat(16_384);
const SHARDS = { disk: 'memory', shards: true };

/** Starts one member for each of `options`, on lines with a round trip of 300 ms. */
async function start(options, upKbits = Number.POSITIVE_INFINITY) {
  const world = new GroupWorld(options.length, 1);
  const all = [];
  for (const [id, own] of options.entries()) if (own !== undefined) all[id] = await world.start(id, own);
  await world.pass(500);
  world.relay = ({ to, packet }) => world.deliver(to, packet, 150);
  const uploaded = throttle(world, { lineOf: () => ({ upKbits }) });
  const copies = () => Object.values(uploaded).map(({ bytes }) => bytes / LONG.length);
  return { world, all, copies };
}

async function expectLongAt(world, members) {
  const readers = members.map(({ group }) => collect(group.deliveries()));
  expect(await world.until(() => readers.every(({ texts }) => texts[0] === `p00: ${LONG}`))).toBe(true);
  for (const { group } of members) expect(group.evidence()).toEqual([]);
}

test.each(variants([8, 7, 9, 10]))(
  'on narrow lines each of %i members uploads little more than the code needs',
  async (n) => {
    const { world, all, copies } = await start(new Array(n).fill(SHARDS), 256);
    const trouble = all.map(({ group }) => troubleOf(group));
    void all[0].group.broadcast(LONG);
    await expectLongAt(world, all);
    const { dataShards, shardReach } = all[0].parts.plan.cluster.committee.quorums;
    const [sender, ...others] = copies();
    expect(sender).toBeLessThan((1.3 * (n - 1)) / dataShards);
    expect(Math.max(...others)).toBeLessThan((1.3 * shardReach) / dataShards);
    expect(trouble.flat()).toEqual([]);
  },
);

test('members without the option read shards, and vote for them where the quorum needs that', async () => {
  const { world, all, copies } = await start([
    ...new Array(5).fill(SHARDS),
    { disk: 'memory' },
    { disk: 'memory' },
  ]);
  for (const life of all.splice(3, 2)) life.kill();
  void all[0].group.broadcast(LONG);
  await expectLongAt(world, all);
  expect(copies()[0]).toBeLessThan(2.5);
});

test('a sender sends whole copies while too few members have the option', async () => {
  const { world, all, copies } = await start([SHARDS, ...new Array(6).fill({ disk: 'memory' })]);
  void all[0].group.broadcast(LONG);
  await expectLongAt(world, all);
  expect(copies()[0]).toBeGreaterThan(6);
});

test('a message in shards survives reloads half way, also without the option, and reaches a member that comes late', async () => {
  const { world, all, copies } = await start([...new Array(6).fill({ shards: true }), undefined], 1_000);
  void all[0].group.broadcast(LONG);
  await world.until(() => copies()[1] > 0.2);
  for (const [id, shards] of [true, true, false].entries()) {
    all[id].kill();
    all[id] = await world.start(id, { shards });
  }
  await expectLongAt(world, all);
  all[0].kill();
  await expectLongAt(world, [await world.start(6), await world.start(0)]);
});

/** Sends shards with valid proofs that are no code word, in the first instance of the member with this process. */
function sendCrookedShards({ parts: { links, plan } }, payload) {
  const { committee, digest: group, epoch } = plan.cluster;
  const code = { k: committee.quorums.dataShards, n: committee.n, length: payload.length };
  const shards = new ErasureCode(code.k, code.n).encode(payload).map((shard) => shard.slice());
  shards[1][0] ^= 1;
  const tree = merkleTree(portableSha256, shards);
  const digest = new PayloadHasher(portableSha256, group).codeWord(plan.self, 1, code, tree.root);
  for (const [to, shard] of shards.entries())
    for (const body of [
      { kind: 'dispersal', digest, length: code.length },
      { kind: 'shard', digest, length: code.length, proof: tree.proof(to), shard },
      { kind: 'echo', digest },
    ])
      links.send(to, encodeFrame(epoch, { kind: 'instance', sender: plan.self, instance: 1, body }));
}

test('shards that do not decode give no message, accuse their sender, and stop nobody', async () => {
  const hooks = () => ({ participant: (honest) => new SilentMember(honest) });
  const { world, all } = await start([...new Array(5).fill(SHARDS), { shards: true }, { ...SHARDS, hooks }]);
  sendCrookedShards(all.pop(), world.prng.bytes(70_000));
  await world.pass(2_000);
  for (const { group } of all) expect(JSON.stringify(group.evidence())).toMatch(/inconsistent-shards/);
  all[5].kill();
  all[5] = await world.start(5, { shards: true });
  const readers = all.map(({ group }) => collect(group.ordered()));
  void all[5].group.broadcast('next');
  await world.until(() => readers.every(({ texts }) => texts.length > 0));
  expect(readers.map(({ texts }) => texts)).toEqual(new Array(6).fill(['p05: next']));
});
