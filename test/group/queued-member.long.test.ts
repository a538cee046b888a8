// A member whose downlink has a queue, among seven, while two liars withhold messages.
import { expect, onTestFinished, test } from 'vitest';
import { FRAME_KIND } from '../../src/base/codec/frame.ts';
import { decodeMessages } from '../../src/base/codec/frame-cursor.ts';
import { beginFrame, encodeFrame } from '../../src/base/codec/message-codec.ts';
import { throttle } from '../../src/campaigns/groups/lines.ts';
import { framesIn } from '../../src/clusters/lab/virtual-ports/links.ts';
import { ask } from '../../src/group/ask/ask.ts';
import { planOf } from '../../src/group/member/definition.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';

const [LIARS, VICTIM, TIMEOUT_MS] = [[5, 6], 4, 5_000];

/** `passes(from, to, message)` sees each message of the broadcast, and says whether it is sent. */
async function start(passes) {
  const world = new GroupWorld(7, 1);
  world.relay = ({ to, packet }) => world.deliver(to, packet, 25);
  const { cluster } = planOf('test', { name: 'virtual', members: world.members, key: world.keys[0] });
  const filtered = (from) => (open, events) => {
    const links = open(events);
    const send = links.send.bind(links);
    links.send = (to, frames, ...rest) => {
      for (const { kind, body } of framesIn(frames)) {
        if (kind !== FRAME_KIND.messages) send(to, beginFrame(kind, body.length).raw(body).take(), ...rest);
        else
          for (const message of decodeMessages(body, cluster).value)
            if (passes(from, to, message)) send(to, encodeFrame(cluster.epoch, message), ...rest);
      }
      return true;
    };
    return links;
  };
  const lives = [];
  for (const id of cluster.committee.ids) lives.push(await world.start(id, { links: filtered(id) }));
  onTestFinished(() => {
    for (const life of lives) life.kill();
  });
  await world.pass(25_000);
  return { world, lives };
}

function delayVictim(world, isQueued) {
  const { arrive } = world;
  world.arrive = (to, packet) =>
    isQueued() && to === world.names[VICTIM]
      ? world.after(6_000, () => arrive(to, packet))
      : arrive(to, packet);
}

/** Asks one member, which calls `onOpen` with its way to answer. The liars vote at once. */
async function askOne({ world, lives }, asked, onOpen) {
  const startMs = world.nowMs;
  const results = lives.map(({ name, group, parts }, id) => {
    let isOpen = false;
    function onChange({ answer, dueAt }) {
      if (isOpen || dueAt === undefined) return;
      isOpen = true;
      if (id === asked) onOpen(() => void answer(name).catch(() => undefined));
      else if (LIARS.includes(id)) parts.asks.runner.book.join('bid').voteLate();
    }
    return ask(group, 'bid', { from: [world.names[asked]], timeoutMs: TIMEOUT_MS, onChange }).catch(
      () => undefined,
    );
  });
  const { answers } = await world.wait(results[1], 60_000);
  return { counts: answers.size === 1, overtimeMs: world.nowMs - startMs - TIMEOUT_MS };
}

test("an answer in time counts, although its delivery needs its sender's READY, which waits for the queue", async () => {
  let isQueued = false;
  const group = await start(
    (from, to, { sender }) =>
      !(isQueued && sender === VICTIM && (LIARS.includes(from) || LIARS.includes(to))),
  );
  const { world } = group;
  delayVictim(world, () => isQueued);
  const { counts } = await askOne(group, VICTIM, (answer) =>
    world.after(TIMEOUT_MS - 300, () => {
      isQueued = true;
      answer();
    }),
  );
  expect(counts).toBe(true);
});

test.each([1, 2])(
  'it also counts if the order needs its sender, after %i messages that move the lead',
  async (messages) => {
    let isQueued = false;
    const group = await start(
      (from, _to, { sender }) => !(isQueued && LIARS.includes(from) && sender === from),
    );
    const { world } = group;
    delayVictim(world, () => isQueued);
    for (let sent = 0; sent < messages; sent += 1) {
      void group.lives[0].group.broadcast('chat');
      await world.pass(1_000);
    }
    const { counts } = await askOne(group, VICTIM, (answer) => {
      // This round stalls, so the answer must wait for the next, as would the votes.
      world.after(TIMEOUT_MS - 800, () => {
        isQueued = true;
        void group.lives[0].group.broadcast('chat');
      });
      world.after(TIMEOUT_MS - 300, answer);
    });
    expect(counts).toBe(true);
  },
);

test.each([
  { who: 'a liar and others', senders: [LIARS[0], 1, LIARS[0], 2, LIARS[0], 3], messages: 80 },
  { who: 'that member itself', senders: [0], messages: 20 },
])(
  "a fast member's answer counts, although it needs the votes of one that is flooded by $who",
  async ({ senders, messages }) => {
    let isLying = false;
    const group = await start(
      (from, to, { sender }) => !(isLying && sender === 0 && (LIARS.includes(from) || LIARS.includes(to))),
    );
    const { world, lives } = group;
    const lineOf = (name) => ({
      upKbits: 100_000,
      downKbits: name === world.names[VICTIM] ? 128 : undefined,
    });
    throttle(world, { lineOf });
    const { counts } = await askOne(group, 0, (answer) => {
      world.after(TIMEOUT_MS - 2_000, () => {
        for (let sent = 0; sent < messages; sent += 1)
          void lives[senders[sent % senders.length]].group.broadcast(new Uint8Array(3_000).fill(sent));
      });
      world.after(TIMEOUT_MS - 300, () => {
        isLying = true;
        answer();
      });
    });
    expect(counts).toBe(true);
  },
);

test('liars gain no time by an answer that they leave just short of its delivery', async () => {
  let isLying = false;
  // Three correct members get the payload, and two get the ECHO that completes their quorum. Nobody gets a liar's READY.
  function passes(from, to, { sender, body }) {
    if (!isLying || !LIARS.includes(from) || sender !== LIARS[0] || LIARS.includes(to)) return true;
    return (body?.kind === 'initial' && to < 3) || (body?.kind === 'echo' && to < 2);
  }
  const group = await start(passes);
  group.lives[LIARS[0]].parts.asks.runner.sendTime = () => undefined;
  const { counts, overtimeMs } = await askOne(group, LIARS[0], (answer) =>
    group.world.after(TIMEOUT_MS - 300, () => {
      isLying = true;
      answer();
    }),
  );
  expect(counts).toBe(false);
  expect(overtimeMs).toBeLessThan(3_500);
});

test('it asks for no running hash while it fetches what the liars have withheld', async () => {
  const polls = [];
  const { world, lives } = await start((from, to, { body }) => {
    if (from === VICTIM && body?.kind === 'fetch-hash') polls.push(to);
    return !(LIARS.includes(from) && to === VICTIM && body?.kind === 'initial');
  });
  const lineOf = (name) => ({ upKbits: 100_000, downKbits: name === world.names[VICTIM] ? 64 : undefined });
  throttle(world, { lineOf });
  for (let sent = 0; sent < 6; sent += 1) {
    void lives[LIARS[sent % 2]].group.broadcast(new Uint8Array(3_000).fill(sent));
    await world.pass(100);
  }
  const reader = lives[VICTIM].group.ordered();
  for (let read = 0; read < 6; read += 1) await world.wait(reader.next(), 60_000);
  expect(polls).toEqual([]);
});
