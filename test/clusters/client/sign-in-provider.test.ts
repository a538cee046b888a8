// What a page accepts as its member's provider. The page then sends the user there.
import { expect, test } from 'vitest';
import { OwnMember } from '../../../src/clusters/client/sign-in/own-member.ts';

const VALID = {
  member: 'globex',
  issuer: 'https://login.globex.example',
  audience: 'page',
  scopes: ['openid'],
};

const providerOf = (answer: object) =>
  new OwnMember('globex', 'https://globex.example', 'notes', async () => Response.json(answer)).provider();

test('a provider with HTTPS is accepted', async () => {
  expect(await providerOf(VALID)).toMatchObject({
    issuer: VALID.issuer,
    audience: 'page',
    scopes: ['openid'],
  });
});

test.each([
  { issuer: 'javascript:alert(1)' },
  { issuer: 'http://login.globex.example' },
  { audience: 7 },
  { scopes: 'openid' },
  { member: 'acme' },
])('%j is refused', async (changed) => {
  await expect(providerOf({ ...VALID, ...changed })).rejects.toMatchObject({
    reason: 'member',
    retryable: false,
  });
});
