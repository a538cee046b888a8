export { QuorumcastError } from './base/quorumcast-error.ts';
export type { BridgeEvent, BridgeOptions } from './clusters/client/bridges/bridge.ts';
export type { PostgresClient, PostgresPool } from './clusters/client/bridges/database.ts';
export { type OutboxReport, relayOutbox } from './clusters/client/bridges/outbox.ts';
export { type SinkOptions, type SinkReport, sinkToPostgres } from './clusters/client/bridges/sink.ts';
