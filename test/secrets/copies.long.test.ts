// Two copies of the package in one program, as when a game's library brings its own.
import { createRequire } from 'node:module';
import { describe, expect, onTestFinished, test } from 'vitest';
import { patchedCopy } from '../../scripts/lab/patched-copy.mjs';
import { buildOf } from '../released/checkout.mjs';
import { RELEASES } from '../released/releases.mjs';
import { ANY_MOVE } from '../screens/game/early/page.ts';

const MODULES = [
  'group.js',
  'rehearse.js',
  'screens/game/run-game.js',
  'secrets.js',
  'lab/virtual/group-world.js',
];
const REFUSAL = {
  code: 'ERR_USAGE',
  message: expect.stringContaining('comes from another release of quorumcast'),
};
const LATER = { file: 'group/ask/inner.js', find: 'INNER_VERSION = ', replace: 'INNER_VERSION = 1 + ' };

const RELEASED = await buildOf(RELEASES.find(({ version }) => version === '0.14.0').commit);

const libraryOf = async (load) => Object.assign({}, ...(await Promise.all(MODULES.map(load))));

async function copy(...patches) {
  const { load, remove } = patchedCopy(patches);
  onTestFinished(remove);
  // Virtual time would not wait for it.
  await (await load('secrets/crypto/sodium.js')).load();
  return libraryOf(load);
}

/** A game with a move, a comparison and a secret. Each layer comes from the copy that is named for it. */
async function play({ group, game, secrets }) {
  const world = new group.GroupWorld(4, 1);
  const members = await world.startAll({ quotaBytes: 2 ** 22 });
  onTestFinished(() => {
    for (const member of members) member.kill();
  });
  const rules = secrets.withSecrets(async (_, { askMove, compare }, { reveal, shuffle }) => {
    const { move } = await askMove('turn', 'p00', { schema: ANY_MOVE, timeoutMs: 60_000 });
    const cards = await reveal(await shuffle([1, 2]));
    await compare('cards', cards);
    return { scores: new Map([['p00', move + cards[0] + cards[1]]]) };
  });
  const about = { number: 1, players: world.names };
  const games = members.map((one) => game.runGame(one.group, about, rules, ({ move }) => move?.answer?.(4)));
  return (await world.wait(Promise.all(games))).map(({ scores }) => scores.get('p00'));
}

test('groups, games and secrets from three copies of this release play together', async () => {
  const [group, game, secrets] = [await copy(), await copy(), await copy()];
  expect(new Set([group, game, secrets].map(({ ask }) => ask)).size).toBe(3);
  expect(await play({ group, game, secrets })).toEqual([7, 7, 7, 7]);
});

test('a rehearsal chooses the deal of secrets from another copy', async () => {
  const [{ rehearse }, { runGame, withSecrets }] = [await copy(), await copy()];
  const decks = [];
  const rules = withSecrets(async (_group, _game, { reveal, shuffle }) => {
    decks.push((await reveal(await shuffle([...'abcdefgh']))).join(''));
    return {};
  });
  const member = (group) => runGame(group, { number: 1, players: group.members }, rules, () => {});
  await rehearse(member, { members: ['anna', 'ben'], group: { unanimous: true }, shuffle: () => [] });
  expect(new Set(decks)).toEqual(new Set(['abcdefgh']));
});

describe.each([
  ['0.14.0', () => libraryOf((path) => createRequire(`${RELEASED}/`)(`./dist/${path}`))],
  ['a later release', () => copy(LATER)],
])('beside %s', (_, load) => {
  test.each(['group', 'game', 'secrets'])('a game is refused if its %s is the odd one', async (layer) => {
    const [own, other] = [await copy(), await load()];
    for (const [most, odd] of [
      [own, other],
      [other, own],
    ])
      await expect(play({ group: most, game: most, secrets: most, [layer]: odd })).rejects.toMatchObject(
        REFUSAL,
      );
  });

  test('`ask` is refused, and `assertSame` works', async () => {
    const [own, other] = [await copy(), await load()];
    for (const [maker, caller] of [
      [own, other],
      [other, own],
    ]) {
      const world = new maker.GroupWorld(1, 1);
      const { group, kill } = await world.start(0, { unanimous: true });
      await expect(caller.ask(group, 'a', { timeoutMs: 1 })).rejects.toMatchObject(REFUSAL);
      await world.wait(caller.assertSame(group, 'a', 1));
      kill();
    }
  });
});
