export { QuorumcastError } from './base/index.ts';
export {
  type BridgeEvent,
  type BridgeOptions,
  type OutboxReport,
  type PostgresClient,
  type PostgresPool,
  relayOutbox,
  type SinkOptions,
  type SinkReport,
  sinkToPostgres,
} from './bridges/index.ts';
