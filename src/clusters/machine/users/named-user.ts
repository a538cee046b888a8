// Signs in a made-up user without a provider, for tests and development. Only a member can do this, and only for itself.
import { toHex } from '../../../base/bytes.ts';
import { portableSha256 } from '../../../base/crypto/digest.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import { SESSION_MS, STATUS_QUERY, type User, type UsersCommand } from './terms.ts';

/** A made-up user. The same name at the same member always has the same id. */
export interface NamedUser {
  readonly name: string;
  readonly member: string;
  /** The public key that `submitSigned` signs with. */
  readonly key: string;
  /** A time or a count. A key that has signed in before gets new roles or a new session only with a greater one. */
  readonly issuedAt: number;
  readonly roles?: readonly string[] | undefined;
  readonly claims?: Readonly<Record<string, string>> | undefined;
  readonly lifeMs?: number | undefined;
}

interface MemberMachine {
  readonly name: string;
  readonly queries: readonly string[];
  submit(command: unknown): Promise<unknown>;
}

export function pseudonymOfName(name: string): string {
  return toHex(portableSha256(encodeUtf8(`quorumcast/test-user/1\0${name}`))).slice(0, 32);
}

/**
 * Lets the member whose machine this is vouch for the key, and the key accept that.
 * @throws QuorumcastError ERR_USAGE for rules without `withUsers`; the refusal of either command
 */
export async function signInNamed(
  machine: MemberMachine,
  { name, member, key, issuedAt, roles = [], claims = {}, lifeMs = SESSION_MS.default }: NamedUser,
  submitSigned: (command: UsersCommand) => Promise<{ readonly result?: unknown }>,
): Promise<User> {
  if (!machine.queries.includes(STATUS_QUERY))
    throw new QuorumcastError('ERR_USAGE', `the rules of "${machine.name}" have no users`, {
      hint: 'wrap them in `withUsers` of quorumcast/users: docs/clusters/guides/users.md',
    });
  const user = pseudonymOfName(name);
  const vouch: UsersCommand = { type: '$users.vouch', user, key, roles, claims, issuedAt, lifeMs };
  await machine.submit(vouch);
  return (await submitSigned({ type: '$users.accept', member, user })).result as User;
}
