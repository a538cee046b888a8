import { expect, onTestFinished, test } from 'vitest';
import { encodeMark } from '../../src/codec/index.ts';
import { PayloadHasher, portableSha256 } from '../../src/crypto/index.ts';
import { Orderer } from '../../src/engine/index.ts';
import type { OrderedCheckpoint } from '../../src/engine/ordering/checkpoints.ts';
import { Member } from '../../src/member/index.ts';
import { openMemoryStore, openOrderLog } from '../../src/node/storage/index.ts';
import { payloadOf, sha256 } from '../store/kit.ts';
import { TestCluster } from './kit.ts';

const ALL = [0, 1, 2, 3];

/** The orderer of p0 alone. `joined`: it does not know how many messages were ordered before its first epoch. */
async function ordererOf({ joined = false } = {}) {
  const { cluster } = new TestCluster({ ordered: true });
  const { committee, limits, form, digest } = cluster;
  const self = committee.member(0);
  const store = openMemoryStore({ committee, self });
  onTestFinished(() => store.close());
  const hasher = new PayloadHasher(portableSha256, digest);
  const log = await openOrderLog(undefined, joined);
  const member = new Member({ committee, self, form, limits, hasher });
  const orderer = await Orderer.open({
    cluster,
    self,
    member,
    store,
    memory: store.restored(),
    log,
    sha256: portableSha256,
  });
  const [p0, p1, p2, p3] = ALL.map((id) => committee.member(id));
  if (p0 === undefined || p1 === undefined || p2 === undefined || p3 === undefined) throw new Error('four');
  /** An instance with one message is delivered in a turn of its own. */
  const deliver = (sender: typeof self, instance: number): void => {
    const payload = payloadOf(`${sender}#${instance}`, 40);
    const about = { sender, instance, digest: sha256(payload), firstSeq: instance, count: 1 };
    store.append({ kind: 'keep', digest: about.digest, payload });
    store.append({ kind: 'delivered', ...about });
    orderer.take({ kind: 'deliver', ...about, payload });
    orderer.computed();
    orderer.durable();
  };
  /** A mark is delivered in the present turn. */
  const deliverMark = (sender: typeof self, instance: number, round: number, seen: number[]): void => {
    const payload = encodeMark({ round, seen, decided: 0, ordered: 0 });
    const firstSeq = store.messageCount(sender) + 1;
    const about = { sender, instance, digest: hasher.digest(sender, instance, payload), firstSeq, count: 0 };
    orderer.take({ kind: 'deliver', ...about, payload });
    store.append({ kind: 'keep', digest: about.digest, payload });
    store.append({ kind: 'delivered', ...about });
  };
  return { orderer, log, store, deliver, deliverMark, p0, p1, p2, p3 };
}

function frameOf(...checkpoints: readonly OrderedCheckpoint[]): Uint8Array {
  return new TextEncoder().encode(checkpoints.map((one) => JSON.stringify(one)).join('\n'));
}

const checkpointAt = (ordered: number, cut: readonly number[]): OrderedCheckpoint => ({
  ordered,
  checkpoint: { round: 7, cut, resting: [], marks: [] },
});

test('a message that was ordered while this member skipped others counts as ordered, and who waits for it is told', async () => {
  const { orderer, log, deliver, p0, p1, p2, p3 } = await ordererOf();
  const told: string[] = [];
  orderer.onOrdered = (sender, _, nextSeq) => told.push(`p${sender} before ${nextSeq}`);
  orderer.skip(p1, 9);
  deliver(p0, 1);
  expect(orderer.isOrdered(p0, 1)).toBe(false);

  const frame = frameOf(checkpointAt(9, [1, 8, 0, 0]));
  for (const peer of [p2, p3]) orderer.frame(peer, frame);
  expect(log.length).toBe(9);
  expect(orderer.isOrdered(p0, 1)).toBe(true);
  expect(told).toContain('p0 before 2');
});

test('a member that skipped messages continues from a cut of which it has all the rest', async () => {
  const { orderer, log, deliver, p0, p1, p2, p3 } = await ordererOf();
  orderer.skip(p1, 9);
  const frame = frameOf(checkpointAt(9, [1, 8, 0, 0]));
  for (const peer of [p2, p3]) orderer.frame(peer, frame);
  expect(log.length).toBe(0);
  deliver(p0, 1);
  orderer.frame(p2, frame);
  expect(log.length).toBe(9);
  expect(orderer.isOrdered(p0, 1)).toBe(true);
});

test.each([
  ['that joined and does not know how many messages were ordered states no checkpoint', true, 0],
  ['that knows all places states where it is', false, 1],
])('a member %s', async (_, joined, answers) => {
  const { orderer, p1 } = await ordererOf({ joined });
  const sent: string[] = [];
  orderer.send = (_peer, frame) => sent.push(new TextDecoder().decode(frame));
  orderer.frame(p1, new TextEncoder().encode('?'));
  expect(sent.filter((text) => text.includes('"ordered":0'))).toHaveLength(answers);
});

test.each([
  ['a cut gives places when its turn is durable', false, [1, 2]],
  [
    'a cut gives no wrong places if one of its streams skips before its turn is durable',
    true,
    [undefined, undefined],
  ],
])('%s', async (_, skips, places) => {
  const { orderer, log, store, deliver, deliverMark, p1, p2, p3 } = await ordererOf();
  deliver(p2, 1);
  deliver(p3, 1);
  deliverMark(p1, 1, 1, [0, 0, 1, 1]);
  deliverMark(p3, 2, 1, [0, 1, 1, 1]);
  orderer.computed();
  if (skips) {
    orderer.skip(p2, 9);
    store.append({ kind: 'skipped', sender: p2, instance: 9, nextSeq: 9 });
  }
  orderer.computed();
  await store.sync();
  orderer.durable();
  orderer.durable();
  expect([log.indexOf(1), log.indexOf(2)]).toEqual(places);
});
