// Plays the first moves of a dice game at all seats, prints the state, and dies while the next player is being asked.
// node dice-player.mjs URL_OF_THE_PROJECT SETTINGS_OF_EACH_SEAT
import { writeSync } from 'node:fs';

const { invite, openTable, TERMS } = await import(process.argv[2]);
const seats = JSON.parse(process.argv[3]);

let onChange = () => {};
const until = (condition) =>
  new Promise((resolve) => {
    onChange = () => condition() && resolve();
    onChange();
  });

const invitation = await invite(seats[0], TERMS);
const tables = await Promise.all(seats.map((seat) => openTable(seat, invitation, () => onChange())));
const states = tables.map(({ state }) => state);
await Promise.all(tables.map(({ lobby }, i) => lobby.setName(seats[i].profile)));
await until(() => tables[0].lobby.status().seats.length === seats.length);
await tables[0].lobby.start();
await until(() => states.every(({ accept }) => accept));
for (const { accept } of states) accept();

const asked = () => states.find(({ move }) => move?.answer);
for (const move of ['roll', 'hold', 'roll']) {
  await until(asked);
  await asked().move.answer(move);
  await until(() => states.every(({ game }) => game?.last?.move === move));
}
await until(() => asked() && states.every(({ move }) => move));
const [{ game }] = states;
writeSync(1, JSON.stringify({ invitation, game: { ...game, scores: [...game.scores] } }));
process.kill(process.pid, 'SIGKILL');
