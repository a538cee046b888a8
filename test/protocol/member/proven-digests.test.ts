import { expect, test } from 'vitest';
import { WIRE_VERSION_MAX } from '../../../src/base/codec/frame.ts';
import { Committee } from '../../../src/base/committee/committee.ts';
import { StreamHashes } from '../../../src/node/log/stream-hashes.ts';
import { PeerState } from '../../../src/protocol/member/peer-state.ts';
import { ProvenDigests } from '../../../src/protocol/member/proven-digests.ts';

const COUNT = 30_000;
const all = new Uint8Array(32 * COUNT);
for (let at = 0; at < COUNT; at += 1) new DataView(all.buffer).setUint32(32 * at, at);
const digestsOf = (from: number, count = 1) => all.subarray(32 * (from - 1), 32 * (from - 1 + count));

test('a chain longer than its anchors reach is proven within bounded memory', () => {
  const committee = new Committee(4, 1);
  const hashes = new StreamHashes((instance) => digestsOf(instance));
  for (let instance = 1; instance <= COUNT; instance += 1) hashes.add(digestsOf(instance));
  const peers = committee.ids.map((id) =>
    Object.assign(new PeerState(id, committee, 64), {
      synced: id < 2,
      wireVersion: WIRE_VERSION_MAX,
      bases: [COUNT + 1],
    }),
  );
  const stream = { base: 1, end: { isOpen: true, hasEnded: false } };
  const proofs = new ProvenDigests({ committee, peers, sender: 0, stream, anchorsMax: 4 });
  let [most, pieces, wrong] = [0, 0, 0];
  for (let tick = 1; tick < 100; tick += 1) {
    const effects = [];
    proofs.tick(tick, effects);
    // Answers add further requests to the list.
    for (const { to, message } of effects) {
      const { instance, body } = message;
      const answer = {
        kind: 'hash',
        hash: hashes.before(instance),
        digests: digestsOf(instance, body.count),
      };
      proofs.heard(to, instance, answer, effects);
      most = Math.max(most, proofs.held);
      if (body.count > 0) pieces += 1;
    }
    for (let digest = proofs.digestOf(stream.base); digest; digest = proofs.digestOf(stream.base)) {
      wrong += Math.abs(Buffer.compare(digest, digestsOf(stream.base)));
      stream.base += 1;
    }
  }
  expect([stream.base, wrong]).toEqual([COUNT + 1, 0]);
  expect(most).toBeLessThanOrEqual(3 * 1_984 + 4);
  // With all anchors kept, each of the 16 pieces would be fetched twice at most.
  expect(pieces).toBeGreaterThan(32);
});
