import { describeError } from './command-error.ts';

/** Whether an argument looks like the address of a database with its password, in one of the forms that libpq reads. */
export function mayHavePassword(arg: string): boolean {
  return /postgres(?:ql)?:\/|:.*@|password\s*=/is.test(arg);
}

/** Errors repeat an argument that stands in the wrong place, and logs keep them. Returns the error without such addresses. */
export function withoutPasswords(error: unknown, args: readonly string[]): unknown {
  // The parser repeats an option's value alone, and `usageError` changes quotes.
  const secrets = args
    .filter(mayHavePassword)
    .map((arg) => arg.replace(/^--[\w-]+=/, ''))
    .flatMap((arg) => [arg, arg.replaceAll("'", '"')]);
  const described = describeError(error);
  const clean = (text: string): string =>
    secrets.reduce((rest, secret) => rest.replaceAll(secret, '[URL]'), text);
  const [message, hint] = [clean(described.message), clean(described.hint)];
  if (message === described.message && hint === described.hint) return error;
  return Object.assign(new Error(), described, { message, hint });
}
