// `commit.ts` of docs/guides/secrets.md.
import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import { managedNonce } from '@noble/ciphers/utils.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, hexToBytes, utf8ToBytes } from '@noble/hashes/utils.js';
import { expect, test } from 'vitest';
import { ask } from '../../src/group.ts';
import { rehearse } from '../../src/rehearse.ts';
import { importSample } from '../kit/samples.ts';
import { tableOf, watch } from './unanimous/table.ts';

const { commit } = await importSample('secrets', 'function commit');
const DUEL = { members: ['anna', 'ben'], group: { unanimous: true } };
const LABEL = 'commit/2 "fleet"';

/** A duel in which p01 has chosen, and p00 sees its form. */
async function awaitingClick() {
  const { world, all, victim } = await tableOf({ n: 2, options: { unanimous: true, quotaBytes: 2 ** 20 } });
  const forms = [];
  const games = all.map(({ group }, id) =>
    commit(group, 'fleet', 60_000, (choose) => Object.assign(forms, { [id]: choose })),
  );
  await world.pass(1_000);
  await world.wait(forms[1]('B2'));
  await world.pass(1_000);
  return { world, group: victim.group, games, click: () => watch(forms[0]('A1')) };
}

test.each([0, 300])(
  'a choice counts if the opponent is offline until the deadline, behind %i messages',
  async (count) => {
    const { world, group, games, click } = await awaitingClick();
    const { relay } = world;
    world.relay = () => {};
    for (let sent = 0; sent < count; sent += 1) {
      watch(group.broadcast('are you there?'));
      await world.pass(100);
    }
    click();
    await world.pass(70_000);
    world.relay = relay;
    for (const opened of await world.wait(Promise.all(games.map(async (game) => (await game).open()))))
      expect(Object.fromEntries(opened)).toEqual({ p00: 'A1', p01: 'B2' });
  },
);

test('a choice is kept if the quota has room for nothing but the answer', async () => {
  const { world, group, games, click } = await awaitingClick();
  for (let length = 2 ** 19; length >= 1; length /= 2) {
    watch(group.broadcast(new Uint8Array(length)));
    await world.pass(1_000);
  }
  await expect(world.wait(group.sendPrivate('p00', 'A1'))).rejects.toThrow('quota');
  click();
  expect((await world.wait(games[0])).own).toBe('A1');
});

test.each([
  ['an ordinary group', {}],
  ['a duel', DUEL],
])('in %s a commitment survives reloads before and after the choice', async (_, options) => {
  async function rules(group, player) {
    const isFirstRunOf = (name) => group.name === name && player.reloads === 0;
    const onChange = (choose) =>
      isFirstRunOf('ben') ? player.reload() : choose?.(`${group.name} ${player.reloads}`);
    const { own, open } = await commit(group, 'fleet', 60_000, onChange);
    if (isFirstRunOf('anna')) await player.reload();
    const opened = await open();
    expect(own).toBe(opened.get(group.name));
    return opened;
  }
  const { result } = await rehearse(rules, options);
  expect(Object.fromEntries(result)).toMatchObject({ anna: 'anna 0', ben: 'ben 1' });
});

const KEY = '01'.repeat(32);
const OTHER_KEY = '02'.repeat(32);

function boxOf(digest: string, { owner = 'ben', hashed = KEY, encrypting = KEY, json = '"B2"' }) {
  const hash = sha256(utf8ToBytes(JSON.stringify([digest, LABEL, owner, hashed])));
  const encrypted = managedNonce(xchacha20poly1305)(hexToBytes(encrypting)).encrypt(
    utf8ToBytes(json.padEnd(677)),
  );
  return bytesToHex(hash) + Buffer.from(encrypted).toString('base64');
}

test.each([
  ['a correct commitment', 'B2', {}],
  ['a key that was not fixed', undefined, { hashed: OTHER_KEY }],
  ['a key that does not decrypt', undefined, { encrypting: OTHER_KEY }],
  ['a key that is no text', undefined, { opening: null }],
  ["a commitment in another's name", undefined, { owner: 'anna' }],
  ['a commitment that is no text', undefined, { box: {} }],
  ['a value that is no text', undefined, { json: '[]' }],
  ['a value that is no JSON', undefined, { json: '"' }],
])('%s opens as %s', async (_, value, { box, opening = KEY, ...lie }) => {
  async function ben(group) {
    const say = (topic, said, sealed) =>
      ask(group, topic, { timeoutMs: 5_000, sealed, onChange: ({ answer }) => answer?.(said) });
    await say(LABEL, box ?? boxOf(group.digest, lie));
    await say('open/3 "fleet"', opening, true);
  }
  const rules = async (group) => (await commit(group, 'fleet', 5_000, (choose) => choose?.('A1'))).open();
  const { result } = await rehearse(rules, { ...DUEL, liars: { ben } });
  expect(Object.fromEntries(result)).toEqual({ anna: 'A1', ben: value });
});

test('only the members of `from` are asked, and nobody waits for the others', async () => {
  async function rules(group) {
    const onChange = (choose) => choose?.('A1');
    return (await commit(group, 'fleet', 60_000, onChange, ['anna', 'ben'])).open();
  }
  const { result, elapsedMs } = await rehearse(rules, { absent: ['dan'] });
  expect([...result.keys()]).toEqual(['anna', 'ben']);
  expect(elapsedMs).toBeLessThan(60_000);
});

test('the length of a commitment does not depend on the value', async () => {
  const values = { anna: '', ben: 'scissors ', cleo: '"ß🂡\n', dan: 'x'.repeat(675) };
  async function rules(group) {
    const [{ open }, { answers }] = await Promise.all([
      commit(group, 'fleet', 5_000, (choose) => choose?.(values[group.name])),
      ask(group, LABEL, { timeoutMs: 5_000 }),
    ]);
    expect(new Set(Array.from(answers.values(), (box) => box.length)).size).toBe(1);
    return open();
  }
  const { result } = await rehearse(rules, { group: { payloadBytes: 3_000 }, allow: ['topic-repeated'] });
  expect(Object.fromEntries(result)).toEqual(values);
});

test('the longest topic can be opened, and a refused value can be corrected', async () => {
  const refusals = new Set();
  async function onChange(choose) {
    for (const value of [{ ship: 'A1' }, 'x'.repeat(676), 'A1'])
      await choose?.(value).catch(({ name }) => refusals.add(name));
  }
  const { result, warnings } = await rehearse(async (group) =>
    (await commit(group, 't'.repeat(117), 5_000, onChange)).open(),
  );
  expect([result.get('anna'), ...refusals, ...warnings]).toEqual(['A1', 'TypeError', 'RangeError']);
});
