// What `assertSame` adds to a turn of the dice template, in virtual time with one-way delays of 20 to 30 ms. A turn is one roll and a
// hold, both chosen at once. The argument and the output are JSON.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { importBuilt, ROOT } from '../kit/checkout.mjs';

const { n, seed, isChecked } = JSON.parse(process.argv[2]);
const library = pathToFileURL(join(ROOT, 'dist/group.js')).href;
const { outputFiles } = await build({
  entryPoints: [join(ROOT, 'template-group/game.ts')],
  alias: { 'quorumcast/group': library },
  external: [library],
  bundle: true,
  format: 'esm',
  write: false,
});
const { playDice, TURNS } = await import(`data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`);
const { withAsk } = await importBuilt(ROOT, 'lab/rehearse/copies.js');
const { runGame } = await importBuilt(ROOT, 'screens/game/run-game.js');
const { GroupWorld } = await importBuilt(ROOT, 'lab/virtual/group-world.js');

const world = new GroupWorld(n, seed);
const delays = new Map(
  world.names.flatMap((from) => world.names.map((to) => [from + to, 20 + world.prng.below(11)])),
);
world.relay = ({ from, to, packet }) => world.deliver(to, packet, delays.get(from + to));
const members = await world.startAll({
  disk: 'memory',
  unanimous: n < 4,
  payloadBytes: 3_000,
  quotaBytes: 2 ** 24,
});
await world.pass(2_000);

/** The draws are real, but count as sixes, so that all turns have the same length. */
const SIX = Uint8Array.from({ length: 32 }, (_, at) => (at === 3 ? 6 : 0));
const players = world.names.slice(0, 4);

function play({ group }) {
  const rollSix = async (topic, options, ask) => ({ ...(await ask(topic, options)), random: SIX });
  const gather = isChecked ? group.gather : async () => ({ contributions: [] });
  const person = ({ view, move }) => move?.answer?.(view.turn.pot === 0 ? 'roll' : 'hold');
  return runGame(withAsk({ ...group, gather }, rollSix), { number: 1, players }, playDice, person);
}

const leftBytes = () => members[0].group.status().quota.leftBytes;
const [startMs, bytesBefore, turns] = [world.nowMs, leftBytes(), TURNS * players.length];
const [{ scores }] = await world.wait(Promise.all(members.map(play)), 600_000);
if ([...scores.values()].some((score) => score !== 6 * TURNS)) throw new Error('a player has missed a move');
console.log(
  JSON.stringify({
    ms: (world.nowMs - startMs) / turns,
    'kB of quota': (bytesBefore - leftBytes()) / turns / 1_000,
  }),
);
process.exit();
