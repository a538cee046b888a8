import * as v from 'valibot';
import { parseDurationMs } from '../../../base/text.ts';
import { isProviderUrl } from '../../../proof/sign-in.ts';
import { ROLE_PATTERN, SESSION_MS } from '../../machine/users/terms.ts';

const text = v.pipe(v.string(), v.minLength(1, 'must not be empty'));
const described = <Schema extends v.GenericSchema>(schema: Schema, description: string) =>
  v.optional(v.pipe(schema, v.description(description)));
const role = v.pipe(v.string(), v.regex(ROLE_PATTERN, 'must have 1 to 32 letters, digits and "_.:-"'));
/** valibot leaves these names out of a record, and says nothing. */
const DROPPED = ['__proto__', 'constructor', 'prototype'];
const table = <Value extends v.GenericSchema>(value: Value) =>
  v.pipe(
    v.unknown(),
    v.check(
      (given) => !DROPPED.some((name) => Object.hasOwn(Object(given), name)),
      `cannot have the names ${DROPPED.join(', ')}`,
    ),
    v.record(v.string(), value),
  );

/** Whole seconds up to a day, as a number or as a time such as `8h`. */
const seconds = (min: number, message: string) =>
  v.pipe(
    v.union([v.number(), v.string()]),
    v.transform((given) => (typeof given === 'number' ? given : (parseDurationMs(given) ?? 0) / 1_000)),
    v.check((value) => Number.isInteger(value) && value >= min && value <= SESSION_MS.max / 1_000, message),
  );

/** The group `signIn` of the settings file. All keys are optional here, since variables can set the same. */
export const signInSchema = v.object({
  issuer: described(
    v.pipe(
      v.string(),
      v.check(
        (url) => isProviderUrl(url) && URL.canParse(url) && !url.includes('?'),
        'must be an https URL without a query, or an http URL of localhost',
      ),
      v.check(
        (url) => !/\.well-known|\/(?:common|organizations|consumers|\{tenantid\})\/v2\.0\/?$/i.test(url),
        'must be the issuer of your own tenant, as its tokens name it in "iss"',
      ),
    ),
    'The OpenID Connect provider of this organisation, exactly as its tokens name it in "iss".',
  ),
  audience: described(text, 'The client id of the page at that provider.'),
  secretFile: described(
    text,
    'The file with the secret from which the ids of users are derived. Back it up.',
  ),
  roles: described(
    v.pipe(
      table(v.array(role)),
      v.check((roles) => Object.keys(roles).length > 0, 'must have an entry, or nobody can sign in'),
    ),
    'The roles for each value of rolesClaim; "*" stands for every user. A user without an entry cannot sign in.',
  ),
  rolesClaim: described(
    text,
    'The claim that roles looks up, such as "realm_access.roles". Default "roles".',
  ),
  require: described(
    table(v.union([v.string(), v.boolean()])),
    'Claims that each token must have, with these values, such as {"hd":"acme.example"}. Default none.',
  ),
  subjectClaim: described(text, 'The claim that identifies a user for ever. Default "sub".'),
  scopes: described(
    v.array(v.pipe(v.string(), v.regex(/^[!#-[\]-~]+$/, 'must be one scope, without spaces'))),
    'The scopes that pages request besides "openid". Default ["profile"], and "email" for Google or if a setting looks that claim up.',
  ),
  sessionSeconds: described(
    seconds(60, 'must be a time from a minute to a day, such as 3600 or 8h'),
    'How long a session lasts. Default 8h.',
  ),
  maxAuthAgeSeconds: described(
    seconds(1, 'must be a time from a second to a day, such as 60 or 5m'),
    'How long before a sign-in the user may have authenticated at the provider. Default: any time.',
  ),
  shareClaims: described(
    v.array(text),
    'Claims that may enter the record if the rules ask for them. Default none.',
  ),
  publicClientSecret: described(
    text,
    'For a provider that demands a client secret of pages. Anybody can read it.',
  ),
  firstIssuer: described(
    text,
    'The earlier issuer of a provider that has moved, which keeps the ids of its users.',
  ),
});
