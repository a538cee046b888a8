import { describe, expect, onTestFinished, test } from 'vitest';
import { generateKey, RefusedError } from '../../../../src/client.ts';
import { openMachine, replicate } from '../../../../src/index.ts';
import { createTestCluster } from '../../../../src/testing.ts';
import { DAY_MS, OFFERS, OFFERS_SOURCE } from '../../../kit/offers.ts';
import { fileOf } from '../../../kit/sandbox.ts';

async function start(rules, options = {}) {
  const isAgreed = typeof rules === 'string';
  const cluster = await createTestCluster({
    ordered: true,
    ...(isAgreed && { rules: { state: fileOf(rules) } }),
    ...options,
  });
  onTestFinished(() => cluster.close());
  const warnings = [];
  for (const node of cluster.nodes) node.addEventListener('warning', (event) => warnings.push(event));
  const machines = await Promise.all(
    cluster.nodes.map((node) => (isAgreed ? openMachine(node) : replicate(node, rules))),
  );
  return { cluster, machines, warnings };
}

describe.each([
  ['functions', OFFERS],
  ['agreed rules', OFFERS_SOURCE],
  ['regular ticks', { ...OFFERS, tickMs: 1_000 }],
])('with %s', (_, rules) => {
  test("a client's offer lapses after 30 days, and no sooner", async () => {
    const { cluster, warnings } = await start(rules);
    const alice = cluster.client('alice');
    const { result: until, signers } = await alice.submit({ id: 1, forMs: 30 * DAY_MS });
    expect(signers.length).toBeGreaterThan(2);
    await cluster.jump(29 * DAY_MS);
    expect((await alice.get(['offer', 1])).value).toBe(alice.publicKey);
    await cluster.jump(2 * DAY_MS);
    const [[, lapsedAt]] = (await alice.get(['lapsed'])).value;
    expect(lapsedAt - until).toSatisfy((lateMs) => lateMs >= 0 && lateMs < 100);
    await cluster.jump(DAY_MS);
    expect(cluster.nowMs - (await alice.submit({})).result).toBeLessThan(1_500);
    expect(warnings).toEqual([]);
  });
});

test('a jump stops at each deadline', async () => {
  const { cluster, machines } = await start(OFFERS);
  await machines[0].submit({ id: 'daily', forMs: DAY_MS });
  const before = cluster.nowMs;
  await cluster.jump(7.5 * DAY_MS);
  expect(cluster.nowMs - before).toBe(7.5 * DAY_MS);
  expect(machines[3].get(['lapsed'])).toHaveLength(7);
});

test('a client avoids a member that is cut off, and is refused like a real one', async () => {
  const { cluster } = await start(OFFERS);
  cluster.partition([[1, 2, 3]]);
  const client = cluster.client(generateKey());
  const refusal = await client.submit({ id: 1, forMs: 1, refuses: true }).catch((error) => error);
  expect(refusal).toBeInstanceOf(RefusedError);
  expect(refusal).toMatchObject({ refused: 'no', unsignedMessage: 'not this one', retryable: false });
  const [sent, late] = [await client.sign({}), await client.sign({})];
  const { result } = await client.send(sent);
  await cluster.jump(70_000);
  expect((await client.send(sent)).result).toBe(result);
  await expect(client.send(late)).rejects.toMatchObject({ refused: 'expired', retryable: true });
});

test('a client follows events over the crash of its member, also those of deadlines', async () => {
  const { cluster } = await start(OFFERS);
  const alice = cluster.client('alice');
  const { events } = await alice.submit({ id: 1, forMs: DAY_MS });
  const following = alice.events('offers');
  expect((await following.next()).value).toMatchObject(events[0]);
  const next = following.next();
  cluster.crash(0);
  await cluster.jump(DAY_MS);
  expect((await next).value.value).toEqual(['lapsed', 1]);
  await cluster.close();
  expect((await following.next()).done).toBe(true);
});

test('mistakes are named', async () => {
  const { cluster } = await start({ transact() {} });
  expect(() => cluster.client(7)).toThrow(/a name or a signing key/);
  expect(() => cluster.client('a', { machin: 'b' })).toThrow(/machin/);
  await expect(cluster.client('a', { machine: 'b' }).get([1])).rejects.toThrow(/no member runs/);
  await expect(cluster.client('a').submit(1)).rejects.toMatchObject({
    hint: expect.stringMatching(/clients: true/),
  });
  for (const ms of [-1, Number.NaN, '5', 1e300])
    await expect(cluster.jump(ms)).rejects.toThrow(/milliseconds/);
});
