import type { Prng } from '../../../base/prng.ts';
import type { CrashPoint, RunDecision, Strike } from '../../../lab/simulator/event.ts';
import { STRATEGIES } from '../../../lab/simulator/strategies/all.ts';
import type { AttackerFactory } from '../../../lab/simulator/world/attacker.ts';
import type { RunResult } from '../../../lab/simulator/world/run.ts';
import { PAUSE_TICKS, Run, SKIPPING_TICKS } from '../../../lab/simulator/world/run.ts';
import type { RunOptions } from '../../../lab/simulator/world/run-members.ts';
import type { Scenario } from '../../../lab/simulator/world/scenario.ts';
import { FaultInjector } from '../../../lab/simulator/world/schedule.ts';
import { type NodesPlan, NodeWorld } from './world.ts';

/** Missing messages have ten minutes to arrive once nothing fails any more. */
const PATIENCE_TICKS = 12_000;
/** The average number of steps between two submitted messages, and between two ticks. */
const BRISK = { submit: 6, tick: 64 };
/**
 * Replaces `BRISK` in runs with log trimming: fewer messages and more ticks, so that new messages are still sent while
 * old ones are dropped.
 */
const SLOW = { submit: 24, tick: 12 };
/** During a pause, in which no new faults are injected: the maximum number of steps between two ticks, per member. */
const PAUSE_STEPS = 40;
/** The maximum number of steps between two ticks. More than this indicates a message storm that never ends. */
const STEPS_PER_TICK = 100_000;
/** After this many consecutive steps in which nothing could happen, the run counts as idle. */
const IDLE_MAX = 32;
const PASS: RunDecision = ['pass'];

/** Maps each crash point to disk faults. */
const STRIKES_AT: Readonly<Record<Exclude<CrashPoint, 'full'>, readonly Strike[]>> = {
  'before-sync': ['before', 'before', 'power'],
  torn: ['torn', 'power'],
  'after-sync': ['after'],
  disk: ['EIO', 'ENOSPC', 'failed'],
};

/** How to run whole nodes. */
export interface NodesOptions extends Pick<RunOptions, 'scenario' | 'observe' | 'replay'>, NodesPlan {
  /** Controls the liars; default: the strategy that the scenario names. */
  readonly attacker?: AttackerFactory;
  /** Ticks in which missing messages must arrive once nothing fails any more; default 12,000, which is ten minutes. */
  readonly patienceTicks?: number;
}

/** The result of a run of whole nodes. */
export interface NodesResult extends RunResult {
  /** The number of disk calls that the first process of member 0 made. */
  readonly diskCalls: number;
  /** The number of processes that crashed or were killed. */
  readonly ends: number;
}

/**
 * Runs complete nodes on virtual machines: the real engine and log, with disks, links and time in memory. In the first
 * phase the scenario's faults are injected. In the second there are none, and all liveness properties must be met. The
 * same options give the same run.
 */
export async function runNodes(options: NodesOptions): Promise<NodesResult> {
  const { scenario, replay, patienceTicks = PATIENCE_TICKS } = options;
  const attacker = replay === undefined ? (options.attacker ?? strategyOf(scenario)) : undefined;
  const recorded = options.observe !== undefined;
  const run = new Run(
    scenario,
    options.observe,
    (observe) => new NodeWorld({ scenario, attacker, recorded, observe }, options),
  );
  const { world } = run;
  // Do not record the steps in which the nodes open their logs, because a replay performs the same steps by itself.
  run.isRecording = false;
  await world.settled();
  await drain(run, Number.POSITIVE_INFINITY);
  run.isRecording = recorded && replay === undefined;
  if (replay === undefined) await unfold(run);
  for (const step of replay ?? []) {
    run.apply(step);
    if (!world.isSettled) await world.settled();
  }
  run.isRecording = false;
  const quiescent = !run.judge.violated && (await complete(run, patienceTicks));
  return { ...run.end(quiescent), ends: world.ends, diskCalls: world.diskCalls };
}

