// What the players of the dice template wait for, in virtual time. The argument and the output are JSON.
import { bundlePlayer } from './bundle.mjs';
import { VirtualPages } from './virtual-pages.mjs';

const MOVES = 16;
const TURNS_OF_PLAYER = 3;

const { n, seed, loss, turns, thinkMs, checkout } = JSON.parse(process.argv[2]);
const world = new VirtualPages(await bundlePlayer(checkout), { seed, loss });
const pages = Array.from({ length: n }, () => world.open());
const players = pages.map(({ player }) => player);
const [invitation] = await world.wait(players[0].invite('p0'));
const seatOf = (id) => ({ invitation, profile: `p${id}`, relay: 'ws://relay.invalid/' });
const mean = (values) => values.reduce((sum, value) => sum + value) / values.length;

async function timeOf(...promises) {
  const startMs = world.nowMs;
  await world.wait(...promises);
  return world.nowMs - startMs;
}

async function start() {
  const seatMs = [];
  for (const [id, player] of players.entries()) {
    seatMs.push(await timeOf(player.enter(seatOf(id))));
    await world.pass(world.vary(1_500));
  }
  const startMs = await timeOf(players[0].start(), ...players.map((player) => player.rollCall()));
  await world.pass(2_000);
  return { 'link to seat': mean(seatMs.slice(1)), 'start to roll call': startMs };
}

/** Each player meets each leader of the order. */
async function moves() {
  const times = [];
  for (let move = 0; move < MOVES; move += 1) {
    const sender = players[Math.floor(move / n) % n];
    times.push(await timeOf(sender.sendMove(), ...players.map((player) => player.nextMove())));
    await world.pass(world.vary(850));
  }
  return { 'an ordered move': mean(times) };
}

async function dice() {
  const waits = await world.wait(
    ...players.map((player) => player.play({ last: Math.ceil(8 / n), thinkMs })),
  );
  const meanOf = (move) => mean(waits.flatMap((each) => each[move]));
  return { 'click to die': meanOf('roll'), 'click to hold': meanOf('hold') };
}

/** From a reload until the rules have replayed all games. Writes count for five seconds more. */
async function reload() {
  const last = Math.ceil(turns / n / TURNS_OF_PLAYER);
  for (let match = 1; match <= last; match += 1) {
    await world.wait(...players.map((player) => player.play({ first: match, last: match, thinkMs: 0 })));
    if (match % 10 === 0) console.error(`${match} of ${last} games`);
  }
  await world.pass(2_000);
  const { player, counts } = world.reload(pages[1]);
  const before = process.cpuUsage();
  const replay = () => player.play({ last, thinkMs: 0 });
  const ms = await timeOf(player.enter(seatOf(1)).then(player.rollCall).then(replay));
  const { user, system } = process.cpuUsage(before);
  await world.pass(5_000);
  return {
    'kB written': counts.writtenBytes / 1_000,
    writes: counts.writes,
    'rows read': counts.rowsRead,
    'virtual ms': ms,
    'ms of processor time': (user + system) / 1_000,
  };
}

async function measure() {
  const started = await start();
  if (turns !== undefined) return reload();
  return loss > 0 ? dice() : { ...started, ...(await moves()), ...(await dice()) };
}

console.log(JSON.stringify(await measure()));
process.exit();
