// The authorization code flow with PKCE. The page leaves for the provider, and returns with a code, which it exchanges for
// an ID token. Tokens appear in no URL, and are never stored.
import * as oauth from 'oauth4webapi';
import { reasonOf } from '../../../base/reason.ts';
import { visible } from '../../../base/visible.ts';
import { AUTH_AGE_SLACK_S, authAgeOf, isProviderUrl } from '../../../proof/sign-in.ts';
import { currentPage } from './browser.ts';
import { SignInError } from './error.ts';

/** What a member says about its provider. */
export interface Provider {
  readonly issuer: string;
  readonly audience: string;
  readonly scopes: readonly string[];
  readonly clientSecret?: string | undefined;
  /** The member refuses a token if the user has authenticated longer before it. */
  readonly maxAuthAgeSeconds?: number | undefined;
}

/** How a page is registered at a provider. */
export interface Registration extends Pick<Provider, 'issuer' | 'audience'> {
  readonly redirectUri: string;
}

/** What a tab asks of the provider. */
export interface LoginRequest {
  readonly provider: Provider;
  readonly nonce: string;
  /** The key and the salt of the nonce. */
  readonly client: string;
  readonly salt: string;
  readonly redirectUri: string;
  /** Where the page's host redirects the redirect URI to, if it does. */
  readonly arrivalUri?: string | undefined;
  readonly prompt: string | undefined;
  /** What the provider adds to its responses besides the usual parameters. */
  readonly responseParameters?: readonly string[] | undefined;
}

/** What the tab keeps in `sessionStorage` while it is away. */
interface Login extends LoginRequest {
  readonly version: 1;
  readonly metadata: oauth.AuthorizationServer;
  readonly state: string;
  readonly verifier: string;
  readonly returnTo: string;
  /** By this device's clock. Absent in a login that 0.6.0 has begun. */
  readonly leftAt?: number;
}

/** A login, and the parameters with which the provider has sent the tab back. */
export interface Returned extends Login {
  readonly parameters: URLSearchParams;
}

const PROVIDER_MS = 10_000;
/** Tells a provider's response from a page's own parameters `state` and `code`. */
const STATE_PREFIX = 'quorumcast-';
const RESPONSE_PARAMETERS = ['code', 'state', 'iss', 'error', 'error_description', 'session_state'];
/** With the other standard ones, and those that Google and Microsoft add. */
const USUAL_PARAMETERS = [
  ...RESPONSE_PARAMETERS,
  ...['error_uri', 'scope', 'authuser', 'hd', 'prompt', 'client_info', 'client-request-id', 'error_subcode'],
];

/** Sends the tab to the provider. Rejects if the user comes back with the browser's Back button. @throws SignInError */
export async function leaveForProvider(scope: string, request: LoginRequest): Promise<never> {
  const page = currentPage();
  const { provider, nonce, prompt } = request;
  const metadata = await discover(provider);
  // A `javascript:` URL would run in this page.
  if (!isProviderUrl(metadata.authorization_endpoint))
    throw providerFailed(provider, 'its "authorization_endpoint" is not an https URL');
  const login: Login = {
    ...request,
    version: 1,
    redirectUri: absoluteRedirectUri(request.redirectUri),
    arrivalUri: request.arrivalUri === undefined ? undefined : absoluteRedirectUri(request.arrivalUri),
    metadata,
    state: STATE_PREFIX + oauth.generateRandomState(),
    verifier: oauth.generateRandomCodeVerifier(),
    returnTo: page.location.href,
    leftAt: Date.now(),
  };
  const maxAge = prompt === 'login' ? 0 : provider.maxAuthAgeSeconds;
  const url = new URL(metadata.authorization_endpoint);
  const parameters = {
    response_type: 'code',
    client_id: provider.audience,
    redirect_uri: login.redirectUri,
    scope: [...new Set(['openid', ...provider.scopes])].join(' '),
    state: login.state,
    nonce,
    code_challenge: await oauth.calculatePKCECodeChallenge(login.verifier),
    code_challenge_method: 'S256',
    ...(prompt !== undefined && { prompt }),
    ...(maxAge !== undefined && { max_age: String(maxAge) }),
  };
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
  page.sessionStorage.setItem(scope, JSON.stringify(login));
  page.location.assign(url.href);
  return new Promise((_, reject) =>
    page.addEventListener('pageshow', ({ persisted }) => persisted && reject(interrupted())),
  );
}

