// Signing in and out in a browser, with one origin and one provider for each organisation.
import { randomUUID } from 'node:crypto';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
// biome-ignore lint/correctness/noUnresolvedImports: Biome does not follow this package's exports
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { until } from '../../kit/until.ts';
import { useBrowser } from './harness.ts';
import { begin, outcomeOf, serve, startStage } from './sign-in-stage.mjs';

/** A provider that remembers a user who gave her password an hour ago. Like some real ones, it sends no `iss`. */
async function startProvider() {
  const { privateKey, publicKey } = await generateKeyPair('ES256');
  const keys = [await exportJWK(publicKey)];
  const nowS = () => Math.floor(Date.now() / 1_000);
  const requests = new Map<string, URLSearchParams>();
  const usual = () => ({ authTime: nowS() - 3_600, redeemed: 0, metadata: {}, returnsTo: undefined });
  const { origin: issuer, close } = await serve(async (request, response) => {
    const { pathname, search, searchParams: query } = new URL(request.url, issuer);
    const json = (value: object) =>
      response
        .writeHead(200, { 'content-type': 'application/json', 'access-control-allow-origin': '*' })
        .end(JSON.stringify(value));
    const link = (to: string, text: string) =>
      response.writeHead(200, { 'content-type': 'text/html' }).end(`<a href="${to}">${text}</a>`);
    if (pathname === '/keys') return json({ keys });
    if (pathname === '/logout')
      return link(query.get('post_logout_redirect_uri'), `Leave ${query.get('client_id')}`);
    if (pathname === '/token') {
      provider.redeemed += 1;
      const asked = requests.get(new URLSearchParams((await request.toArray()).join('')).get('code'));
      const token = await new SignJWT({ nonce: asked?.get('nonce'), auth_time: provider.authTime })
        .setProtectedHeader({ alg: 'ES256' })
        .setIssuer(issuer)
        .setAudience('page')
        .setSubject('bea')
        .setIssuedAt()
        .setExpirationTime('10m')
        .sign(privateKey);
      return json({ token_type: 'Bearer', access_token: 'unused', id_token: token });
    }
    if (!query.has('redirect_uri'))
      return json({
        issuer,
        authorization_endpoint: `${issuer}/authorize`,
        token_endpoint: `${issuer}/token`,
        jwks_uri: `${issuer}/keys`,
        end_session_endpoint: `${issuer}/logout`,
        id_token_signing_alg_values_supported: ['ES256'],
        ...provider.metadata,
      });
    if (pathname === '/password') provider.authTime = nowS();
    else if (query.has('max_age')) return link(`/password${search}`, 'Password');
    const code = randomUUID();
    requests.set(code, query);
    const back = new URL(provider.returnsTo ?? query.get('redirect_uri'));
    for (const pair of Object.entries({ code, state: query.get('state'), session_state: 'own' }))
      back.searchParams.append(...pair);
    return response.writeHead(302, { location: back.href }).end();
  });
  const provider = { issuer, close, ...usual(), reset: () => Object.assign(provider, usual()) };
  return provider;
}

const open = useBrowser();
const [acme, globex] = await Promise.all([startProvider(), startProvider()]);
let stage: Awaited<ReturnType<typeof startStage>>;

beforeAll(async () => {
  stage = await startStage();
  const roles = { '*': ['editor'] };
  await stage.listen({
    acme: { issuer: acme.issuer, roles },
    globex: { issuer: globex.issuer, roles },
    initech: { issuer: acme.issuer, roles, maxAuthAgeSeconds: 60 },
  });
}, 180_000);
beforeEach(() => {
  for (const provider of [acme, globex]) provider.reset();
});
afterAll(async () => {
  for (const server of [acme, globex, stage]) await server?.close();
});

async function visit(member = 'acme', path = '/'): Promise<Page> {
  const { page } = await open(stage.origins[member] + path);
  page.context().setDefaultTimeout(120_000);
  return page;
}

async function secondTab(page: Page): Promise<Page> {
  const tab = await page.context().newPage();
  await tab.goto(`${stage.origins.acme}/`);
  return tab;
}

async function signIn(page: Page, options = {}) {
  await begin(page, options);
  return outcomeOf(page);
}

const refusalOf = (page: Page) =>
  page.evaluate("session.client.submit('late').catch((error) => error.refused)");

test("each organisation's page, at its own origin, signs in, writes, queries and reloads", async () => {
  for (const member of ['acme', 'globex']) {
    const page = await visit(member);
    const { user } = await signIn(page);
    expect(user).toMatchObject({ member, roles: ['editor'] });
    await page.evaluate(`session.client.submit('of ${member}')`);
    await page.reload();
    expect(await outcomeOf(page)).toEqual({ user });
    expect(await page.evaluate("session.client.query('note')")).toHaveProperty('result', `of ${member}`);
  }
});

