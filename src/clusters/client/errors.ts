import { type ErrorDetails, QuorumcastError, type QuorumcastErrorCode } from '../../base/quorumcast-error.ts';
import { onAbort, type Signal } from '../../base/signal.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { visible } from '../../base/visible.ts';
import type { SignedCommand } from '../../proof/signed-command.ts';
import type { EpochFiles, Fault, Outcome } from './types.ts';

/** No member gave an answer that verifies, or the caller aborted the call. */
export class ClientError extends QuorumcastError {
  /** The last failure of each member. */
  readonly faults: readonly Fault[];
  /**
   * The command whose outcome is unknown, if one was sent. Pass it to `send` to ask again; it cannot take effect twice.
   */
  readonly signed: SignedCommand | undefined;
  /** Present if the cluster has forked: two chains of epochs that both verify, and that contradict each other. */
  readonly evidence?: readonly [EpochFiles, EpochFiles];

  constructor(
    code: QuorumcastErrorCode,
    message: string,
    details: ErrorDetails & {
      readonly faults?: readonly Fault[];
      readonly signed?: SignedCommand | undefined;
      readonly evidence?: readonly [EpochFiles, EpochFiles] | undefined;
    },
  ) {
    super(code, message, { ...details, definite: details.signed === undefined });
    this.faults = details.faults ?? [];
    this.signed = details.signed;
    if (details.evidence !== undefined) this.evidence = details.evidence;
  }
}

/** A quorum has signed that a command had no effect and never will have one. The error's code is ERR_REFUSED. */
export class RefusedError extends QuorumcastError {
  /**
   * The code of the rules' `Refusal`, or one of the machine's own, such as `expired`. Rules may use those codes too, so
   * rely on `retryable` to decide whether to submit again.
   */
  readonly refused: string;
  readonly outcome: Outcome<undefined>;
  /**
   * The explanation that came with the code: the message of the `Refusal` or of the schema. No quorum has signed it, so
   * the member that answered may have made it up. The text is one line and is safe to print.
   */
  readonly unsignedMessage: string | undefined;

  constructor(
    refused: string,
    outcome: Outcome<undefined>,
    details: Pick<ErrorDetails, 'hint' | 'retryable'> & {
      readonly unsignedMessage?: string | undefined;
    } = { retryable: refused === 'expired' || refused === 'other-version' },
  ) {
    super('ERR_REFUSED', `the command was refused, and had no effect: ${refused}`, details);
    this.refused = refused;
    this.outcome = outcome;
    this.unsignedMessage = details.unsignedMessage;
  }
}

/** More than f members have signed that the rules refuse a query. The error's code is ERR_REFUSED. */
export class QueryRefusedError extends QuorumcastError {
  /** The code of the rules' `Refusal`, or else `unknown-query`, `over-limit`, `async-rules` or `exception`. */
  readonly refused: string;
  /** The index of the last message that the state included. */
  readonly index: number;

  constructor(
    name: string,
    refused: string,
    {
      index,
      message,
      cause,
    }: { readonly index: number; readonly message?: string; readonly cause?: unknown },
  ) {
    const why = message === undefined ? refused : `${refused} (${visible(message)})`;
    super('ERR_REFUSED', `the query "${name}" was refused: ${why}`, {
      hint: refused === 'exception' && cause !== undefined ? CAUSE_HINT : (QUERY_HINTS.get(refused) ?? ''),
      ...(cause !== undefined && { cause }),
    });
    this.refused = refused;
    this.index = index;
  }
}

/** Only the clients of a test cluster get the exception itself. */
const CAUSE_HINT = 'the query threw an exception, which is in `error.cause`';
const QUERY_HINTS = new Map([
  ['unknown-query', 'clients can call only the functions in `clientQueries` of the rules'],
  ['exception', "the query threw an exception: the members' logs have its text"],
]);

/** The length of a command, as members measure it. */
export function lengthOf(command: unknown): number {
  return encodeUtf8(JSON.stringify(command)).length;
}

/** The error for a command that was neither signed nor sent. */
export function commandTooLong(bytes: number, limit: number): ClientError {
  return new ClientError(
    'ERR_PAYLOAD_TOO_LARGE',
    `the command has ${bytes} bytes as JSON, but the limit is ${limit}`,
    {
      hint: 'send less, or raise `publicAccess.commandBytes` in the rules; an operator may have set a lower limit',
    },
  );
}

/** The error for a dry run that would read hidden keys. */
export function privateDryRun(faults: readonly Fault[] = []): ClientError {
  return new ClientError(
    'ERR_UNVERIFIED',
    'this dry run is not possible: nobody signs it, so it may read only public keys, and the cluster does not show those that it needs',
    {
      hint: 'check the input with a client query, or submit the command: a refused one has no effect. The rules declare public keys in `publicAccess.values`',
      faults,
    },
  );
}

/** Copies an error and attaches a command that may have been sent, so that the error is no longer `definite`. */
export function afterSending(error: ClientError, signed: SignedCommand): ClientError {
  const { code, message, faults, retryable, cause, evidence, hint } = error;
  return new ClientError(code, message, {
    faults,
    retryable,
    cause,
    evidence,
    signed,
    hint: undecided(hint),
  });
}

export function aborted(cause: unknown, signed?: SignedCommand): ClientError {
  const hint = signed === undefined ? '' : undecided();
  return new ClientError('ERR_ABORTED', 'the call was aborted', { cause, signed, hint });
}

/** Runs `work` unless the signal has fired, and stops waiting for it when it does. @throws ClientError ERR_ABORTED */
export async function unlessAborted<Value>(
  signal: Signal | undefined,
  work: () => Value | Promise<Value>,
): Promise<Value> {
  if (signal?.aborted === true) throw aborted(signal.reason);
  let forget: (() => void) | undefined;
  return new Promise<Value>((resolve, reject) => {
    forget = signal && onAbort(signal, () => reject(aborted(signal.reason)));
    Promise.resolve(work()).then(resolve, reject);
  }).finally(forget);
}

/** Returns the hint for a command whose outcome is unknown, followed by the hint for the cause. */
export function undecided(hint?: string): string {
  const advice =
    'the command may have taken effect, so do not submit it anew: `client.send(error.signed)` gets its outcome until two minutes after its expiry; after that, read the state';
  return hint === undefined ? advice : `${advice}. Besides, ${hint}`;
}

export const UPDATE_HINT = 'this program is out of date: reload the page, or update the program';

export function otherVersion(own: number, inForce: number): ClientError {
  const message = `this program is written for version ${own} of the rules, and version ${inForce} is in force`;
  if (own < inForce) return new ClientError('ERR_CLUSTER_MISMATCH', message, { hint: UPDATE_HINT });
  const hint = 'try again when the members have changed to it';
  return new ClientError('ERR_NOT_READY', message, { hint, retryable: true });
}
