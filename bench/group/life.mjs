// How long a lobby's quota lasts, in virtual time, with members 5 to 80 ms from the relay. It plays a few moves and draws, and divides
// the quota by what each has cost the member that paid most. The argument and the output are JSON.
import { importBuilt, ROOT } from '../kit/checkout.mjs';

const { n, seed } = JSON.parse(process.argv[2]);
const { GroupWorld } = await importBuilt(ROOT, 'lab/virtual/group-world.js');
const { groupOptionsOf } = await importBuilt(ROOT, 'group/lobby/options.js');
const world = new GroupWorld(n, seed);
const awayMs = Object.fromEntries(world.names.map((name, id) => [name, 5 + Math.round((75 * id) / (n - 1))]));
world.relay = ({ from, to, packet }) => world.deliver(to, packet, awayMs[from] + awayMs[to]);
const { shards, quotaBytes } = groupOptionsOf({}, { seats: world.names.map((member) => ({ member })) });
const groups = (await world.startAll({ shards, quotaBytes, disk: 'memory' })).map(({ group }) => group);
const times = Math.ceil(48 / n);

/** Returns how often `step` fits into the quota. */
async function capacity(what, step) {
  const left = () => groups.map((group) => group.status().quota.leftBytes);
  const before = left();
  for (let count = 1; count <= times; count += 1) {
    await world.wait(step(count));
    await world.pass(1_500);
    console.error(`${what} ${count} of ${times}`);
  }
  const mostBytes = Math.max(...left().map((bytes, id) => before[id] - bytes));
  return Math.floor((quotaBytes * times) / mostBytes);
}

const move = () => groups[0].broadcast(new Uint8Array(32), { waitFor: 'ordered' });
const draw = (count) => Promise.all(groups.map((group) => group.random(`roll ${count}`)));
console.log(
  JSON.stringify({
    'quota in MiB': quotaBytes / 2 ** 20,
    'moves of each member': await capacity('move', move),
    draws: await capacity('draw', draw),
  }),
);
process.exit();
