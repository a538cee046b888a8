import { expect, test } from 'vitest';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { encodeRulesFile } from '../../../../src/clusters/machine/sandbox/rules-file.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { AgreedBank, bankRules, toCents } from '../../../kit/deployment.ts';
import { counter } from '../../../kit/scene.ts';
import { inForce, propose, vote } from '../../../kit/votes.ts';

const FIRST = bankRules(1, `initial: (tx) => tx.put(['balance', 'ann'], 5),`);
const CENTS = bankRules(100, toCents());

test('rules with a long run of control characters fit into the state', async () => {
  const file = bankRules(1, `/* ${'\x01'.repeat(40_000)} */`);
  const bank = await AgreedBank.open(1, { rules: { state: file } });
  await bank.until(() => bank.machine('p0') !== undefined || bank.status('p0').state === 'stopped');
  await bank.pay('p0', 'ann', 1);
  await bank.equal();
});

test('a file with a true checksum that is not UTF-8 gets no vote, since it could never arrive', async () => {
  const text = encodeRulesFile({ code: 'var quorumcastRules = { default: { transact() {} } }; // ?' });
  const [first, checksum] = Buffer.from(text).toString().split('\n');
  const body = text.with(-2, 0xff).subarray(first.length + checksum.length + 2);
  const head = `${first}\n${Buffer.from(nativeSha256(body)).toString('hex')}\n`;
  const bank = await AgreedBank.open(1);
  const { failure } = await bank
    .node('p0')
    .ports.platform.loadRules(Buffer.concat([Buffer.from(head), body]));
  expect(failure?.message).toContain('not UTF-8');
});

test('rules take effect although all who have voted for them leave with the same change', async () => {
  const bank = await AgreedBank.open(4, { rules: { state: FIRST } });
  await bank.inVersion(1);
  const digest = await propose(bank, 'p0', { rules: { state: CENTS }, without: ['p0', 'p1', 'p2'] });
  await vote(bank, ['p1', 'p2'], digest);
  await inForce(bank, ['p3'], digest);
  await bank.inVersion(2);
  expect(await bank.balances('ann')).toEqual([500]);
});

test('rules for a plain object are not sent again and again, and the status says what to do', async () => {
  const bank = await AgreedBank.open(1);
  bank.rules = counter();
  bank.withFunctions.add('p0');
  await bank.running();
  await bank.propose({ machines: ['state'], rules: { state: { file: CENTS, version: 2 } } }, 'p0');
  await bank.pass(3_000);
  const { ordered } = bank.node('p0').status().order;
  await bank.pass(10_000);
  expect(bank.node('p0').status().order.ordered).toBe(ordered);
  expect(await bank.failure()).toMatch(/plain object.*`transact`/);
});

test('a member without the functions does not serve their state while the machine has yet to move over', async () => {
  const bank = await AgreedBank.open(1);
  bank.withFunctions.add('p0');
  await bank.running();
  const rules = { state: { file: CENTS, version: 2 } };
  await bank.adopt(nextCluster(bank.cluster, { machines: ['state'], rules }).withoutRulesFiles());
  await bank.until(() => bank.node('p0').cluster.epoch === 2);
  await bank.pay('p0', 'ann', 1);
  await bank.pass(5_000);
  await bank.settle(bank.node('p0').close());
  bank.kill('p0');
  bank.withFunctions.clear();
  bank.start('p0');
  await bank.until(() => bank.status('p0')?.state === 'fetching');
  expect(bank.machine('p0')).toBeUndefined();
});
