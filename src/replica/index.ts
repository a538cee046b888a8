export { MachineHandle } from './handle.ts';
export { type LastSeal, readLastSeal } from './last-seal.ts';
export { describeMessage, machineNamedIn } from './machine/describe.ts';
export {
  type CheckedRules,
  type CommandContext,
  type CommandOf,
  type CommandSchema,
  checkRules,
  defineRules,
  type Guard,
  isRefusal,
  Machine,
  MachineMessages,
  type MachinePlatform,
  type MigrationContext,
  NoTimeRefusal,
  PLAIN_DEPTH_MAX,
  type Queries,
  type QueriesOf,
  type QueryArguments,
  type QueryResult,
  type RangeOptions,
  Refusal,
  type ResultOf,
  type RulesVersion,
  SEAL_NUMBERS,
  type StateEntry,
  type StateMachine,
  type StateView,
  type TransactContext,
  type Transaction,
  type TransactRules,
  trySchema,
  type VersionedRules,
} from './machine/index.ts';
export { BLOCK_ENTRIES, blockBefore, checkBlock, encodeBlock, type OutcomeBlock } from './outcome-block.ts';
export { decodePeerMessage, encodePeerMessage, type PeerMessage, type SealOffer } from './peer-messages.ts';
export { Replica, type ReplicaPlatform } from './replica.ts';
export { outcomesOf } from './saved.ts';
export { ownerOfStates } from './seal-store.ts';
export { lastCommit, noteOf, type Snapshot, snapshotPiece, takeSnapshot } from './snapshot.ts';
export { decodeTransferMessage, encodeTransferMessage, loadState } from './transfer/index.ts';
export type {
  ClientAccess,
  OutcomeReceipt,
  ProvenSeal,
  RelayOptions,
  Replicated,
  ReplicatedKeys,
  ReplicatedMachine,
  ReplicateOptions,
  SealOptions,
  SignedOutcome,
  StateDifference,
  SubmitOptions,
} from './types.ts';
