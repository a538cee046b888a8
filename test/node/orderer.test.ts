import { expect, onTestFinished, test } from 'vitest';
import { encodeEnd } from '../../src/base/codec/end.ts';
import { encodeMark } from '../../src/base/codec/mark.ts';
import { PayloadHasher, portableSha256 } from '../../src/base/crypto/digest.ts';
import { openMemoryStore } from '../../src/clusters/host/storage/memory-store.ts';
import type { OrderedCheckpoint } from '../../src/node/engine/ordering/checkpoints.ts';
import { OrderLog, type OrderRecord } from '../../src/node/engine/ordering/order-log.ts';
import { Orderer } from '../../src/node/engine/ordering/orderer.ts';
import { MemoryLog } from '../../src/node/log/memory-log.ts';
import { Member } from '../../src/protocol/member/member.ts';
import { TotalOrder } from '../../src/protocol/order/total-order.ts';
import { ORDER_VERSION } from '../../src/protocol/order/versions.ts';
import { TestCluster, turns } from '../kit/node.ts';
import { payloadOf, sha256 } from '../kit/store.ts';

const ALL = [0, 1, 2, 3];

/**
 * The orderer of p0 alone. `joined`: it does not know how many messages were ordered before its first epoch. `backlog`: how many
 * messages its store keeps. `disk`, `saved`: what its store and its order had made durable before a restart. `Order`: a
 * `TotalOrder` with a planted bug. `isForgetful`: its store drops unordered instances too, as it does far behind the others.
 */
async function ordererOf({
  joined = false,
  orderVersion = ORDER_VERSION,
  backlog = Infinity,
  disk = new MemoryLog(),
  saved = [] as OrderRecord[],
  Order = TotalOrder,
  isForgetful = false,
} = {}) {
  const { cluster } = new TestCluster({ ordered: true });
  const { committee, limits, form, digest } = cluster;
  const self = committee.member(0);
  const store = openMemoryStore({
    committee,
    self,
    backlog: { messages: backlog, bytes: Infinity },
    log: disk,
  });
  onTestFinished(() => store.close());
  if (isForgetful) store.holdUnordered = () => undefined;
  const hasher = new PayloadHasher(portableSha256, digest);
  const log = new OrderLog(saved, joined);
  const member = new Member({ committee, self, form, limits, hasher });
  const told: string[] = [];
  const sent: string[] = [];
  const orderer = await Orderer.open({
    cluster: { committee, limits, epoch: cluster.epoch, member: (id) => cluster.member(id), orderVersion },
    self,
    member,
    store,
    memory: store.restored(),
    log,
    sha256: portableSha256,
    makeOrder: (options) => new Order(options),
    send: (_peer, frame) => sent.push(new TextDecoder().decode(frame)),
    onOrdered: (sender, _, nextSeq) => told.push(`p${sender} before ${nextSeq}`),
    onWork: () => undefined,
    onError: (error) => expect.unreachable(String(error)),
  });
  const [p0, p1, p2, p3] = ALL.map((id) => committee.member(id));
  if (p0 === undefined || p1 === undefined || p2 === undefined || p3 === undefined) throw new Error('four');
  const endTurn = (): void => {
    orderer.computed();
    void store.sync();
    orderer.durable();
  };
  /** An instance with messages is delivered in a turn of its own. */
  const deliver = (sender: typeof self, instance: number, count = 1): void => {
    const payload = payloadOf(`${sender}#${instance}`, 40);
    const firstSeq = store.messageCount(sender) + 1;
    const about = { sender, instance, digest: sha256(payload), firstSeq, count };
    store.append({ kind: 'keep', digest: about.digest, payload });
    store.append({ kind: 'delivered', ...about });
    orderer.deliver({ kind: 'deliver', ...about, payload });
    endTurn();
  };
  /** A mark is delivered in the present turn. */
  const deliverMark = (
    sender: typeof self,
    instance: number,
    round: number,
    seen: number[],
    expected: number[] = [],
  ): void => {
    const payload = encodeMark({ round, seen, expected, decided: 0, ordered: 0 });
    const firstSeq = store.messageCount(sender) + 1;
    const about = { sender, instance, digest: hasher.digest(sender, instance, payload), firstSeq, count: 0 };
    orderer.deliver({ kind: 'deliver', ...about, payload });
    store.append({ kind: 'keep', digest: about.digest, payload });
    store.append({ kind: 'delivered', ...about });
  };
  return { orderer, told, sent, member, log, store, endTurn, deliver, deliverMark, p0, p1, p2, p3 };
}

