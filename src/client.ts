export { QuorumcastError, UsageError } from './base/index.ts';
export {
  type CallOptions,
  type Client,
  ClientError,
  type ClientKey,
  type ClientOptions,
  createClient,
  type Fault,
  type FaultKind,
  generateKey,
  type LocalKey,
  loadKey,
  type OrderedMessage,
  type OrderedOptions,
  type Outcome,
  type ReadValue,
  RefusedError,
} from './client/index.ts';
export type { Fetch } from './http/index.ts';
export { ForkError, ProofError, type SignedCommand, type Signer } from './proof/index.ts';
export type { Key } from './state/index.ts';
