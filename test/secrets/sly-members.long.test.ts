// Liars whose messages are all valid.
import { expect, test } from 'vitest';
import { rehearse } from '../../src/rehearse.ts';
import { runGame } from '../../src/screens/game/run-game.ts';
import { Fn } from '../../src/secrets/crypto/curve.ts';
import { Steps } from '../../src/secrets/steps/steps.ts';
import { playWithSecrets } from '../../src/secrets/with-secrets.ts';
import { played, table } from './kit.ts';

const hex = (bytes) => Buffer.from(bytes).toString('hex');

// With a quota, a liar can keep its own messages out of the order, by a mark of a later round.
test('a share that is delivered but never ordered holds up neither the end of a game, nor a reader of the order', async () => {
  const blocked = new Set();
  const sharers = new Set();
  const wrap = (group, player) => ({
    ...group,
    player,
    broadcast(payload, options) {
      if (options?.idempotencyKey?.split(' ')[3] === 'open') {
        sharers.add(group.name);
        if (group.name === 'dan') blocked.add(hex(payload));
      }
      return group.broadcast(payload, options);
    },
    async *ordered(options) {
      for await (const message of group.ordered(options))
        if (!blocked.has(hex(message.payload))) yield message;
    },
  });
  async function rules(secrets, _, { name, player }) {
    const deck = await secrets.shuffle([1, 2]);
    // By then the shares of the other three are delivered.
    if (name === 'cleo') await player.after(5_000);
    return (await secrets.reveal(deck)).toSorted();
  }
  const { outcomes } = await played(rules, { ...table(4), wrap });
  expect([...outcomes.values()]).toEqual(Array(4).fill([1, 2]));
  expect(sharers.size).toBe(4);
});

test.each([0n, 1n, -1n])('a member whose scalars and nonces are all %s changes no result', async (chosen) => {
  class Choosing extends Steps {
    maker(step, choice) {
      const maker = super.maker(step, choice);
      const chooses = this.session.group.name === 'ben' && step.message.kind !== 'deal';
      return chooses ? { ...maker, scalar: () => Fn.create(chosen) } : maker;
    }
  }
  const outcomes = new Map();
  async function rules({ name }, _, secrets) {
    const deck = await secrets.shuffle([0, 1, 2]);
    const [card, other] = deck;
    const found = [
      await secrets.revealOnly([card, card], (value) => value === 1),
      await secrets.revealOnly([[card, card]], (a, b) => a + b === 2),
      await secrets.revealOnly([[card, other]], (a, b) => a > b),
    ];
    const [a, b] = await secrets.reveal(deck);
    outcomes.set(name, [found, [[a === 1, a === 1], [a === 1], [a > b]]]);
    return {};
  }
  const play = (group, game) => playWithSecrets(group, game, rules, Choosing);
  await rehearse((group) => runGame(group, { number: 1, players: group.members }, play, () => {}), table(2));
  expect(outcomes.size).toBe(2);
  for (const [found, expected] of outcomes.values()) expect(found).toEqual(expected);
});
