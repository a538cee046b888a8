// `spread`, `reach`, and the draws of questions in `rehearse`. What a seed draws, and how far its run comes, may change, and is not printed.
import { ask, seededRandom } from 'quorumcast/group';
import { rehearse } from 'quorumcast/rehearse';
import { answering } from '../data/views.mjs';
import { alike, has, only, say } from './kit.mjs';

async function dice(group) {
  const rolled = [];
  for (const topic of ['first', 'second']) rolled.push(seededRandom((await ask(group, topic, answering('roll', { timeoutMs: 10_000, random: true }))).random).integer(1, 6));
  return rolled;
}
const duel = (options) => rehearse(dice, { members: ['x', 'y'], group: { unanimous: true }, ...options });

say('chosen draws', (await duel({ random: (topic) => ({ first: 6, second: 2 })[topic] })).result);
const spread = await duel({ seed: 5, seeds: 2, spread: true });
has('a spread rehearsal', only(spread, 'reach'), 4);
say('its steps and seeds', [spread.reach.undisturbedSteps, spread.reach.runs.map(({ seed }) => seed)]);
say('a seed repeats its run', alike([spread.reach.runs[1], ...(await duel({ seed: 6, seeds: 1, spread: true })).reach.runs]));
process.exit();
