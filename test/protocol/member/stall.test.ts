import { describe, expect, test } from 'vitest';
import { encodeBatch } from '../../../src/base/codec/batch.ts';
import { WIRE_VERSION_LENGTHS } from '../../../src/base/codec/frame.ts';
import { Committee } from '../../../src/base/committee/committee.ts';
import { LIMITS_DEFAULT } from '../../../src/base/committee/limits.ts';
import { PayloadHasher, portableSha256 } from '../../../src/base/crypto/digest.ts';
import { Member } from '../../../src/protocol/member/member.ts';

const committee = new Committee(4, 1);
const hasher = new PayloadHasher(portableSha256, new Uint8Array(32));
const p1 = committee.member(1);

function connected(options = {}, wireVersion = undefined): Member {
  const limits = { ...LIMITS_DEFAULT, window: 4 };
  const member = new Member({
    committee,
    self: committee.member(0),
    form: 'early',
    limits,
    hasher,
    ...options,
  });
  for (const peer of committee.ids.slice(1)) {
    member.linkUp(peer, wireVersion);
    member.handle(peer, { kind: 'status', bases: [1, 1, 1, 1], resync: false });
  }
  return member;
}

/** The ticks, of the next `ticks`, at which the member asked everybody to send again. */
function asks(member: Member, ticks: number): number[] {
  return Array.from({ length: ticks }, (_, i) => i + 1).filter(() =>
    member
      .tick()
      .some((effect) => effect.kind === 'send' && effect.message.kind === 'status' && effect.message.resync),
  );
}

test('a member without open instances sends no resync requests', () => {
  expect(asks(connected(), 500)).toEqual([]);
});

test('requests about a stalled stream become less frequent', () => {
  const member = connected();
  const digest = hasher.digest(1, 1, new Uint8Array());
  member.handle(p1, { kind: 'instance', sender: p1, instance: 1, body: { kind: 'echo', digest } });
  expect(asks(member, 6_000)).toEqual([20, 60, 140, 300, 620, 1_260, 2_540, 3_820, 5_100]);
});

test.each([
  [1, [20, 60, 140, 300]],
  [20, []],
])('in a group that awaits %i payloads, votes are requested again at the ticks %j', (count, ticks) => {
  // One request says nothing of the line. Late responses of f+1 holders do.
  const limits = LIMITS_DEFAULT;
  const member = connected({ limits, isArriving: () => false }, WIRE_VERSION_LENGTHS);
  for (let instance = 1; instance <= count; instance += 1) {
    const digest = hasher.digest(p1, instance, encodeBatch([Uint8Array.of(1)]));
    for (const kind of ['echo', 'ready'])
      for (const peer of committee.ids)
        member.handle(peer, { kind: 'instance', sender: p1, instance, body: { kind, digest } });
  }
  // Another stream waits for votes.
  member.handle(2, {
    kind: 'instance',
    sender: 2,
    instance: 1,
    body: { kind: 'echo', digest: new Uint8Array(32) },
  });
  expect(asks(member, 400)).toEqual(ticks);
});

test('a member of a group repeats few votes behind a withheld instance, unless a link or a payload was lost', () => {
  const member = connected({ limits: LIMITS_DEFAULT, isArriving: () => false }, WIRE_VERSION_LENGTHS);
  const payload = encodeBatch([Uint8Array.of(1)]);
  for (let instance = 2; instance <= 100; instance += 1) {
    member.handle(p1, { kind: 'instance', sender: p1, instance, body: { kind: 'initial', payload } });
    member.submit(Uint8Array.of(instance));
    member.flush();
  }
  function repeated(): number[] {
    asks(member, 10);
    const effects = member.handle(2, { kind: 'status', bases: [1, 1, 1, 1], resync: true });
    const about = (sender) => effects.filter(({ message }) => message?.sender === sender);
    return [0, 1].map((sender) => new Set(about(sender).map(({ message }) => message.instance)).size);
  }
  expect(member.undeliveredOf(p1).instances).toBe(0);
  const [own, others] = repeated();
  member.linkUp(2, WIRE_VERSION_LENGTHS);
  expect([others, repeated()]).toEqual([15, [own, 99]]);
  expect(own).toBeGreaterThan(16);
  expect(member.undeliveredOf(p1)).toEqual({ instances: 99, longBytes: 0 });
});

