// Players of the dice template or of the cards page, in this process.
import { onTestFinished } from 'vitest';
import { until } from './until.ts';

export const NAMES = ['Anna', 'Ben', 'Cleo', 'Dan', 'Eve', 'Fay'];

/** Opens the link, and types the name unless it is stored. `act` is called with the table after each change. */
export async function sitDown({ openTable }, settings, invitation: string, name: string, act) {
  let onChange = () => {};
  const table = await openTable({ profile: name, ...settings }, invitation, () => onChange());
  onChange = () => act(table);
  onTestFinished(table.close);
  if (table.status().state === 'unnamed') await table.setName(name);
  act(table);
  return table;
}

/** `game` has the exports of a game's game.ts, seat.ts and table.ts. The first player is the host. */
export async function seatAll(game, settings, names: string[], act) {
  const invitation = await game.invite({ profile: names[0], ...settings }, game.TERMS);
  const tables = [];
  for (const name of names) tables.push(await sitDown(game, settings, invitation, name, act));
  return tables;
}

export async function start(host, seats: number, options = {}): Promise<void> {
  await until(() => host.status().seats.length === seats);
  await host.start(options);
}

export const accept = ({ state }): void => state.check?.answer(true);

export const acceptAndAnswer = (move) => (table) => {
  accept(table);
  // A question can outlive its group.
  table.state.move?.answer?.(move).catch(() => {});
};
