import { expect, test } from 'vitest';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { createTestCluster } from '../../../../src/testing.ts';
import { ledger, newClient } from '../../../kit/signing.ts';

test('a test cluster takes the real signature of a client, and no false one', async () => {
  const cluster = await createTestCluster({ ordered: true });
  const [{ clients }] = await Promise.all(cluster.nodes.map((node) => replicate(node, ledger())));
  const anna = newClient();
  const signed = anna.sign(await clients.seal({ time: 1 }), { to: 'shop', amount: 30 });
  await expect(clients.relay({ ...signed, command: { to: 'shop', amount: 99 } })).rejects.toMatchObject({
    code: 'ERR_USAGE',
    hint: expect.stringContaining('docs/clusters/reference/http.md'),
  });
  expect((await clients.relay(signed)).result).toMatchObject({ left: 70, client: anna.key });
  await cluster.close();
});
