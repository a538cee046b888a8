import { expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { MIGRATION_STEPS_MAX } from '../../../../src/clusters/machine/executor/agreed/deployment.ts';
import { Machine } from '../../../../src/clusters/machine/executor/machine.ts';
import { BinaryMessages } from '../../../../src/clusters/machine/executor/model/messages.ts';
import { SKIPS_LEFTOVER_MARK } from '../../../../src/clusters/machine/executor/model/revision.ts';
import { checkRules, noRules } from '../../../../src/clusters/machine/executor/rules/check-rules.ts';
import { loadRulesNow } from '../../../../src/clusters/machine/sandbox/load.ts';
import { nativeHashBytes, nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { decodeKey, MACHINE_SPACE } from '../../../../src/proof/trie/key.ts';
import { MemoryStates } from '../../../../src/proof/trie/memory.ts';
import { bankRules, digestOf, unnumberedToCents as toCents } from '../../../kit/deployment.ts';
import { entryOf, epochOf, ID, thrownBy } from '../../../kit/executor.ts';

const messages = new BinaryMessages('state', MACHINE_PLATFORM);
const loaded = new Map();

/** A machine with agreed rules on a store in memory. With `restarts` it is opened anew after every commit. */
class Driver {
  readonly store = new MemoryStates(nativeHashBytes).open('state', { owner: 'test' });
  /** The entries of the outcome log. A seal is its index, version and root. */
  readonly log = [];
  readonly epoch = { ...epochOf(4), agreedRules: [] };
  /** The time in the texts of each entry. */
  readonly times = [];
  saves = 0;
  index = 0;
  machine: Machine;

  constructor(readonly options = {}) {
    this.open();
  }

  open() {
    const loadRules = (file) => {
      if (!loaded.has(digestOf(file))) loaded.set(digestOf(file), loadRulesNow(file, nativeSha256));
      return loaded.get(digestOf(file));
    };
    const parts = { store: this.store, platform: MACHINE_PLATFORM, self: 'p0', origin: 'test', loadRules };
    const { rules = noRules('state'), sealWork, onOpen } = this.options;
    this.machine = new Machine({ ...parts, rules, sealWork });
    onOpen?.(this.machine);
  }

  async send(from: string, payload: Uint8Array) {
    this.index += 1;
    await this.#carryOut(this.machine.apply({ payload, from, index: this.index, epoch: this.epoch }));
    for (let { kind } = this.machine.next; kind !== 'apply'; { kind } = this.machine.next)
      await this.#carryOut(
        kind === 'load' ? await this.machine.load(this.index) : this.machine.migrate(this.index),
      );
  }

  async #carryOut(steps) {
    for (const step of steps) {
      if (step.kind === 'leaf') this.log.push(toHex(entryOf(step.leaf)));
      if (step.kind === 'leaf') this.times.push(step.texts.now);
      if (step.kind !== 'seal' && step.kind !== 'save') continue;
      const { batch, index, version } = step.seal ?? step;
      const root = toHex(await this.store.commit(batch.writes, ''));
      this.machine.committed(batch);
      if (step.kind === 'seal') this.log.push({ index, version, root });
      else this.saves += 1;
      if (this.options.restarts) this.open();
    }
  }

  async deploy(file: Uint8Array) {
    const epoch = this.epoch.agreedRules.length + 1;
    const version = this.machine.version + 1;
    this.epoch.agreedRules.push({ machine: 'state', version, digest: digestOf(file), engine: 1, epoch });
    for (const part of messages.encodeRules(epoch, file, 300)) await this.send('p1', part);
  }

  pay(to: string, amount: number) {
    const { machine } = this;
    return this.send('p0', machine.pack([machine.prepare({ to, amount }, undefined)], ID, 1 << 20).payload);
  }

  get entries() {
    return this.machine.read((view) => view.range()).map(({ key, value }) => [...key, value]);
  }

  get ownKinds() {
    const keys = this.store.range({ prefix: MACHINE_SPACE, limit: 1_000 }).map(([key]) => decodeKey(key));
    return [...new Set(keys.map(([kind, which]) => (kind === 'rules' ? `rules ${which}` : kind)))];
  }
}

test('a member that restarts at every commit of a deployment has the log and roots of one that does not', async () => {
  const drivers = [new Driver({ sealWork: 1 }), new Driver({ sealWork: 1, restarts: true })];
  for (const driver of drivers) {
    await driver.pay('early', 1);
    await driver.deploy(bankRules());
    for (const name of ['ann', 'bob', 'cy']) await driver.pay(name, name.length);
    const before = driver.entries;
    const messy = `tx.put(['count'], (tx.get(['count']) ?? 0) + 1); tx.delete(['balance', 'cy']); if (!entry) throw 1;`;
    await driver.deploy(bankRules(100, toCents(messy)));
    expect(driver.entries).toEqual(before);
    expect(driver.machine.deploymentStatus(driver.epoch).kind).toBe('migration');
    await driver.deploy(bankRules(100, toCents()));
    expect(driver.entries).toEqual(before.map(([kind, name, value]) => [kind, name, 100 * value]));
    expect(driver.ownKinds).toEqual(['deployment', 'head', 'rules 2', 'statements']);
  }
  const [steady, restarted] = drivers;
  expect(restarted.saves).toBeGreaterThan(10);
  expect(restarted.log).toEqual(steady.log);
  const versions = steady.log.flatMap(({ version }) => version ?? []);
  expect(versions).toEqual(versions.toSorted());
});

