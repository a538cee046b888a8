import { expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { MachineMessages } from '../../../../src/clusters/machine/executor/outgoing.ts';
import { checkRules } from '../../../../src/clusters/machine/executor/rules/check-rules.ts';
import { createTestCluster } from '../../../../src/testing.ts';
import { alone, epochOf, ID, Member, Order, thrownBy } from '../../../kit/executor.ts';

const ECHO = { name: 'e', transact: (_, command) => command };
const HEAD = 'ff71756f72756dfe010165';

test('the bytes of the messages are fixed', () => {
  const { machine } = alone(ECHO).order;
  const list = machine.pack([machine.prepare({ b: 1, a: 2 }, undefined)], ID, 100).payload;
  expect([list, machine.syncMessage(ID), machine.askMessage(), machine.tickMessage(258)].map(toHex)).toEqual([
    `${HEAD}01${ID}0001${toHex(Buffer.from('{"a":2,"b":1}'))}`,
    `${HEAD}02${ID}`,
    `${HEAD}0300`,
    `${HEAD}040000000000000102`,
  ]);
});

test.each([0, 'é\n'.repeat(40)])(
  'a list takes as many commands as fit, and each gets its outcome',
  (command) => {
    const { order } = alone(ECHO);
    const commands = Array.from({ length: 300 }, () => order.machine.prepare(command, undefined));
    expect(order.machine.pack(commands, ID, 1 << 20).count).toBe(256);
    const { payload, count } = order.machine.pack(commands, ID, 1_000);
    expect(payload.length).toBeLessThanOrEqual(1_000);
    expect(payload.length).toBeGreaterThan(800);
    const outcomes = order.send('p0', payload).filter(({ kind }) => kind === 'outcome');
    expect(outcomes.map(({ id, position, outcome }) => [id, position, outcome.result])).toEqual(
      Array.from({ length: count }, (_, position) => [ID, position, command]),
    );
  },
);

test('what no member could apply is refused when it is submitted, and ignored if a faulty member sends it', () => {
  const { order } = alone(ECHO);
  for (const command of [undefined, { when: new Date(0) }, 'x'.repeat(65_536)])
    expect(thrownBy(() => order.packed(command))).toMatchObject({ code: 'ERR_USAGE', definite: true });
  const send = (text) =>
    order.send('p3', Buffer.concat([Buffer.from(`${HEAD}01${ID}0001`, 'hex'), Buffer.from(text)]));
  const nested = (levels) => '['.repeat(levels) + ']'.repeat(levels);
  const tooMany = `"${'x'.repeat(40)}"\n`.repeat(257);
  for (const text of [
    nested(65),
    nested(30_000),
    '[1e999]',
    `"${'x'.repeat(65_536)}"`,
    '0\n'.repeat(9),
    tooMany,
  ])
    expect(send(text)).toEqual([]);
  expect(send(nested(64))).toHaveLength(1);
});

test('no text is a message of a machine with `transact`, and no foreign message changes it', async () => {
  const { order, member } = alone(ECHO);
  await member.save();
  const { root } = member.store;
  const asText = Buffer.from(order.packed(1)).toString('latin1');
  const others = [asText, '{"machine":"e","command":1}', alone({ ...ECHO, name: 'f' }).order.packed(1), ''];
  for (const payload of others) expect(order.send('p0', payload)).toEqual([]);
  await member.save();
  expect(member.store.root).toEqual(root);
});

test('a node refuses to relay the bytes of a command', async () => {
  const cluster = await createTestCluster({ ordered: true });
  const node = cluster.node(0);
  const own = alone(ECHO).order.packed(1);
  await expect(node.broadcast(Buffer.from(own))).rejects.toMatchObject({ code: 'ERR_USAGE', definite: true });
  await expect(node.broadcastMany(['a', Buffer.from(own)])).rejects.toMatchObject({ code: 'ERR_USAGE' });
  await node.broadcast(own.slice(0, 7));
  expect((await node.broadcast(own)).seq).toBe(2);
  await cluster.close();
});

test('notes are read without a state, and are JSON only for a plain object', () => {
  const [binary, plain] = [ECHO, { name: 'e', initial() {}, apply() {} }].map(
    (rules) => new MachineMessages(checkRules(rules), MACHINE_PLATFORM),
  );
  expect([binary, plain].map((messages) => messages.noteIn(messages.noteMessage('é')))).toEqual(['é', 'é']);
  expect(binary.noteIn(plain.noteMessage('é'))).toBeUndefined();
});

test.each([1, 2, 3].flatMap((f) => [1, 2, 3].map((more) => [3 * f + more, f])))(
  'of %i members %i cannot force a seal, not even with those of another epoch',
  (n, f) => {
    const { order, member } = alone(ECHO);
    const ask = (i) => order.send(`p${i}`, order.machine.askMessage());
    order.epoch = epochOf(n, f);
    for (let i = 0; i < 5 * f; i += 1) ask(i % f);
    ask(n);
    order.epoch = epochOf(n, f, 2);
    for (let i = 0; i < f; i += 1) ask(f + i);
    expect(member.of('seal')).toHaveLength(0);
    ask(0);
    ask(0);
    expect(member.of('seal')).toHaveLength(1);
  },
);

test.each([1, 2, 3].flatMap((f) => [1, 2, 3].map((more) => [3 * f + more, f])))(
  'if all %i members ask at once there is one seal, and no ask is left for the next',
  (n, f) => {
    for (const rules of [ECHO, { initial: () => ({}), apply() {} }]) {
      const { order, member } = alone(rules);
      order.epoch = epochOf(n, f);
      for (let seals = 1; seals <= 10; seals += 1) {
        const ask = order.machine.askMessage();
        for (const name of order.epoch.names) order.send(name, ask);
        expect([member.of('seal').length, order.machine.asked]).toEqual([seals, []]);
      }
    }
  },
);

test('members that have sealed by themselves at different places still share the seals that are asked for', () => {
  const members = [new Member(ECHO), new Member(ECHO, { sealWork: 1 })];
  const order = new Order(...members);
  order.send('p1', order.machine.askMessage());
  order.submit(1);
  order.send('p2', order.machine.askMessage());
  expect(members.map((member) => member.of('seal').map(({ seal }) => seal.index))).toEqual([[3], [2, 3]]);
});
