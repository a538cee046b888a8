// `hidden-dice.ts` of docs/guides/secrets.md.
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { expect, test } from 'vitest';
import { ask } from '../../src/group.ts';
import { rehearse } from '../../src/rehearse.ts';
import { importSample } from '../kit/samples.ts';

const { rollHidden } = await importSample('secrets', 'function rollHidden');
const DUEL = { members: ['anna', 'ben'], group: { unanimous: true } };
const FIVE_EACH = new Map([
  ['anna', 5],
  ['ben', 5],
]);
const KEY = '01'.repeat(32);
const DRAW = new Uint8Array(32).fill(7);

const showdown = async (group) => (await rollHidden(group, 'round 1', FIVE_EACH)).open();
const lockOf = (group, owner, key) =>
  bytesToHex(sha256(utf8ToBytes(JSON.stringify(['lock', group.digest, 'round 1', owner, key]))));

/** ben sends this lock, and later this key. */
const benWith =
  ({ lock = (group) => lockOf(group, 'ben', KEY), key = KEY }) =>
  async (group) => {
    const say = (step, said, more) =>
      ask(group, `dice/1 ${step} round 1`, {
        timeoutMs: 30_000,
        onChange: ({ answer }) => answer?.(said),
        ...more,
      });
    const { answers } = await say('lock', lock(group), { random: true });
    const from = [...answers].flatMap(([name, said]) => (typeof said === 'string' ? name : []));
    await say('open', key, { sealed: true, from });
  };

test.each([
  ['a duel', DUEL],
  ['a group of four, of which two sit out', {}],
])(
  'in %s each player sees its own dice, also after a reload, and all see them in the end',
  async (_, table) => {
    const seen = [];
    async function rules(group, player) {
      const rounds = [];
      for (const topic of ['round 1', 'round 2']) {
        const { own, holders, open } = await rollHidden(
          group,
          topic,
          new Map([
            ['anna', 20],
            ['ben', 3],
          ]),
        );
        if (group.name === 'anna' && topic === 'round 1') seen.push(own);
        if (group.name === 'anna' && player.reloads === 0) await player.reload();
        const shown = await open();
        expect([own, holders]).toEqual([shown.get(group.name), ['anna', 'ben']]);
        rounds.push(Object.fromEntries(shown));
      }
      return rounds;
    }
    // Both rounds have the same draw, so only the keys can make them differ.
    const [first, second] = (await rehearse(rules, { ...table, random: () => DRAW })).result;
    expect([first.anna.length, first.ben.length]).toEqual([20, 3]);
    expect(seen.slice(0, 2)).toEqual([first.anna, first.anna]);
    expect(second.anna).not.toEqual(first.anna);
  },
);

test('the dice of a key are those of version 1, and the draw decides them', async () => {
  const diceOf = async (draw) =>
    (await rehearse(showdown, { ...DUEL, liars: { ben: benWith({}) }, random: () => draw })).result.get(
      'ben',
    );
  expect(await diceOf(DRAW)).toEqual([2, 2, 3, 1, 6]);
  expect(await diceOf(new Uint8Array(32))).not.toEqual(await diceOf(DRAW));
});

test('nothing public decides the dice: the same run with another secret gives others', async () => {
  async function run(key: string) {
    async function rules(group) {
      const own = { ...group, secret: async () => key };
      return (await rollHidden(own, 'round 1', new Map([['anna', 40]]))).open();
    }
    return (await rehearse(rules, { ...DUEL, random: () => DRAW })).result.get('anna');
  }
  expect(await run(KEY)).not.toEqual(await run('02'.repeat(32)));
});

test.each([
  ['another key than he has fixed', { key: '02'.repeat(32) }],
  ['a key that is no text', { key: null }],
  ["a lock in anna's name", { lock: (group) => lockOf(group, 'anna', KEY) }],
  ['a lock that is no text', { lock: () => ({}) }],
])('ben shows no dice with %s', async (_, lie) => {
  const { result } = await rehearse(showdown, { ...DUEL, liars: { ben: benWith(lie) } });
  expect([...result.keys()]).toEqual(['anna']);
});

test('a round goes on without an absent player', async () => {
  expect([...(await rehearse(showdown, { absent: ['ben'] })).result.keys()]).toEqual(['anna']);
});
