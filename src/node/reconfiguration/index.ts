export type {
  ChangingNode,
  EpochLink,
  EpochMemberView,
  EpochsView,
  ProposalsView,
  ProposalView,
  RecordedMessage,
  RecordedOptions,
  VoteOptions,
} from './api.ts';
export {
  checkDataDir,
  checkLogs,
  type EpochOnDisk,
  type EpochsOnDisk,
  readEpochsOnDisk,
  type StartingMember,
  startingMember,
} from './epochs-on-disk.ts';
export type { ClusterNode, NodeInternals } from './internals.ts';
export { JOIN_HINT } from './joining-node.ts';
export { readRecordKeys } from './record/record-keys.ts';
export { refuseJoiningInMemory } from './refusals.ts';
export { createNode, startNode } from './start.ts';
export { openStoppedMember } from './stopped-member.ts';
export {
  type AdmissionOptions,
  admit,
  awaitAdmission,
  type KnownMachines,
  knownMachines,
  machinesToName,
  proposalNamed,
  unknownProposal,
} from './votes/index.ts';
