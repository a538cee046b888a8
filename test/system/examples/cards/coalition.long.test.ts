// Liars that pool their keys and all that they receive, against one correct player or two correct voters.
import { expect, test } from 'vitest';
import {
  decodePoints,
  encode,
  G,
  range,
  split,
  sum,
  times,
} from '../../../../examples/cards/lib/crypto/curve.ts';
import { decodeDeck, faceUp, read } from '../../../../examples/cards/lib/crypto/deck.ts';
import { permute, proveShuffle } from '../../../../examples/cards/lib/crypto/shuffle.ts';
import { computeHere } from '../../../../examples/cards/lib/jobs.ts';
import { variants } from '../../../kit/runs.ts';
import { CHOICES, jobsOf, seatAll, votesIn } from './table.ts';

const shuffleWith = (witnessOf) => (context, keys, deck) => {
  const K = sum(decodePoints(keys));
  return proveShuffle(context, K, deck, witnessOf(K, deck));
};

function unchanged(_K, deck) {
  const from = range(deck.length / 64);
  return { from, masks: from.map(() => 0n), output: decodeDeck(deck) };
}

/**
 * Two liars, whose keys cancel each other. They leave every deck as it is, and accept every message.
 * `heard(kind)` has what the correct members have sent in such steps.
 */
async function seatCoalition(n: number, liarIds: number[]) {
  const table = await seatAll(n);
  const liars = liarIds.map((id) => table.seats[id]);
  const correct = table.seats.filter((seat) => !liars.includes(seat));
  for (const [at, liar] of liars.entries()) {
    const x = [5n, -5n][at];
    liar.lies = {
      announceKey: (context) => computeHere('announceKey', context, x),
      giveShares: (context, _, deck) => computeHere('giveShares', context, x, deck),
      shuffle: shuffleWith(unchanged),
      checkShuffle: () => true,
      checkShares: () => true,
      checkVote: () => true,
    };
  }
  const { group } = liars[0];
  const rounds = [];
  async function gather(topic, ...rest) {
    const result = await group.gather(topic, ...rest);
    rounds.push({ topic, ...result });
    return result;
  }
  liars[0].group = { ...group, gather };
  const heard = (kind) =>
    rounds
      .filter(({ topic }) => topic.includes(kind))
      .flatMap(({ contributions }) => contributions)
      .filter(({ sender, payload }) => !liarIds.includes(sender) && payload.length > 0)
      .map(({ payload }) => payload);
  await table.all((seat) => seat.open());
  return { ...table, liars, correct, heard };
}

const cardsIn = (shuffle) => split(shuffle.subarray(0, (shuffle.length - 160) / 3), 64);

function castBallot({ cards }, topic, choice) {
  const onChange = ({ answer }) => void answer?.(choice);
  return cards.ballot(topic, { choices: CHOICES, timeoutMs: 5_000, onChange });
}

test.each(
  variants([
    [0, 2],
    [1, 2],
    [0, 1],
  ]),
)(
  'liars at seats %i and %i try every share on every card, and read only those that the rules give them',
  async (...ids) => {
    const { all, outcomes, start, liars, correct, heard } = await seatCoalition(3, ids);
    const [victim] = correct;
    async function rules({ cards }) {
      const [kept, passed, open, ...stock] = await cards.deck('deck', range(5));
      const hand = await cards.show([kept, passed], victim.name);
      await cards.show(await cards.shuffle('pass', [passed]), liars[0].name);
      const [middle] = await cards.reveal([open]);
      await cards.show(await cards.shuffle('again', [kept, ...stock]), victim.name);
      return { hand, middle };
    }
    // The victim begins alone and reloads, so it enters the first shuffle twice.
    await outcomes(rules, [victim]);
    victim.kill();
    await all((seat) => seat.open(), [await start(victim)]);
    const { hand, middle } = (await all(rules))[victim.id];

    const cards = heard('shuffle').flatMap(cardsIn);
    const shares = heard('share').flatMap((message) => decodePoints(message.subarray(0, -64)));
    expect([cards.length, shares.length]).toEqual([9, 2]);
    const tries = cards.map(decodePoints).flatMap(([A, B]) => shares.map((D) => encode(A, B.subtract(D))));
    expect(read(encode(...cards, ...tries), 0n).filter((value) => value >= 0)).toEqual([middle, hand[1]]);
    // Equal masks would keep the differences between the cards of a new deck.
    expect(new Set(split(encode(...cards), 32).map(String)).size).toBe(18);
  },
);

const altering = (alter) =>
  shuffleWith((K, deck) => {
    const witness = unchanged(K, deck);
    alter(witness.output.A, witness.output.B);
    return witness;
  });
