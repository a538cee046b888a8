// The processor time of `rehearse` for the games of the guides, in a process that has run none of them before.
import { transform } from 'esbuild';
import { rehearse } from 'quorumcast/rehearse';
import { runGame } from 'quorumcast/screens';
import { processorMs } from '../kit/processor.mjs';
import { SOURCES } from './guides.mjs';

const NAMES = ['anna', 'ben', 'cleo', 'dan', 'eva', 'finn', 'gus', 'hana'];
const MOVES = {
  race: () => 'leap',
  tricks: () => 0,
  moles: (name, { topic }) => (topic === 'mission' ? 'sabotage' : NAMES.find((other) => other !== name)),
};

export async function measure(row, seed) {
  for (const [name, n, seeds] of [
    ['race', 2],
    ['race', 4],
    ['race', 8],
    ['tricks', 2],
    ['tricks', 4],
    ['moles', 4],
    ['tricks', 4, 5],
  ]) {
    const { code } = await transform(SOURCES[name], { loader: 'ts' });
    const resolved = code.replace(/ from "(.*)";/g, (_, path) => ` from "${import.meta.resolve(path)}";`);
    const { play } = await import(`data:text/javascript,${encodeURIComponent(resolved)}`);
    const rules = (group) =>
      runGame(group, { number: 1, players: group.members }, play, ({ move }) =>
        move?.answer?.(MOVES[name](group.name, move)),
      );
    const startMs = processorMs();
    await rehearse(rules, { members: NAMES.slice(0, n), seed, seeds });
    const what = seeds === undefined ? 'a rehearsal' : `${seeds} seeds`;
    row(`${what} of the ${name}`, `${n} players`, { 'processor ms': processorMs() - startMs });
  }
}
