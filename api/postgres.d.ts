// What `quorumcast/postgres` exports, and what that leads to. Written by `npm run api`.

export {
  BridgeEvent,
  BridgeOptions,
  OutboxReport,
  PostgresClient,
  PostgresPool,
  QuorumcastError,
  SinkOptions,
  SinkReport,
  relayOutbox,
  sinkToPostgres,
};

// base/quorumcast-error
declare const ERROR_CODES: readonly ['ERR_CONFIG', 'ERR_CLUSTER_INVALID', 'ERR_CLUSTER_UNSIGNED', 'ERR_CLUSTER_MISMATCH', 'ERR_IDENTITY', 'ERR_NOT_A_MEMBER', 'ERR_HISTORY_REFUSED', 'ERR_ADDRESS_IN_USE', 'ERR_LISTEN', 'ERR_DATA_DIR_LOCKED', 'ERR_DATA_DIR', 'ERR_STORAGE_CORRUPT', 'ERR_STORAGE_FAILED', 'ERR_STATE_LOST', 'ERR_STATE_ROLLED_BACK', 'ERR_PAYLOAD_TOO_LARGE', 'ERR_BACKLOG_FULL', 'ERR_RETENTION', 'ERR_GAP', 'ERR_DIVERGED', 'ERR_NOT_READY', 'ERR_UNVERIFIED', 'ERR_REFUSED', 'ERR_IDEMPOTENCY_CONFLICT', 'ERR_ALREADY_APPLIED', 'ERR_CONSUMER_BUSY', 'ERR_CURSOR', 'ERR_TIMEOUT', 'ERR_ABORTED', 'ERR_CLOSED', 'ERR_UNREACHABLE', 'ERR_NOT_FOUND', 'ERR_FORBIDDEN', 'ERR_USAGE', 'ERR_INTERNAL'];
type QuorumcastErrorCode = (typeof ERROR_CODES)[number];
interface ErrorDetails {
    readonly hint?: string;
    readonly definite?: boolean;
    readonly retryable?: boolean;
    readonly cause?: unknown;
}
declare class QuorumcastError extends Error {
    readonly name = "QuorumcastError";
    readonly code: QuorumcastErrorCode;
    readonly hint: string;
    readonly definite: boolean;
    readonly retryable: boolean;
    readonly docs: string;
    constructor(code: QuorumcastErrorCode, message: string, details?: ErrorDetails);
}

// clusters/client/bridges/bridge
type BridgeEvent =
{
    readonly event: 'messages';
    readonly index: number;
    readonly rows: number;
    readonly machine?: string;
}
 | {
    readonly event: 'state';
    readonly machine: string;
    readonly index: number;
    readonly keys: number;
}
 | {
    readonly event: 'copying';
    readonly machine: string;
    readonly keys: number;
}
 | {
    readonly event: 'skipped';
    readonly from: number;
    readonly to: number;
    readonly machine?: string;
}
 | {
    readonly event: 'sent';
    readonly rows: number;
}
 | {
    readonly event: 'refused';
    readonly id: string;
    readonly message: string;
}
 | {
    readonly event: 'waiting';
    readonly code: string;
    readonly message: string;
    readonly hint: string;
} | {
    readonly event: 'resumed';
}
 | {
    readonly event: 'warning';
    readonly message: string;
    readonly hint: string;
};
interface BridgeOptions {
    readonly member?: string | undefined;
    readonly token?: string | undefined;
    readonly follow?: boolean | undefined;
    readonly signal?: AbortSignal | undefined;
    readonly onEvent?: ((event: BridgeEvent) => void) | undefined;
}

// clusters/client/bridges/database
interface PostgresClient {
    query(text: string, values?: unknown[]): Promise<{
        readonly rows: unknown[];
    }>;
    on(event: 'error', listener: (error: Error) => void): unknown;
    off(event: 'error', listener: (error: Error) => void): unknown;
}
interface PostgresPool extends PostgresClient {
    readonly totalCount: number;
    connect(): Promise<PostgresClient & {
        release(destroy?: boolean): void;
    }>;
}

// clusters/client/bridges/outbox
interface OutboxReport {
    readonly sent: number;
    readonly refused: number;
    readonly inDoubt: number;
}
declare function relayOutbox(client: PostgresClient | PostgresPool, options?: BridgeOptions): Promise<OutboxReport>;

// clusters/client/bridges/sink
interface SinkOptions extends BridgeOptions {
    readonly machines?: readonly string[] | 'all' | undefined;
    readonly history?: readonly string[] | 'all' | undefined;
    readonly messages?: boolean | undefined;
    readonly skipGap?: boolean | undefined;
}
interface SinkReport {
    readonly index: number | undefined;
    readonly machines: Readonly<Record<string, number>>;
    readonly history?: Readonly<Record<string, number>>;
}
declare function sinkToPostgres(client: PostgresClient | PostgresPool, options?: SinkOptions): Promise<SinkReport>;
