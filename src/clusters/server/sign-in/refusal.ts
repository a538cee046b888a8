import { QuorumcastError } from '../../../host/platform/errors.ts';

/** Why a member does not sign a user in. The message reaches strangers and the log, so it quotes nothing of a token. */
export class SignInRefusal extends QuorumcastError {
  /** As `SignInError.reason`. */
  readonly reason: string;

  constructor(reason: string, message: string, hint: string, retryable = false) {
    super(retryable ? 'ERR_NOT_READY' : 'ERR_FORBIDDEN', message, { hint, retryable });
    this.reason = reason;
  }
}
