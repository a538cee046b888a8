import { expect, onTestFinished, test, vi } from 'vitest';
import { MemberDriver } from '../../../src/protocol/broadcaster/member-driver.ts';
import { Committee, createBroadcaster, UsageError } from '../../../src/protocols.ts';
import { Network } from './network.ts';
import { BASE, statusOf } from './wire.ts';

function lonely(options = {}) {
  const faults = [];
  return {
    member: new MemberDriver({ ...BASE, onFault: (fault) => faults.push(fault), ...options }),
    faults,
  };
}

function packetOf(self, options = {}) {
  const packets = [];
  lonely({ self, send: (_to, bytes) => packets.push(bytes), ...options }).member.broadcast('hello');
  return packets[0];
}

test.each([
  { n: 4, f: 1, before: 1, after: 1, awayTicks: 0 },
  { n: 4, f: 1, before: 1, after: 3, awayTicks: 500 },
  { n: 4, f: 1, before: 0, after: 0, awayTicks: 0 },
  { n: 7, f: 2, before: 0, after: 0, awayTicks: 500 },
  { n: 10, f: 3, before: 2, after: 0, awayTicks: 0 },
])(
  'a restarted member stops and blames nobody else (n = $n, $before own messages before, $after after, away for $awayTicks)',
  ({ n, f, before, after, awayTicks }) => {
    const network = new Network({ n, f });
    // More than two windows, so that the peers' next votes look like a flood to the new run.
    const heard = n === 4 ? 2_100 : 1;
    for (let count = 0; count < heard; count += 1) network.member(0).broadcast('heard');
    for (let count = 0; count < before; count += 1) network.member(1).broadcast('before');
    network.pass(60);
    network.restart(1);
    network.cutOff.add(1);
    for (let count = 0; count < after; count += 1) network.member(1).broadcast('after');
    network.pass(awayTicks);
    network.cutOff.clear();
    network.member(0).broadcast('are you there?');
    network.pass(150);
    expect(network.faults).toEqual([{ accused: 1, code: 'restarted' }]);
    expect(network.delivered[1].flat()).toEqual([]);
    expect(() => network.member(1).broadcast('late')).toThrow(
      expect.objectContaining({ code: 'ERR_STATE_LOST' }),
    );
  },
);

test('a restarted member that has never reported anything does not take the message of its earlier run for its own', () => {
  const network = new Network();
  network.alter = (from, _, messages) =>
    from === 1 ? messages.filter(({ body }) => body.kind !== 'status') : undefined;
  network.member(1).broadcast('before');
  network.pass(60);
  network.alter = undefined;
  network.restart(1);
  network.member(1).broadcast('after');
  network.pass(100);
  expect([network.faults, network.delivered[1].flat()]).toEqual([[{ accused: 1, code: 'restarted' }], []]);
});

test('a member that restarts before it has said or delivered anything goes on', () => {
  const network = new Network();
  network.pass(100);
  network.restart(1);
  network.pass(50);
  network.member(1).broadcast('hello');
  network.until(() => network.delivered.every((streams) => streams[1].length === 1));
  expect(network.faults).toEqual([]);
});

test.each([1, 2, 3])('%i liars cannot make a member believe that it has restarted', (f) => {
  const network = new Network({ n: 3 * f + 1, f });
  const messages = [
    statusOf(0, 99),
    statusOf(1, 1, 1, 99),
    { sender: 0, instance: 9, body: { kind: 'done', digest: new Uint8Array(32) } },
  ];
  const [packet] = network.wire.encode({ messages });
  for (let liar = 1; liar <= f; liar += 1) network.member(0).receive(liar, packet);
  network.member(0).broadcast('still here');
  network.pass(50);
  expect(network.delivered[0][0]).toEqual(['1 still here']);
  network.member(0).receive(f + 1, packet);
  expect(network.faults).toEqual([{ accused: 0, code: 'restarted' }]);
});

test('a vote far beyond the window is still reported', () => {
  const network = new Network();
  const vote = {
    sender: 2,
    instance: 9_999,
    body: { kind: 'echo', digest: new Uint8Array(32) },
  };
  network.member(0).receive(3, network.wire.encode({ tick: 0, echoedTick: 0, messages: [vote] })[0]);
  network.until(() => network.faults.length > 0, 100);
  expect(network.faults).toEqual([{ accused: 3, code: 'future-flood' }]);
});

test('a member that can read none of f+1 peers reports itself, and then no peer', () => {
  const { member, faults } = lonely({ payloadBytes: 100 });
  for (const peer of [1, 2, 3, 1]) member.receive(peer, packetOf(peer));
  expect(faults.map(({ accused }) => accused)).toEqual([1, 0]);
});

test('a transport that passes no bytes gets an error, which a liar alone cannot cause', () => {
  const [wrong, right] = [lonely(), lonely()];
  for (const { member } of [wrong, right, right]) member.receive(1, new Blob([packetOf(1)]));
  expect(() => wrong.member.receive(2, new Blob([packetOf(2)]))).toThrow(UsageError);
  expect(wrong.faults).toEqual([]);
  right.member.receive(2, packetOf(2));
  expect(right.faults).toEqual([{ accused: 1, code: 'malformed-message' }]);
});

test('an exception of onDeliver holds up no delivery, and does not come from broadcast', () => {
  const delivered = [];
  const onDeliver = ({ seq }) => {
    delivered.push(seq);
    throw new Error(`bug ${seq}`);
  };
  const { member } = lonely({ committee: new Committee(1, 0), onDeliver });
  expect([member.broadcast('a'), member.broadcast('b')]).toEqual([1, 2]);
  expect(delivered).toEqual([1, 2]);
  expect(() => member.tick()).toThrow('bug 1');
  expect(() => member.close()).toThrow('bug 2');
  member.tick();
});

test('a member whose timer does not run repeats and catches up when packets arrive', () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] });
  onTestFinished(() => vi.useRealTimers());
  const delivered = [0, 0, 0, 0];
  let isDown = true;
  const members = BASE.committee.ids.map((self) => {
    // Only the last member keeps a timer that never runs.
    const timer = self === 3 ? vi.spyOn(globalThis, 'setInterval').mockReturnValueOnce(0) : undefined;
    const member = createBroadcaster({
      ...BASE,
      self,
      send: (to, bytes) => (isDown && (to === 3 || self === 3)) || members[to].receive(self, bytes),
      onDeliver: () => delivered[self]++,
    });
    timer?.mockRestore();
    return member;
  });
  for (const self of [0, 3]) members[self].broadcast('while the link is down');
  vi.advanceTimersByTime(2_000);
  isDown = false;
  vi.advanceTimersByTime(3_000);
  for (const member of members) member.close();
  expect(delivered).toEqual([2, 2, 2, 2]);
});

test.each([
  ['onDeliver', new Error('a failed assertion'), true],
  ['onDeliver', 'a string', true],
  ['send', new Error('not connected'), false],
])(
  'with direct calls, what %s of a peer throws in a broadcast (%s) comes to light: %s',
  (where, error, isKept) => {
    const failAt = (self: number, callback: string) => {
      if (self === 2 && callback === where) throw error;
    };
    const members = BASE.committee.ids.map(
      (self) =>
        lonely({
          self,
          send: (to, bytes) => failAt(self, 'send') ?? members[to].receive(self, bytes),
          onDeliver: () => failAt(self, 'onDeliver'),
        }).member,
    );
    expect(members[0].broadcast('hello')).toBe(1);
    if (isKept) expect(() => members[0].close()).toThrow(error);
    else members[0].close();
  },
);
