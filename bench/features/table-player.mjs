// One page at a table, whose rules come from outside. Its person always answers 0, after `thinkMs`.
import { joinTable } from 'quorumcast/lobby';
import { runGame } from 'quorumcast/screens';
import { withSecrets } from 'quorumcast/secrets';
import { SETTINGS } from '../group/waits/player.mjs';

export { invite } from '../group/waits/player.mjs';

let table;
const until = (isDone) => new Promise((resolve) => table.subscribe((status) => isDone(status) && resolve()));

export async function enter({ invitation, profile, rules, hasSecrets, thinkMs }) {
  let isThinking = false;
  function onChange({ move }) {
    if (move?.answer === undefined || isThinking) return;
    isThinking = true;
    setTimeout(() => {
      isThinking = false;
      move.answer(0);
    }, thinkMs);
  }
  const own = hasSecrets ? withSecrets(rules) : rules;
  const play = (group, _, about) => runGame(group, about, own, onChange);
  const person = { invitation, profile, name: profile, confirm: () => true };
  table = await joinTable({ ...SETTINGS, ...person, relay: 'ws://relay.invalid/', play });
  await until(({ member }) => member !== undefined);
}

export const start = () => table.start();

export async function ready() {
  await until(({ state }) => state === 'break');
  await table.ready();
}
