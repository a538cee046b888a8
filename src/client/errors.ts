import { type ErrorDetails, QuorumcastError, type QuorumcastErrorCode } from '../base/index.ts';
import type { SignedCommand } from '../proof/index.ts';
import type { Fault, Outcome } from './types.ts';

/** No member gave an answer that verifies, or the caller gave up. */
export class ClientError extends QuorumcastError {
  /** What each member did last. */
  readonly faults: readonly Fault[];
  /** The command whose outcome is unknown, if one was sent. `send` asks for it again, without the risk of a second effect. */
  readonly signed: SignedCommand | undefined;

  constructor(
    code: QuorumcastErrorCode,
    message: string,
    details: ErrorDetails & {
      readonly faults?: readonly Fault[];
      readonly signed?: SignedCommand | undefined;
    },
  ) {
    super(code, message, { ...details, definite: details.signed === undefined });
    this.faults = details.faults ?? [];
    this.signed = details.signed;
  }
}

/** A quorum has signed that a command had no effect, and it never will have one. Its code is ERR_REFUSED. */
export class RefusedError extends QuorumcastError {
  /** The code of the rules' `Refusal`, or one of the machine's own, such as `expired`. */
  readonly refused: string;
  readonly outcome: Outcome<undefined>;

  constructor(refused: string, outcome: Outcome<undefined>) {
    const isRetryable = refused === 'expired' || refused === 'other-version';
    super('ERR_REFUSED', `the command was refused, and had no effect: ${refused}`, {
      hint: isRetryable ? 'it is safe to submit it again' : '',
      retryable: isRetryable,
    });
    this.refused = refused;
    this.outcome = outcome;
  }
}

export function aborted(cause: unknown, signed?: SignedCommand): ClientError {
  const hint = signed === undefined ? '' : undecided();
  return new ClientError('ERR_ABORTED', 'the call was aborted', { cause, signed, hint });
}

/** The advice for a command whose outcome is unknown, followed by that for the cause. */
export function undecided(hint?: string): string {
  const advice =
    'the command may have taken effect, so do not submit it anew: `client.send(error.signed)` tells until two minutes after it has expired, and later only the state does';
  return hint === undefined ? advice : `${advice}. Besides, ${hint}`;
}
