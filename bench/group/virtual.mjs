// One measurement in virtual time, where each member has one uplink that all its links share. The argument and the output are JSON.
import { importBuilt, ROOT } from '../kit/checkout.mjs';

/** What WebSocket and TLS add to a packet. */
const HEADER_BYTES = 30;
const MIB = 2 ** 20;

const { checkout = ROOT, n, kbits, downKbits, seed, ...trial } = JSON.parse(process.argv[2]);
const { GroupWorld } = await importBuilt(checkout, 'lab/virtual/group-world.js');
const { throttle } = await importBuilt(ROOT, 'campaigns/groups/lines.js');
const world = new GroupWorld(n, seed);
/** Only the last member's downlink can be narrow. */
const lineOf = (name) => ({
  upKbits: kbits ?? Number.POSITIVE_INFINITY,
  downKbits: name === world.names.at(-1) ? downKbits : undefined,
});
const readAll = (readers, count) =>
  Promise.all(
    readers.map(async (reader) => {
      for (let read = 0; read < count; read += 1) await reader.next();
    }),
  );

/** One move, and then one of everybody, until all have them in the total order. One-way delays are 20 to 30 ms, and downlinks ten times as wide as uplinks. */
async function moves({ isFAbsent, calls = ['one', 'everybody'] }) {
  const { upKbits } = lineOf();
  const line = { upKbits, downKbits: 10 * upKbits };
  const delays = new Map();
  world.relay = ({ from, to, packet }) => {
    if (!delays.has(from + to)) delays.set(from + to, 20 + world.prng.below(11));
    world.deliver(to, packet, delays.get(from + to));
  };
  const uploaded = Object.values(throttle(world, { lineOf: () => line, headerBytes: HEADER_BYTES }));
  const all = await world.startAll({ disk: 'memory' });
  if (isFAbsent) for (const each of all.splice(n - Math.floor((n - 1) / 3))) each.kill();
  await world.pass(isFAbsent ? 15_000 : 2_000);
  const readers = all.map(({ group }) => group.ordered());
  const each = (what) => uploaded.reduce((sum, counts) => sum + counts[what], 0) / all.length;
  const figures = {};
  for (const name of calls) {
    const senders = { one: [all[2]], everybody: all }[name];
    const before = { ms: world.nowMs, packets: each('packets'), bytes: each('bytes') };
    for (const { group } of senders) void group.broadcast('a move');
    await world.wait(readAll(readers, senders.length), 600_000);
    figures[`${name}: delays`] = (world.nowMs - before.ms) / 25;
    do await world.pass(400);
    while (all.some(({ parts }) => parts.links.peers().some(({ queuedBytes }) => queuedBytes > 0)));
    figures[`${name}: packets`] = each('packets') - before.packets;
    figures[`${name}: kB`] = (each('bytes') - before.bytes) / 1_000;
  }
  return figures;
}

/** One message of 1 MiB, until all have delivered it. */
async function long({ roundTripMs, queueBytes, shards }) {
  world.relay = ({ to, packet }) => world.deliver(to, packet, roundTripMs / 2);
  const uploaded = Object.values(throttle(world, { lineOf, queueBytes }));
  const all = await world.startAll({ disk: 'memory', ...(shards && { shards }) });
  const readers = all.map(({ group }) => group.deliveries());
  await world.pass(3_000);
  const [startMs, before] = [world.nowMs, uploaded.map(({ bytes }) => bytes)];
  void all[0].group.broadcast(world.prng.bytes(MIB));
  await world.wait(readAll(readers, 1), 3_600_000);
  const ms = world.nowMs - startMs;
  const [sender, ...others] = uploaded.map(({ bytes }, id) => (bytes - before[id]) / MIB);
  return {
    seconds: ms / 1_000,
    ...(kbits !== undefined && { 'in times of one copy': (ms * kbits) / 8 / MIB }),
    "the sender's copies": sender,
    "another's": Math.max(...others),
  };
}

console.log(JSON.stringify(await (trial.roundTripMs === undefined ? moves : long)(trial)));
process.exit();
