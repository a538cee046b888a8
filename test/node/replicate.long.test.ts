import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { StateMachine } from '../../src/clusters/machine/executor/rules/rules.ts';
import { replicate } from '../../src/clusters/member/replicate.ts';
import { allowReserved } from '../../src/node/calls/reserved.ts';
import { errorOf, TestCluster, turns, until, watchProcess } from '../kit/node.ts';

interface Transfer {
  readonly to: string;
  readonly amount: number;
}

type Accounts = Record<string, number>;

const LEDGER: StateMachine<Accounts, Transfer, number> = {
  name: 'ledger',
  initial: () => ({ p0: 100, p1: 100, p2: 100, p3: 100 }),
  apply(accounts, { to, amount }, { from }) {
    const left = accounts[from] ?? 0;
    if (!Number.isInteger(amount) || amount <= 0 || left < amount || !Object.hasOwn(accounts, to))
      throw new Error(`${from} cannot pay that`);
    accounts[from] = left - amount;
    accounts[to] = (accounts[to] ?? 0) + amount;
    return left - amount;
  },
};

test('a replicated ledger that refuses unfunded payments is equal at every member', async () => {
  const nodes = await new TestCluster({ ordered: true }).startAll();
  const ledgers = await Promise.all(nodes.map((node) => replicate(node, LEDGER)));
  // Which of these are funded depends on which comes first.
  const tries = ledgers.flatMap((ledger, i) =>
    [100, 150, 40, 60].map((amount, k) => ledger.submit({ to: `p${(i + 1 + (k % 3)) % 4}`, amount })),
  );
  const results = await Promise.allSettled(tries);
  expect(results.some(({ status }) => status === 'fulfilled')).toBe(true);
  expect(results.some(({ status }) => status === 'rejected')).toBe(true);
  await Promise.all(ledgers.map((ledger) => ledger.sync()));
  const [first] = ledgers;
  for (const { state } of ledgers) expect(state).toEqual(first?.state);
  expect(Object.values(first?.state ?? {}).reduce((sum, amount) => sum + amount, 0)).toBe(400);
});

test('a command with a key is executed once, and returns its result again, also after a restart', async () => {
  const stage = new TestCluster({ members: 1, ordered: true });
  const dataDir = join(stage.folder, 'p0');
  const rules: typeof LEDGER = { ...LEDGER, initial: () => ({ p0: 100, p1: 0 }) };
  let node = await stage.start(0, { dataDir });
  let ledger = await replicate(node, rules);
  expect(await ledger.submit({ to: 'p1', amount: 30 }, { idempotencyKey: 'rent' })).toBe(70);
  expect(await errorOfAny(ledger.submit({ to: 'p1', amount: 500 }, { idempotencyKey: 'yacht' }))).toBe(
    'p0 cannot pay that',
  );
  await ledger.close();
  expect(await errorOf(() => ledger.submit({ to: 'p1', amount: 1 }))).toMatchObject({ code: 'ERR_CLOSED' });
  await node.close();

  node = await stage.start(0, { dataDir });
  ledger = await replicate(node, rules);
  expect(await ledger.submit({ to: 'p1', amount: 30 }, { idempotencyKey: 'rent' })).toBe(70);
  expect(await ledger.submit({ to: 'p1', amount: 10 })).toBe(60);
  const conflict = errorOf(() => ledger.submit({ to: 'p1', amount: 31 }, { idempotencyKey: 'rent' }));
  expect(await conflict).toMatchObject({ code: 'ERR_IDEMPOTENCY_CONFLICT' });
  const refused = errorOf(() => ledger.submit({ to: 'p1', amount: 500 }, { idempotencyKey: 'yacht' }));
  expect(await refused).toMatchObject({ code: 'ERR_REFUSED' });
  expect(ledger.state).toEqual({ p0: 60, p1: 40 });
});

async function errorOfAny(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => 'nothing',
    (error: Error) => error.message,
  );
}

