export { QuorumcastError } from './base/quorumcast-error.ts';
export { type AskOptions, type AskResult, ask, type Question } from './group/ask.ts';
export { deleteGroup, joinGroup } from './group/join.ts';
export { createMemoryRelay } from './group/memory-relay.ts';
export type { GroupTransport } from './group/transport.ts';
export type {
  Gathered,
  Group,
  GroupOptions,
  GroupStatus,
  JoinedGroup,
  PrivateMessage,
} from './group/types.ts';
export { type WebSocketTransport, webSocketTransport } from './group/web-socket.ts';
export { type ClientKey, generateKey, type LocalKey, loadKey } from './keys/key.ts';