describe('while the line has a queue', () => {
  const payload = encodeBatch([Uint8Array.of(1)]);
  const about = (instance, body) => ({ kind: 'instance', sender: p1, instance, body });

  function deliver(member, instance) {
    const digest = hasher.digest(p1, instance, payload);
    member.handle(p1, about(instance, { kind: 'initial', payload }));
    for (const peer of committee.ids) member.handle(peer, about(instance, { kind: 'ready', digest }));
  }

  test('a stalled stream asks after eight seconds, and at the usual pace once the queue is gone', () => {
    let isQueued = true;
    const member = connected({ isQueued: () => isQueued });
    member.handle(p1, about(1, { kind: 'initial', payload }));
    expect(asks(member, 160)).toEqual([160]);
    isQueued = false;
    expect(asks(member, 40)).toEqual([40]);
  });

  test('a payload that this member has dropped is requested as soon as ever', () => {
    const member = connected({ isQueued: () => true, limits: { ...LIMITS_DEFAULT, bytesPerSender: 1 } });
    for (const instance of [1, 2, 3]) member.handle(p1, about(instance, { kind: 'initial', payload }));
    expect(asks(member, 20)).toEqual([20]);
  });

  test('progress is reported every ten ticks, and a quarter of a window at once', () => {
    const member = connected({ isQueued: () => true, limits: LIMITS_DEFAULT });
    const reports = (effects) => effects.some(({ message }) => message?.kind === 'status');
    const ticks = Array.from({ length: 20 }, (_, i) => i + 1).filter((instance) => {
      deliver(member, instance);
      return reports(member.tick());
    });
    expect(ticks).toEqual([10, 20]);
    for (let i = 1; i <= LIMITS_DEFAULT.window / 4; i += 1) deliver(member, 20 + i);
    expect(reports(member.flush())).toBe(true);
  });
});

test('a peer that requests a resync too often gets one every ten ticks', () => {
  const member = connected();
  const digest = hasher.digest(1, 1, new Uint8Array());
  member.submit(Uint8Array.of(1));
  member.flush();
  member.handle(p1, { kind: 'instance', sender: p1, instance: 1, body: { kind: 'echo', digest } });
  const ask = (): number => member.handle(p1, { kind: 'status', bases: [1, 1, 1, 1], resync: true }).length;
  expect(ask()).toBe(0);
  expect(ask()).toBe(0);
  const served = Array.from({ length: 30 }, () => member.tick().length > 0);
  expect(served.indexOf(true)).toBe(9);
  expect(served.filter(Boolean)).toHaveLength(2);
  expect(ask()).toBeGreaterThan(0);
  expect(ask()).toBe(0);
});

test.each([
  { vote: 'echo', droppers: 0, tick: 401 },
  { vote: 'echo', droppers: 1, tick: 11 },
  { vote: 'ready', droppers: 1, tick: 401 },
  { vote: 'ready', droppers: 2, tick: 11 },
])(
  'in a group, after two of $vote and $droppers that have dropped it, the hash is polled at tick $tick',
  ({ vote, droppers, tick }) => {
    const member = connected({ isArriving: () => false }, WIRE_VERSION_LENGTHS);
    const digest = hasher.digest(1, 1, new Uint8Array());
    for (const peer of [2, 3]) {
      member.handle(peer, { kind: 'instance', sender: p1, instance: 1, body: { kind: vote, digest } });
      member.handle(peer, { kind: 'status', bases: [1, 3, 1, 1], resync: false });
      if (peer - 2 < droppers)
        member.handle(peer, { kind: 'history', sender: p1, instance: 2, body: { kind: 'horizon' } });
    }
    const polls = () => member.tick().some(({ message }) => message?.body?.kind === 'fetch-hash');
    expect(Array.from({ length: 500 }, polls).indexOf(true) + 1).toBe(tick);
  },
);
