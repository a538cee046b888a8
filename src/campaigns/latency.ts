import type { NodeId } from '../base/committee/committee.ts';
import { LIMITS_DEFAULT } from '../base/committee/limits.ts';
import { NodeWorld } from '../clusters/lab/virtual/world.ts';
import { STRATEGIES } from '../lab/simulator/strategies/all.ts';
import type { RunResult } from '../lab/simulator/world/run.ts';
import { Run } from '../lab/simulator/world/run.ts';
import { scenario as scenarioOf } from '../lab/simulator/world/scenario.ts';

const STEP_MS = 10;
/** Links take up to 400 ms here, so a command is sent about every other message delay. */
const COMMAND_MS = 400;
/** The attacker acts this often. */
const ACT_MS = 500;
/** A command that has no index this long after the last one was sent counts as never ordered. */
const PATIENCE_MS = 120_000;

/** Options of `measureLatency`. */
export interface LatencyOptions {
  readonly seed: number;
  readonly n: number;
  /** The attack strategy of the last member. Without one that member is correct; the link delays stay the same. */
  readonly adversary?: string;
  readonly commands: number;
}

/** What `measureLatency` found. */
export interface LatencyResult extends Pick<RunResult, 'violated'> {
  /** The median time until a command is ordered at its sender; infinite if any command was never ordered. */
  readonly medianMs: number;
}

/** Lets all members but the last send commands at a steady pace, in whole nodes whose links each have a delay and a jitter. */
export async function measureLatency({
  seed,
  n,
  adversary,
  commands,
}: LatencyOptions): Promise<LatencyResult> {
  const scenario = scenarioOf({
    n,
    seed,
    limits: { ...LIMITS_DEFAULT, payloadBytes: 1_024, ordered: true },
    schedule: 'latency',
    broadcasts: commands,
    ...(adversary !== undefined && { faulty: [n - 1], adversary }),
  });
  const attacker = adversary === undefined ? undefined : STRATEGIES[adversary]?.make;
  if (adversary !== undefined && attacker === undefined)
    throw new RangeError(`there is no strategy called "${adversary}"`);
  const run = new Run(
    scenario,
    undefined,
    (observe) => new NodeWorld({ scenario, attacker, recorded: false, observe }, {}),
  );
  const { world } = run;
  await drain(run);
  run.apply(['open']);
  const { committee } = world;
  const waiting = new Set<{ readonly sender: NodeId; readonly seq: number; readonly sentMs: number }>();
  const tookMs: number[] = [];
  for (let sent = 0; tookMs.length < commands && world.now < commands * COMMAND_MS + PATIENCE_MS; ) {
    world.elapse(STEP_MS);
    if (sent < commands && world.now % COMMAND_MS === 0) {
      const sender = committee.member(sent % (n - 1));
      run.apply(['submit', sender]);
      // Liars need messages of their own to lie about. A correct last member sends them too.
      if (sender === 0) run.apply(['submit', committee.member(n - 1)]);
      waiting.add({ sender, seq: 1 + Math.floor(sent / (n - 1)), sentMs: world.now });
      sent += 1;
    }
    if (world.now % ACT_MS === 0) run.act();
    await drain(run);
    for (const command of waiting)
      if (world.isOrdered(command.sender, command.seq) && waiting.delete(command))
        tookMs.push(world.now - command.sentMs);
  }
  const medianMs = tookMs.length < commands ? undefined : tookMs.sort((a, b) => a - b)[commands >> 1];
  return { medianMs: medianMs ?? Number.POSITIVE_INFINITY, violated: run.end(false).violated };
}

/** Runs all steps that take no virtual time. */
async function drain(run: Run<NodeWorld>): Promise<void> {
  const { world } = run;
  for (;;) {
    if (!world.isSettled) await world.settled();
    const step = world.pickDue();
    if (step === undefined) return;
    run.apply(step);
  }
}