test('a killed node continues from its stored state and the commands ordered since', async () => {
  const stage = new TestCluster({ members: 1, ordered: true });
  const dataDir = join(stage.folder, 'p0');
  const counting: StateMachine<{ total: number }, number, number> = {
    initial: () => ({ total: 0 }),
    apply: (state, by) => {
      state.total += by;
      return state.total;
    },
  };
  const node = await stage.start(0, { dataDir });
  const first = await replicate(node, counting);
  for (let i = 0; i < 20; i += 1) await first.submit(1);
  // It never writes its state again: as if the process were gone.
  await node.close();
  const again = await replicate(await stage.start(0, { dataDir }), counting);
  expect(await again.submit(1)).toBe(21);
});

test('a member whose state diverges stops, and names the first differing command', async () => {
  const nodes = await new TestCluster({ ordered: true }).startAll();
  const rules = (wrong: boolean): StateMachine<{ total: number }, number, number> => ({
    initial: () => ({ total: 0 }),
    apply(state, by) {
      state.total += by === 7 && wrong ? 8 : by;
      return state.total;
    },
  });
  const replicas = await Promise.all(nodes.map((node, i) => replicate(node, rules(i === 3))));
  const [first, , , wrong] = replicas;
  if (first === undefined || wrong === undefined) throw new Error('four');
  let refusal: Promise<unknown> | undefined;
  nodes[3]?.addEventListener('machine:state', ({ detail }) => {
    if (detail.to === 'diverged') refusal = errorOf(() => wrong.submit(1));
  });
  const said = Array.from({ length: 4_096 }, (_, i) => first.submit(i === 3_000 ? 7 : 1));
  await Promise.all(said);
  await until(() => wrong.status().divergence?.index !== undefined);
  const at = wrong.status().divergence?.index;
  const texts: string[] = [];
  for await (const delivery of nodes[0].ordered({ from: `o${at - 1}` })) {
    texts.push(delivery.text());
    break;
  }
  expect(texts[0]).toContain('"command":7');
  expect(await refusal).toMatchObject({ code: 'ERR_DIVERGED' });
  expect(first.failed).toBeUndefined();
});

test('mistakes of callers without types are errors, and nothing waits for good', async () => {
  const node = await new TestCluster({ members: 1, ordered: true }).start(0);
  const machine = { initial: () => ({ n: 0 }), apply: (state: { n: number }) => (state.n += 1) };
  for (const wrong of [undefined, {}, { ...machine, initial: {} }, { ...machine, apply: undefined }]) {
    const call = () => Reflect.apply(replicate, undefined, [node, wrong]) as Promise<unknown>;
    expect(await errorOf(call)).toMatchObject({ code: 'ERR_USAGE' });
  }
  const counter = await replicate(node, machine);
  expect(await errorOf(() => replicate(node, machine))).toMatchObject({
    code: 'ERR_CONSUMER_BUSY',
    message: 'the state machine "state" is already running on this node',
  });
  const loop: unknown[] = [];
  loop.push(loop);
  for (const command of [undefined, () => 1, Symbol('x'), 1n, loop, { toJSON: () => undefined }]) {
    const call = () => Reflect.apply(counter.submit, counter, [command]) as Promise<unknown>;
    expect(await errorOf(call)).toMatchObject({ code: 'ERR_USAGE', definite: true });
  }
  for (const options of [{ idempotencyKey: 5 }, { key: 'x' }]) {
    const call = () => Reflect.apply(counter.submit, counter, [1, options]) as Promise<unknown>;
    expect(await errorOf(call)).toMatchObject({ code: 'ERR_USAGE' });
  }
  expect(await counter.submit(null)).toBe(1);
});

test('a signal ends what waits for a quorum', async () => {
  const [first, , ...others] = await new TestCluster({ ordered: true }).startAll();
  const counter = { initial: () => 0, apply: (count: number) => count };
  const replica = await replicate(first, counter);
  await Promise.all(others.map((node) => node.close()));
  const waits = [
    (signal: AbortSignal) => replica.submit(1, { signal }),
    (signal: AbortSignal) => replica.sync({ signal }),
  ];
  for (const wait of waits) {
    expect(await errorOf(() => wait(AbortSignal.timeout(100)))).toMatchObject({ code: 'ERR_TIMEOUT' });
    expect(await errorOf(() => wait(AbortSignal.abort()))).toMatchObject({ code: 'ERR_ABORTED' });
  }
  const options = { signal: AbortSignal.abort() };
  expect(await errorOf(() => replicate(first, counter, options))).toMatchObject({ code: 'ERR_ABORTED' });
});