/**
 * Sends the tab to the provider to end the user's session there (OpenID Connect RP-Initiated Logout). No token is stored, so
 * there is no `id_token_hint`, and the provider asks the user to confirm.
 * @throws SignInError
 */
export async function leaveToSignOut(registration: Registration): Promise<void> {
  const { issuer, audience, redirectUri } = registration;
  const { end_session_endpoint: endpoint } = await discover(registration);
  if (!isProviderUrl(endpoint))
    throw new SignInError(
      'provider',
      `you are still signed in at ${issuer}, which lets no page sign you out`,
      {
        hint: 'sign out on its own site',
      },
    );
  const url = new URL(endpoint);
  url.searchParams.set('client_id', audience);
  url.searchParams.set('post_logout_redirect_uri', absoluteRedirectUri(redirectUri));
  currentPage().location.assign(url.href);
}

/**
 * If the provider has just answered this tab's login, returns that, once, and restores the address that the user had opened.
 * @throws SignInError if the response has not arrived at the login's redirect URI
 */
export function takeReturned(scope: string): Returned | undefined {
  const { location, history, sessionStorage, performance } = currentPage();
  const here = new URL(location.href);
  const { searchParams: parameters } = here;
  const login: Login | null = JSON.parse(sessionStorage.getItem(scope) ?? 'null');
  if (login?.version !== 1 || login.state !== parameters.get('state')) return undefined;
  sessionStorage.removeItem(scope);
  history.replaceState(history.state, '', login.returnTo);
  // The page's router may have changed the address since the document was loaded.
  const loaded = new URL(performance?.getEntriesByType('navigation')[0]?.name ?? '', here);
  const arrival = loaded.searchParams.get('state') === login.state ? loaded : here;
  // A faulty provider can send the user on to another one, whose code it would then get (RFC 9700, 4.4.2.2).
  const expected = expectedUris(login).find((uri) => isAt(arrival, uri));
  if (expected === undefined)
    throw new SignInError(
      'provider',
      `the response of ${login.provider.issuer} has not arrived at ${login.redirectUri}, and may be another provider's`,
      {
        hint: "check that you have chosen your own organisation; if the page's host redirects this address, name the final one in the option arrivalUri",
      },
    );
  const unknown = unknownParameter(arrival, expected, login);
  if (unknown !== undefined)
    throw new SignInError(
      'provider',
      `the response of ${login.provider.issuer} has not arrived at ${login.redirectUri}, but has the parameter "${visible(unknown.slice(0, 64))}", and may be another provider's`,
      {
        hint: "check that you have chosen your own organisation; if the provider adds this parameter and no member's redirect URI has it, list it in the option responseParameters",
      },
    );
  return { ...login, parameters };
}

/** Returns the addresses at which the response to this login may arrive. */
function expectedUris({ redirectUri, arrivalUri }: Login): URL[] {
  return [redirectUri, ...(arrivalUri === undefined ? [] : [arrivalUri])].map((uri) => new URL(uri));
}

/** Returns a parameter that may be part of another member's redirect URI, such as `org` in `/back?org=acme` beside `/back`. */
function unknownParameter({ searchParams }: URL, expected: URL, login: Login): string | undefined {
  // A response with `iss` names its provider (RFC 9207).
  if (searchParams.get('iss') === login.provider.issuer) return undefined;
  const own = expected.searchParams.keys();
  const known = new Set([...USUAL_PARAMETERS, ...(login.responseParameters ?? []), ...own]);
  return [...searchParams.keys()].find((name) => !known.has(name));
}

/** Providers add parameters of their own, and servers add a final slash. */
function isAt(arrival: URL, redirectUri: URL): boolean {
  const partsOf = ({ origin, pathname, searchParams }: URL): string =>
    JSON.stringify([
      origin,
      pathname.replace(/\/$/, ''),
      [...redirectUri.searchParams.keys()].map((name) => searchParams.getAll(name)),
    ]);
  return partsOf(arrival) === partsOf(redirectUri);
}

