// Seats of the screens without a page, in this process. A `game` has `version` and `play`, and `place` has the relay and the storage.
import { onTestFinished } from 'vitest';
import { invite as inviteTo, takeSeat } from '../../dist/screens/table/seat.js';
import { dataOf } from '../../dist/screens/table/standings.js';
import { until } from './until.ts';

export const NAMES = ['Anna', 'Ben', 'Cleo', 'Dan', 'Eve', 'Fay'];

const setupOf = ({ version, play, seatsMax = 12 }, place) => ({
  terms: { version, playersMin: 2, playersMax: seatsMax },
  place,
  play,
});

/** The dice game of this `game.ts`. Its players let the others think for ten minutes, since test machines can be slow. */
export const diceOf = ({ VERSION, playDice }) => ({
  version: VERSION,
  play: (group, game) =>
    playDice(group, {
      ...game,
      askMove: (topic, player, options) => game.askMove(topic, player, { ...options, timeoutMs: 600_000 }),
    }),
});

export const invite = (game, place, rows = undefined): Promise<string> =>
  inviteTo(setupOf(game, place), dataOf(setupOf(game, place).terms.version, rows));

/** Opens the link, and types the name unless it is stored. `act` is called with the seat after each change. */
export async function sitDown(game, place, invitation: string, name: string, act) {
  let onChange = () => {};
  const seat = await takeSeat(setupOf(game, { profile: name, ...place }), invitation, () => onChange());
  onChange = () => act(seat);
  onTestFinished(seat.close);
  if (seat.status().state === 'unnamed') await seat.setName(name);
  act(seat);
  return seat;
}

/** The first player is the host. */
export async function seatAll(game, place, names: string[], act) {
  const invitation = await invite(game, { profile: names[0], ...place });
  const seats = [];
  for (const name of names) seats.push(await sitDown(game, place, invitation, name, act));
  return seats;
}

export async function start(host, seats: number, options = {}): Promise<void> {
  await until(() => host.status().seats.length === seats);
  await host.start(options);
}

export const accept = ({ state }): void => state.check?.answer(true);

export const acceptAndAnswer = (move) => (seat) => {
  accept(seat);
  // A question can outlive its group.
  seat.state.move?.answer?.(move).catch(() => {});
};
