import { generateKeyPair, UnsecuredJWT } from 'jose';
import { describe, expect, onTestFinished, test } from 'vitest';
import { downloadPublished, ProviderKeys } from '../../../../src/clusters/server/sign-in/provider.ts';
import { checkSignIn } from '../../../../src/clusters/server/sign-in/settings.ts';
import { verifyToken } from '../../../../src/clusters/server/sign-in/token.ts';
import { startProvider } from './provider.ts';

const SETTINGS = {
  audience: 'page',
  secretFile: 'unused',
  roles: { Staff: ['writer'], Boss: ['admin', 'writer'] },
};
const nowS = () => Math.floor(Date.now() / 1_000);
const refusal = (reason: string, words: string) => ({ reason, message: expect.stringContaining(words) });

async function start() {
  const provider = await startProvider();
  onTestFinished(provider.close);
  const clock = { ms: 0 };
  const keys = new ProviderKeys(
    () => downloadPublished(provider.issuer, 600_000),
    () => clock.ms,
  );
  const verify = async (token: string | Promise<string>, settings = {}) =>
    verifyToken(
      await token,
      'n',
      checkSignIn({ ...SETTINGS, issuer: provider.issuer, ...settings }),
      keys,
    ).catch((error) => error);
  const check = (claims = {}, settings = {}) => verify(provider.token({ nonce: 'n', ...claims }), settings);
  return { provider, clock, verify, check };
}

