export { QuorumcastError, UsageError } from './base/quorumcast-error.ts';
export { createClient } from './clusters/client/client.ts';
export { ClientError, QueryRefusedError, RefusedError } from './clusters/client/errors.ts';
export type { Fetch } from './clusters/client/requests/endpoint.ts';
export type {
  CallOptions,
  Client,
  ClientOptions,
  Fault,
  FaultKind,
  FoundOutcome,
  OrderedMessage,
  OrderedOptions,
  Outcome,
  QueryAnswer,
  ReadValue,
} from './clusters/client/types.ts';
export type { DryRun } from './clusters/machine/executor/rules/rules.ts';
export { type ClientKey, generateKey, type LocalKey, loadKey } from './keys/key.ts';
export type { Signer } from './proof/checkpoint.ts';
export { ProofError } from './proof/error.ts';
export { ForkError } from './proof/fork.ts';
export type { SignedCommand } from './proof/signed-command.ts';
export type { Key } from './proof/trie/key.ts';
export type { EventsOptions, TopicEvent } from './proof/trie/topic.ts';
