// One measurement of a unanimous group in virtual time. The argument and the output are JSON.
import { ask } from '../../dist/group.js';
import { GroupWorld } from '../../dist/lab/virtual/group-world.js';

const DELAY_MS = 25;
const MIB = 2 ** 20;
const BURST = { messages: 160, bytes: MIB / 4, reloads: 10, withinMs: 1_200_000 };

const { trial, n, seed, mode } = JSON.parse(process.argv[2]);
const world = new GroupWorld(n, seed);

/** The mean one-way delays from the calls to the last result. */
async function delays() {
  world.relay = ({ to, packet }) => world.deliver(to, packet, DELAY_MS);
  const groups = (await world.startAll(mode)).map(({ group }) => group);
  const readers = groups.map((group) => group.ordered());
  async function mean(times, call) {
    let sumMs = 0;
    for (let count = 0; count < times; count += 1) {
      await world.pass(400);
      const startMs = world.nowMs;
      await world.wait(Promise.all(groups.map((group, id) => call(group, count, id))));
      sumMs += world.nowMs - startMs;
    }
    return sumMs / times / DELAY_MS;
  }
  /** Each member makes n moves in a row, so that it meets every leader. */
  function move(group, count, id) {
    if (id === Math.floor(count / n) % n) void group.broadcast('a move');
    return readers[id].next();
  }
  const question = (sealed) => (group, count) =>
    ask(group, `${sealed} ${count}`, { sealed, timeoutMs: 9_000, onChange: ({ answer }) => answer?.(1) });
  await world.pass(500);
  return {
    'ordered move': await mean(2 * n * n, move),
    ask: await mean(2 * n, question(false)),
    sealed: await mean(2 * n, question(true)),
    random: await mean(2 * n, (group, count) => group.random(`${count}`)),
  };
}

/** One member sends five times the retention, while packets are lost and reordered, and members lose power. */
async function burst() {
  const { prng } = world;
  const options = { ...mode, retentionBytes: 8 * MIB };
  const all = await world.startAll(options);
  let sentBytes = 0;
  world.relay = ({ to, packet }) => {
    sentBytes += packet.length;
    if (!prng.chance(1, 100)) world.deliver(to, packet, 10 + prng.below(40));
  };
  function keepSending() {
    const { lastSeq, pending } = all[0]?.parts.node.member ?? {};
    if (lastSeq < BURST.messages && pending.bytes < 4 * MIB)
      void all[0].group.broadcast(new Uint8Array(BURST.bytes));
    world.after(20, keepSending);
  }
  keepSending();
  for (let left = BURST.reloads; left > 0; left -= 1) {
    await world.pass(prng.below(6_000));
    const id = prng.below(n);
    all[id].kill();
    all[id] = undefined;
    await world.pass(prng.below(2_000));
    all[id] = await world.start(id, options);
  }
  const isOrdered = () => all.every(({ parts }) => parts.node.current.orderer.isOrdered(0, BURST.messages));
  if (!(await world.until(isOrdered, BURST.withinMs)))
    throw new Error(
      `the burst has stalled: ${all.flatMap(({ group }) => group.status().reasons).join('; ')}`,
    );
  return { seconds: world.nowMs / 1_000, 'MiB sent': sentBytes / MIB };
}

console.log(JSON.stringify(await { delays, burst }[trial]()));
process.exit();
