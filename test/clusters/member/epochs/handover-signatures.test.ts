import { expect, test } from 'vitest';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { HandoverSignatures } from '../../../../src/clusters/member/change/quorum/handover-signatures.ts';
import { handoverIn } from '../../../../src/clusters/member/sync/chain-download.ts';
import { verifyBytes } from '../../../../src/host/signatures/signature.ts';
import { formatHandover, handoverCounts } from '../../../../src/proof/handover.ts';
import { QuorumEpochs } from '../../../kit/quorum.ts';

const kit = new QuorumEpochs(4);
const { cluster, names } = kit;
const next = kit.signed({ limits: { window: 32 } });
const streams = new Map(names.map((name) => [name, 1]));
const END = { next: next.digest, size: 4, root: new Uint8Array(32).fill(1), ordered: 4, streams };

function signer(name: string, end = END, machines = []) {
  const signatures = new HandoverSignatures(cluster, kit.key(name), () => false);
  signatures.sign(end, machines);
  return signatures;
}

test('a handover needs a quorum of signatures on the same end', () => {
  const own = signer('p0');
  own.receive('p1', formatHandover(signer('p1', END, ['bank']).own));
  own.receive('p3', formatHandover(signer('p3', { ...END, streams: new Map([...streams, ['p3', 2]]) }).own));
  own.receive('p2', formatHandover(signer('p1', END, ['bank']).own));
  expect(own.signedBy(3)).toBeUndefined();
  expect(handoverCounts(verifyBytes, own.signedBy(2), cluster, next)).toBe(false);

  own.receive('p2', formatHandover(signer('p2').own));
  const handover = handoverIn(formatHandover(own.signedBy(3)));
  expect(handoverCounts(verifyBytes, handover, cluster, next)).toBe(true);
  expect(handoverCounts(verifyBytes, handover, cluster, kit.signed({ limits: { window: 33 } }))).toBe(false);
  expect(handoverCounts(verifyBytes, { ...handover, machines: new Map() }, cluster, next)).toBe(false);
});

test('the signatures of others count only once their end is known to lead to a successor', () => {
  let isKnown = false;
  const own = new HandoverSignatures(cluster, kit.key('p0'), () => isKnown);
  for (const name of ['p1', 'p2', 'p3']) own.receive(name, formatHandover(signer(name).own));
  expect(own.signedBy(1)).toBeUndefined();
  isKnown = true;
  expect([...own.signedBy(3).signatures.keys()]).toEqual(['p1', 'p2', 'p3']);
});

test('a member signs only one end', () => {
  const own = signer('p0');
  own.sign({ ...END, ordered: 3 }, []);
  expect(own.own.ordered).toBe(4);
});

test('a cluster cannot return to changes that need all members', () => {
  expect(() => nextCluster(cluster, { changes: 'all' })).toThrow(
    expect.objectContaining({ code: expect.stringMatching(/^ERR_/) }),
  );
});
