// Liars that fill the one narrow send queue of a correct member with what they make it send.
import { expect, test } from 'vitest';
import { variants } from '../../kit/runs.ts';
import { membersOn } from './members-on-lines.ts';
import { statusOf } from './wire.ts';

const range = (length, from = 0) => Array.from({ length }, (_, at) => from + at);

/** The last f members lie, and answer each PING at once. Those in `of`, or all, have a queue at 1 Mbit/s. */
function narrow({ n, places, of = undefined, heard = undefined }) {
  const f = Math.floor((n - 1) / 3);
  const liars = range(f, n - f);
  const scene = membersOn({
    liars,
    distancesMs: new Array(n).fill(10),
    queue: { isShared: true, places, bytesPerMs: 125, of },
    heard(from, to, { messages }) {
      for (const message of messages) {
        if (message.body.kind === 'ping') scene.tell(to, from, [{ ...message, body: { kind: 'pong' } }]);
        heard?.(from, message, to);
      }
    },
  });
  /** Returns how long the next message of this sender takes to reach all. */
  const msFor = (sender, payload = 'next') => {
    scene.lines.pass(350);
    const [before, startMs] = [scene.counts[0], scene.lines.nowMs];
    scene.members[sender].broadcast(payload);
    scene.lines.pass(120_000, () => scene.counts.every((count) => count === before + 1));
    return scene.lines.nowMs - startMs;
  };
  return { ...scene, liars, msFor, correct: range(n - f) };
}

/** Member 3 gives members 0 and 1 its votes for an INITIAL, and reports it as delivered. */
function voteFor({ tell, wire }, { sender, instance, body }) {
  if (body.kind !== 'initial') return;
  const digest = wire.digestOf(sender, instance, body.payload);
  const votes = ['echo', 'ready'].map((kind) => ({ sender, instance, body: { kind, digest } }));
  for (const id of [0, 1]) tell(3, id, [...votes, statusOf(sender, instance + 1)]);
}

const WISHES = {
  fetch: () => ({ sender: 0, instance: 1, body: { kind: 'fetch', count: 1, wantsBytes: true } }),
  pull: () => ({ sender: 0, instance: 1, body: { kind: 'pull', digest: new Uint8Array(32) } }),
  ping: (ms) => ({ sender: 0, instance: ms, body: { kind: 'ping' } }),
};

test.each(
  variants(
    [
      { n: 4, places: 10, bytes: 1_000, wish: 'fetch', mostMs: 6_000 },
      { n: 4, places: 100_000, bytes: 60_000, wish: 'pull', mostMs: 6_000 },
      { n: 4, places: 3, bytes: 16_000, wish: 'fetch', mostMs: 15_000 },
      { n: 4, places: 10, bytes: 60_000, wish: 'fetch', mostMs: 15_000 },
      { n: 4, places: 10, bytes: 32, wish: 'ping', mostMs: 200 },
      { n: 7, places: 10, bytes: 1_000, wish: 'pull', mostMs: 15_000 },
      { n: 12, places: 30, bytes: 10_000, wish: 'fetch', mostMs: 30_000 },
    ],
    3,
  ),
)(
  'liars among $n that keep asking ($wish, $bytes bytes) leave room in a queue of $places packets',
  ({ n, places, bytes, wish, mostMs }) => {
    const { lines, tell, liars, correct, msFor, reports } = narrow({ n, places });
    msFor(0, new Uint8Array(bytes));
    lines.first = () => {
      for (const liar of liars) for (const to of correct) tell(liar, to, [WISHES[wish](lines.nowMs)]);
    };
    lines.pass(10_000);
    for (const sender of [0, 1, 0, 1, 0]) expect(msFor(sender)).toBeLessThan(mostMs);
    expect(reports).toEqual([]);
  },
);

test.each(
  variants([
    { n: 4, places: 10 },
    { n: 4, places: 3 },
    { n: 7, places: 10 },
  ]),
)(
  'liars among $n whose own messages keep a queue of $places packets full of votes stall nobody',
  ({ n, places }) => {
    const sender = n - 1;
    const bases = new Array(n).fill(1);
    const { lines, tell, wire, liars, correct, msFor, reports } = narrow({
      n,
      places,
      of: [0],
      heard(from, { sender: about, instance, body }) {
        if (about === sender && body.kind === 'status') bases[from] = Math.max(bases[from], instance);
      },
    });
    let instance = 0;
    lines.first = () => {
      if (instance >= bases[1] + 500) return;
      instance += 1;
      const payload = Uint8Array.of(1);
      const digest = wire.digestOf(sender, instance, payload);
      const votes = ['echo', 'ready'].map((kind) => ({ sender, instance, body: { kind, digest } }));
      for (const to of correct) {
        tell(sender, to, [{ sender, instance, body: { kind: 'initial', payload } }]);
        for (const liar of liars) tell(liar, to, [...votes, statusOf(sender, instance)]);
      }
    };
    lines.pass(1_000);
    for (const each of [0, 1, 0]) expect(msFor(each)).toBeLessThan(15_000);
    expect(bases[1]).toBeGreaterThan(1_000);
    expect(reports.filter(({ accused }) => accused !== sender)).toEqual([]);
  },
);

