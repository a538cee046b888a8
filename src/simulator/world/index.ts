export { type Attacker, type AttackerContext, type AttackerFactory, SilentMember } from './attacker.ts';
export { BaseWorld, HighWaterMarks, MessageIds, TICK_MS, type WorldOptions } from './base-world.ts';
export { durableEvent, labelOf, orderEvent } from './frames.ts';
export { CLUSTER, type Cryptography, cryptographyOf } from './hashing.ts';
export { type InFlightMessage, InFlightMessages } from './in-flight-messages.ts';
export { Links } from './links.ts';
export { checkContext, PAUSE_TICKS, Run, type RunResult, SKIPPING_TICKS } from './run.ts';
export { type RunOptions, run } from './run-members.ts';
export {
  CALM,
  type Chaos,
  committeeOf,
  SCHEDULE_SUMMARIES,
  SCHEDULES,
  type Scenario,
  type ScheduleName,
  SMALL_LIMITS,
  Submissions,
  scenario,
  settingsOf,
} from './scenario.ts';
export { FaultInjector, type FaultyWorld, ReusableRoute, type Schedule, scheduleOf } from './schedule.ts';
export { World } from './world.ts';
