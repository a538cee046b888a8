/** Limits and timeouts of one HTTP server, as documented in `docs/clusters/reference/http.md`. */
export interface HttpLimits {
  /** Longest message, bytes: the cluster's own limit in the present epoch. */
  readonly payloadBytes: number;
  /** Bytes of request bodies in memory, over all connections. One body is always accepted. */
  readonly bodiesBytes: number;
  /** Bytes of unread responses, over all connections. One response is always sent. */
  readonly answersBytes: number;
  /** A client that reads nothing for this long while others wait for memory is disconnected. */
  readonly stuckTimeoutMs: number;
  /** Number of requests that may wait on one connection. */
  readonly pipelined: number;
  /** The maximum number of open sockets. Further connections are closed unread. */
  readonly connections: number;
  /** Number of open streams: server-sent events and newline-delimited JSON. */
  readonly streams: number;
  /** The timeout from opening the connection, or from the first byte of a later request, to the end of the headers. */
  readonly headersTimeoutMs: number;
  /** The timeout from the start of a request to the end of its body. */
  readonly requestTimeoutMs: number;
  /**
   * The idle timeout between two requests on one connection. Load balancers reuse a connection for 60 s, and return 502 if
   * it was closed meanwhile.
   */
  readonly keepAliveTimeoutMs: number;
  /** The timeout without traffic in either direction. It also applies to clients that do not read. */
  readonly idleTimeoutMs: number;
  /** Interval for checking deadlines: each may be late by this much. */
  readonly checkIntervalMs: number;
  /** The interval at which an otherwise silent event stream gets a comment line, to keep the connection alive. */
  readonly heartbeatMs: number;
  /** Events queued for a reader of `/v1/events` before some are dropped and reported as lost. */
  readonly eventsQueued: number;
  /** Time that `close` gives to responses in progress. */
  readonly closeTimeoutMs: number;
}

export const HTTP_LIMITS_DEFAULT: HttpLimits = {
  payloadBytes: 1_048_576,
  bodiesBytes: 67_108_864,
  answersBytes: 67_108_864,
  stuckTimeoutMs: 10_000,
  pipelined: 32,
  connections: 1_024,
  streams: 128,
  headersTimeoutMs: 5_000,
  requestTimeoutMs: 30_000,
  keepAliveTimeoutMs: 65_000,
  idleTimeoutMs: 90_000,
  checkIntervalMs: 1_000,
  heartbeatMs: 15_000,
  eventsQueued: 1_024,
  closeTimeoutMs: 2_000,
};

/** The size limit of a request body with a list of messages. It is raised if one message alone can be larger. */
const LIST_BYTES = 1_048_576;

/** Longest body with a list of messages of at most `payloadBytes` each. */
export function listBodyBytesMax(payloadBytes: number): number {
  return Math.max(LIST_BYTES, jsonBodyBytesMax(payloadBytes));
}

/** Longest body of a request with a message of at most `payloadBytes`: base64 and a little JSON. */
export function jsonBodyBytesMax(payloadBytes: number): number {
  return Math.ceil(payloadBytes * 1.4) + 1_024;
}
