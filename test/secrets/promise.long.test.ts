// What liars and curious members can and cannot do, beside forging proofs.

import { expect, test } from 'vitest';
import { withAsk } from '../../src/lab/rehearse/copies.ts';
import { rehearse } from '../../src/rehearse.ts';
import { startGame } from '../../src/screens/game/run-game.ts';
import { Cards } from '../../src/secrets/calls/cards.ts';
import { faceUp } from '../../src/secrets/crypto/box.ts';
import { Fn, G, times } from '../../src/secrets/crypto/curve.ts';
import { pointAt } from '../../src/secrets/crypto/words.ts';
import { Move } from '../../src/secrets/messages/move.ts';
import { Steps } from '../../src/secrets/steps/steps.ts';
import { playWithSecrets } from '../../src/secrets/with-secrets.ts';
import { variants } from '../kit/runs.ts';
import { played, stepping, table } from './kit.ts';

/** Plays `rules` with a kind of `Steps` for each member. ben is a liar if he has one of his own. */
async function playedWith(rules, { Kind = Steps, bens, wrap = (group) => group, move, ...options }) {
  const [outcomes, shown] = [new Map(), new Map()];
  async function play(group, game, secrets) {
    outcomes.set(group.name, await rules(secrets, game));
    return {};
  }
  const memberWith = (Own) => (real, player) =>
    startGame(
      wrap(real, player),
      { number: 1, players: real.members },
      (group, game) => playWithSecrets(group, game, play, Own),
      (progress) => shown.set(real.name, progress.secrets) && progress.move?.answer?.(move),
    ).result;
  await rehearse(memberWith(Kind), { ...options, ...(bens && { liars: { ben: memberWith(bens) } }) });
  return { outcome: outcomes.get('anna'), cheats: shown.get('anna').cheats };
}

const oneCard = async (secrets) => secrets.reveal(await secrets.shuffle([7]));

test('a liar cannot play `otherwise` without being missed', async () => {
  class Abstains extends Steps {
    make(step, choice) {
      const { kind, K, self, options } = step.message;
      if (kind !== 'move') return super.make(step, choice);
      const blank = faceUp(new Cards().faceOf(null));
      return new Move(K, self, [options[0], options[1], blank], undefined).make(this.maker(step, 2));
    }
  }
  async function rules(secrets, { players }) {
    const { moves, missed } = await secrets.askSecretly('hand', players, {
      choices: ['rock', 'paper'],
      otherwise: null,
      timeoutMs: 9_000,
    });
    return { missed, values: await secrets.reveal(moves.values()) };
  }
  const { outcome } = await playedWith(rules, { ...table(2), bens: Abstains, move: 'rock' });
  expect(outcome).toEqual({ missed: ['ben'], values: ['rock', null] });
});

test('players who hand in the same role key still get different roles', async () => {
  class Shares extends Steps {
    constructor(session) {
      const derive = (...name) =>
        name[0] === 'role key' ? new Uint8Array(64).fill(7) : session.derive(...name);
      super({ ...session, derive });
    }
  }
  const roles = new Set();
  async function rules(secrets, { players }) {
    roles.add((await secrets.dealRoles(players, ['a', 'b', 'c'])).peek().role);
  }
  await playedWith(rules, { ...table(3), Kind: Shares });
  expect([...roles].sort()).toEqual(['a', 'b', 'c']);
});

test('a copy of a role card does not tell whose it is', async () => {
  const read = new Set();
  class Curious extends Steps {
    async any(message, ...rest) {
      const valid = await super.any(message, ...rest);
      const [{ Y, boxes }] = message.parcels;
      const { group, derive } = this.session;
      if (Y === undefined || group.name !== 'ben') return valid;
      // Between two, the factors of the places 1 and 2 are 2 and −1.
      const joined = (word) =>
        times(2n, pointAt(valid.get('anna'), word)).subtract(pointAt(valid.get('ben'), word));
      const y = Fn.create(BigInt(`0x${Buffer.from(derive('own key')).reverse().toString('hex')}`));
      read.add(
        boxes[0][1]
          .add(times(y, joined(1)))
          .subtract(joined(0))
          .word.join(),
      );
      return valid;
    }
  }
  async function rules(secrets, { players }) {
    const cards = await (await secrets.dealRoles(players, ['villager', 'villager'])).cards();
    for (const pick of players) {
      const choices = new Map([['pick', cards.get(pick)]]);
      const { moves } = await secrets.askSecretly('look', ['anna'], {
        choices,
        otherwise: null,
        timeoutMs: 9_000,
      });
      await secrets.showTo([['ben', moves.get('anna')]]);
    }
  }
  await playedWith(rules, { ...table(2), Kind: Curious, move: 'pick' });
  expect([...read]).toEqual([new Cards().faceOf('villager').word.join()]);
});

test.each([19_000, 60_000])(
  'a wrong share for a player that is offline for %i ms does not stop the game',
  async (ms) => {
    class Spoils extends Steps {
      async make(step, choice) {
        const bytes = await super.make(step, choice);
        const { kind, t } = step.message;
        if (kind === 'deal') bytes[32 * (t + 3)] ^= 1;
        return bytes;
      }
      any(message, from, count) {
        return super.any(message, from, count, false);
      }
    }
    let isDone = false;
    const wrap = stepping((name, kind, player) => {
      if (name === 'cleo' && kind === 'deal' && !isDone) void player.offline(ms);
      isDone ||= name === 'cleo' && kind === 'deal';
    });
    expect(await playedWith(oneCard, { ...table(4), bens: Spoils, wrap })).toEqual({
      outcome: [7],
      cheats: ['ben'],
    });
  },
);

