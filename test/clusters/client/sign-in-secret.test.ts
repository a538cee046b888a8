// What a page sends to the provider's token endpoint.
import { afterEach, expect, test, vi } from 'vitest';
import { redeem } from '../../../src/clusters/client/sign-in/login.ts';

const ISSUER = 'https://login.globex.example';

afterEach(() => void vi.unstubAllGlobals());

/** Returns the form with which a page asks for the token. */
async function tokenRequest(clientSecret: string | undefined) {
  const forms = [];
  vi.stubGlobal('fetch', async (_, { body }) => {
    forms.push(Object.fromEntries(new URLSearchParams(body)));
    return Response.json({ error: 'invalid_grant' }, { status: 400 });
  });
  const redeemed = redeem({
    provider: { issuer: ISSUER, audience: 'page', scopes: [], clientSecret },
    metadata: { issuer: ISSUER, token_endpoint: `${ISSUER}/token` },
    parameters: new URLSearchParams({ code: 'code', state: 'state' }),
    state: 'state',
    verifier: 'verifier',
    redirectUri: 'https://notes.example/back',
  });
  await expect(redeemed).rejects.toMatchObject({ reason: 'provider' });
  return forms[0];
}

test('the request has the verifier, and a client secret only if the member has named one', async () => {
  const form = {
    grant_type: 'authorization_code',
    client_id: 'page',
    code: 'code',
    code_verifier: 'verifier',
    redirect_uri: 'https://notes.example/back',
  };
  expect(await tokenRequest(undefined)).toEqual(form);
  expect(await tokenRequest('public')).toEqual({ ...form, client_secret: 'public' });
});
