import * as v from 'valibot';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { ROLES_MAX, SESSION_MS } from '../../machine/users/terms.ts';
import { signInSchema } from './schema.ts';

/** How the staff of this member's organisation sign in at its OpenID Connect provider. */
export interface SignInSettings {
  /** The provider, exactly as its tokens name it in `iss`. */
  readonly issuer: string;
  /** The client id under which the page is registered at the provider. */
  readonly audience: string;
  /** A file with the secret from which the ids of users are derived. If it is lost, all users get new ids. */
  readonly secretFile: string;
  /** The roles for each value of `rolesClaim`; `*` stands for every user. A user who has no entry cannot sign in. */
  readonly roles: Readonly<Record<string, readonly string[]>>;
  /** The claim that `roles` looks up: a name, or a path such as `realm_access.roles`. Default `roles`. */
  readonly rolesClaim?: string;
  /** Claims that each token must have, with these values, such as `{ hd: 'acme.example' }`. Default: none. */
  readonly require?: Readonly<Record<string, string | boolean>>;
  /** The claim that identifies a user for ever. Default `sub`. */
  readonly subjectClaim?: string;
  /** The scopes that pages request besides `openid`. Default `profile`, and `email` for Google or if `rolesClaim`, `subjectClaim` or `require` names it. */
  readonly scopes?: readonly string[];
  /** How long a session lasts, up to a day: seconds, or a time such as `8h`, which is the default. */
  readonly sessionSeconds?: number | string;
  /**
   * How long before a sign-in the user may have authenticated at the provider: seconds, or a time such as `5m`. Tokens must then
   * have the claim `auth_time`. Default: any time.
   */
  readonly maxAuthAgeSeconds?: number | string;
  /** The claims that may enter the record if the rules ask for them. Default: none. */
  readonly shareClaims?: readonly string[];
  /** For a provider that demands a client secret even of pages. **Anybody can read it.** Default: none. */
  readonly publicClientSecret?: string;
  /** The earlier `issuer` of a provider that has moved, which keeps the ids of its users. */
  readonly firstIssuer?: string;
}

/** The settings with their defaults. */
export interface CheckedSignIn
  extends Required<Omit<SignInSettings, 'publicClientSecret' | 'sessionSeconds' | 'maxAuthAgeSeconds'>> {
  readonly sessionSeconds: number;
  readonly maxAuthAgeSeconds?: number;
  readonly publicClientSecret?: string;
}

/** Checks the settings as a whole, and applies the defaults. @throws QuorumcastError ERR_CONFIG */
export function checkSignIn(given: Partial<SignInSettings>): CheckedSignIn {
  const parsed = v.safeParse(v.strictObject(signInSchema.entries, 'is not a setting'), given);
  if (!parsed.success) throw invalid(v.getDotPath(parsed.issues[0]) ?? '', parsed.issues[0].message);
  const set = Object.entries(parsed.output).filter(([, value]) => value !== undefined);
  const settings = {
    rolesClaim: 'roles',
    require: {},
    subjectClaim: 'sub',
    scopes: ['profile'],
    sessionSeconds: SESSION_MS.default / 1_000,
    shareClaims: [],
    firstIssuer: given.issuer,
    ...Object.fromEntries(set),
  } as unknown as CheckedSignIn;
  for (const name of ['issuer', 'audience', 'secretFile', 'roles'] as const)
    if (settings[name] === undefined) throw invalid(name, 'is missing');
  const isGoogle = new URL(settings.issuer).hostname === 'accounts.google.com';
  // All of Google's accounts share one issuer.
  if (isGoogle && settings.require['hd'] === undefined)
    throw invalid(
      'require',
      'must name your domain as {"hd":"acme.example"}, or any Google account could sign in',
    );
  if (new Set(Object.values(settings.roles).flat()).size > ROLES_MAX)
    throw invalid('roles', `must give at most ${ROLES_MAX} different roles`);
  const lookedUp = [settings.rolesClaim, settings.subjectClaim, ...Object.keys(settings.require)];
  // Providers give the claim `email` only for that scope. Google is reported to do the same with `hd`.
  const needsEmail = isGoogle || lookedUp.includes('email');
  return needsEmail && given.scopes === undefined
    ? { ...settings, scopes: [...settings.scopes, 'email'] }
    : settings;
}

function invalid(name: string, problem: string): QuorumcastError {
  return new QuorumcastError('ERR_CONFIG', `signIn.${name} ${problem}`, {
    hint: 'docs/clusters/guides/providers.md#set-up-a-member has the settings',
  });
}
