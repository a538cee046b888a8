import { afterEach, expect, test, vi } from 'vitest';
import { Prng } from '../../../src/base/prng.ts';
import { falseRoots } from '../../../src/clusters/lab/virtual/false-roots.ts';
import { RecordChecker } from '../../../src/clusters/lab/virtual/record-checker.ts';
import { Cosignings } from '../../../src/node/cosignings.ts';
import { Orderer } from '../../../src/node/engine/ordering/orderer.ts';
import { entriesOf } from '../../../src/node/record/batch-entries.ts';
import { Cosigning } from '../../../src/node/record/cosigning.ts';
import { leafHash, TreeEdge } from '../../../src/proof/tree.ts';
import { sha256, textHash } from '../../kit/record.ts';
import { VirtualEpochs } from '../../kit/virtual-epochs.ts';

afterEach(() => void vi.restoreAllMocks());

/** Orders messages in two epochs, with a liar in the first whom a new member replaces. Returns what the checker finds. */
async function check(mutate = (_stage: VirtualEpochs) => undefined): Promise<string> {
  const stage = new VirtualEpochs(4);
  const violations = [];
  const checker = new RecordChecker((_, violation) => violations.push(violation));
  const correct = ['p0', 'p1', 'p2'];
  const start = (name: string) =>
    stage.start(name, {}, { cosigning: checker.watch(name, () => stage.node(name)) });
  mutate(stage);
  for (const name of correct) start(name);
  stage.start('p3', {}, { cosigning: falseRoots((bytes) => stage.key('p3').cosign(bytes), new Prng(1)) });
  await stage.ready();
  for (const text of 'abcdefgh') await stage.order('p0', [text]);
  await stage.propose({ cards: [stage.card('p4')], without: ['p3'] });
  start('p4');
  await stage.ready(correct);
  await stage.order('p0', ['last']);
  await stage.pass(1_500);
  for (const name of correct) {
    checker.judge(stage.node(name), correct);
    if (violations.length === 0) await stage.settle(checker.judgeReceipts(stage.node(name), [1, 9]));
  }
  return violations.join('\n');
}

test('the checker finds nothing in the real code', async () => {
  expect(await check()).toBe('');
});

test('it finds checkpoints with f+1 signatures', async () => {
  const { beginEpoch } = Cosigning.prototype;
  vi.spyOn(Cosigning.prototype, 'beginEpoch').mockImplementation(function (epoch) {
    beginEpoch.call(this, { ...epoch, quorum: epoch.f + 1 });
  });
  expect(await check()).toMatch(/signed by 2 .* of the 3 members/);
});

test('it finds signatures that do not wait for the sync', async () => {
  const { deliver } = Orderer.prototype;
  const edges = new Map();
  const found = await check((stage) => {
    vi.spyOn(Orderer.prototype, 'deliver').mockImplementation(function (delivered) {
      deliver.call(this, delivered);
      const node = stage.node('p1');
      if (node?.current.orderer !== this || delivered.count === 0) return;
      const edge = edges.get(node) ?? new TreeEdge(sha256);
      edges.set(node, edge);
      for (const entry of entriesOf(textHash, 'p0', delivered)) edge.append(leafHash(sha256, entry));
      node.record.cosigning.state(edge.size, edge.root());
    });
  });
  expect(found).toContain('before that is durable');
  expect(found).not.toContain('second root');
});

test('it finds members that go on with the keys of a past epoch', async () => {
  const { beginEpoch } = Cosignings.prototype;
  const begun = new WeakSet();
  vi.spyOn(Cosignings.prototype, 'beginEpoch').mockImplementation(function (...start) {
    if (!begun.has(this)) beginEpoch.apply(this, start);
    begun.add(this);
  });
  expect(await check()).toContain('epoch 1 ends at size 8, and its keys signed 9');
});
