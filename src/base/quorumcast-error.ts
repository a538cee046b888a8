import { memoryHint } from './memory-hint.ts';

/** Errors of a node's environment. Each is explained in `docs/reference/errors.md`. */
export const ERROR_CODES = [
  'ERR_CONFIG',
  'ERR_CLUSTER_INVALID',
  'ERR_CLUSTER_UNSIGNED',
  'ERR_CLUSTER_MISMATCH',
  'ERR_IDENTITY',
  'ERR_NOT_A_MEMBER',
  'ERR_HISTORY_REFUSED',
  'ERR_ADDRESS_IN_USE',
  'ERR_LISTEN',
  'ERR_DATA_DIR_LOCKED',
  'ERR_DATA_DIR',
  'ERR_STORAGE_CORRUPT',
  'ERR_STORAGE_FAILED',
  'ERR_STATE_LOST',
  'ERR_STATE_ROLLED_BACK',
  'ERR_PAYLOAD_TOO_LARGE',
  'ERR_BACKLOG_FULL',
  'ERR_RETENTION',
  'ERR_GAP',
  'ERR_DIVERGED',
  'ERR_NOT_READY',
  'ERR_UNVERIFIED',
  'ERR_REFUSED',
  'ERR_IDEMPOTENCY_CONFLICT',
  'ERR_ALREADY_APPLIED',
  'ERR_CONSUMER_BUSY',
  'ERR_CURSOR',
  'ERR_TIMEOUT',
  'ERR_ABORTED',
  'ERR_CLOSED',
  'ERR_UNREACHABLE',
  'ERR_NOT_FOUND',
  'ERR_FORBIDDEN',
  'ERR_USAGE',
  'ERR_INTERNAL',
] as const;

/** One of `ERROR_CODES`. */
export type QuorumcastErrorCode = (typeof ERROR_CODES)[number];

/** Details of an error besides its message. */
export interface ErrorDetails {
  /** Advice in one sentence. */
  readonly hint?: string;
  /** Whether the operation certainly had no effect. False for timeouts. Default true. */
  readonly definite?: boolean;
  /** Whether a retry may succeed. Default false. */
  readonly retryable?: boolean;
  readonly cause?: unknown;
}

/**
 * An error of the environment: a file, a port, a peer's configuration, a deadline. States the problem, its cause and a
 * remedy.
 */
export class QuorumcastError extends Error {
  override readonly name = 'QuorumcastError';
  readonly code: QuorumcastErrorCode;
  readonly hint: string;
  readonly definite: boolean;
  readonly retryable: boolean;
  /** Where the code is explained, relative to the package's `docs/`. */
  readonly docs: string;

  constructor(code: QuorumcastErrorCode, message: string, details: ErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.code = code;
    this.hint = details.hint ?? '';
    this.definite = details.definite ?? true;
    this.retryable = details.retryable ?? false;
    this.docs = `reference/errors.md#${code.toLowerCase()}`;
  }
}

/**
 * An invalid call: a second proposal, a payload over the limit, a call after the end. The state is unchanged. Never caused by
 * a peer.
 */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** The error for a violated internal invariant. */
export function internalError(cause: unknown): QuorumcastError {
  return new QuorumcastError('ERR_INTERNAL', `internal invariant violated: ${String(cause)}`, {
    hint:
      memoryHint(cause) ??
      'the node stopped to avoid sending an unsafe vote; please report this with the log',
    cause,
  });
}
