// A migration runs once, and none is skipped. In virtual time.
import { expect, onTestFinished, test } from 'vitest';
import { signCluster } from '../../../../src/clusters/host/membership/definition/signatures.ts';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { BinaryMessages } from '../../../../src/clusters/machine/executor/model/messages.ts';
import { encodeRulesFile } from '../../../../src/clusters/machine/sandbox/rules-file.ts';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { createTestCluster } from '../../../../src/testing.ts';
import { AgreedBank, bankRules } from '../../../kit/deployment.ts';
import { withOrderVersion } from '../../../kit/node.ts';
import { bank as functions } from '../../../kit/scene.ts';
import { hideProcessWarnings } from '../../../kit/warnings.ts';

const EUROS = bankRules(1, `initial: (tx) => tx.put(['balance', 'ann'], 100),`);

/** Rules with a `migrate` that is not written in place. `edit` changes the file and nothing else. */
function built(number: number | undefined, { factor = 100, edit = 0, limits = undefined } = {}): Uint8Array {
  const code = `"use strict"; var quorumcastRules = (() => {
  // source:rules.ts
  function convert(tx) { tx.put(['balance', 'ann'], tx.get(['balance', 'ann']) * ${factor}); }
  return { default: {
    migrate: convert, ${number === undefined ? '' : `stateVersion: ${number},`}
    transact: () => ${edit},
    queries: { balance: (view, name) => view.get(['balance', name]) },
  } };
})();`;
  return encodeRulesFile({ code, limits }, nativeSha256);
}

async function deployed(files: Uint8Array[], { orderVersion = undefined } = {}) {
  const bank = new AgreedBank(1, { rules: { state: EUROS } });
  if (orderVersion !== undefined) {
    const earlier = withOrderVersion(bank.cluster, orderVersion);
    bank.definitions[0] = bank.names.reduce((all, name) => signCluster(all, bank.key(name)), earlier);
  }
  bank.killAtEnd();
  await bank.run();
  await bank.inVersion(1);
  for (const [at, file] of files.entries()) {
    await bank.agree(file);
    await bank.inVersion(at + 2);
  }
  return bank;
}

const balance = async (bank) => (await bank.balances('ann', ['p0']))[0];
const refusal = (bank, file) =>
  bank.settle(
    bank
      .node('p0')
      .propose({ rules: { state: file } })
      .catch((error) => error),
  );

const FAULTS = [
  ['has no number', [], built(undefined), 'no `stateVersion`', built(2), 10_000],
  ['has run, under a raised number', [built(2)], built(3), 'a second time', built(2, { edit: 1 }), 10_000],
  [
    'is new, under the old number',
    [built(2)],
    built(2, { factor: 2 }),
    'skipped',
    built(3, { factor: 2 }),
    20_000,
  ],
];

test.each(FAULTS)('a `migrate` that %s gets no vote', async (_, before, file, why, mended, sum) => {
  const bank = await deployed(before);
  expect(await refusal(bank, file)).toMatchObject({
    code: 'ERR_CLUSTER_MISMATCH',
    message: expect.stringContaining(why),
    hint: expect.stringContaining('delete `migrate` if it has run'),
  });
  await bank.agree(mended);
  await bank.inVersion(before.length + 2);
  expect(await balance(bank)).toBe(sum);
});

test.each(FAULTS)(
  'a change with files brings a `migrate` that %s: members withhold it, and say why',
  async (_, before, file, why, mended, sum) => {
    const bank = await deployed(before);
    const untouched = await balance(bank);
    await bank.propose({ rules: { state: file } });
    expect(await bank.failure()).toContain(why);
    await bank.pass(40_000);
    expect(await balance(bank)).toBe(untouched);
    expect(bank.events('node.warning', 'p0').filter(({ code }) => code === 'machine-rules')).toHaveLength(1);
    await bank.agree(mended);
    await bank.inVersion(before.length + 2);
    expect(await balance(bank)).toBe(sum);
  },
);

test('no hint names a number with which a new migration would be skipped', async () => {
  const bank = await deployed([built(2)]);
  expect((await refusal(bank, built(3))).hint).not.toMatch(/stateVersion: [12]/);
  expect((await refusal(bank, built(2, { factor: 2 }))).hint).toMatch(/rebuild.*Only if it is new.*: 3/);
});

