// What all other members and the relay can do to one member's cards.
import { describe, expect, test } from 'vitest';
import { CheatError } from '../../../../examples/cards/lib/cards.ts';
import { decodePoints, G, range, sum } from '../../../../examples/cards/lib/crypto/curve.ts';
import { decodeDeck, read } from '../../../../examples/cards/lib/crypto/deck.ts';
import { announceKey } from '../../../../examples/cards/lib/crypto/keys.ts';
import { giveShares, subtractShares } from '../../../../examples/cards/lib/crypto/shares.ts';
import { permute, proveShuffle } from '../../../../examples/cards/lib/crypto/shuffle.ts';
import { ROUND_MARKER } from '../../../../src/group/rounds/round-runner.ts';
import { ask } from '../../../../src/group.ts';
import { allowReserved } from '../../../../src/node/calls/reserved.ts';
import { encodeRound } from '../../../../src/protocol/rounds/codec.ts';
import { variants } from '../../../kit/runs.ts';
import { deal, expectFairDeal, jobsOf, revealAll, seatAll, secretOf, WAITS } from './table.ts';

const shuffleWith = (witnessOf) => (context, keys, deck) => {
  const K = sum(decodePoints(keys));
  return proveShuffle(context, K, deck, witnessOf(K, deck));
};

function changeTwoCards(K, deck) {
  const witness = permute(K, deck);
  const { B } = witness.output;
  [B[0], B[1]] = [B[0].add(G), B[1].subtract(G)];
  return witness;
}

const falseShares = (context, x, deck) => giveShares(context, x + 1n, deck);

describe.each(variants([3, 2, 4]))('all but one of %i members', (n) => {
  test.each([
    ['the identity as their key', 'key', { announceKey: (context) => announceKey(context, 0n) }],
    ['two changed cards', 'shuffle', { shuffle: shuffleWith(changeTwoCards) }],
    ['an empty shuffle', 'shuffle', { shuffle: () => new Uint8Array(0) }],
    ['shares of another key', 'share', { giveShares: falseShares }],
  ])('send %s: one is named after one failed check a call, also after a reload', async (_, kind, lies) => {
    const { seats, outcomes, start } = await seatAll(n);
    const [correct, ...liars] = seats;
    for (const liar of liars) liar.lies = lies;
    const [error] = await outcomes(deal);
    expect(error).toBeInstanceOf(CheatError);
    expect(error.kind).toBe(kind);
    expect(liars.map(({ name }) => name)).toContain(error.cheat);
    expect(correct.jobs.filter(({ result }) => result === false).length).toBeLessThanOrEqual(
      kind === 'share' ? n : 1,
    );
    correct.kill();
    expect(await outcomes(deal, [await start(correct)])).toMatchObject([{ kind }]);
  });

  test('pool their keys, do not shuffle, and ask for its card: they cannot read it, nor the stock', async () => {
    const { seats, all, outcomes } = await seatAll(n);
    const [correct, ...liars] = seats;
    for (const liar of liars)
      liar.lies.shuffle = shuffleWith((_, deck) => ({
        from: range(3),
        masks: [0n, 0n, 0n],
        output: decodeDeck(deck),
      }));
    const [[value]] = await all(async (seat) => {
      await seat.open();
      seat.backs = await seat.cards.deck('deck', range(3));
      return seat.cards.show([seat.backs[0]], correct.name);
    });
    expect(await outcomes(revealAll, liars)).toEqual(liars.map(() => WAITS));
    expect(jobsOf(correct, 'giveShares')).toEqual([]);

    const deck = jobsOf(liars[0], 'shuffle')[0].args[2];
    const pooled = liars.map(secretOf).reduce((a, b) => a + b);
    expect(read(deck, pooled)).toEqual([-1, -1, -1]);
    expect(read(deck, pooled + secretOf(correct))[0]).toBe(value);
  });
});

test('a key that copies the announcement of another is refused', async () => {
  const {
    seats: [correct, liar],
    outcomes,
    after,
  } = await seatAll(2);
  liar.lies.announceKey = () => after(3_000).then(() => jobsOf(correct, 'announceKey')[0].result);
  expect((await outcomes(deal))[0]).toMatchObject({ cheat: liar.name, kind: 'key' });
});

test('the secret is a message of the member to itself, which a peer can neither plant nor find on its disk', async () => {
  const { world, seats, all } = await seatAll(2);
  const [correct, liar] = seats;
  const planted = 'cards/1 secret 00';
  await all(({ name }) => liar.group.sendPrivate(name, planted, { waitFor: 'ordered' }));
  await all((seat) => seat.open());
  // At the liar the planted text has come from itself, and counts.
  expect(secretOf(liar)).toMatchInlineSnapshot(
    `455545581407080118737456247762117981233929662934628415626105639788258285057n`,
  );
  expect(secretOf(correct)).not.toBe(secretOf(liar));

  const inbox = correct.group.privateMessages();
  await world.wait(inbox.next());
  const { value: own } = await world.wait(inbox.next());
  expect([own.senderName, own.text()]).toEqual([
    correct.name,
    expect.stringMatching(/^cards\/1 secret \w{64}$/),
  ]);
  const disk = Buffer.concat([...world.disks[liar.id].names.values()].map(({ content }) => content.whole()));
  expect(disk.includes(jobsOf(correct, 'announceKey')[0].result)).toBe(true);
  expect(disk.includes(own.text().slice(-64))).toBe(false);
});

