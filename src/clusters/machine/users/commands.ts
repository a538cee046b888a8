// Checks and applies the commands of `withUsers`. Each may come from a faulty member, or from any key.
import { NAME_PATTERN } from '../../../base/name.ts';
import { Refusal } from '../executor/model/refusal.ts';
import type { TransactContext, Transaction } from '../executor/rules/rules.ts';
import { Sessions } from './sessions.ts';
import {
  CLAIM_LENGTH_MAX,
  PSEUDONYM_PATTERN,
  ROLE_PATTERN,
  ROLES_MAX,
  SESSION_MS,
  type UsersCommand,
  type Vouch,
} from './terms.ts';

/** Options of `withUsers`. */
export interface UsersOptions {
  /**
   * Up to four claims of the provider that the rules need in `user.claims`, such as `name`. They enter the record for ever.
   * A member includes only those that its operator lists in `signIn.shareClaims`. Default: none.
   */
  readonly claims?: readonly string[];
  /** The most sessions that the users of one member may begin within 25 hours. It bounds the state. Default: 20,000. */
  readonly sessionsMax?: number;
}

type Fields = Readonly<Record<string, unknown>>;
type Handler = (tx: Transaction, command: Fields, context: TransactContext) => unknown;

/** Returns a function for each type of command. */
export function usersHandlers({
  claims,
  sessionsMax,
}: Required<UsersOptions>): Readonly<Record<UsersCommand['type'], Handler>> {
  const by =
    (
      sender: 'members' | 'clients',
      apply: (sessions: Sessions, from: string, command: Fields) => unknown,
    ): Handler =>
    (tx, command, { from, client, now }) => {
      if ((client === undefined) !== (sender === 'members')) throw new Refusal(`${sender}-only`);
      return apply(new Sessions(tx, now, sessionsMax), from, command);
    };
  return {
    '$users.vouch': by('members', (sessions, from, command) =>
      sessions.vouch(from, vouchIn(command, claims)),
    ),
    '$users.revoke': by('members', (sessions, from, command) => sessions.revoke(from, userIn(command))),
    '$users.restore': by('members', (sessions, from, command) => sessions.restore(from, userIn(command))),
    '$users.resetIds': by('members', (sessions, from) => sessions.resetIds(from)),
    '$users.accept': by('clients', (sessions, key, command) => {
      const { member } = command;
      check('member', matches(member, NAME_PATTERN));
      return sessions.accept([String(member), userIn(command), key]);
    }),
    '$users.signOut': by('clients', (sessions, key) => sessions.signOut(key)),
  };
}

function userIn({ user }: Fields): string {
  check('user', matches(user, PSEUDONYM_PATTERN));
  return String(user);
}

function vouchIn(command: Fields, asked: readonly string[]): Vouch {
  const { key, roles, claims, issuedAt, lifeMs, fingerprint } = command;
  userIn(command);
  check('key', matches(key, /^[0-9a-f]{64}$/));
  check(
    'roles',
    Array.isArray(roles) && roles.length <= ROLES_MAX && roles.every((role) => matches(role, ROLE_PATTERN)),
  );
  const isAsked = ([name, value]: [string, unknown]): boolean =>
    asked.includes(name) && typeof value === 'string' && value.length <= CLAIM_LENGTH_MAX;
  check(
    'claims',
    Object(claims) === claims && !Array.isArray(claims) && Object.entries(Object(claims)).every(isAsked),
  );
  check('issuedAt', Number.isSafeInteger(issuedAt));
  check('lifeMs', Number.isInteger(lifeMs) && Number(lifeMs) > 0 && Number(lifeMs) <= SESSION_MS.max);
  check('fingerprint', fingerprint === undefined || matches(fingerprint, PSEUDONYM_PATTERN));
  return command as unknown as Vouch;
}

function matches(value: unknown, pattern: RegExp): boolean {
  return typeof value === 'string' && pattern.test(value);
}

function check(field: string, isValid: boolean): void {
  if (!isValid) throw new Refusal('invalid-command', `command.${field} is not valid`);
}
