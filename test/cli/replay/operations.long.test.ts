// The history of a correct cluster replays after each operation, and `verify` says what such a replay leaves unchecked.
import { cpSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { serializeClusterDefinition } from '../../../src/clusters/host/membership/definition/definition.ts';
import { Replica } from '../../../src/clusters/machine/replica/replica.ts';
import { openMachine } from '../../../src/clusters/member/replicate.ts';
import { recovered, served } from '../../kit/bridges.ts';
import { jsonLines, quorumcast } from '../../kit/cli.ts';
import { bankRules, digestOf } from '../../kit/deployment.ts';
import { EpochCluster, freePorts } from '../../kit/epochs.ts';
import { until } from '../../kit/until.ts';
import { auditor, patchEngine } from './kit.ts';

const PLAIN = bankRules();
const TICKING = bankRules(1, `tickMs: 200, onTick: (tx, now) => tx.put(['now'], now),`);

/** A cluster of one member, whose operator keeps the folder `export`. */
async function office() {
  const stage = await EpochCluster.make(['p0'], true);
  const cwd = stage.folder;
  const self = {
    stage,
    cwd,
    node: undefined,
    url: '',
    async use(node) {
      [self.node, self.url] = [node, await served(node)];
    },
    async change(changes) {
      const { digest } = await self.node.propose(changes);
      await until(() => self.node.proposals().digest === digest && self.node.state === 'ready');
    },
    async pay(name = 'state', version = 1) {
      const machine = await openMachine(self.node, name);
      await until(() => machine.status().ready && machine.status().version === version);
      return machine.submitWithReceipt({ to: 'ann', amount: 1 });
    },
    async run(...args: string[]) {
      const { code, stderr } = await quorumcast([...args, '--http', self.url], { cwd });
      expect(code, stderr).toBe(0);
    },
    replay: (folder = 'export') => auditor(self.node.current.definition).json(join(cwd, folder)),
    async verify({ receipt }, folder = 'export') {
      writeFileSync(join(cwd, 'mine.receipt'), receipt);
      writeFileSync(join(cwd, 'cluster.json'), serializeClusterDefinition(self.node.current.definition));
      const args = ['verify', 'mine.receipt', '--epochs', folder, '--trust-retired'];
      const [text, json] = [await quorumcast(args, { cwd }), await quorumcast([...args, '--json'], { cwd })];
      return { text: text.stdout, ...jsonLines(json.stdout)[0] };
    },
  };
  await self.use(await stage.start('p0'));
  return self;
}

const EXPORT = ['record', 'export', 'export'];

test('new rules, going back, and a machine that is added, dropped and begun again', async () => {
  const site = await office();
  await site.change({ rules: { state: PLAIN } });
  const first = await site.pay();
  await site.run(...EXPORT);
  const files = [PLAIN, bankRules(100), PLAIN];
  for (const version of [2, 3]) {
    await site.change({ rules: { state: files[version - 1] } });
    await site.pay('state', version);
  }
  await site.change({ rules: { clock: TICKING } });
  const ticking = await site.pay('clock');
  await site.run('backup', 'backups');
  await site.run(...EXPORT);
  const clock = await openMachine(site.node, 'clock');
  const { size } = clock.status().outcomes;
  await until(() => clock.status().outcomes.size > size + 1);
  await site.change({ machines: ['state'] });
  await site.run(...EXPORT);
  const rules = files.map((file) => ({ digest: digestOf(file) }));
  const verdicts = [
    { event: 'replayed', machine: 'state', commands: 3, rules },
    { event: 'replayed', machine: 'clock', commands: 1, droppedAfter: expect.any(Number) },
  ];
  expect(await site.replay()).toMatchObject({ exit: 0, lines: verdicts });
  expect(await site.verify(ticking)).toMatchObject({ isInLog: true });
  const { text } = await site.verify(first);
  expect(text).toMatch(/with keys that the definition of epoch 6 names\n {2}in log /);
  expect(text).not.toMatch(/in epoch|UNCHECKED/);

  await site.run('consumers', 'delete', 'state-clock');
  await expect(site.change({ rules: { clock: PLAIN } })).rejects.toThrow('files of a former one');
  const data = join(site.cwd, 'p0');
  for (const name of readdirSync(data).filter((one) => one.startsWith('clock.')))
    rmSync(join(data, name), { recursive: true });
  await site.change({ rules: { clock: PLAIN } });
  const again = await site.pay('clock');
  await site.run(...EXPORT);
  await site.run('backup', 'backups');
  const all = [...verdicts, { event: 'replayed', machine: 'clock', commands: 1 }];
  for (const folder of ['export', 'backups']) {
    expect(await site.replay(folder)).toMatchObject({ exit: 0, lines: all });
    for (const paid of [ticking, again])
      expect(await site.verify(paid, folder)).toMatchObject({ isInLog: true });
  }
});

test('a dropped machine is not replayed if its last command was never exported', async () => {
  const site = await office();
  await site.change({ rules: { state: PLAIN } });
  await site.pay();
  await site.run(...EXPORT);
  const late = await site.pay();
  await site.change({ machines: [] });
  await site.run(...EXPORT);
  expect(await site.replay()).toMatchObject({ exit: 2, lines: [{ reason: 'outcomes', commands: 1 }] });
  expect(await site.verify(late)).toMatchObject({ isInLog: false, outsideReplay: expect.any(String) });
}, 120_000);

test('an export goes on at a member that has joined, and after a recovery', async () => {
  const site = await office();
  await site.change({ rules: { state: TICKING } });
  const first = await site.pay();
  await site.run(...EXPORT);
  const [port] = await freePorts(1);
  const before = site.node.current.definition;
  const cluster = site.stage.next({ cards: [site.stage.card('p1', `127.0.0.1:${port}`)] }, [], before);
  const [old, joining] = [site.node, site.stage.start('p1', { cluster })];
  await old.changeEpoch(cluster);
  const joined = await joining;
  // The new member has only the outcomes after the state that it has fetched.
  await openMachine(joined);
  await site.run(...EXPORT);
  await site.use(joined);
  await site.pay();
  await site.run(...EXPORT);
  expect(await site.replay()).toMatchObject({ exit: 0, lines: [{ commands: 2 }] });
  expect(await site.verify(first)).toMatchObject({ isInLog: true });

  await site.run('backup', 'export');
  await site.run(...EXPORT);
  expect(await site.replay()).toMatchObject({ exit: 0, lines: [{ commands: 2 }] });
  await site.run('backup', 'export');
  await Promise.all([old.close(), site.node.close()]);
  cpSync(join(site.cwd, 'export'), join(site.cwd, 'source'), { recursive: true });
  await site.use(await recovered(site.stage, join(site.cwd, 'source')));
  await site.pay();
  await site.run(...EXPORT);
  expect(await site.replay()).toMatchObject({ exit: 0, lines: [{ commands: 3 }] });
});

test('an export that is ahead of a recovery gives its payloads to a new one', async () => {
  const site = await office();
  await site.change({ rules: { state: PLAIN } });
  await site.pay();
  await site.run('backup', 'source');
  await site.pay();
  await site.run(...EXPORT);
  await site.node.close();
  // The backup then lacks the early payloads, as if retention had deleted them before it was made.
  rmSync(join(site.cwd, 'source/payloads'), { recursive: true });
  await site.use(
    await recovered(site.stage, join(site.cwd, 'source'), { archive: join(site.cwd, 'export') }),
  );
  await site.pay();
  expect(await quorumcast([...EXPORT, '--http', site.url], { cwd: site.cwd })).toMatchObject({ code: 1 });
  await site.run('record', 'export', 'second');
  expect(await site.replay('second')).toMatchObject({ exit: 0, lines: [{ commands: 2 }] });
}, 120_000);

test('a false outcome beyond the record, or of a dropped machine, is marked as unchecked', async () => {
  const site = await office();
  await site.change({ rules: { state: PLAIN } });
  const honest = await site.pay();
  await site.run('record', 'export', 'early');
  const machine = await openMachine(site.node);
  const keepRunning = vi.spyOn(Replica.prototype, 'close').mockResolvedValue();
  onTestFinished(() => keepRunning.mockRestore());
  await site.change({ machines: [] });
  keepRunning.mockRestore();
  const unpatch = patchEngine();
  onTestFinished(unpatch);
  const cheated = await machine.submitWithReceipt({ to: 'p3', amount: 1 });
  expect(cheated.result).toBe(10);
  await site.run('backup', 'whole');
  unpatch();
  rmSync(join(site.cwd, 'early/states'), { recursive: true });
  for (const part of ['states', 'backup.json'])
    cpSync(join(site.cwd, 'whole', part), join(site.cwd, 'early', part), { recursive: true });

  for (const [folder, why] of [
    ['whole', 'the members dropped "state" after index'],
    ['early', 'its record ends at index'],
  ]) {
    expect((await site.verify(cheated, folder)).text).toContain(
      `UNCHECKED by a replay of that folder: ${why}`,
    );
  }
  expect(await site.verify(cheated, 'whole')).toMatchObject({ isInLog: false });
  expect(await site.verify(honest, 'whole')).toMatchObject({ isInLog: true });
  const { lines } = await site.replay('whole');
  expect(lines).toMatchObject([{ event: 'replayed', commands: 1, uncheckedUntil: expect.any(Number) }]);
}, 120_000);
