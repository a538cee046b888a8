// Queries and watches of clients at the members, in virtual time.
import { describe, expect, onTestFinished, test } from 'vitest';
import { openMachine, Refusal, replicate } from '../../../../src/index.ts';
import { createTestCluster } from '../../../../src/testing.ts';
import { fileOf } from '../../../kit/sandbox.ts';

const SOURCE = `{
  clients: true,
  transact(tx, writes) {
    for (const [key, value] of writes) value === null ? tx.delete(key) : tx.put(key, value);
  },
  queries: { secret: (view) => view.get(['secret']) },
  clientQueries: {
    mine(view, _, { client }) {
      if (view.get(['banned', client])) throw new Refusal('banned', 'ask the office');
      return view.get(['note', client]);
    },
    page: (view, options) => view.range(options).map(({ value }) => value),
    sum: (view, count) => Array.from({ length: count }, (_, i) => view.get(['n', i]) ?? 0).reduce((a, b) => a + b),
    isSet: (view) => view.get(['secret']) !== undefined,
    leak(view) { throw new Error(view.get(['secret'])); },
    long: () => 'x'.repeat(300000),
    endless(view) { for (;;) view.get(['n', 0]); },
    tamper(view) { globalThis.tampered = (globalThis.tampered ?? 0) + 1; return [tampered, typeof view.put]; },
    clock: () => Date.now(),
  },
}`;
const FUNCTIONS = new Function('Refusal', `return ${SOURCE}`)(Refusal);

