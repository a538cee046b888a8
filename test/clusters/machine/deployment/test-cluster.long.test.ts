import { expect, onTestFinished, test } from 'vitest';
import { createTestCluster } from '../../../../src/clusters/lab/testing/cluster.ts';
import { openMachine, replicate } from '../../../../src/clusters/member/replicate.ts';
import { bankRules, digestOf, rulesFile, toCents } from '../../../kit/deployment.ts';
import { bank } from '../../../kit/scene.ts';

async function open(options) {
  const cluster = await createTestCluster(options);
  onTestFinished(() => cluster.close());
  return cluster;
}

test('a test cluster runs agreed rules, changes them, and keeps them over a restart', async () => {
  const cluster = await open({ rules: { ledger: bankRules() } });
  const [ledger] = await Promise.all(cluster.nodes.map((node) => openMachine(node, 'ledger')));
  await ledger.submit({ to: 'ann', amount: 2 });

  await expect(
    cluster.agreeOnRules({ ledger: bankRules(9, toCents('if (after) throw new Error("odd")')) }),
  ).rejects.toThrow(/odd/);
  expect(ledger.query('balance', 'ann')).toBe(2);

  const cents = bankRules(100, toCents());
  cluster.crash(3);
  await cluster.agreeOnRules({ ledger: cents });
  cluster.restart(3);
  const restarted = await openMachine(cluster.node(3), 'ledger');
  await restarted.sync();
  expect(restarted.status()).toMatchObject({ version: 2, rules: { digest: digestOf(cents) } });
  const proven = await restarted.prove(['balance', 'ann']);
  expect(proven.value).toBe(200);
});

test('a test cluster moves a machine over from functions', async () => {
  const cluster = await open({ ordered: true });
  const [ledger] = await Promise.all(cluster.nodes.map((node) => replicate(node, bank())));
  await ledger.submit({ to: 'ann', amount: 2 });
  await cluster.agreeOnRules({ state: bankRules(100, toCents()) });
  await ledger.submit({ to: 'ann', amount: 1 });
  expect(ledger.query('balance', 'ann')).toBe(300);
});

test('the last member alone starts a machine, and a machine that nobody has agreed on is not found', async () => {
  const cluster = await open({ rules: { state: bankRules() } });
  expect(await (await openMachine(cluster.node(3))).submit({ to: 'ann', amount: 2 })).toBe(2);
  await expect(openMachine(cluster.node(3), 'other')).rejects.toMatchObject({
    code: 'ERR_NOT_FOUND',
    hint: 'it has some for state',
  });
});

test('a test cluster refuses a path, and rules under another name than their own', async () => {
  await expect(open({ rules: { state: 'bank.rules' } })).rejects.toThrow(/not the contents of a file/);
  const named = rulesFile(`{ name: 'bank', transact() {} }`);
  await expect(open({ rules: { state: named } })).rejects.toThrow(/is for the machine "bank"/);
});