test('a `migrate` may stay in the file under its number, also with other limits', async () => {
  const bank = await deployed([built(2), built(2, { edit: 1 }), built(2, { limits: { memoryMiB: 128 } })]);
  expect(await balance(bank)).toBe(10_000);
});

test('a recovery, which keeps only the file in force, forgets no migration', async () => {
  const old = await deployed([built(2), bankRules(2, 'stateVersion: 2,')]);
  await old.pay('p0', 'ann', 0);
  const { next } = await old.recover(1, 2, { backups: [await old.backUp('p0', await old.snapshot('p0'))] });
  next.killAtEnd();
  next.resume();
  await next.inVersion(3);
  expect((await refusal(next, built(3))).message).toContain('a second time');
});

test('a cluster whose machines follow no plan does not send a `migrate` that it would not vote for', async () => {
  const bank = await deployed([built(2)], { orderVersion: 5 });
  await bank.propose({ rules: { state: built(2, { edit: 1 }) } });
  expect(await bank.failure()).toContain('earlier revision');
  expect(await balance(bank)).toBe(10_000);
});

test('a file that was in force before the machine began to remember is not sent again', async () => {
  const bank = await deployed([], { orderVersion: 5 });
  const file = built(undefined);
  await bank.propose({ rules: { state: file } });
  // As an earlier release sent it.
  await bank.order('p0', new BinaryMessages('state', MACHINE_PLATFORM).encodeRules(2, file, 60_000));
  await bank.inVersion(2);
  await bank.agree(bankRules(2));
  await bank.inVersion(3);
  await bank.propose({ rules: { state: file } });
  expect(await bank.failure()).toContain('a second time');
  expect(await balance(bank)).toBe(10_000);
});

const FIRST = { ...functions(), initial: (tx) => void tx.put(['balance', 'ann'], 100) };
const migrate = (state) => {
  state.put(['balance', 'ann'], state.get(['balance', 'ann']) * 100);
};

/** A machine whose version 2 has turned 100 euros into cents as a function. `deploy` returns the balance under the given file. */
async function afterFunctions(more = {}, later = {}) {
  const cluster = await createTestCluster({ n: 1, ordered: true });
  onTestFinished(() => cluster.close());
  const ledger = await replicate(cluster.node(0), {
    versions: { 1: FIRST, 2: { ...functions(), migrate, ...more }, ...later },
  });
  while (ledger.status().version < 2) await ledger.sync();
  const deploy = (state) => cluster.agreeOnRules({ state }).then(() => ledger.query('balance', 'ann'));
  return { cluster, ledger, deploy };
}

test('a `migrate` that has run as a function is refused, also after other agreed rules', async () => {
  const { deploy } = await afterFunctions();
  await expect(deploy(built(2))).rejects.toThrow('a second time');
  await deploy(bankRules());
  await expect(deploy(built(2))).rejects.toThrow('a second time');
  expect(await deploy(built(1))).toBe(10_000);
  expect(await deploy(built(2, { factor: 2 }))).toBe(20_000);
});

test('a source with a `stateVersion` does not migrate as functions and again as a file, even if it is edited', async () => {
  const { deploy } = await afterFunctions({ stateVersion: 2 });
  await expect(deploy(built(2))).rejects.toThrow('a second time');
  await expect(deploy(built(2, { factor: '10 * 10' }))).rejects.toThrow('`stateVersion` 2 already');
  await deploy(bankRules(1, 'stateVersion: 2,'));
  expect(await deploy(built(2))).toBe(10_000);
});

test('functions do not change to a version that inherits a `migrate`, and the status says why', async () => {
  hideProcessWarnings();
  const { cluster, ledger } = await afterFunctions({}, { 3: { ...functions(), migrate } });
  await cluster.run(60_000);
  expect([ledger.status().version, ledger.query('balance', 'ann')]).toEqual([2, 10_000]);
  expect(ledger.status().reasons.join()).toMatch(/version 3.*that of version 2.*delete `migrate`/);
});
