// Whole members that play with examples/cards in virtual time.
import { expect } from 'vitest';
import { LIMITS, openCards } from '../../../../examples/cards/lib/cards.ts';
import { range } from '../../../../examples/cards/lib/crypto/curve.ts';
import { computeHere } from '../../../../examples/cards/lib/jobs.ts';
import { GroupWorld } from '../../../../src/lab/virtual/group-world.ts';

export const WAITS = 'waits';

/** A seat's `lies` replace jobs by their names, and its `jobs` list what it has computed since its last start. */
export async function seatAll(n: number, { seed = 1, options = { unanimous: true, ...LIMITS } } = {}) {
  const world = new GroupWorld(n, seed);
  const seats = world.names.map((name, id) => ({ name, id, cache: new Map(), lies: {} }));

  async function start(seat) {
    const { group, parts, kill } = await world.start(seat.id, options);
    const jobs = [];
    // Arguments and results are copied, as on the way to a worker.
    async function compute(name, ...given) {
      const args = structuredClone(given);
      const job = { name, args };
      jobs.push(job);
      job.result = await (seat.lies[name]?.(...args) ?? computeHere(name, ...args));
      return structuredClone(job.result);
    }
    async function open(more = {}) {
      seat.cards = await openCards(seat.group, { cache: seat.cache, compute, ...more });
    }
    return Object.assign(seat, { group, parts, kill, jobs, open });
  }

  /** Each seat's value or error, or `WAITS`. */
  async function outcomes(work, some = seats) {
    const seen = some.map(() => WAITS);
    for (const [at, seat] of some.entries()) {
      const note = (outcome) => seen.splice(at, 1, outcome);
      work(seat).then(note, note);
    }
    await world.until(() => !seen.includes(WAITS), 10_000);
    return [...seen];
  }

  /** The relay drops all packets of this seat for a while. */
  function silence({ name }, ms: number) {
    const endMs = world.nowMs + ms;
    world.relay = ({ from, to, packet }) =>
      (from !== name || world.nowMs >= endMs) && world.deliver(to, packet, 5);
  }

  for (const seat of seats) await start(seat);
  const all = (work, some = seats) => world.wait(Promise.all(some.map(work)), 600_000);
  const after = (ms: number) => new Promise((resolve) => world.after(ms, resolve));
  return { world, seats, start, all, outcomes, silence, after };
}

/** Opens the cards, shuffles one for each member, and shows each its own. */
export async function deal(seat) {
  const { members } = seat.group;
  await seat.open();
  seat.backs = await seat.cards.deck('deck', range(members.length));
  const shown = await Promise.all(members.map((member, at) => seat.cards.show([seat.backs[at]], member)));
  expect(shown.filter((values) => values !== undefined)).toHaveLength(1);
  [seat.value] = shown[seat.id];
}

export const revealAll = (seat) => seat.cards.reveal(seat.backs);

/** All have the same whole deck, and each was shown the card at its place. */
export function expectFairDeal(decks, seats) {
  const values = seats.map((seat) => seat.value);
  expect(values.toSorted()).toEqual(range(seats.length));
  expect(decks).toEqual(seats.map(() => values));
}

export const jobsOf = (seat, wanted: string) => seat.jobs.filter(({ name }) => name === wanted);
export const secretOf = (seat) => jobsOf(seat, 'announceKey')[0].args[1];

export const CHOICES = ['a', 'b', 'c', 'd'];

export function vote(seat, choice, options = {}) {
  let isDone = choice === undefined;
  function onChange({ answer }) {
    if (isDone || answer === undefined) return;
    isDone = true;
    void answer(choice);
  }
  return seat.cards.ballot('vote', { choices: CHOICES, timeoutMs: 5_000, onChange, ...options });
}

/** The counts of a ballot as a text such as "aac". */
export const votesIn = ({ counts }) =>
  counts && [...counts].map(([choice, count]) => choice.repeat(count)).join('');
