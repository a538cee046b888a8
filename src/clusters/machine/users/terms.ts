// The names, limits and commands that `withUsers` shares with members, pages and the command line.
// docs/clusters/formats/users.md describes them. Rules contain this file, so it imports nothing.

/** A user for whom a member has vouched, and who has a session. */
export interface User {
  /** The member's name, a colon and 32 hexadecimal digits. It is the same on each of the user's devices. */
  readonly id: string;
  /** The member at whose organisation the user has signed in. No other member can vouch for this user. */
  readonly member: string;
  /** The roles that this member has given the user. A faulty member can give its own users any role. */
  readonly roles: readonly string[];
  /** Those claims of the provider that the rules ask for and that the member's operator shares. */
  readonly claims: Readonly<Record<string, string>>;
  /** The agreed time at which the session ends, in milliseconds since 1970. */
  readonly endsAt: number;
}

/** The first part of all keys and deadlines of `withUsers`, and the prefix of its commands. */
export const USERS = '$users';
/** The version of these commands, queries and keys. */
export const USERS_FORMAT = 1;

export const SESSION_MS = { default: 28_800_000, max: 86_400_000 } as const;
/** The oldest token that a member accepts, and how far its clock may differ from the provider's. */
export const TOKEN_AGE_S = { max: 300, tolerance: 120 } as const;
export const ROLES_MAX = 16;
export const ROLE_PATTERN: RegExp = /^[\w.:-]{1,32}$/;
export const CLAIMS_MAX = 4;
export const CLAIM_LENGTH_MAX = 128;
/** The part of a user's id that follows the member's name. */
export const PSEUDONYM_PATTERN: RegExp = /^[0-9a-f]{32}$/;

/** A member's statement that a key belongs to one of its users. It has no effect until the key accepts it. */
export interface Vouch {
  readonly type: '$users.vouch';
  readonly user: string;
  readonly key: string;
  readonly roles: readonly string[];
  readonly claims: Readonly<Record<string, string>>;
  /** When the provider issued the token. A key whose session has ended needs a later token. */
  readonly issuedAt: number;
  readonly lifeMs: number;
  /** Identifies how the member derives its ids. The first one is kept, and others are refused. */
  readonly fingerprint?: string;
}

/** The commands of `withUsers`. `user` is a pseudonym: members speak only of their own users. */
export type UsersCommand =
  | Vouch
  | { readonly type: '$users.revoke' | '$users.restore'; readonly user: string }
  | { readonly type: '$users.resetIds' }
  | { readonly type: '$users.accept'; readonly member: string; readonly user: string }
  | { readonly type: '$users.signOut' };

/** The client query that returns the caller's `User`, or null. */
export const ME_QUERY = '$users.me';
/** The query that takes a member's name, and returns a `UsersStatus`. Its name is part of a path, which cannot have `$`. */
export const STATUS_QUERY = '_users.status';
/** The query that takes a member's name and the last pseudonym of the previous page, and returns `ListedUser`s. */
export const LIST_QUERY = '_users.list';

export interface UsersStatus {
  readonly format: number;
  /** The claims that the rules ask for. */
  readonly claims: readonly string[];
  readonly fingerprint?: string | undefined;
}

/** A user who is revoked, or has signed in during the last day. */
export interface ListedUser {
  readonly id: string;
  readonly revoked: boolean;
  readonly sessions: readonly Pick<User, 'roles' | 'endsAt'>[];
}
