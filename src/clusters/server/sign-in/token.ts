// Decides whether an ID token proves a user of this member's organisation, and with which roles.
import {
  decodeJwt,
  decodeProtectedHeader,
  errors,
  type JWTPayload,
  type JWTVerifyGetKey,
  jwtVerify,
} from 'jose';
import { AUTH_AGE_SLACK_S, authAgeOf } from '../../../proof/sign-in.ts';
import { TOKEN_AGE_S } from '../../machine/users/terms.ts';
import type { ProviderKeys } from './provider.ts';
import { SignInRefusal } from './refusal.ts';
import type { CheckedSignIn } from './settings.ts';

/** Only algorithms with public keys. With HS256, anybody who knows the client's secret could make tokens. */
export const ALGORITHMS: readonly string[] = [
  ...['RS', 'PS', 'ES'].flatMap((family) => [256, 384, 512].map((bits) => `${family}${bits}`)),
  'EdDSA',
  'Ed25519',
];

const SIGN_IN_AGAIN = 'sign in again';

/** What a valid token says. */
export interface Verified {
  readonly subject: string;
  readonly roles: readonly string[];
  readonly issuedAt: number;
  readonly claims: JWTPayload;
}

/** Verifies a token whose nonce must be this one. @throws SignInRefusal */
export async function verifyToken(
  token: string,
  nonce: string,
  settings: CheckedSignIn,
  provider: ProviderKeys,
): Promise<Verified> {
  refuseForeign(token, nonce, settings);
  const claims = await verifySignature(token, settings, provider);
  for (const [name, value] of Object.entries(settings.require))
    if (claimAt(claims, name) !== value)
      throw new SignInRefusal(
        'not-staff',
        isUnverifiedEmail(claims, name)
          ? `the token ${lacking(claims, name)}`
          : `the claim "${name}" of this account is not as signIn.require demands`,
        "sign in with your organisation's account",
      );
  const subject = claimAt(claims, settings.subjectClaim);
  if (typeof subject !== 'string' || subject === '')
    throw invalid(lacking(claims, settings.subjectClaim), 'check signIn.subjectClaim and signIn.scopes');
  if (settings.maxAuthAgeSeconds !== undefined) requireRecentLogin(claims, settings.maxAuthAgeSeconds);
  return {
    subject,
    roles: rolesOf(claims, settings),
    issuedAt: Math.floor(Number(claims.iat) * 1_000),
    claims,
  };
}

/** Refuses what needs no key to be refused, so such tokens never wait for the provider. */
function refuseForeign(token: string, nonce: string, { issuer, audience }: CheckedSignIn): void {
  let claims: JWTPayload;
  let algorithm: string | undefined;
  try {
    [claims, algorithm] = [decodeJwt(token), decodeProtectedHeader(token).alg];
  } catch {
    throw invalid('is not a signed JWT', 'the provider must sign its ID tokens, and must not encrypt them');
  }
  if (!ALGORITHMS.includes(algorithm ?? ''))
    throw invalid('is not signed with a public-key algorithm', 'let the provider sign with RS256 or ES256');
  if (claims.iss !== issuer) throw invalid('is from another issuer', `this member trusts only ${issuer}`);
  const audiences = [claims.aud].flat();
  // A token for several clients was requested by the one in `azp`.
  const requester = claims['azp'] ?? (audiences.length === 1 ? audiences[0] : undefined);
  if (!audiences.includes(audience) || requester !== audience)
    throw invalid(
      'is for another audience',
      `this member accepts only tokens that ${audience} has requested`,
    );
  if (claims['nonce'] !== nonce)
    throw invalid('is for another key, member, cluster or machine', SIGN_IN_AGAIN);
  if (typeof claims.exp === 'number' && claims.exp + TOKEN_AGE_S.tolerance < Date.now() / 1_000)
    throw untimely('has expired');
}