describe.each(['functions', 'agreed rules'])('with %s', (kind) => {
  async function start(n = 4) {
    const isAgreed = kind === 'agreed rules';
    const rules = isAgreed && { rules: { state: fileOf(SOURCE, { limits: { queryFuel: 5_000_000 } }) } };
    const cluster = await createTestCluster({ n, ordered: true, ...rules });
    onTestFinished(() => cluster.close());
    const machines = await Promise.all(
      cluster.nodes.map((node) => (isAgreed ? openMachine(node) : replicate(node, FUNCTIONS))),
    );
    const write = (...writes) => machines[0].submit(writes);
    return { cluster, machines, write, alice: cluster.client('alice'), service: machines[0].clients.queries };
  }

  test('the rules decide what a client sees, and a query orders nothing', async () => {
    const { cluster, machines, write, alice } = await start();
    await write([['note', alice.publicKey], '<b>'], [['secret'], 'hidden']);
    await cluster.settle();
    const { index } = machines[0];
    expect(await alice.query('mine')).toMatchObject({ result: '<b>', index, version: 1 });
    expect((await cluster.client('bob').query('mine')).result).toBeUndefined();
    const refusals = {
      secret: 'unknown-query',
      constructor: 'unknown-query',
      ['__proto__']: 'unknown-query',
      client: 'unknown-query',
      leak: 'exception',
      clock: 'exception',
      long: 'over-limit',
      endless: 'over-limit',
    };
    for (const [name, refused] of Object.entries(refusals)) {
      const error = await alice.query(name).catch((thrown) => thrown);
      expect([name, error.code, error.refused]).toEqual([name, 'ERR_REFUSED', refused]);
      expect(error.message).not.toContain('hidden');
    }
    await expect(alice.query('leak')).rejects.toMatchObject({
      hint: expect.stringContaining('error.cause'),
      cause: { message: expect.stringContaining('hidden') },
    });
    await expect(alice.query('page', 'x'.repeat(3_000))).rejects.toMatchObject({
      code: 'ERR_PAYLOAD_TOO_LARGE',
    });
    await cluster.settle();
    expect(machines[0].index).toBe(index);
    expect(machines[0].query('secret')).toBe('hidden');
  });

  test.each([4, 5, 7])('a watch among %i members outlasts a crash, and ends with a refusal', async (n) => {
    const { cluster, machines, alice } = await start(n);
    await machines[1].submit([]);
    const watch = alice.watch('mine');
    expect((await watch.next()).value.result).toBeUndefined();
    const next = watch.next();
    cluster.crash(0);
    await machines[1].submit([[['note', alice.publicKey], 1]]);
    expect((await next).value.result).toBe(1);
    await machines[1].submit([[['banned', alice.publicKey], true]]);
    await expect(watch.next()).rejects.toMatchObject({ refused: 'banned', message: /ask the office/ });
  });

  test('a watch continues while its member is cut off', async () => {
    const { cluster, machines, write, alice } = await start();
    await write();
    const watch = alice.watch('isSet');
    await watch.next();
    const next = watch.next();
    await cluster.run(100);
    cluster.partition([[0], [1, 2, 3]]);
    await machines[1].submit([[['secret'], 1]]);
    expect((await next).value.result).toBe(true);
  });

  test.runIf(kind === 'agreed rules')('a watch is rerun under new rules', async () => {
    const { cluster, write, alice } = await start();
    await write();
    const watch = alice.watch('isSet');
    await watch.next();
    const next = watch.next();
    await cluster.agreeOnRules({ state: fileOf(SOURCE.replace("view.get(['secret']) !== undefined", '7')) });
    expect((await next).value).toMatchObject({ result: 7, version: 2 });
  });

  test('a member answers for each index of the last seconds, across a seal', async () => {
    const { cluster, machines, write, alice, service } = await start();
    await write([['n', 0], 1]);
    await alice.query('sum', 2);
    const call = { name: 'page', args: '{"prefix":["n"]}' };
    const states = [];
    for (const writes of [[[['n', 1], 2]], [[['n', 0], null]], [[['n', 1], 3]], [[['n', 0], 4]]]) {
      states.push(await service.run(call, { index: 0 }));
      await write(...writes);
      if (states.length === 2) await machines[0].clients.seal({ index: machines[0].index });
    }
    expect(states.map(({ answer }) => JSON.parse(answer).result)).toEqual([[1], [1, 2], [2], [3]]);
    for (const { index, answer } of states)
      expect(await service.run(call, { index, exact: true })).toMatchObject({ index, answer });
    await cluster.jump(10_000);
    await expect(service.run(call, { index: states[0].index, exact: true })).rejects.toMatchObject({
      code: 'ERR_RETENTION',
    });
  });

  test.each([
    ['a key', 'isSet', undefined, ['other'], ['secret'], ['secret'], null],
    ['a page', 'page', { prefix: ['n'], limit: 1 }, ['o'], ['n', 5], ['n', 0], 7],
    ['more keys than a read set lists', 'sum', 300, ['other'], ['n', 5], ['n', 299], 7],
  ])('a watch of %s is rerun only after a write to it, and reported only if it differs', async (...row) => {
    const [, name, args, unread, read, changed, value] = row;
    const { cluster, write, service } = await start();
    await write([read, 1]);
    const call = { name, args: JSON.stringify(args) ?? '' };
    const { answer, index } = await service.run(call, { index: 0 });
    const digest = Buffer.from(await crypto.subtle.digest('SHA-256', Buffer.from(answer))).toString('hex');
    let [runs, isReported] = [0, false];
    const payer = { admit: () => undefined, charge: () => (runs += 1) };
    const changes = service.changes({ watches: [{ ...call, index, digest }], topics: [] }, { payer });
    void changes.then(() => (isReported = true));
    const stateAfter = async (key, written) => {
      await write([key, written]);
      await cluster.jump(1_000);
      return [runs, isReported];
    };
    expect(await stateAfter(unread, 1)).toEqual([1, false]);
    expect(await stateAfter(read, 1)).toEqual([2, false]);
    expect(await stateAfter(changed, value)).toEqual([3, true]);
    expect((await changes).watches).toEqual([0]);
  });

  test.runIf(kind === 'agreed rules')(
    'a query can leave nothing in the sandbox for the next caller',
    async () => {
      const { cluster, write, alice } = await start();
      await write();
      for (const client of [alice, cluster.client('bob')])
        expect((await client.query('tamper')).result).toEqual([1, 'undefined']);
    },
  );

  test('a request for an exact index that does not come is soon refused', async () => {
    const { cluster, write, service } = await start();
    await write();
    let code: string;
    service
      .run({ name: 'isSet', args: '' }, { index: 2 ** 50, exact: true })
      .catch((error) => ({ code } = error));
    await cluster.jump(1_000);
    expect(code).toBe('ERR_TIMEOUT');
  });

  test('a member without a quorum answers no query', async () => {
    const { cluster, write, service } = await start();
    await write();
    cluster.partition([[0], [1, 2, 3]]);
    await expect(service.run({ name: 'isSet', args: '' }, { index: 0 })).rejects.toMatchObject({
      code: 'ERR_NOT_READY',
    });
  });
});