function frameOf(...checkpoints: readonly OrderedCheckpoint[]): Uint8Array {
  return new TextEncoder().encode(checkpoints.map((one) => JSON.stringify(one)).join('\n'));
}

const checkpointAt = (ordered: number, cut: readonly number[]): OrderedCheckpoint => ({
  ordered,
  checkpoint: { round: 7, cut, resting: [], marks: [] },
});

test('a message that was ordered while this member skipped others counts as ordered, and who waits for it is told', async () => {
  const { orderer, told, log, deliver, p0, p1, p2, p3 } = await ordererOf();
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
  const { orderer, sent, p1 } = await ordererOf({ joined });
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

type Stage = Awaited<ReturnType<typeof ordererOf>>;

/** p3 marks round `late` at once, which holds up its one message until then. p1 sends 100 messages in each of 200 rounds. */
function runWithLateMessage({ deliver, deliverMark, endTurn, p0, p1, p2, p3 }: Stage, late: number): void {
  deliverMark(p3, 1, late, [0, 0, 0, 0]);
  deliver(p3, 2);
  for (let round = 1; round <= 200; round += 1) {
    const ofP3 = round > late ? 2 : 0;
    deliver(p1, 2 * round - 1, 100);
    deliverMark(p0, round, round, [round - 1, 2 * round - 1, round - 1, ofP3]);
    deliverMark(p1, 2 * round, round, [round, 2 * round - 1, round - 1, ofP3]);
    deliverMark(p2, round, round, [round, 2 * round, round - 1, ofP3]);
    endTurn();
  }
}

test('places do not depend on the backlog of a member in memory', async () => {
  const [short, endless] = [await ordererOf({ backlog: 2_000 }), await ordererOf()];
  for (const stage of [short, endless]) runWithLateMessage(stage, 150);
  expect(endless.orderer.isOrdered(endless.p3, 1)).toBe(true);
  expect(short.log.length).toBe(endless.log.length);
  expect(short.store.entry(short.p3, 2)).toBeUndefined();
});

test('a member in memory drops no message before it is ordered, and its backlog shrinks afterwards', async () => {
  const [blocked, freed] = [await ordererOf({ backlog: 2_000 }), await ordererOf({ backlog: 2_000 })];
  runWithLateMessage(blocked, 2 ** 40);
  runWithLateMessage(freed, 150);
  expect(blocked.store.firstNumber).toBe(1);
  expect(freed.store.firstNumber).toBeGreaterThan(17_000);
});

test("a faulty member's early END, which is never ordered, does not keep a store in memory from shrinking", async () => {
  const { orderer, store, deliver, deliverMark, endTurn, p0, p1, p2, p3 } = await ordererOf({ backlog: 200 });
  const ended = new Uint8Array(32);
  const payload = encodeEnd(ended, []);
  const end = { sender: p3, instance: 1, digest: sha256(payload), firstSeq: 1, count: 0 };
  store.append({ kind: 'keep', digest: end.digest, payload });
  store.append({ kind: 'delivered', ...end });
  orderer.deliver({ kind: 'deliver', ...end, payload, ended });
  for (let round = 1; round <= 10; round += 1) {
    deliver(p1, 2 * round - 1, 100);
    deliverMark(p0, round, round, [round - 1, 2 * round - 1, round - 1, 0]);
    deliverMark(p1, 2 * round, round, [round, 2 * round - 1, round - 1, 0]);
    deliverMark(p2, round, round, [round, 2 * round, round - 1, 0]);
    endTurn();
  }
  expect(store.firstNumber).toBeGreaterThan(500);
});

const forgetfulOrderer = () => ordererOf({ backlog: 2_000, isForgetful: true });

test('a cut with an instance that the store has forgotten gives no places: the others tell where to continue', async () => {
  const stage = await forgetfulOrderer();
  const { orderer, log, p1, p2 } = stage;
  runWithLateMessage(stage, 150);
  expect(log.length).toBeLessThanOrEqual(15_000);
  expect(orderer.view().waitsFor[0]).toMatchObject({ code: 'checkpoint', members: ['p3'] });

  const checkpoint = { round: 200, cut: [200, 400, 200, 2], resting: [], marks: [] };
  for (const peer of [p1, p2]) orderer.frame(peer, frameOf({ ordered: 20_001, checkpoint }));
  expect(orderer.view()).toMatchObject({ ordered: 20_001, waitsFor: [] });
});

test('the end of an epoch counts the messages that the store has forgotten', async () => {
  const stage = await forgetfulOrderer();
  runWithLateMessage(stage, 2 ** 40);
  await stage.orderer.ending.finish();
  expect(stage.log.state).toMatchObject({ over: true, ordered: 20_001 });
});

test('a mark whose payload is dropped before it is read counts as skipped', async () => {
  const { orderer, deliver, deliverMark, p1, p2 } = await ordererOf({ backlog: 10, isForgetful: true });
  // More instances wait for p2 than the orderer holds: it reads the second mark from the store.
  deliverMark(p1, 1, 1, [0, 0, 1, 0]);
  for (let instance = 2; instance < 4_200; instance += 1) deliver(p1, instance);
  deliverMark(p1, 4_200, 2, [0, 4_199, 1, 0]);
  deliver(p2, 1, 20);
  await turns();
  expect(orderer.view().waitsFor[0]).toMatchObject({ code: 'checkpoint', members: ['p1'] });
});

test('a checkpoint of the others is saved only when the skip before it is durable', async () => {
  const { orderer, log, store, p1, p2, p3 } = await ordererOf();
  orderer.skip(p1, 9);
  store.append({ kind: 'skipped', sender: p1, instance: 9, nextSeq: 9 });
  orderer.computed();
  for (const peer of [p2, p3]) orderer.frame(peer, frameOf(checkpointAt(8, [0, 8, 0, 0])));
  await turns();
  expect(log.state).toBeUndefined();

  await store.sync();
  orderer.durable();
  await turns();
  expect(log.state?.ordered).toBe(8);
});

test('a member that is killed as it continues from a checkpoint knows later which messages are ordered', async () => {
  const disk = new MemoryLog();
  const { orderer, log, store, deliver, deliverMark, p1, p2, p3 } = await ordererOf({ disk });
  const frame = frameOf(checkpointAt(9, [0, 8, 2, 0]));
  orderer.skip(p1, 9);
  store.append({ kind: 'skipped', sender: p1, instance: 9, nextSeq: 9 });
  deliver(p2, 1);
  // This turn never becomes durable.
  deliverMark(p2, 2, 1, [0, 0, 1, 0]);
  orderer.computed();
  for (const peer of [p2, p3]) orderer.frame(peer, frame);

  const again = await ordererOf({ disk, saved: [...log.records()] });
  again.deliverMark(p2, 2, 1, [0, 0, 1, 0]);
  again.endTurn();
  for (const peer of [p2, p3]) again.orderer.frame(peer, frame);
  expect(again.orderer.view()).toMatchObject({ ordered: 9, waiting: 0 });
  expect(again.orderer.isOrdered(p2, 1)).toBe(true);
});

test.each(['skips messages', 'ends the epoch'])(
  'in version 2 a member that %s holds back no marks: its own round may stand still',
  async (event) => {
    const { orderer, member, p1, p2 } = await ordererOf({ orderVersion: 2 });
    const payload = encodeMark({ round: 500, seen: [0, 0, 0, 0], decided: 0, ordered: 0 });
    expect(orderer.admits(p1, 1, { kind: 'initial', payload })).toBe(false);
    expect(orderer.admitted()).toEqual([]);

    if (event === 'skips messages') orderer.skip(p2, 9);
    else member.end(new Uint8Array(32));
    expect(orderer.admitted()).toMatchObject([{ sender: p1, instance: 1, payload }]);
    expect(orderer.admits(p1, 2, { kind: 'initial', payload })).toBe(true);
  },
);

test.each(['skips messages', 'ends the epoch'])(
  'a member that %s holds back a mark until f+1 members have come near its round',
  async (event) => {
    const { orderer, member, p1, p2, p3 } = await ordererOf();
    if (event === 'skips messages') orderer.skip(p2, 9);
    else member.end(new Uint8Array(32));
    const initial = (round) => ({
      kind: 'initial',
      payload: encodeMark({ round, seen: [0, 0, 0, 0], decided: 0, ordered: 0 }),
    });
    expect(orderer.admits(p1, 1, initial(500))).toBe(false);
    expect(orderer.admits(p2, 1, initial(491))).toBe(false);
    orderer.frame(p3, new TextEncoder().encode('round 1 500 00000000'));
    expect(orderer.admitted()).toMatchObject([{ sender: p2 }]);
    orderer.admits(p3, 1, initial(1e9));
    expect(orderer.admitted()).toMatchObject([{ sender: p1 }]);
  },
);

test('a cut without messages lets the log drop its instances, and the member is silent after it', async () => {
  const { orderer, deliverMark, endTurn, p1, p2, p3 } = await ordererOf();
  await orderer.save();
  for (let instance = 1; instance <= 40; instance += 1) deliverMark(p3, instance, 1, [0, 0, 0, 0]);
  expect(orderer.isDue).toBe(true);
  deliverMark(p1, 1, 1, [0, 0, 0, 40]);
  deliverMark(p2, 1, 1, [0, 1, 0, 40]);
  endTurn();
  await orderer.save();
  expect(orderer.settled(p3)).toBe(41);
  expect(orderer.isDue).toBe(false);
});

test('a mark of a far round that was delivered after all is named, and starts no rounds', async () => {
  const { orderer, deliverMark, p3 } = await ordererOf();
  for (let instance = 1; instance <= 40; instance += 1) deliverMark(p3, instance, 1e9, [0, 0, 0, 0]);
  expect(orderer.view().waitsFor).toMatchObject([{ code: 'far-mark', members: ['p3'] }]);
  expect(orderer.isDue).toBe(false);
});

test('the status says with a code and a sentence what a round waits for', async () => {
  const { orderer, deliver, deliverMark, p0, p1, p2, p3 } = await ordererOf({ joined: true });
  const waits = () => orderer.view().waitsFor.map(({ code, members }) => [code, ...members].join(' '));
  expect(waits()).toEqual(['epoch-start']);
  deliver(p2, 1);
  expect(waits()).toEqual(['epoch-start', 'leader p1']);
  deliverMark(p1, 1, 1, [0, 0, 0, 0], [1, 0, 0, 1]);
  deliver(p0, 1);
  expect(waits()).toEqual(['epoch-start', 'expected-message p3']);
  deliver(p3, 1);
  deliverMark(p3, 2, 1, [0, 0, 9, 0]);
  expect(waits()).toEqual(['epoch-start', 'marks p0 p2 p3', 'named-instance p3']);
  const { reasons, waitsFor } = orderer.view();
  expect(reasons).toEqual(waitsFor.map(({ text }) => text));
});

test('a member that restarts before it has a checkpoint after its skip marks no round twice', async () => {
  const disk = new MemoryLog();
  const before = await ordererOf({ disk });
  const { p0, p1, p2, p3 } = before;
  before.deliverMark(p0, 1, 7, [0, 0, 0, 0]);
  before.store.append({ kind: 'skipped', sender: p1, instance: 9, nextSeq: 9 });
  before.endTurn();
  await before.store.close();

  const { orderer, member, log } = await ordererOf({ disk });
  member.submit(Uint8Array.of(1));
  for (const peer of [p2, p3]) orderer.frame(peer, frameOf(checkpointAt(8, [0, 8, 0, 0])));
  expect([log.length, orderer.view().round]).toEqual([8, 7]);
  // Neither before it has read its own stream again, nor after.
  expect(orderer.isDue).toBe(false);
  await turns();
  expect(orderer.isDue).toBe(false);
});

test('a member that restarts after a skip reports the round of its last mark', async () => {
  const disk = new MemoryLog();
  const before = await ordererOf({ disk });
  before.deliverMark(before.p0, 1, 70, [0, 0, 0, 0]);
  before.store.append({ kind: 'skipped', sender: before.p1, instance: 9, nextSeq: 9 });
  before.endTurn();
  await before.store.close();

  const { orderer, sent, p2 } = await ordererOf({ disk });
  orderer.linkUp(p2);
  for (let tick = 1; tick <= 60; tick += 1) orderer.tick(50 * tick);
  expect(sent.filter((text) => text.includes('round 1 70 '))).toHaveLength(1);
});

test.each([
  ['marks the round that it was in', false],
  ['does not mark a round again whose mark is on its way', true],
])('a member that continues from a checkpoint %s', async (_, hasMarked) => {
  const state = { epoch: 1, over: false, ...checkpointAt(0, [0, 0, 0, 0]) };
  const { orderer, member, log, p1, p2, p3 } = await ordererOf({ saved: [{ kind: 'state', state }] });
  member.submit(Uint8Array.of(1));
  if (hasMarked) orderer.speak(0);
  orderer.skip(p1, 9);
  for (const peer of [p2, p3]) orderer.frame(peer, frameOf(checkpointAt(8, [0, 8, 0, 0])));
  expect(log.length).toBe(8);
  expect(orderer.isDue).toBe(!hasMarked);
});

/** A `TotalOrder` that reports other segments than it has decided. */
const withSegments = (bend) =>
  class extends TotalOrder {
    override deliver(...about) {
      return super.deliver(...about).map((cut) => ({ ...cut, segments: bend(cut.segments) }));
    }
  };

test.each([
  [
    'repeats instances',
    withSegments((all) => [...all, ...all]),
    'a cut must begin where the one before ended',
  ],
  ['leaves out a stream', withSegments((all) => all.slice(1)), 'must cover exactly the instances'],
  [
    'goes on after its last cut',
    class extends TotalOrder {
      override checkpoint() {
        return { ...super.checkpoint(), next: '00' };
      }
    },
    'nothing may be ordered after the last cut',
  ],
])('an order that %s fails an assertion before a message gets an index', async (_, Order, assertion) => {
  const { log, deliver, deliverMark, endTurn, p1, p2, p3 } = await ordererOf({ Order });
  deliver(p2, 1);
  deliver(p3, 1);
  deliverMark(p1, 1, 1, [0, 0, 1, 1]);
  deliverMark(p3, 2, 1, [0, 1, 1, 1]);
  expect(endTurn).toThrow(assertion);
  expect(log.length).toBe(0);
});

test('an order that forgets its marks at a checkpoint fails an assertion before the member marks again', async () => {
  class Forgetful extends TotalOrder {
    override marked(): void {
      super.marked(0);
    }
  }
  const state = { epoch: 1, over: false, ...checkpointAt(0, [0, 0, 0, 0]) };
  const { orderer, member, p1, p2, p3 } = await ordererOf({
    saved: [{ kind: 'state', state }],
    Order: Forgetful,
  });
  member.submit(Uint8Array.of(1));
  orderer.speak(0);
  orderer.skip(p1, 9);
  for (const peer of [p2, p3]) orderer.frame(peer, frameOf(checkpointAt(8, [0, 8, 0, 0])));
  expect(() => orderer.speak(0)).toThrow('must not mark a round again');
});

test('a cut that was decided before a skip gives no indexes, even if the store still has its instances', async () => {
  const { orderer, log, deliver, deliverMark, endTurn, p0, p1, p2, p3 } = await ordererOf();
  deliver(p2, 1);
  deliverMark(p1, 1, 1, [0, 0, 1, 0]);
  deliverMark(p3, 1, 1, [0, 1, 1, 0]);
  orderer.skip(p0, 9);
  endTurn();
  expect([orderer.view().decided, log.length]).toEqual([1, 0]);
});

test('an order that still runs rounds takes no indexes from the record or a handover', async () => {
  const { orderer, log, p1 } = await ordererOf();
  const batch = { sender: p1, firstSeq: 1, number: 1, count: 1 };
  expect(() => orderer.ending.adopt([batch])).toThrow('must be frozen');
  await expect(orderer.ending.finishAt({ ordered: 5 })).rejects.toThrow('must be frozen');
  expect(log.length).toBe(0);
});

test('a message counts as processed once its turn is durable, and not behind a blocked mark', async () => {
  const { orderer, deliver, deliverMark, endTurn, p1, p2 } = await ordererOf();
  const processed = orderer.trackProcessed(() => undefined);
  deliverMark(p1, 1, 1, [0, 0, 1, 0]);
  deliver(p1, 2);
  expect(processed.has(p1, 2)).toBe(false);
  deliverMark(p2, 1, 1, [0, 0, 0, 0]);
  orderer.computed();
  expect(processed.has(p1, 2)).toBe(false);
  orderer.durable();
  expect(processed.has(p1, 2)).toBe(true);
  endTurn();
});

test('a message behind a waived mark counts as processed only once a later checkpoint is saved', async () => {
  const { orderer, log, deliver, deliverMark, endTurn, p0, p1, p2, p3 } = await ordererOf();
  const processed = orderer.trackProcessed(() => undefined);
  deliverMark(p3, 1, 1, [99, 0, 0, 0]);
  deliver(p3, 2);
  deliverMark(p1, 1, 1, [0, 0, 0, 0]);
  for (const sender of [p0, p2]) deliverMark(sender, 1, 1, [0, 1, 0, 0]);
  deliverMark(p2, 2, 2, [1, 1, 1, 0]);
  deliverMark(p0, 2, 2, [1, 1, 2, 0]);
  endTurn();
  expect(orderer.view().decided).toBe(2);
  expect(processed.has(p3, 2)).toBe(false);
  endTurn();
  await turns();
  expect(log.state.checkpoint.round).toBe(2);
  endTurn();
  expect(processed.has(p3, 2)).toBe(true);
});

test('after a skip, what had been processed is not taken for ordered', async () => {
  const { orderer, deliver, p0, p1, p2, p3 } = await ordererOf();
  expect(orderer.watchProcessed()()).toBe(true);
  orderer.skip(p1, 9);
  deliver(p0, 1);
  const isOrdered = orderer.watchProcessed();
  expect(isOrdered()).toBe(false);
  for (const peer of [p2, p3]) orderer.frame(peer, frameOf(checkpointAt(9, [1, 8, 0, 0])));
  expect(isOrdered()).toBe(true);
});
