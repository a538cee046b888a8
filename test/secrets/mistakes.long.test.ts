// Mistakes of authors and odd answers of liars, which must neither hang a game nor blame a correct member.

import { expect, test } from 'vitest';
import { INNER } from '../../src/group/ask/inner.ts';
import { withAsk, withInner } from '../../src/lab/rehearse/copies.ts';
import { intercepting } from '../../src/lab/rehearse/liar.ts';
import { rehearse } from '../../src/rehearse.ts';
import { runGame } from '../../src/screens/game/run-game.ts';
import { withSecrets } from '../../src/secrets.ts';
import { played, stepping, table } from './kit.ts';

const deal = async (secrets) => (await secrets.reveal(await secrets.shuffle([1, 2, 3, 4]))).sort();

/** A `wrap` in which `name` changes the options of its questions of this kind. */
const changing = (name, kind, change) => (group) =>
  withAsk(group, (topic, options, ask) =>
    ask(topic, group.name === name && topic.includes(` ${kind} `) ? change(options) : options),
  );

test('an opening that cannot get enough deals is called off', async () => {
  const withheld = (options) => intercepting(options, async () => {});
  const wrap = (group) => changing('dan', 'key', withheld)(changing('cleo', 'deal', withheld)(group));
  const { outcomes, shown, elapsedMs } = await played(deal, { ...table(4), players: table(3).members, wrap });
  expect([outcomes.size, shown.get('anna').calledOffBy]).toEqual([0, ['cleo']]);
  expect(elapsedMs).toBeLessThan(130_000);
});

test('choices that differ between members make nobody a cheat', async () => {
  const cheats = [];
  const rules = (secrets, { players }, { name }) =>
    secrets.askSecretly('vote', players, {
      choices: players.filter((other) => other !== name),
      otherwise: null,
      timeoutMs: 1_000,
    });
  function person({ move, secrets }, { name }) {
    cheats.push(...(secrets?.cheats ?? []));
    return move?.answer?.(name === 'anna' ? 'ben' : 'anna');
  }
  await expect(played(rules, { ...table(2), person })).rejects.toMatchObject({ code: 'parted' });
  // A page does not compare the calls.
  const wrap = (group) => withInner(group, { rehearsal: { ...group[INNER].rehearsal, compare() {} } });
  await expect(played(rules, { ...table(2), person, wrap, withinMs: 10_000 })).rejects.toMatchObject({
    code: 'endless',
  });
  expect(cheats).toEqual([]);
});

test('a second game with the same number is refused, since it would deal the same cards', async () => {
  const play = withSecrets(async () => ({}));
  async function member(group) {
    const run = () => runGame({ ...group }, { number: 1, players: group.members }, play, () => {});
    await run();
    return run().catch(({ code, message }) => `${code}: ${message}`);
  }
  const { result } = await rehearse(member, { ...table(2), allow: ['topic-repeated'] });
  expect(result).toMatch(/^ERR_USAGE: .*has already returned its result/);
});

test('private messages lack only the own seed, which a reload still finds', async () => {
  const forged = 'secrets/1 seed of ben';
  async function member(group) {
    let cards: unknown;
    const play = withSecrets(async (_group, _game, secrets) => {
      cards = await secrets.reveal(await secrets.shuffle([1, 2, 3, 4]));
      return {};
    });
    await runGame(group, { number: 1, players: group.members }, play, () => {});
    const other = group.members.find((name) => name !== group.name);
    await group.sendPrivate(other, forged, { idempotencyKey: 'whisper' });
    for await (const { text } of group.privateMessages()) return [text(), cards];
  }
  expect((await rehearse(member, table(2))).result[0]).toBe(forged);
});

test('a group whose messages are too short for a shuffle is refused before the rules run', async () => {
  const group = { unanimous: true, payloadBytes: 2_999 };
  await expect(played(async () => {}, { ...table(2), group })).rejects.toThrow(
    'needs `payloadBytes` of at least 3000, and this group has 2999',
  );
});

test('a ballot of two choices that nobody misses is counted without a shuffle', async () => {
  const kinds = new Set();
  async function rules(secrets, { players }) {
    const { moves } = await secrets.askSecretly('vote', players, {
      choices: [true, false],
      otherwise: null,
      timeoutMs: 1_000,
    });
    return [...(await secrets.count(moves.values()))];
  }
  const person = ({ move }, { name }) => move?.answer?.(name === 'anna');
  const { outcomes } = await played(rules, {
    ...table(2),
    person,
    wrap: stepping((_, kind) => kinds.add(kind)),
  });
  expect(outcomes.get('anna')).toEqual([
    [true, 1],
    [false, 1],
  ]);
  expect(kinds).not.toContain('shuffle');
});

test.each([
  ['a fraction', (options) => intercepting(options, (length, answer) => answer(length - 0.5))],
  ['a shorter length', (options) => intercepting(options, (length, answer) => answer(length - 1))],
  ['its own time-out', ({ from, signal }) => ({ from, signal, timeoutMs: 0 })],
])('a unanimous game names a shuffler that answers with %s', async (_, change) => {
  const game = played(deal, { ...table(2), wrap: changing('ben', 'shuffle', change) });
  await expect(game).rejects.toThrow('the proofs of ben are false');
});