test('a promise from `apply` fails its command, and ends no process', async () => {
  const seen = watchProcess();
  const nodes = await new TestCluster({ ordered: true }).startAll();
  const rules: StateMachine<object, string, Promise<string>> = {
    initial: () => ({}),
    apply: (_, command) => (command === 'bad' ? Promise.reject(new Error('no')) : Promise.resolve(command)),
  };
  const replicas = await Promise.all(nodes.map((node) => replicate(node, rules)));
  const [first] = replicas;
  for (const command of ['good', 'bad'])
    await expect(first?.submit(command)).rejects.toThrow('returns a promise');
  await Promise.all(replicas.map((replica) => replica.sync()));
  await turns();
  expect(seen.unhandled).toEqual([]);
});

const COUNTER: StateMachine<{ total: number }, unknown, { total: number }> = {
  initial: () => ({ total: 0 }),
  apply(state, by) {
    state.total += typeof by === 'number' ? by : 1;
    return state;
  },
};

test('commands that could not be stored are refused, and ignored if a faulty member sends them', async () => {
  const [node] = await new TestCluster({ ordered: true }).startAll();
  const counter = await replicate(node, COUNTER);
  const nested = (depth: number): string => `${'{"a":'.repeat(depth)}0${'}'.repeat(depth)}`;
  for (const command of [nested(1_001), nested(50_000), '1e999', '[-1e999]'])
    await node.broadcast(`{"machine":"state","key":"k","command":${command}}`);
  expect(await counter.submit(JSON.parse(nested(1_000)), { idempotencyKey: 'k' })).toEqual({ total: 1 });
  expect(await errorOf(() => counter.submit(JSON.parse(nested(1_001))))).toMatchObject({ code: 'ERR_USAGE' });
});

test('results do not change with later commands, and callers cannot change the state through them', async () => {
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
  const counter = await replicate(node, COUNTER);
  const keyed = () => counter.submit(1, { idempotencyKey: 'k' });
  const results = await Promise.all([keyed(), counter.submit(5), keyed()]);
  expect(results).toEqual([{ total: 1 }, { total: 6 }, { total: 1 }]);
  for (const result of results) result.total = -1;
  expect([await keyed(), counter.state]).toEqual([{ total: 1 }, { total: 6 }]);
});

test('closing twice at once saves the state', async () => {
  const stage = new TestCluster({ members: 1, ordered: true });
  const node = await stage.start(0, { dataDir: join(stage.folder, 'p0') });
  const counter = await replicate(node, COUNTER);
  for (const by of [1, 2]) await counter.submit(by);
  await Promise.all([counter.close(), counter.close()]);
  expect((await replicate(node, COUNTER)).state).toEqual({ total: 3 });
});

test('a false digest does not hide a divergence, whose command is found after a restart too', async () => {
  const stage = new TestCluster({ ordered: true });
  const [liar, node, ...others] = await stage.startAll((i) => ({ dataDir: join(stage.folder, `p${i}`) }));
  if (node === undefined) throw new Error('four');
  const rules: typeof COUNTER = {
    ...COUNTER,
    apply: (state, by, context) => COUNTER.apply(state, by === 7 ? 8 : by, context),
  };
  await Promise.all(others.map((other) => replicate(other, COUNTER)));
  const before = await replicate(node, rules);
  await before.submit(1);
  await before.close();
  const wrong = await replicate(node, rules);
  const commands = Array.from({ length: 4_095 }, (_, i) => ({ command: i + 2 === 3_000 ? 7 : 1 }));
  const messages = [...commands, { at: 4_096, digest: 'false', trace: '' }];
  await liar.broadcastMany(
    messages.map((message) => allowReserved(Buffer.from(JSON.stringify({ machine: 'state', ...message })))),
  );
  await until(() => wrong.status().divergence?.index !== undefined);
  const index = wrong.status().divergence?.index;
  const { value } = await liar.ordered({ from: `o${index - 1}` }).next();
  expect(value.json()).toMatchObject({ command: 7 });
});
