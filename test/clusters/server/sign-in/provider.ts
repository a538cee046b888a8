// A provider that signs any token, and fails as a test tells it.
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';

export async function startProvider() {
  const server = createServer((request, response) => {
    provider.requests += 1;
    if (provider.fault !== undefined) return provider.fault(response);
    const { issuer, keys } = provider;
    response.end(JSON.stringify(request.url === '/keys' ? { keys } : { issuer, jwks_uri: `${issuer}/keys` }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  let signer: { privateKey: CryptoKey; kid: string; alg: string };
  const provider = {
    issuer: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests: 0,
    keys: [] as object[],
    fault: undefined as ((response: ServerResponse) => void) | undefined,
    /** Publishes a new key in place of the earlier one. */
    async rotate(kid: string, alg = 'ES256') {
      const { privateKey, publicKey } = await generateKeyPair(alg);
      signer = { privateKey, kid, alg };
      provider.keys = [{ ...(await exportJWK(publicKey)), kid }];
    },
    token(claims: object, header = {}, key: CryptoKey | Uint8Array = signer.privateKey): Promise<string> {
      const iat = Math.floor(Date.now() / 1_000);
      const usual = {
        iss: provider.issuer,
        aud: 'page',
        sub: 'anna-17',
        iat,
        exp: iat + 3_600,
        roles: ['Staff'],
      };
      return new SignJWT({ ...usual, ...claims })
        .setProtectedHeader({ alg: signer.alg, kid: signer.kid, ...header })
        .sign(key);
    },
    close: () => server.close().closeAllConnections(),
  };
  await provider.rotate('first');
  return provider;
}
