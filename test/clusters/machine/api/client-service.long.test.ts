// What clients can make a member order and seal. Whole nodes in virtual time.
import { expect, test } from 'vitest';
import { serializeClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { RelayedCommands } from '../../../../src/clusters/machine/api/relayed-commands.ts';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { verifyOutcome, verifySeal } from '../../../../src/verify.ts';
import { Scene } from '../../../kit/scene.ts';
import { ledger, newClient } from '../../../kit/signing.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';

const PAY = { to: 'bob', amount: 30 };

async function opened() {
  const scene = await Scene.open();
  await scene.replicate(scene.correct, ledger());
  const seal = await scene.settle(scene.machines[0].clients.seal({ time: 1 }));
  const relay = (signed, options = { reuseReceipt: true }) =>
    scene.machines[0].clients.relay(signed, options);
  return { scene, seal, relay, ann: newClient() };
}

test('a repetition joins the waiting command or gets its entry, also after the first caller has given up', async () => {
  const { scene, seal, relay, ann } = await opened();
  const signed = ann.sign(seal, { to: 'bob', amount: 101 });
  const impatient = new AbortController();
  const first = relay(signed, { signal: impatient.signal }).catch((error) => error);
  await scene.until(() => scene.status(0).pending === 1);
  impatient.abort();
  expect(await first).toMatchObject({ code: 'ERR_ABORTED', definite: false });
  expect(scene.status(0).pending).toBe(1);
  const joined = await scene.settle(Promise.all([relay(signed), relay(signed)]));
  const outcomes = [...joined, await scene.settle(relay(signed))];
  expect(new Set(outcomes.map(({ index }) => index)).size).toBe(1);
  for (const { receipt, refused, message } of outcomes) {
    expect([refused, message]).toEqual(['no-funds', 'there is not enough']);
    expect(verifyOutcome(receipt, { ...scene.trust, ...signed, refused }).repeated).toBe(false);
  }
  await expect(scene.settle(relay({ ...signed, signature: '00'.repeat(64) }))).rejects.toMatchObject({
    code: 'ERR_USAGE',
  });
});

test('by default one repetition is ordered, so that its receipt is marked, and no further one', async () => {
  const { scene, seal, relay, ann } = await opened();
  const signed = ann.sign(seal, PAY);
  const outcomes = await scene.settle(Promise.all([1, 2, 3].map(() => relay(signed, {}))));
  outcomes.push(await scene.settle(relay(signed, {})));
  const verified = outcomes.map(({ receipt, result }) =>
    verifyOutcome(receipt, { ...scene.trust, ...signed, result }),
  );
  expect(verified.map(({ repeated }) => repeated)).toEqual([false, true, true, true]);
  expect(new Set(verified.map(({ index }) => index)).size).toBe(2);
});

test('a command that was turned away is ordered again only after a pause', async () => {
  const { scene, seal, relay, ann } = await opened();
  const ahead = ann.sign(seal, PAY, { version: 2 });
  const attempt = () => scene.settle(relay(ahead).catch((error) => error));
  const first = await attempt();
  expect(first.code).toBe('ERR_NOT_READY');
  expect(await attempt()).toBe(first);
  await scene.pass(7_000);
  expect(await attempt()).not.toBe(first);
});

test('waiting commands and verdicts have a limit in bytes', async () => {
  const relayed = new RelayedCommands();
  const claim = 'x'.repeat(65_536);
  for (let at = 0; at < 200; at += 1) await relayed.add(`c${at}`, 100, async () => ({ claim }));
  expect([relayed.find('c0', 0), await relayed.find('c199', 0)]).toEqual([undefined, { claim }]);
  const fill = () => {
    for (let at = 0; at < 200; at += 1)
      void relayed.add(`w${at}`, 65_536, () => new Promise(() => undefined));
  };
  expect(fill).toThrow(expect.objectContaining({ code: 'ERR_BACKLOG_FULL' }));
});

test.each([
  ['an index that never comes', () => Number.MAX_SAFE_INTEGER, 1],
  ['the index after each seal', (seal) => seal.index + 1, 6],
])('strangers who ask all members for %s force few seals or none', async (_, indexAfter, moreMax) => {
  const { scene, seal } = await opened();
  const sealsIn = async (ms) => {
    const before = scene.status(0).outcomes.size;
    await scene.pass(ms);
    return scene.status(0).outcomes.size - before;
  };
  const idle = await sealsIn(10_000);
  const end = new AbortController();
  const asking = scene.correct.map(async (id) => {
    for (let last = seal; ; )
      last = await scene.machines[id].clients.seal({ index: indexAfter(last), signal: end.signal });
  });
  const ended = Promise.allSettled(asking);
  expect(await sealsIn(10_000)).toBeLessThanOrEqual(idle + moreMax);
  end.abort();
  expect((await ended).map(({ reason }) => reason.code)).toEqual(asking.map(() => 'ERR_ABORTED'));
});

test('a reader who asks before the member has applied its command gets a seal without delay', async () => {
  const { scene, seal, relay, ann } = await opened();
  const { clock } = scene.node(1).ports;
  // The next seal by the clock is then five seconds away.
  await scene.settle(scene.machines[1].clients.seal({ time: seal.now + 5_000 }));
  const [index, beganMs] = [scene.machines[1].index + 1, clock.nowMs()];
  const reading = scene.machines[1].clients.seal({ index });
  await scene.settle(Promise.all([reading, relay(ann.sign(seal, PAY))]));
  // Unasked, members wait a second between the round of the command and that of their asks.
  expect(clock.nowMs() - beganMs).toBeLessThan(1_400);
});

test('after a change of members the receipt of an earlier seal has the signatures of the new epoch', async () => {
  const world = new VirtualEpochs(4);
  await world.run();
  const rules = ledger({ tickMs: 60_000 });
  const [{ clients }] = await world.settle(
    Promise.all(['p0', 'p1', 'p3'].map((name) => replicate(world.node(name), rules))),
  );
  const before = await world.settle(clients.seal({ time: 1 }));
  await world.settle(replicate(world.node('p2'), rules));
  await world.propose({ cards: [world.card('p4')], without: ['p3'] });
  world.start('p4');
  await world.ready();
  const { index, receipt } = await world.settle(clients.seal());
  const trust = { cluster: serializeClusterDefinition(world.cluster), machine: 'state' };
  expect([index, verifySeal(receipt, trust).epoch]).toEqual([before.index, 2]);
});