async function verifySignature(
  token: string,
  { issuer, audience }: CheckedSignIn,
  provider: ProviderKeys,
): Promise<JWTPayload> {
  /** Resolves to undefined if none of the keys has signed it. */
  const attempt = async (keys: JWTVerifyGetKey): Promise<JWTPayload | undefined> => {
    try {
      const { payload } = await jwtVerify(token, keys, {
        issuer,
        audience,
        algorithms: [...ALGORITHMS],
        requiredClaims: ['exp', 'sub'],
        maxTokenAge: TOKEN_AGE_S.max,
        clockTolerance: TOKEN_AGE_S.tolerance,
        currentDate: new Date(Date.now()),
      });
      return payload;
    } catch (error) {
      if (error instanceof errors.JWTExpired) throw untimely('has expired');
      if (!(error instanceof errors.JWTClaimValidationFailed)) return undefined;
      if (error.reason === 'check_failed') throw untimely('is not valid yet');
      throw invalid(`has no valid claim "${error.claim}"`, 'the provider must follow OpenID Connect');
    }
  };
  const { known } = provider;
  const claims = known && (await attempt(known));
  if (claims !== undefined) return claims;
  const { keys, isNew } = await provider.refresh();
  const again = keys === known ? undefined : await attempt(keys);
  if (again !== undefined) return again;
  // Unless the keys were downloaded for this token, the provider may have added one since.
  const hint = isNew ? SIGN_IN_AGAIN : 'if the provider has a new key, try again in five seconds';
  throw new SignInRefusal(
    'token',
    'the token has no signature of a key that the provider publishes',
    hint,
    !isNew,
  );
}

function requireRecentLogin(claims: JWTPayload, maxAgeSeconds: number): void {
  const age = authAgeOf(claims);
  if (age === undefined)
    throw invalid(
      'has no claim "auth_time", which signIn.maxAuthAgeSeconds needs',
      `${SIGN_IN_AGAIN}; if that does not help, let the provider add this claim`,
    );
  if (age > maxAgeSeconds + AUTH_AGE_SLACK_S)
    throw invalid(
      'is for a login at the provider that is older than signIn.maxAuthAgeSeconds',
      SIGN_IN_AGAIN,
    );
}

function rolesOf(claims: JWTPayload, { roles, rolesClaim }: CheckedSignIn): string[] {
  const claimed = claimAt(claims, rolesClaim);
  // Entra ID leaves out a list of groups that is too long, and says where to fetch it.
  const isElsewhere =
    Object.hasOwn(Object(claims['_claim_names']), rolesClaim) ||
    (rolesClaim === 'groups' && claims['hasgroups']);
  if (claimed === undefined && isElsewhere)
    throw new SignInRefusal(
      'no-role',
      `the provider has left the claim "${rolesClaim}" out of the token, because it is too long`,
      'let the provider send app roles, or only the groups that are assigned to the application',
    );
  const values = ['*', claimed]
    .flat()
    .filter((value) => typeof value === 'string' && Object.hasOwn(roles, value));
  if (values.length > 0) return [...new Set(values.flatMap((value) => roles[String(value)] ?? []))].sort();
  const why =
    claimed === undefined
      ? `the token ${lacking(claims, rolesClaim)}`
      : `no value of "${rolesClaim}" is in signIn.roles`;
  throw new SignInRefusal(
    'no-role',
    `this account has no role here: ${why}`,
    "ask your organisation's operator",
  );
}

/** Returns the claim of this name, which may be a URL with dots, or else the one at this path. Ignores an unverified `email`. */
export function claimAt(claims: JWTPayload, name: string): unknown {
  if (isUnverifiedEmail(claims, name)) return undefined;
  let value: unknown = claims;
  for (const step of Object.hasOwn(claims, name) ? [name] : name.split('.'))
    value = Object.hasOwn(Object(value), step) ? Object(value)[step] : undefined;
  return value;
}

/** Many providers let users enter any address. */
function isUnverifiedEmail(claims: JWTPayload, name: string): boolean {
  return name === 'email' && claims['email'] !== undefined && claims['email_verified'] !== true;
}

/** Says why `claimAt` has found nothing. */
function lacking(claims: JWTPayload, name: string): string {
  return isUnverifiedEmail(claims, name)
    ? 'has "email", but its claim "email_verified" is not true'
    : `has no claim "${name}"`;
}

function invalid(problem: string, hint: string): SignInRefusal {
  return new SignInRefusal('token', `the token ${problem}`, hint);
}

function untimely(problem: string): SignInRefusal {
  return invalid(
    problem,
    `${SIGN_IN_AGAIN}; if that does not help, the clock of this member or of its provider is wrong`,
  );
}