const EUROS = bankRules();
const CENTS = bankRules(100, toCents());
const ARROW = "migrate: (tx) => tx.put(['balance', 'ann'], 100 * tx.get(['balance', 'ann'])),";
/** The same, as `rules build` writes it. */
const BUILT_ARROW = `setup: (globalThis.__name = (given) => given) && undefined, ${ARROW.replace(/\(tx\).*\)/, '/* @__PURE__ */ __name($&)')}`;
const made = (factor, more = '') =>
  bankRules(
    1,
    `${more} migrate: ((by) => (tx) => tx.put(['balance', 'ann'], by * tx.get(['balance', 'ann'])))(${factor})`,
  );
const numbered = (stateVersion, more = '') =>
  bankRules(100, `stateVersion: ${stateVersion}, ${toCents()} ${more}`);

test.each([
  ['go back to a file that has migrated', [CENTS, bankRules(7), CENTS], 100, undefined],
  ['go back to a file without a migration', [CENTS, EUROS], 100, undefined],
  ['keep a migration by mistake', [CENTS, bankRules(7, toCents())], 100, 'misfit'],
  [
    'keep a migration, and are marked',
    [CENTS, bankRules(7, `${toCents()}\n${SKIPS_LEFTOVER_MARK}\n`)],
    100,
    undefined,
  ],
  ['go back past another migration', [CENTS, bankRules(7, toCents('7')), CENTS], 10_000, 'misfit'],
  ['retry a migration that was undone', [bankRules(1, toCents('if (after) throw 1')), CENTS], 100, undefined],
  ['keep their state version', [numbered(2), numbered(2, 'fractions: true'), numbered(2)], 100, undefined],
  ['raise their state version twice', [numbered(2), numbered(3)], 10_000, undefined],
  ['keep an arrow function by mistake', [bankRules(1, ARROW), bankRules(7, ARROW)], 100, 'misfit'],
  ['keep a built arrow function', [bankRules(1, BUILT_ARROW), bankRules(7, BUILT_ARROW)], 100, 'misfit'],
  ['make two migrations with one function', [made(100), made(10)], 1_000, undefined],
  ['number the second of those', [made(100), made(10, 'stateVersion: 2,')], 1_000, undefined],
  ['skip a state version', [numbered(3)], 1, 'misfit'],
  ['lower their state version', [numbered(2), numbered(3), numbered(2)], 10_000, 'misfit'],
  ['drop their state version', [numbered(2), EUROS], 100, 'misfit'],
  [
    'garble their outline',
    [bankRules(1, `${toCents()} odd: (Array.prototype.toJSON = () => null, 1)`)],
    100,
    undefined,
  ],
])('in revision 3, rules that %s convert no value wrongly', async (_, files, balance, standing) => {
  const drivers = [new Driver({ sealWork: 1 }), new Driver({ sealWork: 1, restarts: true })];
  for (const driver of drivers) {
    driver.epoch.orderVersion = 6;
    await driver.deploy(EUROS);
    await driver.pay('ann', 1);
    for (const file of files) await driver.deploy(file);
    expect(driver.entries).toEqual([['balance', 'ann', balance]]);
    expect(driver.machine.deploymentStatus(driver.epoch)?.kind).toBe(standing);
  }
  expect(drivers[1].log).toEqual(drivers[0].log);
});

test.each([false, true])(
  'a stored machine takes revision 3 only with rules that take effect, with restarts: %s',
  async (restarts) => {
    const driver = new Driver({ sealWork: 1, restarts });
    const facts = () => [driver.machine.revisionIn(driver.epoch).number, driver.entries[0][2]];
    await driver.deploy(EUROS);
    await driver.pay('ann', 1);
    // A stored order of revision 2 must replay as it was applied, with the repeated migration.
    for (const file of [CENTS, bankRules(7), CENTS]) await driver.deploy(file);
    driver.epoch.orderVersion = 6;
    await driver.deploy(bankRules(1, toCents('throw 1')));
    expect(facts()).toEqual([2, 10_000]);
    await driver.deploy(CENTS);
    expect([...facts(), driver.machine.version]).toEqual([3, 10_000, 5]);
  },
);

