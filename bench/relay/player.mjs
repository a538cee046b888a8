// A page at a table, for `virtual-table.mjs`. It is bundled with the library of a checkout.
import { ask } from 'quorumcast/group';
import { createInvitation, joinLobby } from 'quorumcast/lobby';

const storage = 'indexeddb';
const timeoutMs = 600_000;
let lobby;
let group;

export const invite = (profile) => createInvitation({ storage, profile });

/** Resolves once the player has a seat. */
export async function enter({ invitation, relays, profile }) {
  const settings = { storage, unanimousUpTo: 3, group: { payloadBytes: 3_000 } };
  lobby = await joinLobby({ ...settings, invitation, relays, profile, name: profile, confirm: () => true });
  while (!lobby.status().seats.some(({ member }) => member === lobby.member))
    await new Promise((resolve) => setTimeout(resolve, 1));
}

export const start = () => lobby.start();

export async function rollCall() {
  group = await lobby.group;
  await ask(group, 'ready', { timeoutMs, onChange: ({ answer }) => answer?.(true) });
}

/** A sealed question to everybody, and a draw. */
export async function turn(number) {
  const onChange = ({ answer }) => void answer?.(`${group.name}${number}`);
  const { answers } = await ask(group, `bid ${number}`, { sealed: true, timeoutMs, onChange });
  return [[...answers], [...(await group.random(`draw ${number}`))]];
}

/** One player thinks for `thinkMs`, and moves. Resolves to the result, and at that player to the wait after the click. */
export async function move(number, thinkMs, hasDie) {
  const from = [group.members[number % group.members.length]];
  let clicked;
  function onChange({ answer }) {
    if (answer === undefined) return;
    clicked ??= new Promise((resolve) => setTimeout(resolve, thinkMs)).then(() => {
      void answer('roll');
      return performance.now();
    });
  }
  const topic = `${hasDie ? 'die' : 'move'} ${number}`;
  const { random = [] } = await ask(group, topic, { from, random: hasDie, timeoutMs, onChange });
  return { random: [...random], waitMs: clicked && performance.now() - (await clicked) };
}
