import { describeError } from '../shell/command-error.ts';

/** The result of one check. */
export interface DoctorFinding {
  /** The subject: settings, cluster, key, rules, data, log, order, record, entries, used, state, machine, port, http, public, memory, files, peer, progress, vote, sign-in. */
  readonly check: string;
  /** The member or file concerned, if there are several. */
  readonly subject: string;
  readonly level: 'ok' | 'warn' | 'fail';
  readonly message: string;
  /** Advice; empty if nothing needs to be done. */
  readonly hint: string;
}

/** A check that passed. */
export function ok(check: string, message: string, subject = ''): DoctorFinding {
  return { check, subject, level: 'ok', message, hint: '' };
}

/** Something to know or to do that leaves the exit code as it is. It is a check that passed, with a hint. */
export function note(check: string, message: string, hint: string, subject = ''): DoctorFinding {
  return { check, subject, level: 'ok', message, hint };
}

/** Something needs attention, although the member can work. */
export function warn(check: string, message: string, hint: string, subject = ''): DoctorFinding {
  return { check, subject, level: 'warn', message, hint };
}

/** Something prevents the member from working. */
export function fail(check: string, message: string, hint: string, subject = ''): DoctorFinding {
  return { check, subject, level: 'fail', message, hint };
}

/** Converts an error into a finding. Rethrows errors that indicate a bug in this program. */
export function failed(check: string, error: unknown, subject = ''): DoctorFinding {
  const { code, message, hint } = describeError(error);
  if (code === 'ERR_INTERNAL') throw error;
  return fail(check, message, hint, subject);
}
