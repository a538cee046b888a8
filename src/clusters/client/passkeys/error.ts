import { type ErrorDetails, QuorumcastError } from '../../../base/quorumcast-error.ts';

/**
 * Why there is no key.
 * - `cancelled`: the prompt was closed, timed out or was not allowed, or there is no passkey. Browsers do not say which.
 * - `unsupported`: this browser, address or passkey cannot give a key.
 * - `invalid-code`: the text is not a recovery code.
 * - `other-key`: the browser stores another key, which only `forgetKey` removes.
 * - `damaged`: the stored key cannot be read.
 */
export type KeyErrorReason = 'cancelled' | 'unsupported' | 'invalid-code' | 'other-key' | 'damaged';

/** A call of `quorumcast/passkeys` has failed, and changed no stored key. Its code is ERR_ABORTED or ERR_IDENTITY. */
export class KeyError extends QuorumcastError {
  readonly reason: KeyErrorReason;

  constructor(reason: KeyErrorReason, message: string, details: Pick<ErrorDetails, 'hint' | 'cause'>) {
    const retryable = reason === 'cancelled';
    super(retryable ? 'ERR_ABORTED' : 'ERR_IDENTITY', message, { ...details, retryable });
    this.reason = reason;
  }
}
