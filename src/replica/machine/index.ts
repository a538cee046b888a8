export { type CheckedRules, checkRules } from './check-rules.ts';
export { type CountSigned, obstacleError, untimelyAt } from './client-commands.ts';
export { Machine, type MachineOptions } from './machine.ts';
export { PLAIN_DEPTH_MAX, SEAL_NUMBERS } from './messages.ts';
export { MachineMessages, type Packed, type PreparedCommand, prepareSigned } from './outgoing.ts';
export { describeKey, ownKey } from './own-keys.ts';
export type { ImportedState } from './plain-object.ts';
export type { Guard, MachinePlatform } from './platform.ts';
export { isRefusal, NoTimeRefusal, REFUSED, Refusal, unconfirmed } from './refusal.ts';
export {
  type CommandContext,
  type CommandOf,
  type CommandSchema,
  defineRules,
  type MigrationContext,
  type Queries,
  type QueriesOf,
  type QueryArguments,
  type QueryResult,
  type RangeOptions,
  type ResultOf,
  type RulesVersion,
  type StateEntry,
  type StateMachine,
  type StateView,
  type TransactContext,
  type Transaction,
  type TransactRules,
  type VersionedRules,
} from './rules.ts';
export type { SignedPart } from './signed-list.ts';
export type {
  Batch,
  EpochMembers,
  LoggedLines,
  MachineCondition,
  OrderedMessage,
  Outcome,
  RulesWarning,
  Seal,
  Step,
  Upgrade,
} from './steps.ts';
export { trySchema } from './try-schema.ts';
