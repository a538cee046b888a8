export { QuorumcastError } from './base/quorumcast-error.ts';
export { type AskOptions, type AskResult, ask, type Question } from './group/ask/ask.ts';
export { deleteGroup, joinGroup } from './group/join.ts';
export type { GroupTransport } from './group/member/transport.ts';
export type {
  Gathered,
  Group,
  GroupOptions,
  GroupStatus,
  JoinedGroup,
  PrivateMessage,
} from './group/member/types.ts';
export { assertSame } from './group/rounds/assert-same.ts';
export { seededRandom } from './group/rounds/seeded-random.ts';
export { createMemoryRelay } from './group/transports/memory-relay.ts';
export { type WebSocketTransport, webSocketTransport } from './group/transports/web-socket.ts';
export { type ClientKey, generateKey, type LocalKey, loadKey } from './keys/key.ts';