test.each([
  { liar: 'is silent', pongMs: undefined },
  { liar: 'answers each PING late, but before it', pongMs: 600 },
])(
  'a member 400 ms away catches up on 7 MB in twelve round trips, although a near peer $liar',
  ({ pongMs }) => {
    const { lines, members, counts, reports, tell, wire } = membersOn({
      liars: [3],
      distancesMs: [2, 2, 400, 2],
      outages: [{ fromMs: 0, untilMs: 4_000, cut: [2] }],
      heard(from, to, { messages }) {
        for (const { body, ...about } of messages) {
          if (body.kind === 'ping' && pongMs !== undefined)
            lines.after(pongMs, () => tell(to, from, [{ ...about, body: { kind: 'pong' } }]));
          voteFor({ tell, wire }, { ...about, body });
        }
      },
    });
    for (let sent = 0; sent < 1_800; sent += 1) members[0].broadcast(new Uint8Array(4_000));
    expect(lines.pass(4_000, () => counts[1] === 1_800)).toBe(true);
    const isDone = lines.pass(4_000 + 12 * 800 - lines.nowMs, () => counts[2] === 1_800);
    expect([isDone, reports]).toEqual([true, []]);
  },
);

test('a longer route is not taken for a queue', () => {
  const distancesMs = [5, 5, 5, 5];
  const { lines, members, counts } = membersOn({
    distancesMs,
    outages: [{ fromMs: 0, untilMs: 3_000, cut: [3] }],
  });
  for (let sent = 0; sent < 1_800; sent += 1) members[0].broadcast(new Uint8Array(4_000));
  expect(lines.pass(3_000, () => counts[1] === 1_800)).toBe(true);
  distancesMs.fill(300);
  expect(lines.pass(3_000 + 15 * 600 - lines.nowMs, () => counts[3] === 1_800)).toBe(true);
});

/** Member 3 keeps asking the others for a message of 60 kB, on lines of 10 Mbit/s. Member 0 sends as fast as it may. */
function deliveredBeside(isAsking) {
  const queue = { isShared: true, places: 100_000, bytesPerMs: 1_250 };
  const { lines, members, counts, tell } = membersOn({ liars: [3], distancesMs: [25, 25, 25, 25], queue });
  members[2].broadcast(new Uint8Array(60_000));
  const requests = new Array(70).fill({ ...WISHES.fetch(), sender: 2 });
  let sent = 0;
  lines.every(25, () => {
    while (sent < counts[0] + 2_000) sent = members[0].broadcast(new Uint8Array(32));
    for (const to of isAsking ? [0, 1, 2] : []) tell(3, to, requests);
  });
  lines.pass(20_000);
  return counts[1];
}

test('a liar that keeps asking leaves a sender on a narrow line half of its rate', () => {
  expect(deliveredBeside(true) / deliveredBeside(false)).toBeGreaterThan(0.5);
});

test('a liar that asks for long messages gets under twice as much of a line as one that asks for short ones', () => {
  const bytesTo = new Array(7).fill(0);
  const { lines, tell, correct, msFor } = narrow({
    n: 7,
    places: 100_000,
    heard: (_, { body }, to) => (bytesTo[to] += body.kind === 'piece' ? body.bytes.length : 0),
  });
  for (const bytes of [60_000, 2_000]) msFor(0, new Uint8Array(bytes));
  lines.every(25, () => {
    for (const to of correct) {
      tell(5, to, [WISHES.fetch()]);
      tell(6, to, new Array(20).fill({ ...WISHES.fetch(), instance: 2 }));
    }
  });
  lines.pass(5_000);
  bytesTo.fill(0);
  lines.pass(30_000);
  expect(bytesTo[5] / bytesTo[6]).toBeLessThan(2);
});

test('a sender that overflows its own short queue still fills half of its line', () => {
  const queue = { isShared: true, places: 20, bytesPerMs: 125 };
  const { lines, members, counts } = membersOn({ distancesMs: [10, 10, 10, 10], queue });
  let sent = 0;
  lines.every(25, () => {
    while (sent < counts[0] + 2_000) sent = members[0].broadcast(new Uint8Array(1_000));
  });
  lines.pass(90_000);
  expect((3 * 1_000 * counts[1]) / (125 * 90_000)).toBeGreaterThan(0.5);
});

/** Member 2 catches up on 6 MB over links of 10 Mbit/s. Until it returns, the liar has voted properly. Returns the time. */
function catchUpMs(lie) {
  const queue = { isShared: false, places: 100_000, bytesPerMs: 1_250, of: [] };
  const scene = membersOn({
    liars: [3],
    distancesMs: [10, 10, 10, 1],
    queue,
    outages: [{ fromMs: 0, untilMs: 4_000, cut: [2] }],
    heard(from, _, { messages }) {
      for (const message of messages) {
        lie.heard?.(scene, from, message);
        if (message.sender === 0) voteFor(scene, message);
      }
    },
  });
  const { lines, members, counts } = scene;
  for (let sent = 0; sent < 1_500; sent += 1) members[0].broadcast(new Uint8Array(4_000));
  lines.pass(4_000);
  queue.of.push(0, 1, 2);
  lie.begin?.(scene);
  lines.pass(120_000, () => counts[2] === 1_500);
  return lines.nowMs - 4_000;
}

const leads = new Map();
test.each([
  {
    name: 'a false clock in its PONGs',
    heard({ members, wire }, from, { body, instance }) {
      if (body.kind !== 'ping') return;
      const isAfterLead = leads.get(from) === `${instance - 1} ${members[from].now - 1}`;
      leads.set(from, `${instance} ${members[from].now}`);
      for (const number of isAfterLead ? [instance - 1, instance] : []) {
        const messages = [{ sender: 3, instance: number, body: { kind: 'pong' } }];
        members[from].receive(3, wire.encode({ tick: 1_000 * number, messages })[0]);
      }
    },
  },
  {
    name: 'a message far ahead in its stream',
    begin({ tell }) {
      const body = { kind: 'initial', payload: Uint8Array.of(1) };
      for (const to of [0, 1]) tell(3, to, [{ sender: 3, instance: 600, body }]);
    },
  },
])('$name gains a liar little against a member that catches up', (lie) => {
  expect(catchUpMs(lie) / catchUpMs({})).toBeLessThan(1.5);
});
