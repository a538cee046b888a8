import { expect, test } from 'vitest';
import { range } from '../../../../examples/cards/lib/crypto/curve.ts';
import { runs, variants } from '../../../kit/runs.ts';
import { CHOICES, deal, expectFairDeal, jobsOf, revealAll, seatAll, vote, votesIn, WAITS } from './table.ts';

const play = (seat) => deal(seat).then(() => revealAll(seat));

test('a crash at any moment keeps the key and the hand', async () => {
  async function crashAfter(steps: number, id: number) {
    const { world, seats, start, all } = await seatAll(2);
    await all(({ group }) => group.whenReady());
    const games = seats.map(play);
    let [taken, isOver] = [0, false];
    void games[id].then(() => {
      isOver = true;
    });
    await world.until(() => isOver || ++taken > steps);
    const { value, kill } = seats[id];
    kill();
    games[id] = play(await start(seats[id]));
    expectFairDeal(await world.wait(Promise.all(games)), seats);
    if (value !== undefined) expect(seats[id].value).toBe(value);
    return taken;
  }
  const total = await crashAfter(Infinity, 0);
  // The moments lie closest at the start, where the secret is being stored.
  const count = runs(40);
  for (const at of range(count)) await crashAfter(Math.round(total * (at / count) ** 1.5), at % 2);
});

test('after a reload the stored shuffle counts, and not the one just computed', async () => {
  const { world, seats, start, all, outcomes } = await seatAll(2);
  await all((seat) => seat.open());
  const shuffle = (seat) => seat.cards.deck('deck', range(3)).then(seat.cards.reveal);
  expect(await outcomes(shuffle, [seats[0]])).toEqual([WAITS]);
  const [{ result: stored }] = jobsOf(seats[0], 'shuffle');
  seats[0].kill();
  const reloaded = await start(seats[0]);
  const warnings = [];
  reloaded.group.addEventListener('warning', ({ detail }) => warnings.push(detail.code));
  await world.wait(reloaded.open());
  const [own, other] = await all(shuffle);
  expect(warnings).not.toContain('value-changed');
  expect(own).toEqual(other);
  expect(jobsOf(seats[0], 'shuffle')[0].result).not.toEqual(stored);
  expect(jobsOf(seats[0], 'checkShuffle')[0].args[3]).toEqual(stored);
});

test.each(variants([3, 4, 6]))('%i members deal and vote through lost packets and reloads', async (n) => {
  const { world, seats, start, all } = await seatAll(n, { seed: n });
  const { prng } = world;
  world.relay = ({ to, packet }) => prng.chance(49, 50) && world.deliver(to, packet, prng.pick([5, 30, 80]));
  const playAndVote = async (seat) => ({
    deck: await play(seat),
    votes: votesIn(await vote(seat, CHOICES[seat.id % 2], { timeoutMs: 120_000 })),
  });
  const games = seats.map(playAndVote);
  for (const _ of range(8)) {
    await world.pass(prng.pick([300, 900, 2_000]));
    const seat = prng.pick(seats);
    seat.kill();
    if (prng.chance(1, 4)) seat.cache.clear();
    games[seat.id] = playAndVote(await start(seat));
  }
  const results = await all(({ id }) => games[id]);
  expectFairDeal(
    results.map(({ deck }) => deck),
    seats,
  );
  for (const { votes } of results) expect(votes).toBe('a'.repeat(Math.ceil(n / 2)).padEnd(n, 'b'));
});

test('an absent member pauses the game until it returns', async () => {
  const { world, seats, start, all } = await seatAll(2);
  await all(deal);
  seats[1].kill();
  const waiting = revealAll(seats[0]);
  await world.pass(600_000);
  expect(seats[0].group.status().waitingFor).toEqual(['p01']);
  expectFairDeal(await world.wait(Promise.all([waiting, play(await start(seats[1]))])), seats);
});

test('alone and with its cache, a member repeats only the proofs of keys; a damaged entry is computed again', async () => {
  const { world, seats, start, all } = await seatAll(2);
  const [seat, other] = seats;
  const [deck] = await all(play);
  other.kill();
  async function jobsOfReload() {
    seat.kill();
    expect(await world.wait(play(await start(seat)))).toEqual(deck);
    return [...new Set(seat.jobs.map(({ name }) => name))];
  }
  expect(await jobsOfReload()).toEqual(['announceKey', 'checkKey', 'faceUp', 'read']);
  // The cache holds no secret: the other member's is the same.
  expect(seat.cache).toEqual(other.cache);
  const damages = [(text) => text.slice(0, -128), () => 'no hex', () => [...other.cache.values()][0]];
  for (const [at, [key, text]] of [...seat.cache].entries()) seat.cache.set(key, damages[at % 3](text));
  expect(await jobsOfReload()).toContain('checkShuffle');
  expect(seat.cache).toEqual(other.cache);
});

const refuse = () => {
  throw new Error('no room');
};

test.each([
  ['one cache', new Map()],
  ['a cache that refuses everything', { get: refuse, set: refuse }],
])('two members play with %s, also in a later group of the same name', async (_, cache) => {
  for (const lateMs of [500, 0]) {
    const { seats, all, after } = await seatAll(2);
    const decks = await all((seat) =>
      after(lateMs * seat.id).then(() => play(Object.assign(seat, { cache }))),
    );
    expectFairDeal(decks, seats);
  }
});