const copyFirst = altering((...lists) => lists.map((list) => list.fill(list[0], 1, 2)));
const markSecond = altering((_, B) => B.fill(B[1].add(times(100n, G)), 1, 2));

test.each(
  variants(
    [
      ['marks a card before the correct shuffle', 0, () => markSecond],
      ['skips the correct shuffle', 1, () => shuffleWith((K) => permute(K, faceUp([0, 1])))],
      ["copies the victim's card into its own hand", 1, () => copyFirst],
      ['repeats its true shuffle of an equal deck', 0, (earlier) => () => earlier],
      [
        "hands in the last deck's cards",
        1,
        (earlier) => shuffleWith((K) => permute(K, earlier.subarray(0, 128))),
      ],
    ],
    2,
  ),
)('a liar that %s is named, and gets no share', async (_, at, lieOf) => {
  const { all, outcomes, liars, correct } = await seatCoalition(3, [0, 2]);
  const liar = liars[at];
  await all(({ cards }) => cards.deck('first', [0, 1]));
  liar.lies.shuffle = lieOf(jobsOf(liar, 'shuffle')[0].result);
  const [, error] = await outcomes(({ cards }) => cards.deck('second', [0, 1]).then(cards.reveal));
  expect(error).toMatchObject({ cheat: liar.name, kind: 'shuffle' });
  expect(jobsOf(correct[0], 'giveShares')).toEqual([]);
});

test('where a vote is opened does not tell which of two correct members has cast it', async () => {
  const { all, liars, heard } = await seatCoalition(4, [0, 3]);
  const orders = new Set();
  for (let number = 0; orders.size < 2 && number < 30; number += 1) {
    const [, result] = await all((seat) => castBallot(seat, `${number}`, 'cabd'[seat.id]));
    expect(votesIn(result)).toBe('abcd');
    const opened = jobsOf(liars[0], 'read').at(-1).result;
    orders.add(opened.indexOf(0) < opened.indexOf(1));
  }
  expect(orders.size).toBe(2);

  // Nor do the votes' lengths, nor the correct members' shares when they are tried on the votes as cast.
  const votes = jobsOf(liars[0], 'checkVote').map(({ args }) => args[2]);
  expect(new Set(votes.map(({ length }) => length)).size).toBe(1);
  const [first, second] = heard('share').map((message) => decodePoints(message.subarray(0, -64)));
  function valuesIn(card) {
    const [A, B] = decodePoints(card.subarray(0, 64));
    const tries = first.map((D, at) => encode(A, B.subtract(D.add(second[at]))));
    return read(encode(...tries), 0n).filter((value) => value >= 0);
  }
  expect(votes.flatMap(valuesIn)).toEqual([]);
  expect(cardsIn(heard('shuffle')[1]).flatMap(valuesIn).sort()).toEqual([0, 1, 2, 3]);
});

test.each(
  variants([
    ['marks', markSecond],
    ['drops', copyFirst],
  ]),
)('a first shuffler that %s one of the two correct votes is named, and gets no share', async (_, lie) => {
  const { outcomes, liars, correct } = await seatCoalition(4, [0, 3]);
  liars[0].lies.shuffle = lie;
  const seen = await outcomes((seat) => castBallot(seat, 'vote', 'cabd'[seat.id]));
  for (const seat of correct) {
    expect(seen[seat.id]).toMatchObject({ cheat: liars[0].name });
    expect(jobsOf(seat, 'giveShares')).toEqual([]);
  }
});

test('a correct vote that a liar casts again, with a new mask or a mark or in a later ballot, opens nothing', async () => {
  const { all, after, liars, correct } = await seatCoalition(4, [0, 3]);
  const votesSoFar = () => jobsOf(correct[0], 'castVote').map(({ result }) => result);
  const changes = [
    (vote, K) => encode(...Object.values(permute(K, vote.subarray(0, 64)).output).flat(), vote.subarray(64)),
    (vote) => encode(vote.subarray(0, 32), decodePoints(vote.subarray(32, 64))[0].add(G), vote.subarray(64)),
    () => votesSoFar()[0],
  ];
  for (const [number, change] of changes.entries()) {
    liars[1].lies.castVote = (_, keys) =>
      after(1_000).then(() => change(votesSoFar().at(-1), sum(decodePoints(keys))));
    for (const liar of liars) void castBallot(liar, `${number}`, 'c');
    for (const result of await all((seat) => castBallot(seat, `${number}`, 'cabd'[seat.id]), correct))
      expect(result).toEqual({ voters: ['p00', 'p01', 'p02'], counts: undefined, spoilt: 0 });
  }
  for (const seat of correct) {
    expect(jobsOf(seat, 'checkVote').filter(({ result }) => !result)).toHaveLength(changes.length);
    expect(jobsOf(seat, 'giveShares')).toEqual([]);
  }
});
