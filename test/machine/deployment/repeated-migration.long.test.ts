// A migration does not run unasked where it has run before, or may have. In virtual time.
import { expect, onTestFinished, test } from 'vitest';
import { replicate } from '../../../src/cluster/replicate.ts';
import { signCluster } from '../../../src/host/membership/definition/signatures.ts';
import { nativeSha256 } from '../../../src/host/platform/sha256.ts';
import { rulesStoreOf } from '../../../src/machine/deployment/rules-store.ts';
import { searchOriginal } from '../../../src/machine/rebuilds/original.ts';
import { encodeRulesFile } from '../../../src/machine/sandbox/rules-file.ts';
import { createTestCluster } from '../../../src/testing.ts';
import { AgreedBank, bankRules, digestOf } from '../../kit/deployment.ts';
import { withOrderVersion } from '../../kit/node.ts';
import { bank as functions } from '../../kit/scene.ts';

const EUROS = bankRules(1, `initial: (tx) => tx.put(['balance', 'ann'], 100),`);
const UNKNOWN = /unknown whether their `migrate` has run/;

/** Rules with a `migrate` that is not written in place, as the build of some release makes them. */
function built(release: number, { factor = 100, more = '', limits = undefined } = {}): Uint8Array {
  const code = `"use strict"; var quorumcastRules = (() => {
  // engine:helpers
  var release = ${release};
  // source:rules.ts
  function convert(tx) { tx.put(['balance', 'ann'], tx.get(['balance', 'ann']) * ${factor}); }
  return { default: {
    migrate: convert, ${more}
    transact() {},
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

/** A cluster in the last version of these rules, after a recovery that has lost the files of the others. */
async function recovered(...files: Uint8Array[]) {
  const old = await deployed(files);
  await old.pay('p0', 'ann', 0);
  const backup = await old.backUp('p0', await old.snapshot('p0'));
  const { next } = await old.recover(1, 2, { backups: [backup] });
  next.killAtEnd();
  next.resume();
  await next.inVersion(files.length + 1);
  return next;
}

const balance = async (bank) => (await bank.balances('ann', ['p0']))[0];
const refusal = (bank, file) =>
  bank.settle(
    bank
      .node('p0')
      .propose({ rules: { state: file } })
      .catch((error) => error),
  );

test('after a recovery, rules that may be a lost earlier file get no vote, until they say what they mean', async () => {
  const bank = await recovered(built(6), bankRules(2));
  expect(await refusal(bank, built(7))).toMatchObject({
    code: 'ERR_CLUSTER_MISMATCH',
    message: expect.stringMatching(new RegExp(`${UNKNOWN.source}.*${digestOf(built(6))}`)),
    hint: expect.stringMatching(/stateVersion: 1.*stateVersion: 2/),
  });
  // Another text shows nothing, since a build may rename variables.
  expect((await refusal(bank, built(7, { factor: 2 }))).message).toMatch(UNKNOWN);

  await bank.agree(built(7, { more: 'stateVersion: 1,' }));
  await bank.inVersion(4);
  expect(await balance(bank)).toBe(10_000);
  await bank.agree(built(7, { factor: 2, more: 'stateVersion: 2,' }));
  await bank.inVersion(5);
  expect(await balance(bank)).toBe(20_000);
});

test('after a recovery, members withhold such rules if a change with files brings them, and take the earlier file', async () => {
  const bank = await recovered(built(6), bankRules(2));
  await bank.propose({ rules: { state: built(7) } });
  await bank.until(() => bank.status('p0').version === 4 || UNKNOWN.test(bank.status('p0').reasons.join()));
  await bank.pass(40_000);
  expect(await balance(bank)).toBe(10_000);
  expect(await bank.failure()).toMatch(/unknown whether.*as version 4.*stateVersion: 1/);
  expect(bank.events('node.warning', 'p0').filter(({ code }) => code === 'machine-rules')).toHaveLength(1);

  await bank.agree(built(6));
  await bank.inVersion(4);
  expect(await balance(bank)).toBe(10_000);
});

test('lost files that had no `migrate`, or a `stateVersion`, do not hinder a new migration', async () => {
  const bank = await recovered(built(6, { more: 'stateVersion: 1,' }), bankRules(2));
  await bank.agree(built(7));
  await bank.inVersion(4);
  expect(await balance(bank)).toBe(10_000);
});

test('a new migration is withheld while the earlier file is missing, and runs once that has turned up', async () => {
  const bank = await recovered(built(6), bankRules(2));
  await bank.propose({ rules: { state: built(7, { factor: 2 }) } });
  expect(await bank.failure()).toMatch(UNKNOWN);
  await bank.settle(rulesStoreOf(bank.node('p0')).keep(new Map([[digestOf(built(6)), built(6)]])));
  await bank.inVersion(4);
  expect([await balance(bank), bank.status('p0').waitsFor]).toEqual([20_000, []]);
});

test('a cluster whose machines follow no plan does not send a `migrate` that it would not vote for', async () => {
  const numbered = (release: number) => built(release, { more: 'stateVersion: 2,' });
  const bank = await deployed([numbered(6)], { orderVersion: 5 });
  await bank.propose({ rules: { state: numbered(7) } });
  await bank.until(
    () => bank.status('p0').version === 3 || /earlier revision/.test(bank.status('p0').reasons.join()),
  );
  expect(await balance(bank)).toBe(10_000);
});

test('a file that was in force before the machine began to remember is not sent again', async () => {
  const bank = await deployed([built(6), bankRules(2)], { orderVersion: 5 });
  await bank.propose({ rules: { state: built(6) } });
  await bank.until(
    () => bank.status('p0').version === 4 || /a second time/.test(bank.status('p0').reasons.join()),
  );
  expect(await balance(bank)).toBe(10_000);
});

test('members recognise a rebuilt file however many files have followed it', async () => {
  const edits = Array.from({ length: 40 }, (_, at) => built(6, { factor: at }));
  const files = new Map([...edits, built(6)].map((file) => [digestOf(file), file]));
  const { original } = await searchOriginal(built(7), [...files.keys()], async (digest) => files.get(digest));
  expect(original.digest).toBe(digestOf(built(6)));
});

test('another limit does not run a migration again, by a vote or by a change with files', async () => {
  const bank = await deployed([built(6)]);
  const limits = { commandFuel: 123_000_000 };
  expect(await refusal(bank, built(6, { limits }))).toMatchObject({
    message: expect.stringContaining('a second time'),
    hint: expect.stringContaining('stateVersion: 1'),
  });
  await bank.propose({ rules: { state: built(6, { limits }) } });
  expect(await bank.failure()).toContain('a second time');
  await bank.agree(built(6, { limits, more: 'stateVersion: 1,' }));
  await bank.inVersion(3);
  expect(await balance(bank)).toBe(10_000);
});

/** A machine whose version 2 has turned 100 euros into cents as a function. `deploy` returns the balance under the given file. */
async function afterFunctions(more = {}) {
  const cluster = await createTestCluster({ n: 1, ordered: true });
  onTestFinished(() => cluster.close());
  const first = { ...functions(), initial: (tx) => void tx.put(['balance', 'ann'], 100) };
  const migrate = (state) => {
    state.put(['balance', 'ann'], state.get(['balance', 'ann']) * 100);
  };
  const ledger = await replicate(cluster.node(0), {
    versions: { 1: first, 2: { ...functions(), migrate, ...more } },
  });
  while (ledger.status().version < 2) await ledger.sync();
  return { deploy: (state) => cluster.agreeOnRules({ state }).then(() => ledger.query('balance', 'ann')) };
}

test('a `migrate` that has run as a function is refused, also after other agreed rules', async () => {
  const { deploy } = await afterFunctions();
  await expect(deploy(built(7))).rejects.toThrow('a second time');
  await deploy(bankRules());
  await expect(deploy(built(7))).rejects.toThrow('a second time');
  expect(await deploy(built(7, { more: 'stateVersion: 1,' }))).toBe(10_000);
  expect(await deploy(built(7, { more: 'stateVersion: 2,' }))).toBe(1_000_000);
});

test('a new `migrate` runs after functions', async () => {
  const { deploy } = await afterFunctions();
  expect(await deploy(built(7, { factor: 2 }))).toBe(20_000);
});

test('a source with a `stateVersion` does not migrate as functions and again as a file', async () => {
  const { deploy } = await afterFunctions({ stateVersion: 2 });
  const file = built(7, { more: 'stateVersion: 2,' });
  await expect(deploy(file)).rejects.toThrow('a second time');
  await deploy(bankRules(1, 'stateVersion: 2,'));
  expect(await deploy(file)).toBe(10_000);
});
