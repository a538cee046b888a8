export type { BridgeEvent, BridgeOptions } from './bridge.ts';
export type { PostgresClient, PostgresPool } from './database.ts';
export { type OutboxReport, relayOutbox } from './outbox.ts';
export { type SinkOptions, type SinkReport, sinkToPostgres } from './sink.ts';
