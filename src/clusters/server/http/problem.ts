import { STATUS_CODES } from 'node:http';
import { memoryHint } from '../../../base/memory-hint.ts';
import { UsageError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import { QuorumcastError, type QuorumcastErrorCode } from '../../../host/platform/errors.ts';
import type { Logger } from '../../host/options/api.ts';

/** The body of an error response: RFC 9457, with the fields of every error in this project. */
export interface Problem {
  readonly type: string;
  readonly title: string;
  readonly status: number;
  readonly detail: string;
  readonly code: QuorumcastErrorCode;
  readonly hint: string;
  readonly definite: boolean;
  readonly retryable: boolean;
}

/** Details of a problem besides its status and message. */
export interface ProblemDetails {
  readonly code?: QuorumcastErrorCode;
  readonly hint?: string;
  readonly definite?: boolean;
  readonly retryable?: boolean;
  /** Additional headers. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Additional fields of the body. */
  readonly members?: object;
  readonly cause?: unknown;
}

/** Thrown to end a request with an error response. */
export class HttpProblem extends Error {
  override readonly name = 'HttpProblem';
  readonly status: number;
  readonly code: QuorumcastErrorCode;
  readonly hint: string;
  readonly definite: boolean;
  readonly retryable: boolean;
  readonly headers: Readonly<Record<string, string>>;
  readonly #members: object | undefined;

  constructor(status: number, detail: string, details: ProblemDetails = {}) {
    super(detail, details.cause === undefined ? undefined : { cause: details.cause });
    this.status = status;
    this.code = details.code ?? 'ERR_USAGE';
    this.hint = details.hint ?? '';
    this.definite = details.definite ?? true;
    this.retryable = details.retryable ?? false;
    this.headers = details.headers ?? {};
    this.#members = details.members;
  }

  toJSON(): Problem {
    return {
      type: `urn:quorumcast:${this.code}`,
      title: STATUS_CODES[this.status] ?? 'Error',
      status: this.status,
      detail: this.message,
      code: this.code,
      hint: this.hint,
      definite: this.definite,
      retryable: this.retryable,
      ...this.#members,
    };
  }
}

export const PROBLEM_TYPE = 'application/problem+json';

/** The headers and body of an error response. */
export function problemParts(problem: HttpProblem): { headers: Record<string, string>; body: string } {
  return {
    headers: { ...problem.headers, 'Content-Type': PROBLEM_TYPE },
    body: `${JSON.stringify(problem)}\n`,
  };
}

/** After how many seconds a client should retry. */
const RETRY_AFTER: Partial<Record<number, string>> = { 429: '1', 503: '5' };

const STATUS_OF: Partial<Record<QuorumcastErrorCode, number>> = {
  ERR_USAGE: 400,
  ERR_CURSOR: 400,
  ERR_CLUSTER_INVALID: 400,
  ERR_FORBIDDEN: 403,
  ERR_NOT_FOUND: 404,
  ERR_IDEMPOTENCY_CONFLICT: 409,
  ERR_CONSUMER_BUSY: 409,
  ERR_CLUSTER_MISMATCH: 409,
  ERR_CLUSTER_UNSIGNED: 409,
  ERR_NOT_A_MEMBER: 409,
  ERR_IDENTITY: 409,
  ERR_PAYLOAD_TOO_LARGE: 413,
  ERR_RETENTION: 410,
  ERR_ALREADY_APPLIED: 410,
  ERR_GAP: 410,
  ERR_NOT_READY: 503,
  ERR_REFUSED: 422,
  ERR_BACKLOG_FULL: 429,
  ERR_INTERNAL: 500,
  ERR_TIMEOUT: 504,
};

/** Converts an error into a response. Unexpected errors become an internal error without details. */
export function problemOf(error: unknown): HttpProblem {
  if (error instanceof HttpProblem) return error;
  if (error instanceof QuorumcastError) {
    // Errors of the environment (disk, state, closing) make the service unavailable.
    const status = STATUS_OF[error.code] ?? 503;
    const retryAfter = RETRY_AFTER[status];
    return new HttpProblem(status, error.message, {
      code: error.code,
      hint: error.hint,
      definite: error.definite,
      retryable: error.retryable,
      headers: retryAfter === undefined ? {} : { 'Retry-After': retryAfter },
      cause: error,
    });
  }
  // The host denies memory with a RangeError, which is not the fault of the request.
  const hint = error instanceof RangeError ? memoryHint(error) : undefined;
  if (hint !== undefined)
    return new HttpProblem(503, reasonOf(error), { code: 'ERR_CONFIG', hint, definite: false, cause: error });
  if (error instanceof UsageError || error instanceof RangeError) {
    return new HttpProblem(400, error.message, { cause: error });
  }
  return new HttpProblem(500, 'an internal error; see the log of the node', {
    code: 'ERR_INTERNAL',
    hint: 'please report it with the log line',
    definite: false,
    cause: error,
  });
}

const REFUSED_FOR: Partial<Record<number, string>> = { 401: 'token', 403: 'origin', 421: 'host' };

/** Logs a refused request from another origin or with a wrong host. */
export function logRefusal(logger: Logger, problem: HttpProblem): void {
  // The node itself returns 403 only for a request that lacks a signature by the member's key.
  const isOfNode = problem.status === 403 && problem.cause instanceof QuorumcastError;
  const reason = isOfNode ? 'key' : REFUSED_FOR[problem.status];
  if (reason !== undefined) logger.warn('http.refused', { reason, detail: problem.message });
}