describe('a token', () => {
  test('that is foreign, expired or not signed with a public key is refused without asking the provider', async () => {
    const { provider, verify, check } = await start();
    for (const [claims, words] of [
      [{ iss: `${provider.issuer}/other-tenant` }, 'another issuer'],
      [{ aud: 'other' }, 'another audience'],
      [{ aud: 'other', azp: 'page' }, 'another audience'],
      [{ azp: 'other' }, 'another audience'],
      [{ aud: ['page', 'other'] }, 'another audience'],
      [{ nonce: 'other' }, 'another key'],
      [{ nonce: undefined }, 'another key'],
      [{ exp: nowS() - 600 }, 'expired'],
    ] as const)
      expect(await check(claims)).toMatchObject(refusal('token', words));
    const unsigned = new UnsecuredJWT({ iss: provider.issuer, aud: 'page', nonce: 'n' }).encode();
    const symmetric = provider.token(
      { nonce: 'n' },
      { alg: 'HS256' },
      Buffer.from(JSON.stringify(provider.keys[0])),
    );
    for (const token of [unsigned, symmetric])
      expect(await verify(token)).toMatchObject(refusal('token', 'public-key algorithm'));
    for (const token of ['', 'a.b.c', 'a.b.c.d.e'])
      expect(await verify(token)).toMatchObject(refusal('token', 'not a signed JWT'));
    expect(provider.requests).toBe(0);
  });

  test('of a stranger is refused, whatever type its fields have', async () => {
    const { provider, verify } = await start();
    const encode = (fields: object) => Buffer.from(JSON.stringify(fields)).toString('base64url');
    const claims = { iss: provider.issuer, aud: 'page', nonce: 'n' };
    for (const value of [{ toString: 1 }, [{ toString: 1 }], null, true])
      for (const name of ['alg', 'kid', 'crit', 'iss', 'aud', 'azp', 'nonce', 'exp', 'iat']) {
        const [header, payload] = [{ alg: 'ES256' }, claims].map((part) => ({ ...part, [name]: value }));
        for (const parts of [
          [header, claims],
          [{ alg: 'ES256' }, payload],
        ])
          expect(await verify(`${parts.map(encode).join('.')}.AA`), name).toHaveProperty('reason', 'token');
      }
  });

  test('must be signed by the provider, and be recent by a clock that is nearly right', async () => {
    const { provider, verify, check } = await start();
    const { privateKey } = await generateKeyPair('ES256');
    expect(await verify(provider.token({ nonce: 'n' }, {}, privateKey))).toMatchObject({
      ...refusal('token', 'no signature'),
      retryable: false,
    });
    expect(await check({ aud: ['page', 'other'], azp: 'page', iat: nowS() + 60 })).toMatchObject({
      subject: 'anna-17',
    });
    const hint = expect.stringContaining('clock');
    expect(await check({ iat: nowS() - 600 })).toMatchObject({ ...refusal('token', 'expired'), hint });
    expect(await check({ iat: nowS() + 600 })).toMatchObject({ ...refusal('token', 'not valid yet'), hint });
    for (const claim of ['iat', 'exp', 'sub'])
      expect(await check({ [claim]: undefined })).toMatchObject(refusal('token', `"${claim}"`));
  });

  test.each(['RS256', 'ES384', 'EdDSA'])('may be signed with %s', async (algorithm) => {
    const { provider, check } = await start();
    await provider.rotate('second', algorithm);
    expect(await check()).toMatchObject({ subject: 'anna-17' });
  });

  test('may have been backdated by five minutes, as Entra ID is reported to do', async () => {
    const { check } = await start();
    expect(await check({ iat: nowS() - 330, nbf: nowS() - 330 })).toHaveProperty('subject');
  });

  test('must be for a recent login only if the settings demand that', async () => {
    const { check } = await start();
    const iat = nowS();
    const recent = { maxAuthAgeSeconds: '1m' };
    expect(await check({ iat, auth_time: iat - 86_400 })).toHaveProperty('subject');
    expect(await check({ iat, auth_time: iat - 70 }, recent)).toHaveProperty('subject');
    expect(await check({ iat, auth_time: iat - 71 }, recent)).toMatchObject(refusal('token', 'older than'));
    for (const time of [undefined, null, String(iat)])
      expect(await check({ auth_time: time }, recent)).toMatchObject(refusal('token', '"auth_time"'));
  });

  test('with an unverified address is refused for that cause, whichever setting looks it up', async () => {
    const { check } = await start();
    const email = 'anna@acme.example';
    for (const [settings, reason] of [
      [{ rolesClaim: 'email', roles: { [email]: [] } }, 'no-role'],
      [{ subjectClaim: 'email' }, 'token'],
      [{ require: { email } }, 'not-staff'],
    ] as const) {
      expect(await check({ email }, settings)).toMatchObject(refusal(reason, '"email_verified"'));
      expect((await check({}, settings)).message).toMatch(/claim "email"/);
    }
  });

  test('gives the roles of the table, in the forms of Entra ID, Keycloak and Google', async () => {
    const { check } = await start();
    expect(
      await check({ roles: ['Boss', 'Staff', 'Other'], oid: 'o' }, { subjectClaim: 'oid' }),
    ).toMatchObject({
      subject: 'o',
      roles: ['admin', 'writer'],
    });
    expect(await check({}, { subjectClaim: 'oid' })).toMatchObject(refusal('token', 'no claim "oid"'));
    const overage = { _claim_names: { groups: 'src1' } };
    expect(await check(overage, { rolesClaim: 'groups', roles: { '*': [] } })).toMatchObject(
      refusal('no-role', 'too long'),
    );
    for (const roles of [undefined, [], ['writer', 'constructor', '__proto__'], [['Staff']]])
      expect(await check({ roles })).toMatchObject({ reason: 'no-role' });
    for (const rolesClaim of ['realm_access.roles', 'https://acme.example/roles'])
      expect(
        await check(
          { realm_access: { roles: ['Boss'] }, 'https://acme.example/roles': 'Boss' },
          { rolesClaim },
        ),
      ).toMatchObject({ roles: ['admin', 'writer'] });

    const google = {
      require: { hd: 'acme.example' },
      rolesClaim: 'email',
      roles: { '*': ['staff'], 'a@acme.example': ['admin'] },
    };
    const anna = { hd: 'acme.example', email: 'a@acme.example', email_verified: true };
    expect(await check(anna, google)).toMatchObject({ roles: ['admin', 'staff'] });
    expect(await check({ ...anna, email_verified: false }, google)).toMatchObject({ roles: ['staff'] });
    expect(await check({ ...anna, email_verified: false }, { require: { email: anna.email } })).toMatchObject(
      {
        reason: 'not-staff',
      },
    );
    for (const hd of [undefined, 'globex.example'])
      expect(await check({ ...anna, hd }, google)).toMatchObject({ reason: 'not-staff' });
  });
});

