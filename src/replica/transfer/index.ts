export { loadState } from './load.ts';
export {
  decodeMessage as decodeTransferMessage,
  encodeMessage as encodeTransferMessage,
} from './messages.ts';
export type { TransferFault } from './taker.ts';
export { type FetchProgress, type FetchTarget, StateTransfer, type TransferTarget } from './transfer.ts';
export type { Difference } from './walk.ts';
