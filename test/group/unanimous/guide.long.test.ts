// The duel and the ending of docs/guides/unanimous.md.
import { expect, test } from 'vitest';
import { ask } from '../../../src/group.ts';
import { rehearse } from '../../../src/rehearse.ts';
import { runs } from '../../kit/runs.ts';
import { importSample } from '../../kit/samples.ts';

const { duel } = await importSample('unanimous', 'function duel');
const { finish } = await importSample('unanimous', 'function finish');

/** anna begins, so ben wins if both always take three matches. */
const TABLE = { members: ['anna', 'ben'], group: { unanimous: true }, random: () => 0 };
const EAGER = { showMove: ({ answer }) => answer?.(3) };
const LOBBY = { leave() {}, close() {} };

const answerAfter =
  (player, ms: number, value) =>
  ({ answer }) =>
    answer && player.after(ms).then(() => answer(value));

const playing = (pageOf, timeoutMs?: number) => async (group, player) => {
  const winner = await duel(group, pageOf(group.name, player), timeoutMs);
  await finish(group, LOBBY, player.after);
  return winner;
};

test.each([
  ['anna', 'her own turn', 'ben'],
  ['ben', "anna's turn", 'anna'],
])('%s resigns in %s', async (loser, _, winner) => {
  const pageOf = (name, player) => (name === loser ? { showResign: answerAfter(player, 5_000, true) } : {});
  expect(await rehearse(playing(pageOf), TABLE)).toMatchObject({ result: winner, warnings: [] });
});

test('both have the same winner however a resignation crosses the winning move', async () => {
  const winners = new Set();
  for (const ms of [0, 100, 200, 300, 400, 500, 600, 5_000]) {
    const pageOf = (name, player) => ({
      ...EAGER,
      ...(name === 'ben' && { showResign: answerAfter(player, ms, true) }),
    });
    winners.add((await rehearse(playing(pageOf), TABLE)).result);
  }
  expect([...winners]).toEqual(['anna', 'ben']);
});

test.each([
  ['stays', 'leave'],
  ['leaves', 'close'],
  ['resigns and leaves', 'close'],
])('if the loser %s, the winner calls lobby.%s', async (what, call) => {
  const calls = new Set();
  async function rules(group, player) {
    const resigns = group.name === 'anna' && what.includes('resigns');
    const winner = await duel(group, resigns ? { showResign: ({ answer }) => answer?.(true) } : EAGER);
    if (group.name !== winner && what !== 'stays') await player.after(1_000).then(player.leave);
    await finish(group, { leave: () => calls.add('leave'), close: () => calls.add('close') }, player.after);
    return winner;
  }
  expect([(await rehearse(rules, TABLE)).result, ...calls]).toEqual(['ben', call]);
});

test('a player who outwaits every timeout neither resigns nor loses the turn', async () => {
  const pageOf = (name) => ({
    showMove: ({ topic, answer }) => (name === 'ben' && topic === 'move 2' ? undefined : answer?.(3)),
  });
  expect((await rehearse(playing(pageOf, 5_000), TABLE)).result).toBe('ben');
});

/** Takes part in the moves of these players, and in nothing else. */
async function moveAsLiar(group, players: string[], moveAt: (turn: number) => number) {
  await group.random('who begins');
  for (const [at, name] of players.entries())
    await ask(group, `move ${at + 1}`, {
      from: [name],
      timeoutMs: 5_000,
      onChange: ({ answer }) => answer?.(moveAt(at + 1)),
    });
}

test('a liar cannot pass by an invalid move', async () => {
  const anna = (group) =>
    moveAsLiar(group, ['anna', 'anna', 'ben', 'anna', 'ben'], (turn) => (turn === 1 ? 0 : 3));
  expect(
    (
      await rehearse(
        playing(() => EAGER),
        { ...TABLE, liars: { anna } },
      )
    ).result,
  ).toBe('ben');
});

test.each([10_000, undefined])(
  'duel and ending survive seeded faults, with timeoutMs %s',
  async (timeoutMs) => {
    const pageOf = (name, player) => ({
      ...EAGER,
      ...(name === 'ben' && { showResign: answerAfter(player, 4_000, true) }),
    });
    const { result } = await rehearse(playing(pageOf, timeoutMs), {
      ...TABLE,
      seeds: runs(40),
      spread: true,
    });
    expect(TABLE.members).toContain(result);
  },
);

test("the loser's conflicting entry into a standing question does not undo the result at a reload", async () => {
  async function anna(group, player) {
    await moveAsLiar(group, ['anna', 'ben', 'anna', 'ben'], () => 3);
    await player.after(1_000);
    await ask(group, 'ben resigns', { from: ['anna'], timeoutMs: 5_000 }).catch(() => player.after(60_000));
  }
  expect(
    (
      await rehearse(
        playing(() => EAGER),
        { ...TABLE, liars: { anna } },
      )
    ).result,
  ).toBe('ben');
});
