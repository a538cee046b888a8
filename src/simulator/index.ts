export { type AdversaryContext, type Lie, type Tamper, TamperingParticipant } from './adversary/adversary.ts';
export { AGREEMENT_LIARS, type AgreementLiar, type AgreementLiarName } from './adversary/agreement-liars.ts';
export { ADVERSARIES, type Adversary, type AdversaryName } from './adversary/index.ts';
export {
  AGREEMENT_PLANS,
  type AgreementPlan,
  type AgreementScenario,
  drawAgreement,
} from './agreement/plan.ts';
export {
  type AgreementMachine,
  type AgreementMaker,
  type AgreementResult,
  ROUNDS_LIMIT,
  runAgreement,
} from './agreement/run.ts';
export { CAMPAIGNS, type Campaign, type CampaignName, runScenario } from './campaign/campaign.ts';
export {
  noCounts,
  PRESETS,
  type Preset,
  type PresetName,
  RARE_PATHS,
  RareCounter,
  type RarePath,
} from './campaign/preset.ts';
export {
  type CheckContext,
  Checker,
  type Finding,
  PROPERTIES,
  type PropertyName,
  Tally,
  type Verdict,
} from './checker/checker.ts';
export { Judge } from './checker/judge.ts';
export {
  type Bend,
  BendingParticipant,
  type Decision,
  Ear,
  type Heard,
  Heights,
  LetterNames,
  Liar,
  type Mind,
  type MindContext,
  type MindFactory,
} from './deprecated.ts';
export { type Delivered, type Durable, isDurable, SimulatedDisk } from './disk.ts';
export type { NodeDecision, RunDecision, Strike } from './event.ts';
export { type CrashPoint, type MessageLabel, TRACE_VERSION, type TraceEvent } from './event.ts';
export {
  type ExplorationResult,
  type ExplorationViolation,
  type Explored,
  type ExploredMessages,
  type ExploreOptions,
  type ExploreProgress,
  explore,
  type Model,
  type SearchOptions,
  type SearchProgress,
  search,
} from './explorer/explore.ts';
export { countedExplorations, EXPLORATIONS, type KnownExploration } from './explorer/known.ts';
export { Host, type HostOptions, type Sent, type Turn } from './host.ts';
export { MUTANTS } from './mutants/index.ts';
export { KILLS, type Kill } from './mutants/kills.ts';
export type { Mutant } from './mutants/mutant.ts';
export { Network, type Observer } from './network.ts';
export { narrate } from './shrink/narrate.ts';
export { ddmin, type ShrinkingRun, type Shrunk, shrink, shrinking } from './shrink/shrink.ts';
export { STRATEGIES, type Strategy } from './strategies/index.ts';
export { MessageObserver, type ObservedInstance } from './strategies/message-observer.ts';
export { ScriptedAttacker } from './strategies/scripted-attacker.ts';
export { checkTraces, type Trace } from './trace/check.ts';
export {
  contextOf,
  type NodeHeader,
  type ParsedTrace,
  parseTrace,
  parseTraceEvent,
  parseTraceHeader,
  type SimulatedHeader,
  simulatedHeader,
  type TraceHeader,
} from './trace/parse.ts';
export { TRIAL_LIARS, type TrialAttacker, type TrialAttackerContext, type TrialLiar } from './trial/liars.ts';
export { type ShrunkTrial, shrinkTrial } from './trial/shrink-trial.ts';
export {
  drawTrial,
  runTrial,
  type TrialAttackerFactory,
  type TrialMember,
  type TrialOptions,
  type TrialOutcome,
  type TrialProperty,
  type TrialResult,
  type TrialScenario,
  type TrialStep,
  type TrialSubject,
} from './trial/trial.ts';
export { type Attacker, type AttackerContext, type AttackerFactory, SilentMember } from './world/attacker.ts';
export { HighWaterMarks, MessageIds, type WorldOptions } from './world/base-world.ts';
export { durableEvent, labelOf, orderEvent } from './world/frames.ts';
export { type Cryptography, cryptographyOf } from './world/hashing.ts';
export { checkContext, type RunResult } from './world/run.ts';
export { type RunOptions, run } from './world/run-members.ts';
export {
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
} from './world/scenario.ts';
export { FaultInjector, type FaultyWorld, type Schedule, scheduleOf } from './world/schedule.ts';
export { World } from './world/world.ts';
