import { type ErrorDetails, QuorumcastError } from '../../../base/quorumcast-error.ts';

/** A user could not be signed in. The message names the cause, and contains no token. */
export class SignInError extends QuorumcastError {
  /**
   * `denied`, `interrupted`, `browser`, `provider`, `member`, `not-set-up`, `token`, `not-staff`, `no-role`, `revoked`,
   * `token-used`, `too-many-sessions` or `other-secret`. docs/clusters/guides/users.md#when-sign-in-fails explains them. Later
   * releases may add others.
   */
  readonly reason: string;

  constructor(reason: string, message: string, details: ErrorDetails = {}) {
    super(details.retryable === true ? 'ERR_NOT_READY' : 'ERR_FORBIDDEN', message, details);
    this.reason = reason;
  }
}
