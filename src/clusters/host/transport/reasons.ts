import type { RejectReason } from '../../../base/codec/handshake.ts';
import { REJECT_REASONS } from '../../../base/codec/handshake.ts';
import { FRAME_FAULTS } from '../../../host/transport/frame-reader.ts';
import { SlowLookupError } from './name-resolver.ts';

/** All reasons for a refusal, on either side of a link. A closed set: they are metric labels. */
export const REFUSAL_REASONS = [...REJECT_REASONS, ...FRAME_FAULTS, 'tls-version', 'tls-failed'] as const;

/** One of `REFUSAL_REASONS`. */
export type RefusalReason = (typeof REFUSAL_REASONS)[number];

/** Why a link is down: a refusal, or a failure of the environment. */
export type DownReason =
  | RefusalReason
  /** The peer closed the connection without a reason. */
  | 'ended'
  /** Nothing arrived during the idle time. */
  | 'idle'
  | 'connection-refused'
  | 'name-not-found'
  | 'unreachable'
  | 'socket-error';

/** The reason to send to the peer for an error in its frames. */
export function rejectReasonOf(reason: DownReason): RejectReason | undefined {
  if (isRejectReason(reason)) return reason;
  return (FRAME_FAULTS as readonly string[]).includes(reason) ? 'bad-frame' : undefined;
}

/** Whether a reason counts as a refusal, rather than as a failure of the environment. */
export function isRefusal(reason: DownReason): reason is RefusalReason {
  return (REFUSAL_REASONS as readonly string[]).includes(reason);
}

function isRejectReason(reason: DownReason): reason is RejectReason {
  return (REJECT_REASONS as readonly string[]).includes(reason);
}

/** Translates a socket error for the dialling side. `detail`: the system's own code or text. */
export function reasonOfSocketError(error: Error): { readonly reason: DownReason; readonly detail: string } {
  if (error instanceof SlowLookupError) return { reason: 'name-not-found', detail: error.message };
  const code = 'code' in error ? String(error.code) : '';
  return {
    reason: BY_CODE[code] ?? (isTlsError(code) ? 'tls-failed' : 'socket-error'),
    detail: code || error.message,
  };
}

/** Translates a failed TLS handshake of an incoming connection. */
export function reasonOfTlsError(error: Error): RefusalReason {
  const code = 'code' in error ? String(error.code) : '';
  return VERSION_CODES.has(code) ? 'tls-version' : 'tls-failed';
}

function isTlsError(code: string): boolean {
  return code.startsWith('ERR_SSL') || code.startsWith('ERR_TLS') || code === 'EPROTO';
}

const VERSION_CODES: ReadonlySet<string> = new Set([
  'ERR_SSL_UNSUPPORTED_PROTOCOL',
  'ERR_SSL_WRONG_VERSION_NUMBER',
  'ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION',
  'ERR_SSL_VERSION_TOO_LOW',
]);

const BY_CODE: Readonly<Record<string, DownReason>> = {
  ECONNREFUSED: 'connection-refused',
  ENOTFOUND: 'name-not-found',
  EAI_AGAIN: 'name-not-found',
  EHOSTUNREACH: 'unreachable',
  ENETUNREACH: 'unreachable',
  ETIMEDOUT: 'timeout',
};