test("a response at another member's redirect URI is refused, and its code goes nowhere", async () => {
  const page = await visit('acme', '/start');
  for (const [own, other] of [
    ['/back/globex', '/back/acme'],
    ['/back', '/back/acme'],
    ['/back?member=globex', '/back?member=acme'],
    ['/back?member=globex', '/back'],
    ['/back', '/back?member=acme'],
  ]) {
    // This is what the page sees if globex's provider has sent the user on to acme's.
    globex.returnsTo = stage.origins.acme + other;
    expect(await signIn(page, { member: 'globex', redirectUri: own, responseParameters: [] })).toEqual({
      reason: 'provider',
      message: expect.stringContaining('has not arrived at'),
    });
    expect([globex.redeemed, page.url()]).toEqual([0, `${stage.origins.acme}/start`]);
  }
  // A router that moves the response to the expected address does not make it valid.
  await page.evaluate("sessionStorage.route = '/'");
  globex.returnsTo = `${stage.origins.acme}/back/acme`;
  expect(await signIn(page, { member: 'globex', redirectUri: '/' })).toHaveProperty('reason', 'provider');
  expect(globex.redeemed).toBe(0);

  // A server may add a slash, and the router may leave the right address.
  globex.returnsTo = `${stage.origins.acme}/back/?member=globex&region=eu`;
  const own = { member: 'globex', redirectUri: '/back?member=globex', responseParameters: ['region'] };
  const { user } = await signIn(page, own);
  expect(user.member).toBe('globex');
});

test('a page names the address to which its host redirects the response', async () => {
  const page = await visit('acme', '/start');
  globex.returnsTo = `${stage.origins.acme}/en/back`;
  const options = { member: 'globex', redirectUri: '/back', arrivalUri: '/en/back' };
  expect(await signIn(page, options)).toHaveProperty('user.member', 'globex');
});

test('a page keeps its own parameters `state` and `code`, and refuses a response that another tab has asked for', async () => {
  const page = await visit('acme', '/orders?state=open&code=A7');
  const response = page.waitForRequest(/session_state/);
  expect(await signIn(page, { redirectUri: '/' })).toHaveProperty('user.member', 'acme');
  expect(page.url()).toBe(`${stage.origins.acme}/orders?state=open&code=A7`);

  const stray = await visit('acme', `/${new URL((await response).url()).search}`);
  expect(await signIn(stray)).toHaveProperty('reason', 'interrupted');
  expect(stray.url()).toBe(`${stage.origins.acme}/`);
});

test.each([
  ['the page', 'acme', { prompt: 'login' }, 'has not asked who you are'],
  ['the member', 'initech', {}, 'signIn.maxAuthAgeSeconds'],
])(
  'if %s demands a password, editing the address bar does not skip it',
  async (_, member, options, words) => {
    const page = await visit(member);
    const password = page.getByRole('link', { name: 'Password' });
    await begin(page, options);
    await password.waitFor();
    await page.goto(page.url().replace(/&(prompt|max_age)=\w+/g, ''));
    expect(await outcomeOf(page)).toEqual({ reason: 'token', message: expect.stringContaining(words) });
    await begin(page, options);
    await password.click();
    expect(await outcomeOf(page)).toHaveProperty('user.member', member);
  },
);

test('tabs that return or open while the first waits for its session all get that session', async () => {
  const first = await visit();
  const returning = await secondTab(first);
  const [atProvider, accepting] = [gate(), gate()];
  await returning.route(/\/authorize/, atProvider.hold);
  await first.route(/\/commands/, accepting.hold);
  await begin(returning);
  await atProvider.reached;
  await begin(first);
  await accepting.reached;
  const { user } = await outcomeOf(await secondTab(first));
  expect(user).toMatchObject({ member: 'acme' });
  atProvider.release();
  expect(await outcomeOf(returning)).toEqual({ user });
  accepting.release();
  expect(await outcomeOf(first)).toEqual({ user });
  await returning.evaluate('session.signOut()');
  expect(await refusalOf(first)).toBe('signed-out');
});

test('`atProvider` signs out at the provider too, without the member, and says so if that is impossible', async () => {
  const page = await visit('acme', '/app?kept=1');
  await signIn(page);
  const other = await secondTab(page);
  await outcomeOf(other);
  acme.metadata = { end_session_endpoint: 'javascript:alert(1)' };
  const failure =
    'session.signOut({ atProvider: true }).catch(({ reason, retryable }) => [reason, retryable])';
  expect(await other.evaluate(failure)).toEqual(['provider', false]);
  expect(await refusalOf(page)).toBe('signed-out');
  await other.evaluate("session.signOut(new MouseEvent('click'))");

  acme.reset();
  await other.route(/\/sign-in$/, (route) => route.abort());
  await other.evaluate('void session.signOut({ atProvider: true })');
  await other.getByRole('link', { name: 'Leave page' }).click();
  expect(await outcomeOf(other)).toEqual({ user: null });
  expect(other.url()).toBe(`${stage.origins.acme}/`);
});

test('a page that is for the earlier version of the rules, or has last seen it, can sign out', async () => {
  const outdated = await visit();
  await signIn(outdated, { version: 1 });
  const unaware = await visit();
  // With this clock the client keeps the version that it has seen.
  await unaware.clock.setFixedTime(Date.now());
  await signIn(unaware);
  const machines = await stage.offerNewRules();
  await until(() => machines.every((machine) => machine.status().version === 2));
  const current = await secondTab(outdated);
  await outcomeOf(current);
  await until(async () => (await current.evaluate("session.client.query('note')")).version === 2);
  await outdated.evaluate('session.signOut()');
  expect(await refusalOf(current)).toBe('signed-out');
  await unaware.evaluate('session.signOut()');
  expect(await refusalOf(unaware)).toBe('signed-out');
});

/** Delays requests until it is released. */
function gate() {
  let [arrive, release] = [() => undefined, () => undefined];
  const reached = new Promise((resolve) => {
    arrive = resolve;
  });
  const released = new Promise((resolve) => {
    release = resolve;
  });
  const hold = async (route) => {
    arrive();
    await released;
    // The page may have cancelled it meanwhile.
    await route.continue().catch(() => undefined);
  };
  return { reached, release, hold };
}
