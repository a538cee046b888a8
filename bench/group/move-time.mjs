// A member's processor time for one move, with the cipher and the hash of browsers, on wide lines in virtual time. It includes the
// simulation. With `beside`, the two checkouts take turns in this process. The argument and the output are JSON.
import { importBuilt, ROOT } from '../kit/checkout.mjs';
import { percentile } from '../kit/numbers.mjs';

const WARM_UP_MOVES = 12;
const MOVES = 16;

const { n, seed, beside } = JSON.parse(process.argv[2]);

/** Starts a group, and returns a function that times a move of one member. */
async function start(checkout) {
  const { GroupWorld } = await importBuilt(checkout, 'lab/virtual/group-world.js');
  const { PLATFORM } = await importBuilt(checkout, 'group/platforms/node.js');
  const { portableCipher } = await importBuilt(checkout, 'group/links/cipher.js');
  const { portableSha256 } = await importBuilt(checkout, 'base/crypto/digest.js');
  Object.assign(PLATFORM, { cipher: () => portableCipher, sha256: portableSha256 });
  const world = new GroupWorld(n, seed);
  const delays = new Map();
  world.relay = ({ from, to, packet }) => {
    if (!delays.has(from + to)) delays.set(from + to, 20 + world.prng.below(11));
    world.deliver(to, packet, delays.get(from + to));
  };
  const all = await world.startAll({ disk: 'memory' });
  const readers = all.map(({ group }) => group.ordered());
  return async (id) => {
    const before = process.cpuUsage();
    void all[id].group.broadcast('a move');
    await world.wait(Promise.all(readers.map((reader) => reader.next())));
    await world.pass(400);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1_000 / n;
  };
}

const [own, other] = [await start(ROOT), beside && (await start(beside))];
const pairs = [];
for (let move = 0; move < WARM_UP_MOVES + MOVES; move += 1)
  pairs.push([await own((5 * move) % n), await other?.((5 * move) % n)]);
const median = (of) => percentile(pairs.slice(WARM_UP_MOVES).map(of), 50);
console.log(
  JSON.stringify({
    ms: median(([ms]) => ms),
    ...(beside && { '÷ beside': median(([ms, otherMs]) => ms / otherMs) }),
  }),
);
process.exit();
