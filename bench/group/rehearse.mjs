// What `rehearse` takes among four members. The argument and the output are JSON.
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { ask, createMemoryRelay, generateKey, joinGroup } from 'quorumcast/group';
import { rehearse } from 'quorumcast/rehearse';
import { runGame } from 'quorumcast/screens';

const { trial, turns, seed } = JSON.parse(process.argv[2]);
const NAMES = ['anna', 'ben', 'cleo', 'dan'];
const GAMES = 3;

async function secondsOf(work) {
  const [startMs, before] = [performance.now(), process.cpuUsage()];
  await work();
  const { user, system } = process.cpuUsage(before);
  return { elapsed: (performance.now() - startMs) / 1e3, processor: (user + system) / 1e6 };
}

const timeOut = (group) =>
  ask(group, 'bid', { timeoutMs: 60_000, onChange: ({ answer }) => group.name === 'dan' || answer?.(1) });

function timeOutInRealTime() {
  const keys = NAMES.map(() => generateKey());
  const members = Object.fromEntries(NAMES.map((name, at) => [name, keys[at].publicKey]));
  const transport = createMemoryRelay();
  return Promise.all(
    keys.map(async (key) => timeOut(await joinGroup({ name: 'real', members, key, transport }))),
  );
}

function playTurns(count) {
  async function rules(group) {
    const question = { timeoutMs: 60_000, onChange: ({ answer }) => answer?.(1) };
    for (let turn = 0; turn < count; turn += 1)
      await ask(group, `turn ${turn}`, { ...question, from: [NAMES[turn % 4]] });
  }
  return rehearse(rules, { seed });
}

/** The template's game, in which each player rolls once a turn. */
async function diceRules() {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL('../../template-group/game.ts', import.meta.url))],
    bundle: true,
    format: 'esm',
    packages: 'external',
    write: false,
  });
  const code = outputFiles[0].text.replace(
    / from "(.*)";/g,
    (_, name) => ` from "${import.meta.resolve(name)}";`,
  );
  const { playDice } = await import(`data:text/javascript,${encodeURIComponent(code)}`);
  const person = ({ view, move }) => move?.answer?.(view.turn.pot === 0 ? 'roll' : 'hold');
  return (group) => runGame(group, { number: 1, players: NAMES }, playDice, person);
}

// A time-out is measured in a cold process. The others warm up first.
const TRIALS = {
  real: () => secondsOf(timeOutInRealTime),
  rehearsed: () => secondsOf(() => rehearse(timeOut, { seed })),
  async turns() {
    await playTurns(100);
    return (await secondsOf(() => playTurns(turns))).processor;
  },
  async dice() {
    const rules = await diceRules();
    const play = async () => {
      for (let game = 0; game < GAMES; game += 1) await rehearse(rules, { seed: GAMES * seed + game });
    };
    await play();
    return GAMES / (await secondsOf(play)).processor;
  },
};
console.log(JSON.stringify(await TRIALS[trial]()));
process.exit();
