// Measures several systems in interleaved rounds. Each is started anew for each round, and runs alone.
import { show, spread } from '../kit/numbers.mjs';
import { mean, whole } from './text.mjs';

const FIGURE_NAMES = { perSecond: 'rate', mainMicros: 'main thread', cpuMicros: 'all threads' };
const MEDIANS = ['perSecond', 'p50', 'p99'];

/**
 * Runs all trials in each round, and prints and returns their results. A trial resolves to results by the name of their run.
 * It gets `start(system, ...arguments)`, which starts a system in a new folder; the system is stopped when the trial ends.
 */
export async function inRounds({ rounds, inFolder, signal, say }, accounts, trials) {
  const runs = {};
  for (let round = 1; round <= rounds; round += 1) {
    console.error(`${whole(accounts)} accounts: round ${round} of ${rounds}`);
    // Every other round has the reverse order, so that a drift of the machine's speed favours no system.
    for (const trial of round % 2 === 1 ? trials : trials.toReversed()) {
      signal.throwIfAborted();
      for (const [name, result] of Object.entries(await inFolder((dir) => runTrial(trial, dir))))
        runs[name] = [...(runs[name] ?? []), result];
    }
  }
  for (const [name, all] of Object.entries(runs)) {
    const text = `${whole(accounts).padStart(10)} accounts, ${`${name}:`.padEnd(30)}${describe(all)}`;
    say(text, { event: 'runs', accounts, name, rounds: all });
  }
  return { accounts, runs };
}

async function runTrial(trial, dir) {
  let started;
  try {
    return await trial(async (system, ...more) => {
      started = system;
      await system.start(dir, ...more);
      return system;
    }, dir);
  } finally {
    await started?.stop();
  }
}

/** Returns a list with the summary's row for the ratio of two runs. It is empty if one of them was left out. */
export function ratioRow({ accounts, runs }, name, above, below, figure, goal = '') {
  const of = (result) => mean([result?.[figure]].flat());
  const values = runs[above]?.map((one, round) => of(one) / of(runs[below]?.[round]));
  const text = `${FIGURE_NAMES[figure] ?? figure} at ${whole(accounts)}: ${above} ÷ ${below}`;
  return values?.[0] > 0 ? [[name, text, values, goal]] : [];
}

export function describe(results) {
  const [rate, p50, p99] = MEDIANS.map((name) => spread(results.map((one) => one[name] ?? Number.NaN)));
  const parts = [`${show(rate)}/s`];
  if (results[0].load) parts.push(`${show(spread(results.map(({ load }) => load)))} in flight`);
  if (p50.median > 0) parts.push(`p50 ${show(p50)} ms`);
  if (p99.median > 0) parts.push(`p99 ${show(p99)} ms`);
  const { cpuMicros, mainMicros, residentBytes } = results.at(-1);
  if (!(cpuMicros?.[0] > 0)) return parts.join(', ');
  const each = (name) => cpuMicros.map((_, i) => spread(results.map((one) => one[name][i])).median);
  parts.push(`µs a command at each member ${each('cpuMicros').map(whole).join(' ')}`);
  // Go has no main thread to speak of.
  if (mean(mainMicros) > mean(cpuMicros) / 4) parts.push(`main thread ${whole(mean(each('mainMicros')))}`);
  parts.push(`MiB ${residentBytes.map((bytes) => whole(bytes / 2 ** 20)).join(' ')}`);
  return parts.join(', ');
}
