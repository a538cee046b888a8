// What `revealOnly` gives, what its messages show, and whom it waits for.
import { expect, test } from 'vitest';
import { Prng } from '../../src/base/prng.ts';
import { rehearse } from '../../src/rehearse.ts';
import { runGame } from '../../src/screens/game/run-game.ts';
import { Cards } from '../../src/secrets/calls/cards.ts';
import { times } from '../../src/secrets/crypto/curve.ts';
import { pointAt } from '../../src/secrets/crypto/words.ts';
import { Steps } from '../../src/secrets/steps/steps.ts';
import { playWithSecrets } from '../../src/secrets/with-secrets.ts';
import { withSecrets } from '../../src/secrets.ts';
import { runs, variants } from '../kit/runs.ts';
import { played, stepping, table, testCards } from './kit.ts';

const range = (length) => [...Array(length).keys()];
const VALUES = [1, '1', true, 'true', null, 'null', Number.NaN, 0, ''];

test.each(variants([2, 4, 7]))(
  'random rules give what they give for the open values, among %i',
  async (n) => {
    async function rules(secrets) {
      const prng = new Prng(n);
      for (const _ of range(runs(n === 2 ? 60 : 6))) {
        const values = range(2 + prng.below(3)).map(() => prng.pick(VALUES));
        const deck = await secrets.shuffle(values);
        const [width, results] = [1 + prng.below(2), new Map()];
        const items = range(1 + prng.below(3)).map(() => range(width).map(() => prng.pick(deck)));
        const allowed = VALUES.slice(prng.below(VALUES.length - 1));
        function rule(...given) {
          const key = given.map((value) => `${typeof value} ${value}`).join();
          if (!results.has(key)) results.set(key, prng.pick(allowed));
          return results.get(key);
        }
        const found = await secrets.revealOnly(items, rule);
        await secrets.reveal(deck);
        expect(found).toEqual(items.map((item) => rule(...item.map((secret) => secret.peek()))));
      }
    }
    expect((await played(rules, table(n))).outcomes.size).toBe(n);
  },
);

test.each([
  ['with a shuffle', 33, (card) => card < 8],
  ['without one', 70, (card) => card],
])('more items than one batch holds get their results, %s', async (_, count, rule) => {
  async function rules(secrets) {
    const deck = await secrets.shuffle(range(16));
    const items = range(count).map((at) => deck[at % 15]);
    const found = await secrets.revealOnly(items, rule);
    await secrets.reveal(deck);
    expect(found).toEqual(items.map((item) => rule(item.peek())));
  }
  expect((await played(rules, table(2))).outcomes.size).toBe(2);
});

test('it tests secret moves, missed ones and role cards', async () => {
  async function rules(secrets, { players }) {
    const roles = await (await secrets.dealRoles(players, ['wolf', 'seer'])).cards();
    const options = { choices: ['bite', 'look'], otherwise: null, timeoutMs: 1_000 };
    const { moves } = await secrets.askSecretly('night', players, options);
    const pairs = players.map((player) => [roles.get(player), moves.get(player)]);
    return [
      await secrets.revealOnly(moves.values(), (move) => move === null),
      await secrets.revealOnly(pairs, (role, move) => role === 'wolf' && move === 'bite'),
    ];
  }
  const person = ({ move }, { name }) => name === 'anna' && move?.answer?.('bite');
  const { outcomes } = await played(rules, {
    ...table(4),
    players: ['anna', 'ben'],
    person,
    shuffle: () => [],
  });
  expect(outcomes.get('ben')).toEqual([
    [false, true],
    [true, false],
  ]);
});

/** What anybody who reads a duel can compute for each blinding: the `faces` of its statement, and the points that are `opened` next. */
async function overheard(rules) {
  const heard = [];
  class Listening extends Steps {
    first(message, ...rest) {
      if (this.session.group.name === 'ben') heard.push({ faces: message.faces });
      return super.first(message, ...rest);
    }
    async any(message, ...rest) {
      const valid = await super.any(message, ...rest);
      // Between two, the factors of the places 1 and 2 are 2 and −1.
      const share = (word) =>
        times(2n, pointAt(valid.get('anna'), word)).subtract(pointAt(valid.get('ben'), word));
      if (this.session.group.name === 'ben')
        heard.at(-1).opened = message.parcels[0].boxes.map(([, B], word) =>
          B.subtract(share(word)).word.join(),
        );
      return valid;
    }
  }
  const play = (group, game) =>
    playWithSecrets(group, game, (...given) => rules(given[2]).then(() => ({})), Listening);
  await rehearse((group) => runGame(group, { number: 1, players: group.members }, play, () => {}), {
    ...table(2),
    shuffle: () => [],
  });
  return heard;
}

