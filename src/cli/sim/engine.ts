import { nodesScenario } from '../../clusters/lab/virtual/scenario.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import type { PropertyName } from '../../lab/simulator/checker/checker.ts';
import type { CampaignName } from '../../lab/simulator/scenarios/campaign.ts';
import type { Shrunk } from '../../lab/simulator/shrink/shrink.ts';
import type { RunResult } from '../../lab/simulator/world/run.ts';
import type { RunOptions } from '../../lab/simulator/world/run-members.ts';
import type { Scenario } from '../../lab/simulator/world/scenario.ts';
import type { SimulatorModule } from './mutant.ts';

/** Selects the scenario and the kind of run. It is plain data, because it is sent to worker threads. */
export interface Drawing {
  readonly campaign: CampaignName;
  readonly fixed: Partial<Scenario>;
  /** Whether to run whole nodes instead of bare protocol members. */
  readonly nodes?: boolean;
  /** Whether the cluster has a total order. Only whole nodes support this. */
  readonly ordered?: boolean;
}

/** Runs scenarios, on members alone or on whole nodes. */
export interface Engine {
  readonly simulator: SimulatorModule;
  readonly run: (scenario: Scenario, more?: Pick<RunOptions, 'observe' | 'replay'>) => Promise<RunResult>;
  readonly shrink: (scenario: Scenario) => Promise<Shrunk | undefined>;
}

/**
 * Imports the simulator from `url`. With `nodes`, also imports the modules that simulate complete nodes, from paths
 * relative to `url`.
 */
export async function importEngine(url: string, nodes: boolean | undefined): Promise<Engine> {
  const simulator: SimulatorModule = await import(url);
  if (nodes !== true) {
    return {
      simulator,
      run: async (scenario, more) => simulator.runScenario(scenario, { sha256: nativeSha256, ...more }),
      shrink: async (scenario) => simulator.shrink(scenario, nativeSha256),
    };
  }
  const beside = (path: string): string => new URL(path, url).href;
  const { runNodes }: typeof import('../../clusters/lab/virtual/run.ts') = await import(
    beside('clusters/lab/virtual/run.js')
  );
  const { shrinkNodes }: typeof import('../../clusters/lab/virtual/shrink.ts') = await import(
    beside('clusters/lab/virtual/shrink.js')
  );
  return {
    simulator,
    run: (scenario, more) => runNodes({ scenario, ...more }),
    shrink: (scenario) => shrinkNodes(scenario),
  };
}

/** The result of running one seed: the violated property, if any. */
export async function outcome(
  engine: Engine,
  drawing: Drawing,
  seed: number,
): Promise<PropertyName | 'undecided' | 'holds'> {
  const { violated, quiescent } = await engine.run(drawn(engine, drawing, seed));
  return violated?.property ?? (quiescent ? 'holds' : 'undecided');
}

/** The scenario of a seed. */
export function drawn({ simulator }: Engine, drawing: Drawing, seed: number): Scenario {
  const { campaign, fixed, nodes, ordered } = drawing;
  const scenario = simulator.CAMPAIGNS[campaign].draw(seed, fixed);
  return nodes === true ? nodesScenario(scenario, ordered) : scenario;
}
