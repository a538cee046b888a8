// The messages that one table sends to its relays, and the time that it waits, in virtual time. The argument and the output are JSON.
import { deepStrictEqual } from 'node:assert';
import { bundlePlayer } from '../group/waits/bundle.mjs';
import { VirtualPages } from '../group/waits/virtual-pages.mjs';
import { ROOT } from '../kit/checkout.mjs';
import { virtualRelays } from './virtual-sockets.mjs';

const TURN_MS = 5_000;
const THINK_MS = 1_500;
const SETTLE_MS = 20_000;
const MINUTE_MS = 60_000;

const { n, seed, turns, parts, relayCount = 1, line, checkout = ROOT } = JSON.parse(process.argv[2]);
const relays = await virtualRelays(checkout);
const script = await bundlePlayer(checkout, new URL('player.mjs', import.meta.url));
const world = new VirtualPages(script, { seed, socketsOf: relays.socketsOf });
const players = Array.from({ length: n }, () => world.open().player);

async function start() {
  const [invitation] = await world.wait(players[0].invite('p0'));
  const urls = Array.from({ length: relayCount }, (_, at) => `ws://r${at}.invalid/`);
  for (const [id, player] of players.entries()) {
    await world.wait(player.enter({ invitation, relays: urls, profile: `p${id}` }));
    await world.pass(world.vary(700));
  }
  await world.wait(players[0].start(), ...players.map((player) => player.rollCall()));
  await world.pass(TURN_MS);
}

function checkAgreement(results) {
  for (const result of results) deepStrictEqual(result, results[0]);
}

/** The players move in turn. `kind` is `move`, or `die` for a move with a random result. */
async function playMoves(kind) {
  const moves = 2 * turns;
  const before = relays.messages;
  let allMs = 0;
  for (let move = 0; move < moves; move += 1) {
    const thinkMs = world.vary(THINK_MS);
    const results = await world.wait(...players.map((player) => player.move(move, thinkMs, kind === 'die')));
    checkAgreement(results.map(({ random }) => random));
    allMs += results.find(({ waitMs }) => waitMs !== undefined).waitMs;
  }
  return {
    [`messages of a ${kind}`]: (relays.messages - before) / moves,
    [`ms from a click to its ${kind}`]: allMs / moves,
  };
}

const PARTS = {
  /** It must be the first part. */
  lobby: () => ({ 'messages from the invitation to the first answers': relays.messages }),

  async turn() {
    const before = relays.messages;
    let allMs = 0;
    for (let turn = 0; turn < turns; turn += 1) {
      const startMs = world.nowMs;
      checkAgreement(await world.wait(...players.map((player) => player.turn(turn))));
      allMs += world.nowMs - startMs;
      await world.pass(Math.max(0, startMs + TURN_MS - world.nowMs));
    }
    return { 'messages of a turn': (relays.messages - before) / turns, 'ms for a turn': allMs / turns };
  },

  async traffic() {
    const { forwarded, forwardedBytes } = relays.rooms;
    const { 'messages of a turn': messages } = await PARTS.turn();
    const packets = (relays.rooms.forwarded - forwarded) / turns;
    return { messages, packets, bytes: (relays.rooms.forwardedBytes - forwardedBytes) / turns };
  },

  die: () => playMoves('die'),
  move: () => playMoves('move'),

  async idle() {
    await world.pass(SETTLE_MS);
    const before = relays.messages;
    await world.pass(2 * MINUTE_MS);
    return { 'messages of an idle member, each minute': (relays.messages - before) / (2 * n) };
  },
};

await start();
Object.assign(relays, line);
const figures = {};
for (const part of parts) Object.assign(figures, await PARTS[part]());
process.stdout.write(JSON.stringify(figures), () => process.exit());