/** The first phase: injects the scenario's faults until nothing is left to happen. */
async function unfold(run: Run<NodeWorld>): Promise<void> {
  const { world } = run;
  const faults = new FaultInjector(world, (decision) => run.apply(forNodes(decision, world.prng)));
  faults.begin();
  await world.settled();
  for (let left = run.stepsMax, idle = 0; left > 0 && idle < IDLE_MAX && !run.judge.violated; left -= 1) {
    // Try twice to inject a fault, so that faults are as frequent per message as in the simulator that runs only the
    // protocol code, without whole nodes.
    const hasMoved = faults.next() || faults.next() || advance(run, faults);
    idle = hasMoved ? 0 : idle + 1;
    if (!world.isSettled) await world.settled();
    if (!run.drawPause()) continue;
    for (let tick = 0; tick < PAUSE_TICKS && !run.judge.violated; tick += 1) {
      await drain(run, PAUSE_STEPS * world.scenario.n);
      run.apply(PASS);
      await world.settled();
    }
  }
}

/** Makes one more thing happen. Returns false if nothing can. */
function advance(run: Run<NodeWorld>, faults: FaultInjector): boolean {
  const { world } = run;
  const { prng } = world;
  const { due } = world.submissions;
  const rhythm = world.scenario.keeps === undefined ? BRISK : SLOW;
  if (due.length > 0 && prng.chance(1, rhythm.submit)) return run.apply(['submit', prng.pick(due)]);
  if (!run.mayAct || !prng.chance(1, 5)) {
    const step = world.isTickNext || prng.chance(1, rhythm.tick) ? PASS : world.pick();
    if (step !== undefined) return run.apply(step);
    if (due.length > 0) return run.apply(['submit', prng.pick(due)]);
    if (faults.arrive()) return true;
    if (!run.mayAct) return false;
  }
  run.act();
  return true;
}

/** Performs up to this many steps, until nothing is in flight or a tick is due. */
async function drain(run: Run<NodeWorld>, stepsMax: number): Promise<void> {
  const { world } = run;
  for (let left = stepsMax; left > 0 && !world.isTickNext; left -= 1) {
    const step = world.pick();
    if (step === undefined) return;
    run.apply(step);
    if (!world.isSettled) await world.settled();
  }
}

/** The second phase: heals all faults. Returns true once all liveness properties are met, or have had enough time. */
async function complete(run: Run<NodeWorld>, patienceTicks: number): Promise<boolean> {
  const { world, judge } = run;
  run.apply(['heal']);
  await world.settled();
  for (let tick = 0; tick < patienceTicks; tick += 1) {
    run.submitAll();
    for (let left = STEPS_PER_TICK; ; left -= 1) {
      const step = world.isTickNext ? PASS : world.pick();
      if (step === undefined) break;
      run.apply(step);
      if (!world.isSettled) await world.settled();
      if (judge.violated || left === 0) return false;
      // A liar that turns its marks into messages keeps the order busy forever, so mute the liars. A
      // message storm without liars is still a failure.
      if (left === STEPS_PER_TICK / 2) world.areLiarsMuted = true;
    }
    const hasSentAll = world.correct.every((id) => world.hasSentAll(id));
    if (hasSentAll && !judge.lacking && (world.findUnordered() ?? world.findUncertified()) === undefined)
      break;
    if (world.scenario.keeps !== undefined && (tick + 1) % SKIPPING_TICKS === 0) run.skipAll();
    run.apply(PASS);
    await world.settled();
  }
  world.requireAccepted();
  const unordered = world.findUnordered();
  if (unordered !== undefined)
    world.broken(unordered, 'a message that it delivered has no index in the total order');
  else world.judgeRecords();
  return true;
}

/** Translates a crash from the protocol-only simulator into a disk fault or a process failure of a whole node. */
function forNodes(decision: RunDecision, prng: Prng): RunDecision {
  if (decision[0] !== 'crash') return decision;
  const [, node, point] = decision;
  return point === 'full' ? ['full', node] : ['strike', node, prng.pick(STRIKES_AT[point])];
}

function strategyOf({ adversary }: Scenario): AttackerFactory | undefined {
  if (adversary === '') return undefined;
  const strategy = STRATEGIES[adversary];
  if (strategy === undefined) throw new RangeError(`there is no strategy called "${adversary}"`);
  return strategy.make;
}
