// Late retries of commands, as a program, an operator and a verifier see them.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { serializeClusterDefinition } from '../../src/clusters/host/membership/definition/definition.ts';
import { replicate } from '../../src/clusters/member/replicate.ts';
import { nodeBehind } from '../../src/node/node.ts';
import { verifyOutcome } from '../../src/verify.ts';
import { quorumcast } from '../kit/cli.ts';
import { ask, serve } from '../kit/http.ts';
import { TestCluster } from '../kit/node.ts';

const RULES = {
  name: 'bank',
  transact(tx, { pay, length = 0 }) {
    if (pay) tx.put(['paid'], (tx.get(['paid']) ?? 0) + pay);
    return 'x'.repeat(length);
  },
};
const PAYMENT = { pay: 30, length: 300 };

async function member() {
  const stage = new TestCluster({ members: 1, ordered: true });
  const [node] = await stage.startAll(() => ({ dataDir: join(stage.folder, 'p0') }));
  const bank = await replicate(node, RULES);
  const { port } = await serve(node);
  const cluster = serializeClusterDefinition(stage.cluster);
  writeFileSync(join(stage.folder, 'cluster.json'), cluster);
  const cli = (...args: string[]) =>
    quorumcast(args, { cwd: stage.folder, env: { QUORUMCAST_HTTP: String(port) } });
  const flush = () =>
    Promise.all(
      Array.from({ length: 71 }, (_, at) =>
        bank.submit({ length: 60_000 }, { idempotencyKey: `filler ${at}` }),
      ),
    );
  return { bank, node, port, cli, flush, cluster, folder: stage.folder };
}

test('a retry whose result is gone is neither a refusal nor a success, in any call or receipt', async () => {
  const { bank, port, cli, flush, cluster, folder } = await member();
  const key = { idempotencyKey: 'order-17' };
  await bank.submit(PAYMENT, key);
  await flush();
  const gone = { code: 'ERR_ALREADY_APPLIED', definite: false, retryable: false };
  expect(() => bank.outcome('order-17')).toThrow(expect.objectContaining(gone));
  await expect(bank.submitWithReceipt(PAYMENT, key)).rejects.toMatchObject(gone);
  const { message, ...error } = await bank
    .submit(PAYMENT, key)
    .catch((thrown) => ({ ...thrown, message: thrown.message }));
  expect(error).toMatchObject(gone);

  const receipt = await bank.receipt(Number(/index (\d+)/.exec(message)[1]));
  const claim = { cluster, machine: 'bank', command: PAYMENT };
  expect(verifyOutcome(receipt, { ...claim, resultGone: true })).toMatchObject({ repeated: true });
  expect(() => verifyOutcome(receipt, claim)).toThrow('whose result is gone');
  writeFileSync(join(folder, 'receipt'), receipt);
  expect((await cli('verify', 'receipt')).stdout).toContain('result    no longer kept');

  const reply = await ask(port, '/v1/machines/bank/outcome?id=order-17');
  expect([reply.status, reply.json()]).toMatchObject([410, gone]);
  const { code, stderr } = await cli('state', 'submit', JSON.stringify(PAYMENT), '--key', 'order-17');
  expect([code, stderr]).toEqual([1, expect.stringContaining('was applied earlier')]);
  expect(stderr).not.toContain('repeat it');
  expect(bank.get(['paid'])).toBe(30);
});

test("`state submit` releases the key that it invents, and nobody can release a program's key", async () => {
  const { bank, node, port, cli } = await member();
  const keptKeys = async () => {
    await bank.submitWithReceipt({});
    await bank.prove(['paid']);
    const [replica] = nodeBehind(node).machines.all;
    const { sealStore } = replica.sources;
    const state = sealStore.stateAt(sealStore.offers.at(-1));
    return state.range({ prefix: '\x00\x30kept-keys\x00', limit: 10 }).length;
  };
  expect((await cli('state', 'submit', '{"pay":1}', '--key', 'order-17')).code).toBe(0);
  expect((await cli('state', 'submit', '{"pay":1}')).code).toBe(0);
  const refused = await ask(port, '/v1/machines/bank/outcome?id=order-17', { method: 'DELETE' });
  expect([refused.status, await keptKeys(), bank.get(['paid'])]).toEqual([400, 1, 2]);
});