test('a call gives the shares away although nobody else makes it', async () => {
  const {
    seats: [careless, other],
    all,
    outcomes,
  } = await seatAll(2);
  await all(deal);
  await outcomes(revealAll, [careless]);
  const { args, result } = jobsOf(careless, 'giveShares').at(-1);
  expect(read(subtractShares(args[2], [result]), secretOf(other))[0]).toBe(careless.value);
  expect(await all(revealAll, [other])).toEqual([[careless.value, other.value]]);
});

test('a member that adds bytes to the step of another is named', async () => {
  const {
    seats: [, liar],
    outcomes,
  } = await seatAll(2);
  const { group } = liar;
  liar.group = { ...group, gather: (topic, own) => group.gather(topic, own.length > 0 ? own : 'padding') };
  expect((await outcomes(deal))[0]).toMatchObject({ cheat: liar.name, kind: 'shuffle' });
});

test('a caught cheat fails all open and later calls', async () => {
  const { seats, all, outcomes, world } = await seatAll(3);
  await all(deal);
  const [{ cards, backs }, liar] = seats;
  const open = Promise.allSettled([
    cards.reveal([backs[1]]),
    cards.ballot('vote', { choices: ['a'], timeoutMs: 1_000 }),
  ]);
  liar.lies.giveShares = falseShares;
  await outcomes(revealAll);
  const named = { cheat: liar.name };
  expect(await world.wait(open)).toMatchObject([{ reason: named }, { reason: named }]);
  await expect(cards.deck('another', [1])).rejects.toMatchObject(named);
});

test('a device that fails in a check blames nobody', async () => {
  const { seats, outcomes } = await seatAll(2);
  const failure = new Error('out of memory');
  seats[0].lies.checkShuffle = () => Promise.reject(failure);
  expect((await outcomes(deal))[0]).toBe(failure);
});

test('a member that does not shuffle is named by onShuffle and by the status', async () => {
  const { seats, all, outcomes } = await seatAll(3);
  const shufflers = [];
  seats[1].lies.shuffle = () => new Promise(() => {});
  await all((seat) => seat.open({ onShuffle: (name) => seat.id === 0 && shufflers.push(name) }));
  expect(await outcomes((seat) => seat.cards.deck('deck', [1]))).toEqual([WAITS, WAITS, WAITS]);
  expect(shufflers).toEqual(['p00', 'p01']);
  expect(seats[0].group.status().waitingFor).toEqual(['p01']);
});

test('the relay cannot turn a timely move into a time-out that opens another card', async () => {
  const { seats, all, silence } = await seatAll(4);
  await all(deal);
  silence(seats[3], 10_000);
  const opened = await all(async ({ group, cards, backs }) => {
    const { answers } = await ask(group, 'move', {
      from: ['p03'],
      timeoutMs: 1_000,
      onChange: ({ answer }) => answer?.(0),
    });
    return cards.reveal([backs[answers.get('p03') ?? 3]]);
  });
  expect(opened).toEqual(seats.map(() => [seats[0].value]));
});

test('contributions to topics without end start no check, and are not kept', async () => {
  const { world, seats, all, outcomes } = await seatAll(2);
  const [correct, liar] = seats;
  await all(deal);
  expectFairDeal(await all(revealAll), seats);
  const jobsBefore = correct.jobs.length;
  const topics = range(1_000).map((number) => `cards/1 shuffle ${number}`);
  const junk = (topic) =>
    Uint8Array.of(...ROUND_MARKER, ...encodeRound(topic, { type: 'contribute', value: Uint8Array.of(1) }));
  await all((topic) => liar.parts.node.broadcast(allowReserved(junk(topic))), topics);
  await world.pass(5_000);
  expect(correct.jobs).toHaveLength(jobsBefore);
  const [first, last] = await outcomes(
    (topic) => correct.group.gather(topic, ''),
    [topics[0], topics.at(-1)],
  );
  expect(first.contributions).toHaveLength(2);
  expect(last).toBe(WAITS);
});

test('a failed opening can be repeated, and a failed shuffle leaves no shuffler on the page', async () => {
  const { seats, all, outcomes } = await seatAll(2);
  const failure = new Error('no worker');
  seats[0].lies = { announceKey: () => Promise.reject(failure) };
  expect(await outcomes((seat) => seat.open(), [seats[0]])).toEqual([failure]);
  seats[0].lies = { shuffle: () => Promise.reject(failure) };
  const shufflers = [];
  await all((seat) => seat.open({ onShuffle: (name) => shufflers.push(name) }));
  expect(await outcomes(({ cards }) => cards.deck('deck', [1]), [seats[0]])).toEqual([failure]);
  expect(shufflers).toEqual(['p00', undefined]);
});
