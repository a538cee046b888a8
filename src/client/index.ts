export { createClient } from './client.ts';
export { ClientError, RefusedError } from './errors.ts';
export { type ClientKey, generateKey, type LocalKey, loadKey } from './key.ts';
export type {
  CallOptions,
  Client,
  ClientOptions,
  Fault,
  FaultKind,
  OrderedMessage,
  OrderedOptions,
  Outcome,
  ReadValue,
} from './types.ts';