test('ticks from before or during a migration admit no command', async () => {
  const driver = new Driver({ sealWork: 1, restarts: true });
  driver.epoch.orderVersion = 6;
  const tick = async () => {
    for (const name of ['p0', 'p1', 'p2']) await driver.send(name, driver.machine.tickMessage(5_000));
    return driver.machine.isAwake(driver.epoch);
  };
  await driver.deploy(bankRules(1, 'tickMs: 0,'));
  expect(await tick()).toBe(true);
  await driver.deploy(bankRules(1, `tickMs: 0, ${toCents('throw 1')}`));
  expect([driver.machine.isAwake(driver.epoch), await tick(), await tick()]).toEqual([false, false, true]);
});

test.each([false, true])(
  'the entries of a migration have the agreed time, with restarts: %s',
  async (restarts) => {
    const driver = new Driver({ sealWork: 1, restarts });
    await driver.deploy(bankRules(1, 'tickMs: 1000,'));
    for (const name of ['p0', 'p1']) await driver.send(name, driver.machine.tickMessage(5_000));
    await driver.deploy(
      bankRules(1, 'tickMs: 1000, migrate: (tx, step = 0) => (step < 2 ? step + 1 : null),'),
    );
    expect(driver.times).toEqual([5_000, 5_000, 5_000]);
  },
);

test.each([
  ['returns its own cursor', 'migrate: () => 1,'],
  [`may take ${MIGRATION_STEPS_MAX} steps`, 'migrate: (tx, count = 0) => count + 1,'],
])('a migration without an end fails, since it %s', async (words, migrate) => {
  const driver = new Driver();
  await driver.deploy(bankRules());
  await driver.deploy(bankRules(2, migrate));
  expect(driver.machine.deploymentStatus(driver.epoch).kind).toBe('endless');
  expect(driver.machine.deploymentError).toMatch(new RegExp(words.replace('returns', 'returned')));
  await driver.pay('ann', 1);
  expect(driver.entries).toEqual([['balance', 'ann', 1]]);
});

test('an agreement is tried once, and announcements of readiness no longer change the version', async () => {
  const driver = new Driver();
  const broken = bankRules(2, 'migrate() { throw 1; },');
  await driver.deploy(bankRules());
  await driver.deploy(broken);
  const { length } = driver.log;
  for (const part of messages.encodeRules(2, broken, 300)) await driver.send('p2', part);
  for (const name of driver.epoch.names)
    await driver.send(name, messages.encode({ kind: 'ready', version: 2, fingerprint: ID, force: true }));
  expect(driver.log).toHaveLength(length);
  expect(driver.machine.version).toBe(1);
});

test('agreed rules open the machine for clients, and reset the time only if they take effect', async () => {
  const driver = new Driver();
  await driver.deploy(bankRules(1, 'clients: true, tickMs: 1000,'));
  expect(driver.machine.clients).toBeDefined();
  for (const name of ['p0', 'p1']) await driver.send(name, driver.machine.tickMessage(5_000));
  await driver.deploy(bankRules(1, 'tickMs: 1000, resetTime: true, migrate() { throw 1; },'));
  expect(driver.machine.now).toBe(5_000);
  await driver.deploy(bankRules(1, 'tickMs: 1000, resetTime: true,'));
  expect(driver.machine.now).toBe(0);
});

test('a file of a later format than the definition says does not stop the machine', async () => {
  const driver = new Driver();
  await driver.deploy(
    Buffer.from(Buffer.from(bankRules()).toString().replace('quorumcast-rules 1', 'quorumcast-rules 2')),
  );
  expect(driver.machine.deploymentStatus(driver.epoch).kind).toBe('load');
});

test.each([
  ['ends', 'return null', [['step', 1]]],
  ['is undone', 'throw 1', []],
])(
  'a machine that restarts while it moves over from functions is not read until the migration %s',
  async (_, end, entries) => {
    const errors = [];
    const onOpen = (machine) => {
      if (machine.next.kind !== 'load' || machine.hasStoredKeys || machine.agreed) return;
      errors.push(thrownBy(() => machine.read((view) => view.range())));
      errors.push(thrownBy(() => machine.query('all', [])));
    };
    const rules = checkRules({ transact() {}, queries: { all: (view) => view.range() } });
    const driver = new Driver({ sealWork: 1, restarts: true, rules, onOpen });
    await driver.deploy(
      bankRules(
        1,
        `migrate(tx, step = 0) { if (step === 2) ${end}; tx.put(['step'], step); return step + 1; },`,
      ),
    );
    // It has restarted after three steps, and after the removal of two records of the undo log.
    expect(errors).toHaveLength(2 * 5);
    for (const error of errors)
      expect(error).toMatchObject({
        code: 'ERR_NOT_READY',
        message: expect.stringContaining('is migrating to version 2'),
      });
    expect(driver.entries).toEqual(entries);
  },
);
