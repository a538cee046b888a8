// Starts a relay and three players, each in a process of its own, and compares their outcomes.
import { fork } from 'node:child_process';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { startRelay } from 'quorumcast/relay';
import { compile } from '../../kit/compile.mjs';

const NAMES = ['anna', 'ben', 'cleo'];
const LIAR = 'cleo';

/** @typedef {{ line: string, publicKey: string, outcome: import('./player.ts').Outcome }} Reports */

/**
 * @template {keyof Reports} Field
 * @param {import('node:child_process').ChildProcess} child
 * @param {Field} field
 * @param {(value: Reports[Field]) => void} listener
 */
function onReport(child, field, listener) {
  child.on('message', (/** @type {Reports} */ report) => field in report && listener(report[field]));
}

/**
 * @param {{ folder: string, hasLiar: boolean, say(line: string): void }} options `folder` takes the compiled player.
 * @returns {Promise<Reports['outcome']>}
 */
export async function runInTerminal({ folder, hasLiar, say }) {
  const program = join(folder, 'player.mjs');
  await compile(new URL('player.ts', import.meta.url), program);
  const relay = await startRelay();
  const players = NAMES.map((name) => ({ name, isLiar: hasLiar && name === LIAR, child: fork(program) }));
  function stopPlayers() {
    for (const { child } of players) child.kill();
  }
  process.on('exit', stopPlayers);
  /** @type {Promise<never>} */
  const failure = new Promise((_, reject) => {
    for (const { name, child } of players)
      child.on('error', reject).on('exit', () => reject(new Error(`the process of ${name} has ended early`)));
  });
  /** @type {<Field extends keyof Reports>(field: Field, from: typeof players) => Promise<Reports[Field][]>} */
  const collect = (field, from) =>
    Promise.race([
      failure,
      Promise.all(from.map(({ child }) => new Promise((resolve) => onReport(child, field, resolve)))),
    ]);
  try {
    say(
      `${players.map(({ name, child }) => `${name} (process ${child.pid})`).join(', ')} meet at ${relay.url}.\n`,
    );
    const keys = await collect('publicKey', players);
    const members = Object.fromEntries(NAMES.map((name, at) => [name, keys[at]]));
    for (const { name, isLiar, child } of players) {
      onReport(child, 'line', (line) => say(`${name.padEnd(4)} ${line}`));
      child.send({ members, url: `${relay.url}/cards`, isLiar });
    }
    const correct = players.filter(({ isLiar }) => !isLiar);
    const [outcome, ...others] = await collect('outcome', correct);
    if (others.some((other) => !isDeepStrictEqual(other, outcome))) throw new Error('the players disagree');
    if ('refusal' in outcome !== hasLiar)
      throw new Error(hasLiar ? 'nobody has noticed the liar' : 'a correct player was refused');
    return outcome;
  } finally {
    stopPlayers();
    await relay.close();
  }
}
