// Whole nodes in virtual time. The member p3 relays for clients, and lies.
import { expect, onTestFinished, test } from 'vitest';
import { serializeClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { QuorumcastError } from '../../../../src/host/platform/errors.ts';
import { COMMAND_GRACE_MS } from '../../../../src/proof/signed-command.ts';
import { verifyOutcome, verifySeal, verifyValue } from '../../../../src/verify.ts';
import { variants } from '../../../kit/runs.ts';
import { Scene } from '../../../kit/scene.ts';
import { ledger, newClient, relayed } from '../../../kit/signing.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';

const PAY = { to: 'bob', amount: 30 };

async function opened(options = {}, rules = ledger()) {
  const scene = await Scene.open(options);
  await scene.replicate(scene.correct, rules);
  const seal = () => scene.settle(scene.machines[0].clients.seal({ time: 1 }));
  return {
    scene,
    ann: newClient(),
    seal: await seal(),
    relay: (id, signed) => scene.settle(scene.machines[id].clients.relay(signed)),
    lie: (...payloads) =>
      scene.settle(scene.node(scene.liars[0]).broadcastMany(payloads, { waitFor: 'ordered' })),
  };
}

const reasonOf = (verify) => {
  try {
    return verify() && 'verified';
  } catch (error) {
    return error.reason;
  }
};

test.each(variants([4, 5, 6, 7, 10], 4))(
  'among %i members a relay can neither change nor repeat a command, nor pass off another receipt',
  async (n) => {
    const { scene, ann, seal, relay, lie } = await opened({ n });
    const warnings = [];
    scene.node(1).addEventListener('warning', ({ detail }) => warnings.push(detail));
    expect(verifySeal(seal.receipt, scene.trust)).toMatchObject({ log: seal.log, now: seal.now, version: 1 });
    const [signed, twin] = [ann.sign(seal, PAY), ann.sign(seal, PAY)];
    const elsewhere = [`${seal.log}2`, `${seal.log}@7`, 'quorumcast/other/state/state'].map((log) =>
      ann.sign(seal, PAY, { log, id: signed.id }),
    );
    const changed = [
      { command: { to: 'eve', amount: 30 } },
      { expires: signed.expires + 1 },
      { id: twin.id },
    ].map((change) => ({ ...signed, ...change }));
    await lie(...[...elsewhere, ...changed].map((one) => relayed([one])));
    for (const one of changed) await expect(relay(0, one)).rejects.toMatchObject({ code: 'ERR_USAGE' });
    for (const one of elsewhere)
      await expect(relay(0, one)).rejects.toMatchObject({ code: 'ERR_CLUSTER_MISMATCH' });

    // It has the command applied, and tells the client nothing.
    await lie(relayed([signed, signed]), relayed([signed]));
    const outcome = await relay(1, signed);
    const result = { left: 70, client: ann.key, via: `p${scene.liars[0]}` };
    expect(verifyOutcome(outcome.receipt, { ...scene.trust, ...signed, result })).toMatchObject({
      from: ann.key,
      repeated: true,
    });
    const others = [
      { id: twin.id },
      { client: newClient().key },
      { expires: 1 },
      { version: 2 },
      { log: `${seal.log}@7` },
    ];
    for (const other of others)
      expect(
        reasonOf(() => verifyOutcome(outcome.receipt, { ...scene.trust, ...signed, result, ...other })),
      ).toBe('other-payload');
    const own = await scene.settle(scene.machines[0].submitWithReceipt(PAY));
    expect(
      reasonOf(() => verifyOutcome(own.receipt, { ...scene.trust, ...signed, result: own.result })),
    ).toBe('other-payload');
    expect(reasonOf(() => verifySeal(own.receipt, scene.trust))).toBe('malformed');

    const proven = await scene.settle(
      scene.machines[2].clients.prove(['balance', ann.key], { index: outcome.index }),
    );
    expect([proven.value, verifyValue(proven, scene.trust).index >= outcome.index]).toEqual([70, true]);
    expect(warnings).toMatchObject([
      { code: 'machine-forgery', message: expect.stringContaining(`p${scene.liars[0]} has`) },
    ]);
  },
);

test('a command that a relay holds back expires, and the client gets the proof that it never takes effect', async () => {
  const { scene, ann, seal, relay, lie } = await opened({}, ledger({ tickMs: 5_000 }));
  const held = ann.sign(seal, PAY, { expires: seal.now + 1_000 });
  // An idle machine shows its time too.
  const later = await scene.settle(scene.machines[1].clients.seal({ time: held.expires + 1 }));
  expect(verifySeal(later.receipt, scene.trust).now).toBeGreaterThan(held.expires);
  await lie(relayed([held]));
  const { receipt } = await relay(0, held);
  expect(verifyOutcome(receipt, { ...scene.trust, ...held, refused: 'expired' }).from).toBe(ann.key);
  await scene.pass(COMMAND_GRACE_MS);
  await lie(relayed([held]));
  await expect(relay(0, held)).rejects.toMatchObject({ code: 'ERR_RETENTION', definite: false });
  expect(scene.machines[0].list()).toEqual([]);
});

test('ids outlast a loss of power, a full disk and a transfer of the state', async () => {
  const { scene, ann, seal, relay, lie } = await opened();
  const commands = Array.from({ length: 80 }, () =>
    ann.sign(seal, { to: 'bob', amount: 1 }, { expires: seal.now + 600_000 }),
  );
  const relayAll = async (id, some = commands) =>
    (await scene.settle(Promise.all(some.map((one) => scene.machines[id].clients.relay(one))))).map(
      ({ result }) => result.left,
    );
  const lefts = commands.map((_, at) => 99 - at);
  expect(await relayAll(0, commands.slice(0, 40))).toEqual(lefts.slice(0, 40));
  await scene.until(() =>
    scene.correct.every((id) => scene.status(id).seal.index >= scene.machines[0].index - 8),
  );
  await relayAll(1, commands.slice(40, 60));
  for (const id of scene.correct) scene.servers[id].kill('before', true);
  await scene.start(scene.correct);

  const { storage } = scene.node(2).ports;
  const open = storage.openState;
  let isFull = false;
  storage.openState = async (...what) => {
    const store = await open(...what);
    const commit = store.commit.bind(store);
    store.commit = (...writes) =>
      isFull ? Promise.reject(new QuorumcastError('ERR_STORAGE_FAILED', 'no space left')) : commit(...writes);
    return store;
  };
  await scene.replicate(scene.correct, ledger());
  isFull = true;
  await lie(relayed(commands.slice(20, 50)), relayed(commands.slice(50)));
  await scene.until(() => scene.status(2).state === 'waiting');
  isFull = false;
  expect(await relayAll(2)).toEqual(lefts);

  await scene.trim(scene.ids);
  await scene.replicate([3], ledger());
  expect(scene.states[3]).toContain('fetching');
  await scene.sync();
  expect(await relayAll(3)).toEqual(lefts);
  expect(
    (await relay(3, ann.sign(seal, { to: 'bob', amount: 0 }, { expires: seal.now + 600_000 }))).result.left,
  ).toBe(20);
  expect(scene.ids.map((id) => scene.status(id))).toMatchObject(
    scene.ids.map(() => ({ state: 'running', repairs: 0, waitsFor: [] })),
  );
});

test('a command is applied once across a change of members, also one that is under way', async () => {
  const world = new VirtualEpochs(4);
  await world.run();
  const start = (names) =>
    world.settle(Promise.all(names.map((name) => replicate(world.node(name), ledger()))));
  const [first] = await start(['p0', 'p1', 'p2']);
  const seal = await world.settle(first.clients.seal({ time: 1 }));
  const ann = newClient();
  const [before, during] = [1, 2].map(() => ann.sign(seal, PAY, { expires: seal.now + 600_000 }));
  await world.order('p3', [relayed([before])]);
  const replaced = world.propose({ cards: [world.card('p4')], without: ['p3'] });
  const underWay = first.clients.relay(during);
  await replaced;
  world.start('p4');
  await world.ready();
  expect((await world.settle(underWay)).result.left).toBe(40);
  await world.order('p4', [relayed([before, during])]);
  const [joined] = await start(['p4']);
  await world.settle(joined.sync());
  const { receipt, result } = await world.settle(joined.clients.relay(before));
  const trust = { cluster: serializeClusterDefinition(world.cluster), machine: 'state' };
  expect(verifyOutcome(receipt, { ...trust, ...before, result })).toMatchObject({ epoch: 2, repeated: true });
  expect([result.via, joined.get(['balance', ann.key]), first.get(['balance', ann.key])]).toEqual([
    'p3',
    40,
    40,
  ]);
});

test('a machine that is begun anew takes no command that was signed for another beginning', async () => {
  const scene = await Scene.open();
  await scene.trim(scene.ids);
  await scene.replicate(scene.correct, ledger());
  const seal = await scene.settle(scene.machines[0].clients.seal({ time: 1 }));
  const ann = newClient();
  const former = ann.sign({ ...seal, log: seal.log.replace(/@\d+$/, '') }, PAY);
  expect(former.log).not.toBe(seal.log);
  await scene.settle(scene.node(3).broadcast(relayed([former]), { waitFor: 'ordered' }));
  expect((await scene.settle(scene.machines[1].clients.relay(ann.sign(seal, PAY)))).result.left).toBe(70);
});

test('false signatures cost less than their bytes would as true ones, and a relay verifies its own commands once', async () => {
  const { scene, ann, seal, relay, lie } = await opened();
  const { platform } = scene.node(0).ports;
  let checks = 0;
  // A verdict that takes its time, as those of other threads do.
  platform.verifyInPool = async (...signed) => {
    checks += 1;
    await new Promise((resolve) => scene.node(0).ports.clock.after(20, resolve));
    return platform.crypto.verify(...signed);
  };
  onTestFinished(() => delete platform.verifyInPool);
  const good = ann.sign(seal, PAY);
  const bad = { ...good, signature: `${good.signature.slice(0, 64)}${'00'.repeat(32)}` };
  const held = ann.sign(seal, PAY);
  await lie(relayed([good, bad, held]), ...Array.from({ length: 20 }, () => relayed(Array(50).fill(bad))));
  await scene.sync([0, 1]);
  expect([checks, scene.status(0).outcomes.size]).toEqual([3 + 20 * 16, scene.status(1).outcomes.size]);
  checks = 0;
  expect([(await relay(0, held)).result, checks]).toEqual([{ left: 40, client: ann.key, via: 'p0' }, 1]);
});

test('clients wait for a quorum with their rules, and the status says for whom', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, (id) => ledger({ clients: id < 2 }));
  await scene.submit(0, PAY);
  const seal = await scene.settle(scene.machines[0].clients.seal({ index: scene.machines[0].index }));
  const signed = newClient().sign(seal, PAY);
  await expect(scene.settle(scene.machines[0].clients.relay(signed))).rejects.toMatchObject({
    code: 'ERR_NOT_READY',
  });
  await scene.settle(scene.node(1).broadcast(relayed([signed]), { waitFor: 'ordered' }));
  await scene.pass(3_000);
  expect(scene.status(0)).toMatchObject({
    state: 'running',
    waitsFor: [{ code: 'clients', members: ['p2', 'p3'] }],
  });

  await scene.settle(scene.machines[2].close());
  await scene.replicate([2], ledger());
  await scene.until(() => scene.status(3).state === 'stopped' && scene.status(0).clients !== undefined);
  expect(scene.machines[3].failed.hint).toContain('clients: true');
  expect((await scene.settle(scene.machines[0].clients.relay(signed))).result).toMatchObject({
    left: 70,
    via: 'p0',
  });
});
