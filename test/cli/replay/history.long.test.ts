// Whole nodes in virtual time, whose backups are replayed.
import { cpSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PendingState } from '../../../src/clusters/machine/executor/state/pending.ts';
import { openMachine, replicate } from '../../../src/clusters/member/replicate.ts';
import { nativeSha256 } from '../../../src/host/platform/sha256.ts';
import { nativeCrypto } from '../../../src/host/signatures/signature.ts';
import { commandBytes } from '../../../src/proof/signed-command.ts';
import { AgreedBank, bankRules, digestOf, rulesFile, toCents } from '../../kit/deployment.ts';
import { take, valuesOf } from '../../kit/events.ts';
import { elect } from '../../kit/votes.ts';
import { auditor } from './kit.ts';

const FIRST = bankRules(1, `initial: (tx) => tx.put(['balance', 'ann'], 5),`);
const CENTS = bankRules(100, toCents(), 100_000);
const BROKEN = bankRules(100, toCents('if (after) throw 1'));

const backUp = async (bank: AgreedBank, name = 'p0') => bank.backUp(name, await bank.snapshot(name));

test('each command runs under the rules of its time, through migrations, new members and a recovery', async () => {
  const old = await AgreedBank.open();
  await old.order('p0', ['before']);
  await old.agree(FIRST);
  await old.inVersion(1);
  await old.pay('p1', 'bob', 1);
  await old.agree(BROKEN);
  await old.failure();
  await old.pay('p2', 'bob', 2, 'key');
  await old.agree(CENTS, { cards: [old.card('p4')], without: ['p3'] });
  await old.inVersion(2);
  await old.pay('p4', 'bob', 3);
  await old.pay('p2', 'bob', 2, 'key');
  const { base } = old.status('p0').outcomes;
  const backup = await backUp(old);
  await old.pay('p1', 'lost', 4);
  const beyond = await backUp(old, 'p1');
  const rules = [FIRST, CENTS].map((file, at) => ({ version: at + 1, digest: digestOf(file) }));
  const ann = auditor(old.cluster);
  expect(await ann.json(beyond)).toMatchObject({
    exit: 0,
    lines: [{ event: 'replayed', beginning: base, commands: 5, rules }],
  });

  const { next, result } = await old.recover(4, 2, { backups: [backup] });
  next.killAtEnd();
  next.resume();
  await next.inVersion(2);
  for (const amount of [5, 6]) await next.pay('p1', 'bob', amount);
  // Only the earlier backup has the payloads from before its state.
  const recovered = await next.backUp('p0', await next.snapshot('p0'), backup);
  // The state that has the lost command must not be used, even if it is all that is left of the earlier audit.
  const bob = auditor(result.definition);
  cpSync(ann.states, bob.states, { recursive: true });
  const { code, stdout } = await bob.text(recovered);
  expect(stdout).toContain('RECOVERED');
  expect(stdout).toContain('equal     6 commands');
  expect(stdout).not.toContain('an earlier audit');
  expect(code).toBe(0);
});

test('ticks, ids and the commands of clients are replayed', async () => {
  const file = rulesFile(`{
    clients: true,
    tickMs: 500,
    onTick: (tx, now) => tx.put(['now'], now),
    transact: (tx, command, { id, now, from, via }) => [id(), now, from, via ?? null],
  }`);
  const bank = await AgreedBank.open(4, { rules: { state: file } });
  await bank.inVersion(1);
  await bank.pay('p1', 'bob', 1);
  const { publicKey, sign } = nativeCrypto.keyPair(new Uint8Array(32));
  const unsigned = {
    log: `${bank.cluster.record.origin}/state/state`,
    client: Buffer.from(publicKey).toString('hex'),
    id: '0'.repeat(32),
    expires: bank.status('p0').now + 30_000,
    version: 1,
    command: 'hello',
  };
  const signature = Buffer.from(sign(commandBytes(nativeSha256, unsigned))).toString('hex');
  const { result } = await bank.settle(bank.machine('p2').clients.relay({ ...unsigned, signature }));
  expect(result.slice(2)).toEqual([unsigned.client, 'p2']);
  const { lines } = await auditor(bank.cluster).json(await backUp(bank));
  // The member went on ticking after the state that the backup has.
  expect(lines).toMatchObject([{ event: expect.stringMatching(/replayed$/), commands: 2 }]);
}, 120_000);

