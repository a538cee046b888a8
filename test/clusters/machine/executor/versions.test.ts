import { expect, test } from 'vitest';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { MachineMessages } from '../../../../src/clusters/machine/executor/outgoing.ts';
import { checkRules } from '../../../../src/clusters/machine/executor/rules/check-rules.ts';
import { repeatedMigration } from '../../../../src/clusters/machine/executor/rules/repeated-migration.ts';
import { alone, epochOf, ID, Member, Order, thrownBy } from '../../../kit/executor.ts';

const FIRST = { transact: (tx, name) => tx.put(['euros', name], 1) };
const SECOND = {
  transact: (tx, name) => tx.put(['cents', name], 1),
  migrate(tx, after) {
    const page = tx.range({ prefix: ['euros'], after, limit: 2 });
    for (const { key, value } of page) {
      tx.delete(key);
      tx.put(['cents', key[1]], 100 * value);
    }
    return page.at(-1)?.key;
  },
};
const BOTH = { versions: { 1: FIRST, 2: SECOND } };
const readyOf = (rules) => new Member(rules).machine.readyMessage(epochOf(4));

function sayReady(order, rules, names = order.epoch.names) {
  for (const name of names) order.send(name, readyOf(rules));
}

test('all change at the last `ready`, and a command for the old rules is then refused', async () => {
  const { order, member } = alone(BOTH);
  for (const name of 'abc') order.submit(name, name);
  const [late, repeated] = [order.packed('d', 'd'), order.packed('a', 'a')];
  sayReady(order, BOTH, ['p0', 'p1', 'p1', 'p2']);
  await member.restart(BOTH);
  expect(order.machine.readyMessage(order.epoch)).toBeUndefined();
  expect(order.machine.upgrade(order.epoch)).toEqual({ version: 2, waitingFor: ['p3'], differing: [] });
  sayReady(order, BOTH, ['p3']);
  expect(order.send('p0', late).at(-1).outcome.code).toBe('other-version');
  expect(order.send('p0', repeated).at(-1).outcome.accepted).toBe(true);
  order.submit('d', 'd');
  expect(member.entries.map(String)).toEqual(['cents,a,100', 'cents,b,100', 'cents,c,100', 'cents,d,1']);
});

test.each([1, 2, 3].flatMap((f) => [1, 2, 3].map((more) => [3 * f + more, f])))(
  'of %i members, %i of them faulty, a quorum changes only if all of it forces that',
  (n, f) => {
    const { order, member } = alone(BOTH);
    order.epoch = epochOf(n, f);
    const quorum = Math.floor((n + f) / 2) + 1;
    sayReady(order, BOTH, order.epoch.names.slice(0, -1));
    sayReady(order, { versions: { 1: FIRST, 2: FIRST }, force: true }, [`p${n - 1}`]);
    sayReady(order, { ...BOTH, force: true }, order.epoch.names.slice(0, quorum - 1));
    expect(order.machine.upgrade(order.epoch).differing).toEqual([`p${n - 1}`]);
    expect([order.machine.version, member.of('seal')]).toEqual([1, []]);
    sayReady(order, { ...BOTH, force: true }, [`p${quorum - 1}`]);
    expect(order.machine.version).toBe(2);
  },
);

test('a member that went back to the old program takes its `ready` back, and a new epoch forgets all', async () => {
  const { order, member } = alone(BOTH);
  sayReady(order, BOTH, ['p0', 'p1', 'p2']);
  await member.restart(FIRST);
  order.send('p0', order.machine.readyMessage(order.epoch));
  sayReady(order, BOTH, ['p3']);
  order.epoch = epochOf(4, 1, 2);
  sayReady(order, BOTH, ['p0']);
  expect(order.machine.version).toBe(1);
});

test('a member without the version stops there, and goes on with it to the same log', async () => {
  const [member, old] = [BOTH, FIRST].map((rules) => new Member(rules));
  const order = new Order(member, old);
  order.submit('a');
  sayReady(order, { ...BOTH, force: true }, ['p0', 'p1', 'p2']);
  order.submit('b');
  expect([old.index, old.machine.next]).toMatchObject([4, { kind: 'stop', version: 2 }]);
  expect(thrownBy(() => old.entries).message).toMatch(/needs version 2/);
  await old.restart({ versions: { 2: SECOND } });
  old.migrate();
  old.take(order.messages[4]);
  const [log, other] = await order.seal();
  expect(other).toEqual(log);
});

test('old commands are never applied under new rules', async () => {
  const { order } = alone(FIRST);
  order.submit('a');
  const joiner = new Member({ versions: { 2: SECOND } });
  expect(joiner.machine.next).toMatchObject({ kind: 'stop', version: 1 });
  expect(await joiner.save()).toBe(false);
});

