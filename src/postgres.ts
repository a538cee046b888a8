export { QuorumcastError } from './base/quorumcast-error.ts';
export type { BridgeEvent, BridgeOptions } from './bridges/bridge.ts';
export type { PostgresClient, PostgresPool } from './bridges/database.ts';
export { type OutboxReport, relayOutbox } from './bridges/outbox.ts';
export { type SinkOptions, type SinkReport, sinkToPostgres } from './bridges/sink.ts';
