// What f liars that try to be slow cost, in virtual time on links of 25 ms. Each figure is that of the tactic that is worst for it.
// The argument and the output are JSON.
import { importBuilt, ROOT } from '../kit/checkout.mjs';

const { n, seed } = JSON.parse(process.argv[2]);
const { TACTICS } = await importBuilt(ROOT, 'campaigns/groups/tactics.js');
const { runTimed } = await importBuilt(ROOT, 'campaigns/groups/timed-run.js');

const runs = [];
for (const tactic of Object.keys(TACTICS)) {
  const run = await runTimed({
    seed,
    n,
    tactic,
    moves: 2 * n,
    draws: 3,
    questions: 7,
    longBytes: 0,
    pauseMs: 400,
    isLobby: true,
  });
  if (run.question === undefined) throw new Error(`with the tactic ${tactic}, ${run.violations.join('; ')}`);
  console.error(`${tactic}: a move takes ${run.move.medianMs} ms, and a draw ${run.draw.medianMs}`);
  runs.push(run);
}
const worst = (figureOf) => Math.max(...runs.map(figureOf));
console.log(
  JSON.stringify({
    'a move without lies, ms': worst(({ move }) => move.usualMs),
    'a move under the worst liar, ms': worst(({ move }) => move.medianMs),
    'the slowest move, ms': worst(({ move }) => move.slowestMs),
    'a draw without lies, ms': worst(({ draw }) => draw.usualMs),
    'a draw under the worst liar, ms': worst(({ draw }) => draw.medianMs),
    'a question without lies, ms': worst(({ question }) => question.usualMs),
    'a question under the worst liar, ms': worst(({ question }) => question.medianMs),
  }),
);
process.exit();