/** Refuses a provider's response that this tab has not asked for. Another login might end in the same way, for ever. */
export function refuseStrayResponse(): void {
  const { location, history } = currentPage();
  const url = new URL(location.href);
  const { searchParams } = url;
  if (!searchParams.get('state')?.startsWith(STATE_PREFIX)) return;
  for (const name of RESPONSE_PARAMETERS) searchParams.delete(name);
  history.replaceState(history.state, '', url.href);
  throw interrupted();
}

/** Exchanges the code. Resolves to the ID token, and the user's name in it. @throws SignInError */
export async function redeem(
  login: Returned,
): Promise<{ readonly token: string; readonly name: string | undefined }> {
  const { provider, metadata, parameters, state, redirectUri, verifier, nonce } = login;
  // This device's clock may be wrong, so only the member checks the token's age.
  const client = { client_id: provider.audience, [oauth.clockTolerance]: Number.MAX_SAFE_INTEGER };
  const { clientSecret } = provider;
  try {
    const response = await oauth.authorizationCodeGrantRequest(
      metadata,
      client,
      clientSecret === undefined ? oauth.None() : oauth.ClientSecretPost(clientSecret),
      oauth.validateAuthResponse(metadata, client, parameters, state),
      redirectUri,
      verifier,
      requestOptions(provider),
    );
    const tokens = await oauth.processAuthorizationCodeResponse(metadata, client, response, {
      expectedNonce: nonce,
    });
    const claims = oauth.getValidatedIdTokenClaims(tokens);
    if (login.prompt === 'login') requireNewLogin(login, claims ?? {});
    const names = [claims?.['name'], claims?.['preferred_username'], claims?.['email']];
    return { token: String(tokens.id_token), name: names.find((name) => typeof name === 'string') };
  } catch (error) {
    if (error instanceof SignInError) throw error;
    if (error instanceof oauth.AuthorizationResponseError)
      throw new SignInError('denied', `${provider.issuer} has not signed you in: ${wordsOf(error)}`);
    throw providerFailed(provider, error);
  }
}

/** Anybody can delete `prompt` from the address bar. The user must have authenticated while the tab was away. */
function requireNewLogin({ provider, leftAt = 0 }: Login, claims: Readonly<Record<string, unknown>>): void {
  const awaySeconds = Math.abs(Date.now() - leftAt) / 1_000;
  if ((authAgeOf(claims) ?? 0) > awaySeconds + AUTH_AGE_SLACK_S)
    throw new SignInError(
      'token',
      `${provider.issuer} has not asked who you are, although this page demands it`,
      {
        hint: 'sign in again',
      },
    );
}

export function interrupted(): SignInError {
  return new SignInError('interrupted', 'the sign-in was not completed in the tab that began it', {
    hint: 'sign in again',
  });
}

function absoluteRedirectUri(given: string): string {
  return new URL(given, currentPage().location.href).href;
}

function discover(provider: Pick<Provider, 'issuer'>): Promise<oauth.AuthorizationServer> {
  const issuer = new URL(provider.issuer);
  return oauth
    .discoveryRequest(issuer, requestOptions(provider))
    .then((response) => oauth.processDiscoveryResponse(issuer, response))
    .catch((cause: unknown) => Promise.reject(providerFailed(provider, cause)));
}

function requestOptions({
  issuer,
}: Pick<Provider, 'issuer'>): oauth.TokenEndpointRequestOptions & oauth.DiscoveryRequestOptions {
  return {
    signal: AbortSignal.timeout(PROVIDER_MS),
    [oauth.allowInsecureRequests]: issuer.startsWith('http:'),
  };
}

/** Keeps only the words of the library's error, whose `cause` may hold tokens. */
function providerFailed({ issuer }: Pick<Provider, 'issuer'>, error: unknown): SignInError {
  return new SignInError('provider', `the provider ${issuer} has failed: ${wordsOf(error)}`, {
    hint: "try again later; if it is up, check that it knows this page's address, as that of a public client",
    retryable: true,
  });
}

function wordsOf(error: unknown): string {
  const isAnswer =
    error instanceof oauth.AuthorizationResponseError || error instanceof oauth.ResponseBodyError;
  const words = isAnswer
    ? [error.error, error.error_description].filter(Boolean).join(': ')
    : reasonOf(error);
  return visible(words.slice(0, 512));
}
