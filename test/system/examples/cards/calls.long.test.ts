// The calls of examples/cards among correct members, and the mistakes that they refuse.
import { beforeAll, describe, expect, test } from 'vitest';
import { CARDS_MAX, LIMITS } from '../../../../examples/cards/lib/cards.ts';
import { range } from '../../../../examples/cards/lib/crypto/curve.ts';
import { shuffleBytes } from '../../../../examples/cards/lib/crypto/shuffle.ts';
import { computeHere } from '../../../../examples/cards/lib/jobs.ts';
import { deal, expectFairDeal, revealAll, seatAll, vote, WAITS } from './table.ts';

test.each([
  ['an ordinary group', 4, LIMITS, /unanimous/],
  ['a group with plain f: 0', 3, { ...LIMITS, f: 0 }, /unanimous/],
  ['a group without a quota', 2, { unanimous: true }, /quotaBytes/],
])('%s is refused', async (_, n, options, cause) => {
  const { seats } = await seatAll(n, { options });
  await expect(seats[0].open()).rejects.toThrow(cause);
  expect(seats[0].jobs).toEqual([]);
});

describe('a mistake is refused, and loses nothing', () => {
  const table = {};
  beforeAll(async () => Object.assign(table, await seatAll(2)).all(deal));

  test.each([
    ['opening the cards again', (seat) => seat.open(), /already open/],
    ['a second holder', ({ cards, backs }) => cards.show([backs[0]], 'p01'), /second member/],
    ['a stranger as holder', ({ cards, backs }) => cards.show(backs, 'eve'), /no member/],
    ['a number among backs', ({ cards, backs }) => cards.shuffle('new', [...backs, 51]), /no back/],
    ['one back twice', ({ cards, backs }) => cards.shuffle('new', [backs[0], backs[0]]), /different/],
    ['a back that is in no list', ({ cards, backs }) => cards.reveal(backs[0]), /list/],
    ['a used topic', ({ cards, backs }) => cards.shuffle('deck', backs), /has been used/],
    ['a topic that is no text', ({ cards }) => cards.deck(1, [1]), /text/],
    ['a back among values', ({ cards, backs }) => cards.deck('new', backs), /integers/],
    ['the value 256', ({ cards }) => cards.deck('new', [256]), /integers/],
    ['too many cards', ({ cards }) => cards.deck('new', range(CARDS_MAX + 1)), /up to 84/],
    ['a ballot of two', (seat) => vote(seat, 'a'), /three members/],
  ])('%s', async (_, mistake, cause) => {
    await expect(mistake(table.seats[0])).rejects.toThrow(cause);
    expectFairDeal(await table.all(revealAll), table.seats);
  });
});

test('a card passes through a shuffle, which retires its back; open and held cards mix', async () => {
  const { seats, all } = await seatAll(2);
  await all(deal);
  const [, seen] = await all(async ({ cards, backs }) => {
    const passed = await cards.shuffle('pass', [backs[0]]);
    await expect(cards.reveal([backs[0]])).rejects.toThrow(/shuffled since/);
    const shown = await cards.show(passed, 'p01');
    await cards.reveal([backs[1]]);
    return [shown, (await cards.reveal(await cards.shuffle('again', [...passed, backs[1]]))).sort()];
  });
  expect(seen).toEqual([[seats[0].value], [0, 1]]);
});

test('a deck may be bytes, repeat a value, or be empty, and topics may differ only in a lone surrogate', async () => {
  const { seats, all } = await seatAll(2);
  await all((seat) => seat.open());
  const [decks] = await all(async ({ cards }) => [
    await cards.reveal(await cards.deck('\ud800', Uint8Array.of(255, 255))),
    await cards.reveal(await cards.deck('\ud801', [255, 255])),
    await cards.reveal(await cards.deck('empty', [])),
  ]);
  expect(decks.map(String)).toEqual(['255,255', '255,255', '']);
  expect(seats[0].jobs.filter(({ name }) => name === 'shuffle')).toHaveLength(2);
});

test('the longest shuffle fits the limits, and a longer one would not', async () => {
  const { all } = await seatAll(2);
  const send = (count) =>
    all(({ group }) => group.gather(`${count}`.repeat(64), new Uint8Array(shuffleBytes(count))));
  await send(CARDS_MAX);
  await expect(send(CARDS_MAX + 1)).rejects.toMatchObject({ code: 'ERR_PAYLOAD_TOO_LARGE' });
});

test('the 33rd open call fails', async () => {
  const { seats, all, outcomes } = await seatAll(2);
  await all((seat) => seat.open());
  const seen = await outcomes((number) => seats[1].cards.deck(`${number}`, [1]), range(33));
  expect(seen.filter((outcome) => outcome !== WAITS)).toMatchObject([{ code: 'ERR_BACKLOG_FULL' }]);
});

test('a slow member that closes as soon as show has resolved does not strand the holder', async () => {
  const { seats, all, after } = await seatAll(2);
  seats[1].lies.giveShares = (...args) => after(1_000).then(() => computeHere('giveShares', ...args));
  const shown = await all(async (seat) => {
    await seat.open();
    return seat.cards.show(await seat.cards.deck('deck', [9]), 'p00').finally(() => seat.group.close());
  });
  expect(shown).toEqual([[9], undefined]);
});