const cards = new Cards();
const FACES = range(20).map((value) => cards.faceOf(value).word.join());

test('each box has its own scalar, so equal cards do not look alike', async () => {
  const heard = await overheard(async (secrets) => {
    const [one, same] = await secrets.shuffle([0, 0, 1, 2]);
    for (const _ of range(2)) await secrets.revealOnly([one, one, same], (card) => card === 2);
    await secrets.revealOnly(Array(2).fill([one, same]), (a, b) => a + b === 4);
  });
  const opened = heard.flatMap((step) => step.opened);
  expect(new Set(opened).size).toBe(8);
  expect(opened.filter((point) => FACES.includes(point))).toEqual([]);
});

test('only single faces share a scalar, and never their sums', async () => {
  const [single, pair] = await overheard(async (secrets) => {
    const [a, b] = await secrets.shuffle([0, 1, 2]);
    await secrets.revealOnly([a], (card) => card);
    await secrets.revealOnly([[a, b]], (one, other) => (one + other === 1 ? one : null));
  });
  expect(single.faces.map((face) => face.word.join())).toEqual([FACES[1], FACES[2]]);
  expect([pair.faces, pair.opened.length]).toEqual([[], 2]);
});

test('the place of an opened label does not tell which case has given the result', async () => {
  const heard = await overheard(async (secrets) => {
    const [card] = await secrets.shuffle(range(5));
    for (const _ of range(8)) await secrets.revealOnly([card], (value) => value < 2);
  });
  const places = heard.map(({ opened }) => opened.indexOf(FACES[1]));
  expect(new Set(places)).toEqual(new Set([0, 1]));
});

async function guess(secrets) {
  const deck = await secrets.shuffle([1, 2]);
  return (await secrets.revealOnly(deck, (card) => card === 1)).toSorted();
}

test.each([
  [['ben'], false],
  [['ben', 'cleo'], true],
])('among four it needs three blindings: with %j a minute late, waiting is %s', async (late, waits) => {
  const firstAt = {};
  const wrap = stepping((name, kind, player) => {
    firstAt[kind] ??= player.now();
    return kind === 'blind' && late.includes(name) ? player.after(60_000) : undefined;
  });
  const { outcomes } = await played(guess, { ...table(4), wrap });
  expect(outcomes.get('anna')).toEqual([false, true]);
  expect(firstAt.open - firstAt.blind >= 60_000).toBe(waits);
});

test('after a reload, a member takes the same blindings as the others', async () => {
  const wrap = (group, player) => ({ ...group, player });
  async function rules(secrets, _, { name, player }) {
    const found = await guess(secrets);
    await player.after(1_000);
    if (name === 'dan' && player.reloads === 0) await player.reload();
    return found;
  }
  const { outcomes } = await played(rules, { ...table(4), wrap });
  expect(outcomes.get('dan')).toEqual([false, true]);
});

test('a reload before each step changes no result', async () => {
  const kinds = new Set();
  const wrap = stepping((name, kind, player) => name === 'ben' && kinds.add(kind) && player.reload());
  const { outcomes } = await played(testCards, { ...table(2), wrap });
  expect(outcomes.get('ben')).toEqual(outcomes.get('anna'));
  expect(kinds).toContain('blind');
});

test('the screens allow a slow page the time for a long blinding', async () => {
  async function rules(secrets) {
    const [card] = await secrets.shuffle(range(4));
    await secrets.revealOnly(Array(20).fill(card), (value) => value);
  }
  // Each of the 20 boxes has five products and a proof of two words.
  expect((await played(rules, table(2))).shown.get('anna').computingMs).toBe(20 * 7 * 32);
});

test('with seeds, the built-in liar changes no result', async () => {
  async function member(group) {
    let found: unknown;
    const play = withSecrets(async (_, __, secrets) => {
      found = await guess(secrets);
      return {};
    });
    await runGame(group, { number: 1, players: group.members }, play, () => {});
    return found;
  }
  const { reach } = await rehearse(member, { ...table(4), seeds: Math.max(3, runs(12)) });
  expect(new Set(reach.runs.map(({ result }) => `${result}`))).toEqual(new Set(['false,true']));
});
