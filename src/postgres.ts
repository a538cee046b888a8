export { QuorumcastError } from './base/quorumcast-error.ts';
export type { BridgeEvent, BridgeOptions } from './client/bridges/bridge.ts';
export type { PostgresClient, PostgresPool } from './client/bridges/database.ts';
export { type OutboxReport, relayOutbox } from './client/bridges/outbox.ts';
export { type SinkOptions, type SinkReport, sinkToPostgres } from './client/bridges/sink.ts';