describe('the provider', () => {
  test('may rotate its keys, and a withdrawn key stops working', async () => {
    const { provider, clock, verify, check } = await start();
    const old = await provider.token({ nonce: 'n' });
    expect(await verify(old)).toHaveProperty('subject');
    await provider.rotate('second');
    expect(await check()).toMatchObject({ reason: 'token', retryable: true });
    clock.ms += 5_000;
    const recent = await provider.token({ nonce: 'n' });
    expect(await verify(recent)).toHaveProperty('subject');
    expect(await verify(old)).toHaveProperty('reason', 'token');
    await provider.rotate('third');
    clock.ms += 600_000;
    expect(await verify(recent)).toHaveProperty('reason', 'token');
  });

  test.each([
    ['is up', undefined],
    ['is down', (response) => response.writeHead(500).end()],
  ])('gets one download in five seconds from a flood of unknown keys while it %s', async (_, fault) => {
    const { provider, clock, verify, check } = await start();
    await check();
    provider.fault = fault;
    const tokens = await Promise.all(
      Array.from({ length: 20 }, (_, i) => provider.token({ nonce: 'n' }, { kid: `${i}` })),
    );
    provider.requests = 0;
    clock.ms += 5_000;
    await Promise.all(tokens.map((token) => verify(token)));
    clock.ms += 4_999;
    for (const token of tokens)
      expect(await verify(token)).toHaveProperty('reason', fault ? 'provider' : 'token');
    expect(provider.requests).toBe(fault ? 1 : 2);
    expect(await check()).toHaveProperty('subject');
  });

  test('is named with the cause if it fails, and is asked again later', async () => {
    const { provider, clock, check } = await start();
    for (const [fault, words] of [
      [(response) => response.writeHead(302, { location: '/keys' }).end(), 'redirects'],
      [(response) => response.writeHead(503).end(), 'HTTP 503'],
      [(response) => response.end('<html>'), 'not JSON'],
      [(response) => response.end(' '.repeat(1_000_000)), 'bytes'],
      [(response) => response.end('{"issuer":"https://{tenantid}.example"}'), 'names the issuer'],
      [
        (response) => response.end(JSON.stringify({ issuer: provider.issuer, jwks_uri: 'data:,' })),
        'jwks_uri',
      ],
      [(response) => response.destroy(), 'has not given its metadata'],
    ] as const) {
      Object.assign(provider, { fault, requests: 0 });
      expect(await check()).toMatchObject({ ...refusal('provider', words), retryable: true });
      expect(provider.requests).toBe(1);
      clock.ms += 5_000;
    }
    for (const fault of [() => undefined, (response) => response.write('{')]) {
      provider.fault = fault;
      await expect(downloadPublished(provider.issuer, 50)).rejects.toMatchObject({ reason: 'provider' });
    }
    provider.fault = undefined;
    expect(await check()).toHaveProperty('subject');
  });
});

test.each([
  [{}, ['profile']],
  [{ rolesClaim: 'email' }, ['profile', 'email']],
  [{ subjectClaim: 'email' }, ['profile', 'email']],
  [{ require: { email: 'anna@acme.example' } }, ['profile', 'email']],
  [{ require: { email_verified: true } }, ['profile']],
  [{ issuer: 'https://accounts.google.com', require: { hd: 'acme.example' } }, ['profile', 'email']],
  [{ rolesClaim: 'email', scopes: ['mail'] }, ['mail']],
])('with the settings %j pages request %j', (settings, scopes) => {
  expect(checkSignIn({ ...SETTINGS, issuer: 'https://login.acme.example', ...settings }).scopes).toEqual(
    scopes,
  );
});

test.each([
  [{ issuer: 'http://login.acme.example' }, 'signIn.issuer must be an https URL'],
  [{ issuer: 'http://localhost.acme.example' }, 'signIn.issuer must be an https URL'],
  [{ issuer: 'https://login.microsoftonline.com/common/v2.0' }, 'your own tenant'],
  [{ issuer: 'https://accounts.google.com' }, 'any Google account'],
  [{ audience: undefined }, 'signIn.audience is missing'],
  [{ role: {} }, 'signIn.role is not a setting'],
  [{ roles: {} }, 'nobody can sign in'],
  [{ roles: { Staff: ['two words'] } }, 'signIn.roles.Staff.0'],
  [{ roles: { Staff: [], prototype: [] } }, 'signIn.roles cannot have the names'],
  [{ require: JSON.parse('{"__proto__":"a"}') }, 'signIn.require cannot have the names'],
  [{ sessionSeconds: '25h' }, 'a minute to a day'],
  [{ maxAuthAgeSeconds: 'soon' }, 'a second to a day'],
])('the settings %j are refused', (settings, words) => {
  expect(() => checkSignIn({ ...SETTINGS, issuer: 'https://login.acme.example', ...settings })).toThrow(
    words,
  );
});