test.each(['never', 'after its answer'])(
  'a shuffle whose pieces come %s does not count, and the next member shuffles',
  async (when) => {
    function wrap(group) {
      if (group.name !== 'ben') return group;
      const held = [];
      const broadcast = async (...call) =>
        / shuffle \w+ \d/.test(call[1]?.idempotencyKey) ? held.push(call) : group.broadcast(...call);
      async function askFirst(topic, options, ask) {
        const result = await ask(topic, options);
        if (when !== 'never') for (const call of held.splice(0)) await group.broadcast(...call);
        return result;
      }
      return withAsk({ ...group, broadcast }, askFirst);
    }
    const rules = async (secrets) => (await secrets.reveal(await secrets.shuffle([1, 2, 3, 4]))).sort();
    expect(await playedWith(rules, { ...table(4), bens: Steps, wrap })).toEqual({
      outcome: [1, 2, 3, 4],
      cheats: ['ben'],
    });
  },
);

test.each([
  [4, 3],
  [5, 4],
  [6, 5],
  [7, 5],
  [3, 3],
])('among %i, it takes %i members to shuffle and to open', async (n, t) => {
  const [shares, shufflers] = [new Map(), new Set()];
  let K: unknown;
  class Pooling extends Steps {
    async make(step, choice) {
      const { message } = step;
      if (message.kind === 'shuffle') shufflers.add(this.session.group.name);
      K ??= message.K;
      return super.make(step, choice);
    }
    any(message, ...rest) {
      shares.set(BigInt(1 + rest[0].indexOf(message.shares.self)), message.shares.x);
      return super.any(message, ...rest);
    }
  }
  await playedWith(oneCard, { ...table(n), Kind: Pooling });
  function isSecretKnownTo(count) {
    const pooled = [...shares].slice(0, count);
    const termOf = ([own, x]) =>
      pooled.reduce(
        (all, [other]) => (other === own ? all : Fn.mul(all, Fn.div(other, Fn.create(other - own)))),
        x,
      );
    return times(
      pooled.map(termOf).reduce((a, b) => a + b),
      G,
    ).equals(K);
  }
  expect([shufflers.size, isSecretKnownTo(t - 1), isSecretKnownTo(t)]).toEqual([t, false, true]);
});

test('a member whose game fails while it shuffles is taken for no cheat, and goes on after a reload', async () => {
  let hasFailed = false;
  async function member(group, player) {
    let isShuffling = false;
    class Fails extends Steps {
      async make(step, choice) {
        if (group.name !== 'anna' || step.message.kind !== 'shuffle' || hasFailed)
          return super.make(step, choice);
        isShuffling = true;
        this.session.host.show({});
        await player.after(10);
        return super.make(step, choice);
      }
    }
    const rules = (_, __, secrets) => secrets.shuffle([1, 2, 3, 4]).then(() => ({}));
    const play = (...given) => playWithSecrets(...given, rules, Fails);
    const { result } = startGame(group, { number: 1, players: group.members }, play, () => {
      hasFailed ||= isShuffling;
      if (isShuffling) throw new Error('a bug in the board');
    });
    return result.catch((error) =>
      isShuffling ? player.after(5_000).then(player.reload) : Promise.reject(error),
    );
  }
  expect([(await rehearse(member, table(2))).result, hasFailed]).toEqual([{}, true]);
});

test('a reload checks no shuffle again', async () => {
  const counts = [];
  class Counting extends Steps {
    count = counts[counts.push({ checks: 0 }) - 1];
    isValid(step, sender, bytes) {
      const { message } = step;
      const check = (...all) => {
        this.count.checks += Number(message.kind === 'shuffle');
        return message.check(...all);
      };
      return super.isValid(
        { ...step, message: { words: message.words, mayBeShorter: message.mayBeShorter, check } },
        sender,
        bytes,
      );
    }
  }
  async function rules(secrets) {
    for (let deal = 0; deal < 3; deal += 1)
      await secrets.reveal((await secrets.shuffle(Array(24).keys())).slice(0, 1));
  }
  await playedWith(rules, { ...table(2), Kind: Counting });
  expect(counts.map(({ checks }) => checks)).toEqual([3, 3, 0]);
});

test('every order of three cards comes up', async () => {
  async function rules(secrets) {
    const orders = new Set();
    for (let deal = 0; deal < 60 && orders.size < 6; deal += 1)
      orders.add(`${await secrets.reveal(await secrets.shuffle([1, 2, 3]))}`);
    return orders.size;
  }
  expect((await played(rules, table(2))).outcomes.get('anna')).toBe(6);
});

test.each(
  variants([
    [4, 50_000],
    [12, 300_000],
  ]),
)('among %i, shuffling 52 cards and showing four to each takes under %i bytes of quota', async (n, bytes) => {
  async function rules(secrets, { players }, group) {
    const before = group.status().quota.leftBytes;
    const deck = await secrets.shuffle(Array(52).keys());
    await secrets.showTo(players.map((player) => [player, deck.splice(0, 4)]));
    return before - group.status().quota.leftBytes;
  }
  const { outcomes } = await played(rules, table(n));
  expect(Math.max(...outcomes.values())).toBeLessThan(bytes);
});
