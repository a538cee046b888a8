// A player of the dice template, without its page. It is bundled with the library and the rules of a checkout, and runs in
// Chromium or in virtual time.

import { ask } from 'quorumcast/group';
import { createInvitation, joinLobby } from 'quorumcast/lobby';
import { runDice } from 'run-dice';

const storage = 'indexeddb';
export const SETTINGS = { storage, unanimousUpTo: 3, group: { payloadBytes: 3_000 } };
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
let lobby;
let group;
let reader;

export const invite = (profile) => createInvitation({ storage, profile });

/** Resolves once the player has a seat. */
export async function enter({ invitation, relay, profile }) {
  lobby = await joinLobby({ ...SETTINGS, invitation, relay, profile, name: profile, confirm: () => true });
  while (!lobby.status().seats.some(({ member }) => member === lobby.member)) await sleep(1);
}

export async function start() {
  await lobby.start();
}

export async function rollCall() {
  group = await lobby.group;
  await ask(group, 'ready', { timeoutMs: 300_000, onChange: ({ answer }) => answer?.(true) });
}

export const sendMove = () => group.broadcast('a move');

export function nextMove() {
  reader ??= group.ordered();
  return reader.next();
}

/** Rolls twice in each turn, and holds. Returns the milliseconds from each click to its result on this page. */
export async function play({ first = 1, last, thinkMs }) {
  const waits = { roll: [], hold: [] };
  let asked;
  let click;
  const page = {
    show() {
      if (click !== undefined) waits[click.move].push(performance.now() - click.ms);
      click = undefined;
    },
    async onMove({ topic, answer }) {
      if (answer === undefined || topic === asked) return;
      asked = topic;
      // A fixed time would always meet the same phase of the links' timers.
      await sleep(thinkMs * (0.9 + (0.2 * crypto.getRandomValues(new Uint8Array(1))[0]) / 255));
      click = { move: topic.endsWith(' 3') ? 'hold' : 'roll', ms: performance.now() };
      await answer(click.move);
    },
  };
  for (let match = first; match <= last; match += 1) await runDice(group, match, page);
  return waits;
}