test('a migration seals on its way, and goes on after a restart at any step, or once it is mended', async () => {
  const [member, interrupted] = [0, 1].map(() => new Member(BOTH, { sealWork: 2_000 }));
  const order = new Order(member, interrupted);
  for (const name of 'abcdefghi') order.submit(name);
  sayReady(order, BOTH, ['p0', 'p1', 'p2']);
  order.members.pop();
  sayReady(order, BOTH, ['p3']);
  interrupted.index = member.index;
  interrupted.note(interrupted.machine.apply(order.messages.at(-1)));
  expect(thrownBy(() => interrupted.entries)).toMatchObject({ retryable: true });
  await interrupted.restart({ versions: { 2: { ...SECOND, migrate: () => Math.random() } } });
  expect(thrownBy(() => interrupted.migrate()).message).toMatch(/migration to version 2.*Math\.random/);
  for (interrupted.open(BOTH); interrupted.migrate(1).length > 0; ) await interrupted.restart(BOTH);
  await member.commit();
  expect(interrupted.log).toEqual(member.log);
  expect(member.of('seal').filter(({ seal }) => seal.version === 2).length).toBeGreaterThan(3);
});

test('a migration ends with null too, and one that makes no progress is an error', () => {
  const migrating = (migrate) => {
    const rules = { versions: { 1: FIRST, 2: { ...SECOND, migrate } } };
    const { order } = alone(rules);
    sayReady(order, rules);
    return order.machine.next;
  };
  expect(migrating(() => null)).toEqual({ kind: 'apply' });
  expect(thrownBy(() => migrating(() => 0)).message).toMatch(/cannot end its migration/);
});

const PLAIN = { initial: () => ({ names: [] }), apply: ({ names }, name) => names.push(name) };
const MOVING = {
  versions: {
    1: PLAIN,
    2: {
      transact: (tx, name) => tx.put([name], 0),
      migrate(tx, at = 0, { state }) {
        tx.put([state.names[at]], at + 1);
        return at + 1 < state.names.length ? at + 1 : undefined;
      },
    },
  },
};

test('a plain object moves over to `transact` with its idempotency keys, and leaves nothing behind', async () => {
  const { order, member } = alone(PLAIN);
  for (const name of 'ab') order.submit(name, name);
  await member.restart(MOVING);
  const [late, sync] = [order.packed('c'), order.machine.syncMessage(ID)];
  sayReady(order, MOVING);
  expect(order.send('p0', late)).toMatchObject([{ id: ID, outcome: { code: 'other-version' } }]);
  expect(order.send('p0', sync)).toEqual([{ kind: 'sync', id: ID }]);
  await member.restart({ versions: { 2: MOVING.versions[2] } });
  expect(order.submit('b', 'b').result).toBe(2);
  expect(member.entries.map(String)).toEqual(['a,1', 'b,2']);
  expect(member.store.range({ limit: 99 }).filter(([key]) => key.includes('object'))).toEqual([]);
});

test('a command whose fields have numbers as names is still repeated after the move to `transact`', async () => {
  const first = { initial: () => ({}), apply: () => 'plain' };
  const rules = { versions: { 1: first, 2: { transact: () => 'keys' } } };
  const { order } = alone(rules);
  const seats = { 9: 'ann', 10: 'bob' };
  order.submit(seats, 'booking');
  sayReady(order, rules);
  expect(order.submit(seats, 'another booking').result).toBe('keys');
  expect(order.submit(seats, 'booking').result).toBe('plain');
  expect(order.submit({ ...seats, 10: 'eve' }, 'booking').code).toBe('key-conflict');
});

test('rules of the other form are refused for a stored state', async () => {
  for (const [before, after] of [
    [PLAIN, FIRST],
    [FIRST, PLAIN],
  ])
    await expect(new Member(before).restart(after)).rejects.toMatchObject({ code: 'ERR_USAGE' });
});

test('a plain object hears the notes of a program that has a later version too', () => {
  const plain = { initial: () => 0, apply() {} };
  const later = checkRules({ versions: { 1: plain, 2: { transact() {} } } });
  const note = new MachineMessages(later, MACHINE_PLATFORM).noteMessage('text');
  expect(new Order(new Member(plain)).send('p1', note)).toEqual([{ kind: 'note', from: 'p1', text: 'text' }]);
});

const MIGRATING = { transact() {}, migrate() {}, stateVersion: 2 };

test.each([
  ['inherits the migration', { 3: { ...MIGRATING } }, 'that of version 2'],
  ['is a copy of it', { 3: { transact() {}, migrate() {} } }, 'that of version 2'],
  ['goes back to it', { 3: { transact() {} }, 4: MIGRATING }, 'that of version 2'],
  ['relies on its `stateVersion`', { 3: { ...MIGRATING, migrate: () => {} } }, 'is unchanged'],
  ['has no migration', { 3: { ...MIGRATING, migrate: undefined } }, undefined],
  ['has a new one', { 3: { ...MIGRATING, migrate: () => {}, stateVersion: 3 } }, undefined],
])(
  'after a version with `migrate`, a member announces one that %s only if nothing repeats',
  (_, later, why) => {
    const { versions } = checkRules({ versions: { 2: MIGRATING, ...later } });
    expect(repeatedMigration(versions, versions.size + 1)?.text).toEqual(why && expect.stringContaining(why));
  },
);
