import { type Shrunk, shrinking } from '../../../lab/simulator/shrink/shrink.ts';
import type { Scenario } from '../../../lab/simulator/world/scenario.ts';
import { type NodesOptions, runNodes } from './run.ts';

/** The maximum number of runs per seed. A run of complete nodes takes as long as many runs of bare state machines. */
const TRIES_MAX = 1_000;
/** A minute of virtual time: more than any correct run needs once it has been shrunk to a few members. */
const PATIENCE_TICKS = 1_200;

/** Shortens a run of whole nodes that breaks a property. Undefined if it breaks none. */
export async function shrinkNodes(
  scenario: Scenario,
  more: Omit<NodesOptions, 'scenario' | 'observe' | 'replay'> = {},
): Promise<Shrunk | undefined> {
  const search = shrinking(scenario, TRIES_MAX);
  let asked = search.next();
  while (asked.done !== true)
    asked = search.next(await runNodes({ patienceTicks: PATIENCE_TICKS, ...more, ...asked.value }));
  return asked.value;
}
