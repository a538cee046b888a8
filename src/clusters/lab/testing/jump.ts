import { TICK_MS } from '../../../node/calls/status.ts';
import type { Machine } from '../../machine/executor/machine.ts';
import { ON_DEMAND } from '../../machine/executor/rules/check-rules.ts';
import { runningReplicas } from './replicas.ts';
import type { VirtualWorld } from './world.ts';

/**
 * A jump of the virtual clock pauses at no more than this many deadlines (timers set by the rules). Later deadlines run
 * at the end of the jump, so that rules with frequent timers do not slow it down.
 */
const STOPS_MAX = 100;
/**
 * How many ticks a clock jump waits at each deadline for the state machines to run it. Without a quorum the wait times
 * out.
 */
const PATIENCE_TICKS = 40;

/** Moves the clocks ahead as if all members were suspended, and resumed at each deadline and at the end. */
export async function jump(world: VirtualWorld, ticks: number): Promise<void> {
  const end = world.ticks + ticks;
  await world.pass(0);
  for (let stops = 0; world.ticks < end; stops += 1) {
    const next = Math.ceil(nextDeadline(world) / TICK_MS);
    const stop = next > world.ticks && stops < STOPS_MAX ? Math.min(next, end) : end;
    world.skip(stop - world.ticks - 1);
    await world.pass(1);
    for (let waited = 0; waited < PATIENCE_TICKS && isBehind(world, stop * TICK_MS); waited += 1)
      await world.pass(1);
  }
}

/** For each state machine, the replica that has applied most. Other replicas may be disconnected, and are ignored. */
function leadingMachines(world: VirtualWorld): Machine[] {
  const replicas = runningReplicas(world).filter(({ isCurrent }) => isCurrent);
  replicas.sort((a, b) => (a.served?.index ?? 0) - (b.served?.index ?? 0));
  const byName = new Map(replicas.map(({ name, served }) => [name, served]));
  return [...byName.values()].flatMap((served) => served?.machine ?? []);
}

function nextDeadline(world: VirtualWorld): number {
  return Math.min(...leadingMachines(world).map((machine) => machine.nextDeadline));
}

/** Whether a machine has yet to run a deadline, or to take a regular tick, that is due at this time. */
function isBehind(world: VirtualWorld, timeMs: number): boolean {
  return leadingMachines(world).some(
    ({ tickMs = ON_DEMAND, now, nextDeadline }) =>
      nextDeadline <= timeMs || (tickMs !== ON_DEMAND && now + tickMs < timeMs),
  );
}
