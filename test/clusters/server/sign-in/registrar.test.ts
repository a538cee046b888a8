import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { portableSha256 } from '../../../../src/base/crypto/digest.ts';
import { Registrar } from '../../../../src/clusters/server/sign-in/registrar.ts';
import { replicate } from '../../../../src/index.ts';
import { keyNamed } from '../../../../src/keys/key.ts';
import { signInBytes, signInNonce } from '../../../../src/proof/sign-in.ts';
import { withUsers } from '../../../../src/users.ts';
import { TestCluster, temporaryFolder } from '../../../kit/node.ts';
import { startProvider } from './provider.ts';

test('a claim enters the record only if the rules ask for it and the operator shares it', async () => {
  const provider = await startProvider();
  onTestFinished(provider.close);
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
  const rules = withUsers({ clients: true, transact: () => null }, { claims: ['name', 'birthdate'] });
  const machine = await replicate(node, rules);
  const secretFile = join(temporaryFolder(), 'users.secret');
  writeFileSync(secretFile, 'a'.repeat(64), { mode: 0o600 });
  const settings = { issuer: provider.issuer, audience: 'page', secretFile, roles: { '*': [] } };
  const registrar = await Registrar.open(
    { ...settings, shareClaims: ['name', 'locale'] },
    { info: () => undefined },
  );

  const key = keyNamed('anna');
  const binding = {
    log: machine.clients.logName(),
    member: node.name,
    client: key.publicKey,
    salt: '5'.repeat(32),
  };
  const claims = { name: 'Anna Lee', birthdate: '1990-01-01', locale: 'en' };
  const token = await provider.token({ nonce: signInNonce(portableSha256, binding), ...claims });
  const signature = toHex(await key.sign(signInBytes(portableSha256, token)));
  await registrar.vouch(machine, node.name, { ...binding, token, signature }, new AbortController().signal);

  const grants = machine.list({ prefix: ['$users', 'user'] });
  expect(grants.map(({ value }) => value.claims)).toEqual([{ name: 'Anna Lee' }]);
});
