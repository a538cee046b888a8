import { expect, test } from 'vitest';
import { encode, split } from '../../../../examples/cards/lib/crypto/curve.ts';
import { read } from '../../../../examples/cards/lib/crypto/deck.ts';
import { computeHere } from '../../../../examples/cards/lib/jobs.ts';
import { variants } from '../../../kit/runs.ts';
import { CHOICES, deal, jobsOf, seatAll, secretOf, vote, votesIn } from './table.ts';

async function seatVoters(n: number) {
  const table = await seatAll(n);
  await table.all((seat) => seat.open());
  return table;
}

test('all votes count although the relay holds one back, and only shuffled votes are opened', async () => {
  const { seats, all, silence, world } = await seatVoters(4);
  silence(seats[3], 10_000);
  for (const result of await all((seat) => vote(seat, 'acab'[seat.id])))
    expect([votesIn(result), result.voters, result.spoilt]).toEqual(['aabc', world.names, 0]);

  const [correct, ...others] = seats;
  const cast = encode(...seats.map((seat) => jobsOf(seat, 'castVote')[0].result.subarray(0, 64)));
  const pooled = others.map(secretOf).reduce((a, b) => a + b);
  expect(read(cast, pooled)).toEqual([-1, -1, -1, -1]);
  expect(read(cast, pooled + secretOf(correct))).toEqual([0, 2, 0, 1]);
  for (const seat of seats) expect(jobsOf(seat, 'shuffle')).toHaveLength(1);
  const opened = jobsOf(correct, 'giveShares').flatMap(({ args }) => split(args[2], 32));
  expect(new Set([...opened, ...split(cast, 32)].map(String)).size).toBe(16);
});

test('a wrong choice can be corrected, only the first vote counts, own stays undefined, and a topic is used once', async () => {
  const { seats, all, world } = await seatVoters(3);
  const questions = [];
  const ballots = seats.map((seat) =>
    vote(seat, 'a', seat.id === 0 && { onChange: (question) => questions.push(question) }),
  );
  await world.until(() => questions.at(-1)?.answer);
  const { answer } = questions.at(-1);
  await expect(answer('z')).rejects.toThrow(/none of the choices/);
  await all((choice) => answer(choice), ['b', 'c', 'c']);
  expect(votesIn(await world.wait(ballots[1]))).toBe('aab');
  for (const question of questions) expect(question).toMatchObject({ topic: 'vote', own: undefined });
  await expect(vote(seats[0], 'a')).rejects.toThrow(/has been used/);
  for (const choices of [[], ['a', 'a'], [1], 'ab', undefined])
    await expect(vote(seats[0], 'a', { choices })).rejects.toThrow(/different texts/);
});

test('if one member does not vote, nothing is opened', async () => {
  const { seats, all } = await seatVoters(3);
  const [result] = await all((seat) => vote(seat, 'ab'[seat.id]));
  expect(result).toEqual({ voters: ['p00', 'p01'], counts: undefined, spoilt: 0 });
  expect(jobsOf(seats[0], 'giveShares')).toEqual([]);
});

test('votes for something else are reported as spoilt', async () => {
  const { seats, all } = await seatVoters(3);
  seats[1].lies.castVote = (context, keys) => computeHere('castVote', context, keys, CHOICES.length);
  seats[2].lies.castVote = (context, keys) => computeHere('castVote', context, keys, 1_000);
  const [result] = await all((seat) => vote(seat, 'a'));
  expect([votesIn(result), result.spoilt]).toEqual(['a', 2]);
});

test.each(
  variants(
    [
      ['vote', 'is refused'],
      ['card', 'is refused'],
      ['vote', 'would open without the check'],
      ['card', 'would open without the check'],
    ],
    2,
  ),
)("another's %s, cast as a vote, %s", async (kind, fate) => {
  const { seats, all, after } = await seatAll(3);
  const [victim, , liar] = seats;
  await all(deal);
  if (fate !== 'is refused') for (const seat of seats) seat.lies.checkVote = () => true;
  liar.lies.castVote = async (...args) => {
    await after(1_000);
    if (kind === 'vote') return jobsOf(victim, 'castVote')[0].result;
    return encode(
      jobsOf(liar, 'shuffle')[0].result.subarray(0, 64),
      (await computeHere('castVote', ...args)).subarray(64),
    );
  };
  const [result] = await all((seat) => vote(seat, seat === liar ? 'a' : 'd'));
  const stolen = kind === 'vote' ? 'd' : CHOICES[victim.value];
  expect(votesIn(result)).toBe(fate === 'is refused' ? undefined : `${stolen}dd`);
});
