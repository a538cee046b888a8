// The time from the start of a game of five to its first move. Members are 25 ms apart in virtual time, which also advances by the
// processor time that each takes here to make and check its messages.

import { randomBytes } from 'node:crypto';
import { withInner } from '../../dist/lab/rehearse/copies.js';
import { GroupWorld } from '../../dist/lab/virtual/group-world.js';
import { runGame } from '../../dist/screens/game/run-game.js';
import { load } from '../../dist/secrets/crypto/sodium.js';
import { Steps } from '../../dist/secrets/steps/steps.js';
import { playWithSecrets } from '../../dist/secrets/with-secrets.js';

const DELAY_MS = 25;

export const OPENINGS = {
  async 'a word for all but a spy'({ players }, secrets) {
    const [word] = await secrets.shuffle(Array(30).keys());
    const cards = await secrets.shuffle(players.map((_, at) => (at === 0 ? 'spy' : word)));
    await secrets.showTo(players.map((player, at) => [player, cards[at]]));
  },
  async 'five roles'({ players }, secrets) {
    await secrets.dealRoles(players, ['seer', 'spy', 'spy', 'loyal', 'loyal'], {
      knows: { spy: ['spy'], seer: ['spy'] },
    });
  },
};

const processorMs = () => Object.values(process.cpuUsage()).reduce((a, b) => a + b) / 1_000;

/** Returns a function that plays an opening with a seed, and resolves to the seconds until the last member could ask for a move. */
export async function firstMoveTimer() {
  await load();

  return async (opening, seed) => {
    const world = new GroupWorld(5, seed);
    world.relay = ({ to, packet }) => world.deliver(to, packet, DELAY_MS);
    let queue = Promise.resolve();
    /** Members take turns, so that each is charged only its own time. */
    async function charged(work) {
      queue = queue.then(async () => {
        const before = processorMs();
        return { result: await work(), ms: processorMs() - before };
      });
      const { result, ms } = await queue;
      await new Promise((resolve) => world.after(Math.round(ms), resolve));
      return result;
    }
    class Charged extends Steps {
      next(message) {
        const { kind, statement, words, mayBeShorter } = message;
        const [make, check] = ['make', 'check'].map(
          (name) =>
            (...given) =>
              charged(() => message[name](...given)),
        );
        return super.next({ kind, statement, words, mayBeShorter, make, check });
      }
    }
    const rehearsed = {
      randomBytes: () => randomBytes(32),
      orderOf() {},
      compare() {},
      watch: ({ start }) => start(),
    };
    const rules = (_, game, secrets) => OPENINGS[opening](game, secrets).then(() => ({}));
    const members = await world.startAll({ payloadBytes: 3_000, quotaBytes: 2 ** 24 });
    const startMs = world.nowMs;
    const games = members.map(({ group }) =>
      runGame(
        withInner(group, { rehearsal: rehearsed }),
        { number: 1, players: group.members },
        (...given) => playWithSecrets(...given, rules, Charged),
        () => undefined,
      ),
    );
    await world.wait(Promise.all(games));
    return (world.nowMs - startMs) / 1_000;
  };
}
