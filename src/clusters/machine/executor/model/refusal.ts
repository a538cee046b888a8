import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import { isError } from '../../../../base/realm.ts';
import { reasonOf } from '../../../../base/reason.ts';

/**
 * Signals that a command had no effect. Rules throw a `Refusal`, and `submit` rejects with it. The members agree on
 * `code`. The message is seen only at the member that submitted the command.
 */
export class Refusal extends Error {
  override readonly name: 'Refusal';
  /** 1 to 64 letters, digits, ".", "_" and "-". */
  readonly code: string;
  /**
   * Whether the command certainly had no effect, as in a `QuorumcastError`. False only if the guard or a stack overflow
   * caused the refusal of this or an earlier command at this member, and the other members did not confirm that in
   * time.
   */
  readonly definite: boolean;

  constructor(code: string, message: string = code, options?: { readonly cause?: unknown }) {
    if (!isCode(code))
      // Do not reword this error: rules can catch and store its text, so a change would alter past outcomes.
      throw new TypeError('the code of a Refusal has 1 to 64 letters, digits, ".", "_" and "-"');
    // A stack trace costs more than a command, and a faulty member can cause thousands of refusals. `code` identifies
    // the source instead.
    const limit: unknown = Reflect.get(Error, 'stackTraceLimit');
    Reflect.set(Error, 'stackTraceLimit', 0);
    try {
      super(message, options);
    } finally {
      Reflect.set(Error, 'stackTraceLimit', limit);
    }
    this.name = 'Refusal';
    this.code = code;
    this.definite = true;
  }
}

/**
 * Returns a copy of a refusal with `definite` set to false. The original is not changed, because rules may throw one
 * instance many times.
 */
export function unconfirmed(error: unknown): Refusal {
  const { code, message, cause } = isRefusal(error)
    ? error
    : { code: REFUSED.exception, message: reasonOf(error), cause: error };
  const doubt = 'the other members have not confirmed this refusal, and may have applied the command';
  return Object.assign(new Refusal(code, `${message} (${doubt})`, { cause }), { definite: false });
}

/** The codes with which the machine itself refuses commands. */
export const REFUSED = {
  invalid: 'invalid-command',
  exception: 'exception',
  async: 'async-rules',
  conflict: 'key-conflict',
  version: 'other-version',
  noTime: 'no-time',
  expired: 'expired',
  limit: 'over-limit',
} as const;

/**
 * The machine's own `no-time` refusal, after which the command may be submitted again. The class distinguishes it from
 * a refusal of the rules with the same code.
 */
export class NoTimeRefusal extends Refusal {
  constructor() {
    super(REFUSED.noTime, 'the members have not agreed on a time yet: submit it again');
  }
}

/**
 * Returns whether the rules threw a refusal. The test uses the error's name, because the rules may have imported
 * another copy of this package.
 */
export function isRefusal(thrown: unknown): thrown is Refusal {
  return isError(thrown) && thrown.name === 'Refusal' && 'code' in thrown && isCode(thrown.code);
}

/**
 * Returns the message of what the rules threw, with its hint if it has one. Rules can throw any value, even one without
 * a text.
 */
export function textOf(thrown: unknown): string {
  if (!isError(thrown))
    // Do not reword this text: the sandbox code of engine 1, which cannot change, reports the same.
    return typeof thrown === 'string' ? thrown : 'the rules threw a value that is no error';
  return thrown instanceof QuorumcastError && thrown.hint !== ''
    ? `${thrown.message}; ${thrown.hint}`
    : thrown.message;
}

export function isCode(code: unknown): code is string {
  return typeof code === 'string' && /^[\w.-]{1,64}$/.test(code);
}
