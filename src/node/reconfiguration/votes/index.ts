export { type AdmissionOptions, admit, awaitAdmission } from './admission.ts';
export { unknownProposal } from './explain.ts';
export { Governance } from './governance.ts';
export { type KnownMachines, knownMachines, machinesToName } from './machine-list.ts';
export { proposalNamed } from './short-digests.ts';
