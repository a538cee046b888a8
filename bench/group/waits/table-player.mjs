// A player at a table, with the dice template's rules and without its page. It is bundled like `player.mjs`.
import { joinTable } from 'quorumcast/lobby';
import { playMatches, SETTINGS } from './player.mjs';

export { invite } from './player.mjs';

let table;
let goal = { games: 0 };
/** The milliseconds from each click on "roll" to its die. */
export const rollsMs = [];

const until = (isDone) => new Promise((resolve) => table.subscribe((status) => isDone(status) && resolve()));

/** Without `thinkMs` a game is one draw. */
async function play(group, wins = 0, { number }) {
  const { thinkMs } = goal;
  if (thinkMs === undefined) await group.random('die');
  else rollsMs.push(...(await playMatches(group, { first: number, last: number, thinkMs })).roll);
  return wins + 1;
}

/** Resolves once the player has a seat. */
export async function enter({ invitation, relay, profile }) {
  table = await joinTable({
    ...SETTINGS,
    invitation,
    relay,
    profile,
    name: profile,
    confirm: () => true,
    play,
  });
  await until(({ member }) => member !== undefined);
}

export const start = () => table.start();

/** Plays until the table has had this many games. */
export async function playUntil(given) {
  goal = given;
  for (let played = table.status().games; played < goal.games; played += 1) {
    await until(({ state }) => state === 'break');
    await table.ready();
    await until(({ games }) => games > played);
  }
}
