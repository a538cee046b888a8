export type { TransferFault } from './client.ts';
export { loadState } from './load.ts';
export {
  decodeMessage as decodeTransferMessage,
  encodeMessage as encodeTransferMessage,
} from './messages.ts';
export { type FetchProgress, type FetchTarget, StateTransfer, type TransferTarget } from './transfer.ts';
export type { Difference } from './walk.ts';
