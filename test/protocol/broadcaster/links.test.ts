// Links for whose troubles nobody is to blame: a `send` that fails, and peers with another name or release.
import { expect, onTestFinished, test, vi } from 'vitest';
import { MemberDriver } from '../../../src/protocol/broadcaster/member-driver.ts';
import { createBroadcaster } from '../../../src/protocols.ts';
import { BASE, statusOf, wireOf } from './wire.ts';

/** Four places for members, between which each packet takes some ticks. */
class Links {
  members = [];
  reports = [];
  delivered = [];
  #inTransit = [];

  start(self, options = {}) {
    const report = (each) => this.reports.push({ self, ...each });
    this.members[self]?.close();
    this.members[self] = new MemberDriver({
      ...BASE,
      self,
      send: (to, bytes) => this.carry(self, to, bytes),
      onDeliver: ({ payload }) => this.delivered.push(new TextDecoder().decode(payload)),
      onGap: report,
      onFault: report,
      onLinkError: report,
      ...options,
    });
    return this.members[self];
  }

  carry(from, to, bytes) {
    const ticks = 1 + ((3 * from + to) % 6);
    this.#inTransit[ticks] = [
      ...(this.#inTransit[ticks] ?? []),
      () => this.members[to]?.receive(from, bytes),
    ];
  }

  pass(ticks, isDone = () => false) {
    for (let tick = 0; tick < ticks && !isDone(); tick += 1) {
      for (const arrive of this.#inTransit.shift() ?? []) arrive();
      for (const member of this.members) member.tick();
    }
  }
}

test('a second run on the same links delivers only its own messages, and reports nothing', () => {
  const links = new Links();
  for (const name of ['first', 'second']) {
    links.delivered = [];
    for (const self of [0, 1, 2, 3]) links.start(self, { name }).broadcast(name);
    links.pass(100, () => links.delivered.length === 16);
  }
  links.pass(200);
  expect([links.delivered, links.reports]).toEqual([new Array(16).fill('second'), []]);
});

test('an outage between two packets of another run on the same links is not reported', () => {
  const links = new Links();
  const member = links.start(0);
  const [packet] = wireOf({ name: 'other' }).encode({ messages: [statusOf(0, 1)] });
  member.receive(1, packet);
  links.pass(120);
  member.receive(1, packet);
  expect(links.reports).toEqual([]);
});

test('a member with a misspelt name and its peers each learn of that once, and the peers go on', () => {
  const links = new Links();
  for (const self of [0, 1, 2]) links.start(self);
  links.start(3, { name: 'tset', payloadBytes: 100 });
  links.members[0].broadcast('hello');
  links.pass(400);
  const pairs = links.reports.map(({ self, peer, code }) => `${self} ${peer} ${code}`);
  expect(pairs.toSorted()).toEqual(
    ['0 3', '1 3', '2 3', '3 0', '3 1', '3 2'].map((pair) => `${pair} other-name`),
  );
  expect(links.delivered).toHaveLength(3);
});

test.each([
  '01 0001000000000003 0000000000000004 00000001 0001 02 0002 0000000000000005 01 DIGEST 1f2aa2c5',
  '02 00000001 0001 02 0002 0000000000000005 01 DIGEST 01 00000003 00000004 01c80f55',
])('packets of an earlier release are reported once for each peer, and stop nobody: %s', (text) => {
  const packet = Buffer.from(text.replace('DIGEST', '07'.repeat(32)).replaceAll(' ', ''), 'hex');
  const links = new Links();
  for (const self of [0, 1, 2]) links.start(self);
  for (const peer of [1, 2, 3, 3]) links.members[0].receive(peer, packet);
  links.members[0].broadcast('hello');
  links.pass(50);
  expect(links.reports).toMatchObject([1, 2, 3].map((peer) => ({ self: 0, peer, code: 'other-version' })));
  expect(links.delivered).toHaveLength(3);
});

const cause = new Error('the channel is closed');

test.each([
  [
    'throws',
    () => {
      throw cause;
    },
  ],
  ['is rejected', () => Promise.reject(cause)],
])('a `send` that %s loses that packet alone, also in a tick, and is reported once', async (_, fail) => {
  const links = new Links();
  for (const self of [0, 1, 2])
    links.start(self, { send: (to, bytes) => (to === 3 ? fail() : links.carry(self, to, bytes)) });
  expect(links.members[0].broadcast('hello')).toBe(1);
  links.pass(100);
  await Promise.resolve();
  links.pass(1);
  expect(links.reports.toSorted((a, b) => a.self - b.self)).toMatchObject(
    [0, 1, 2].map((self) => ({ self, peer: 3, code: 'send-failed', cause })),
  );
  expect(links.delivered).toHaveLength(3);
});

test('without onLinkError the console gets the report', () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined);
  const send = (to) => {
    if (to === 3) throw cause;
  };
  const member = createBroadcaster({ ...BASE, send });
  onTestFinished(() => {
    member.close();
    warn.mockRestore();
  });
  for (const text of ['one', 'two']) member.broadcast(text);
  expect(warn.mock.calls).toEqual([[expect.stringContaining('member 3'), cause]]);
});
