// Whole members on one page, which make calls of `quorumcast/secrets`. `onPhase` comes from main.mjs.
import { createMemoryRelay, generateKey, joinGroup } from 'quorumcast/group';
import { runGame } from 'quorumcast/screens';

/** Resolves for all once `count` have called, and `onPhase` has taken its reading. */
function barrierOf(count) {
  const waiting = [];
  return async (phase) => {
    const passed = new Promise((resolve) => waiting.push(resolve));
    if (waiting.length === count) {
      await globalThis.onPhase(phase);
      for (const pass of waiting.splice(0)) pass();
    }
    return passed;
  };
}

/** A call of `revealOnly` on a deck of this size. */
const testing = (size, argumentsOf) => async (_, secrets, mark) => {
  const deck = await secrets.shuffle(Array(size).keys());
  await mark('start');
  await secrets.revealOnly(...argumentsOf(deck));
};

const WORK = {
  async roles({ players }, secrets) {
    const roles = players.map((_, at) => ['seer', 'spy', 'spy'][at] ?? 'loyal');
    await secrets.dealRoles(players, roles, { knows: { spy: ['spy'], seer: ['spy'] } });
  },
  async shuffle(_, secrets, mark) {
    await mark('start');
    await secrets.shuffle(Array(52).keys());
  },
  guess: testing(52, (deck) => [deck.slice(0, 1), (card) => card === 7]),
  suit: testing(52, (deck) => [deck.slice(0, 10), (card) => (card < 13 ? card : null)]),
  booleans: testing(52, (deck) => [deck.slice(0, 10), (card) => card < 13]),
  comparison: testing(13, (deck) => [[deck.slice(0, 2)], (a, b) => Math.sign(a - b)]),
};

/** Each member has a copy of the library, as on a device of its own, so that none profits from another's decoded points. */
export async function play(count, work) {
  const keys = Array.from({ length: count }, generateKey);
  const members = Object.fromEntries(keys.map((key, at) => [`p${at}`, key.publicKey]));
  const options = {
    name: work,
    members,
    transport: createMemoryRelay(),
    payloadBytes: 3_000,
    quotaBytes: 2 ** 24,
  };
  const mark = barrierOf(count);
  async function member(key, at) {
    const { withSecrets } = await import(`/secrets.js?${at}`);
    const group = await joinGroup({ ...options, key });
    await group.random('a first round');
    await mark('start');
    const rules = withSecrets(async (_, game, secrets) => {
      await WORK[work](game, secrets, mark);
      await mark('end');
      return {};
    });
    await runGame(group, { number: 1, players: group.members }, rules, () => undefined);
  }
  await Promise.all(keys.map(member));
}
