// Where a provider's response may arrive. The page is a stand-in; test/system/browser/sign-in.test.ts has a real one.

import { afterEach, expect, test, vi } from 'vitest';
import { leaveForProvider, takeReturned } from '../../../src/clusters/client/sign-in/login.ts';
import { currentSession, signIn } from '../../../src/clusters/client/sign-in/session.ts';

const SITE = 'https://notes.example';
const ISSUER = 'https://login.globex.example';

afterEach(() => void vi.unstubAllGlobals());

/** Begins a login at /back, returns to `arrival` with a code, and says whether the page takes that. */
async function isTaken(options: object, arrival: string): Promise<boolean> {
  const stored = new Map();
  const location = { href: `${SITE}/back` };
  const left = new Promise((assign) => Object.assign(location, { assign }));
  const page = {
    location,
    history: { replaceState() {} },
    sessionStorage: {
      getItem: (name) => stored.get(name),
      setItem: (name, value) => stored.set(name, value),
      removeItem: (name) => stored.delete(name),
    },
    indexedDB: {},
    addEventListener() {},
    fetch: async () => Response.json({ issuer: ISSUER, authorization_endpoint: `${ISSUER}/authorize` }),
  };
  for (const [name, value] of Object.entries(page)) vi.stubGlobal(name, value);
  const provider = { issuer: ISSUER, audience: 'page', scopes: [] };
  const request = new URL(await Promise.race([left, leaveForProvider('login', { provider, ...options })]));
  const back = new URL(arrival, SITE);
  back.searchParams.append('code', 'secret');
  back.searchParams.append('state', request.searchParams.get('state'));
  location.href = back.href;
  try {
    return takeReturned('login') !== undefined;
  } catch (error) {
    expect(error).toMatchObject({ reason: 'provider' });
    return false;
  }
}

test.each([
  ['/back', '/back?org=acme'],
  ['/back', '/back?acme'],
  ['/back?view=1', '/back?view=1&org=acme'],
  ['/back?globex', '/back?acme'],
  ['/back?org=globex', '/back?org=globex&org=acme'],
  ['/back', `/back/acme?iss=${ISSUER}`],
])('a login for %s refuses a response at %s', async (redirectUri, arrival) => {
  expect(await isTaken({ redirectUri }, arrival)).toBe(false);
});

test.each([
  ['of Google', { redirectUri: '/back' }, '/back?scope=openid&authuser=0&hd=globex.example&prompt=none'],
  ['of Entra ID', { redirectUri: '/back?org=globex' }, '/back/?org=globex&session_state=1'],
  ['beside `iss`, which is checked later', { redirectUri: '/back' }, `/back?region=eu&iss=${ISSUER}`],
  ['that the page has listed', { redirectUri: '/back', responseParameters: ['region'] }, '/back?region=eu'],
])('a response may have parameters %s', async (_, options, arrival) => {
  expect(await isTaken(options, arrival)).toBe(true);
});

test.each([
  [{ redirectUri: '/back.html?org=globex' }, '/back?org=acme', false],
  [{ redirectUri: '/back/globex.html' }, '/back', false],
  [{ redirectUri: '/back' }, '/back.html', false],
  [{ redirectUri: '/back.html' }, '/back', false],
  [{ redirectUri: '/back.html', arrivalUri: '/back' }, '/back', true],
  [{ redirectUri: '/back', arrivalUri: 'en/back?v=2' }, '/en/back?v=2', true],
  [{ redirectUri: '/back', arrivalUri: '/en/back' }, '/back', true],
  [{ redirectUri: '/back', arrivalUri: '/en/back' }, '/de/back', false],
])(
  'with %j, a response that the host has redirected to %s is taken: %s',
  async (options, arrival, isRight) => {
    expect(await isTaken(options, arrival)).toBe(isRight);
  },
);

test.each([signIn, currentSession])(
  'a page must name its redirect URI, before it leaves for a provider',
  async (call) => {
    const options = {
      digest: '0'.repeat(64),
      urls: [SITE],
      machine: 'notes',
      member: 'acme',
      memberUrl: SITE,
    };
    await expect(call(options)).rejects.toMatchObject({
      code: 'ERR_USAGE',
      message: expect.stringContaining('redirectUri'),
    });
  },
);
