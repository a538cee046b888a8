import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { formatManifest } from '../../../../src/clusters/member/backup/layout.ts';
import { AgreedBank, bankRules, digestOf, toCents } from '../../../kit/deployment.ts';
import { runs } from '../../../kit/runs.ts';
import { elect, propose, vote } from '../../../kit/votes.ts';

const FIRST = bankRules(1, `initial: (tx) => tx.put(['balance', 'ann'], 5),`);
const CENTS = bankRules(100, toCents(), 100_000);
const BROKEN = bankRules(100, toCents('if (after) throw 1'), 100_000);

/** Cuts the power of these members before the `count`-th write of the first, and starts them again. Returns whether that came about. */
function crashAt(bank: AgreedBank, names: readonly string[], count: number): () => boolean {
  let writes = 0;
  bank.server(names[0]).onWrite = () => {
    writes += 1;
    if (writes !== count) return false;
    for (const name of names) bank.kill(name);
    bank.clock.after(300, () => {
      for (const name of names) bank.start(name);
    });
    return true;
  };
  return () => writes >= count;
}

function dropStates(backup: string): void {
  const path = join(backup, 'backup.json');
  const { quorumcast: _1, version: _2, checksum: _3, ...manifest } = JSON.parse(readFileSync(path, 'utf8'));
  writeFileSync(path, formatManifest({ ...manifest, states: [] }));
}

const SCENES = [
  { who: ['p0'], file: CENTS, version: 2, balance: 500 },
  { who: ['p3'], file: BROKEN, version: 1, balance: 5 },
  { who: ['p0', 'p1', 'p2', 'p3'], file: CENTS, version: 2, balance: 500 },
  { who: ['p1', 'p0', 'p2', 'p3'], file: CENTS, version: 1, balance: undefined, isNew: true },
];

test.each(SCENES)(
  '$who lose power at any write of a deployment of version $version',
  async (scene) => {
    const { who, file, version, balance, isNew } = scene;
    const stride = Math.ceil(100 / runs(4));
    for (let count = 1; ; count += stride) {
      const bank = await AgreedBank.open(4, { seed: count, rules: isNew ? undefined : { state: FIRST } });
      if (!isNew) await bank.inVersion(1);
      const digest = await propose(bank, 'p0', { rules: { state: file } });
      await vote(bank, ['p1', 'p2'], digest);
      const hasCrashed = crashAt(bank, who, count);
      await bank.until(() => bank.names.every((name) => bank.node(name)?.cluster.epoch === 2), 120_000);
      if (file === BROKEN) await bank.failure();
      await bank.inVersion(version);
      const isCovered = !hasCrashed();
      bank.server(who[0]).onWrite = undefined;
      await bank.inVersion(version);
      expect(await bank.balances('ann'), `write ${count}`).toEqual(Array(4).fill(balance));
      await bank.equal();
      for (const name of bank.names) bank.kill(name);
      if (isCovered) return;
    }
  },
  600_000,
);

test('a member that loses power after a save in a long migration goes on from there, and undoes all of it', async () => {
  const bank = await AgreedBank.open(1, { rules: { state: FIRST } });
  await bank.inVersion(1);
  const migrate = `stateVersion: 2, migrate(tx, step = 0, { log }) {
    log('step ' + step);
    if (step === 14) throw new Error('too late');
    const text = 'x'.repeat(60000);
    for (let i = 0; i < 50; i++) tx.put(['balance', 'ann'], text);
    tx.put(['step', step], step);
    return step + 1;
  },`;
  await propose(bank, 'p0', { rules: { state: bankRules(1, migrate) } });
  await bank.until(() => bank.status('p0').saved === bank.events('machine.log')[0]?.index);
  bank.kill('p0');
  bank.logged.length = 0;
  bank.start('p0');
  expect(await bank.failure()).toMatch(/too late/);
  expect(bank.events('machine.log')[0].text).not.toBe('step 0');
  await bank.inVersion(1);
  expect(bank.machine('p0').list()).toEqual([{ key: ['balance', 'ann'], value: 5 }]);
  await bank.equal();
});

test('a machine begins in the epoch that replaces half of the members', async () => {
  const bank = await AgreedBank.open();
  await bank.order('p0', ['before']);
  await bank.agree(FIRST, { cards: [bank.card('p4'), bank.card('p5')], without: ['p0', 'p1'] });
  await bank.inVersion(1);
  expect(await bank.balances('ann')).toEqual([5, 5, 5, 5]);
  await bank.equal();
});

test.each(['a signed state', 'the messages alone'])(
  'a recovery from %s has the rules, and takes further votes',
  async (source) => {
    const old = await AgreedBank.open();
    await old.order('p0', ['before']);
    await old.agree(FIRST);
    await old.inVersion(1);
    const signed = source === 'a signed state' ? await old.snapshot('p0') : undefined;
    await old.agree(CENTS);
    await old.inVersion(2);
    await old.equal();
    const { base } = old.status('p0').outcomes;
    const backup = await old.backUp('p0', signed);
    if (signed === undefined) dropStates(backup);

    const { next, result } = await old.recover(4, 2, { backups: [backup] });
    next.killAtEnd();
    expect(result.definition.agreedRules).toEqual(old.cluster.agreedRules);
    expect(result.definition.recovered.machines[0].index > 0).toBe(signed !== undefined);
    next.resume();
    await next.inVersion(2);
    expect(await next.balances('ann')).toEqual([500, 500, 500, 500]);
    expect(next.status('p3')).toMatchObject({ rules: { digest: digestOf(CENTS) }, outcomes: { base } });

    await next.agree(bankRules(3, 'stateVersion: 2,'));
    await next.inVersion(3);
    await elect(next, { cards: [next.card('p4')] });
    await next.inVersion(3);
    await next.pay('p4', 'ann', 1);
    expect(await next.balances('ann')).toEqual(Array(5).fill(503));
  },
);
