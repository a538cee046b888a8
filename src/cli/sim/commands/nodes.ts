import { runNodes } from '../../../clusters/lab/virtual/run.ts';
import type { Verdict } from '../../../lab/simulator/checker/checker.ts';
import type { Cli } from '../../shell/cli.ts';
import { usage } from '../../shell/command-error.ts';
import { EXIT, type ExitCode } from '../../shell/exit.ts';
import { interruptSignal } from '../../shell/interrupt.ts';
import { ProgressLine } from '../../shell/progress.ts';
import { formatDuration } from '../../shell/terminal.ts';
import { drawn } from '../engine.ts';
import { engineOf, parseSeeds, select } from '../selection.ts';

interface NodesCommandOptions {
  readonly seeds: string;
  readonly members: number;
  readonly faulty: number;
  readonly adversary: keyof typeof STRATEGIES;
  readonly ordered?: boolean;
}

/** The simulator's names for these adversaries. */
const STRATEGIES = {
  equivocate: 'bend-equivocate',
  silent: 'silent',
  withhold: 'bend-withhold',
  'late-leader': 'late-leader',
  'no-marks': 'no-marks',
} as const;

/**
 * Runs `quorumcast sim nodes`: simulates complete nodes, one seed after another, until one fails. It is a simpler form
 * of `sim sweep --nodes`, with its own output format.
 */
export async function run(
  { terminal }: Cli,
  _args: readonly string[],
  { seeds, members, faulty, adversary, ordered = false }: NodesCommandOptions,
): Promise<ExitCode> {
  if (3 * faulty >= members)
    throw usage(
      `${members} members tolerate fewer than ${faulty} liars: n must be at least 3f+1`,
      'write -f 1, or -f 0',
    );
  if ((adversary === 'late-leader' || adversary === 'no-marks') && !ordered)
    throw usage(`${adversary} attacks the total order, which is not enabled`, 'add --ordered');
  const lies = faulty === 0 ? {} : { adversary: STRATEGIES[adversary] };
  const selection = select({ members, faulty, ...lies, ordered, nodes: true, chaos: 'crashes,disks,cuts' });
  const engine = await engineOf(selection);
  const { from, to } = parseSeeds(seeds);
  const signal = interruptSignal();
  const progress = new ProgressLine(terminal, to - from + 1);
  const startedMs = performance.now();
  const done = { runs: 0, steps: 0, ends: 0 };
  let failure: { readonly seed: number; readonly violated: Verdict } | undefined;
  for (let seed = from; seed <= to && failure === undefined && !signal.aborted; seed += 1) {
    const { violated, steps, ends } = await runNodes({ scenario: drawn(engine, selection, seed) });
    done.runs += 1;
    done.steps += steps;
    done.ends += ends;
    if (violated !== undefined) failure = { seed, violated };
    progress.update(done.runs, failure === undefined ? 0 : 1);
  }
  progress.clear();
  const elapsedMs = performance.now() - startedMs;
  const interrupted = signal.aborted && failure === undefined;
  const shrunk = failure && (await engine.shrink(drawn(engine, selection, failure.seed)));
  const story = shrunk?.result.violated
    ? engine.simulator.narrate(shrunk.scenario, shrunk.events, shrunk.result.violated)
    : undefined;
  const time = `${done.runs} runs in ${formatDuration(elapsedMs)}`;
  const result = failure === undefined ? 'nothing violated' : `seed ${failure.seed} failed`;
  terminal.emit(
    { event: 'nodes', ...done, elapsedMs, interrupted, ...failure, story },
    [
      `${interrupted ? 'interrupted after ' : ''}${time}, ${done.ends} crashes: ${result}`,
      ...(story ?? []).map((line) => `  ${line}`),
    ].join('\n'),
  );
  if (failure !== undefined) return EXIT.failed;
  return interrupted ? EXIT.interrupted : EXIT.ok;
}