test('a deadline outlasts a change of members, and is replayed', async () => {
  const file = rulesFile(`{
    transact: (tx, { to, amount }, { now }) => tx.wakeAt(now + amount, [to]),
    onWake: (tx, key) => tx.put(key, (tx.get(key) ?? 0) + 1),
  }`);
  const bank = await AgreedBank.open(4, { rules: { state: file } });
  await bank.inVersion(1);
  await bank.pay('p1', 'bob', 20_000);
  await elect(bank, { cards: [bank.card('p4')], without: ['p3'] });
  await bank.inVersion(1);
  expect(bank.machine('p4').get(['bob'])).toBeUndefined();
  await bank.until(() => bank.machine('p4').get(['bob']) === 1);
  await bank.equal();
  const { lines } = await auditor(bank.cluster).json(await backUp(bank));
  expect(lines).toMatchObject([{ event: expect.stringMatching(/replayed$/), commands: 2 }]);
}, 120_000);

test('a write that the members leave out of their outcomes shows in the next state root', async () => {
  const bank = await AgreedBank.open(4, { rules: { state: FIRST } });
  await bank.inVersion(1);
  const { set } = PendingState.prototype;
  const spy = vi.spyOn(PendingState.prototype, 'set').mockImplementation(function (key, value) {
    set.call(this, key, value === '77' ? '78' : value);
  });
  onTestFinished(() => spy.mockRestore());
  await bank.pay('p1', 'bob', 77);
  const backup = await backUp(bank);
  spy.mockRestore();
  const ann = auditor(bank.cluster);
  expect(await ann.json(backup)).toMatchObject({
    exit: 1,
    lines: [{ event: 'differs', isFirst: true, signed: { kind: 'seal' } }],
  });
  expect((await ann.text(backup)).stdout).toMatch(
    /first {5}the state after index \d+\n {2}differs {3}in the root of the state\n/,
  );
}, 120_000);

test('machines of functions, and those that moved over, are named as not replayed', async () => {
  const moving = await AgreedBank.open();
  for (const name of moving.names) moving.withFunctions.add(name);
  await moving.running();
  await moving.pay('p1', 'bob', 1);
  const verdictsOn = async (name: string, ...more: string[]) => {
    const found = await auditor(moving.cluster).json(await backUp(moving, name), ...more);
    moving.start(name);
    await moving.running();
    return found;
  };
  const notReplayed = (facts) => ({ exit: 2, lines: [{ event: 'not-replayed', ...facts }] });
  expect(await verdictsOn('p0')).toMatchObject(notReplayed({ reason: 'functions' }));
  await elect(moving, { rules: { state: CENTS } });
  await moving.inVersion(2);
  expect(await verdictsOn('p1')).toMatchObject(notReplayed({ machine: 'state', reason: 'moved' }));

  const mixed = await AgreedBank.open(4, { rules: { other: FIRST } });
  const banks = await mixed.settle(
    Promise.all(mixed.names.map((name) => replicate(mixed.node(name), mixed.rules))),
  );
  await mixed.settle(Promise.all(banks.map((one) => one.submit({ to: 'bob', amount: 1 }))));
  const other = await mixed.settle(openMachine(mixed.node('p0'), 'other'));
  await mixed.settle(other.submit({ to: 'ann', amount: 1 }));
  await mixed.settle(other.prove(['balance', 'ann']));
  const backup = await mixed.backUp('p0');
  expect(await auditor(mixed.cluster).json(backup)).toMatchObject({
    exit: 2,
    lines: [
      { event: 'replayed', machine: 'other' },
      { machine: 'state', reason: 'functions' },
    ],
  });
  expect(await auditor(mixed.cluster).json(backup, '--machine', 'other')).toMatchObject({ exit: 0 });
});

test('events are replayed, and after a recovery only the cursors of kept events continue', async () => {
  const old = await AgreedBank.open();
  const read = async (bank: AgreedBank, count: number, from?: string) => {
    const machine = await bank.settle(openMachine(bank.node('p1')));
    return bank.settle(take(machine.events('paid', { from }), count));
  };
  await old.agree(rulesFile("{ transact: (tx, { to }) => tx.emit('paid', to) }"));
  await old.inVersion(1);
  await old.pay('p0', 'kept', 1);
  const backup = await backUp(old);
  await old.pay('p1', 'lost', 1);
  const [kept, lost] = await read(old, 2);
  expect(await auditor(old.cluster).json(backup)).toMatchObject({ exit: 0, lines: [{ commands: 1 }] });

  const { next } = await old.recover(4, 2, { backups: [backup] });
  next.killAtEnd();
  next.resume();
  await next.inVersion(1);
  await next.pay('p1', 'later', 1);
  expect(valuesOf(await read(next, 1, kept.cursor))).toEqual(['later']);
  await expect(read(next, 1, lost.cursor)).rejects.toMatchObject({ code: 'ERR_CURSOR' });
});
